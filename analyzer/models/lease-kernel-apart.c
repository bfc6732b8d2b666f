/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What of a lease kernel can be put off (model.h, struct model_apart).
 *
 * Calls that share no resource leave each other alone, but for the order of the
 * leases.  It is known beforehand: the least lease that any answer names, and
 * that is not granted yet, has to be granted before all greater ones, so until
 * then only that matters which can be it.  A grant that lost its answer has a
 * lease only if a get shows one on its resources.  One whose lease no get can
 * show any more holds its resources to the end, so it was not, if somebody gets
 * them later.
 *
 * Of grants that share a resource one has to end before the other can come, and
 * nobody ends a lease of which no answer has told.  So before the next answer
 * only one of them comes, and those that do not matter to the answered call
 * themselves do not matter for what they share with others.  (Where a command
 * came sooner than any answer with its lease, all that is connected matters.)
 *
 * Nothing is known when slots are told (they bind all calls, too), when leases
 * are no numbers, or when something may have been done to a lease that no
 * answer ever named.
 */
#include "config.h"

#include <stdlib.h>

#include "analyzer/engines/engine.h"
#include "analyzer/models/lease-kernel.h"
#include "base/compare.h"

/* A lease that was answered, or that only gets show. */
struct kernel_mark {
    int64_t lease;
    uint32_t resource; /* one of those it has */
    uint32_t invoke;   /* of the grant; of the first get */
    uint32_t call;
    uint32_t told;  /* when the first answer had named it */
    uint32_t bound; /* of grants: the least 'invoke' from here on; of those
                       shown: the greatest up to here */
    bool foreseen;  /* a grant right below one that gets show */
};

struct kernel_marks {
    struct kernel_mark *items;
    uint32_t count;
};

/* The last call that is right only if its resource is not lent to somebody
 * whose lease nobody knows. */
struct kernel_clear {
    uint32_t resource, invoke, call;
};

struct kernel_foresight {
    const struct calls *c;
    struct kernel_marks grants, shown;
    struct kernel_clear *clears; /* by resource */
    uint32_t clear_count;
    /* All commands on a lease that no answer had named yet came within. */
    uint32_t hasty_from, hasty_until;
    size_t bytes;
};

/* ---- what all calls tell ---- */

static bool
kernel_shows(const struct calls *c, uint32_t call)
{
    return c->function[call] == KERNEL_GET && c->b[call] != VALUE_ABSENT &&
           kernel_word(c, call, KERNEL_GET_KNOWN) == KERNEL_SHOWN;
}

/* Whether the call is of those that nothing is known of. */
static bool
kernel_strange(const struct calls *c, uint32_t call)
{
    int64_t lease;
    struct model_stake stake = {.subject = VALUE_ABSENT};

    kernel_stake(c, call, &stake);
    return stake.shakes_all || call_number(c, call, KERNEL_SLOT) >= 0 ||
           call_number(c, call, KERNEL_UPPER) >= 0 ||
           (c->b[call] != VALUE_ABSENT && !value_to_int(c, c->b[call], &lease));
}

COMPARATOR(kernel_compare_mark, struct kernel_mark, ASC(lease) || ASC(invoke));

static void
kernel_mark(const struct calls *c, uint32_t call, uint32_t resource,
            struct kernel_marks *to)
{
    struct kernel_mark *m = &to->items[to->count++];

    *m = (struct kernel_mark){.resource = resource,
                              .invoke = c->invoke[call],
                              .call = call,
                              .told = c->complete[call]};
    (void)value_to_int(c, c->b[call], &m->lease);
}

COMPARATOR(kernel_compare_clear, struct kernel_clear,
           ASC(resource) || DESC(invoke));

/* What no release, expiry or name will ever reach holds its resources to the
 * end: so grants, and gets that show a lease or none, must not come after. */
static void
kernel_find_clears(struct kernel_foresight *f, const struct problem *p)
{
    const struct calls *c = f->c;
    uint32_t count = 0, all = 0;

    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i), from = KERNEL_RESERVE_RESOURCES;
        bool get =
            c->function[call] == KERNEL_GET &&
            (c->b[call] != VALUE_ABSENT || c->result[call] != KERNEL_RESERVED);
        uint32_t end = get                       ? from + 1
                       : kernel_granted(c, call) ? call_list_count(c, call)
                                                 : from;
        for (; from < end; from++) {
            f->clears[all++] = (struct kernel_clear){
                get ? c->a[call] : kernel_word(c, call, from), c->invoke[call],
                call};
        }
    }
    qsort(f->clears, all, sizeof(*f->clears), kernel_compare_clear);
    for (uint32_t i = 0; i < all; i++) {
        if (i == 0 || f->clears[i].resource != f->clears[count - 1].resource) {
            f->clears[count++] = f->clears[i];
        }
    }
    f->clear_count = count;
}

/* The one for the resource; NULL: there is none. */
static const struct kernel_clear *
kernel_find_clear(const struct kernel_foresight *f, uint32_t resource)
{
    uint32_t low =
        LOWER_BOUND(f->clear_count, i, f->clears[i].resource < resource);

    return low < f->clear_count && f->clears[low].resource == resource
               ? &f->clears[low]
               : NULL;
}

/* Of each lease that gets show, the first. */
static void
kernel_first_shown(struct kernel_marks *shown)
{
    uint32_t count = 0, latest = 0;

    for (uint32_t i = 0; i < shown->count; i++) {
        uint32_t told = shown->items[i].told;
        if (count > 0 &&
            shown->items[i].lease == shown->items[count - 1].lease) {
            if (told < shown->items[count - 1].told) {
                shown->items[count - 1].told = told;
            }
            continue;
        }
        latest =
            shown->items[i].invoke > latest ? shown->items[i].invoke : latest;
        shown->items[count] = shown->items[i];
        shown->items[count++].bound = latest;
    }
    shown->count = count;
}

/* The first that is above the lease. */
static uint32_t
kernel_above(const struct kernel_marks *marks, int64_t lease)
{
    return LOWER_BOUND(marks->count, i, marks->items[i].lease <= lease);
}

/* The mark of the lease; NULL: there is none. */
static struct kernel_mark *
kernel_mark_of(const struct kernel_marks *marks, int64_t lease)
{
    uint32_t at = kernel_above(marks, lease);

    return at > 0 && marks->items[at - 1].lease == lease ? &marks->items[at - 1]
                                                         : NULL;
}

/* The grant of the lease that a call names, or what gets show of it. */
static struct kernel_mark *
kernel_mark_named(const struct kernel_foresight *f, uint32_t call)
{
    int64_t lease;

    if (f->c->b[call] == VALUE_ABSENT ||
        !value_to_int(f->c, f->c->b[call], &lease)) {
        return NULL;
    }
    struct kernel_mark *m = kernel_mark_of(&f->grants, lease);
    return m != NULL ? m : kernel_mark_of(&f->shown, lease);
}

/* Who was told of a lease before its grant was answered may command it. */
static void
kernel_find_hasty(struct kernel_foresight *f, const struct problem *p)
{
    const struct calls *c = f->c;

    f->hasty_from = UINT32_MAX;
    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i);
        struct kernel_mark *m =
            c->function[call] == KERNEL_GET ? kernel_mark_named(f, call) : NULL;
        if (m != NULL && c->complete[call] < m->told) {
            m->told = c->complete[call];
        }
    }
    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i);
        const struct kernel_mark *m =
            kernel_pure(c, call) ? NULL : kernel_mark_named(f, call);
        if (m == NULL || c->function[call] == KERNEL_GET ||
            c->function[call] == KERNEL_RESERVE || c->invoke[call] >= m->told) {
            continue;
        }
        if (c->invoke[call] < f->hasty_from) {
            f->hasty_from = c->invoke[call];
        }
        if (m->told > f->hasty_until) {
            f->hasty_until = m->told;
        }
    }
}

/* False: a lease is granted twice. */
static bool
kernel_order_grants(struct kernel_foresight *f)
{
    struct kernel_marks *grants = &f->grants;
    uint32_t earliest = UINT32_MAX;

    for (uint32_t i = grants->count; i-- > 0;) {
        struct kernel_mark *m = &grants->items[i];
        if (i > 0 && m->lease == m[-1].lease) {
            return false;
        }
        earliest = m->invoke < earliest ? m->invoke : earliest;
        m->bound = earliest;
    }
    for (uint32_t i = 0; i < f->shown.count; i++) {
        uint32_t at = kernel_above(grants, f->shown.items[i].lease);
        if (at > 0) {
            grants->items[at - 1].foreseen = true;
        }
    }
    return true;
}

static void
kernel_foresight_release(void *apart, struct budget *b)
{
    struct kernel_foresight *f = apart;

    free(f->grants.items);
    free(f->shown.items);
    free(f->clears);
    budget_give(b, f->bytes);
    free(f);
}

/* Room for what the problem's calls tell; false: the budget forbids it, or they
 * are of those that nothing is known of. */
static bool
kernel_foresight_room(struct kernel_foresight *f, const struct problem *p,
                      struct budget *b)
{
    const struct calls *c = p->calls;
    size_t grants = 1, shown = 1, clears = 1;

    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i);
        if (kernel_strange(c, call) || budget_expired(b)) {
            return false;
        }
        if (kernel_granted(c, call)) {
            grants++;
            clears += call_list_count(c, call);
        }
        shown += kernel_shows(c, call);
        clears += c->function[call] == KERNEL_GET;
    }
    size_t bytes = (grants + shown) * sizeof(struct kernel_mark) +
                   clears * sizeof(struct kernel_clear);
    if (!budget_take(b, bytes)) {
        return false;
    }
    f->bytes = bytes;
    f->grants.items = xcalloc(grants, sizeof(*f->grants.items));
    f->shown.items = xcalloc(shown, sizeof(*f->shown.items));
    f->clears = xcalloc(clears, sizeof(*f->clears));
    return true;
}

static void *
kernel_foresight_make(const struct problem *p, struct budget *b)
{
    const struct calls *c = p->calls;
    struct kernel_foresight *f = xcalloc(1, sizeof(*f));
    bool known = kernel_foresight_room(f, p, b);

    f->c = c;
    for (uint32_t i = 0; i < p->count && known; i++) {
        uint32_t call = problem_call(p, i);
        if (kernel_shows(c, call)) {
            kernel_mark(c, call, c->a[call], &f->shown);
        } else if (kernel_granted(c, call) &&
                   call_list_count(c, call) > KERNEL_RESERVE_RESOURCES) {
            kernel_mark(c, call, kernel_word(c, call, KERNEL_RESERVE_RESOURCES),
                        &f->grants);
        }
    }
    if (known) {
        qsort(f->grants.items, f->grants.count, sizeof(*f->grants.items),
              kernel_compare_mark);
        qsort(f->shown.items, f->shown.count, sizeof(*f->shown.items),
              kernel_compare_mark);
        kernel_first_shown(&f->shown);
        kernel_find_clears(f, p);
    }
    if (!known || !kernel_order_grants(f)) {
        kernel_foresight_release(f, b);
        return NULL;
    }
    kernel_find_hasty(f, p);
    return f;
}

/* ---- keys ---- */

static int64_t
kernel_floor(const struct model_state *s)
{
    return model_get64(s->words + KERNEL_STATE_FLOOR);
}

/* All that the call works on. */
static void
kernel_add_touched(const struct calls *c, uint32_t call, struct model_keys *ret)
{
    uint8_t function = c->function[call];
    uint32_t from = function == KERNEL_RESERVE
                        ? (uint32_t)KERNEL_RESERVE_RESOURCES
                        : (uint32_t)KERNEL_COMMAND_RESOURCES;

    if (function == KERNEL_GET || function == KERNEL_CREATE ||
        function == KERNEL_TICK) {
        model_keys_add(ret, c->a[call]);
        return;
    }
    for (; from < call_list_count(c, call); from++) {
        model_keys_add(ret, kernel_word(c, call, from));
    }
}

/* What keeps a reserve from being granted: one resource suffices. */
static void
kernel_add_blocked(const struct calls *c, const struct model_state *s,
                   uint32_t call, struct model_keys *ret)
{
    uint32_t one = VALUE_ABSENT;

    for (uint32_t i = KERNEL_RESERVE_RESOURCES; i < call_list_count(c, call);
         i++) {
        uint32_t resource = kernel_word(c, call, i);
        if (kernel_holding(s, resource) == 0 && kernel_exists(c, s, resource)) {
            continue;
        }
        if (model_keys_has(ret, resource)) {
            return;
        }
        one = resource;
    }
    if (one != VALUE_ABSENT) {
        model_keys_add(ret, one);
    }
}

/* Without a clock nothing expires. */
static bool
kernel_idle(const void *apart, const struct model_state *s, uint32_t call)
{
    const struct calls *c = ((const struct kernel_foresight *)apart)->c;

    if (c->function[call] == KERNEL_RESERVE) {
        for (uint32_t i = KERNEL_RESERVE_RESOURCES;
             i < call_list_count(c, call); i++) {
            if (kernel_holding(s, kernel_word(c, call, i)) != 0) {
                return true;
            }
        }
        return false;
    }
    return c->function[call] != KERNEL_GET &&
           c->function[call] != KERNEL_CREATE &&
           kernel_word(c, call, KERNEL_COMMAND_KNOWN) == KERNEL_GRANTED &&
           kernel_named(s, c->b[call]) == 0;
}

/* ---- what has to come first ---- */

static bool kernel_may_be(const struct calls *c, const struct model_state *s,
                          const struct kernel_mark *shown);

/* The least lease that some answer tells and that is not granted yet, if it is
 * below 'lease': it has to come before that one.  NULL: there is none that may
 * be given by 'now'. */
static const struct kernel_mark *
kernel_next(const struct kernel_foresight *f, const struct model_state *s,
            int64_t lease, uint32_t now)
{
    uint32_t i = kernel_above(&f->grants, kernel_floor(s));
    uint32_t j = kernel_above(&f->shown, kernel_floor(s));
    const struct kernel_mark *next = NULL;

    for (; next == NULL && i < f->grants.count &&
           f->grants.items[i].bound <= now && f->grants.items[i].lease < lease;
         i++) {
        if (f->grants.items[i].invoke <= now) {
            next = &f->grants.items[i];
            lease = next->lease;
        }
    }
    for (; j < f->shown.count && f->shown.items[j].lease < lease; j++) {
        if (!kernel_may_be(f->c, s, &f->shown.items[j])) {
            return &f->shown.items[j];
        }
    }
    return next;
}

/* Whether something has to come before 'lease', whose key is added. */
static bool
kernel_follows(const struct kernel_foresight *f, const struct model_state *s,
               int64_t lease, uint32_t now, struct model_keys *ret)
{
    const struct kernel_mark *next = kernel_next(f, s, lease, now);

    if (next != NULL) {
        model_keys_add(ret, next->resource);
    }
    return next != NULL;
}

/* Below which lease those are that could be granted before the next answer:
 * that of the first grant behind all that are under way. */
static int64_t
kernel_horizon(const struct kernel_foresight *f, const struct model_state *s,
               uint32_t now)
{
    uint32_t i = kernel_above(&f->grants, kernel_floor(s));

    while (i < f->grants.count && f->grants.items[i].bound <= now) {
        i++;
    }
    return i < f->grants.count ? f->grants.items[i].lease : INT64_MAX;
}

/* The greatest lease that the grant could turn out to be; INT64_MIN: none. */
static int64_t
kernel_greatest(const struct kernel_foresight *f, const struct model_state *s,
                uint32_t call, uint32_t now)
{
    int64_t horizon = kernel_horizon(f, s, now), best = INT64_MIN;
    const uint32_t *list = call_list(f->c, call);

    if (list[KERNEL_RESERVE_SHOWN] == 0) {
        return INT64_MIN;
    }
    for (uint32_t i = kernel_above(&f->shown, kernel_floor(s));
         i < f->shown.count && f->shown.items[i].lease < horizon; i++) {
        for (uint32_t k = KERNEL_RESERVE_RESOURCES;
             k < call_list_count(f->c, call); k++) {
            if (list[k] == f->shown.items[i].resource) {
                best = f->shown.items[i].lease;
            }
        }
    }
    return best;
}

/* Of grants that want one resource only one can come before the next answer,
 * so what matters is what frees it, and the order of leases. */
static bool
kernel_spread_grant(const struct kernel_foresight *f,
                    const struct model_state *s, uint32_t call, bool legal,
                    uint32_t now, struct model_keys *ret)
{
    bool answered = kernel_granted(f->c, call);
    int64_t lease = INT64_MIN;

    if (kernel_idle(f, s, call) || (!answered && !legal)) {
        kernel_add_blocked(f->c, s, call, ret);
        return true;
    }
    if (answered) {
        (void)value_to_int(f->c, f->c->b[call], &lease);
        return lease > kernel_floor(s) &&
               !kernel_follows(f, s, lease, now, ret);
    }
    lease = kernel_greatest(f, s, call, now);
    if (lease != INT64_MIN) {
        (void)kernel_follows(f, s, lease, now, ret);
    }
    return true;
}

/* Who is told of a lease sooner than by an answer may end it at once: then all
 * that the call touches matters, and every lease that may be given by now. */
static void
kernel_spread_hasty(const struct kernel_foresight *f,
                    const struct model_state *s, uint32_t call, uint32_t now,
                    struct model_keys *ret)
{
    uint32_t i = kernel_above(&f->grants, kernel_floor(s));
    uint32_t j = kernel_above(&f->shown, kernel_floor(s));
    int64_t horizon = kernel_horizon(f, s, now);

    kernel_add_touched(f->c, call, ret);
    for (; i < f->grants.count && f->grants.items[i].lease < horizon; i++) {
        model_keys_add(ret, f->grants.items[i].resource);
    }
    for (; j < f->shown.count && f->shown.items[j].lease < horizon; j++) {
        model_keys_add(ret, f->shown.items[j].resource);
    }
}

static bool
kernel_spread(const void *apart, const struct model_state *s, uint32_t call,
              bool legal, uint32_t now, struct model_keys *ret)
{
    const struct kernel_foresight *f = apart;
    const struct calls *c = f->c;
    bool pure = kernel_pure(c, call), asked = c->complete[call] == now;
    int64_t lease;

    if (now >= f->hasty_from && now < f->hasty_until) {
        kernel_spread_hasty(f, s, call, now, ret);
        return true;
    }
    if (c->function[call] == KERNEL_RESERVE && !pure) {
        return kernel_spread_grant(f, s, call, legal, now, ret);
    }
    /* What could make another one legal touches what brought us to it. */
    if (!asked && (pure || !legal)) {
        return true;
    }
    kernel_add_touched(c, call, ret);
    if (!pure && !legal && c->b[call] != VALUE_ABSENT &&
        value_to_int(c, c->b[call], &lease)) {
        (void)kernel_follows(f, s, lease, now, ret);
    }
    return true;
}

/* A command on a lease that only gets have shown names what they showed it on;
 * it may have more. */
static void
kernel_with(const void *apart, const struct model_state *s, uint32_t key,
            struct model_keys *ret)
{
    uint32_t at = kernel_holding(s, key);

    (void)apart;
    if (at != 0) {
        const uint32_t *record = s->words + at;
        for (uint32_t i = KERNEL_RECORD_RESOURCES;
             i < record[KERNEL_RECORD_SIZE]; i++) {
            model_keys_add(ret, record[i]);
        }
    }
}

/* ---- what is to come ---- */

/* Whether some record is that lease, or may turn out to be. */
static bool
kernel_may_be(const struct calls *c, const struct model_state *s,
              const struct kernel_mark *shown)
{
    uint32_t at = kernel_holding(s, shown->resource);
    int64_t lease;

    if (at == 0) {
        return false;
    }
    const uint32_t *record = s->words + at;
    if (!kernel_waits(record)) {
        return value_to_int(c, record[KERNEL_RECORD_LEASE], &lease) &&
               lease == shown->lease;
    }
    return record[KERNEL_RECORD_RANK] == 0 ||
           (shown->lease > model_get64(record + KERNEL_RECORD_ABOVE) &&
            shown->lease < model_get64(record + KERNEL_RECORD_BELOW));
}

/* A record without a name that will never have one. */
static bool
kernel_in_the_way(const struct kernel_foresight *f, const uint32_t *record,
                  uint32_t now)
{
    for (uint32_t i = KERNEL_RECORD_RESOURCES; i < record[KERNEL_RECORD_SIZE];
         i++) {
        const struct kernel_clear *clear = kernel_find_clear(f, record[i]);
        if (clear != NULL && clear->invoke > now) {
            return true;
        }
    }
    return false;
}

static bool
kernel_hopeless(const void *apart, const struct model_state *s, uint32_t now)
{
    const struct kernel_foresight *f = apart;
    uint32_t i = kernel_above(&f->shown, kernel_floor(s));

    for (uint32_t at = kernel_first(s); at < s->count;
         at += s->words[at + KERNEL_RECORD_SIZE]) {
        const uint32_t *record = s->words + at;
        if (record[KERNEL_RECORD_LEASE] == VALUE_NIL && !kernel_waits(record) &&
            kernel_in_the_way(f, record, now)) {
            return true;
        }
    }
    for (; i > 0 && f->shown.items[i - 1].bound > now; i--) {
        const struct kernel_mark *m = &f->shown.items[i - 1];
        if (m->invoke > now && !kernel_may_be(f->c, s, m)) {
            return true;
        }
    }
    return false;
}

static bool
kernel_record_no_worse(const uint32_t *x, const uint32_t *y)
{
    static const uint32_t same[] = {
        KERNEL_RECORD_LEASE, KERNEL_RECORD_EPOCH,    KERNEL_RECORD_STATE,
        KERNEL_RECORD_SIZE,  KERNEL_RECORD_DEADLINE, KERNEL_RECORD_DEADLINE + 1,
    };
    bool nameless = y[KERNEL_RECORD_LEASE] == VALUE_NIL && !kernel_waits(y);

    for (uint32_t i = 0; i < sizeof(same) / sizeof(same[0]); i++) {
        if (x[same[i]] != y[same[i]]) {
            return false;
        }
    }
    for (uint32_t i = nameless ? (uint32_t)KERNEL_RECORD_RESOURCES : 0;
         i < y[KERNEL_RECORD_SIZE]; i++) {
        if (x[i] != y[i]) {
            return false;
        }
    }
    return true;
}

/* A grant that may have a name can do what one can do that never will. */
static bool
kernel_no_worse(const void *apart, const struct model_state *x,
                const struct model_state *y)
{
    (void)apart;
    if (x->count != y->count || kernel_first(x) != kernel_first(y)) {
        return false;
    }
    for (uint32_t i = 0; i < kernel_first(x); i++) {
        if (x->words[i] != y->words[i]) {
            return false;
        }
    }
    for (uint32_t at = kernel_first(x); at < x->count;
         at += x->words[at + KERNEL_RECORD_SIZE]) {
        if (!kernel_record_no_worse(x->words + at, y->words + at)) {
            return false;
        }
    }
    return true;
}

/* Whether it is the last call that wants the resource clear. */
static bool
kernel_clears(const struct kernel_foresight *f, uint32_t call,
              uint32_t resource)
{
    const struct kernel_clear *clear = kernel_find_clear(f, resource);

    return clear != NULL && clear->call == call;
}

static bool
kernel_foreseen(const void *apart, uint32_t call)
{
    const struct kernel_foresight *f = apart;
    const struct calls *c = f->c;
    int64_t lease;

    if (c->function[call] == KERNEL_GET) {
        return kernel_shows(c, call) || kernel_clears(f, call, c->a[call]);
    }
    if (!kernel_granted(c, call) || !value_to_int(c, c->b[call], &lease)) {
        return false;
    }
    for (uint32_t i = KERNEL_RESERVE_RESOURCES; i < call_list_count(c, call);
         i++) {
        if (kernel_clears(f, call, kernel_word(c, call, i))) {
            return true;
        }
    }
    uint32_t at = kernel_above(&f->grants, lease);
    return at > 0 && f->grants.items[at - 1].call == call &&
           f->grants.items[at - 1].foreseen;
}

const struct model_apart kernel_apart = {
    .make = kernel_foresight_make,
    .release = kernel_foresight_release,
    .spread = kernel_spread,
    .idle = kernel_idle,
    .with = kernel_with,
    .hopeless = kernel_hopeless,
    .no_worse = kernel_no_worse,
    .foreseen = kernel_foreseen,
};
