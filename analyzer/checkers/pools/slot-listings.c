/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stale_read, of slots: a listing has each slot that a client held throughout.
 * It may have freed ones too, because a pool may reclaim lazily. pool_leak
 * bounds for how long. The same holds give the opportunities that the model
 * does not count.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/pools/reservations.h"
#include "base/compare.h"
#include "base/json-get.h"

struct listings {
    struct listed_slot {
        struct hold *hold; /* the one that no free has ended, or NULL */
        uint32_t freed;    /* the frees so far took effect before this event */
        uint32_t listed;   /* the last listing that had it */
        bool granted;
    } * slots; /* by id */
    struct hold {
        uint32_t slot, op, from, until;
        uint32_t missed_by; /* the first listing that lacks it, or NONE */
        uint32_t needed_by; /* the last one that had to have it, or 0 */
        bool in_doubt;      /* its free is indeterminate */
    } * holds;              /* in the order of their operations */
    uint32_t count;
    uint32_t grants,
        regrants; /* all, and those of a slot that had one before */
    bool tested, any_listed;
};

static void
listings_release(struct listings *l)
{
    free(l->slots);
    free(l->holds);
}

static void
listings_add_operation(struct listings *l, const struct table *t, uint32_t op)
{
    const struct operations *o = &t->operations;
    const struct answer *grant = operation_accepted(t, op);
    struct listed_slot *slot;
    uint32_t id;

    if (o->function[op] == FUNCTION_FREE && o->holder[op] != TABLE_NONE &&
        o->outcome[op] != OUTCOME_FAIL) {
        slot = &l->slots[o->holder[op]];
        if (slot->hold != NULL) {
            slot->hold->until = o->invoke[op];
            slot->hold->in_doubt = operation_is_pending(t, op);
        }
        slot->hold = NULL;
        slot->freed = operation_is_pending(t, op)
                          ? TABLE_NONE
                          : MAX(slot->freed, o->end[op]);
    }
    if (o->function[op] != FUNCTION_ALLOCATE || grant == NULL ||
        (id = answer_details(t, grant)->holder) == TABLE_NONE)
        return;
    slot = &l->slots[id];
    l->grants++;
    l->regrants += slot->granted;
    slot->granted = true;
    if (slot->hold != NULL || slot->freed > o->invoke[op])
        return;
    slot->hold = &l->holds[l->count++];
    *slot->hold =
        (struct hold){id, op, grant->event, TABLE_NONE, TABLE_NONE, 0, false};
}

static void
listings_compare(struct listings *l, struct checker_run *run)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;
    CLEANUP_FREE uint32_t *open = xcalloc(l->count + 1ul, sizeof(*open));
    uint32_t open_count = 0, next = 0;

    for (uint32_t op = 0; op < o->count && !checker_expired(run); op++) {
        const struct answer *read;
        struct span list;
        uint32_t newest = 0;

        if (next < l->count && l->holds[next].op == op)
            open[open_count++] = next++;
        if (o->function[op] != FUNCTION_READ || o->answer[op] == TABLE_NONE ||
            o->claim[op] != CLAIM_LINEARIZABLE)
            continue;
        read = &t->answers[o->answer[op]];
        list = answer_details(t, read)->resources;
        for (uint32_t i = 0; i < list.count; i++)
            l->slots[t->lists[list.first + i]].listed = op;
        for (uint32_t i = open_count; i-- > 0;) {
            struct hold *h = &l->holds[open[i]];
            bool held = h->from < o->invoke[op] && h->until > read->event;
            bool listed = l->slots[h->slot].listed == op;

            if (held) {
                l->tested = true;
                h->needed_by = op;
                newest = MAX(newest, h->from);
            }
            l->any_listed |= listed;
            if (held && !listed)
                h->missed_by = op;
            if (h->missed_by == op || h->until < o->invoke[op])
                open[i] = open[--open_count];
        }
        if (newest != 0)
            opportunities_add_read(run->opportunities, newest, o->invoke[op],
                                   read->event);
    }
}

static bool
listings_is_allocation(const struct table *t, uint32_t answer)
{
    uint32_t op = t->answers[answer].operation;

    return t->operations.function[op] == FUNCTION_ALLOCATE &&
           t->operations.answer[op] == answer;
}

/* Counts the refusals that came while a slot was certainly held. */
static void
listings_count_refusals(const struct listings *l, const struct checker_run *run)
{
    const struct table *t = run->table;
    /* By response: the end of the hold that it began, or 0. */
    CLEANUP_FREE uint32_t *until =
        xcalloc(t->answer_count + 1ul, sizeof(*until));
    uint32_t held_until = 0;

    for (const struct hold *h = l->holds; h < l->holds + l->count; h++)
        until[operation_accepted(t, h->op) - t->answers] = h->until;
    for (uint32_t i = 0; i < t->answer_count; i++) {
        const struct answer *a = &t->answers[i];

        held_until = MAX(held_until, until[i]);
        if (listings_is_allocation(t, i) && a->event < held_until &&
            operation_accepted(t, a->operation) == NULL)
            opportunities_add(run->opportunities, PROPERTY_DOUBLE_ALLOCATION,
                              t->operations.invoke[a->operation], a->event);
    }
}

/* A listing or a refusal shows that a grant has survived. So does the grant of
 * another slot, but only if the pool mostly reuses its slots: a larger one may
 * never draw the slot that it has forgotten. */
static void
listings_count_holds(const struct listings *l, const struct checker_run *run)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;
    struct opportunities *out = run->opportunities;
    /* By response: the latest start of such an allocation that ended before. */
    CLEANUP_FREE uint32_t *began =
        xcalloc(t->answer_count + 1ul, sizeof(*began));
    bool reuses = l->regrants > l->grants / 2, in_doubt = false;

    for (uint32_t i = 0; i < t->answer_count; i++) {
        uint32_t op = t->answers[i].operation;
        bool shows = listings_is_allocation(t, i) &&
                     (reuses || operation_accepted(t, op) == NULL);

        began[i + 1] = MAX(began[i], shows ? o->invoke[op] : 0);
    }
    for (const struct hold *h = l->holds; h < l->holds + l->count; h++) {
        size_t end =
            LOWER_BOUND(t->answer_count, i, t->answers[i].event < h->until);
        uint32_t shown = MAX(began[end], o->invoke[h->needed_by]);

        if (shown > h->from)
            opportunities_add_write(out, h->from, shown);
        in_doubt |= h->in_doubt &&
                    risks_crash_between(&out->risks, h->from, h->until) != 0;
    }
    /* A lost release shows as a leak. */
    FOR_EACH_PROPERTY (p, PROPERTY_NO_LOSS) {
        opportunities_list(out, p, false)->helpers =
            "stale_read linearizable pool_leak";
        if (!reuses && !l->tested)
            opportunities_explain(
                out, p, "list the slots with 'read', or make the pool smaller",
                "the pool seldom reused a slot, so a forgotten grant would not "
                "show");
    }
    /* Clients whose errors are all indeterminate give up every slot during an
     * outage, however long the run is. */
    out->of[PROPERTY_DURABILITY].promised =
        (reuses || l->tested) &&
        (!in_doubt || out->of[PROPERTY_DURABILITY].total > 0);
}

/* Returns whether an earlier holder's free was sent again during the hold. */
static bool
listings_retry_explains(const struct table *t, const struct hold *h)
{
    const struct operations *o = &t->operations;
    const struct attempts *a = &t->attempts;

    for (uint32_t op = h->op; op-- > 0;) {
        if (o->function[op] != FUNCTION_FREE || o->holder[op] != h->slot)
            continue;
        for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
             at = attempt_next(t, at))
            if (a->outcome[at] != OUTCOME_FAIL &&
                a->complete[at] > o->invoke[h->op] &&
                a->invoke[at] < o->end[h->missed_by])
                return true;
    }
    return false;
}

void
slots_check_listings(struct checker_run *run)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;
    CLEANUP(listings_release) struct listings l = {0};
    bool again = true, fresh = !json_get_bool(t->meta, "stale_reads");

    l.slots = xcalloc(t->id_count + 1ul, sizeof(*l.slots));
    l.holds = xcalloc(o->count + 1ul, sizeof(*l.holds));
    for (uint32_t op = 0; op < o->count; op++)
        listings_add_operation(&l, t, op);
    if (fresh)
        listings_compare(&l, run);
    listings_count_refusals(&l, run);
    listings_count_holds(&l, run);
    if (!fresh) {
        checker_not_applicable(
            run, "the system does not promise linearizable reads");
        return;
    }
    for (uint32_t i = 0; again && i < l.count && !checker_expired(run); i++)
        again = l.holds[i].missed_by == TABLE_NONE ||
                listings_retry_explains(t, &l.holds[i]);
    for (const struct hold *h = l.holds; h < l.holds + l.count; h++) {
        if (h->missed_by == TABLE_NONE ||
            !checker_violation_at(
                run, o->end[h->missed_by], TABLE_NONE,
                "%s did not list the slot of %s, which its client still held%s",
                describe_operation(t, h->missed_by).s,
                describe_operation(t, h->op).s,
                again ? "; an earlier free of it was retried in between" : ""))
            continue;
        run->finding.anomaly =
            again ? FOUND_DUPLICATE_EXECUTION : FOUND_STALE_READ;
        witness_operation(run, h->missed_by);
        witness_event(run, o->invoke[h->op]);
        witness_event(run, h->from);
    }
    if (l.tested) {
        run->finding.entry.untested = xcalloc(1, sizeof(struct strings));
        strings_append(run->finding.entry.untested, "freed slots");
        string_set(&run->finding.entry.setting, l.any_listed ? NULL : "value");
    } else {
        checker_not_applicable(run, "no read succeeded while a slot was held");
    }
}
