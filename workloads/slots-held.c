/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Slots whose grants have a holder, an id or a token, a TTL, or several slots.
 * Each allocation has a new holder, and each later request carries the grant.
 *
 * Clients fill the pool until it refuses, and then free most of it, so that
 * slots are both contended and reused. Most grants are short. A few are kept
 * for several TTLs, by renewals. A few are abandoned, and a few that were freed
 * are remembered. Once another holder has such a slot, its former holder is
 * stale: it renews, writes, confirms and frees. Its successor keeps the slot
 * until others have had the time to ask for it.
 */
#include "config.h"

#include <sys/param.h>

#include "base/array.h"
#include "base/collections.h"
#include "base/hash.h"
#include "base/json-get.h"
#include "base/map.h"
#include "base/program/locks.h"
#include "systems/program/requests.h"
#include "workloads/grant.h"
#include "workloads/slots.h"

#define HELD_MAX 64         /* grants of one client */
#define HELD_UNSIZED 16     /* by default, if the pool's size is unknown */
#define HELD_BUNDLE_MAX 16  /* slots of one grant */
#define HELD_STOCK_MAX 100  /* holders of one slot */
#define HELD_IDLE_SHARE 8   /* of the grants are kept, and as many abandoned */
#define HELD_FREED_MAX 3    /* grants that wait to be freed again */
#define HELD_FREE_TRIES 3   /* while the outcome is indeterminate */
#define HELD_TIDE_ROUNDS 4  /* refusals for each client, before they free */
#define HELD_GUARD_ROUNDS 3 /* steps of each client, after a stale free */
/* Such clients reach a deposed primary, and a new one that is still behind. */
#define HELD_READER_PERCENT 25
/* A run does not wait again and again for a longer TTL to pass. Up to the
 * second limit, it abandons one grant, which the audit waits for. */
#define HELD_AWAITED_TTL_MS 10000
#define HELD_WATCHED_TTL_MS 60000
#define HELD_KEPT_NS (10 * NS_PER_S) /* without such a TTL, at most */
#define HELD_FREED_NS (2 * NS_PER_S) /* if nobody takes its slot */

enum action { ALLOCATE, RENEW, WRITE, CONFIRM, FREE, READ };
static const char *const held_actions[] = {"allocate", "renew", "write",
                                           "confirm",  "free",  "read"};
static const int held_weights[] = {40, 15, 10, 5, 30, 20};
/* The parameters that say whether the system has an optional function. */
static const char *const held_features[] = {
    [RENEW] = "renews", [WRITE] = "writes", [CONFIRM] = "confirms"};

enum grant_state { LIVE, KEPT, ABANDONED, FREED, STALE };

struct grant {
    unsigned client;
    int64_t holder;
    json_t *result;
    json_t *keys; /* its keys are those of its slots in the book */
    enum grant_state state;
    int64_t until_ns;       /* the end of any state but LIVE and STALE */
    int64_t renewed_ns;     /* when its TTL last began */
    uint64_t guarded_until; /* a step */
    enum action late;       /* the next request of a stale holder */
    unsigned frees;         /* that were indeterminate */
    struct id128 free;      /* the last one */
    bool confirm_sent, wrote;
    bool succeeds; /* it has the slot of a stale holder */
};

struct held_workload {
    struct slots_book book;
    int64_t ttl_ms, fenced, bundle, stock;
    int64_t has[READ + 1]; /* by action */
    struct grant *grants;  /* the oldest first */
    size_t count, cap;
    uint64_t steps;
    struct map names; /* the holder of each id or token, by its hash */
    bool reuses_names;
    bool ebbs;         /* clients free more than they allocate */
    int64_t tide;      /* refusals since the last ebb */
    size_t most;       /* grants at once */
    int64_t expiry_ns; /* no grant is abandoned before this time */
    bool auditing;
    uint64_t unclaimed; /* abandoned grants whose slots nobody else got */
};

static const struct workload_ops held_ops;
static const struct slots_moves held_moves;

/* ---- parameters ---- */

void
held_infer_params(const json_t *requests, json_t *params)
{
    const json_t *allocate = json_object_get(requests, "allocate");
    const json_t *release = json_object_get(requests, "free");
    bool fenced = requests_mention(release, "holder") ||
                  requests_mention(release, "id") ||
                  requests_mention(release, "token");

    for (enum action f = RENEW; f <= CONFIRM; f++)
        if (json_object_get(requests, held_actions[f]) != NULL)
            json_object_set_new(params, held_features[f], json_integer(1));
    if (fenced || requests_mention(allocate, "holder") ||
        requests_have_result(allocate, "token"))
        json_object_set_new(params, "fenced",
                            json_integer(fenced || release == NULL));
    if (requests_mention(allocate, "ttl_ms"))
        json_object_set_new(params, "ttl_ms", json_integer(LOCK_TTL_MS));
    if (requests_mention(allocate, "count"))
        json_object_set_new(params, "bundle", json_integer(3));
}

bool
held_is_wanted(const json_t *params)
{
    static const char *const keys[] = {"fenced", "ttl_ms", "bundle", "stock"};
    bool wanted = false;

    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        wanted |= json_object_get(params, keys[i]) != NULL;
    for (enum action f = RENEW; f <= CONFIRM; f++)
        wanted |= json_get_int(params, held_features[f]) != 0;
    return wanted;
}

static int
held_check_params(const struct held_workload *w, struct error *err)
{
    if (w->ttl_ms == 0 && w->has[RENEW])
        return error_set(err, ERROR_CONFIG,
                         "workload 'slots': 'renew' needs a TTL; send {ttl_ms} "
                         "with 'allocate', or set the parameter 'ttl_ms'");
    if (w->stock > 1 && w->book.pool_size == 0)
        return error_set(err, ERROR_CONFIG,
                         "workload 'slots': 'stock' needs 'pool_size'");
    return 0;
}

struct workload *
held_new(const json_t *params, uint64_t seed, unsigned client_count,
         struct error *err)
{
    struct held_workload *w = xcalloc(1, sizeof(*w));
    struct slots_book *b = &w->book;
    const struct generator_param own[] = {
        {"held_max", 1, HELD_MAX, &b->held_max},
        {"pool_size", 0, SLOTS_POOL_MAX, &b->pool_size},
        {"listing", 0, 1, &b->listing},
        {"renews", 0, 1, &w->has[RENEW]},
        {"writes", 0, 1, &w->has[WRITE]},
        {"confirms", 0, 1, &w->has[CONFIRM]},
        {"ttl_ms", 0, INT32_MAX, &w->ttl_ms},
        {"fenced", 0, 1, &w->fenced},
        {"bundle", 1, HELD_BUNDLE_MAX, &w->bundle},
        {"stock", 1, HELD_STOCK_MAX, &w->stock},
    };
    const struct plain_words words = {held_actions, held_weights,
                                      ARRAY_LEN(held_weights), own,
                                      ARRAY_LEN(own)};

    b->plain.keys = w->bundle = w->stock = 1;
    b->plain.read_action = json_get_int(params, "listing") ? "read" : NULL;
    if (b->plain.read_action != NULL)
        b->plain.base.reader_percent = HELD_READER_PERCENT;
    if (plain_begin(&b->plain, &held_ops, &words, params, seed, client_count,
                    err) < 0 ||
        held_check_params(w, err) < 0) {
        free(w);
        return NULL;
    }
    w->has[ALLOCATE] = w->has[FREE] = 1;
    w->has[READ] = b->listing;
    for (enum action f = RENEW; f <= READ; f++)
        if (!w->has[f])
            generator_mix_drop(&b->plain.mix, f);
    slots_book_init(b, &held_moves);
    b->pool_size = MIN(b->pool_size * w->stock, SLOTS_POOL_MAX);
    if (b->held_max == 0)
        b->held_max = b->pool_size == 0
                          ? HELD_UNSIZED
                          : MIN(2 * b->pool_size / client_count + 4, HELD_MAX);
    if (json_object_get(params, "ttl_ms") == NULL)
        b->plain.base.unset_params[1] = "ttl_ms";
    b->plain.base.picks = true;
    b->plain.base.fenced = w->fenced;
    return &b->plain.base;
}

/* ---- grants ---- */

static bool
held_sends(const struct held_workload *w, enum action f)
{
    return w->has[f] && !workload_omits(&w->book.plain.base, held_actions[f]);
}

static int64_t
held_now_ns(const struct held_workload *w)
{
    return w->book.plain.base.now_ns;
}

/* Returns whether a request cannot act on the grant of another holder. */
static bool
held_names_grants(const struct held_workload *w)
{
    return w->fenced && !w->reuses_names;
}

static bool
grant_is_held(const struct grant *g)
{
    return g->state == LIVE || g->state == KEPT;
}

static bool
grants_meet(const struct grant *a, const struct grant *b)
{
    const char *key;
    json_t *unused;

    json_object_foreach (a->keys, key, unused)
        if (a != b && json_object_get(b->keys, key) != NULL)
            return true;
    return false;
}

static size_t
held_count(const struct held_workload *w, enum grant_state state)
{
    size_t count = 0;

    for (size_t i = 0; i < w->count; i++)
        count += w->grants[i].state == state;
    return count;
}

static void
held_forget(struct held_workload *w, struct grant *g)
{
    json_decref(g->result);
    json_decref(g->keys);
    w->count--;
    memmove(g, g + 1, (size_t)(w->grants + w->count - g) * sizeof(*g));
}

/* Its slots are no longer taken, unless another holder has got them. */
static void
held_vacate(struct held_workload *w, const struct grant *g)
{
    const char *key;
    json_t *unused;

    json_object_foreach (g->keys, key, unused)
        if (json_integer_value(json_object_get(w->book.taken, key)) ==
            g->holder)
            json_object_del(w->book.taken, key);
}

/* A small pool then does without an abandoned grant for as long. */
static void
held_make_stale(struct held_workload *w, struct grant *g)
{
    if (g->state == ABANDONED && w->most < 2 * HELD_IDLE_SHARE)
        w->expiry_ns = held_now_ns(w) + w->ttl_ms * NS_PER_MS;
    g->state = STALE;
    g->late = RENEW;
}

/* Ends the states whose time is over. */
static void
held_advance(struct held_workload *w)
{
    for (size_t i = w->count; i-- > 0;) {
        struct grant *g = &w->grants[i];

        /* Its free would hide that it has not expired. */
        if (g->state == ABANDONED && held_now_ns(w) >= g->until_ns &&
            w->unclaimed++ % 2 == 0) {
            held_forget(w, g);
            continue;
        }
        if (g->state == KEPT && held_now_ns(w) >= g->until_ns)
            g->state = LIVE;
        else if ((g->state == ABANDONED || g->state == FREED) &&
                 held_now_ns(w) >= g->until_ns)
            held_make_stale(w, g);
        while (g->state == STALE && g->late <= FREE && !held_sends(w, g->late))
            g->late++;
        if (g->state == STALE && (g->late > FREE || !held_names_grants(w)))
            held_forget(w, g);
    }
}

/* ---- steps ---- */

static void
held_add_defaults(struct workload *base, struct arena *a, struct operation *op)
{
    const struct held_workload *w = (struct held_workload *)base;
    bool allocates = string_is(op->function, "allocate");

    if ((allocates || string_is(op->function, "renew")) && w->ttl_ms > 0 &&
        fields_get(&op->args, "ttl_ms") == NULL)
        fields_set_int(a, &op->args, "ttl_ms", w->ttl_ms);
    if (allocates && w->bundle > 1 && fields_get(&op->args, "count") == NULL)
        fields_set_int(a, &op->args, "count", 1);
    if (allocates && w->stock > 1)
        fields_set_int(a, &op->args, "stock", w->stock);
}

static void
held_allocate(struct slots_book *b, unsigned client, struct arena *a,
              struct workload_step *ret)
{
    struct held_workload *w = (struct held_workload *)b;

    plain_mutation(&b->plain, client, "allocate", ret);
    fields_set_int(a, &ret->op.args, "holder", plain_value(&b->plain, client));
    if (w->bundle > 1 && !w->auditing && !b->plain.base.probing)
        fields_set_int(a, &ret->op.args, "count",
                       1 + (int64_t)rng_below(&b->plain.clients[client].rng,
                                              (uint64_t)w->bundle));
    held_add_defaults(&b->plain.base, a, &ret->op);
}

static void
held_follow_up(struct held_workload *w, struct grant *g, enum action f,
               struct arena *a, struct workload_step *ret)
{
    plain_mutation(&w->book.plain, g->client, held_actions[f], ret);
    ret->races = false; /* the wait could outlast the TTL */
    grant_carry_as(g->result, "value", "value", a, &ret->op.args);
    fields_set_int(a, &ret->op.args, "holder", g->holder);
    grant_carry(g->result, a, &ret->op.args);
    held_add_defaults(&w->book.plain.base, a, &ret->op);
    g->confirm_sent |= f == CONFIRM;
    if (f == RENEW)
        g->renewed_ns = held_now_ns(w);
    if (f == FREE)
        g->free = ret->op.id;
    if (g->state == STALE)
        g->late = f + (f != FREE);
}

/* Returns whether a stale holder has yet to come back for one of its slots. */
static bool
held_is_guarded(const struct held_workload *w, const struct grant *g)
{
    for (size_t i = 0; g->succeeds && i < w->count; i++)
        if (w->grants[i].state == STALE && grants_meet(g, &w->grants[i]))
            return true;
    return w->steps < g->guarded_until;
}

/* A store learns of a new holder from its first write. */
static bool
held_awaits_write(const struct held_workload *w, const struct grant *stale)
{
    for (size_t i = 0; stale->late == WRITE && i < w->count; i++)
        if (grant_is_held(&w->grants[i]) && !w->grants[i].wrote &&
            grants_meet(stale, &w->grants[i]))
            return true;
    return false;
}

static bool
held_may_renew(const struct held_workload *w, const struct grant *g)
{
    return grant_is_held(g) && !g->confirm_sent && id128_is_zero(g->free) &&
           held_sends(w, RENEW);
}

/* Makes a step that cannot wait for its turn in the mix. */
static bool
held_next_due(struct held_workload *w, unsigned client, struct arena *a,
              struct workload_step *ret)
{
    for (struct grant *g = w->grants; g < w->grants + w->count; g++) {
        enum action f;

        if (g->client != client)
            continue;
        if (g->state == KEPT && held_may_renew(w, g) &&
            held_now_ns(w) - g->renewed_ns > w->ttl_ms * NS_PER_MS / 3)
            f = RENEW;
        else if (g->state == STALE && !held_awaits_write(w, g))
            f = g->late;
        else if (grant_is_held(g) && g->succeeds && !g->wrote &&
                 held_sends(w, WRITE))
            f = WRITE;
        else
            continue;
        g->wrote |= f == WRITE;
        held_follow_up(w, g, f, a, ret);
        return true;
    }
    return false;
}

/* Returns the client's oldest grant that can take the request, or NULL. */
static struct grant *
held_choose(struct held_workload *w, unsigned client, enum action f)
{
    struct grant *found = NULL;

    for (struct grant *g = w->grants; g < w->grants + w->count; g++) {
        if (g->client != client || !grant_is_held(g))
            continue;
        if (f == FREE ? g->state == LIVE && !held_is_guarded(w, g)
            : f == RENEW
                ? held_may_renew(w, g)
                : id128_is_zero(g->free) && (f == WRITE || !g->confirm_sent))
            found = found == NULL ||
                            (f == RENEW && g->renewed_ns < found->renewed_ns)
                        ? g
                        : found;
    }
    return held_sends(w, f) ? found : NULL;
}

/* Lets the tide decide between some allocations and frees. */
static enum action
held_follow_tide(struct held_workload *w, unsigned client, enum action f)
{
    size_t live = held_count(w, LIVE), own = 0;
    unsigned clients = w->book.plain.client_count;

    for (size_t i = 0; i < w->count; i++)
        own += w->grants[i].client == client && grant_is_held(&w->grants[i]);
    if (f == ALLOCATE && own >= (size_t)w->book.held_max) {
        w->tide++;
        f = FREE;
    } else if (w->book.plain.base.burst_round == 0 && w->steps % 2 == 0 &&
               f == (w->ebbs ? ALLOCATE : FREE) &&
               own < (size_t)w->book.held_max) {
        f = w->ebbs ? FREE : ALLOCATE;
    }
    /* Guarded and kept grants stay, so an ebb also ends by its length. */
    w->tide += w->ebbs;
    if (w->ebbs ? live <= w->most / 4 || w->tide > 8 * (int64_t)w->most
                : w->tide >= HELD_TIDE_ROUNDS * clients) {
        w->ebbs = !w->ebbs;
        w->tide = 0;
    }
    return f;
}

static void
held_next(struct workload *base, unsigned client, struct arena *a,
          struct workload_step *ret)
{
    struct held_workload *w = (struct held_workload *)base;
    enum action f = plain_action(&w->book.plain, client);
    struct grant *g;

    w->steps++;
    held_advance(w);
    if (f == READ && held_sends(w, READ)) {
        plain_read("read", a, ret);
        return;
    }
    if (!base->probing && held_next_due(w, client, a, ret))
        return;
    f = held_follow_tide(w, client, f == READ ? ALLOCATE : f);
    if (f != ALLOCATE && (g = held_choose(w, client, f)) != NULL)
        held_follow_up(w, g, f, a, ret);
    else
        held_allocate(&w->book, client, a, ret);
}

static bool
held_free_any(struct held_workload *w, unsigned client, bool abandoned,
              struct arena *a, struct workload_step *ret)
{
    for (struct grant *g = w->grants; g < w->grants + w->count; g++) {
        if (g->client == client && held_sends(w, FREE) &&
            (grant_is_held(g) ||
             (abandoned && g->state == ABANDONED && held_names_grants(w)))) {
            held_follow_up(w, g, FREE, a, ret);
            return true;
        }
    }
    return false;
}

static bool
held_leave(struct workload *base, unsigned client, struct arena *a,
           struct workload_step *ret)
{
    return held_free_any((struct held_workload *)base, client, false, a, ret);
}

static bool
held_drain(struct workload *base, unsigned client, struct arena *a,
           struct workload_step *ret)
{
    struct held_workload *w = (struct held_workload *)base;

    return w->count > 0 &&
           json_object_get(w->grants[0].result, "token") != NULL &&
           held_free_any(w, client, true, a, ret);
}

static bool
held_sweep(struct workload *base, unsigned *cursor, struct arena *a,
           struct workload_step *ret)
{
    plain_read("read", a, ret);
    return (*cursor)++ == 0 && held_sends((struct held_workload *)base, READ);
}

/* ---- the audit ---- */

static int64_t
held_give_back(struct slots_book *b, struct workload_audit *audit,
               struct arena *a, struct workload_step *ret)
{
    struct held_workload *w = (struct held_workload *)b;

    if (w->count == 0 || !held_sends(w, FREE))
        return 0;
    audit->client = w->grants[0].client;
    held_follow_up(w, &w->grants[0], FREE, a, ret);
    return (int64_t)w->count;
}

/* What nobody will free must expire, unless it may have been confirmed. */
static void
held_expect_expiry(struct held_workload *w)
{
    struct slots_book *b = &w->book;
    const char *key;
    json_t *holder;
    void *next;

    json_object_foreach_safe(b->taken, next, key, holder)
    {
        bool held = json_integer_value(holder) < 0;

        for (size_t i = 0; !held && i < w->count; i++)
            held = w->grants[i].holder == json_integer_value(holder);
        if (!held)
            json_object_del(b->taken, key);
    }
    json_object_clear(b->open);
    b->ttl_ns = b->rest_ns = w->ttl_ms * NS_PER_MS;
    b->rest_due = true;
    b->refusals = 0;
}

static bool
held_audit(struct workload *base, struct workload_audit *audit, struct arena *a,
           struct workload_step *ret)
{
    struct held_workload *w = (struct held_workload *)base;
    bool expires = w->ttl_ms > 0 && w->ttl_ms <= HELD_WATCHED_TTL_MS &&
                   !audit->clocks_moved;

    for (size_t i = w->count; !w->auditing && i-- > 0;) {
        struct grant *g = &w->grants[i];

        if (g->state == FREED ||
            (!g->confirm_sent && expires &&
             (!grant_is_held(g) || !held_sends(w, FREE))) ||
            (!grant_is_held(g) && !held_names_grants(w)))
            held_forget(w, g);
        else
            g->state = LIVE;
    }
    if (!w->auditing && expires)
        held_expect_expiry(w);
    w->auditing = true;
    return slots_audit(base, audit, a, ret);
}

/* ---- results ---- */

/* Draws whether a grant is kept or abandoned. */
static void
held_draw_idle(struct held_workload *w, struct grant *g)
{
    struct rng *rng = &w->book.plain.clients[g->client].rng;
    int64_t ttl_ns = w->ttl_ms * NS_PER_MS;
    bool awaited = w->ttl_ms > 0 && w->ttl_ms <= HELD_AWAITED_TTL_MS;
    bool watched = w->ttl_ms > 0 && w->ttl_ms <= HELD_WATCHED_TTL_MS &&
                   w->most >= HELD_IDLE_SHARE;
    size_t room = w->most / HELD_IDLE_SHARE;
    uint64_t draw = rng_below(rng, HELD_IDLE_SHARE);

    /* Outside the load, a workload has no time. */
    if (w->auditing || held_now_ns(w) == 0 || g->state != LIVE || g->succeeds)
        return;
    if (draw == 0 && (awaited || watched) && !g->confirm_sent &&
        (held_names_grants(w) || !held_sends(w, CONFIRM)) &&
        held_now_ns(w) >= w->expiry_ns &&
        held_count(w, ABANDONED) < (awaited ? MAX(room, 1) : 1)) {
        g->state = ABANDONED;
        g->until_ns = held_now_ns(w) + 3 * ttl_ns;
    } else if (draw == 1 && held_count(w, KEPT) < MAX(room, w->most > 2) &&
               (!awaited || g->confirm_sent || held_sends(w, RENEW))) {
        g->state = KEPT;
        g->until_ns = held_now_ns(w) + ttl_ns * awaited +
                      (int64_t)rng_below(
                          rng, (uint64_t)(awaited ? 2 * ttl_ns : HELD_KEPT_NS));
    }
}

/* Without an id, a token names the grant; each slot may have its own. */
static void
held_track_name(struct held_workload *w, const struct grant *g)
{
    json_t *id = json_object_get(g->result, "id");
    json_t *token = json_object_get(g->result, "token");
    json_auto_t *name =
        id != NULL ? json_incref(id) : json_pack("[O*, O]", token, g->keys);
    CLEANUP_FREE char *text = json_dumps(name, JSON_ENCODE_ANY);
    uint32_t *holder;

    if (!held_names_grants(w) || (id == NULL && token == NULL) || text == NULL)
        return;
    holder = map_put(&w->names, map_key(bytes_hash(text, strlen(text), 0)));
    w->reuses_names = *holder != MAP_NONE;
    *holder = 0;
}

/* With a stock, each share of a slot has a key of its own. */
static void
held_take_slots(struct held_workload *w, struct grant *g,
                const struct value *value)
{
    bool list = value->type == VALUE_LIST;

    for (size_t i = 0; i < (list ? value->list.count : 1); i++) {
        CLEANUP_FREE char *slot =
            slots_key(list ? &value->list.items[i] : value);
        CLEANUP_FREE char *key =
            w->stock > 1 ? xasprintf("%lld/%zu", (long long)g->holder, i)
                         : xstrdup(slot);

        if (w->stock == 1)
            slots_book_take(&w->book, key);
        json_object_set_new(w->book.taken, key, json_integer(g->holder));
        json_object_set_new(g->keys, key, json_null());
    }
}

static void
held_record_grant(struct held_workload *w, unsigned client, int64_t holder,
                  const struct fields *result)
{
    struct grant *g;
    int64_t certain = 0;

    ARRAY_GROW(w->grants, w->count, w->cap, 32);
    g = &w->grants[w->count++];
    *g = (struct grant){.client = client,
                        .holder = holder,
                        .result = fields_to_json(result),
                        .keys = json_object(),
                        .renewed_ns = held_now_ns(w)};
    held_take_slots(w, g, fields_get(result, "value"));
    held_track_name(w, g);
    for (struct grant *old = w->grants; old < g; old++) {
        if (!w->auditing && grants_meet(g, old)) {
            g->succeeds = held_names_grants(w);
            if (old->state != STALE)
                held_make_stale(w, old);
        }
        if (grant_is_held(old) && id128_is_zero(old->free))
            certain += (int64_t)json_object_size(old->keys);
    }
    w->most = MAX(w->most, held_count(w, LIVE));
    if (w->ttl_ms == 0)
        w->book.peak =
            MAX(w->book.peak, MIN(certain + (int64_t)json_object_size(g->keys),
                                  (int64_t)json_object_size(w->book.taken)));
    held_draw_idle(w, g);
}

/* A confirmed grant whose free is indeterminate may hold its slots for good. */
static void
held_give_up(struct held_workload *w, struct grant *g)
{
    const char *key;
    json_t *unused;

    json_object_foreach (g->keys, key, unused)
        if (g->confirm_sent && json_integer_value(json_object_get(
                                   w->book.taken, key)) == g->holder)
            json_object_set_new(w->book.taken, key, json_integer(-1));
    held_forget(w, g);
}

/* Without a name, a second free could end the grant of another holder. */
static void
held_record_free(struct held_workload *w, struct grant *g,
                 const struct attempt_result *r)
{
    bool first = grant_is_held(g);

    if (r->kind != EVENT_OK) {
        g->frees += r->kind == EVENT_UNKNOWN;
        if (r->kind == EVENT_UNKNOWN
                ? !held_names_grants(w) || g->frees >= HELD_FREE_TRIES || !first
                : !r->again)
            held_give_up(w, g);
        return;
    }
    held_vacate(w, g);
    w->book.frees += first && !w->auditing;
    for (size_t i = 0; !first && i < w->count; i++)
        if (grants_meet(g, &w->grants[i]))
            w->grants[i].guarded_until =
                w->steps + HELD_GUARD_ROUNDS * w->book.plain.client_count;
    if (first && !w->auditing && held_names_grants(w) && held_now_ns(w) != 0 &&
        held_count(w, FREED) + held_count(w, STALE) < HELD_FREED_MAX &&
        g->free.lo % HELD_IDLE_SHARE == 0) {
        g->state = FREED;
        g->until_ns = held_now_ns(w) + HELD_FREED_NS;
    } else {
        held_forget(w, g);
    }
}

static void
held_done(struct workload *base, unsigned client, const struct operation *op,
          const struct attempt_result *r)
{
    struct held_workload *w = (struct held_workload *)base;
    int64_t holder = fields_number(&op->args, "holder");
    struct grant *g = w->grants;

    while (g < w->grants + w->count && g->holder != holder)
        g++;
    if (!op->mutation || string_is(op->function, "allocate")) {
        if (slots_book_record(&w->book, op, r) && g == w->grants + w->count)
            held_record_grant(w, client, holder, &r->fields);
        w->tide += op->mutation && !w->ebbs && w->book.refused;
    } else if (g == w->grants + w->count) {
        return;
    } else if (string_is(op->function, "free")) {
        if (id128_equal(g->free, op->id))
            held_record_free(w, g, r);
    } else if (plain_accepted(r)) {
        if (!string_is(op->function, "write"))
            grant_update(g->result, &r->fields);
        held_draw_idle(w, g);
    } else if (r->kind == EVENT_OK && g->state == KEPT) {
        g->state = LIVE;
    }
}

static void
held_free(struct workload *base)
{
    struct held_workload *w = (struct held_workload *)base;

    while (w->count > 0)
        held_forget(w, &w->grants[w->count - 1]);
    free(w->grants);
    map_release(&w->names);
    slots_book_release(&w->book);
    free(w);
}

static bool
held_needs_clocks(const struct workload *base)
{
    const struct held_workload *w = (const struct held_workload *)base;

    return w->ttl_ms > 0 && !held_sends(w, CONFIRM);
}

static const struct slots_moves held_moves = {held_allocate, held_give_back};

static const char *const held_checkers[] = {"double_allocation", "stale_read",
                                            NULL};

static const struct workload_ops held_ops = {
    .name = "slots",
    .description = "slots that the system grants to holders; no double "
                   "allocation",
    .capability = "slots",
    .model = "reservations",
    .checkers = held_checkers,
    .new_ = held_new,
    .needs_clocks = held_needs_clocks,
    .setup = plain_no_setup,
    .next = held_next,
    .leave = held_leave,
    .drain = held_drain,
    .done = held_done,
    .sweep = held_sweep,
    .audit = held_audit,
    .add_defaults = held_add_defaults,
    .free = held_free,
};
