/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Locks that systems lend for a time.
 *
 *   lock             acquire, work, release
 *   lease            the same, and the lease is renewed all the while
 *   locked_register  acquire, read, work, write, release
 *
 * The first asks whether a lock is ever held by two, the second only whether it
 * is taken from an owner whose lease cannot be over.  The last asks what comes
 * of it: a client writes without comparing, for it relies on the lock,
 * yet the model takes each write for a compare-and-set with what the client had
 * read.  A system that refuses writes of those who lost the lock (fencing) is
 * right whatever happens to the lock; "fenced: 0" asks for writes without.
 *
 * A client that was not told that it has the lock goes on as if it had not, and
 * one that released it does not look back.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/collections.h"
#include "base/program/locks.h"
#include "systems/program/requests.h"
#include "workloads/grant.h"
#include "workloads/plain.h"

/* The share of its TTL for which a lock is kept across a crash. The rest allows
 * for a slow response and a busy host. */
#define LOCK_SPAN_PERCENT 75

/* One holder in so many keeps its lock for half of the TTL, if that is short
 * enough. Otherwise a lock that expires early would go unseen. */
#define LOCK_LONG_SHARE 12
#define LOCK_LONG_TTL_MAX_MS 10000

/* After a power cut, all waiters hang on dead connections. From this number of
 * clients on, the last one stands by and asks for a lock after each heal. */
#define LOCK_STANDBY_CLIENTS_MIN 6

/* A late holder of a lease is silent for this share of its TTL. Then it renews
 * or releases, while another client may have the lease. */
#define LOCK_SILENCE_PERCENT 150
#define LOCK_LATE_LEASES_PERCENT 10

/* An audit does not wait for longer locks to expire. */
#define LOCK_AUDIT_TTL_MAX_MS 30000

/* More than the keys that any workload of locks or registers uses. */
#define LOCK_KEY_RANGE 1000000

/* Steps in the order in which a client takes them. */
enum lock_step {
    LOCK_ACQUIRE,
    LOCK_RENEW,
    LOCK_LATE,
    LOCK_READ,
    LOCK_WRITE,
    LOCK_RELEASE
};

/* What late holders do in turn. Waiters keep a lock busy, so a renewal finds it
 * vacant only if they release it at once. */
enum { LATE_RENEWS, LATE_RELEASES, LATE_RENEWS_VACANT, LATE_WAYS };

struct lock_client {
    enum lock_step step;
    int64_t lock, expected;
    int64_t owner;   /* whoever acquires again is another one */
    int64_t count;   /* of acquisitions */
    int64_t left_ns; /* of the work under it */
    bool known;      /* 'expected' is a value: the key had been written */
    bool late;       /* it lets its lease expire */
    bool vacant;     /* and wants to find it free when it returns */
    bool returned;   /* it was late, and asks whether that has freed the lock */
    bool unanswered; /* its last acquisition was indeterminate */
    json_t *grant;   /* the result of its acquisition, or NULL */
};

struct lock_workload {
    struct plain plain;
    int64_t ttl_ms, work_ms, renew_ms, late_percent, fenced;
    int64_t probe_count, late_count, work_count;
    bool holds_long;
    uint64_t unaudited; /* a bit for each of the first locks that was granted */
    bool auditing;
    struct lock_client clients[CLIENT_COUNT_MAX];
};

/* A client's only choice is how long it works. */
static const char *const lock_actions[] = {"work"};
static const int lock_weights[] = {1};

static struct workload *
lock_begin(const struct workload_ops *ops, const json_t *params, uint64_t seed,
           unsigned client_count, struct error *err)
{
    struct lock_workload *w = xcalloc(1, sizeof(*w));
    /* The last is of one workload only. */
    const struct generator_param own[] = {
        {"ttl_ms", 1, 3600000, &w->ttl_ms},
        {"work_ms", 0, 600000, &w->work_ms},
        {"late_percent", 0, 100, &w->late_percent},
        ops == &workload_lease_ops
            ? (struct generator_param){"renew_ms", 1, 600000, &w->renew_ms}
            : (struct generator_param){"fenced", 0, 1, &w->fenced},
    };
    const struct plain_words words = {lock_actions, lock_weights,
                                      ARRAY_LEN(lock_actions), own,
                                      ops == &workload_lock_ops ? 3 : 4};

    w->plain.keys = 1;
    w->plain.blocks = true;
    /* Who waits for a lock is patient. */
    w->plain.attempt_timeout_ms = w->plain.give_up_ms = 15000;
    w->ttl_ms = LOCK_TTL_MS;
    w->work_ms = 1000;
    w->renew_ms = 300;
    w->fenced = 1;
    if (ops == &workload_lease_ops)
        w->late_percent = LOCK_LATE_LEASES_PERCENT;
    if (plain_begin(&w->plain, ops, &words, params, seed, client_count, err) <
        0) {
        ops->free(&w->plain.base);
        return NULL;
    }
    /* A holder that does not renew overruns its TTL only on request. */
    if (ops != &workload_lease_ops &&
        json_object_get(params, "work_ms") == NULL) {
        w->work_ms = MIN(w->work_ms, w->ttl_ms / 2);
        w->holds_long =
            ops == &workload_lock_ops && w->ttl_ms <= LOCK_LONG_TTL_MAX_MS;
    }
    return &w->plain.base;
}

static struct workload *
lock_new(const json_t *params, uint64_t seed, unsigned client_count,
         struct error *err)
{
    return lock_begin(&workload_lock_ops, params, seed, client_count, err);
}

static struct workload *
lock_new_lease(const json_t *params, uint64_t seed, unsigned client_count,
               struct error *err)
{
    return lock_begin(&workload_lease_ops, params, seed, client_count, err);
}

static struct workload *
lock_new_register(const json_t *params, uint64_t seed, unsigned client_count,
                  struct error *err)
{
    return lock_begin(&workload_locked_register_ops, params, seed, client_count,
                      err);
}

/* Clients commonly serve these three workloads from one set of locks, and
 * 'locked_register' from the keys of 'register'. So each has its own range. */
static int64_t
lock_first_key(const struct workload *w)
{
    if (!w->shares_system || w->ops == &workload_lock_ops)
        return 0;
    return w->ops == &workload_lease_ops ? LOCK_KEY_RANGE : 2 * LOCK_KEY_RANGE;
}

static bool
lock_chooses_ttl(const struct workload *w)
{
    const json_t *requests = json_object_get(
        requests_declared(w->system_params), w->ops->capability);

    return requests != NULL &&
           !requests_mention(json_object_get(requests, "acquire"), "ttl_ms");
}

/* Up to work_ms; who is late works on until the lease must have ended. */
static int64_t
lock_work_ns(struct lock_workload *w, unsigned client)
{
    struct rng *rng = &w->plain.clients[client].rng;
    int64_t ms = (int64_t)rng_below(rng, (uint64_t)w->work_ms + 1);

    if (w->holds_long &&
        ++w->work_count % LOCK_LONG_SHARE == LOCK_LONG_SHARE / 2 &&
        !lock_chooses_ttl(&w->plain.base))
        ms = w->ttl_ms / 2;
    w->clients[client].late = (int64_t)rng_below(rng, 100) < w->late_percent;
    if (w->clients[client].late)
        ms += 2 * w->ttl_ms;
    return ms * NS_PER_MS;
}

/* What it holds, and under which name. */
static void
lock_name(const struct lock_client *c, struct arena *a,
          struct workload_step *ret)
{
    fields_set_int(a, &ret->op.args, "lock", c->lock);
    if (c->owner != 0)
        fields_set_int(a, &ret->op.args, "owner", c->owner);
    grant_carry(c->grant, a, &ret->op.args);
}

static void
lock_write(struct lock_workload *w, unsigned client, struct arena *a,
           struct workload_step *ret)
{
    struct lock_client *c = &w->clients[client];

    plain_mutation(&w->plain, client, "cas", ret);
    if (w->fenced)
        lock_name(c, a, ret);
    fields_set_int(a, &ret->op.args, "key", c->lock);
    fields_set(a, &ret->op.args, "expected",
               (struct value){.type = c->known ? VALUE_INT : VALUE_NULL,
                              .integer = c->expected});
    fields_set_int(a, &ret->op.args, "value", plain_value(&w->plain, client));
}

static void
lock_acquire(struct lock_workload *w, unsigned client, int64_t key,
             struct arena *a, struct workload_step *ret)
{
    struct lock_client *c = &w->clients[client];

    c->lock = lock_first_key(&w->plain.base) + key;
    json_decref(TAKE(c->grant));
    plain_mutation(&w->plain, client, "acquire", ret);
    ret->awaits_heal = w->plain.base.ops != &workload_locked_register_ops &&
                       w->plain.client_count >= LOCK_STANDBY_CLIENTS_MIN &&
                       client == w->plain.client_count - 1 && !c->unanswered;
    if (w->plain.base.ops == &workload_lease_ops) {
        c->owner = plain_value(&w->plain, client);
        c->left_ns = lock_work_ns(w, client);
    } else if (w->plain.base.ops == &workload_lock_ops) {
        /* A release that was refused ends this acquisition, not the next. */
        c->owner = ++c->count * 1000 + client;
    }
    lock_name(c, a, ret);
    fields_set_int(a, &ret->op.args, "ttl_ms", w->ttl_ms);
    ret->ttl_ns = w->ttl_ms * NS_PER_MS;
}

/* Works until the next renewal, or to its end. */
static void
lock_renew(struct lock_workload *w, unsigned client, struct arena *a,
           struct workload_step *ret)
{
    struct lock_client *c = &w->clients[client];

    plain_mutation(&w->plain, client, "renew", ret);
    lock_name(c, a, ret);
    ret->ttl_ns = w->ttl_ms * NS_PER_MS;
    ret->pause_ns = w->renew_ms * NS_PER_MS;
    c->left_ns -= ret->pause_ns;
}

static void
lock_release(struct lock_workload *w, unsigned client, struct arena *a,
             struct workload_step *ret)
{
    plain_mutation(&w->plain, client, "release", ret);
    lock_name(&w->clients[client], a, ret);
    /* An owner of a lease may be told that it is over. */
    ret->gives_back = w->plain.base.ops == &workload_lock_ops;
    ret->unlocks = true;
}

static void
lock_return_late(struct lock_workload *w, unsigned client, struct arena *a,
                 struct workload_step *ret)
{
    int64_t way = w->late_count++ % LATE_WAYS;

    w->clients[client].vacant = way == LATE_RENEWS_VACANT;
    if (way != LATE_RELEASES && !workload_omits(&w->plain.base, "renew"))
        lock_renew(w, client, a, ret);
    else
        lock_release(w, client, a, ret);
    ret->pause_ns = w->ttl_ms * NS_PER_MS * LOCK_SILENCE_PERCENT / 100;
    ret->once = true;
}

/* Returns whether a silent holder of the lock wants to find it so. */
static bool
lock_is_awaited(const struct lock_workload *w, int64_t lock, bool vacant)
{
    for (unsigned i = 0; i < w->plain.client_count; i++)
        if (w->clients[i].step == LOCK_LATE && w->clients[i].vacant == vacant &&
            w->clients[i].lock == lock)
            return true;
    return false;
}

/* A late holder shows nothing unless another client asks for its lease. */
static int64_t
lock_choose_key(struct lock_workload *w, unsigned client)
{
    const struct lock_client *c = &w->clients[client],
                             *end = w->clients + w->plain.client_count;
    int64_t first = lock_first_key(&w->plain.base);

    if (c->returned)
        return c->lock - first;
    for (const struct lock_client *h = w->clients; h < end; h++) {
        bool alone = h->step == LOCK_LATE;

        for (const struct lock_client *o = w->clients; alone && o < end; o++)
            alone = o == h || o == c || o->lock != h->lock;
        if (alone)
            return h->lock - first;
    }
    return plain_key(&w->plain, client);
}

static void
lock_next(struct workload *base, unsigned client, struct arena *a,
          struct workload_step *ret)
{
    struct lock_workload *w = (struct lock_workload *)base;
    struct lock_client *c = &w->clients[client];
    bool registers = base->ops == &workload_locked_register_ops;

    switch (c->step) {
    case LOCK_ACQUIRE:
        lock_acquire(w, client, lock_choose_key(w, client), a, ret);
        c->returned = false;
        return;
    case LOCK_RENEW:
        lock_renew(w, client, a, ret);
        return;
    case LOCK_LATE:
        lock_return_late(w, client, a, ret);
        return;
    case LOCK_READ:
        plain_read("read", a, ret);
        fields_set_int(a, &ret->op.args, "key", c->lock);
        return;
    case LOCK_WRITE:
        lock_write(w, client, a, ret);
        break;
    case LOCK_RELEASE:
        lock_release(w, client, a, ret);
        break;
    }
    if (base->ops != &workload_lease_ops &&
        registers == (c->step == LOCK_WRITE))
        ret->pause_ns = lock_work_ns(w, client);
    if (base->ops == &workload_lock_ops)
        ret->span_ns = w->ttl_ms * NS_PER_MS * LOCK_SPAN_PERCENT / 100;
}

static bool
lock_leave(struct workload *base, unsigned client, struct arena *a,
           struct workload_step *ret)
{
    struct lock_workload *w = (struct lock_workload *)base;

    if (w->clients[client].step == LOCK_ACQUIRE)
        return false;
    lock_release(w, client, a, ret);
    ret->once = w->clients[client].step == LOCK_LATE;
    w->clients[client].step = LOCK_RELEASE;
    return true;
}

/* Acquires a lock that was never used. Any other may still be held by a client
 * whose acquisition timed out. */
static void
lock_probe(struct workload *base, struct arena *a, struct workload_step *ret)
{
    struct lock_workload *w = (struct lock_workload *)base;

    plain_mutation(&w->plain, 0, "acquire", ret);
    fields_set_int(a, &ret->op.args, "lock",
                   lock_first_key(base) + w->plain.keys + w->probe_count++);
    if (base->ops != &workload_locked_register_ops)
        fields_set_int(a, &ret->op.args, "owner", plain_value(&w->plain, 0));
    fields_set_int(a, &ret->op.args, "ttl_ms", w->ttl_ms);
}

/* A client program may keep a lock for as long as its session lives. */
static bool
lock_must_expire(const struct workload *w)
{
    return w->ops == &workload_lease_ops ||
           (requests_declared(w->system_params) != NULL &&
            !lock_chooses_ttl(w));
}

/* Client 0 acquires and releases each lock that was granted before. A system
 * may first grant it to each waiter that has hung up, for one TTL. */
static bool
lock_audit(struct workload *base, struct workload_audit *audit, struct arena *a,
           struct workload_step *ret)
{
    struct lock_workload *w = (struct lock_workload *)base;
    const struct lock_client *c = &w->clients[0];
    int64_t ttl_ns = w->ttl_ms * NS_PER_MS;

    if (audit->clocks_moved || !lock_must_expire(base) ||
        w->ttl_ms > LOCK_AUDIT_TTL_MAX_MS)
        return false;
    w->auditing = true;
    audit->client = 0;
    audit->remaining = 2 * (int64_t)__builtin_popcountll(w->unaudited);
    if (lock_leave(base, 0, a, ret)) {
        audit->remaining++;
        return true;
    }
    if (w->unaudited == 0)
        return false;
    lock_acquire(w, 0, __builtin_ctzll(w->unaudited), a, ret);
    audit->lock = c->lock;
    audit->expiry_ns =
        MAX(audit->expiry_ns,
            ttl_ns * (c->unanswered ? 2 + w->plain.client_count : 2));
    ret->pause_ns = c->unanswered ? 2 * ttl_ns : 0;
    return true;
}

static void
lock_note_grant(struct lock_workload *w, const struct lock_client *c)
{
    int64_t key = c->lock - lock_first_key(&w->plain.base);
    uint64_t bit = key >= 0 && key < 64 ? (uint64_t)1 << key : 0;

    w->unaudited = w->auditing ? w->unaudited & ~bit : w->unaudited | bit;
}

static bool
lock_sweep(struct workload *base, unsigned *cursor, struct arena *a,
           struct workload_step *ret)
{
    if (!plain_sweep_read(base, cursor, a, ret))
        return false;
    fields_set_int(a, &ret->op.args, "key",
                   lock_first_key(base) + fields_number(&ret->op.args, "key"));
    return true;
}

static void
lock_take_grant(struct lock_client *c, const struct attempt_result *r)
{
    json_decref(c->grant);
    c->grant = fields_to_json(&r->fields);
    if (json_is_null(json_object_get(c->grant, "token")))
        json_object_del(c->grant, "token");
}

static void
lock_done(struct workload *base, unsigned client, const struct operation *op,
          const struct attempt_result *r)
{
    struct lock_workload *w = (struct lock_workload *)base;
    struct lock_client *c = &w->clients[client];
    bool ok = r->kind == EVENT_OK;

    switch (c->step) {
    case LOCK_ACQUIRE:
        c->unanswered = r->kind == EVENT_UNKNOWN;
        if (ok || string_is(r->error, LOCK_ANSWERED_LATE))
            lock_note_grant(w, c);
        if (!ok)
            return;
        lock_take_grant(c, r);
        c->step = base->ops == &workload_locked_register_ops ? LOCK_READ
                  : base->ops == &workload_lock_ops          ? LOCK_RELEASE
                  : lock_is_awaited(w, c->lock, true)        ? LOCK_RELEASE
                  : c->late                                  ? LOCK_LATE
                                                             : LOCK_RENEW;
        return;
    case LOCK_LATE:
        c->returned = true;
        c->step =
            strcmp(op->function, "renew") == 0 ? LOCK_RELEASE : LOCK_ACQUIRE;
        return;
    case LOCK_RENEW:
        if (r->kind == EVENT_FAIL && !r->again)
            c->step = LOCK_ACQUIRE; /* it is told that the lease is over */
        else if (c->left_ns <= 0 && !lock_is_awaited(w, c->lock, false))
            c->step = LOCK_RELEASE;
        return;
    case LOCK_READ:
        c->known = fields_int(&r->fields, "value", &c->expected);
        c->step = ok ? LOCK_WRITE : LOCK_RELEASE;
        return;
    case LOCK_WRITE:
        c->step = LOCK_RELEASE;
        return;
    case LOCK_RELEASE:
        c->step = LOCK_ACQUIRE;
    }
}

static void
lock_free(struct workload *base)
{
    struct lock_workload *w = (struct lock_workload *)base;

    for (unsigned i = 0; i < CLIENT_COUNT_MAX; i++)
        json_decref(w->clients[i].grant);
    free(w);
}

static const char *const lock_checkers[] = {"linearizable", NULL};

const struct workload_ops workload_lock_ops = {
    .name = "lock",
    .description =
        "locks that clients acquire, hold and release; checks mutual exclusion",
    .capability = "lock",
    .model = "mutex",
    .checkers = lock_checkers,
    .new_ = lock_new,
    .chooses_ttl = lock_chooses_ttl,
    .setup = plain_no_setup,
    .next = lock_next,
    .leave = lock_leave,
    .drain = lock_leave,
    .done = lock_done,
    .probe = lock_probe,
    .audit = lock_audit,
    .free = lock_free,
};

const struct workload_ops workload_lease_ops = {
    .name = "lease",
    .description = "locks with a TTL and renewals; none expires early",
    .capability = "lease",
    .model = "lease",
    .checkers = lock_checkers,
    .new_ = lock_new_lease,
    .chooses_ttl = lock_chooses_ttl,
    .setup = plain_no_setup,
    .next = lock_next,
    .leave = lock_leave,
    .drain = lock_leave,
    .done = lock_done,
    .probe = lock_probe,
    .audit = lock_audit,
    .free = lock_free,
};

const struct workload_ops workload_locked_register_ops = {
    .name = "locked_register",
    .description = "registers that only the holder of a lock reads and writes; "
                   "checks fencing",
    .capability = "locked_register",
    .model = "cas-register",
    .checkers = lock_checkers,
    .new_ = lock_new_register,
    .setup = plain_no_setup,
    .next = lock_next,
    .leave = lock_leave,
    .done = lock_done,
    .sweep = lock_sweep,
    .probe = lock_probe,
    .audit = lock_audit,
    .free = lock_free,
};
