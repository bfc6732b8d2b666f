/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/pools/reservations.h"
#include "analyzer/table/disturbances.h"
#include "analyzer/unset-keys.h"
#include "base/array.h"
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
    /* A refusal does not say who holds a slot. */
    if (t->promises.picks)
        return 2 * RESERVATION_TTL_MIN_NS / NS_PER_MS;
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
    return (operation_asks(t, op) ||
            t->operations.function[op] == FUNCTION_RENEW) &&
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

struct reservation *
reservations_meant(const struct reservations *r, uint32_t op, uint32_t n)
{
    const struct operations *o = &r->table->operations;

    if (n >= o->resources[op].count)
        return NULL;
    return reservations_find(r, r->table->lists[o->resources[op].first + n],
                             o->holder[op], o->invoke[op]);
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
        struct span resources = t->operations.resources[a->operation];
        uint32_t resource = operation_resource(t, a->operation);
        uint32_t shown = answer_details(t, a)->holder;

        if (shown == TABLE_NONE ||
            t->operations.function[a->operation] == FUNCTION_USAGE)
            continue;
        if (t->operations.function[a->operation] == FUNCTION_RESERVE) {
            uint32_t holder = t->operations.holder[a->operation];

            for (uint32_t i = 0; i < resources.count; i++) {
                uint32_t *named = map_put(
                    &r->named,
                    (struct id128){t->lists[resources.first + i], shown});

                *named = *named == MAP_NONE || *named == holder
                             ? holder
                             : RESERVATION_SEVERAL;
            }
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
    if (r->reads == READS_SHOW_NEITHER || t->promises.picks ||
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

/* Returns the resources that the request may have got. */
static struct span
reservations_asked(const struct table *t, uint32_t op)
{
    const struct answer *grant;

    if (!operation_asks(t, op))
        return (struct span){0};
    if (!t->promises.picks)
        return t->operations.resources[op];
    grant = operation_accepted(t, op);
    if (grant == NULL)
        return (struct span){0};
    return answer_details(t, grant)->resources;
}

/* A response may grant less time than was asked for. */
static int64_t
reservations_ttl_ns(const struct table *t, uint32_t op, int64_t unsent_ms)
{
    const struct answer *a = operation_accepted(t, op);
    int64_t ms = MAX(operation_amount(t, op), 0) ?: unsent_ms;

    if (a != NULL && answer_deadline(t, a) > 0)
        ms = MIN(ms ?: INT64_MAX, answer_deadline(t, a));
    return MIN(ms, INT32_MAX) * NS_PER_MS;
}

/* An indeterminate request cannot explain refusals for more than a TTL. */
static uint32_t
reservations_ttl_start(const struct table *t, uint32_t op)
{
    const struct answer *a = operation_accepted(t, op);

    return a != NULL ? a->event
                     : t->attempts.invoke[t->operations.attempt_last[op]];
}

/* 'newest' has for each resource the index of its last reservation, plus 1. */
static void
reservations_add_reserve(struct reservations *r, uint32_t op, uint32_t resource,
                         uint32_t *newest)
{
    const struct table *t = r->table;
    const struct answer *grant = operation_accepted(t, op);
    struct reservation v = {
        .resource = resource,
        .holder = t->operations.holder[op],
        .reserve = op,
        .granted = grant == NULL ? TABLE_NONE : grant->event,
        .release_sent = TABLE_NONE,
        .gone = TABLE_NONE,
        .confirm = TABLE_NONE,
        .namesake = r->count,
        .ambiguous = !r->fenced,
        .ttl_ns = reservations_ttl_ns(t, op, r->unsent_ttl_ms),
        .token = r->handles ? TOKEN_NONE : token_of(t, grant)};

    if (grant == NULL && !operation_is_pending(t, op)) {
        for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
             at = attempt_next(t, at))
            if (t->attempts.outcome[at] == OUTCOME_UNKNOWN)
                *map_put(&r->refused, (struct id128){v.resource, v.holder}) =
                    op;
        return;
    }
    if (newest[resource] != 0 && r->all[newest[resource] - 1].reserve == op) {
        r->all[newest[resource] - 1].twice = true;
        return;
    }
    if (grant == NULL && map_get(&r->unnamed, map_key(v.resource)) == MAP_NONE)
        *map_put(&r->unnamed, map_key(v.resource)) = t->operations.invoke[op];
    r->sorted[r->count] = &r->all[r->count];
    r->all[r->count++] = v;
    newest[resource] = r->count;
}

static void
reservations_add_reserves(struct reservations *r)
{
    const struct table *t = r->table;
    CLEANUP_FREE uint32_t *newest = xcalloc(t->id_count + 1ul, sizeof(*newest));
    size_t most = 1;

    for (uint32_t op = 0; op < t->operations.count; op++)
        most += reservations_asked(t, op).count;
    r->all = xcalloc(most, sizeof(*r->all));
    r->sorted = xcalloc(most, sizeof(*r->sorted));
    for (uint32_t op = 0; op < t->operations.count; op++) {
        struct span asked = reservations_asked(t, op);

        for (uint32_t i = 0; i < asked.count; i++)
            reservations_add_reserve(r, op, t->lists[asked.first + i], newest);
    }
}

/* A system may give the id of a slot's grant to a later one, as SQLite does.
 * Without an id, its token names the grant. */
static void
reservations_link_namesakes(struct reservations *r)
{
    const struct table *t = r->table;
    CLEANUP(map_release) struct map names = {0};

    for (uint32_t i = 0; i < r->count; i++) {
        struct reservation *v = &r->all[i], *other;
        const struct answer_details *d =
            answer_details(t, operation_accepted(t, v->reserve));
        uint32_t *last;

        if (d->holder == TABLE_NONE &&
            (!r->handles || d->created.n == NUMBER_NONE.n))
            continue;
        last = map_put(&names,
                       d->holder != TABLE_NONE
                           ? map_key(d->holder)
                           : (struct id128){v->resource + 1ul, d->created.n});
        if (*last != MAP_NONE) {
            other = &r->all[*last];
            v->namesake = other->namesake;
            other->namesake = i;
        }
        *last = i;
    }
    for (struct reservation *v = r->all; v < r->all + r->count; v++)
        for (struct reservation *w = &r->all[v->namesake];
             !v->ambiguous && w != v; w = &r->all[w->namesake])
            v->ambiguous = w->reserve != v->reserve;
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

/* Returns the first event at which the TTL of this request may have passed. */
static uint32_t
reservations_expiry(const struct reservations *r, uint32_t op, int64_t ttl_ns)
{
    const struct table *t = r->table;
    int64_t safe_ns =
        ttl_ns - MIN(MAX(ttl_ns / 10, RESERVATION_SKEW_MIN_NS), ttl_ns / 2);
    int64_t sent_ns = table_time(t, t->operations.invoke[op]);
    uint32_t event;

    if (ttl_ns == 0)
        return TABLE_NONE;
    event = LOWER_BOUND(t->event_count, i,
                        table_time(t, (uint32_t)i) - sent_ns < safe_ns);
    return MIN(event, r->clocks_excuse);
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
        v->lasts = v->expiry = reservations_expiry(r, v->reserve, v->ttl_ns);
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
 * that jumps back, can then revive it. A renewal may even make it anew. */
static bool
reservations_may_revive(const struct reservations *r,
                        const struct reservation *v, uint32_t release)
{
    const struct operations *o = &r->table->operations;

    if (v->extended > o->invoke[release])
        return true;
    if (o->end[release] < v->lasts)
        return false;
    if (v->confirm != TABLE_NONE && o->end[v->confirm] > o->invoke[release])
        return true;
    return r->clocks_moved != TABLE_NONE &&
           (v->confirm == TABLE_NONE ||
            operation_accepted(r->table, v->confirm) == NULL);
}

/* A release that names no single reservation may end that of another holder, if
 * its own may be over. 'v' is its own, or NULL. */
static void
reservations_add_blind_release(struct reservations *r, uint32_t op,
                               uint32_t resource, struct reservation *v)
{
    const struct operations *o = &r->table->operations;
    uint32_t first =
        LOWER_BOUND(r->count, i, r->sorted[i]->resource < resource);
    /* It may have overtaken an earlier one, which is then the late one. */
    uint32_t end = v == NULL ? o->end[op] : MAX(o->end[op], v->release_end);

    if (v != NULL)
        v->release_end = end;
    if (v != NULL &&
        (!v->ambiguous || (v->release_sent == TABLE_NONE &&
                           (v->lasts == TABLE_NONE || o->end[op] < v->lasts))))
        return;
    for (uint32_t at = v != NULL && r->fenced ? v->namesake : first;
         at < r->count;) {
        bool by_id = v != NULL && r->fenced;
        struct reservation *w = by_id ? &r->all[at] : r->sorted[at];

        if (by_id ? w == v : w->resource != resource)
            break;
        if (w != v && o->invoke[w->reserve] < end)
            w->release_sent = MIN(w->release_sent, o->invoke[op]);
        at = by_id ? w->namesake : at + 1;
    }
}

static void
reservations_add_follow_up(struct reservations *r, uint32_t op,
                           uint32_t resource)
{
    const struct table *t = r->table;
    const struct operations *o = &t->operations;
    struct reservation *last =
        reservations_find(r, resource, o->holder[op], o->end[op]);
    struct reservation *v =
        reservations_find(r, resource, o->holder[op], o->invoke[op]);

    if (o->outcome[op] == OUTCOME_FAIL)
        return;
    if (t->promises.picks && operation_releases(t, op) &&
        (v != NULL || o->holder[op] == TABLE_NONE) &&
        !operation_is_refused(t, op))
        reservations_add_blind_release(r, op, resource, v);
    if (last == NULL)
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

static void
reservations_add_tenure(struct reservations *r, struct reservation *v,
                        uint32_t op, uint32_t from, uint32_t expiry)
{
    ARRAY_GROW(r->tenures, r->tenure_count, r->tenure_cap, 64);
    r->tenures[r->tenure_count++] =
        (struct tenure){.of = v, .op = op, .from = from, .until = expiry};
}

static void
reservations_add_renewal(struct reservations *r, struct reservation *v,
                         uint32_t op)
{
    const struct table *t = r->table;
    const struct answer *a = operation_accepted(t, op);
    uint32_t expiry;

    if (v == NULL || (a == NULL && !operation_is_pending(t, op)))
        return;
    v->extended = MAX(v->extended, a == NULL ? TABLE_NONE : a->event);
    v->renewed = MAX(v->renewed, reservations_ttl_start(t, op));
    if (a == NULL || (v->ambiguous && a->event >= v->lasts))
        return;
    expiry = reservations_expiry(
        r, op, reservations_ttl_ns(t, op, v->ttl_ns / NS_PER_MS));
    v->lasts = MAX(v->lasts, expiry);
    reservations_add_tenure(r, v, op, a->event, expiry);
}

/* However early a tenure may end, that is not before its request was sent. A
 * late request that may have acted on another reservation begins none. */
static void
reservations_end_tenures(struct reservations *r)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < r->tenure_count; i++) {
        struct tenure one = r->tenures[i];
        const struct reservation *v = one.of;

        if (v->ambiguous && one.op != v->reserve &&
            one.from >= MIN(v->lasts, v->release_sent))
            continue;
        one.until = MAX(MIN(one.until, v->release_sent),
                        r->table->operations.invoke[one.op]);
        r->tenures[kept++] = one;
    }
    r->tenure_count = kept;
}

COMPARATOR(tenure_compare, struct tenure, ASC(of->resource) || ASC(from));

/* Two tenures conflict if neither can have ended before the other began. */
static void
reservations_link_tenures(struct reservations *r)
{
    struct tenure *oldest = r->tenures; /* that has not ended */

    if (r->tenure_count == 0)
        return;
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

static void
reservations_add_requests(struct reservations *r)
{
    const struct table *t = r->table;
    const struct operations *o = &t->operations;

    for (uint32_t op = 0; op < o->count; op++)
        for (uint32_t i = 0;
             o->function[op] == FUNCTION_RENEW && i < o->resources[op].count;
             i++)
            reservations_add_renewal(r, reservations_meant(r, op, i), op);
    for (uint32_t op = 0; op < o->count; op++) {
        struct span list = o->resources[op];

        if (o->function[op] == FUNCTION_READ && o->answer[op] != TABLE_NONE)
            reservations_add_read(r, &t->answers[o->answer[op]]);
        else if (o->function[op] == FUNCTION_CONFIRM ||
                 operation_releases(t, op))
            for (uint32_t i = 0; i < list.count; i++)
                reservations_add_follow_up(r, op, t->lists[list.first + i]);
    }
}

/* Faults with any of the traits 'except' are taken to move no clock. */
static void
reservations_build(struct reservations *r, const struct table *t,
                   unsigned except)
{
    const struct fault_record *skew = disturbances_first_skew(t, except);

    *r = (struct reservations){
        .table = t,
        .handles = !tokens_must_rise(t),
        .fenced =
            !json_is_false(json_get_path(t->meta, PROMISES_PICKS, "fenced")),
        .unsent_ttl_ms = MAX(json_get_int(t->meta, "ttl_ms"), 0)
                             ?: reservations_measured_ttl_ms(t),
        .clocks_moved = TABLE_NONE,
        .clocks_excuse = skew == NULL ? TABLE_NONE : skew->begun.event};
    FOR_EACH_DISTURBANCE (d, t, REACH_CLOCKS)
        if ((d->traits & except) == 0)
            r->clocks_moved = MIN(r->clocks_moved, d->fault->begun.event);
    reservations_add_reserves(r);
    reservations_link_holders(r);
    if (t->promises.picks)
        reservations_link_namesakes(r);
    else
        reservations_classify_reads(r);
    reservations_add_requests(r);
    for (struct reservation *v = r->all; v < r->all + r->count; v++) {
        const struct answer *confirmed =
            v->confirm == TABLE_NONE ? NULL : operation_accepted(t, v->confirm);

        reservations_inherit(t, v);
        v->renewed =
            MAX(v->renewed, v->granted != TABLE_NONE
                                ? v->granted
                                : reservations_ttl_start(t, v->reserve));
        if (v->granted != TABLE_NONE)
            reservations_add_tenure(r, v, v->reserve, v->granted, v->expiry);
        if (confirmed != NULL)
            reservations_add_tenure(r, v, v->confirm, confirmed->event,
                                    TABLE_NONE);
    }
    reservations_end_tenures(r);
    reservations_link_tenures(r);
}

void
reservations_init(struct reservations *r, const struct table *t)
{
    reservations_build(r, t, 0);
}

const char *
reservations_unknown_excuse(const struct table *t)
{
    const struct disturbance *unknown =
        DISTURBANCE_FIRST(t, REACH_FAULT, .traits = FAULT_UNKNOWN);
    CLEANUP(reservations_release) struct reservations r = {0};

    if (unknown == NULL)
        return NULL;
    reservations_build(&r, t, FAULT_UNKNOWN);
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
