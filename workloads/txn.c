/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Transactions over a few keys.  Those of "append" append numbers to lists and
 * read lists, those of "rw" write and read registers.  The numbers written to a
 * key are 1, 2, ... in the order in which they are sent, so that each read
 * shows which transactions made what it sees.
 *
 * The parameter "level" is the isolation that they are judged at: a store that
 * claims snapshot isolation is not accused of write skew.
 */
#include "config.h"

#include <stdio.h>

#include "workloads/plain.h"

#define TXN_OPERATIONS_MAX 16

struct txn_workload {
    struct plain plain;
    const char *write; /* the name of the micro-operation */
    int64_t operations_max;
    char level[64];
};

enum txn_action { TXN_MIXED, TXN_READS };
static const char *const txn_actions[] = {"mixed", "reads"};
static const int txn_weights[] = {80, 20};

/* Takes "level" out of the parameters; the driver knows which exist. */
static void
txn_take_level(struct txn_workload *w, json_t *params)
{
    const json_t *level = json_object_get(params, "level");

    if (level == NULL)
        return;
    snprintf(w->level, sizeof(w->level), "%s",
             json_is_string(level) ? json_string_value(level) : "?");
    w->plain.base.level = w->level;
    json_object_del(params, "level");
}

static struct workload *
txn_new(const struct workload_ops *ops, const char *write, const json_t *params,
        uint64_t seed, unsigned client_count, struct error *err)
{
    struct txn_workload *w = xcalloc(1, sizeof(*w));
    const struct generator_param own[] = {
        {"operations_max", 1, TXN_OPERATIONS_MAX, &w->operations_max},
    };
    const struct plain_words words = {
        txn_actions, txn_weights, ARRAY_LEN(txn_weights), own, ARRAY_LEN(own)};
    json_auto_t *rest = json_copy((json_t *)params);

    w->write = write;
    w->plain.keys = 4;
    w->plain.read_action = "reads";
    w->plain.key_writes = 32;
    w->operations_max = 4;
    txn_take_level(w, rest);
    if (plain_begin(&w->plain, ops, &words, rest, seed, client_count, err) == 0)
        return &w->plain.base;
    free(w);
    return NULL;
}

static struct workload *
txn_new_append(const json_t *params, uint64_t seed, unsigned client_count,
               struct error *err)
{
    return txn_new(&workload_append_ops, "append", params, seed, client_count,
                   err);
}

static struct workload *
txn_new_rw(const json_t *params, uint64_t seed, unsigned client_count,
           struct error *err)
{
    return txn_new(&workload_rw_ops, "w", params, seed, client_count, err);
}

static void
txn_next(struct workload *base, unsigned client, struct arena *a,
         struct workload_step *ret)
{
    struct txn_workload *w = (struct txn_workload *)base;
    struct rng *rng = &w->plain.clients[client].rng;
    bool mixed = plain_action(&w->plain, client) == TXN_MIXED;
    size_t count = 1 + rng_below(rng, (uint64_t)w->operations_max);
    struct value *items = arena_alloc(a, count * sizeof(*items));
    bool writes = false;

    plain_mutation(&w->plain, client, "txn", ret);
    for (size_t i = 0; i < count; i++) {
        int64_t key, number = 0;

        if (mixed && rng_below(rng, 2) == 0)
            key = plain_key_to_write(&w->plain, client, &number);
        else
            key = plain_key(&w->plain, client);
        items[i] = plain_micro_operation(a, w->write, key, number);
        writes |= number != 0;
    }
    if (!writes)
        plain_read("txn", a, ret);
    fields_set_list(a, &ret->op.args, "value", items, count);
}

static void
txn_write(struct plain *p, unsigned client, int64_t key, int64_t number,
          struct arena *a, struct workload_step *ret)
{
    struct value one = plain_micro_operation(
        a, ((struct txn_workload *)p)->write, key, number);

    plain_mutation(p, client, "txn", ret);
    fields_set_list(a, &ret->op.args, "value", &one, 1);
}

static void
txn_read(int64_t key, struct arena *a, struct workload_step *ret)
{
    struct value one = plain_micro_operation(a, "r", key, 0);

    plain_read("txn", a, ret);
    fields_set_list(a, &ret->op.args, "value", &one, 1);
}

static bool
txn_sweep(struct workload *base, unsigned *cursor, struct arena *a,
          struct workload_step *ret)
{
    struct txn_workload *w = (struct txn_workload *)base;
    int64_t key;

    if (!plain_sweep_key(&w->plain, cursor, &key))
        return false;
    txn_read(key, a, ret);
    return true;
}

static const struct fill_ops txn_fill = {
    .objects_per_key = 1, .write = txn_write, .read = txn_read};

static const char *const txn_append_checkers[] = {"list-append", NULL};

const struct workload_ops workload_append_ops = {
    .name = "append",
    .description = "transactions that append to lists and read them",
    .capability = "append",
    .model = "list-append",
    .transactions = true,
    .fill = &txn_fill,
    .checkers = txn_append_checkers,
    .new_ = txn_new_append,
    .setup = plain_no_setup,
    .next = txn_next,
    .done = plain_done,
    .sweep = txn_sweep,
    .free = plain_free,
};

static const char *const txn_rw_checkers[] = {"rw-register", NULL};

const struct workload_ops workload_rw_ops = {
    .name = "rw",
    .description = "transactions that write registers and read them",
    .capability = "rw",
    .model = "rw-register",
    .transactions = true,
    .fill = &txn_fill,
    .checkers = txn_rw_checkers,
    .new_ = txn_new_rw,
    .setup = plain_no_setup,
    .next = txn_next,
    .done = plain_done,
    .sweep = txn_sweep,
    .free = plain_free,
};
