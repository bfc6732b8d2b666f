/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stale_read, of the function "usage": the units in use are at least the
 * holders that certainly held the resource throughout the read, and at most
 * those that possibly held it at some moment of it. An expired reservation
 * possibly counts even after its release: a service may reclaim it lazily.
 */
#include "config.h"

#include <inttypes.h>
#include <sys/param.h>

#include "analyzer/checkers/pools/reservations.h"
#include "base/compare.h"
#include "base/json-get.h"

/* A witness shows so many of the grants or releases that contradict a read. */
#define USAGE_WITNESSES_MAX 4

/* An event that may begin a reservation, or that certainly ends one. */
struct usage_mark {
    uint32_t resource, event, op;
};

COMPARATOR(usage_mark_compare, struct usage_mark, ASC(resource) || ASC(event));

struct usage {
    struct checker_run *run;
    const struct reservations *all;
    struct usage_mark *asked, *gone; /* one for each reservation, sorted */
    bool linearizable;
};

static struct usage_mark *
usage_list_marks(const struct reservations *r, bool ends)
{
    struct usage_mark *marks = xcalloc(r->count + 1ul, sizeof(*marks));

    for (uint32_t i = 0; i < r->count; i++) {
        const struct reservation *v = &r->all[i];
        uint32_t gone = v->gone < v->expiry ? v->gone : TABLE_NONE;

        marks[i] =
            ends ? (struct usage_mark){v->resource, gone, v->gone_by}
                 : (struct usage_mark){v->resource,
                                       r->table->operations.invoke[v->reserve],
                                       v->reserve};
    }
    qsort(marks, r->count, sizeof(*marks), usage_mark_compare);
    return marks;
}

/* Returns the index after the resource's marks that precede the event. */
static uint32_t
usage_find(const struct usage *u, const struct usage_mark *marks,
           uint32_t resource, uint32_t event)
{
    return LOWER_BOUND(u->all->count, i,
                       marks[i].resource == resource
                           ? marks[i].event < event
                           : marks[i].resource < resource);
}

static void
usage_check_least(const struct usage *u, const struct answer *read,
                  int64_t shown)
{
    const struct table *t = u->all->table;
    uint32_t op = read->operation, resource = operation_resource(t, op);
    CLEANUP(map_release) struct map holders = {0};

    reservations_count_holders(u->all, resource, TABLE_NONE,
                               t->operations.invoke[op], read->event, &holders);
    /* More holders than the stock are a double allocation. */
    if (shown >= (int64_t)MIN(holders.count, operation_stock(t, op)) ||
        !checker_violation_at(
            u->run, read->event, TABLE_NONE,
            "%s of resource %s returned %" PRId64
            ", but it had at least %u holder%s throughout the read",
            describe_operation(t, op).s, describe_id(t, resource).s, shown,
            holders.count, holders.count == 1 ? "" : "s"))
        return;
    witness_operation(u->run, op);
    for (uint32_t i = 0; i < MIN(holders.count, USAGE_WITNESSES_MAX); i++)
        witness_operation(
            u->run, u->all->tenures[map_get(&holders, holders.keys[i])].op);
}

/* Returns whether a grant or a release preceded the read, and counts it. */
static bool
usage_check_read(const struct usage *u, const struct answer *read,
                 int64_t shown)
{
    const struct table *t = u->all->table;
    uint32_t op = read->operation, resource = operation_resource(t, op);
    uint32_t invoke = t->operations.invoke[op];
    bool fresh =
        u->linearizable && t->operations.claim[op] == CLAIM_LINEARIZABLE;
    uint32_t first = usage_find(u, u->gone, resource, 0);
    uint32_t gone = fresh ? usage_find(u, u->gone, resource, invoke) : first;
    uint32_t most = usage_find(u, u->asked, resource, read->event) - gone;
    const struct tenure *last = reservations_before(u->all, resource, invoke);
    uint32_t changed = gone > first ? u->gone[gone - 1].event : 0;

    if (shown > most &&
        checker_violation_at(u->run, read->event, TABLE_NONE,
                             "%s of resource %s returned %" PRId64
                             ", but it had at most %u holder%s during the read",
                             describe_operation(t, op).s,
                             describe_id(t, resource).s, shown, most,
                             most == 1 ? "" : "s")) {
        witness_operation(u->run, op);
        for (uint32_t i = gone; i > first && gone - i < USAGE_WITNESSES_MAX;)
            witness_operation(u->run, u->gone[--i].op);
    }
    if (fresh || shown < 0)
        usage_check_least(u, read, shown);
    if (!fresh || last == NULL)
        return false;
    if (last->until > read->event)
        changed = MAX(changed, last->from);
    if (changed > 0)
        opportunities_add_read(u->run->opportunities, changed, invoke,
                               read->event);
    return changed > 0;
}

bool
reservations_check_usage(struct checker_run *run, const struct reservations *r,
                         enum anomaly anomaly)
{
    const struct table *t = run->table;
    CLEANUP_FREE struct usage_mark *asked = NULL, *gone = NULL;
    struct usage u = {.run = run,
                      .all = r,
                      .linearizable = !json_get_bool(t->meta, "stale_reads")};
    bool tested = false;

    for (uint32_t i = 0; i < t->answer_count && !checker_expired(run); i++) {
        const struct answer *read = &t->answers[i];
        uint32_t shown = answer_details(t, read)->holder;

        if (t->operations.function[read->operation] != FUNCTION_USAGE)
            continue;
        if (asked == NULL) {
            u.asked = asked = usage_list_marks(r, false);
            u.gone = gone = usage_list_marks(r, true);
            checker_rule(run, anomaly);
        }
        if (shown != TABLE_NONE && t->ids[shown].hi != 0 &&
            t->ids[shown].hi != TABLE_NEGATIVE)
            checker_unknown(run, "'usage' returned no number; check where it "
                                 "takes its 'value' from");
        else
            tested |= usage_check_read(
                &u, read, shown == TABLE_NONE ? 0 : (int64_t)t->ids[shown].lo);
    }
    return tested;
}
