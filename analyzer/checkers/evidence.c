/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Evidence: how much a verdict is worth.  Was the history whole, how many
 * ambiguities arose and were resolved, how often did the leader change, and did
 * clients work while each fault was in force?
 *
 * A fault is in force, for sure, between two proofs of its effect that hold and
 * have no reboot between them: from 'proved' or 'proved_after_reboot' to
 * 'proved_before_reboot' or 'proved_before_heal'.  It counts as confirmed when
 * every 'proved' and 'proved_before_heal' says so.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include <sys/param.h>

#include "analyzer/checkers/order.h"
#include "analyzer/checkers/report.h"
#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/table/errors.h"
#include "base/compare.h"
#include "base/json-get.h"
#include "base/tally.h"

/* Times of the attempts of one outcome, each list sorted. */
struct times {
    int64_t *invoke_ns, *complete_ns;
    uint32_t count;
};

/* Times are data of strangers: their difference may not fit an integer. */
static double
seconds_between(int64_t from_ns, int64_t to_ns)
{
    return ((double)to_ns - (double)from_ns) / (double)NS_PER_S;
}

/* Never, if it was not. */
static int64_t
completed_ns(const struct table *t, uint32_t attempt)
{
    uint32_t event = t->attempts.complete[attempt];

    return event == TABLE_NONE ? INT64_MAX : table_time(t, event);
}

static void
times_init(struct times times[static 3], const struct table *t)
{
    const struct attempts *a = &t->attempts;

    for (unsigned o = 0; o < 3; o++) {
        times[o].invoke_ns = xcalloc(a->count + 1ul, sizeof(int64_t));
        times[o].complete_ns = xcalloc(a->count + 1ul, sizeof(int64_t));
        times[o].count = 0;
    }
    for (uint32_t i = 0; i < a->count; i++) {
        struct times *to = &times[a->outcome[i]];

        to->invoke_ns[to->count] = table_time(t, a->invoke[i]);
        to->complete_ns[to->count++] = completed_ns(t, i);
    }
    for (unsigned o = 0; o < 3; o++) {
        order_nearly(times[o].invoke_ns, times[o].count, sizeof(int64_t),
                     compare_i64);
        order_nearly(times[o].complete_ns, times[o].count, sizeof(int64_t),
                     compare_i64);
    }
}

static void
times_release(struct times times[static 3])
{
    for (unsigned o = 0; o < 3; o++) {
        free(times[o].invoke_ns);
        free(times[o].complete_ns);
    }
}

/* How many of 'sorted' are below 'limit'. */
static uint32_t
below(const int64_t *sorted, uint32_t count, int64_t limit)
{
    return LOWER_BOUND(count, i, sorted[i] < limit);
}

/* Attempts under way at some time of [from, to]. */
static json_t *
overlap(const struct times times[static 3], int64_t from_ns, int64_t to_ns)
{
    static const char *const names[] = {[OUTCOME_OK] = "ok",
                                        [OUTCOME_FAIL] = "fail",
                                        [OUTCOME_UNKNOWN] = "unknown"};
    json_t *ret = json_object();
    json_int_t total = 0;

    for (unsigned o = 0; o < 3; o++) {
        const struct times *x = &times[o];
        json_int_t n = (json_int_t)below(x->invoke_ns, x->count, to_ns) -
                       (json_int_t)below(x->complete_ns, x->count, from_ns);

        json_object_set_new(ret, names[o], json_integer(n > 0 ? n : 0));
        total += n > 0 ? n : 0;
    }
    json_object_set_new(ret, "total", json_integer(total));
    return ret;
}

/* A mutation that was answered; by invocation. */
struct acknowledged {
    int64_t invoke_ns, complete_ns;
};

struct acknowledgements {
    struct acknowledged *items;
    uint32_t count;
};

COMPARATOR(acknowledged_compare, struct acknowledged, ASC(invoke_ns));

static void
acknowledgements_init(struct acknowledgements *a, const struct table *t)
{
    const struct operations *o = &t->operations;

    a->items = xcalloc(t->attempts.count + 1ul, sizeof(*a->items));
    for (uint32_t op = 0; op < o->count; op++) {
        if (!o->mutation[op])
            continue;
        for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
             at = attempt_next(t, at))
            if (t->attempts.outcome[at] == OUTCOME_OK)
                a->items[a->count++] = (struct acknowledged){
                    table_time(t, t->attempts.invoke[at]), completed_ns(t, at)};
    }
    order_nearly(a->items, a->count, sizeof(*a->items), acknowledged_compare);
}

/* Begun and answered within [from, to]: the system did take writes then. */
static json_int_t
acknowledged_within(const struct acknowledgements *a, int64_t from_ns,
                    int64_t to_ns)
{
    uint32_t low = LOWER_BOUND(a->count, i, a->items[i].invoke_ns < from_ns);
    json_int_t count = 0;

    for (; low < a->count && a->items[low].invoke_ns <= to_ns; low++)
        count += a->items[low].complete_ns <= to_ns;
    return count;
}

/* Takes both; 'sum' NULL: nothing yet. */
static json_t *
overlap_add(json_t *sum, json_t *more)
{
    const char *key;
    json_t *value;

    if (sum == NULL)
        return more;
    json_object_foreach (more, key, value) {
        tally_add(sum, key, json_integer_value(value));
    }
    json_decref(more);
    return sum;
}

/* ---- faults ---- */

static json_t *
fault_json(const struct fault_record *f)
{
    json_t *nodes = json_array();

    for (size_t i = 0; i < f->node_count; i++)
        json_array_append_new(nodes, json_string(f->nodes[i]));
    return json_pack("{s:I, s:o*, s:o, s:b, s:b, s:b}", "id", (json_int_t)f->id,
                     "fault", json_string(f->name), "nodes", nodes, "primary",
                     f->primary, "confirmed", fault_record_is_proven(f),
                     "healed", fault_step_confirms(&f->recovered));
}

/* The evidence lists the faults in the order of the plan. */
static size_t
fault_place(const json_t *faults, int64_t id)
{
    return LOWER_BOUND(json_array_size(faults), i,
                       json_get_int(json_array_get(faults, i), "id") < id);
}

/* Adds what the span covers to the fault's object. */
static void
fault_span_add(json_t *fault, const struct proven_span *span,
               const struct times times[static 3],
               const struct acknowledgements *a)
{
    double seconds = json_real_value(json_object_get(fault, "seconds"));
    json_int_t before = json_get_int(fault, "acknowledged");
    json_t *attempts = json_object_get(fault, "attempts");

    json_object_set_new(
        fault, "seconds",
        json_real(seconds + seconds_between(span->from_ns, span->to_ns)));
    json_object_set_new(
        fault, "attempts",
        overlap_add(json_incref(attempts),
                    overlap(times, span->from_ns, span->to_ns)));
    json_object_set_new(
        fault, "acknowledged",
        json_integer(before +
                     acknowledged_within(a, span->from_ns, span->to_ns)));
}

json_t *
evidence_faults(const struct table *t)
{
    const struct fault_timeline *all = &t->faults;
    json_t *ret = json_array();
    CLEANUP_FREE json_t **objects = xcalloc(all->count + 1ul, sizeof(json_t *));
    struct acknowledgements acknowledged = {0};
    struct times times[3] = {0};

    if (all->count > 0) {
        times_init(times, t);
        acknowledgements_init(&acknowledged, t);
    }
    for (uint32_t i = 0; i < all->count; i++) {
        if (all->items[i].injected.event == FAULT_NEVER)
            continue;
        objects[i] = fault_json(&all->items[i]);
        json_array_insert_new(ret, fault_place(ret, all->items[i].id),
                              objects[i]);
    }
    for (uint32_t i = 0; i < all->span_count; i++)
        if (objects[all->spans[i].fault] != NULL)
            fault_span_add(objects[all->spans[i].fault], &all->spans[i], times,
                           &acknowledged);
    free(acknowledged.items);
    times_release(times);
    return ret;
}

/* ---- leaders ---- */

/* Where no primary answers, positions need not have a term: it is 0 then. */
static bool
answer_has_term(const struct table *t, const struct answer *a)
{
    return answer_index(t, a) != INDEX_NONE &&
           (t->promises.primary || answer_term(t, a) != 0);
}

static void
evidence_terms(const struct table *t, json_t *ret)
{
    struct map seen = {0};

    json_int_t views = 0, promotions = 0;
    uint64_t last = 0;

    for (uint32_t i = 0; i < t->answer_count; i++) {
        const struct answer *a = &t->answers[i];

        /* Terms last long: most answers are of the last one's. */
        if (!answer_has_term(t, a) ||
            (seen.count > 0 && answer_term(t, a) == last))
            continue;
        last = answer_term(t, a);
        *map_put(&seen, (struct id128){0, last}) = 0;
    }
    FOR_EACH_DISTURBANCE (d, t, REACH_FAILOVER)
        promotions++;
    FOR_EACH_NOTE (r, t, "view") {
        int64_t term;

        if (!fields_int(&r->fields, "term", &term))
            continue;
        *map_put(&seen, (struct id128){0, (uint64_t)term}) = 0;
        views++;
    }
    json_object_set_new(ret, "view_notes", json_integer(views));
    json_object_set_new(ret, "terms_seen",
                        json_integer((json_int_t)seen.count));
    json_object_set_new(
        ret, "leader_changes",
        json_integer(seen.count > promotions ? seen.count - 1 : promotions));
    map_release(&seen);
}

/* ---- ambiguities ---- */

/* Where the system does not remember operation ids nothing can be resolved, and
 * nothing needs to be. */
static json_t *
evidence_ambiguities(const struct table *t)
{
    const struct operations *o = &t->operations;
    json_int_t total = 0, resolved = 0;

    for (uint32_t op = 0; t->promises.remembers && op < o->count; op++) {
        bool ambiguous = false;

        if (!o->mutation[op] || o->unresolvable[op])
            continue;
        for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
             at = attempt_next(t, at))
            ambiguous |= t->attempts.outcome[at] == OUTCOME_UNKNOWN;
        total += ambiguous;
        resolved += ambiguous && (o->outcome[op] != OUTCOME_UNKNOWN ||
                                  operation_id_was_taken(t, op));
    }
    return json_pack("{s:I, s:I, s:I}", "total", total, "resolved", resolved,
                     "open", total - resolved);
}

#define OUTCOMES 3

static json_t *
outcomes_json(const json_int_t counts[OUTCOMES])
{
    return json_pack("{s:I, s:I, s:I}", "ok", counts[OUTCOME_OK], "fail",
                     counts[OUTCOME_FAIL], "unknown", counts[OUTCOME_UNKNOWN]);
}

static json_t *
evidence_attempts(const struct table *t)
{
    const struct operations *o = &t->operations;
    bool own = t->promises.own;
    uint32_t count = own ? t->name_count : FUNCTION_COUNT;
    CLEANUP_FREE json_int_t(*each)[OUTCOMES] = xcalloc(count, sizeof(*each));
    json_int_t all[OUTCOMES] = {0};
    json_t *by_function = json_object(), *ret;

    for (uint32_t op = 0; op < o->count; op++)
        for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
             at = attempt_next(t, at)) {
            all[t->attempts.outcome[at]]++;
            each[own ? o->name[op] : o->function[op]]
                [t->attempts.outcome[at]]++;
        }
    for (unsigned f = 0; f < count; f++)
        if (each[f][OUTCOME_OK] + each[f][OUTCOME_FAIL] +
                each[f][OUTCOME_UNKNOWN] >
            0)
            json_object_set_new(by_function,
                                own ? t->names[f]
                                    : function_name((enum function)f),
                                outcomes_json(each[f]));
    ret = outcomes_json(all);
    json_object_set_new(ret, "total", json_integer(t->attempts.count));
    json_object_set_new(ret, "by_function", by_function);
    return ret;
}

/* Attempts that ended with a broken client program, by error. */
static json_t *
evidence_client_errors(const struct table *t)
{
    static const char *const errors[] = {"client_nonsense", "client_ended",
                                         "client_silent", "client_not_started"};
    CLEANUP_FREE json_int_t *counts = xcalloc(t->name_count, sizeof(*counts));
    json_t *ret = json_object();

    for (uint32_t at = 0; at < t->attempts.count; at++)
        counts[t->attempts.error[at]]++;
    for (uint32_t name = 1; name < t->name_count; name++)
        for (size_t i = 0; i < ARRAY_LEN(errors); i++)
            if (strcmp(t->names[name], errors[i]) == 0)
                json_object_set_new(ret, errors[i], json_integer(counts[name]));
    return ret;
}

/* An acknowledged mutation changes nothing if it is answered with a refusal, or
 * finds its queue empty or all slots taken. */
static json_t *
evidence_mutations(const struct table *t)
{
    const struct operations *o = &t->operations;
    json_int_t total = 0, changes = 0;

    for (uint32_t op = 0; op < o->count; op++) {
        total += o->mutation[op];
        changes += o->mutation[op] && o->outcome[op] == OUTCOME_OK &&
                   t->answers[o->answer[op]].wrote;
    }
    return json_pack("{s:I, s:I}", "total", total, "changes", changes);
}

/* Attempts that succeeded in the phase "load"; -1 without that phase. */
static json_int_t
evidence_window(const struct table *t)
{
    uint32_t from = TABLE_NONE, to = TABLE_NONE;
    json_int_t count = 0;

    FOR_EACH_NOTE (r, t, "phase")
        if (from != TABLE_NONE)
            to = MIN(to, r->event);
        else if (strcmp(fields_text(&r->fields, "name"), "load") == 0)
            from = r->event;
    for (uint32_t i = 0; from != TABLE_NONE && i < t->answer_count; i++)
        count += t->answers[i].event > from && t->answers[i].event < to;
    return from == TABLE_NONE ? -1 : count;
}

static void
evidence_keep_least(json_t *summary, const char *key, const struct fields *f,
                    const char *field)
{
    int64_t value;

    if (fields_int(f, field, &value) &&
        (json_object_get(summary, key) == NULL ||
         value < json_get_int(summary, key)))
        json_object_set_new(summary, key, json_integer(value));
}

static json_t *
evidence_host(const struct table *t)
{
    json_t *summary = json_object();
    double starved_s = 0, runnable = 0;

    FOR_EACH_NOTE (r, t, "host") {
        const struct fields *f = &r->fields;
        const char *cause;

        runnable =
            MAX(runnable, (double)fields_number(f, "runnable_percent") / 100);
        evidence_keep_least(summary, "memory_min_mib", f, "memory_mib");
        evidence_keep_least(summary, "disk_min_mib", f, "disk_mib");
        if (fields_flag(f, "full"))
            json_object_set_new(summary, "full", json_true());
        if (fields_string(f, "starved", &cause)) {
            starved_s += (double)fields_number(f, "span_ms") / 1e3;
            json_object_set_new(summary, "starved", json_string(cause));
        }
    }
    json_object_set_new(summary, "starved_seconds", json_real(starved_s));
    json_object_set_new(summary, "runnable_max", json_real(runnable));
    return summary;
}

json_t *
evidence_new(const struct table *t)
{
    json_t *ret = json_object();
    json_int_t in_window = evidence_window(t);

    if (in_window >= 0)
        json_object_set_new(ret, "window_operations", json_integer(in_window));
    json_object_set_new(ret, "complete",
                        json_boolean(t->cut == NULL && t->sealed));
    json_object_set_new(ret, "sealed", json_boolean(t->sealed));
    if (t->cut != NULL)
        json_object_set_new(ret, "cut", json_string(t->cut));
    json_object_set_new(ret, "dropped_bytes",
                        json_integer((json_int_t)t->dropped_bytes));
    json_object_set_new(ret, "events", json_integer(t->event_count));
    json_object_set_new(ret, "operations", json_integer(t->operations.count));
    json_object_set_new(ret, "seconds",
                        json_real(seconds_between(t->first_ns, t->last_ns)));
    json_object_set_new(ret, "attempts", evidence_attempts(t));
    json_object_set_new(ret, "client_errors", evidence_client_errors(t));
    json_object_set_new(ret, "mutations", evidence_mutations(t));
    json_object_set_new(ret, "ambiguities", evidence_ambiguities(t));
    evidence_terms(t, ret);
    evidence_errors(t, ret);
    json_object_set_new(ret, "faults", evidence_faults(t));
    if (t->promises.exported)
        json_object_set_new(ret, "exported", json_true());
    if (table_last_note(t, "assertions_empty") != NULL)
        json_object_set_new(ret, "assertions_empty", json_true());
    if (table_last_note(t, "exit") != NULL)
        json_object_set_new(ret, "unexplained_exits", deaths_describe(t));
    if (table_last_note(t, "host") != NULL)
        json_object_set_new(ret, "host", evidence_host(t));
    return ret;
}
