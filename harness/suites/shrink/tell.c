/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/json-get.h"
#include "harness/suites/shrink/smaller.h"
#include "harness/suites/shrink/tell.h"
#include "nemesis/fault/registry.h"
#include "nemesis/plan/schedule.h"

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
    if (c->repeats > 1)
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
    if (c->loose != from->loose)
        buf_printf(out, ", in any state, up to %u times", search_times(c));
    if (c->refused)
        buf_puts(out, ", which cannot be run");
}

char *
tell_case(const struct search *s, size_t number)
{
    const struct search_case *c = search_case(s, number);
    const struct search_case *from =
        c->from == SEARCH_CASE_NONE ? c : search_case(s, c->from);
    struct buf changes;
    char *text;

    buf_init(&changes, TELL_BYTES_MAX);
    tell_changes(&changes, s, c, from);
    text =
        xasprintf("%u of %u: %s", c->odds.hits, c->odds.runs,
                  changes.len > 2 ? buf_text(&changes) + 2 : "the whole plan");
    buf_release(&changes);
    return text;
}

/* ---- the report ---- */

static json_t *
tell_odds(struct odds o)
{
    double low = 0, high = 1;

    if (o.runs > 0)
        odds_interval(o, &low, &high);
    return json_pack("{s:i, s:i, s:f, s:f}", "failed", (int)o.hits, "runs",
                     (int)o.runs, "low", low, "high", high);
}

/* Returns the kind of each fault of the plan, without the controls. */
static json_t *
tell_kinds(const json_t *plan)
{
    json_t *kinds = json_array(), *fault;
    size_t i;

    json_array_foreach (json_object_get(plan, "faults"), i, fault) {
        if (fault_find(json_get_text(fault, "fault")) != NULL)
            json_array_append(kinds, json_object_get(fault, "fault"));
    }
    return kinds;
}

static json_t *
tell_size(const json_t *plan, unsigned clients)
{
    json_auto_t *kinds = tell_kinds(plan);

    return json_pack("{s:i, s:O, s:O, s:i}", "faults",
                     (int)json_array_size(kinds), "window_ms",
                     json_object_get(plan, "window_ms"), "nodes",
                     json_object_get(plan, "nodes"), "clients", (int)clients);
}

/* Of each fault that is left: its number in the plan, and the runs without it.
 */
static json_t *
tell_needed(const struct search *s)
{
    const struct search_case *best = search_case(s, search_best(s));
    json_t *needed = json_array();

    for (size_t i = 0; i < search_fault_count(s); i++) {
        size_t without = search_without(s, i);
        struct odds odds = {0};

        if (best->ms[i] == 0)
            continue;
        if (without != SEARCH_CASE_NONE)
            odds = search_case(s, without)->odds;
        json_array_append_new(needed,
                              json_pack("{s:i, s:o}", "fault", (int)i + 1,
                                        "without", tell_odds(odds)));
    }
    return needed;
}

static json_t *
tell_steps(const struct search *s, unsigned *ret_runs)
{
    json_t *steps = json_array();

    *ret_runs = 0;
    for (size_t i = 0; i < search_case_count(s); i++) {
        const struct search_case *c = search_case(s, i);
        CLEANUP_FREE char *text = tell_case(s, i);

        if (c->odds.runs == 0 && !c->refused)
            continue;
        *ret_runs += c->odds.runs;
        json_array_append_new(
            steps,
            json_pack("{s:i, s:i, s:s, s:b, s:b}", "failed", (int)c->odds.hits,
                      "runs", (int)c->odds.runs, "text", text, "best",
                      i == search_best(s), "original", i == 0));
    }
    return steps;
}

static void
tell_result(json_t *report, const struct search *s, const json_t *plan)
{
    const struct search_case *best = search_case(s, search_best(s));
    size_t confirm = search_confirm(s);
    struct error ignored = {0};
    json_t *small = smaller_plan(plan, best, &ignored);

    json_object_set_new(report, "after", tell_size(small, best->clients));
    json_object_set_new(report, "plan", small);
    json_object_set_new(report, "needed", tell_needed(s));
    if (search_is_minimal(s))
        json_object_set_new(report, "needs", tell_kinds(small));
    if (confirm != SEARCH_CASE_NONE) {
        best = search_case(s, confirm);
        json_object_set_new(report, "odds", tell_odds(best->odds));
    }
    json_object_set_new(report, "repeats", json_integer(search_times(best)));
}

/* "Shrunk" means smaller, and seen to fail. */
static const char *
tell_outcome(const struct search *s, const json_t *report)
{
    const json_t *odds = json_object_get(report, "odds");
    const json_t *before = json_object_get(report, "before");
    const json_t *after = json_object_get(report, "after");
    int64_t fewer =
        json_get_int(before, "faults") - json_get_int(after, "faults");

    for (size_t i = 0; after == NULL && i < search_case_count(s); i++)
        if (search_case(s, i)->odds.hits > 0)
            return "not shrunk";
    if (after == NULL)
        return json_get_int(report, "runs") > 0 ? "not repeated" : "not shrunk";
    if (json_get_int(odds, "runs") > 0 && json_get_int(odds, "failed") == 0)
        return "not repeated";
    return fewer > 0 || (json_get_int(before, "faults") <= TELL_LEFT_MAX &&
                         json_get_int(after, "window_ms") <
                             json_get_int(before, "window_ms"))
               ? "shrunk"
               : "not shrunk";
}

json_t *
tell_report(const struct search *s, const json_t *state)
{
    const json_t *plan = json_object_get(state, "plan");
    const char *ended = search_stage(s) == SEARCH_LOST ? "did not come back"
                        : search_stage(s) < SEARCH_DONE
                            ? "not finished; --resume continues"
                        : search_hurried(s) ? "smaller; time ran out before "
                                              "all was tried"
                                            : "shrunk";
    unsigned runs;
    json_t *steps = tell_steps(s, &runs);
    json_t *report = json_pack(
        "{s:s, s:O, s:O, s:O, s:o, s:i, s:O, s:o}", "result", ended, "bundle",
        json_object_get(state, "bundle"), "checkers",
        json_object_get(state, "checkers"), "options",
        json_object_get(state, "options"), "before",
        tell_size(plan, search_case(s, 0)->clients), "runs", (int)runs,
        "spent_ms", json_object_get(state, "spent_ms"), "steps", steps);

    if (search_best(s) != SEARCH_CASE_NONE)
        tell_result(report, s, plan);
    json_object_set(report, "before", json_object_get(state, "before"));
    json_object_set_new(report, "outcome",
                        json_string(tell_outcome(s, report)));
    if (search_stage(s) == SEARCH_DONE &&
        !json_get_is(report, "outcome", "shrunk"))
        json_object_set(report, "result", json_object_get(report, "outcome"));
    return report;
}

static void
tell_size_text(const char *word, const json_t *size, struct buf *out)
{
    static const char *const what[][2] = {
        {"faults", "fault"}, {"nodes", "node"}, {"clients", "client"}};

    buf_printf(out, "%-8s%.1f s", word,
               (double)json_get_int(size, "window_ms") / 1e3);
    for (size_t i = 0; i < ARRAY_LEN(what); i++)
        buf_printf(out, ", %lld %s%s",
                   (long long)json_get_int(size, what[i][0]), what[i][1],
                   (long long)json_get_int(size, what[i][0]) == 1 ? "" : "s");
    buf_puts(out, "\n");
}

/* The faults with their numbers in the whole plan. */
static void
tell_plan_text(const json_t *report, struct buf *out)
{
    const json_t *needed = json_object_get(report, "needed");
    CLEANUP_FREE char *text = NULL;
    struct error ignored = {0};
    struct plan plan;
    size_t size;
    FILE *file;

    if (plan_from_json(json_object_get(report, "plan"), &plan, &ignored) < 0)
        return;
    for (size_t i = 0; i < plan.entry_count; i++)
        plan.entries[i].id =
            (uint64_t)json_get_int(json_array_get(needed, i), "fault");
    file = open_memstream(&text, &size);
    if (file != NULL) {
        plan_print(&plan, file);
        fclose(file);
        buf_puts(out, text);
    }
    plan_release(&plan);
}

static void
tell_odds_text(const json_t *report, struct buf *out)
{
    const json_t *odds = json_object_get(report, "odds");
    json_t *needed = json_object_get(report, "needed"), *one;
    size_t i;

    if (json_get_int(odds, "runs") > 0)
        buf_printf(out,
                   "fails   %lld of %lld runs (95 %%: %.0f to %.0f of 100)\n",
                   (long long)json_get_int(odds, "failed"),
                   (long long)json_get_int(odds, "runs"),
                   100 * json_real_value(json_object_get(odds, "low")),
                   100 * json_real_value(json_object_get(odds, "high")));
    json_array_foreach (needed, i, one) {
        const json_t *without = json_object_get(one, "without");

        if (json_get_int(without, "runs") > 0)
            buf_printf(out, "        %lld of %lld without %lld\n",
                       (long long)json_get_int(without, "failed"),
                       (long long)json_get_int(without, "runs"),
                       (long long)json_get_int(one, "fault"));
    }
}

void
tell_report_text(const json_t *report, struct buf *out)
{
    static const char *const last[][2] = {
        {"again", "again"}, {"bundle", "failed_bundle"}, {"more", "directory"}};
    json_t *checkers = json_object_get(report, "checkers"), *name;
    size_t i;

    buf_printf(out, "result  %s", json_get_text(report, "outcome"));
    if (!json_equal(json_object_get(report, "result"),
                    json_object_get(report, "outcome")))
        buf_printf(out, " (%s)", json_get_text(report, "result"));
    buf_printf(out, "\nfailure found by %s",
               json_array_size(checkers) > 1 ? "any of " : "");
    json_array_foreach (checkers, i, name)
        buf_printf(out, "%s%s", i == 0 ? "" : ", ", json_string_value(name));
    buf_puts(out, "\n");
    tell_size_text("before", json_object_get(report, "before"), out);
    if (json_object_get(report, "after") != NULL) {
        tell_size_text("after", json_object_get(report, "after"), out);
        tell_plan_text(report, out);
        if (json_get_int(report, "repeats") > 1)
            buf_printf(out, "repeats up to %lld times in each run\n",
                       (long long)json_get_int(report, "repeats"));
        tell_odds_text(report, out);
    }
    buf_printf(out, "runs    %lld in %lld s\n",
               (long long)json_get_int(report, "runs"),
               (long long)json_get_int(report, "spent_ms") / 1000);
    for (i = 0; i < ARRAY_LEN(last); i++) {
        const char *text = json_get_string(report, last[i][1]);

        if (text != NULL)
            buf_printf(out, "%-8s%s\n", last[i][0], text);
    }
}
