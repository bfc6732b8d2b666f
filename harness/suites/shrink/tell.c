/* SPDX-License-Identifier: Apache-2.0 */
/* A step of the search, and a fault of the result, in words. */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/json-get.h"
#include "harness/suites/shrink/report.h"
#include "harness/suites/shrink/strength.h"

#define TELL_BYTES_MAX (1u << 20)
#define TELL_LEFT_MAX 4u

static const char *const tell_aims[HAPPENED_AIMS_MAX] = {
    "the moment of the crash", "a second moment", "a third moment"};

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
    if (c->aim > from->aim)
        buf_printf(out, ", aimed at %s", tell_aims[c->aim - 1]);
    else if (c->aim < from->aim)
        buf_puts(out, ", without the aim");
    else if (c->form != from->form && !(c->strengths & STRENGTH_BURSTS))
        buf_puts(out, c->form == FORM_AIMED ? ", outside of the crash walk"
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

/* ---- a fault ---- */

/* The words for the value of a key; NULL stands for any value. */
static const struct {
    const char *key, *value, *words;
} tell_words[] = {
    {"target", "one", "one node"},
    {"target", "minority", "a minority"},
    {"target", "majority", "a majority"},
    {"target", "all", "all nodes"},
    {"target", "random-subset", "some nodes"},
    {"target", "primary", "the primary"},
    {"target", "one-backup", "a backup"},
    {"target", "backups", "the backups"},
    {"target", "event", "that node"},
    {"target", "others", "the other nodes"},
    {"target", "other-backup", "another backup"},
    {"target", "other-primary", "another primary"},
    {"target", "former-primary", "the former primary"},
    {"target", "last-returned", "the node that returned last"},
    {"target", "furthest-behind", "the backup that is furthest behind"},
    {"node", "", "a node"},
    {"node", "primary", "the primary"},
    {"node", "backups", "a backup"},
    {"node", "event", "that node"},
    {"node", "others", "another node"},
    {"operation", "create", "creates"},
    {"operation", "mkdir", "creates the directory"},
    {"operation", "write", "writes to"},
    {"operation", "fsync", "flushes"},
    {"operation", "rename", "renames"},
    {"operation", "link", "links"},
    {"operation", "unlink", "deletes"},
    {"operation", "rmdir", "deletes the directory"},
    {"operation", "truncate", "truncates"},
    {"operation", "fallocate", "allocates space for"},
    {"during", "first-start", "during its first start"},
    {"during", "restart", "during a restart"},
    {"during", "serving", "while it serves"},
    {"step", "journalled", "is about to begin"},
    {"step", "injected", "begins"},
    {"step", "proved", "has taken effect"},
    {"step", "proved_before_heal", "is about to end"},
    {"step", "healed", "ends"},
    {"step", "proved_healed", "is over"},
    {"step", "skipped", "is skipped"},
    /* What a node does in an event of each source. */
    {"log", NULL, "logs"},
    {"crash_point", NULL, "reaches the crash point"},
    {"episode", NULL, "is ready for the situation"},
    {"system", NULL, "reports"},
    {"early_ack", "fsync", "acknowledges a write that is not flushed yet"},
    {"early_ack", "write", "acknowledges a write that is in no file yet"},
    {"disk", "flush", "flushes its disk"},
    {"call", "effect", "makes a downstream call that takes effect"},
    {"status", "primary", "becomes primary"},
    {"status", "step-down", "steps down"},
    {"status", "backup", "becomes a backup"},
    {"status", "role", "changes its role"},
    {"status", "term", "changes its term"},
    {"status", "unreachable", "becomes unreachable"},
    {"status", "reachable", "becomes reachable"},
    {"net", "connection", "has a new connection"},
    {"net", "transfer", "has a large transfer"},
    {"event", "invoke", "gets a request"},
    {"event", "ok", "completes a request"},
    {"event", "fail", "refuses a request"},
    {"event", "unknown", "leaves a request open"},
};

/* A value without words stands for itself, as "n2" does. */
static void
tell_value(struct buf *out, const char *key, const char *value)
{
    for (size_t i = 0; i < ARRAY_LEN(tell_words); i++) {
        if (strcmp(tell_words[i].key, key) != 0 ||
            strcmp(tell_words[i].value ?: value, value) != 0)
            continue;
        buf_puts(out, tell_words[i].words);
        if (tell_words[i].value == NULL)
            buf_printf(out, " '%s'", value);
        return;
    }
    buf_puts(out, value);
}

static void
tell_file(struct buf *out, const json_t *spec)
{
    json_t *given = json_object_get(spec, "operation"), *one;
    size_t i;

    if (!json_is_array(given))
        tell_value(out, "operation", json_string_value(given) ?: "changes");
    json_array_foreach (given, i, one) {
        buf_puts(out, i == 0 ? "" : " or ");
        tell_value(out, "operation", json_string_value(one));
    }
    buf_printf(out, " %s",
               json_get_bool(spec, "same_file") ? "the same file"
                                                : json_get_text(spec, "file"));
}

/* A label becomes the number of its fault. */
static void
tell_other_fault(struct buf *out, const struct shrink_report *r,
                 const json_t *spec)
{
    size_t i = 0;

    while (i < r->plan.entry_count &&
           !json_get_is(spec, "fault", r->plan.entries[i].label))
        i++;
    if (i < r->plan.entry_count)
        buf_printf(out, "fault %u ", r->needed[i].number);
    else
        buf_printf(out, "the %s ", json_get_text(spec, "fault"));
    tell_value(out, "step", json_get_text(spec, "step"));
}

static void
tell_message(struct buf *out, const json_t *spec)
{
    buf_printf(out, "%s a message",
               json_get_is(spec, "side", "sender") ? "sends" : "receives");
    if (json_get_int(spec, "bytes") > 0)
        buf_printf(out, " of about %lld bytes",
                   (long long)json_get_int(spec, "bytes"));
}

static void
tell_function(struct buf *out, const json_t *spec)
{
    buf_printf(out, "%s %s",
               json_object_get(spec, "unlock") != NULL ? "releases a lock in"
                                                       : "enters",
               json_get_text(spec, "function"));
    if (json_get_string(spec, "defined_in") != NULL)
        buf_printf(out, " (%s)", json_get_text(spec, "defined_in"));
}

static void
tell_event(struct buf *out, const struct trigger_link *l)
{
    const char *source = l->source->keys[0];
    char node[TARGET_SPEC_MAX] = "";

    target_read(l->spec, "node", node, &(struct error){0});
    tell_value(out, "node", node);
    buf_puts(out, " ");
    if (strcmp(source, "file") == 0)
        tell_file(out, l->spec);
    else if (json_get_is(l->spec, "net", "message"))
        tell_message(out, l->spec);
    else if (strcmp(source, "function") == 0)
        tell_function(out, l->spec);
    else
        tell_value(out, source, json_get_text(l->spec, source));
    if (strcmp(source, "event") == 0 &&
        json_get_string(l->spec, "function") != NULL)
        buf_printf(out, " to %s", json_get_text(l->spec, "function"));
    if (json_get_string(l->spec, "during") != NULL) {
        buf_puts(out, " ");
        tell_value(out, "during", json_get_text(l->spec, "during"));
    }
}

/* 'word' introduces an event without a delay: "when" or "until". */
static void
tell_trigger(struct buf *out, const struct shrink_report *r, const json_t *json,
             const char *word)
{
    const struct trigger t = trigger_of(json);

    for (const struct trigger_link *l = t.links; l < t.links + t.count; l++) {
        buf_puts(out, l == t.links ? "" : ", and then ");
        if (l == t.links && strcmp(word, "until") == 0)
            buf_puts(out, "until ");
        if (l->after_ns > 0)
            buf_printf(out, "%g ms after ", (double)l->after_ns / NS_PER_MS);
        else if (json_object_get(l->spec, "file") != NULL)
            buf_printf(out, "just %s ",
                       json_get_string_or(l->spec, "when", "before"));
        else if (strcmp(word, "when") == 0)
            buf_puts(out, "when ");
        if (json_object_get(l->spec, "fault") != NULL)
            tell_other_fault(out, r, l->spec);
        else
            tell_event(out, l);
        if (l->every > 1)
            buf_printf(out, ", once in %u times", l->every);
        else if (l->nth > 1)
            buf_printf(out, ", %u times", l->nth);
    }
}

static void
tell_params(struct buf *out, json_t *params)
{
    const char *key, *word = " with";
    json_t *value;

    json_object_foreach (params, key, value) {
        CLEANUP_FREE char *text =
            json_dumps(value, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));

        buf_printf(out, "%s %s %s", word, key,
                   json_string_value(value) ?: text);
        word = ",";
    }
}

void
tell_fault(const struct shrink_report *r, size_t index, struct buf *out)
{
    const struct plan_entry *e = &r->plan.entries[index];

    buf_printf(out, "%s %g s", e->on == NULL ? "at" : "from",
               (double)e->at_ns / 1e9);
    buf_puts(out, e->on == NULL ? "" : ", ");
    tell_trigger(out, r, e->on, "when");
    buf_printf(out, ": %s", e->ops->name);
    if (!e->ops->control) {
        buf_puts(out, " of ");
        tell_value(out, "target", e->target);
    }
    tell_params(out, e->params);
    if (!e->to_end)
        buf_printf(out, ", for %g s", (double)e->duration_ns / 1e9);
    if (e->until != NULL)
        buf_puts(out, e->to_end ? ", " : " or ");
    else if (e->to_end)
        buf_puts(out, ", to the end");
    tell_trigger(out, r, e->until, "until");
}
