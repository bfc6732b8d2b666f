/* SPDX-License-Identifier: Apache-2.0 */
/* A step of the search in words. */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/buf.h"
#include "harness/suites/shrink/report.h"
#include "harness/suites/shrink/strength.h"

#define TELL_BYTES_MAX (1u << 20)
#define TELL_LEFT_MAX 4u

/* "3, 7 and 9 to 12" of the faults for which 'chosen' holds. */
static void
tell_numbers(struct buf *out, const bool *chosen, size_t count)
{
    size_t last = 0, told = 0;

    for (size_t i = 0; i < count; i++)
        if (chosen[i])
            last = i;
    for (size_t i = 0, end; i < count; i = end) {
        end = i + 1;
        if (!chosen[i])
            continue;
        while (end < count && chosen[end])
            end++;
        if (told++ > 0)
            buf_puts(out, end > last ? " and " : ", ");
        buf_printf(out, "%zu", i + 1);
        if (end > i + 1)
            buf_printf(out, "%s%zu", end == i + 2 ? " and " : " to ", end);
    }
}

static void
tell_faults(struct buf *out, const char *word, const struct search *s,
            const struct search_case *c, const struct search_case *from,
            bool (*differs)(uint32_t ms, uint32_t from_ms))
{
    size_t count = search_fault_count(s), chosen_count = 0;
    CLEANUP_FREE bool *chosen = xcalloc(count + 1, sizeof(*chosen));

    for (size_t i = 0; i < count; i++) {
        chosen[i] = differs(c->ms[i], from->ms[i]);
        chosen_count += chosen[i];
    }
    if (chosen_count == 0)
        return;
    buf_puts(out, word);
    tell_numbers(out, chosen, count);
}

static bool
tell_is_gone(uint32_t ms, uint32_t from_ms)
{
    return ms == 0 && from_ms != 0;
}

static bool
tell_is_shorter(uint32_t ms, uint32_t from_ms)
{
    return ms != 0 && ms < from_ms;
}

static bool
tell_is_longer(uint32_t ms, uint32_t from_ms)
{
    return ms > from_ms;
}

/* Those that are left, where they are few and still fail. */
static void
tell_left(struct buf *out, const struct search *s, const struct search_case *c)
{
    size_t count = search_fault_count(s), left = 0;
    CLEANUP_FREE bool *chosen = xcalloc(count + 1, sizeof(*chosen));

    for (size_t i = 0; i < count; i++) {
        chosen[i] = c->ms[i] > 0;
        left += chosen[i];
    }
    if (c->stage != SEARCH_FAULTS || c->odds.hits == 0 || left > TELL_LEFT_MAX)
        return;
    buf_puts(out, left == 0 ? ", with no fault" : ", with ");
    tell_numbers(out, chosen, count);
}

/* What is told of a case: ", without 3 and 7, 4 clients". */
static void
tell_changes(struct buf *out, const struct search *s,
             const struct search_case *c, const struct search_case *from)
{
    if (c->stage == SEARCH_CONFIRM)
        buf_puts(out, ", the result as a scenario");
    if (c->doublings > from->doublings)
        buf_printf(out, ", faults %u times as long",
                   1u << (c->doublings - from->doublings));
    strengths_describe(c->strengths & ~from->strengths, out);
    if (c->repeats > 1 && c->repeats != from->repeats)
        buf_printf(out, ", %u times in a row", c->repeats);
    tell_faults(out, ", without ", s, c, from, tell_is_gone);
    tell_left(out, s, c);
    tell_faults(out, ", less time for ", s, c, from, tell_is_shorter);
    tell_faults(out, ", more time for ", s, c, from, tell_is_longer);
    if (c->lead_ms != from->lead_ms)
        buf_printf(out, ", %.1f s earlier",
                   (c->lead_ms - from->lead_ms) / 1000.0);
    if (c->gap_ms != from->gap_ms)
        buf_printf(out, ", at most %g s between faults", c->gap_ms / 1000.0);
    if (c->tail_ms != from->tail_ms)
        buf_printf(out, ", %g s after the last", c->tail_ms / 1000.0);
    if (c->nodes != from->nodes)
        buf_printf(out, ", %u node%s", c->nodes, c->nodes == 1 ? "" : "s");
    if (c->clients != from->clients)
        buf_printf(out, ", %u client%s", c->clients,
                   c->clients == 1 ? "" : "s");
    if (c->form != from->form && !(c->strengths & STRENGTH_BURSTS))
        buf_puts(out, c->form == FORM_AIMED ? ", outside of episodes"
                                            : ", at fixed times");
    if (c->loose && !from->loose)
        buf_printf(out, ", in any state, up to %u times", search_times(c));
    if (c->refused)
        buf_puts(out, search_is_stronger(c)
                          ? ", which is too long or cannot be run"
                          : ", which cannot be run");
}

static void
tell_defaults(struct buf *out, const struct shrink_settings *settings,
              uint64_t defaults)
{
    const char *word = ", without";

    for (size_t i = 0; i < settings->all.count; i++) {
        CLEANUP_FREE char *text = settings_text(settings->all.items[i]);

        if (defaults >> i & 1) {
            buf_printf(out, "%s %s", word, text);
            word = ",";
        }
    }
}

char *
tell_case(const struct search *s, const struct shrink_settings *settings,
          size_t number)
{
    const struct search_case *c = search_case(s, number);
    const struct search_case *from =
        c->from == SEARCH_CASE_NONE ? c : search_case(s, c->from);
    struct buf changes;
    char *text;

    buf_init(&changes, TELL_BYTES_MAX);
    tell_defaults(&changes, settings, c->defaults & ~from->defaults);
    tell_changes(&changes, s, c, from);
    text =
        xasprintf("%u of %u: %s", c->odds.hits, c->odds.runs,
                  changes.len > 2 ? buf_text(&changes) + 2 : "the whole plan");
    buf_release(&changes);
    return text;
}
