/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stale_read, of slots: a listing has each slot that a client held throughout.
 * It may have freed ones too, because a pool may reclaim lazily. pool_leak
 * bounds for how long. But a listing with holders must show the current ones.
 * The same holds give the opportunities that the model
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
        uint32_t holder;   /* that it had there, or NONE */
        bool granted;
    } * slots; /* by id */
    struct hold {
        uint32_t slot, op, from, until;
        uint32_t missed_by; /* the first listing that lacks it, or NONE */
        uint32_t needed_by; /* the last one that had to have it, or 0 */
        bool in_doubt;      /* its free is indeterminate */
        uint32_t holder;    /* NONE: a listing need not name it */
    } * holds;              /* in the order of their operations */
    uint32_t count;
    uint32_t grants,
        regrants; /* all, and those of a slot that had one before */
    bool tested, any_listed;
    bool has_holders, knows_holders; /* any listing; and one that was granted */
    struct reservations held;        /* zeroed unless slots have holders */
};

static void
listings_release(struct listings *l)
{
    free(l->slots);
    free(l->holds);
    reservations_release(&l->held);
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
    *slot->hold = (struct hold){id,         op, grant->event, TABLE_NONE,
                                TABLE_NONE, 0,  false,        TABLE_NONE};
}

COMPARATOR(hold_compare, struct hold, ASC(op));

/* The tenures of a reservation that overlap are one hold. */
static void
listings_add_tenures(struct listings *l, const struct table *t)
{
    const struct reservations *r = &l->held;
    const struct reservation *last = NULL;

    reservations_init(&l->held, t);
    l->holds = xcalloc(r->tenure_count + 1ul, sizeof(*l->holds));
    for (uint32_t i = 0; i < r->tenure_count; i++) {
        const struct tenure *a = &r->tenures[i];

        if (a->op == a->of->reserve) {
            l->grants++;
            l->regrants += l->slots[a->of->resource].granted;
            l->slots[a->of->resource].granted = true;
        }
        if (a->of->contested || a->until <= a->from)
            continue;
        if (a->of == last && a->from < l->holds[l->count - 1].until) {
            l->holds[l->count - 1].until =
                MAX(l->holds[l->count - 1].until, a->until);
            continue;
        }
        last = a->of;
        l->holds[l->count++] = (struct hold){
            .slot = last->resource,
            .op = a->op,
            .from = a->from,
            .until = a->until,
            .missed_by = TABLE_NONE,
            .in_doubt = last->gone == TABLE_NONE || last->ttl_ns > 0,
            .holder = operation_stock(t, last->reserve) > 1 ? TABLE_NONE
                                                            : last->holder};
    }
    qsort(l->holds, l->count, sizeof(*l->holds), hold_compare);
}

/* Returns the holder of a listing's n-th slot, or TABLE_NONE. */
static uint32_t
listings_holder(const struct table *t, struct span list, uint32_t n)
{
    const uint32_t *holders = &t->lists[list.first + list.count];

    return t->promises.picks && holders[0] > 0 ? holders[1 + n] : TABLE_NONE;
}

/* A holder whose free was accepted within its TTL is gone. */
static void
listings_check_holder(struct listings *l, struct checker_run *run,
                      const struct answer *read, uint32_t slot)
{
    const struct table *t = run->table;
    const struct reservation *v;

    if (l->slots[slot].holder == TABLE_NONE)
        return;
    v = reservations_find(&l->held, slot, l->slots[slot].holder, read->event);
    l->has_holders = true;
    l->knows_holders |= v != NULL;
    if (v == NULL || v->contested || v->reused ||
        v->gone >= MIN(t->operations.invoke[read->operation], v->lasts) ||
        operation_accepted(t, v->gone_by) == NULL ||
        !checker_violation_at(
            run, read->event, TABLE_NONE,
            "%s listed holder %s for slot %s, but %s had already taken effect",
            describe_operation(t, read->operation).s,
            describe_id(t, v->holder).s, describe_id(t, slot).s,
            describe_operation(t, v->gone_by).s))
        return;
    witness_operation(run, read->operation);
    witness_operation(run, v->gone_by);
}

static void
listings_add_read(struct listings *l, struct checker_run *run,
                  const struct answer *read)
{
    const struct table *t = run->table;
    struct span list = answer_details(t, read)->resources;

    for (uint32_t i = 0; i < list.count; i++) {
        uint32_t slot = t->lists[list.first + i];

        l->slots[slot].listed = read->operation;
        l->slots[slot].holder = listings_holder(t, list, i);
        listings_check_holder(l, run, read, slot);
    }
}

/* Holders prove nothing until a listing has named one that a client sent. */
static bool
listings_show(const struct listings *l, const struct hold *h, uint32_t op)
{
    const struct listed_slot *slot = &l->slots[h->slot];

    return slot->listed == op &&
           (slot->holder == h->holder || slot->holder == TABLE_NONE ||
            h->holder == TABLE_NONE || !l->knows_holders);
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
        uint32_t newest = 0;

        while (next < l->count && l->holds[next].op == op)
            open[open_count++] = next++;
        if (o->function[op] != FUNCTION_READ || o->answer[op] == TABLE_NONE ||
            o->claim[op] != CLAIM_LINEARIZABLE)
            continue;
        read = &t->answers[o->answer[op]];
        listings_add_read(l, run, read);
        for (uint32_t i = open_count; i-- > 0;) {
            struct hold *h = &l->holds[open[i]];
            bool held = h->from < o->invoke[op] && h->until > read->event;
            bool listed = listings_show(l, h, op);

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
            "stale_read linearizable double_allocation pool_leak";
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
    bool again = !t->promises.picks,
         fresh = !json_get_bool(t->meta, "stale_reads");

    l.slots = xcalloc(t->id_count + 1ul, sizeof(*l.slots));
    if (t->promises.picks) {
        listings_add_tenures(&l, t);
    } else {
        l.holds = xcalloc(o->count + 1ul, sizeof(*l.holds));
        for (uint32_t op = 0; op < o->count; op++)
            listings_add_operation(&l, t, op);
        listings_count_refusals(&l, run);
    }
    if (fresh)
        listings_compare(&l, run);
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
    if (l.has_holders && !l.knows_holders)
        checker_unknown(run, "no listing has a holder that a client sent; "
                             "check where 'read' takes its 'holders' from");
    if (l.tested) {
        run->finding.entry.untested = xcalloc(1, sizeof(struct strings));
        if (!l.has_holders)
            strings_append(run->finding.entry.untested, "freed slots");
        string_set(&run->finding.entry.setting, l.any_listed ? NULL : "value");
    } else {
        checker_not_applicable(run, "no read succeeded while a slot was held");
    }
}
