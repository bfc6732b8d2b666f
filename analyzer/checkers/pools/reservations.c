/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/pools/reservations.h"
#include "analyzer/table/disturbances.h"
#include "analyzer/unset-keys.h"
#include "base/compare.h"
#include "base/json-get.h"

/* A reservation may expire early by a tenth of its TTL, for clock skew, and at
 * least by this, for deadlines that are stored in whole seconds. It must last
 * half of its TTL, or a short one would promise nothing. */
#define RESERVATION_SKEW_MIN_NS NS_PER_S
/* A hold that ends sooner may be lost by a bug, so only the user can say that
 * it has expired. */
#define RESERVATION_TTL_MIN_NS (400 * NS_PER_MS)
/* In place of a holder: the service has reused the id, as SQLite does. */
#define RESERVATION_SEVERAL (MAP_NONE - 1)

const struct answer *
operation_accepted(const struct table *t, uint32_t op)
{
    uint32_t first = TABLE_NONE;

    for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
         at = attempt_next(t, at)) {
        uint32_t i = t->attempts.answer[at];

        if (i < first && t->answers[i].wrote)
            first = i;
    }
    return first == TABLE_NONE ? NULL : &t->answers[first];
}

int64_t
reservations_measured_ttl_ms(const struct table *t)
{
    const struct remark *note = table_last_note(t, HOLD_TIME_NOTE);
    int64_t held_ms =
        note == NULL ? 0 : fields_number(&note->fields, "held_ms");

    return held_ms >= RESERVATION_TTL_MIN_NS / NS_PER_MS &&
                   fields_flag(&note->fields, "expired")
               ? held_ms
               : 0;
}

/* Returns the longest time for which a refusal shows that an unconfirmed hold
 * has lasted. */
static int64_t
reservations_longest_hold_ns(const struct table *t)
{
    const struct operations *o = &t->operations;
    CLEANUP(reservations_release) struct reservations r;
    /* By resource: the last grant, and the end of the last confirmed hold. */
    CLEANUP_FREE struct {
        uint32_t granted, confirmed_until;
    } *last = xcalloc(t->id_count + 1ul, sizeof(*last));
    int64_t longest_ns = 0;
    uint32_t next = 0;

    reservations_init(&r, t);
    for (uint32_t op = 0; op < o->count; op++) {
        if (o->function[op] != FUNCTION_RESERVE ||
            o->outcome[op] != OUTCOME_OK || operation_accepted(t, op) != NULL)
            continue;
        for (; next < r.count && o->invoke[r.all[next].reserve] < o->end[op];
             next++) {
            const struct reservation *v = &r.all[next];
            auto l = &last[v->resource];

            l->granted = MAX(l->granted, v->granted);
            if (v->confirm != TABLE_NONE)
                l->confirmed_until = MAX(l->confirmed_until, v->gone);
        }
        auto l = &last[operation_resource(t, op)];

        if (l->granted != 0 &&
            MAX(l->granted, l->confirmed_until) < o->invoke[op])
            longest_ns = MAX(longest_ns, table_time(t, o->invoke[op]) -
                                             table_time(t, l->granted));
    }
    return longest_ns;
}

/* A service that sweeps its expired holds may keep one for twice its TTL. A
 * refusal under load may have other reasons, so it proves only a short one. */
int64_t
reservations_least_ttl_ms(const struct table *t)
{
    const struct remark *note = table_last_note(t, HOLD_TIME_NOTE);
    int64_t held_ms =
        note == NULL ? 0 : fields_number(&note->fields, "held_ms");
    int64_t seen_ms = MAX(reservations_longest_hold_ns(t) / NS_PER_MS, held_ms);
    int64_t least_ms =
        MIN(MAX(seen_ms / 2, 1), 2 * RESERVATION_TTL_MIN_NS / NS_PER_MS);

    return note == NULL || fields_flag(&note->fields, "expired")
               ? least_ms
               : MAX(least_ms, held_ms / 2);
}

bool
reservation_may_be_shorter(const struct table *t, uint32_t op, uint32_t event)
{
    return t->operations.function[op] == FUNCTION_RESERVE &&
           table_time(t, event) - table_time(t, t->operations.invoke[op]) >=
               RESERVATION_TTL_MIN_NS;
}

struct reservation *
reservations_find(const struct reservations *r, uint32_t resource,
                  uint32_t holder, uint32_t event)
{
    struct reservation **all = r->sorted;
    uint32_t end =
        LOWER_BOUND(r->count, i,
                    all[i]->resource != resource ? all[i]->resource < resource
                    : all[i]->holder != holder
                        ? all[i]->holder < holder
                        : r->table->operations.invoke[all[i]->reserve] < event);

    return end > 0 && all[end - 1]->resource == resource &&
                   all[end - 1]->holder == holder
               ? all[end - 1]
               : NULL;
}

const struct tenure *
reservations_before(const struct reservations *r, uint32_t resource,
                    uint32_t event)
{
    const struct tenure *all = r->tenures;
    uint32_t end = LOWER_BOUND(r->tenure_count, i,
                               all[i].of->resource == resource
                                   ? all[i].from < event
                                   : all[i].of->resource < resource);

    return end > 0 && all[end - 1].of->resource == resource ? &all[end - 1]
                                                            : NULL;
}

uint32_t
reservations_count_holders(const struct reservations *r, uint32_t resource,
                           uint32_t except, uint32_t from, uint32_t until,
                           struct map *ret)
{
    const struct tenure *last = reservations_before(r, resource, from);
    struct map own = {0}, *holders = ret ?: &own;
    uint32_t count;

    for (uint32_t i = last == NULL ? 0 : (uint32_t)(last - r->tenures) + 1;
         i-- > 0;) {
        const struct tenure *a = &r->tenures[i];

        if (a->of->resource != resource || a->longest->until <= until)
            break;
        if (a->until > until && a->of->holder != except)
            *map_put(holders, map_key(a->of->holder)) = i;
    }
    count = holders->count;
    map_release(&own);
    return count;
}

/* ---- reads ---- */

/* A service shows either holders or its ids of reservations. Both may be small
 * numbers, so the meaning that explains more reads applies to all. */
static void
reservations_classify_reads(struct reservations *r)
{
    const struct table *t = r->table;
    uint32_t holders = 0, ids = 0, texts = 0;

    for (const struct answer *a = t->answers; a < t->answers + t->answer_count;
         a++) {
        uint32_t resource = operation_resource(t, a->operation);
        uint32_t shown = answer_details(t, a)->holder;

        if (shown == TABLE_NONE ||
            t->operations.function[a->operation] == FUNCTION_USAGE)
            continue;
        if (t->operations.function[a->operation] == FUNCTION_RESERVE) {
            uint32_t *named =
                map_put(&r->named, (struct id128){resource, shown});
            uint32_t holder = t->operations.holder[a->operation];

            *named = *named == MAP_NONE || *named == holder
                         ? holder
                         : RESERVATION_SEVERAL;
            continue;
        }
        holders += reservations_find(r, resource, shown, a->event) != NULL;
        ids += map_get(&r->named, (struct id128){resource, shown}) != MAP_NONE;
        texts += t->ids[shown].hi != 0;
    }
    if (ids > holders)
        r->reads = READS_SHOW_IDS;
    else if (holders == 0 && texts > 0 && !t->promises.imported)
        r->reads = READS_SHOW_NEITHER;
}

bool
reservations_read_holder(const struct reservations *r,
                         const struct answer *read, uint32_t *ret)
{
    const struct table *t = r->table;
    uint32_t resource = operation_resource(t, read->operation), holder;

    *ret = answer_details(t, read)->holder;
    if (r->reads == READS_SHOW_NEITHER ||
        operation_stock(t, read->operation) > 1)
        return false;
    if (r->reads == READS_SHOW_HOLDERS || *ret == TABLE_NONE)
        return true;
    /* Such a reserve may have got any id, also one that was used before. */
    if (map_get(&r->unnamed, map_key(resource)) < read->event)
        return false;
    holder = map_get(&r->named, (struct id128){resource, *ret});
    if (holder != MAP_NONE)
        *ret = holder;
    return holder != RESERVATION_SEVERAL;
}

/* ---- reservations ---- */

static void
reservations_add_reserve(struct reservations *r, uint32_t op)
{
    const struct table *t = r->table;
    const struct answer *grant = operation_accepted(t, op);
    struct reservation v = {
        .resource = operation_resource(t, op),
        .holder = t->operations.holder[op],
        .reserve = op,
        .granted = grant == NULL ? TABLE_NONE : grant->event,
        .release_sent = TABLE_NONE,
        .gone = TABLE_NONE,
        .confirm = TABLE_NONE,
        .ttl_ns = MIN(MAX(operation_amount(t, op), 0) ?: r->unsent_ttl_ms,
                      INT32_MAX) *
                  NS_PER_MS,
        .token = r->handles ? TOKEN_NONE : token_of(t, grant)};

    if (grant == NULL && !operation_is_pending(t, op)) {
        for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
             at = attempt_next(t, at))
            if (t->attempts.outcome[at] == OUTCOME_UNKNOWN)
                *map_put(&r->refused, (struct id128){v.resource, v.holder}) =
                    op;
        return;
    }
    if (grant == NULL && map_get(&r->unnamed, map_key(v.resource)) == MAP_NONE)
        *map_put(&r->unnamed, map_key(v.resource)) = t->operations.invoke[op];
    r->sorted[r->count] = &r->all[r->count];
    r->all[r->count++] = v;
}

/* A read that returns a holder proves that its reserve has taken effect. */
static void
reservations_add_read(struct reservations *r, const struct answer *read)
{
    const struct table *t = r->table;
    struct reservation *v;
    uint32_t holder;

    if (!reservations_read_holder(r, read, &holder))
        return;
    v = reservations_find(r, operation_resource(t, read->operation), holder,
                          read->event);
    if (v != NULL && v->previous == NULL)
        v->granted = MIN(v->granted, read->event);
}

/* Returns the first event at which the reservation may have expired. */
static uint32_t
reservations_expiry(const struct reservations *r, const struct reservation *v)
{
    const struct table *t = r->table;
    int64_t ttl_ns = v->ttl_ns;
    int64_t safe_ns =
        ttl_ns - MIN(MAX(ttl_ns / 10, RESERVATION_SKEW_MIN_NS), ttl_ns / 2);
    int64_t sent_ns = table_time(t, t->operations.invoke[v->reserve]);
    uint32_t event;

    if (ttl_ns == 0)
        return TABLE_NONE;
    event = LOWER_BOUND(t->event_count, i,
                        table_time(t, (uint32_t)i) - sent_ns < safe_ns);
    return MIN(event, r->clocks_moved);
}

static int
reservation_compare(const void *x, const void *y)
{
    const struct reservation *a = *(struct reservation *const *)x;
    const struct reservation *b = *(struct reservation *const *)y;

    return a->resource != b->resource ? (a->resource < b->resource ? -1 : 1)
           : a->holder != b->holder   ? (a->holder < b->holder ? -1 : 1)
                                      : (a > b) - (a < b);
}

static void
reservations_link_holders(struct reservations *r)
{
    qsort(r->sorted, r->count, sizeof(*r->sorted), reservation_compare);
    for (struct reservation *v = r->all; v < r->all + r->count; v++) {
        v->previous = reservations_find(
            r, v->resource, v->holder, r->table->operations.invoke[v->reserve]);
        v->expiry = reservations_expiry(r, v);
        if (v->previous != NULL)
            v->reused = v->previous->reused = true;
    }
}

/* A holder that still has the resource may be granted it again without a new
 * TTL. */
static void
reservations_inherit(const struct table *t, struct reservation *v)
{
    const struct reservation *before = v->previous;
    const uint32_t *invoke = t->operations.invoke;

    v->lasting =
        before != NULL && before->lasting->gone > v->gone ? before->lasting : v;
    if (before != NULL && before->gone > invoke[v->reserve] &&
        (before->granted == TABLE_NONE ||
         table_time(t, invoke[v->reserve]) - table_time(t, before->granted) <=
             before->ttl_ns))
        v->expiry = MIN(v->expiry, before->expiry);
}

/* A release need not remove an expired reservation. A late confirm, or a clock
 * that jumps back, can then revive it. */
static bool
reservations_may_revive(const struct reservations *r,
                        const struct reservation *v, uint32_t release)
{
    const struct operations *o = &r->table->operations;

    if (o->end[release] < v->expiry)
        return false;
    if (v->confirm != TABLE_NONE && o->end[v->confirm] > o->invoke[release])
        return true;
    return r->clocks_moved != TABLE_NONE &&
           (v->confirm == TABLE_NONE ||
            operation_accepted(r->table, v->confirm) == NULL);
}

static void
reservations_add_follow_up(struct reservations *r, uint32_t op)
{
    const struct table *t = r->table;
    const struct operations *o = &t->operations;
    uint32_t resource = operation_resource(t, op);
    struct reservation *last =
        reservations_find(r, resource, o->holder[op], o->end[op]);
    struct reservation *v =
        reservations_find(r, resource, o->holder[op], o->invoke[op]);

    if (last == NULL || o->outcome[op] == OUTCOME_FAIL)
        return;
    if (o->function[op] == FUNCTION_CONFIRM) {
        v = v ?: last;
        v->confirm = MIN(v->confirm, op);
        return;
    }
    /* It can end each reservation that is asked for before its response. */
    for (; last != NULL && last->release_sent == TABLE_NONE;
         last = last->previous)
        last->release_sent = o->invoke[op];
    for (; v != NULL; v = v->previous) {
        const struct answer *grant = operation_accepted(t, v->reserve);

        /* An earlier release may have overtaken the reserve. */
        if (grant == NULL || grant->event > o->invoke[op] ||
            o->end[op] >= v->gone || reservations_may_revive(r, v, op))
            return;
        v->gone = o->end[op];
        v->gone_by = op;
    }
}

/* ---- tenures ---- */

/* However early a tenure may end, that is not before its request was sent. */
static void
reservations_add_tenure(struct reservations *r, struct reservation *v,
                        uint32_t op, uint32_t from, uint32_t expiry)
{
    r->tenures[r->tenure_count++] =
        (struct tenure){.of = v,
                        .op = op,
                        .from = from,
                        .until = MAX(MIN(expiry, v->release_sent),
                                     r->table->operations.invoke[op])};
}

COMPARATOR(tenure_compare, struct tenure, ASC(of->resource) || ASC(from));

/* Two tenures conflict if neither can have ended before the other began. */
static void
reservations_link_tenures(struct reservations *r)
{
    struct tenure *oldest = r->tenures; /* that has not ended */

    qsort(r->tenures, r->tenure_count, sizeof(*r->tenures), tenure_compare);
    for (struct tenure *b = r->tenures; b < r->tenures + r->tenure_count; b++) {
        uint64_t stock = operation_stock(r->table, b->of->reserve);
        struct tenure *a;

        b->longest = b->newest = b;
        if (b == r->tenures || b[-1].of->resource != b->of->resource) {
            oldest = b;
            continue;
        }
        if (b[-1].longest->until > b->until)
            b->longest = b[-1].longest;
        if (b[-1].newest->of->token >= b->of->token)
            b->newest = b[-1].newest;
        while (oldest < b && oldest->until <= b->from)
            oldest++;
        for (a = oldest;
             a < b && (a->of->holder == b->of->holder || a->until <= b->from);)
            a++;
        if (a < b && a->from < b->until &&
            (stock == 1 ||
             reservations_count_holders(r, b->of->resource, b->of->holder,
                                        MIN(b->from, b->until), b->from,
                                        NULL) >= stock)) {
            b->conflict = a;
            a->of->contested = b->of->contested = true;
        }
    }
}

/* 'clock' is the first fault that can move a clock, or NULL. */
static void
reservations_build(struct reservations *r, const struct table *t,
                   const struct fault_record *clock)
{
    const struct operations *o = &t->operations;

    *r = (struct reservations){
        .table = t,
        .all = xcalloc(o->count + 1ul, sizeof(*r->all)),
        .sorted = xcalloc(o->count + 1ul, sizeof(*r->sorted)),
        .tenures = xcalloc(o->count + 1ul, sizeof(*r->tenures)),
        .handles = !tokens_must_rise(t),
        .unsent_ttl_ms = MAX(json_get_int(t->meta, "ttl_ms"), 0)
                             ?: reservations_measured_ttl_ms(t),
        .clocks_moved = clock == NULL ? TABLE_NONE : clock->begun.event};
    for (uint32_t op = 0; op < o->count; op++)
        if (o->function[op] == FUNCTION_RESERVE)
            reservations_add_reserve(r, op);
    reservations_link_holders(r);
    reservations_classify_reads(r);
    for (uint32_t op = 0; op < o->count; op++)
        if (o->function[op] == FUNCTION_READ && o->answer[op] != TABLE_NONE)
            reservations_add_read(r, &t->answers[o->answer[op]]);
        else if (o->function[op] == FUNCTION_CONFIRM ||
                 o->function[op] == FUNCTION_RELEASE)
            reservations_add_follow_up(r, op);
    for (struct reservation *v = r->all; v < r->all + r->count; v++) {
        const struct answer *confirmed =
            v->confirm == TABLE_NONE ? NULL : operation_accepted(t, v->confirm);

        reservations_inherit(t, v);
        if (v->granted != TABLE_NONE)
            reservations_add_tenure(r, v, v->reserve, v->granted, v->expiry);
        if (confirmed != NULL)
            reservations_add_tenure(r, v, v->confirm, confirmed->event,
                                    TABLE_NONE);
    }
    reservations_link_tenures(r);
}

void
reservations_init(struct reservations *r, const struct table *t)
{
    const struct disturbance *d = DISTURBANCE_FIRST(t, REACH_CLOCKS);

    reservations_build(r, t, d == NULL ? NULL : d->fault);
}

const char *
reservations_unknown_excuse(const struct table *t)
{
    const struct disturbance *unknown =
        DISTURBANCE_FIRST(t, REACH_FAULT, .traits = FAULT_UNKNOWN);
    const struct fault_record *clock = NULL;
    CLEANUP(reservations_release) struct reservations r = {0};

    if (unknown == NULL)
        return NULL;
    FOR_EACH_DISTURBANCE (d, t, REACH_CLOCKS)
        if (clock == NULL && !(d->traits & FAULT_UNKNOWN))
            clock = d->fault;
    reservations_build(&r, t, clock);
    for (uint32_t i = 0; i < r.tenure_count; i++)
        if (r.tenures[i].conflict != NULL)
            return unknown->name;
    return NULL;
}

void
reservations_release(struct reservations *r)
{
    free(r->all);
    free(r->tenures);
    free(r->sorted);
    map_release(&r->refused);
    map_release(&r->named);
    map_release(&r->unnamed);
}
