/* SPDX-License-Identifier: Apache-2.0 */
/*
 * position_conflict: where positions are one total order, each index belongs to
 * one operation, terms never fall along it, and it agrees with real time: what
 * was answered before something else began has the lower index, and no state
 * includes what was not yet asked for.  Terms are those of the node that
 * answered, which need not be the primary, where the system does not say so.
 */
#include "config.h"

#include <stdlib.h>

#include "analyzer/checkers/checker.h"
#include "analyzer/checkers/order.h"

enum { POSITION_OUT_OF_ORDER, TERM_DECREASED };

/* Somebody says that this operation, or expiry, stands at this index. */
struct entry {
    uint64_t index, term;
    uint32_t operation, lease; /* lease: of an expiry, else NONE */
    uint32_t invoke, end;
};

static struct entry
entry_of(const struct table *t, uint32_t number)
{
    const struct operations *o = &t->operations;
    struct entry e = {.lease = TABLE_NONE};

    if ((number & TABLE_ROW) != 0) {
        const struct expired *x = &t->expired[number & ~TABLE_ROW];

        e.index = x->index;
        e.operation = x->operation;
        e.lease = x->lease;
        e.end = o->end[x->operation];
    } else {
        const struct answer *a = &t->answers[number];

        e.index = answer_index(t, a);
        e.term = answer_term(t, a);
        e.operation = a->operation;
        e.end = a->event;
    }
    e.invoke = o->invoke[e.operation];
    return e;
}

static bool
entry_is_before(const void *table, uint32_t number_a, uint32_t number_b)
{
    struct entry a = entry_of(table, number_a), b = entry_of(table, number_b);

    if (a.index != b.index)
        return a.index < b.index;
    if (a.operation != b.operation)
        return a.operation < b.operation;
    return a.end < b.end;
}

/* Sorted by index; several answers from one execution are one. */
static uint32_t *
collect_entries(const struct table *t, uint32_t *ret_count)
{
    const struct operations *o = &t->operations;
    size_t recorded = (size_t)t->answer_count + t->expired_count, count = 0;
    uint32_t *e = table_recorded(t), kept = 0;
    struct entry last = {.index = INDEX_NONE};

    for (size_t i = 0; i < recorded; i++) {
        const struct answer *a = &t->answers[e[i]];

        if ((e[i] & TABLE_ROW) != 0 ||
            (answer_index(t, a) != INDEX_NONE &&
             !function_is_read((enum function)o->function[a->operation])))
            e[count++] = e[i];
    }
    order_numbers(e, count, entry_is_before, t);
    for (size_t i = 0; i < count; i++) {
        struct entry x = entry_of(t, e[i]);

        if (kept > 0 && x.index == last.index &&
            x.operation == last.operation && x.lease == last.lease)
            continue;
        e[kept++] = e[i];
        last = x;
    }
    *ret_count = kept;
    return e;
}

static void
report(struct checker_run *run, const struct entry *a, const struct entry *b,
       const char *why)
{
    const struct table *t = run->table;
    struct text first = describe_operation(t, a->operation);
    struct text second = describe_operation(t, b->operation);

    if (!checker_violation_at(run, a->end, b->end,
                              "%s%s stands at position %llu and %s%s at "
                              "position %llu: %s",
                              a->lease == TABLE_NONE ? "" : "an expiry of ",
                              first.s, (unsigned long long)a->index,
                              b->lease == TABLE_NONE ? "" : "an expiry of ",
                              second.s, (unsigned long long)b->index, why))
        return;
    witness_event(run, a->invoke);
    witness_event(run, a->end);
    witness_event(run, b->invoke);
    witness_event(run, b->end);
}

/* The entries, and how many are at or below the index that was looked for
 * last. */
struct entries {
    const struct table *table;
    uint32_t *items;  /* as table_recorded() */
    uint32_t *latest; /* by entry: which one up to it was invoked last */
    uint32_t count, up_to;
    uint64_t index;
};

/* Fills 'latest'. */
static void
check_order(struct checker_run *run, struct entries *all)
{
    struct entry before = {0}, latest = {0}, term = {0};
    bool termed = false;

    all->latest = xcalloc(all->count + 1ul, sizeof(*all->latest));
    for (uint32_t i = 0; i < all->count && !checker_expired(run); i++) {
        struct entry e = entry_of(run->table, all->items[i]);

        all->latest[i] = i;
        if (i > 0 && before.index == e.index)
            report(run, &before, &e, "one position belongs to one operation");
        before = e;
        if (i > 0 && latest.invoke > e.invoke)
            all->latest[i] = all->latest[i - 1];
        else
            latest = e;
        if (e.end < latest.invoke) {
            checker_rule(run, FOUND_OWN(POSITION_OUT_OF_ORDER));
            report(run, &latest, &e,
                   "the second was answered before the first was invoked");
        }
        if (e.lease != TABLE_NONE || !run->table->promises.primary)
            continue;
        if (termed && term.term > e.term) {
            checker_rule(run, FOUND_OWN(TERM_DECREASED));
            report(run, &term, &e,
                   "the term of the first is higher, and terms never fall");
        }
        term = e;
        termed = true;
    }
}

static bool
entry_is_up_to(const void *arg, uint32_t i)
{
    const struct entries *e = arg;

    return entry_of(e->table, e->items[i]).index <= e->index;
}

static void
check_read(struct checker_run *run, struct entries *e, uint32_t answer)
{
    const struct table *t = run->table;
    const struct answer *a = &t->answers[answer];
    struct entry last;
    struct text read, who;

    e->index = answer_applied(t, a);
    e->up_to = order_search(e->count, e->up_to, entry_is_up_to, e);
    if (e->up_to == 0)
        return;
    last = entry_of(t, e->items[e->latest[e->up_to - 1]]);
    if (last.invoke < a->event)
        return;
    read = describe_answer(t, answer);
    who = describe_operation(t, last.operation);
    checker_rule(run, FOUND_OWN(POSITION_OUT_OF_ORDER));
    if (!checker_violation_at(run, a->event, TABLE_NONE,
                              "%s shows the state of position %llu, but %s at "
                              "position %llu was invoked only after that",
                              read.s, (unsigned long long)answer_applied(t, a),
                              who.s, (unsigned long long)last.index))
        return;
    witness_operation(run, a->operation);
    witness_event(run, last.invoke);
}

static void
position_conflict_check(struct checker_run *run)
{
    const struct table *t = run->table;
    struct entries e = {.table = t};

    if (!t->promises.positions) {
        checker_not_applicable(run, "the system does not promise 'positions'");
        return;
    }
    e.items = collect_entries(t, &e.count);
    check_order(run, &e);
    for (uint32_t i = 0; i < t->answer_count && !checker_expired(run); i++) {
        const struct answer *a = &t->answers[i];

        if (answer_applied(t, a) != INDEX_NONE)
            check_read(run, &e, i);
    }
    if (e.count == 0)
        checker_not_applicable(run, "no response has a position");
    free(e.items);
    free(e.latest);
}

static void
position_conflict_count(struct opportunities *o, enum property p)
{
    const struct table *t = o->table;
    uint32_t placed = TABLE_NONE;

    for (uint32_t i = 0; t->promises.positions && i < t->answer_count; i++) {
        const struct answer *a = &t->answers[i];

        if (a->cached || answer_index(t, a) == INDEX_NONE)
            continue;
        if (placed != TABLE_NONE)
            opportunities_add(o, p, placed, a->event);
        placed = a->event;
    }
}

const struct checker_ops checker_position_conflict_ops = {
    .name = "position_conflict",
    .description = "positions are one order and agree with real time",
    .model = CHECKER_EVERY_MODEL,
    .anomaly = FOUND_POSITION_CONFLICT,
    .expects = "Each log index belongs to one write, in real-time order.",
    .kind = CHECKER_DATA,
    .property = {.id = "position_conflict",
                 .text = "no log position conflict",
                 .reason = "fewer than two writes have a position",
                 .remedy = "return the 'position' of each write",
                 .flags = PROPERTY_OF_DATA | PROPERTY_OPTIONAL,
                 .count = position_conflict_count},
    .anomalies = {[POSITION_OUT_OF_ORDER] = {.id = "position-out-of-order",
                                             .signature =
                                                 "position out of order",
                                             .rank = RANK_CAUSE},
                  [TERM_DECREASED] = {.id = "term-decreased",
                                      .signature = "term decreased",
                                      .rank = RANK_CAUSE}},
    .check = position_conflict_check,
};
