/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Texts by key that are put, appended to and read.  The pieces of a key are
 * "x1", "x2", ..., so that a read shows each write since the last put: one that
 * was executed twice, too, which a register would hide.
 */
#include "config.h"

#include <inttypes.h>

#include "workloads/plain.h"

enum kv_action { KV_GET, KV_PUT, KV_APPEND, KV_DELETE };
static const char *const kv_actions[] = {"get", "put", "append", "delete"};
static const int kv_weights[] = {45, 10, 45, 3};

struct kv_workload {
    struct plain plain;
    int64_t
        deleted_keys; /* follow the first keys, and only setup writes them */
};

static struct workload *
kv_new(const json_t *params, uint64_t seed, unsigned client_count,
       struct error *err)
{
    struct kv_workload *w = xcalloc(1, sizeof(*w));
    const struct generator_param own[] = {
        {"deleted_keys", 0, PLAIN_KEYS_MAX, &w->deleted_keys},
        PLAIN_VALUE_BYTES_PARAM(&w->plain),
    };
    const struct plain_words words = {
        kv_actions, kv_weights, ARRAY_LEN(kv_weights), own, ARRAY_LEN(own)};
    struct plain *p = &w->plain;

    p->keys = 4;
    p->read_action = "get";
    p->key_writes = 64;
    if (plain_begin(p, &workload_kv_ops, &words, params, seed, client_count,
                    err) < 0) {
        free(w);
        return NULL;
    }
    p->key_next += w->deleted_keys;
    return &p->base;
}

static void
kv_write(struct plain *p, unsigned client, int64_t key, int64_t number,
         struct arena *a, struct workload_step *ret)
{
    plain_mutation(p, client,
                   workload_omits(&p->base, "put") ? "append" : "put", ret);
    fields_set_int(a, &ret->op.args, "key", key);
    fields_set_string(a, &ret->op.args, "value",
                      arena_printf(a, "x%" PRId64, plain_value(p, client)));
    plain_note_size(p, a, ret);
}

static bool
kv_setup(struct workload *base, struct arena *a, struct workload_step *ret)
{
    struct kv_workload *w = (struct kv_workload *)base;
    struct plain *p = &w->plain;
    enum kv_action action = p->set_up % 2 == 0 ? KV_PUT : KV_DELETE;

    if (p->set_up == 2 * w->deleted_keys || !base->deletes ||
        workload_omits(base, "delete"))
        return false;
    if (action == KV_PUT && workload_omits(base, "put"))
        action = KV_APPEND;
    plain_mutation(p, p->client_count, kv_actions[action], ret);
    fields_set_int(a, &ret->op.args, "key",
                   p->first_key + p->keys + p->set_up++ / 2);
    if (action != KV_DELETE)
        fields_set_string(a, &ret->op.args, "value", "x1");
    return true;
}

static void
kv_get(int64_t key, struct arena *a, struct workload_step *ret)
{
    plain_read("get", a, ret);
    fields_set_int(a, &ret->op.args, "key", key);
}

static void
kv_next(struct workload *base, unsigned client, struct arena *a,
        struct workload_step *ret)
{
    struct plain *p = (struct plain *)base;
    unsigned action = plain_action(p, client);
    int64_t number;

    if (action == KV_GET) {
        kv_get(plain_key(p, client), a, ret);
        return;
    }
    plain_mutation(p, client, kv_actions[action], ret);
    fields_set_int(a, &ret->op.args, "key",
                   plain_key_to_write(p, client, &number));
    if (action != KV_DELETE)
        fields_set_string(a, &ret->op.args, "value",
                          arena_printf(a, "x%" PRId64, number));
    plain_note_size(p, a, ret);
}

static bool
kv_sweep(struct workload *base, unsigned *cursor, struct arena *a,
         struct workload_step *ret)
{
    int64_t key;

    if (!plain_sweep_key((struct plain *)base, cursor, &key))
        return false;
    kv_get(key, a, ret);
    return true;
}

static const struct fill_ops kv_fill = {
    .objects_per_key = 1, .write = kv_write, .read = kv_get};

static const char *const kv_checkers[] = {"linearizable", NULL};

const struct workload_ops workload_kv_ops = {
    .name = "kv",
    .description = "put, append and get on strings by key",
    .capability = "kv",
    .model = "kv",
    .key_read = "get",
    .fill = &kv_fill,
    .checkers = kv_checkers,
    .new_ = kv_new,
    .setup = kv_setup,
    .next = kv_next,
    .done = plain_done,
    .sweep = kv_sweep,
    .free = plain_free,
};
