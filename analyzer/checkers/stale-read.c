/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stale_read: a read keeps the claim it made.
 *   linearizable  its state includes everything that was acknowledged before
 *                 the read began (by position), and shows it (by value);
 *   fenced        its state includes the fence, and shows what its position
 *                 says;
 *   any           nothing here: phantom_result wants that what it shows
 *                 existed.
 * Reads of the sweeps are judged by lost_write as to their values.  Of quotas
 * and pools positions alone are judged here; 'linearizable' judges values.
 * stale-values.c checks the values of sets, queues and banks.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/checkers/judge-read.h"
#include "analyzer/checkers/order.h"
#include "analyzer/checkers/pools/reservations.h"

enum { STALE_FENCED_READ, WRONG_USAGE };

/* The position of what an answer shows, or of what it did. */
static uint64_t
known_index(const struct table *t, uint32_t answer)
{
    const struct answer *a = &t->answers[answer];
    enum function f = (enum function)t->operations.function[a->operation];

    return function_is_read(f) ? answer_applied(t, a) : answer_index(t, a);
}

/* Whether clients know from it up to where the system has come. */
static bool
tells(const struct table *t, uint32_t answer)
{
    uint32_t op = t->answers[answer].operation;
    bool read = function_is_read((enum function)t->operations.function[op]);

    return known_index(t, answer) != INDEX_NONE &&
           (!read || t->operations.claim[op] == CLAIM_LINEARIZABLE);
}

/* By answer, which stand in order of time: the one with the highest position
 * up to it that tells; NONE: nothing does. */
static uint32_t *
collect_known(const struct table *t)
{
    uint32_t *known = xcalloc(t->answer_count + 1ul, sizeof(*known));
    uint32_t best = TABLE_NONE;

    for (uint32_t i = 0; i < t->answer_count; i++) {
        if (tells(t, i) &&
            (best == TABLE_NONE || known_index(t, best) < known_index(t, i)))
            best = i;
        known[i] = best;
    }
    return known;
}

/* What is known, and where it was looked for last. */
struct knowledge {
    const struct table *table;
    uint32_t *known; /* NULL: positions are not one order, nothing is */
    uint32_t hint;
    uint32_t event; /* that is looked for */
};

static bool
known_is_below(const void *arg, uint32_t answer)
{
    const struct knowledge *k = arg;

    return k->table->answers[answer].event < k->event;
}

/* The answer with the highest position before 'event'; NONE: none. */
static uint32_t
known_before(struct knowledge *k, uint32_t event)
{
    if (k->known == NULL)
        return TABLE_NONE;
    k->event = event;
    k->hint = order_search(k->table->answer_count, k->hint, known_is_below, k);
    return k->hint == 0 ? TABLE_NONE : k->known[k->hint - 1];
}

static bool
behind(struct checker_run *run, struct knowledge *knowledge, uint32_t answer)
{
    const struct table *t = run->table;
    const struct answer *a = &t->answers[answer];
    uint32_t known =
        known_before(knowledge, t->operations.invoke[a->operation]);
    struct text read, who;

    if (known == TABLE_NONE || answer_applied(t, a) == INDEX_NONE ||
        known_index(t, known) <= answer_applied(t, a))
        return false;
    read = describe_answer(t, answer);
    who = describe_answer(t, known);
    if (checker_violation_at(
            run, a->event, TABLE_NONE,
            "linearizable %s shows the state of position %llu, but %s was "
            "acknowledged at position %llu before the read began",
            read.s, (unsigned long long)answer_applied(t, a), who.s,
            (unsigned long long)known_index(t, known))) {
        witness_event(
            run, t->attempts.invoke[answer_attempt(t, &t->answers[known])]);
        witness_event(run, t->answers[known].event);
        witness_operation(run, a->operation);
    }
    return true;
}

static bool
before_fence(struct checker_run *run, uint32_t answer)
{
    const struct table *t = run->table;
    const struct answer *a = &t->answers[answer];
    uint64_t required = operation_required(t, a->operation);
    struct text read;

    if (required == INDEX_NONE || answer_applied(t, a) == INDEX_NONE ||
        answer_applied(t, a) >= required)
        return false;
    read = describe_answer(t, answer);
    checker_rule(run, FOUND_OWN(STALE_FENCED_READ));
    if (checker_violation_at(run, a->event, TABLE_NONE,
                             "fenced %s asked for a state at or after position "
                             "%llu and got that of position %llu",
                             read.s, (unsigned long long)required,
                             (unsigned long long)answer_applied(t, a)))
        witness_operation(run, a->operation);
    return true;
}

static void
by_value(struct checker_run *run, uint32_t answer)
{
    const struct table *t = run->table;
    const struct answer *a = &t->answers[answer];
    bool resource =
        t->operations.function[a->operation] == FUNCTION_GET_RESOURCE;
    struct contradiction c;
    struct text read, at, id;

    if (!read_contradicts(run->facts, answer, &c))
        return;
    /* At a position that is not behind, the state is wrong and not old. */
    if (t->promises.positions && answer_applied(t, a) != INDEX_NONE)
        checker_rule(run, FOUND_WRONG_STATE);
    read = describe_answer(t, answer);
    at = describe_position(t, answer_applied(t, a));
    id = describe_id(
        t, resource ? t->lists[t->operations.resources[a->operation].first]
                    : t->operations.lease[a->operation]);
    if (checker_violation_at(run, a->event, TABLE_NONE, "%s of %s %s%s %s",
                             read.s, resource ? "resource" : "lease", id.s,
                             at.s, c.text)) {
        witness_operation(run, a->operation);
        witness_operation(run, c.by);
    }
}

static void
stale_read_check(struct checker_run *run)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;
    bool leases = strcmp(t->model, "allocator") == 0;
    bool blocks = strcmp(t->model, "block") == 0, checked = false;
    struct knowledge known = {.table = t};

    if (t->promises.positions)
        known.known = collect_known(t);

    for (uint32_t i = 0; i < t->answer_count && !checker_expired(run); i++) {
        const struct answer *a = &t->answers[i];
        uint32_t op = a->operation;

        if (!function_is_read((enum function)o->function[op]))
            continue;
        if (t->promises.positions && before_fence(run, i))
            continue;
        if (o->claim[op] == CLAIM_ANY ||
            (o->claim[op] == CLAIM_FENCED && !t->promises.positions))
            continue;
        checked |=
            leases || blocks ||
            (t->promises.positions && answer_applied(t, a) != INDEX_NONE);
        if (o->claim[op] == CLAIM_LINEARIZABLE && behind(run, &known, i))
            continue;
        if (leases && !facts_in_sweep(run->facts, o->invoke[op]))
            by_value(run, i);
    }
    free(known.known);
    if (blocks)
        block_values_check(run, false);
    if (t->promises.reservations && !t->promises.picks) {
        reservations_check_reads(run, FOUND_OWN(WRONG_USAGE));
    } else if (t->promises.allocations) {
        slots_check_listings(run);
        run->finding.not_applicable &= !checked;
    } else if (stale_values_check(run)) {
        run->finding.not_applicable &= !checked;
    } else if (!checked && t->promises.no_model) {
        checker_not_applicable(run, "no read has a position");
    } else if (!checked) {
        checker_not_applicable(run,
                               "no read has both a claim and a position; the "
                               "model '%s' checks the values",
                               t->model);
    }
}

const struct checker_ops checker_stale_read_ops = {
    .name = "stale_read",
    .description = "a read keeps the claim it made, by value and by position",
    .model = CHECKER_EVERY_MODEL,
    .anomaly = FOUND_STALE_READ,
    .expects = "A read reflects every write that was acknowledged before the "
               "read began.",
    .kind = CHECKER_DATA,
    .decides = PROPERTY_BIT(STALE_READ),
    .anomalies = {[STALE_FENCED_READ] = {.id = "stale-fenced-read",
                                         .signature = "stale fenced read",
                                         .rank = RANK_CAUSE},
                  [WRONG_USAGE] = {.id = "wrong-usage",
                                   .signature = "wrong usage",
                                   .name = "wrong usage count",
                                   .rank = RANK_CAUSE}},
    .check = stale_read_check,
};
