/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The opportunities of double_allocation that need reuse. A pool that hands out
 * each name once, to one client at a time, has shown nothing. So the grant of a
 * slot counts only if the slot had a holder before, or if the request raced
 * with another one.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/pools/reservations.h"
#include "base/compare.h"

/* Returns the last tenure of a reservation that had the resource before this
 * one was asked for, and may have ended since; or NULL. */
static const struct tenure *
reuse_find_former(const struct reservations *r, const struct reservation *v)
{
    const struct tenure *a = reservations_before(
        r, v->resource, r->table->operations.invoke[v->reserve]);

    if (a == NULL || v->granted == TABLE_NONE)
        return NULL;
    return MIN(a->of->release_sent, a->of->lasts) < v->granted ||
                   (a > r->tenures && a[-1].of->resource == v->resource &&
                    a[-1].of->release_sent < v->granted)
               ? a
               : NULL;
}

/* Returns for each event the latest end of the tenures that began before it. */
static uint32_t *
reuse_list_held(const struct reservations *r)
{
    uint32_t count = r->table->event_count;
    uint32_t *until = xcalloc(count + 1ul, sizeof(*until));

    for (uint32_t i = 0; i < r->tenure_count; i++)
        until[r->tenures[i].from + 1] =
            MAX(until[r->tenures[i].from + 1], r->tenures[i].until);
    for (uint32_t event = 1; event < count; event++)
        until[event] = MAX(until[event], until[event - 1]);
    return until;
}

/* Counts the responses that could have given a held slot away, or repeated a
 * slot's token. */
static void
reuse_count_slots(struct opportunities *out, const struct reservations *r)
{
    const struct table *t = r->table;
    const struct operations *o = &t->operations;
    CLEANUP_FREE uint32_t *held = reuse_list_held(r);
    uint32_t answered = 0;

    for (uint32_t op = 0; op < o->count; op++)
        if (operation_asks(t, op) && operation_is_refused(t, op) &&
            held[o->end[op]] > o->end[op])
            opportunities_add(out, PROPERTY_DOUBLE_ALLOCATION, o->invoke[op],
                              o->end[op]);
    for (const struct reservation *v = r->all; v < r->all + r->count; v++) {
        const struct tenure *former = reuse_find_former(r, v);
        bool rivals = held[v->granted] > v->granted;

        if (v > r->all && v[-1].reserve == v->reserve)
            continue;
        if (former != NULL ? rivals || v->token > TOKEN_OPAQUE
                           : rivals && o->invoke[v->reserve] < answered)
            opportunities_add(out, PROPERTY_DOUBLE_ALLOCATION,
                              former != NULL ? former->from
                                             : o->invoke[v->reserve],
                              v->granted);
        answered = MAX(answered, v->granted);
    }
}

/* Returns whether all nodes crashed between the events while no reservation was
 * left. 'ends' has the latest end of the reservations up to each one. */
static bool
reuse_spans_empty_restart(const struct risks *risks,
                          const struct reservations *r, const uint32_t *ends,
                          uint32_t from, uint32_t to)
{
    const uint32_t *invoke = r->table->operations.invoke;

    for (size_t at =
             LOWER_BOUND(risks->count, i, risks->items[i].injected < from);
         at < risks->count && risks->items[at].injected < to; at++) {
        const struct risk *f = &risks->items[at];
        size_t asked =
            LOWER_BOUND(r->count, i, invoke[r->all[i].reserve] < f->injected);

        if (f->total && asked > 0 && ends[asked - 1] < f->injected)
            return true;
    }
    return false;
}

/* A system that derives its next token from what is held starts again at such a
 * restart. */
static void
reuse_count_empty_restarts(struct opportunities *out,
                           const struct reservations *r)
{
    CLEANUP_FREE uint32_t *ends = xcalloc(r->count + 1ul, sizeof(*ends));
    /* By resource: the event of its next grant, plus 1. */
    CLEANUP_FREE uint32_t *replaced =
        xcalloc(r->table->id_count + 1ul, sizeof(*replaced));
    uint32_t count = 0;

    /* An expired one may still be stored, until another holder replaces it. */
    for (uint32_t i = r->count; i-- > 0;) {
        const struct reservation *v = &r->all[i];

        ends[i] = MIN(v->gone, replaced[v->resource] - 1);
        if (v->granted != TABLE_NONE)
            replaced[v->resource] = v->granted + 1;
    }
    for (uint32_t i = 0; i < r->count; i++) {
        const struct reservation *v = &r->all[i];
        const struct tenure *former = reuse_find_former(r, v);

        ends[i] = MAX(i == 0 ? 0 : ends[i - 1], ends[i]);
        count +=
            former != NULL && v->token > TOKEN_OPAQUE &&
            reuse_spans_empty_restart(&out->risks, r, ends, former->from,
                                      r->table->operations.invoke[v->reserve]);
    }
    bug_triggers_add(&out->of[PROPERTY_DOUBLE_ALLOCATION].triggers,
                     AT_EMPTY_RESTART, NULL, NULL, count);
}

void
reservations_count_reuse(struct opportunities *out,
                         const struct reservations *r)
{
    uint32_t reuses = 0;

    for (const struct reservation *v = r->all; v < r->all + r->count; v++)
        reuses += reuse_find_former(r, v) != NULL;
    bug_triggers_add(&out->of[PROPERTY_DOUBLE_ALLOCATION].triggers, AT_REUSE,
                     NULL, NULL, reuses);
    if (reuses > 0 && !r->handles && out->risks.any_total &&
        operation_stock(r->table, r->all[0].reserve) == 1)
        reuse_count_empty_restarts(out, r);
    if (r->table->promises.picks)
        reuse_count_slots(out, r);
}
