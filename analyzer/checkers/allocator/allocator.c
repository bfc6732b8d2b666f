/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every change of a
 * resource, a lease or a binding first writes the old value to the journal, if
 * there is a mark to which it may be taken back.
 */
#include "config.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "analyzer/checkers/allocator/allocator.h"
#include "base/array.h"

/* One counter per possible deadline; strangers' limits may be absurd. */
#define BUCKETS_MAX (INT64_C(1) << 20)

enum undo_kind { UNDO_RESOURCE, UNDO_LEASE, UNDO_BINDING, UNDO_COUNTS };

struct undo {
    enum undo_kind kind;
    uint32_t at;
    union {
        struct model_resource resource;
        struct model_lease lease;
        uint32_t hidden;
        struct {
            uint32_t resources, ended;
            int64_t live, members;
        } counts;
    } old;
};

void
allocator_init(struct allocator *m, const struct facts *f)
{
    size_t total = (size_t)f->lease_count + f->loose_count + 1;
    int64_t buckets = f->table->limits.ttl_slots + 1;

    *m = (struct allocator){.facts = f, .lease_total = (uint32_t)total};
    m->resources = xcalloc(f->resource_count + 1ul, sizeof(m->resources[0]));
    m->leases = xcalloc(total, sizeof(m->leases[0]));
    m->bound = xcalloc(total, sizeof(m->bound[0]));
    m->id_of = xcalloc(total, sizeof(m->id_of[0]));
    m->ended = xcalloc(total, sizeof(m->ended[0]));
    memset(m->bound, 0xff, total * sizeof(m->bound[0]));
    memset(m->id_of, 0xff, total * sizeof(m->id_of[0]));
    if (buckets <= BUCKETS_MAX)
        m->buckets = xcalloc((size_t)buckets, sizeof(m->buckets[0]));
}

void
allocator_release(struct allocator *m)
{
    free(m->resources);
    free(m->leases);
    free(m->bound);
    free(m->id_of);
    free(m->ended);
    free(m->buckets);
    free(m->undo);
    *m = (struct allocator){0};
}

/* ---- journal ---- */

static struct undo *
undo_push(struct allocator *m, enum undo_kind kind, uint32_t at)
{
    ARRAY_GROW(m->undo, m->undo_count, m->undo_cap, 64);
    m->undo[m->undo_count] = (struct undo){.kind = kind, .at = at};
    return &m->undo[m->undo_count++];
}

static struct model_resource *
change_resource(struct allocator *m, uint32_t resource)
{
    if (m->journalled)
        undo_push(m, UNDO_RESOURCE, resource)->old.resource =
            m->resources[resource];
    return &m->resources[resource];
}

static struct model_lease *
change_lease(struct allocator *m, uint32_t lease)
{
    if (m->journalled)
        undo_push(m, UNDO_LEASE, lease)->old.lease = m->leases[lease];
    return &m->leases[lease];
}

static void
change_counts(struct allocator *m)
{
    struct undo *u;

    if (!m->journalled)
        return;
    u = undo_push(m, UNDO_COUNTS, 0);
    u->old.counts.resources = m->resource_count;
    u->old.counts.ended = m->ended_count;
    u->old.counts.live = m->live;
    u->old.counts.members = m->members;
}

static void
bucket_add(struct allocator *m, const struct model_lease *l, int by)
{
    if (m->buckets != NULL && l->exists && l->state == STATE_RESERVED)
        m->buckets[l->deadline_high %
                   (m->facts->table->limits.ttl_slots + 1)] += by;
}

uint32_t
allocator_mark(struct allocator *m)
{
    m->journalled = true;
    return m->undo_count;
}

static void
undo_one(struct allocator *m, const struct undo *u)
{
    switch (u->kind) {
    case UNDO_RESOURCE:
        m->resources[u->at] = u->old.resource;
        break;
    case UNDO_LEASE:
        bucket_add(m, &m->leases[u->at], -1);
        m->leases[u->at] = u->old.lease;
        bucket_add(m, &m->leases[u->at], 1);
        break;
    case UNDO_BINDING:
        m->id_of[u->old.hidden] = TABLE_NONE;
        m->bound[u->at] = TABLE_NONE;
        break;
    case UNDO_COUNTS:
        m->resource_count = u->old.counts.resources;
        m->ended_count = u->old.counts.ended;
        m->live = u->old.counts.live;
        m->members = u->old.counts.members;
        break;
    }
}

void
allocator_rollback(struct allocator *m, uint32_t mark)
{
    while (m->undo_count > mark)
        undo_one(m, &m->undo[--m->undo_count]);
}

void
allocator_commit(struct allocator *m)
{
    m->undo_count = 0;
    m->journalled = false;
}

/* ---- names ---- */

uint32_t
allocator_resolve(const struct allocator *m, uint32_t lease)
{
    return m->bound[lease] != TABLE_NONE ? m->bound[lease] : lease;
}

/* The lease was made in this slot or later. */
static void
made_since(struct model_lease *l, int64_t slot)
{
    if (slot <= l->created_slot)
        return;
    l->created_slot = slot;
    if (l->deadline_low < slot + l->ttl)
        l->deadline_low = slot + l->ttl;
}

void
allocator_bind(struct allocator *m, uint32_t lease, uint32_t hidden)
{
    assert(lease < m->facts->lease_count && hidden >= m->facts->lease_count);
    if (m->journalled)
        undo_push(m, UNDO_BINDING, lease)->old.hidden = hidden;
    m->bound[lease] = hidden;
    m->id_of[hidden] = lease;
    made_since(change_lease(m, hidden), m->leases[lease].absent_slot);
}

static uint32_t
member(const struct allocator *m, struct span span, uint32_t i)
{
    const struct facts *f = m->facts;

    return f->resource_of_id[f->table->lists[span.first + i]];
}

bool
allocator_may_be(const struct allocator *m, uint32_t hidden, uint32_t lease)
{
    const struct lease_fact *fact = &m->facts->leases[lease];
    const struct model_lease *l = &m->leases[hidden];
    const struct table *t = m->facts->table;
    const struct answer_details *d;
    const struct answer *a;
    int64_t deadline;

    if (fact->creator != TABLE_NONE || m->bound[lease] != TABLE_NONE ||
        m->id_of[hidden] != TABLE_NONE ||
        m->leases[lease].absent_slot + l->ttl > l->deadline_high)
        return false;
    if (fact->shown == TABLE_NONE)
        return true;
    a = &t->answers[fact->shown];
    d = answer_details(t, a);
    deadline = answer_deadline(t, a);
    return (d->holder == TABLE_NONE || d->holder == l->holder) &&
           (deadline == SLOT_NONE ||
            (deadline >= l->deadline_low && deadline <= l->deadline_high)) &&
           (d->resources.count == 0 ||
            d->resources.count == l->resources.count);
}

/* ---- time ---- */

static uint64_t
lease_number(const struct allocator *m, uint32_t lease)
{
    uint32_t known = lease < m->facts->lease_count ? lease : m->id_of[lease];

    return known == TABLE_NONE
               ? 0
               : m->facts->table->ids[m->facts->leases[known].id].lo;
}

static void
raise(uint64_t *watermark, uint64_t to)
{
    if (to > *watermark)
        *watermark = to;
}

void
allocator_advance(struct allocator *m, int64_t slot)
{
    assert(slot >= m->slot && m->undo_count == 0);
    m->slot = slot;
    for (; m->sure < m->ended_count; m->sure++) {
        const struct model_lease *l = &m->leases[m->ended[m->sure]];

        if (l->retire_high >= slot)
            break;
        m->sure_members += l->resources.count;
        raise(&m->sure_watermark, lease_number(m, m->ended[m->sure]));
    }
    for (; m->maybe < m->ended_count; m->maybe++) {
        const struct model_lease *l = &m->leases[m->ended[m->maybe]];

        if (l->retire_low >= slot)
            break;
        m->maybe_members += l->resources.count;
        raise(&m->maybe_watermark, lease_number(m, m->ended[m->maybe]));
    }
}

/* ---- what it answers ---- */

enum presence { ABSENT, PERHAPS, PRESENT };

static enum presence
presence(const struct allocator *m, const struct model_lease *l)
{
    if (!l->exists)
        return ABSENT;
    if (!rules_has_ended(l->state) || l->retire_low >= m->slot)
        return PRESENT;
    return l->retire_high < m->slot ? ABSENT : PERHAPS;
}

static enum code
create_code(const struct allocator *m, uint32_t op)
{
    const struct table *t = m->facts->table;

    return rules_create(
        m->resources[member(m, t->operations.resources[op], 0)].exists,
        m->resource_count >= t->limits.resources);
}

/* Up to the members; what follows depends on how full the tables are. */
static enum code
members_code(const struct allocator *m, uint32_t op)
{
    const struct operations *o = &m->facts->table->operations;
    const struct limits *n = &m->facts->table->limits;
    struct span span = o->resources[op];
    enum code code =
        rules_request(span.count, n->bundle,
                      operation_amount(m->facts->table, op), n->ttl_slots);

    for (uint32_t i = 0; code == CODE_OK && i < span.count; i++) {
        uint32_t resource = member(m, span, i), first = 0;

        while (member(m, span, first) != resource)
            first++;
        code = rules_member(first < i, m->resources[resource].exists,
                            m->resources[resource].state != STATE_AVAILABLE);
    }
    return code;
}

/* Leases that have perhaps retired may or may not take room. */
static bool
accepts_reserve(const struct allocator *m, uint32_t op, enum code code)
{
    const struct table *t = m->facts->table;
    const struct limits *n = &t->limits;
    const struct rules_room limits = {n->reservations, n->members, n->bucket};
    int64_t count = t->operations.resources[op].count;
    enum code first = members_code(m, op);
    struct rules_room used = {m->live - m->maybe, m->members - m->maybe_members,
                              -1};

    if (first != CODE_OK)
        return code == first;
    if (m->buckets != NULL)
        used.bucket = m->buckets[(m->slot + operation_amount(t, op)) %
                                 (n->ttl_slots + 1)];
    if (code == CODE_RESERVATION_TABLE_FULL)
        used.leases = m->live - m->sure;
    if (code == CODE_RESERVATION_MEMBER_TABLE_FULL)
        used.members = m->members - m->sure_members;
    return code == rules_room(used, count, limits);
}

static enum code
command_code(const struct allocator *m, uint32_t op,
             const struct model_lease *l)
{
    const struct table *t = m->facts->table;
    const struct operations *o = &t->operations;

    return rules_command((enum function)o->function[op], l->state,
                         l->holder == o->holder[op],
                         l->epoch == operation_amount(t, op));
}

static const struct model_lease *
lease_of_operation(const struct allocator *m, uint32_t op)
{
    const struct facts *f = m->facts;
    uint32_t id = f->table->operations.lease[op];

    return &m->leases[allocator_resolve(m, f->lease_of_id[id])];
}

bool
allocator_accepts(const struct allocator *m, uint32_t op, enum code code)
{
    enum function fn = (enum function)m->facts->table->operations.function[op];
    const struct model_lease *l;
    enum presence there;

    if (fn == FUNCTION_CREATE_RESOURCE)
        return code == create_code(m, op);
    if (function_is_reserve(fn))
        return accepts_reserve(m, op, code);
    l = lease_of_operation(m, op);
    there = presence(m, l);
    return (there != PRESENT && code == CODE_RESERVATION_NOT_FOUND) ||
           (there != ABSENT && code == command_code(m, op, l));
}

enum code
allocator_expects(const struct allocator *m, uint32_t op)
{
    for (int code = CODE_OK; code < CODE_OTHER; code++)
        if (allocator_accepts(m, op, (enum code)code))
            return (enum code)code;
    return CODE_OTHER;
}

/* ---- what it does ---- */

static void
set_members(struct allocator *m, uint32_t lease, enum state state)
{
    struct span span = m->leases[lease].resources;

    for (uint32_t i = 0; i < span.count; i++) {
        struct model_resource *r = change_resource(m, member(m, span, i));

        r->state = state;
        r->lease = state == STATE_AVAILABLE ? TABLE_NONE : lease;
        r->version++;
    }
}

/* Nobody had the lease's resources in this slot. */
static void
free_members(struct allocator *m, uint32_t lease, int64_t slot)
{
    struct span span = m->leases[lease].resources;

    for (uint32_t i = 0; i < span.count; i++)
        change_resource(m, member(m, span, i))->free_slot = slot;
}

static void
move_lease(struct allocator *m, uint32_t lease, enum function fn,
           struct slots when)
{
    int64_t history = m->facts->table->limits.history_slots, ended;
    struct rules_move move = rules_move(fn);
    struct model_lease *l = change_lease(m, lease);

    bucket_add(m, l, -1);
    l->state = move.to;
    l->epoch += move.raises_epoch;
    if (!rules_has_ended(move.to)) {
        set_members(m, lease, move.to);
        return;
    }
    change_counts(m);
    ended = when.low > l->created_slot ? when.low : l->created_slot;
    l->retire_low = ended + history;
    l->retire_high = when.high + history;
    m->ended[m->ended_count++] = lease;
    set_members(m, lease, STATE_AVAILABLE);
    free_members(m, lease, ended);
}

static void
make_lease(struct allocator *m, uint32_t op, uint32_t lease, struct slots when)
{
    const struct operations *o = &m->facts->table->operations;
    int64_t ttl = operation_amount(m->facts->table, op);
    struct model_lease *l;

    change_counts(m);
    m->live++;
    m->members += o->resources[op].count;
    l = change_lease(m, lease);
    *l = (struct model_lease){
        .exists = true,
        .state = STATE_RESERVED,
        .holder = o->holder[op],
        .resources = o->resources[op],
        .epoch = RULES_FIRST_EPOCH,
        .created_slot = when.low,
        .ttl = ttl,
        .deadline_low = when.low + ttl,
        .deadline_high = when.high + ttl,
    };
    for (uint32_t i = 0; i < l->resources.count; i++)
        made_since(l, m->resources[member(m, l->resources, i)].free_slot);
    bucket_add(m, l, 1);
    set_members(m, lease, STATE_RESERVED);
}

/* Whether the lease was there tells how long ago it ended. */
static void
learn_presence(struct allocator *m, uint32_t lease, bool there)
{
    if (presence(m, &m->leases[lease]) != PERHAPS)
        return;
    if (there)
        change_lease(m, lease)->retire_low = m->slot;
    else
        change_lease(m, lease)->retire_high = m->slot - 1;
}

void
allocator_do(struct allocator *m, uint32_t op, enum code code, uint32_t lease,
             struct slots when)
{
    const struct facts *f = m->facts;
    const struct operations *o = &f->table->operations;
    enum function fn = (enum function)o->function[op];
    struct model_resource *r;

    if (!function_is_reserve(fn) && fn != FUNCTION_CREATE_RESOURCE) {
        lease = allocator_resolve(m, f->lease_of_id[o->lease[op]]);
        learn_presence(m, lease, code != CODE_RESERVATION_NOT_FOUND);
        if (code == CODE_OK)
            move_lease(m, lease, fn, when);
    } else if (code == CODE_OK && fn == FUNCTION_CREATE_RESOURCE) {
        change_counts(m);
        m->resource_count++;
        r = change_resource(m, member(m, o->resources[op], 0));
        *r = (struct model_resource){
            .exists = true,
            .state = STATE_AVAILABLE,
            .lease = TABLE_NONE,
            .free_slot = when.low,
        };
    } else if (code == CODE_OK) {
        make_lease(m, op, lease, when);
    }
}

bool
allocator_can_expire(const struct allocator *m, uint32_t lease)
{
    const struct model_lease *l = &m->leases[lease];

    return l->exists && rules_expires(l->state, l->deadline_low, m->slot);
}

void
allocator_expire(struct allocator *m, uint32_t lease, struct slots when)
{
    move_lease(m, lease, FUNCTION_TICK, when);
}

/* ---- what it shows ---- */

/* The lease that the model has is the one that is shown, or may become it. */
static bool
same_lease(const struct allocator *m, uint32_t have, uint32_t shown_id)
{
    uint32_t shown;

    if (have == TABLE_NONE || shown_id == TABLE_NONE)
        return have == shown_id;
    shown = m->facts->lease_of_id[shown_id];
    if (allocator_resolve(m, shown) == have)
        return true;
    return have >= m->facts->lease_count && allocator_may_be(m, have, shown);
}

static bool
shows_resource(const struct allocator *m, const struct answer *a)
{
    const struct table *t = m->facts->table;
    const struct operations *o = &t->operations;
    int64_t version = answer_version(t, a);
    const struct model_resource *r =
        &m->resources[member(m, o->resources[a->operation], 0)];

    if (!a->found || !r->exists)
        return a->found == r->exists;
    return a->state == r->state && same_lease(m, r->lease, a->lease) &&
           (version == SLOT_NONE || version == r->version);
}

static bool
shows_details(const struct allocator *m, const struct answer *a,
              const struct model_lease *l)
{
    const struct facts *f = m->facts;
    const struct table *t = f->table;
    const struct lease_fact *fact =
        &f->leases[f->lease_of_id[t->operations.lease[a->operation]]];
    uint64_t created = fact->creator == TABLE_NONE
                           ? INDEX_NONE
                           : answer_index(t, &t->answers[fact->creator]);
    const struct answer_details *d = answer_details(t, a);
    int64_t epoch = answer_epoch(t, a), deadline = answer_deadline(t, a);
    int64_t shown = table_slot(t, d->created);

    if (a->state != l->state ||
        (d->holder != TABLE_NONE && d->holder != l->holder) ||
        (epoch != SLOT_NONE && epoch != l->epoch) ||
        (deadline != SLOT_NONE &&
         (deadline < l->deadline_low || deadline > l->deadline_high)) ||
        (shown != SLOT_NONE && created != INDEX_NONE &&
         (uint64_t)shown != created))
        return false;
    if (d->resources.count == 0)
        return true;
    if (d->resources.count != l->resources.count)
        return false;
    for (uint32_t i = 0; i < d->resources.count; i++)
        if (member(m, d->resources, i) != member(m, l->resources, i))
            return false;
    return true;
}

static bool
shows_lease(const struct allocator *m, const struct answer *a)
{
    const struct facts *f = m->facts;
    uint32_t id = f->table->operations.lease[a->operation];
    const struct model_lease *l =
        &m->leases[allocator_resolve(m, f->lease_of_id[id])];
    enum presence there = presence(m, l);

    if (a->found)
        return there != ABSENT && shows_details(m, a, l);
    if (l->exists)
        return a->retired && there != PRESENT;
    if (a->retired)
        return f->table->ids[id].hi == 0 &&
               f->table->ids[id].lo <= m->maybe_watermark;
    return f->table->ids[id].hi != 0 ||
           f->table->ids[id].lo > m->sure_watermark;
}

bool
allocator_shows(const struct allocator *m, const struct answer *a)
{
    return m->facts->table->operations.function[a->operation] ==
                   FUNCTION_GET_RESOURCE
               ? shows_resource(m, a)
               : shows_lease(m, a);
}

void
allocator_shown(struct allocator *m, const struct answer *a)
{
    const struct facts *f = m->facts;
    const struct operations *o = &f->table->operations;
    uint32_t lease, have;
    struct model_lease *l;
    int64_t deadline;

    if (o->function[a->operation] == FUNCTION_GET_RESOURCE) {
        uint32_t resource = member(m, o->resources[a->operation], 0);

        have = m->resources[resource].lease;
        if (a->found && have == TABLE_NONE)
            change_resource(m, resource)->free_slot = m->slot;
        if (!a->found || have == TABLE_NONE)
            return;
        lease = f->lease_of_id[a->lease];
        if (allocator_resolve(m, lease) != have)
            allocator_bind(m, lease, have);
        return;
    }
    lease = allocator_resolve(m, f->lease_of_id[o->lease[a->operation]]);
    learn_presence(m, lease, a->found);
    if (!a->found && !a->retired)
        change_lease(m, lease)->absent_slot = m->slot;
    deadline = answer_deadline(f->table, a);
    if (!a->found || deadline == SLOT_NONE)
        return;
    l = change_lease(m, lease);
    bucket_add(m, l, -1);
    l->deadline_low = l->deadline_high = deadline;
    bucket_add(m, l, 1);
}
