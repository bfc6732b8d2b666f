/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When the slots of an exhausted pool came back, and when they vanished. A few
 * faults leave more indeterminate allocations than a small pool has slots, so
 * their number alone explains any leak. But none explains a slot that had
 * vanished before it was sent.
 *
 * A pool may withhold a freed slot for the whole recovery time. So that is a
 * doubt, and no violation.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/pools/reservations.h"
#include "analyzer/table/disturbances.h"
#include "base/compare.h"

/* A pool may withhold a freed slot for twice as long as it ever did with one
 * that came back, and for this time. */
#define RETURN_SLACK_NS ((double)NS_PER_S)

struct interval {
    double from_ns, to_ns;
    uint32_t op;
};

struct returns {
    const struct table *table;
    const struct reservations *held; /* NULL: slots have no holders */
    uint32_t *freed; /* by id: the free that ended its last grant, or NONE */
    struct interval *refusals; /* in the order of their requests */
    uint32_t refusal_count;
    struct interval *takers; /* the indeterminate allocations, likewise */
    uint32_t taker_count;
    double withheld_ns; /* the longest time that a returned slot was refused */
    uint32_t returned;
};

COMPARATOR(interval_compare_ends, struct interval, ASC(to_ns));

static struct interval
returns_interval(const struct table *t, uint32_t op)
{
    const struct operations *o = &t->operations;

    return (struct interval){
        moment_of(t, o->invoke[op]).ns,
        moment_of(t, t->attempts.complete[o->attempt_last[op]]).ns, op};
}

/* Returns the number of the first refusal that was requested after the time. */
static uint32_t
returns_refusal_after(const struct returns *r, double ns)
{
    return LOWER_BOUND(r->refusal_count, i, r->refusals[i].from_ns <= ns);
}

static void
returns_add_grant(struct returns *r, uint32_t op, uint32_t slot)
{
    const struct table *t = r->table;
    uint32_t free_op = r->freed[slot];
    double asked_ns = returns_interval(t, op).from_ns;
    uint32_t refusals = returns_refusal_after(r, asked_ns);

    r->freed[slot] = TABLE_NONE;
    if (free_op == TABLE_NONE)
        return;
    r->returned++;
    while (refusals > 0 && r->refusals[refusals - 1].to_ns > asked_ns)
        refusals--;
    if (refusals > 0)
        r->withheld_ns =
            MAX(r->withheld_ns, r->refusals[refusals - 1].from_ns -
                                    returns_interval(t, free_op).to_ns);
}

/* Returns the slot that a response grants or frees, or TABLE_NONE. A stale
 * holder frees none. */
static uint32_t
returns_slot(const struct returns *r, const struct answer *a)
{
    const struct table *t = r->table;
    const struct answer_details *d = answer_details(t, a);
    bool grants = t->operations.function[a->operation] == FUNCTION_ALLOCATE;
    const struct reservation *v;

    if (r->held == NULL)
        return grants ? d->holder : t->operations.holder[a->operation];
    if (grants)
        return d->resources.count == 1 ? t->lists[d->resources.first]
                                       : TABLE_NONE;
    v = reservations_meant(r->held, a->operation, 0);
    return v != NULL && v->gone == a->event &&
                   v->release_sent == t->operations.invoke[a->operation]
               ? v->resource
               : TABLE_NONE;
}

/* A free that overlaps the grant of its slot may have come first. */
static void
returns_collect(struct returns *r)
{
    const struct table *t = r->table;
    const struct operations *o = &t->operations;
    CLEANUP_FREE uint32_t *granted =
        xcalloc(t->id_count + 1ul, sizeof(*granted));

    for (uint32_t op = 0; op < o->count; op++) {
        if (o->function[op] != FUNCTION_ALLOCATE)
            continue;
        if (operation_is_pending(t, op))
            r->takers[r->taker_count++] = returns_interval(t, op);
        else if (o->outcome[op] == OUTCOME_OK &&
                 operation_accepted(t, op) == NULL)
            r->refusals[r->refusal_count++] = returns_interval(t, op);
    }
    for (const struct answer *a = t->answers; a < t->answers + t->answer_count;
         a++) {
        uint32_t op = a->operation, slot = returns_slot(r, a);

        if (a != operation_accepted(t, op))
            continue;
        if (o->function[op] == FUNCTION_ALLOCATE && slot != TABLE_NONE) {
            returns_add_grant(r, op, slot);
            granted[slot] = a->event;
        } else if (o->function[op] == FUNCTION_FREE && slot != TABLE_NONE &&
                   granted[slot] < o->invoke[op]) {
            r->freed[slot] = op;
        }
    }
}

/* Lists the slots that never came back, each from its free to the first refusal
 * that it should have prevented. Returns their number. */
static uint32_t
returns_list_vanished(const struct returns *r, struct interval *all)
{
    uint32_t count = 0;

    for (uint32_t slot = 0; slot < r->table->id_count; slot++) {
        uint32_t at;

        if (r->freed[slot] == TABLE_NONE)
            continue;
        all[count] = returns_interval(r->table, r->freed[slot]);
        at = returns_refusal_after(r, all[count].to_ns + 2 * r->withheld_ns +
                                          RETURN_SLACK_NS);
        if (at < r->refusal_count)
            all[count++].to_ns = r->refusals[at].to_ns;
    }
    qsort(all, count, sizeof(*all), interval_compare_ends);
    return count;
}

struct slot_returns
slots_follow_returns(const struct table *t, const struct reservations *held)
{
    size_t most = t->operations.count + 1ul;
    CLEANUP_FREE uint32_t *freed = xcalloc(t->id_count + 1ul, sizeof(*freed));
    CLEANUP_FREE struct interval *all = xcalloc(3 * most, sizeof(*all));
    struct interval *vanished = all + 2 * most;
    struct returns r = {.table = t,
                        .held = held,
                        .freed = freed,
                        .refusals = all,
                        .takers = all + most};
    struct slot_returns result = {.unexplained = TABLE_NONE};
    uint32_t count;

    for (uint32_t slot = 0; slot < t->id_count; slot++)
        freed[slot] = TABLE_NONE;
    returns_collect(&r);
    count = returns_list_vanished(&r, vanished);
    /* Otherwise the pool does not give its names out again. */
    if (r.returned <= count)
        return result;
    result.returned = r.returned;
    for (uint32_t i = 0; i < count && result.unexplained == TABLE_NONE; i++)
        if (i == r.taker_count || r.takers[i].from_ns > vanished[i].to_ns)
            result.unexplained = vanished[i].op;
    return result;
}
