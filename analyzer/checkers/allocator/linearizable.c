/* SPDX-License-Identifier: Apache-2.0 */
/*
 * linearizable: replays the allocator model in the order of positions.  Success
 * is a proof: the order is a linearization.  Failure is only a hint: the
 * history is then given to the general search (allocation.h), as is one without
 * total positions.
 *
 * The sequence: every recorded mutation, tick and listed expiry at its index,
 * every read after the entries up to the index it was served from.  What is not
 * in it (open mutations, what ticks without an answer expired or moved) is
 * placed as late as possible: only when the next item of the sequence cannot be
 * explained otherwise, by a search over what touches the item, bounded in depth
 * and nodes.  Such a placement keeps real time: it must have been sent before
 * everything from there on was answered.
 */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "analyzer/checkers/allocator/allocation.h"
#include "analyzer/checkers/allocator/allocator.h"
#include "analyzer/checkers/checker.h"
#include "analyzer/checkers/order.h"
#include "base/array.h"
#include "base/compare.h"

/* A bundle may need one expiry per member, and a few steps around them. */
#define SEARCH_DEPTH_MAX 80
/* Per item; an item explained at all needs a handful. */
#define SEARCH_NODES_MAX 20000
/* How many of the placements that led to a failure are tried without. */
#define RETRIES_MAX 32
/* Placements that turned out wrong; and what all tries may cost: items, a
 * second or two, and more where the history is long. */
#define BANNED_MAX 256
#define RETRIED_ITEMS_MAX 4000000
/* Slots are summed with limits; beyond this they are nonsense. */
#define SLOT_MAX (INT64_MAX / 4)

enum item_kind { ITEM_ENTRY, ITEM_EXPIRED, ITEM_READ };

/* What the table says of one item of the sequence. */
struct item {
    uint64_t index;
    enum item_kind kind;
    bool timed;   /* real time binds it: not reads that may be stale */
    uint32_t ref; /* answer, or row */
    uint32_t operation, invoke, end;
};

/* A tick without an answer. */
struct lost_tick {
    int64_t slot;
    uint32_t invoke;
};

/* What nobody saw, placed just before this item: an open operation, or, marked
 * TABLE_ROW, the expiry of a lease. */
struct placement {
    size_t item;
    uint32_t what;
};

struct replay {
    struct checker_run *run;
    const struct table *table;
    const struct facts *facts;
    struct allocator model;
    uint32_t *items;   /* as table_recorded() */
    uint32_t *end_min; /* by item: the first answer from there on; NULL: not
                          asked for yet */
    size_t count;
    bool *used;        /* open operations that were placed */
    bool *shared;      /* operations whose id others have, too */
    uint32_t *orphans; /* leases that no answer granted */
    uint32_t orphan_count;
    struct placement *placed;
    size_t placed_count, placed_cap;
    struct placement banned[BANNED_MAX]; /* not to be made */
    uint32_t banned_count;
    uint64_t replayed; /* items, over all tries */
    struct lost_tick *ticks;
    uint32_t tick_count;
    int64_t *slots; /* at which time stood so far, rising */
    uint32_t slot_count, slot_cap;
    uint32_t nodes;
    char why[REASON_TEXT_MAX];
};

/* ---- the sequence ---- */

static inline struct item
item_of(const struct table *t, uint32_t number)
{
    const struct operations *o = &t->operations;
    struct item x = {.ref = number & ~TABLE_ROW, .timed = true};

    if ((number & TABLE_ROW) != 0) {
        x.kind = ITEM_EXPIRED;
        x.index = t->expired[x.ref].index;
        x.operation = t->expired[x.ref].operation;
    } else {
        const struct answer *a = &t->answers[number];

        x.operation = a->operation;
        x.kind = function_is_read((enum function)o->function[x.operation])
                     ? ITEM_READ
                     : ITEM_ENTRY;
        x.index =
            x.kind == ITEM_READ ? answer_applied(t, a) : answer_index(t, a);
        x.timed =
            x.kind != ITEM_READ || o->claim[x.operation] == CLAIM_LINEARIZABLE;
    }
    x.invoke = o->invoke[x.operation];
    x.end = o->end[x.operation];
    return x;
}

static inline struct item
item_at(const struct replay *r, size_t at)
{
    return item_of(r->table, r->items[at]);
}

static bool
item_is_before(const void *table, uint32_t number_a, uint32_t number_b)
{
    struct item a = item_of(table, number_a), b = item_of(table, number_b);
    bool read_a = a.kind == ITEM_READ, read_b = b.kind == ITEM_READ;

    if (a.index != b.index)
        return a.index < b.index;
    if (read_a != read_b)
        return read_b;
    return a.invoke < b.invoke;
}

/* An answer that is not its operation's first must be the same one again. */
static bool
is_repetition(const struct table *t, const struct answer *a)
{
    const struct answer *first =
        &t->answers[t->operations.answer[a->operation]];

    return answer_repeats(t, a, first);
}

static bool
collect_answer(struct replay *r, uint32_t answer)
{
    const struct table *t = r->table;
    const struct answer *a = &t->answers[answer];
    enum function fn = (enum function)t->operations.function[a->operation];
    struct text who;

    if (answer_slot(t, a) > SLOT_MAX) {
        snprintf(r->why, sizeof(r->why), "event %u: the slot is absurd",
                 a->event);
        return false;
    }
    if (function_is_read(fn)) {
        if (answer_applied(t, a) == INDEX_NONE) {
            snprintf(r->why, sizeof(r->why),
                     "event %u: the read does not say which state it shows",
                     a->event);
            return false;
        }
        r->items[r->count++] = answer;
        return true;
    }
    if (t->operations.answer[a->operation] != answer) {
        if (is_repetition(t, a))
            return true;
        who = describe_operation(t, a->operation);
        snprintf(r->why, sizeof(r->why), "%s was answered in two ways", who.s);
        return false;
    }
    if (answer_index(t, a) == INDEX_NONE) {
        snprintf(r->why, sizeof(r->why), "event %u: the answer has no position",
                 a->event);
        return false;
    }
    r->items[r->count++] = answer;
    return true;
}

static bool
collect(struct replay *r)
{
    const struct table *t = r->table;
    size_t count = (size_t)t->answer_count + t->expired_count;

    r->items = table_recorded(t);
    for (size_t i = 0; i < count; i++) {
        uint32_t number = r->items[i];

        if ((number & TABLE_ROW) != 0)
            r->items[r->count++] = number;
        else if (!collect_answer(r, number))
            return false;
    }
    order_numbers(r->items, r->count, item_is_before, t);
    return true;
}

/* One entry per index, and the order agrees with real time. */
static bool
check_order(struct replay *r)
{
    uint32_t invoke_max = 0;
    struct item last = {.kind = ITEM_READ};

    for (size_t i = 0; i < r->count; i++) {
        struct item x = item_at(r, i);
        struct text who = {""};

        if (x.kind != ITEM_READ && last.index == x.index &&
            last.kind != ITEM_READ) {
            snprintf(r->why, sizeof(r->why), "two entries at position %llu",
                     (unsigned long long)x.index);
            return false;
        }
        last = x;
        if (!x.timed)
            continue;
        if (x.end < invoke_max) {
            who = describe_operation(r->table, x.operation);
            snprintf(r->why, sizeof(r->why),
                     "%s at position %llu was answered before something at a "
                     "lower position was invoked",
                     who.s, (unsigned long long)x.index);
            return false;
        }
        if (x.invoke > invoke_max)
            invoke_max = x.invoke;
    }
    return true;
}

COMPARATOR(tick_compare, struct lost_tick, ASC(slot) || ASC(invoke));

static void
collect_lost_ticks(struct replay *r)
{
    const struct operations *o = &r->table->operations;

    r->ticks = xcalloc(r->facts->tick_count + 1ul, sizeof(r->ticks[0]));
    for (uint32_t op = 0; op < o->count; op++)
        if (o->function[op] == FUNCTION_TICK &&
            o->outcome[op] == OUTCOME_UNKNOWN)
            r->ticks[r->tick_count++] = (struct lost_tick){
                operation_amount(r->table, op), o->invoke[op]};
    order_nearly(r->ticks, r->tick_count, sizeof(r->ticks[0]), tick_compare);
}

static void
collect_orphans(struct replay *r)
{
    const struct facts *f = r->facts;

    r->orphans = xcalloc(f->lease_count + 1ul, sizeof(r->orphans[0]));
    for (uint32_t i = 0; i < f->lease_count; i++)
        if (f->leases[i].creator == TABLE_NONE)
            r->orphans[r->orphan_count++] = i;
}

static void
collect_shared(struct replay *r)
{
    const struct operations *o = &r->table->operations;

    r->shared = xcalloc(o->count + 1ul, sizeof(r->shared[0]));
    for (uint32_t op = 0; op < o->count; op++) {
        uint32_t other = operation_same_id(r->table, op);

        if (other != TABLE_NONE)
            r->shared[op] = r->shared[other] = true;
    }
}

/* ---- placing what nobody saw ---- */

static void
collect_ends(struct replay *r)
{
    r->end_min = xcalloc(r->count + 1, sizeof(r->end_min[0]));
    r->end_min[r->count] = TABLE_NONE;
    for (size_t i = r->count; i-- > 0;) {
        struct item x = item_at(r, i);

        r->end_min[i] = r->end_min[i + 1];
        if (x.timed && x.end < r->end_min[i])
            r->end_min[i] = x.end;
    }
}

/* The latest event at which something placed before this item was sent. */
static uint32_t
sent_before(struct replay *r, size_t at)
{
    uint32_t end = item_at(r, at).end;

    if (r->end_min == NULL)
        collect_ends(r);
    return end < r->end_min[at] ? end : r->end_min[at];
}

/* The first lost tick that asked for this slot or a higher one. */
static uint32_t
lost_tick_from(const struct replay *r, int64_t slot)
{
    return LOWER_BOUND(r->tick_count, i, r->ticks[i].slot < slot);
}

/* Some lost tick asked for exactly this slot early enough. */
static bool
lost_tick_to(const struct replay *r, int64_t slot, uint32_t before)
{
    uint32_t at = lost_tick_from(r, slot);

    return at < r->tick_count && r->ticks[at].slot == slot &&
           r->ticks[at].invoke < before;
}

/* The first slot from 'slot' on that the replayed time ever stood at. */
static int64_t
slot_existing(const struct replay *r, int64_t slot)
{
    int64_t found = r->model.slot;
    uint32_t low = LOWER_BOUND(r->slot_count, i, r->slots[i] < slot);

    if (low < r->slot_count)
        found = r->slots[low];
    low = lost_tick_from(r, slot);
    if (low < r->tick_count && r->ticks[low].slot < found)
        found = r->ticks[low].slot;
    return found;
}

/* When something sent at 'event' and never heard of can have happened. */
static struct slots
slots_unseen(const struct replay *r, uint32_t event)
{
    return (struct slots){facts_slot_reached(r->facts, event), r->model.slot};
}

static struct slots
slots_of_expiry(const struct replay *r, uint32_t lease)
{
    struct slots when = slots_unseen(r, r->facts->unknown_tick);
    int64_t deadline = r->model.leases[lease].deadline_low;

    when.low = slot_existing(r, when.low > deadline ? when.low : deadline);
    return when;
}

/*
 * A listed expiry does not say its slot: a lost tick may have moved it since
 * the last item, up to where the next one finds it.
 */
static struct slots
slots_of_row(struct replay *r, size_t at)
{
    struct slots when = {r->model.slot, r->model.slot};
    int64_t next = SLOT_MAX;
    uint32_t tick;

    for (size_t i = at + 1; i < r->count && next == SLOT_MAX; i++) {
        const struct answer *a = &r->table->answers[r->items[i]];

        if ((r->items[i] & TABLE_ROW) == 0 && a->slot.n != UINT32_MAX)
            next = answer_slot(r->table, a);
    }
    tick = lost_tick_from(r, next + 1);
    while (tick-- > 0 && r->ticks[tick].slot > when.low) {
        if (r->ticks[tick].invoke >= sent_before(r, at))
            continue;
        when.high = r->ticks[tick].slot;
        break;
    }
    return when;
}

static bool
may_expire_unseen(struct replay *r, uint32_t lease, size_t at)
{
    const struct facts *f = r->facts;
    uint32_t known = lease < f->lease_count ? lease : r->model.id_of[lease];

    return allocator_can_expire(&r->model, lease) &&
           f->unknown_tick < sent_before(r, at) &&
           (known == TABLE_NONE ||
            f->leases[known].expired_first == TABLE_NONE);
}

/* When the first attempt whose fate nobody knows was sent; NONE: no such. */
static uint32_t
unknown_attempt(const struct table *t, uint32_t op)
{
    const struct attempts *a = &t->attempts;

    for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
         at = attempt_next(t, at))
        if (a->outcome[at] == OUTCOME_UNKNOWN)
            return a->invoke[at];
    return TABLE_NONE;
}

/* It may still execute: it has no answer, or its record is gone. */
static bool
may_execute(const struct replay *r, uint32_t op)
{
    const struct table *t = r->table;
    const struct limits *n = &t->limits;
    int64_t slot;

    if (t->operations.outcome[op] == OUTCOME_UNKNOWN)
        return true;
    if (!facts_may_repeat(r->facts, op))
        return false;
    slot = answer_slot(t, &t->answers[t->operations.answer[op]]);
    return slot != SLOT_NONE &&
           llabs(r->model.slot - slot) > n->ttl_slots + n->retry_slots;
}

static bool
is_banned(const struct replay *r, uint32_t what, size_t at)
{
    for (uint32_t i = r->banned_count; i-- > 0;)
        if (r->banned[i].item == at && r->banned[i].what == what)
            return true;
    return false;
}

/* Whether it is time for it, whatever the model says. */
static bool
may_come(struct replay *r, uint32_t op, size_t at)
{
    /* The record of another with its id may forbid it: the search knows. */
    return may_execute(r, op) && !r->used[op] && !r->shared[op] &&
           unknown_attempt(r->table, op) < sent_before(r, at) &&
           !is_banned(r, op, at);
}

static bool
may_place(struct replay *r, uint32_t op, size_t at)
{
    return may_come(r, op, at) && allocator_accepts(&r->model, op, CODE_OK);
}

static bool explain(struct replay *r, size_t at, unsigned depth);

/* Tries what the last step changed; takes it back if that does not help. */
static bool
goes_on(struct replay *r, size_t at, unsigned depth, uint32_t mark)
{
    if (explain(r, at, depth + 1))
        return true;
    allocator_rollback(&r->model, mark);
    return false;
}

static void
note_placed(struct replay *r, size_t at, uint32_t what)
{
    ARRAY_GROW(r->placed, r->placed_count, r->placed_cap, 64);
    r->placed[r->placed_count++] = (struct placement){at, what};
}

static bool
place(struct replay *r, size_t at, unsigned depth, uint32_t op, uint32_t lease)
{
    uint32_t mark = allocator_mark(&r->model);

    allocator_do(&r->model, op, CODE_OK, lease,
                 slots_unseen(r, unknown_attempt(r->table, op)));
    r->used[op] = true;
    note_placed(r, at, op);
    if (goes_on(r, at, depth, mark))
        return true;
    r->used[op] = false;
    r->placed_count--;
    return false;
}

/* The hidden lease may be one that is named somewhere; then its commands may
 * help. */
static bool
explain_hidden(struct replay *r, size_t at, unsigned depth, uint32_t hidden)
{
    uint32_t mark = allocator_mark(&r->model);

    for (uint32_t i = 0; i < r->orphan_count; i++) {
        if (!allocator_may_be(&r->model, hidden, r->orphans[i]))
            continue;
        allocator_bind(&r->model, r->orphans[i], hidden);
        if (goes_on(r, at, depth, mark))
            return true;
    }
    return false;
}

static bool
explain_lease(struct replay *r, size_t at, unsigned depth, uint32_t lease)
{
    const struct facts *f = r->facts;
    uint32_t mark = allocator_mark(&r->model);
    uint32_t known = lease < f->lease_count ? lease : r->model.id_of[lease];

    if (may_expire_unseen(r, lease, at) &&
        !is_banned(r, lease | TABLE_ROW, at)) {
        allocator_expire(&r->model, lease, slots_of_expiry(r, lease));
        note_placed(r, at, lease | TABLE_ROW);
        if (goes_on(r, at, depth, mark))
            return true;
        r->placed_count--;
    }
    if (known == TABLE_NONE)
        return explain_hidden(r, at, depth, lease);
    for (uint32_t op = f->leases[known].command_first; op != TABLE_NONE;
         op = f->command_next[op])
        if (may_place(r, op, at) && place(r, at, depth, op, TABLE_NONE))
            return true;
    return false;
}

/* An open reserve would explain it, but for who holds its resources: they may
 * have ended unseen before. */
static bool
explain_room(struct replay *r, size_t at, unsigned depth, uint32_t op)
{
    const struct table *t = r->table;
    struct span span = t->operations.resources[op];

    if (!may_come(r, op, at))
        return false;
    for (uint32_t i = 0; i < span.count; i++) {
        uint32_t id = t->lists[span.first + i];
        uint32_t lease = r->model.resources[r->facts->resource_of_id[id]].lease;

        if (lease != TABLE_NONE && explain_lease(r, at, depth, lease))
            return true;
    }
    return false;
}

static bool
explain_resource(struct replay *r, size_t at, unsigned depth, uint32_t resource)
{
    const struct facts *f = r->facts;
    const struct model_resource *m = &r->model.resources[resource];

    if (!m->exists) {
        for (uint32_t op = f->resources[resource].create_first;
             op != TABLE_NONE; op = facts_create_next(f, op))
            if (may_place(r, op, at) && place(r, at, depth, op, TABLE_NONE))
                return true;
        return false;
    }
    if (m->lease != TABLE_NONE)
        return explain_lease(r, at, depth, m->lease);
    for (uint32_t i = f->resources[resource].loose_first; i != TABLE_NONE;
         i = f->loose[i].next)
        if (may_place(r, f->loose[i].operation, at) &&
            place(r, at, depth, f->loose[i].operation, f->lease_count + i))
            return true;
    for (uint32_t i = f->resources[resource].loose_first; i != TABLE_NONE;
         i = f->loose[i].next)
        if (explain_room(r, at, depth, f->loose[i].operation))
            return true;
    return false;
}

/* A lease that the model does not know: some open reserve made it. */
static bool
explain_unknown_lease(struct replay *r, size_t at, unsigned depth,
                      uint32_t lease)
{
    const struct facts *f = r->facts;
    struct allocator *m = &r->model;
    uint32_t mark = allocator_mark(m);

    if (f->leases[lease].creator != TABLE_NONE)
        return false;
    for (uint32_t i = 0; i < f->loose_count; i++) {
        uint32_t hidden = f->lease_count + i;

        if (!m->leases[hidden].exists || !allocator_may_be(m, hidden, lease))
            continue;
        allocator_bind(m, lease, hidden);
        if (goes_on(r, at, depth, mark))
            return true;
    }
    for (uint32_t i = 0; i < f->loose_count; i++)
        if (may_place(r, f->loose[i].operation, at) &&
            place(r, at, depth, f->loose[i].operation, f->lease_count + i))
            return true;
    for (uint32_t i = 0; i < f->loose_count; i++)
        if (explain_room(r, at, depth, f->loose[i].operation))
            return true;
    return false;
}

/* ---- one item ---- */

/* Time stood at the slot in which a grant with this deadline was made. */
static bool
deadline_exists(const struct replay *r, uint32_t lease, int64_t deadline)
{
    const struct model_lease *l = &r->model.leases[lease];

    return l->deadline_low == l->deadline_high ||
           slot_existing(r, deadline - l->ttl) == deadline - l->ttl;
}

static bool
read_fits(const struct replay *r, const struct answer *a)
{
    uint32_t id = r->table->operations.lease[a->operation];
    int64_t deadline = answer_deadline(r->table, a);

    return allocator_shows(&r->model, a) &&
           (id == TABLE_NONE || !a->found || deadline == SLOT_NONE ||
            deadline_exists(
                r, allocator_resolve(&r->model, r->facts->lease_of_id[id]),
                deadline));
}

static bool
row_fits(const struct replay *r, uint32_t row)
{
    const struct expired *e = &r->table->expired[row];
    const struct facts *f = r->facts;
    uint32_t lease = allocator_resolve(&r->model, f->lease_of_id[e->lease]);
    const struct model_lease *l = &r->model.leases[lease];

    if (!allocator_can_expire(&r->model, lease) ||
        e->deadline < l->deadline_low || e->deadline > l->deadline_high ||
        !deadline_exists(r, lease, e->deadline) ||
        e->deadline > r->model.slot || e->resources.count != l->resources.count)
        return false;
    for (uint32_t i = 0; i < e->resources.count; i++)
        if (r->table->lists[e->resources.first + i] !=
            r->table->lists[l->resources.first + i])
            return false;
    return true;
}

static bool
fits(const struct replay *r, const struct item *x)
{
    const struct answer *a;

    if (x->kind == ITEM_EXPIRED)
        return row_fits(r, x->ref);
    a = &r->table->answers[x->ref];
    if (x->kind == ITEM_READ)
        return read_fits(r, a);
    return r->table->operations.function[x->operation] == FUNCTION_TICK ||
           allocator_accepts(&r->model, x->operation, (enum code)a->code);
}

/* A grant is not explained by anything that takes a free resource away. */
static bool
helps(const struct replay *r, const struct item *x, uint32_t resource)
{
    const struct model_resource *m = &r->model.resources[resource];

    return x->kind != ITEM_ENTRY || r->table->answers[x->ref].code != CODE_OK ||
           !m->exists || m->state != STATE_AVAILABLE;
}

static bool
explain_item_lease(struct replay *r, size_t at, unsigned depth, uint32_t id)
{
    uint32_t lease = r->facts->lease_of_id[id];
    uint32_t number = allocator_resolve(&r->model, lease);

    return r->model.leases[number].exists
               ? explain_lease(r, at, depth, number)
               : explain_unknown_lease(r, at, depth, lease);
}

static bool
explain(struct replay *r, size_t at, unsigned depth)
{
    const struct operations *o = &r->table->operations;
    struct item item = item_at(r, at), *x = &item;
    struct span span;

    if (fits(r, x))
        return true;
    span = o->resources[x->operation];
    if (depth == SEARCH_DEPTH_MAX || ++r->nodes > SEARCH_NODES_MAX ||
        checker_expired(r->run))
        return false;
    if (x->kind == ITEM_EXPIRED)
        return explain_item_lease(r, at, depth,
                                  r->table->expired[x->ref].lease);
    if (o->lease[x->operation] != TABLE_NONE)
        return explain_item_lease(r, at, depth, o->lease[x->operation]);
    for (uint32_t i = 0; i < span.count; i++) {
        uint32_t resource =
            r->facts->resource_of_id[r->table->lists[span.first + i]];

        if (helps(r, x, resource) && explain_resource(r, at, depth, resource))
            return true;
    }
    return false;
}

static void
add_slot(struct replay *r, int64_t slot)
{
    ARRAY_GROW(r->slots, r->slot_count, r->slot_cap, 64);
    r->slots[r->slot_count++] = slot;
}

/* The slot of the state at this item, with the ticks nobody saw. */
static inline bool
advance(struct replay *r, size_t at, int64_t asked, int64_t slot)
{
    struct allocator *m = &r->model;
    int64_t expected = asked > m->slot ? asked : m->slot;

    if (slot == SLOT_NONE)
        slot = expected;
    if (slot < expected ||
        (slot > expected && !lost_tick_to(r, slot, sent_before(r, at)))) {
        snprintf(r->why, sizeof(r->why), "the slot is %lld where %lld is due",
                 (long long)slot, (long long)expected);
        return false;
    }
    if (slot > m->slot)
        add_slot(r, slot);
    allocator_advance(m, slot);
    return true;
}

/* What an ok answer says besides ok. */
static bool
grant_fits(const struct replay *r, const struct answer *a, uint32_t answer)
{
    const struct facts *f = r->facts;
    const struct table *t = r->table;
    int64_t epoch = answer_epoch(t, a), deadline = answer_deadline(t, a);

    return f->leases[f->lease_of_id[a->lease]].creator == answer &&
           (epoch == SLOT_NONE || epoch == RULES_FIRST_EPOCH) &&
           (deadline == SLOT_NONE ||
            deadline == r->model.slot + operation_amount(t, a->operation));
}

/* Another operation with the same id has its answer within the window. */
static bool
reuses_id(const struct replay *r, uint32_t op)
{
    return answered_with_other_contents(r->table, op) != TABLE_NONE;
}

static bool
step_entry(struct replay *r, size_t at)
{
    const struct operations *o = &r->table->operations;
    const struct facts *f = r->facts;
    uint32_t answer = r->items[at];
    const struct answer *a = &r->table->answers[answer];
    uint32_t op = a->operation;
    enum function fn = (enum function)o->function[op];
    uint32_t lease = a->lease == TABLE_NONE ? 0 : f->lease_of_id[a->lease];
    int64_t epoch = answer_epoch(r->table, a);

    if (!advance(r, at,
                 fn == FUNCTION_TICK ? operation_amount(r->table, op) : 0,
                 answer_slot(r->table, a)))
        return false;
    if (fn == FUNCTION_TICK)
        return true;
    if (reuses_id(r, op)) {
        snprintf(r->why, sizeof(r->why),
                 "the operation's id was executed with other contents");
        return false;
    }
    if (!explain(r, at, 0)) {
        snprintf(r->why, sizeof(r->why), "answered '%s' where '%s' is due",
                 code_name((enum code)a->code),
                 code_name(allocator_expects(&r->model, op)));
        return false;
    }
    snprintf(r->why, sizeof(r->why),
             "the lease, epoch or deadline of the answer is not the model's");
    if (a->code == CODE_OK && function_is_reserve(fn) &&
        !grant_fits(r, a, answer))
        return false;
    allocator_do(&r->model, op, (enum code)a->code, lease,
                 (struct slots){r->model.slot, r->model.slot});
    if (a->code != CODE_OK || o->lease[op] == TABLE_NONE)
        return true;
    lease = allocator_resolve(&r->model, f->lease_of_id[o->lease[op]]);
    return (a->lease == TABLE_NONE || a->lease == o->lease[op]) &&
           (epoch == SLOT_NONE || epoch == r->model.leases[lease].epoch);
}

static bool
step_expired(struct replay *r, size_t at)
{
    uint32_t id = r->table->expired[r->items[at] & ~TABLE_ROW].lease;

    if (!explain(r, at, 0)) {
        snprintf(r->why, sizeof(r->why), "a lease expires that cannot");
        return false;
    }
    allocator_expire(&r->model,
                     allocator_resolve(&r->model, r->facts->lease_of_id[id]),
                     slots_of_row(r, at));
    return true;
}

/* What the model has where a read shows something else. */
static void
describe_state(struct replay *r, const struct answer *a)
{
    const struct operations *o = &r->table->operations;
    const struct facts *f = r->facts;

    if (o->function[a->operation] == FUNCTION_GET_RESOURCE) {
        uint32_t id = r->table->lists[o->resources[a->operation].first];
        const struct model_resource *m =
            &r->model.resources[f->resource_of_id[id]];
        int64_t version = answer_version(r->table, a);

        snprintf(r->why, sizeof(r->why),
                 "the model has it %s, version %lld, the read shows %s, "
                 "version %lld",
                 m->exists ? state_name(m->state) : "nowhere",
                 (long long)m->version,
                 a->found ? state_name((enum state)a->state) : "nothing",
                 (long long)(version == SLOT_NONE ? 0 : version));
    } else {
        uint32_t id = o->lease[a->operation];
        const struct model_lease *l =
            &r->model.leases[allocator_resolve(&r->model, f->lease_of_id[id])];

        snprintf(r->why, sizeof(r->why),
                 "the model has it %s, epoch %lld, the read shows %s",
                 l->exists ? state_name(l->state) : "nowhere",
                 (long long)l->epoch,
                 a->found ? state_name((enum state)a->state)
                          : (a->retired ? "it retired" : "nothing"));
    }
}

static bool
step_read(struct replay *r, size_t at)
{
    const struct answer *a = &r->table->answers[r->items[at]];

    if (!advance(r, at, 0, answer_slot(r->table, a)))
        return false;
    if (!explain(r, at, 0)) {
        describe_state(r, a);
        return false;
    }
    allocator_shown(&r->model, a);
    return true;
}

static bool
step(struct replay *r, size_t at)
{
    r->nodes = 0;
    switch (item_at(r, at).kind) {
    case ITEM_ENTRY:
        return step_entry(r, at);
    case ITEM_EXPIRED:
        return step_expired(r, at);
    case ITEM_READ:
        return step_read(r, at);
    }
    return false;
}

/* How far it comes: r->count is success. */
static size_t
replay_once(struct replay *r)
{
    size_t at = 0;

    allocator_init(&r->model, r->facts);
    while (r->placed_count > 0) {
        uint32_t what = r->placed[--r->placed_count].what;

        if ((what & TABLE_ROW) == 0)
            r->used[what] = false;
    }
    r->slot_count = 0;
    add_slot(r, 0);
    while (at < r->count && !checker_expired(r->run) && step(r, at)) {
        allocator_commit(&r->model);
        at++;
    }
    allocator_release(&r->model);
    r->replayed += at;
    return at;
}

/*
 * A placement may have been one of several that explained its item, and the
 * wrong one: each of the latest is tried without.  What that takes beyond the
 * item where it stopped was wrong for sure, as far as we care.  Returns how far
 * it comes.
 */
static size_t
replay_without_one(struct replay *r, size_t stopped)
{
    size_t first =
        r->placed_count > RETRIES_MAX ? r->placed_count - RETRIES_MAX : 0;
    size_t count = r->placed_count - first, at;
    struct placement tried[RETRIES_MAX];

    if (count > 0)
        memcpy(tried, r->placed + first, count * sizeof(tried[0]));
    r->banned_count++;
    while (count > 0 && r->run->finding.verdict == VERDICT_VALID) {
        r->banned[r->banned_count - 1] = tried[--count];
        at = replay_once(r);
        if (at > stopped)
            return at;
    }
    r->banned_count--;
    return stopped;
}

/* Long histories may have many wrong placements, one after the other. */
static bool
replay_without(struct replay *r, size_t stopped)
{
    size_t at = stopped;

    do {
        stopped = at;
        at = replay_without_one(r, stopped);
    } while (at > stopped && at < r->count && r->banned_count < BANNED_MAX &&
             r->replayed <
                 RETRIED_ITEMS_MAX + (uint64_t)RETRIES_MAX * r->count);
    return at == r->count;
}

static void
replay_all(struct replay *r)
{
    size_t at = replay_once(r);
    bool spent = r->nodes > SEARCH_NODES_MAX;
    char why[REASON_TEXT_MAX], hint[REASON_TEXT_MAX];
    struct text who;

    if (at == r->count)
        return;
    memcpy(why, r->why, sizeof(why));
    if (r->run->finding.verdict != VERDICT_VALID || replay_without(r, at) ||
        r->run->finding.verdict != VERDICT_VALID)
        return;
    who = describe_operation(r->table, item_at(r, at).operation);
    snprintf(hint, sizeof(hint),
             "the replay in position order stops at position %llu, %.150s: "
             "%.200s%s",
             (unsigned long long)item_at(r, at).index, who.s, why,
             spent ? " (search budget spent)" : "");
    allocation_search(r->run, hint);
    if (r->run->finding.verdict == VERDICT_UNKNOWN)
        witness_operation(r->run, item_at(r, at).operation);
}

static void
linearizable_check(struct checker_run *run)
{
    const struct operations *o = &run->table->operations;
    struct replay r = {.run = run, .table = run->table, .facts = run->facts};
    char hint[REASON_TEXT_MAX];

    if (!run->table->promises.positions) {
        allocation_search(run, "");
        return;
    }
    if (!collect(&r) || !check_order(&r)) {
        snprintf(hint, sizeof(hint), "no replay in position order: %.400s",
                 r.why);
        allocation_search(run, hint);
    } else {
        collect_lost_ticks(&r);
        collect_orphans(&r);
        collect_shared(&r);
        r.used = xcalloc(o->count + 1ul, sizeof(r.used[0]));
        replay_all(&r);
    }
    free(r.items);
    free(r.end_min);
    free(r.used);
    free(r.shared);
    free(r.placed);
    free(r.orphans);
    free(r.slots);
    free(r.ticks);
}

const struct checker_ops checker_linearizable_ops = {
    .name = "linearizable",
    .description = "the allocator model explains every answer, in some order "
                   "of executions",
    .anomaly = FOUND_NON_LINEARIZABLE,
    .model = "allocator",
    .expects = "Operations are linearizable: each takes effect atomically "
               "between its request and its response.",
    .kind = CHECKER_DATA,
    .claims_nothing = true, /* it reports for the model, which does */
    .check = linearizable_check,
};
