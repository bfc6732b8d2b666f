/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Registers that clients read, write, and compare and set, one for each key:
 * what every key-value store offers.  It asks nothing more of a system: no
 * operation ids that are remembered, no primary, no positions.
 *
 * Every value is written once, so that a read tells whose it is.  Most
 * comparisons are with the value seen last; the others are with an older one,
 * and must not hold.
 *
 * An overwrite hides a lost write, and after an outage every client has a write
 * waiting. So two thirds of the operations use a ring of cold keys. Writes go
 * to its oldest key, and the ring turns only when one is acknowledged. Reads
 * and comparisons prefer the newest keys, where stale reads and lost writes
 * show. Readers mostly ask for the key that changed last, since only one or two
 * of their reads reach a deposed leader before it steps down.
 *
 * Comparisons on so many keys seldom meet. So while one waits for its race, the
 * next mutation of another client becomes its rival, with the same expectation.
 * In most rounds of a burst, all mutations of a key are such rivals.
 *
 * The setup has only short values. So with large ones, the first client begins
 * by giving each frozen key one of the largest, which nothing replaces.
 */
#include "config.h"

#include <string.h>

#include "workloads/plain.h"

enum register_action {
    REGISTER_READ,
    REGISTER_WRITE,
    REGISTER_CAS,
    REGISTER_CAS_OLD,
    REGISTER_DELETE
};

static const char *const register_actions[] = {"read", "write", "cas",
                                               "cas_old", "delete"};
static const int register_weights[] = {45, 30, 18, 7, 3};

#define REGISTER_COLD_KEYS 16
#define REGISTER_LATEST_PERCENT 75
/* One round of a burst in so many keeps the usual mix. */
#define REGISTER_MIXED_ROUND 3
/* A value is one of the largest if it lacks less than this share of the size.
 */
#define REGISTER_LARGEST_SHARE 32
#define REGISTER_KEYS_MAX (4 * PLAIN_KEYS_MAX)

struct register_workload {
    struct plain plain;
    int64_t cold_keys, oldest; /* the ring follows the other keys */
    int64_t frozen_keys;       /* follow the ring, and are written once */
    int64_t enlarged;          /* of those, with a large value */
    int64_t deleted_keys;      /* come last, and are written and deleted once */
    int64_t latest;            /* the key of the last acknowledged change */
    struct {
        struct id128 id; /* zero: none */
        unsigned client;
        int64_t key;
    } racer; /* the comparison that has no rival yet */
    /* Last seen, and the one before. */
    int64_t seen[REGISTER_KEYS_MAX], before[REGISTER_KEYS_MAX];
};

static struct workload *
register_new(const json_t *params, uint64_t seed, unsigned client_count,
             struct error *err)
{
    struct register_workload *w = xcalloc(1, sizeof(*w));
    const struct generator_param own[] = {
        {"cold_keys", 0, PLAIN_KEYS_MAX, &w->cold_keys},
        {"frozen_keys", 0, PLAIN_KEYS_MAX, &w->frozen_keys},
        {"deleted_keys", 0, PLAIN_KEYS_MAX, &w->deleted_keys},
        PLAIN_VALUE_BYTES_PARAM(&w->plain),
    };
    const struct plain_words words = {register_actions, register_weights,
                                      ARRAY_LEN(register_weights), own,
                                      ARRAY_LEN(own)};

    w->plain.keys = 8;
    w->plain.read_action = "read";
    if (json_object_get(params, "keys") == NULL)
        w->cold_keys = REGISTER_COLD_KEYS;
    if (plain_begin(&w->plain, &workload_register_ops, &words, params, seed,
                    client_count, err) < 0) {
        free(w);
        return NULL;
    }
    w->plain.key_next += w->cold_keys + w->frozen_keys + w->deleted_keys;
    return &w->plain.base;
}

static int64_t
register_key(struct register_workload *w, unsigned client,
             enum register_action action)
{
    struct rng *rng = &w->plain.clients[client].rng;
    int64_t age = w->cold_keys - 1;

    if (w->plain.base.burst_round > 0)
        return plain_key(&w->plain, client);
    if (workload_role(&w->plain.base, client, w->plain.client_count) ==
            WORKLOAD_READER &&
        rng_below(rng, 100) < REGISTER_LATEST_PERCENT)
        return w->latest;
    if (w->cold_keys == 0 || rng_below(rng, 3) == 0)
        return plain_key(&w->plain, client);
    if ((int64_t)rng_below(rng, 100) < w->plain.hot_percent)
        return 0;
    if (action != REGISTER_WRITE && action != REGISTER_DELETE) {
        /* Each further write halves the chance, but for a uniform share. */
        age = rng_below(rng, 4) == 0
                  ? (int64_t)rng_below(rng, (uint64_t)w->cold_keys)
                  : __builtin_ctzll(rng_u64(rng) | 1ull << 63) % w->cold_keys;
    }
    return w->plain.keys + (w->oldest + w->cold_keys - 1 - age) % w->cold_keys;
}

static void
register_mutate(struct register_workload *w, unsigned client,
                enum register_action action, int64_t key, struct arena *a,
                struct workload_step *ret)
{
    plain_mutation(
        &w->plain, client,
        action == REGISTER_CAS_OLD ? "cas" : register_actions[action], ret);
    fields_set_int(a, &ret->op.args, "key", key);
    if (action == REGISTER_DELETE)
        return;
    if (action != REGISTER_WRITE)
        fields_set_int(a, &ret->op.args, "expected",
                       action == REGISTER_CAS ? w->seen[key] : w->before[key]);
    fields_set_int(a, &ret->op.args, "value", plain_value(&w->plain, client));
    /* The setup must succeed, so it takes the next short value. */
    if (plain_note_size(&w->plain, a, ret) && client == w->plain.client_count)
        register_mutate(w, client, action, key, a, ret);
}

static void
register_write(struct plain *p, unsigned client, int64_t key, int64_t number,
               struct arena *a, struct workload_step *ret)
{
    register_mutate((struct register_workload *)p, client, REGISTER_WRITE, key,
                    a, ret);
}

/* A first value for each key: comparisons have something to compare with. */
static bool
register_setup(struct workload *base, struct arena *a,
               struct workload_step *ret)
{
    struct register_workload *w = (struct register_workload *)base;
    bool deletes = w->plain.set_up >= w->plain.key_next;
    int64_t key = w->plain.set_up - (deletes ? w->deleted_keys : 0);

    if (key == w->plain.key_next ||
        (deletes && (!base->deletes || workload_omits(base, "delete"))))
        return false;
    w->plain.set_up++;
    register_mutate(w, w->plain.client_count,
                    deletes ? REGISTER_DELETE : REGISTER_WRITE, key, a, ret);
    return true;
}

static void
register_setup_again(struct workload *base)
{
    ((struct plain *)base)->set_up--;
}

static bool
register_enlarge(struct register_workload *w, struct arena *a,
                 struct workload_step *ret)
{
    int64_t max = w->plain.base.value_bytes;

    if (max == 0 || w->enlarged == w->frozen_keys || w->plain.base.probing ||
        w->plain.mix.weights[REGISTER_WRITE] == 0)
        return false;
    do
        register_mutate(w, 0, REGISTER_WRITE,
                        w->plain.keys + w->cold_keys + w->enlarged, a, ret);
    while (padding_size(&ret->op, max) < max - max / REGISTER_LARGEST_SHARE);
    w->enlarged++;
    return true;
}

static void
register_next(struct workload *base, unsigned client, struct arena *a,
              struct workload_step *ret)
{
    struct register_workload *w = (struct register_workload *)base;
    enum register_action action =
        (enum register_action)plain_action(&w->plain, client);
    int64_t key = register_key(w, client, action);

    if (client == 0 && register_enlarge(w, a, ret))
        return;
    if (action != REGISTER_READ && w->plain.mix.weights[REGISTER_CAS] > 0 &&
        base->burst_round % REGISTER_MIXED_ROUND != 0)
        action = REGISTER_CAS;
    if (action != REGISTER_READ && !id128_is_zero(w->racer.id) &&
        w->racer.client != client) {
        register_mutate(w, client, REGISTER_CAS, w->racer.key, a, ret);
        ret->races = true;
        w->racer.id = (struct id128){0, 0};
        return;
    }
    if (action != REGISTER_READ) {
        register_mutate(w, client, action, key, a, ret);
        if (action == REGISTER_CAS && ret->races) {
            w->racer.id = ret->op.id;
            w->racer.client = client;
            w->racer.key = key;
        }
        return;
    }
    plain_read_key(key, a, ret);
}

static void
register_done(struct workload *base, unsigned client,
              const struct operation *op, const struct attempt_result *r)
{
    struct register_workload *w = (struct register_workload *)base;
    const char *code = "ok";
    int64_t key, value;

    if (id128_equal(op->id, w->racer.id))
        w->racer.id = (struct id128){0, 0};
    if (r->kind != EVENT_OK || !fields_int(&op->args, "key", &key) ||
        key >= FILL_FIRST_KEY)
        return;
    if (op->mutation && plain_accepted(r))
        w->latest = key;
    if (key == w->plain.keys + w->oldest && w->cold_keys > 0 && op->mutation &&
        strcmp(op->function, "cas") != 0)
        w->oldest = (w->oldest + 1) % w->cold_keys;
    fields_string(&r->fields, "code", &code);
    if (!fields_int(&r->fields, "value", &value) &&
        (strcmp(code, "ok") != 0 || !fields_int(&op->args, "value", &value)))
        return;
    if (w->seen[key] == value)
        return;
    w->before[key] = w->seen[key];
    w->seen[key] = value;
}

static const struct fill_ops register_fill = {
    .objects_per_key = 1, .write = register_write, .read = plain_read_key};

static const char *const register_checkers[] = {"linearizable", NULL};

const struct workload_ops workload_register_ops = {
    .name = "register",
    .description = "reads, writes and compare-and-sets on one register for "
                   "each key; every value is unique",
    .capability = "register",
    .model = "cas-register",
    .key_read = "read",
    .fill = &register_fill,
    .checkers = register_checkers,
    .new_ = register_new,
    .setup = register_setup,
    .setup_again = register_setup_again,
    .next = register_next,
    .done = register_done,
    .sweep = plain_sweep_read,
    .free = plain_free,
};
