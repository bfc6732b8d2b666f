/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Resources that the client names: a seat, a room, a user name. Each reserve
 * has a new holder, so every response identifies one reservation.
 *
 * Most reservations are soon confirmed or released. A few confirmed ones are
 * kept across faults. With a TTL, a few are abandoned: their client confirms or
 * releases only once the resource is sold out to others, like one that was
 * paused. These wait for that release, and for a reserve that shows whether it
 * has freed a unit. Without such a TTL, a few clients release again at that
 * moment.
 *
 * With renewals, a few are kept for several TTLs. A stale holder renews and
 * writes before it releases. A bundle is a resource and those that follow it,
 * and the clients' book goes by the first.
 *
 * With a stock, clients keep what they get of the contested resource until it
 * is sold out, so that they race for its last unit.
 *
 * Without a release, clients race for one fresh resource after another
 * (supply.h), and ask again for those that are taken. The audit then asks only
 * for the spare.
 *
 * The audit must hold all units of a resource at once. It cannot wait long for
 * a refused unit, because its own would expire and be granted again. So it
 * releases them, rests, and begins another round. Rests grow, and a refusal
 * after one of the whole recovery time is final.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/hash.h"
#include "base/json-get.h"
#include "base/map.h"
#include "systems/program/requests.h"
#include "workloads/grant.h"
#include "workloads/plain.h"
#include "workloads/supply.h"

/* A client with so many reservations to finish makes no new one. */
#define RESERVATIONS_ACTIVE_MAX 2
/* At most one resource in so many is kept, and one unit abandoned. */
#define RESERVATIONS_IDLE_SHARE 6
/* Steps of all clients; 20 s at the default rate, which outlasts a fault. */
#define RESERVATIONS_KEPT_STEPS 800
/* A burst stays on one resource of a stock for so many rounds. */
#define RESERVATIONS_BURST_ROUNDS 64
/* A run does not wait again and again for a longer TTL to pass. Up to the
 * second limit, it abandons only its first hold, which the audit waits for. */
#define RESERVATIONS_AWAITED_TTL_MS 10000
#define RESERVATIONS_WATCHED_TTL_MS 60000
/* The audit reserves and releases each unit of each resource. */
#define RESERVATIONS_STOCK_MAX 100
#define RESERVATIONS_UNITS                                                     \
    200 /* a large stock lowers the default of "keys"                          \
         */
/* A round accepts refusals for one part of the TTL in so many. */
#define RESERVATIONS_ROUND_PARTS 4
#define RESERVATIONS_REST_GROWTH 3
/* The default of "keys" where no request releases. */
#define RESERVATIONS_FRESH_KEYS 1000
/* One step in so many reads the usage. */
#define RESERVATIONS_USAGE_SHARE 5
#define RESERVATIONS_BUNDLE_MAX 4

enum holding_state { HOLDING_ACTIVE, HOLDING_KEPT, HOLDING_ABANDONED };

/* A reservation that its client has yet to release. */
struct holding {
    unsigned client;
    int64_t resource, holder;
    int64_t width;      /* of its bundle */
    int64_t renewed_ns; /* when its TTL last began */
    json_t *grant;      /* the result; NULL: the reserve is indeterminate */
    enum holding_state state;
    uint64_t kept_until;   /* a step */
    int64_t kept_until_ns; /* and a time, if it is renewed */
    bool confirm_sent, wrote;
    unsigned late;  /* the renewals and writes that it has sent as stale */
    bool in_doubt;  /* a release was indeterminate */
    bool released;  /* and is to be released again */
    bool overtaken; /* its resource is sold out to others */
    struct id128 release; /* the last one that was generated */
};

/* The reserve that follows an overtaken holder's release. */
enum retest { RETEST_NONE, RETEST_DUE, RETEST_SENT };

struct reservations_workload {
    struct plain plain;
    int64_t ttl_ms, fenced, stock, usage, bundle, renews, writes;
    struct supply supply;
    struct holding *holdings;
    size_t count, cap;
    uint64_t steps;
    bool bare;         /* grants have no id or token, so a release needs none */
    struct map grants; /* the holder of each id or token, by its hash */
    bool reuses_ids;   /* so a duplicate release may name another's grant */
    int64_t contested, changed; /* the resources to race for, and to read */
    bool sold_out; /* the contested resource, at its last reserve */
    /* How many indeterminate operations may keep each resource taken. */
    unsigned doubts[PLAIN_KEYS_MAX];
    enum retest retests[PLAIN_KEYS_MAX];
    struct map open; /* by operation id; 1: it counts in 'doubts' */
    bool watches;    /* it has abandoned a hold with a long TTL */
    bool auditing;
    int64_t audited;       /* resources */
    int64_t audited_units; /* of the next one; their holdings are the last */
    bool exhausted;        /* the audit has just taken the whole stock of one */
    bool refused;          /* its last reserve got no unit */
    int64_t round_ns;      /* when it got the first of 'audited_units', or 0 */
    int64_t rounds;        /* that it gave up */
    int64_t rest_ns;       /* the longest so far */
    bool rest_due;
};

enum {
    ACTION_RESERVE,
    ACTION_CONFIRM,
    ACTION_RELEASE,
    ACTION_READ,
    ACTION_RENEW,
    ACTION_WRITE
};
static const char *const reservations_actions[] = {
    "reserve", "confirm", "release", "read", "renew", "write"};
static const int reservations_weights[] = {30, 20, 20, 30, 15, 10};

static void
reservations_limit(struct workload *base, int64_t count)
{
    struct reservations_workload *w = (struct reservations_workload *)base;

    base->resources = w->plain.keys = count;
    w->supply = (struct supply){.total = count, .stock = w->stock};
}

static struct workload *
reservations_new(const json_t *params, uint64_t seed, unsigned client_count,
                 struct error *err)
{
    struct reservations_workload *w = xcalloc(1, sizeof(*w));
    const struct generator_param own[] = {
        {"ttl_ms", 0, INT32_MAX, &w->ttl_ms},
        {"fenced", 0, 1, &w->fenced},
        {"stock", 1, RESERVATIONS_STOCK_MAX, &w->stock},
        {"usage", 0, 1, &w->usage},
        {"renews", 0, 1, &w->renews},
        {"writes", 0, 1, &w->writes},
        {"bundle", 1, RESERVATIONS_BUNDLE_MAX, &w->bundle},
    };
    const struct plain_words words = {
        reservations_actions, reservations_weights,
        ARRAY_LEN(reservations_weights), own, ARRAY_LEN(own)};

    w->plain.keys =
        MIN(24, RESERVATIONS_UNITS / MAX(json_get_int(params, "stock"), 1));
    w->plain.read_action = "read";
    w->fenced = w->stock = w->bundle = 1;
    if (plain_begin(&w->plain, &workload_reservations_ops, &words, params, seed,
                    client_count, err) < 0) {
        free(w);
        return NULL;
    }
    if (!w->renews)
        generator_mix_drop(&w->plain.mix, ACTION_RENEW);
    if (!w->writes)
        generator_mix_drop(&w->plain.mix, ACTION_WRITE);
    if (w->ttl_ms == 0 && w->renews) {
        error_set(err, ERROR_CONFIG,
                  "workload 'reservations': 'renew' needs a TTL; send {ttl_ms} "
                  "with 'reserve', or set the parameter 'ttl_ms'");
        free(w);
        return NULL;
    }
    reservations_limit(&w->plain.base, w->plain.keys);
    if (json_object_get(params, "ttl_ms") == NULL)
        w->plain.base.unset_params[0] = "ttl_ms";
    return &w->plain.base;
}

static json_t *
reservations_infer_params(const json_t *requests)
{
    bool fenced =
        requests_mention(json_object_get(requests, "release"), "holder") ||
        requests_mention(json_object_get(requests, "release"), "reservation") ||
        requests_mention(json_object_get(requests, "release"), "token");
    bool expires =
        requests_mention(json_object_get(requests, "reserve"), "ttl_ms");
    json_t *params = json_pack("{s:i}", "fenced", fenced);

    if (expires)
        json_object_set_new(params, "ttl_ms", json_integer(4000));
    if (json_object_get(requests, "release") == NULL)
        json_object_set_new(params, "keys",
                            json_integer(RESERVATIONS_FRESH_KEYS));
    if (json_object_get(requests, "usage") != NULL)
        json_object_set_new(params, "usage", json_integer(1));
    if (requests_mention(json_object_get(requests, "reserve"), "resources"))
        json_object_set_new(params, "bundle", json_integer(3));
    if (json_object_get(requests, "renew") != NULL)
        json_object_set_new(params, "renews", json_integer(1));
    if (json_object_get(requests, "write") != NULL)
        json_object_set_new(params, "writes", json_integer(1));
    return params;
}

static bool
reservations_sends(const struct reservations_workload *w, unsigned action)
{
    if (action == ACTION_READ && w->stock > 1)
        return false; /* it shows a single holder */
    return w->plain.mix.weights[action] > 0 &&
           !workload_omits(&w->plain.base, reservations_actions[action]);
}

static bool
reservations_need_clocks(const struct workload *base)
{
    const struct reservations_workload *w =
        (const struct reservations_workload *)base;

    return w->ttl_ms > 0 && !reservations_sends(w, ACTION_CONFIRM);
}

/* Returns how many resources clients may have asked for. */
static int64_t
reservations_in_play(const struct reservations_workload *w)
{
    return reservations_sends(w, ACTION_RELEASE) ? w->plain.keys
                                                 : w->supply.newest + 1;
}

/* Returns how many units of the resource clients believe they hold. */
static int64_t
reservations_count_held(const struct reservations_workload *w, int64_t resource)
{
    int64_t held = 0;

    for (size_t i = 0; i < w->count; i++) {
        const struct holding *h = &w->holdings[i];

        held += h->resource == resource && !h->overtaken &&
                h->state != HOLDING_ABANDONED;
    }
    return held;
}

/* Returns whether a run waits for reservations to expire. */
static bool
reservations_awaits_ttl(const struct reservations_workload *w)
{
    return w->fenced && w->ttl_ms > 0 &&
           w->ttl_ms <= RESERVATIONS_AWAITED_TTL_MS;
}

/* Repeating an indeterminate release could free the next holder of a reused id.
 * So it waits for the audit, or until there were more ids than units. */
static bool
reservations_defers(const struct reservations_workload *w,
                    const struct holding *h)
{
    return h->in_doubt && !w->auditing && w->grants.count > 0 &&
           (w->reuses_ids || w->grants.count <= w->plain.keys * w->stock);
}

/* ---- steps ---- */

static void
reservations_add_defaults(struct workload *base, struct arena *a,
                          struct operation *op)
{
    struct reservations_workload *w = (struct reservations_workload *)base;
    bool reserves = strcmp(op->function, "reserve") == 0;

    if ((reserves || strcmp(op->function, "renew") == 0) && w->ttl_ms > 0 &&
        fields_get(&op->args, "ttl_ms") == NULL)
        fields_set_int(a, &op->args, "ttl_ms", w->ttl_ms);
    if ((reserves || strcmp(op->function, "usage") == 0) && w->stock > 1 &&
        fields_get(&op->args, "stock") == NULL)
        fields_set_int(a, &op->args, "stock", w->stock);
}

static void
reservations_name_bundle(const struct reservations_workload *w,
                         int64_t resource, int64_t width, struct arena *a,
                         struct workload_step *ret)
{
    struct value items[RESERVATIONS_BUNDLE_MAX];

    fields_set_int(a, &ret->op.args, "resource", resource);
    for (int64_t i = 0; i < width; i++)
        items[i] = (struct value){.type = VALUE_INT, .integer = resource + i};
    if (w->bundle > 1)
        fields_set_list(a, &ret->op.args, "resources", items, (size_t)width);
}

static int64_t
reservations_width(const struct operation *op)
{
    const struct value *list = fields_get(&op->args, "resources");

    return list == NULL ? 1 : (int64_t)list->list.count;
}

/* The audit, and a supply for good, ask for one resource at a time. */
static void
reservations_reserve(struct reservations_workload *w, unsigned client,
                     int64_t resource, struct arena *a,
                     struct workload_step *ret)
{
    bool bundles = !w->auditing && w->retests[resource] == RETEST_NONE &&
                   reservations_sends(w, ACTION_RELEASE);

    plain_mutation(&w->plain, client, "reserve", ret);
    reservations_name_bundle(
        w, resource,
        bundles ? MIN(1 + (int64_t)(ret->op.id.hi % (uint64_t)w->bundle),
                      w->plain.keys - resource)
                : 1,
        a, ret);
    fields_set_int(a, &ret->op.args, "holder", plain_value(&w->plain, client));
    reservations_add_defaults(&w->plain.base, a, &ret->op);
}

/* Makes a later request of a reservation. */
static void
reservations_follow_up(struct reservations_workload *w, struct holding *h,
                       unsigned action, struct arena *a,
                       struct workload_step *ret)
{
    plain_mutation(&w->plain, h->client, reservations_actions[action], ret);
    ret->races = false; /* the wait could outlast the TTL */
    reservations_name_bundle(w, h->resource, h->width, a, ret);
    fields_set_int(a, &ret->op.args, "holder", h->holder);
    grant_carry_as(h->grant, "value", "reservation", a, &ret->op.args);
    grant_carry(h->grant, a, &ret->op.args);
    reservations_add_defaults(&w->plain.base, a, &ret->op);
    h->confirm_sent |= action == ACTION_CONFIRM;
    h->wrote |= action == ACTION_WRITE;
    if (action == ACTION_RENEW)
        h->renewed_ns = w->plain.base.now_ns;
    if (action == ACTION_RELEASE)
        h->release = ret->op.id;
}

/* Returns whether a stale holder of its resource has yet to write, or else
 * whether the current one has. */
static bool
reservations_awaits_write(const struct reservations_workload *w,
                          const struct holding *h)
{
    for (const struct holding *o = w->holdings; o < w->holdings + w->count; o++)
        if (o->resource == h->resource && o->overtaken != h->overtaken &&
            o->grant != NULL &&
            (o->overtaken || (!o->wrote && o->state != HOLDING_ABANDONED)))
            return true;
    return false;
}

/* Makes a renewal or a write, if one is drawn or due. */
static bool
reservations_use(struct reservations_workload *w, unsigned client,
                 unsigned drawn, struct arena *a, struct workload_step *ret)
{
    bool renews = reservations_sends(w, ACTION_RENEW);
    bool writes = reservations_sends(w, ACTION_WRITE);

    for (size_t i = 0; (renews || writes) && i < w->count; i++) {
        struct holding *h = &w->holdings[i];
        bool due =
            h->state == HOLDING_KEPT &&
            w->plain.base.now_ns - h->renewed_ns > w->ttl_ms * NS_PER_MS / 3;
        unsigned action;

        if (h->client != client || h->grant == NULL ||
            h->state == HOLDING_ABANDONED ||
            (h->overtaken ? w->reuses_ids : !id128_is_zero(h->release)))
            continue;
        if (renews &&
            (h->overtaken ? h->late == 0
                          : !h->confirm_sent && (due || drawn == ACTION_RENEW)))
            action = ACTION_RENEW;
        else if (writes &&
                 (h->overtaken
                      ? h->late < 2 && !reservations_awaits_write(w, h)
                      : drawn == ACTION_WRITE ||
                            (!h->wrote && reservations_awaits_write(w, h))))
            action = ACTION_WRITE;
        else
            continue;
        if (h->overtaken)
            h->late = action == ACTION_RENEW ? 1 : 2;
        reservations_follow_up(w, h, action, a, ret);
        return true;
    }
    return false;
}

static void
reservations_read(int64_t resource, struct arena *a, struct workload_step *ret)
{
    plain_read("read", a, ret);
    fields_set_int(a, &ret->op.args, "resource", resource);
}

static void
reservations_read_usage(struct reservations_workload *w, int64_t resource,
                        struct arena *a, struct workload_step *ret)
{
    plain_read("usage", a, ret);
    fields_set_int(a, &ret->op.args, "resource", resource);
    reservations_add_defaults(&w->plain.base, a, &ret->op);
}

static bool
reservations_reads_usage(struct reservations_workload *w, unsigned client,
                         unsigned action)
{
    return w->usage &&
           ((action == ACTION_READ && !reservations_sends(w, ACTION_READ)) ||
            rng_below(&w->plain.clients[client].rng,
                      RESERVATIONS_USAGE_SHARE) == 0);
}

/* A resource that fails may not exist, so it gets only the aimed reserves. */
static void
reservations_reserve_for_good(struct reservations_workload *w, unsigned client,
                              bool aimed, int64_t any, struct arena *a,
                              struct workload_step *ret)
{
    bool fresh = supply_advance(&w->supply, &w->plain.base) &&
                 (aimed || !w->supply.failed);

    if (supply_is_spare(&w->supply, any))
        any++;
    reservations_reserve(w, client, fresh ? w->supply.newest : any, a, ret);
    ret->races = fresh;
}

static bool
reservations_retest(struct reservations_workload *w, unsigned client,
                    struct arena *a, struct workload_step *ret)
{
    for (int64_t resource = 0; resource < w->plain.keys; resource++) {
        if (w->retests[resource] != RETEST_DUE)
            continue;
        w->retests[resource] = RETEST_SENT;
        reservations_reserve(w, client, resource, a, ret);
        ret->races = false;
        return true;
    }
    return false;
}

static bool
reservations_awaits_retest(const struct reservations_workload *w,
                           const struct holding *h)
{
    bool awaits = w->retests[h->resource] != RETEST_NONE;

    for (const struct holding *o = w->holdings; o < w->holdings + w->count; o++)
        awaits |= o->overtaken && o->resource == h->resource &&
                  !reservations_defers(w, o);
    return awaits && !h->overtaken;
}

/* In a burst, clients take and release the last unit of a stock, and keep the
 * others. So a release that counts twice leads to one holder too many. */
static void
reservations_race_for_unit(struct reservations_workload *w, unsigned client,
                           struct arena *a, struct workload_step *ret)
{
    int64_t resource = (int64_t)w->plain.base.burst_round /
                       RESERVATIONS_BURST_ROUNDS % w->plain.keys;
    int64_t held = 0;

    for (size_t i = 0; i < w->count; i++) {
        struct holding *h = &w->holdings[i];

        if (reservations_defers(w, h) || (h->released && !h->overtaken))
            continue;
        if ((h->overtaken || h->resource != resource || ++held >= w->stock) &&
            h->client == client) {
            reservations_follow_up(w, h, ACTION_RELEASE, a, ret);
            return;
        }
    }
    reservations_reserve(w, client, resource, a, ret);
}

static void
reservations_next(struct workload *base, unsigned client, struct arena *a,
                  struct workload_step *ret)
{
    struct reservations_workload *w = (struct reservations_workload *)base;
    unsigned action = plain_action(&w->plain, client), active = 0;
    bool aimed = rng_below(&w->plain.clients[client].rng, 2) == 0 ||
                 w->stock > 1 || base->burst_round > 0;
    int64_t any = plain_key(&w->plain, client) % reservations_in_play(w);
    struct holding *oldest = NULL;

    if (base->burst_round > 0 && w->stock > 1 &&
        reservations_sends(w, ACTION_RELEASE)) {
        reservations_race_for_unit(w, client, a, ret);
        return;
    }
    w->steps++;
    if (action != ACTION_READ && (reservations_retest(w, client, a, ret) ||
                                  reservations_use(w, client, action, a, ret)))
        return;
    if (action >= ACTION_RENEW)
        action = ACTION_RESERVE;
    for (size_t i = 0; i < w->count; i++) {
        struct holding *h = &w->holdings[i];

        if (h->state == HOLDING_KEPT && h->kept_until <= w->steps &&
            h->kept_until_ns <= base->now_ns)
            h->state = HOLDING_ACTIVE;
        if (w->stock > 1 && h->resource == w->contested && !w->sold_out &&
            action != ACTION_CONFIRM)
            continue;
        if (h->client == client && h->state == HOLDING_ACTIVE &&
            !reservations_defers(w, h) && !reservations_awaits_retest(w, h) &&
            active++ == 0)
            oldest = h;
    }
    if (reservations_reads_usage(w, client, action)) {
        reservations_read_usage(w, w->steps % 2 == 0 ? w->changed : any, a,
                                ret);
    } else if (action == ACTION_READ && reservations_sends(w, ACTION_READ)) {
        reservations_read(aimed ? w->changed : any, a, ret);
    } else if (action == ACTION_CONFIRM && oldest != NULL &&
               oldest->grant != NULL && !oldest->confirm_sent &&
               id128_is_zero(oldest->release)) {
        reservations_follow_up(w, oldest, ACTION_CONFIRM, a, ret);
    } else if (oldest != NULL && reservations_sends(w, ACTION_RELEASE) &&
               (action != ACTION_RESERVE ||
                active >= RESERVATIONS_ACTIVE_MAX)) {
        reservations_follow_up(w, oldest, ACTION_RELEASE, a, ret);
    } else if (!reservations_sends(w, ACTION_RELEASE)) {
        reservations_reserve_for_good(w, client, aimed, any, a, ret);
    } else {
        reservations_reserve(w, client, aimed ? w->contested : any, a, ret);
        ret->races = aimed;
    }
}

static bool
reservations_drain(struct workload *base, unsigned client, struct arena *a,
                   struct workload_step *ret)
{
    struct reservations_workload *w = (struct reservations_workload *)base;

    for (struct holding *h = w->holdings; h < w->holdings + w->count; h++) {
        if (h->client != client || h->released ||
            json_object_get(h->grant, "token") == NULL ||
            reservations_defers(w, h) || !reservations_sends(w, ACTION_RELEASE))
            continue;
        reservations_follow_up(w, h, ACTION_RELEASE, a, ret);
        return true;
    }
    return false;
}

static bool
reservations_sweep(struct workload *base, unsigned *cursor, struct arena *a,
                   struct workload_step *ret)
{
    struct reservations_workload *w = (struct reservations_workload *)base;
    int64_t count = reservations_in_play(w), at = (*cursor)++;
    int64_t reads = reservations_sends(w, ACTION_READ) ? count : 0;

    if (at < reads)
        reservations_read(at, a, ret);
    else if (w->usage && at - reads < count)
        reservations_read_usage(w, at - reads, a, ret);
    else
        return false;
    return true;
}

/* After a refusal, the audit goes on to the next resource, asks again, begins
 * another round, or gives up. */
static void
reservations_follow_refusal(struct reservations_workload *w,
                            struct workload_audit *audit)
{
    int64_t ttl_ns = w->ttl_ms * NS_PER_MS,
            full_ns = audit->recovery_ns + ttl_ns;

    w->refused = false;
    /* A clock that jumped back may have revived an expired reservation. */
    if (w->audited_units + w->doubts[w->audited] >= w->stock ||
        (audit->clocks_moved && ttl_ns > 0)) {
        w->audited++;
        w->audited_units = 0;
    } else if (w->round_ns > 0 && ttl_ns > 0 &&
               audit->now_ns - w->round_ns >
                   ttl_ns / RESERVATIONS_ROUND_PARTS) {
        audit->gives_up = w->rest_ns == full_ns;
        w->rest_ns =
            MIN(w->rest_ns * RESERVATIONS_REST_GROWTH ?: ttl_ns, full_ns);
        w->rest_due = true;
        w->rounds++;
        w->audited_units = 0;
    }
}

/* Releases all that need not expire, and then reserves each resource. It asks
 * for one unit more than a stock, which a short load may never have sold out.
 */
static bool
reservations_audit(struct workload *base, struct workload_audit *audit,
                   struct arena *a, struct workload_step *ret)
{
    struct reservations_workload *w = (struct reservations_workload *)base;

    if (!reservations_sends(w, ACTION_RELEASE)) {
        if (w->supply.spare == SPARE_FREE)
            reservations_reserve(w, audit->client, SUPPLY_SPARE, a, ret);
        return w->supply.spare == SPARE_FREE;
    }
    w->auditing = true;
    if (w->exhausted) {
        w->exhausted = false;
        reservations_reserve(w, audit->client, w->audited - 1, a, ret);
        return true;
    }
    if (w->refused)
        reservations_follow_refusal(w, audit);
    if (audit->gives_up)
        return false;
    /* Each unit takes two steps: its reserve and its release. A new round is
     * progress too. */
    audit->remaining =
        (int64_t)w->count +
        2 * ((w->plain.keys - w->audited - w->rounds) * w->stock -
             w->audited_units);
    if (reservations_awaits_ttl(w) || w->watches)
        audit->expiry_ns = w->ttl_ms * NS_PER_MS;
    if (reservations_retest(w, audit->client, a, ret))
        return true;
    for (size_t i = 0; i + (size_t)w->audited_units < w->count; i++) {
        struct holding *h = &w->holdings[i];

        if (h->state == HOLDING_ABANDONED && !audit->clocks_moved)
            continue;
        audit->client = h->client;
        reservations_follow_up(w, h, ACTION_RELEASE, a, ret);
        return true;
    }
    if (w->audited == w->plain.keys)
        return false;
    reservations_reserve(w, audit->client, w->audited, a, ret);
    if (w->rest_due)
        audit->rest_ns = w->rest_ns;
    w->rest_due = false;
    w->round_ns = w->audited_units == 0 ? 0 : w->round_ns ?: audit->now_ns;
    return true;
}

/* Without a release, the resources that no client has asked for come first. */
static bool
reservations_hold(struct workload *base, unsigned n, struct arena *a,
                  struct workload_step *ret)
{
    struct reservations_workload *w = (struct reservations_workload *)base;

    if (n >= w->plain.keys)
        return false;
    reservations_reserve(w, 0, (reservations_in_play(w) + n) % w->plain.keys, a,
                         ret);
    return true;
}

/* ---- results ---- */

/* Draws whether the reservation becomes kept or abandoned. Even a small pool
 * has room for 'least' of them. */
static bool
reservations_draw_idle(struct reservations_workload *w, struct holding *h,
                       enum holding_state state, int64_t least)
{
    struct rng *rng = &w->plain.clients[h->client].rng;
    int64_t units = w->plain.keys * (state == HOLDING_KEPT ? 1 : w->stock);
    int64_t others = 0, most = units / RESERVATIONS_IDLE_SHARE;

    for (size_t i = 0; i < w->count; i++)
        others += w->holdings[i].state == state;
    if (w->auditing || others >= MAX(most, least) ||
        rng_below(rng, RESERVATIONS_IDLE_SHARE) != 0)
        return false;
    h->state = state;
    h->kept_until = w->steps + rng_below(rng, RESERVATIONS_KEPT_STEPS);
    return true;
}

static void
reservations_forget(struct reservations_workload *w, struct holding *h)
{
    json_decref(h->grant);
    w->count--;
    memmove(h, h + 1, (size_t)(w->holdings + w->count - h) * sizeof(*h));
}

static bool
reservations_releases_again(const struct reservations_workload *w)
{
    return w->fenced && !reservations_awaits_ttl(w) && !w->reuses_ids &&
           reservations_sends(w, ACTION_RELEASE);
}

/* Ends the duplicate releases once two holders have got the same id. Without
 * ids, tokens count; each resource may have its own. */
static void
reservations_track_id(struct reservations_workload *w, const struct holding *h)
{
    const json_t *own = json_object_get(h->grant, "value");
    const json_t *id = own ?: json_object_get(h->grant, "token");
    uint64_t scope = own != NULL ? 0 : (uint64_t)h->resource;
    CLEANUP_FREE char *text = NULL;
    uint32_t *holder;

    if (id == NULL || !reservations_releases_again(w))
        return;
    text = json_dumps(id, JSON_ENCODE_ANY);
    holder = map_put(&w->grants,
                     (struct id128){scope, bytes_hash(text, strlen(text), 0)});
    w->reuses_ids = *holder != MAP_NONE && *holder != (uint32_t)h->holder;
    *holder = (uint32_t)h->holder;
    for (size_t i = w->count; w->reuses_ids && i-- > 0;)
        if (w->holdings[i].released)
            reservations_forget(w, &w->holdings[i]);
}

/* A small pool cannot spare a resource for so long. */
static void
reservations_watch(struct reservations_workload *w, struct holding *h)
{
    if (w->watches || w->auditing || !w->fenced ||
        w->ttl_ms > RESERVATIONS_WATCHED_TTL_MS ||
        w->plain.keys * w->stock < 2 * RESERVATIONS_IDLE_SHARE ||
        !reservations_sends(w, ACTION_RELEASE))
        return;
    w->watches = true;
    h->state = HOLDING_ABANDONED;
}

static void
reservations_record_grant(struct reservations_workload *w, struct holding *h,
                          const struct fields *result)
{
    bool sold_out;

    json_decref(h->grant);
    h->grant = fields_to_json(result);
    w->bare = fields_get(result, "value") == NULL &&
              fields_get(result, "token") == NULL;
    h->release = (struct id128){0, 0};
    h->overtaken = false;
    h->renewed_ns = w->plain.base.now_ns;
    sold_out = reservations_count_held(w, h->resource) >= w->stock;
    for (struct holding *o = w->holdings; o < w->holdings + w->count; o++) {
        if (!sold_out || o == h || o->resource != h->resource ||
            (w->stock > 1 && o->state != HOLDING_ABANDONED))
            continue;
        o->state = HOLDING_ACTIVE;
        o->overtaken = w->fenced && reservations_sends(w, ACTION_RELEASE);
    }
    if (w->auditing && h->resource == w->audited &&
        ++w->audited_units == w->stock) {
        w->exhausted = w->stock > 1;
        w->audited++;
        w->audited_units = 0;
    }
    if (w->ttl_ms == 0)
        reservations_draw_idle(w, h, HOLDING_KEPT, 0);
    else if (reservations_awaits_ttl(w))
        reservations_draw_idle(w, h, HOLDING_ABANDONED, 0);
    else
        reservations_watch(w, h);
}

/* Forgets the reservations that will get no further request. */
static void
reservations_forget_permanent(struct reservations_workload *w)
{
    if (reservations_sends(w, ACTION_RELEASE))
        return;
    for (size_t i = w->count; i-- > 0;) {
        struct holding *h = &w->holdings[i];

        if (h->confirm_sent || h->grant == NULL ||
            !reservations_sends(w, ACTION_CONFIRM))
            reservations_forget(w, h);
    }
}

/* Without fencing, a second release could end another client's reservation. */
static void
reservations_record_release(struct reservations_workload *w, struct holding *h,
                            const struct attempt_result *r)
{
    bool first = !h->released;

    h->in_doubt |= r->kind == EVENT_UNKNOWN;
    if (first &&
        (r->kind == EVENT_FAIL ? r->again
                               : r->kind == EVENT_UNKNOWN && w->fenced))
        return;
    if (h->overtaken && !w->reuses_ids && plain_accepted(r))
        w->retests[h->resource] = RETEST_DUE;
    for (int64_t i = 0; i < h->width; i++)
        w->doubts[h->resource + i] +=
            first && r->kind != EVENT_OK && h->grant != NULL;
    if (first && !h->overtaken && h->grant != NULL && plain_accepted(r) &&
        reservations_releases_again(w)) /* it blocks no resource */
        h->released = reservations_draw_idle(w, h, HOLDING_ABANDONED, 1);
    if (!first || !h->released)
        reservations_forget(w, h);
}

static void
reservations_track_doubt(struct reservations_workload *w,
                         const struct operation *op, bool open)
{
    unsigned *doubts = &w->doubts[fields_number(&op->args, "resource")];

    if (open == (map_get(&w->open, op->id) == 1))
        return;
    *map_put(&w->open, op->id) = open;
    for (int64_t i = 0; i < reservations_width(op); i++)
        doubts[i] += open ? 1u : -1u;
}

static void
reservations_record_renewal(struct reservations_workload *w, struct holding *h,
                            const struct attempt_result *r)
{
    if (r->kind != EVENT_OK || h->overtaken)
        return;
    if (!plain_accepted(r)) {
        h->state = h->state == HOLDING_KEPT ? HOLDING_ACTIVE : h->state;
        return;
    }
    grant_update(h->grant, &r->fields);
    if (h->state != HOLDING_ACTIVE || !reservations_awaits_ttl(w))
        return;
    if (reservations_draw_idle(w, h, HOLDING_KEPT, 0))
        h->kept_until_ns = w->plain.base.now_ns + 2 * w->ttl_ms * NS_PER_MS;
    else
        reservations_draw_idle(w, h, HOLDING_ABANDONED, 0);
}

/* Follows a reserve of the contested resource, before its grant is recorded. */
static void
reservations_move_contest(struct reservations_workload *w, unsigned client,
                          bool accepted)
{
    int64_t before = w->contested;

    w->sold_out = !accepted || reservations_count_held(w, before) >= w->stock;
    if (w->sold_out || w->stock == 1)
        w->contested = plain_key(&w->plain, client);
    w->sold_out &= w->contested == before;
}

static void
reservations_done(struct workload *base, unsigned client,
                  const struct operation *op, const struct attempt_result *r)
{
    struct reservations_workload *w = (struct reservations_workload *)base;
    int64_t resource = fields_number(&op->args, "resource");
    int64_t holder = fields_number(&op->args, "holder");
    bool accepted = plain_accepted(r), open = r->kind == EVENT_UNKNOWN;
    struct holding *h = NULL;

    if (!op->mutation)
        return;
    for (size_t i = 0; i < w->count; i++)
        if (w->holdings[i].holder == holder)
            h = &w->holdings[i];
    if (accepted && strcmp(op->function, "write") != 0)
        w->changed = resource;
    if (strcmp(op->function, "release") == 0) {
        if (h != NULL && id128_equal(h->release, op->id))
            reservations_record_release(w, h, r);
    } else if (strcmp(op->function, "confirm") == 0) {
        reservations_track_doubt(w, op, open && w->ttl_ms > 0);
        if (h != NULL && accepted)
            reservations_draw_idle(w, h, HOLDING_KEPT, 0);
    } else if (strcmp(op->function, "renew") == 0) {
        if (h != NULL)
            reservations_record_renewal(w, h, r);
    } else if (strcmp(op->function, "reserve") == 0) {
        reservations_track_doubt(
            w, op, open && (w->auditing || !reservations_awaits_ttl(w)));
        w->refused = w->auditing && !accepted && resource == w->audited;
        if (w->retests[resource] == RETEST_SENT)
            w->retests[resource] = RETEST_NONE;
        supply_record(&w->supply, resource, r);
        if (resource == w->contested)
            reservations_move_contest(w, client, accepted);
        if (h == NULL && (accepted || (open && w->fenced && w->bare))) {
            ARRAY_GROW(w->holdings, w->count, w->cap, 32);
            h = &w->holdings[w->count++];
            *h = (struct holding){.client = client,
                                  .resource = resource,
                                  .holder = holder,
                                  .width = reservations_width(op)};
        }
        if (accepted) {
            reservations_record_grant(w, h, &r->fields);
            reservations_track_id(w, h);
        }
    }
    reservations_forget_permanent(w);
}

static void
reservations_free(struct workload *base)
{
    struct reservations_workload *w = (struct reservations_workload *)base;

    for (size_t i = 0; i < w->count; i++)
        json_decref(w->holdings[i].grant);
    free(w->holdings);
    map_release(&w->open);
    map_release(&w->grants);
    free(w);
}

static const char *const reservations_checkers[] = {"double_allocation",
                                                    "stale_read", NULL};

const struct workload_ops workload_reservations_ops = {
    .name = "reservations",
    .description = "resources that clients reserve, confirm and release; no "
                   "double allocation",
    .capability = "reservations",
    .model = "reservations",
    .checkers = reservations_checkers,
    .yields_name = true,
    .infer_params = reservations_infer_params,
    .new_ = reservations_new,
    .needs_clocks = reservations_need_clocks,
    .limit_resources = reservations_limit,
    .setup = plain_no_setup,
    .next = reservations_next,
    .drain = reservations_drain,
    .done = reservations_done,
    .sweep = reservations_sweep,
    .audit = reservations_audit,
    .hold = reservations_hold,
    .add_defaults = reservations_add_defaults,
    .free = reservations_free,
};
