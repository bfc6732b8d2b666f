/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Small stores made of etcd's keys, so that each workload has a system that
 * serves it:
 *
 *   generate  a put: its revision is the id
 *   enqueue   a put of a key of its own; dequeue: the oldest key is looked for,
 *             then deleted if it is still there; drain: all are deleted at once
 *   transfer  both accounts are read, then written if neither has changed
 *   add       so is the counter, and the text of put and append
 *   allocate  the first free slot is looked for, then put if it still is free
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "base/json-get.h"
#include "systems/etcd/client.h"

static json_t *
store_first(const json_t *json)
{
    return json_array_get(json_object_get(json, "kvs"), 0);
}

void
etcd_invoke_unique_ids(struct etcd_call *c, const struct operation *op)
{
    (void)op;
    etcd_put(c, etcd_base64("u"), 0);
    if (c->ret->kind == EVENT_OK)
        fields_set_int(c->arena, &c->ret->fields, "value",
                       (int64_t)c->ret->position.index);
}

/* A put of what was found to be last changed by 'revision'.  Takes the value.
 */
static bool
store_replace(struct etcd_call *c, const char *key, uint64_t revision,
              json_t *value)
{
    return etcd_commit(
        c, json_pack("[o]", etcd_unchanged(etcd_base64(key), revision)),
        json_pack("[{s:{s:o, s:o}}]", "request_put", "key", etcd_base64(key),
                  "value", value));
}

/* The key of an operation, as it was read. */
struct store_item {
    const char *name;
    const char *base64; /* NULL: it is not there */
    uint64_t revision;
};

static bool
store_read(struct etcd_call *c, const struct operation *op, const char *prefix,
           struct store_item *ret)
{
    json_auto_t *json = NULL;
    const char *value;
    int64_t key = 0;

    fields_int(&op->args, "key", &key);
    ret->name = arena_printf(c->arena, "%s%" PRId64, prefix, key);
    json = etcd_post(c, "/v3/kv/range",
                     json_pack("{s:o}", "key", etcd_base64(ret->name)));
    value = json_get_string(store_first(json), "value");
    ret->base64 = value == NULL ? NULL : arena_printf(c->arena, "%s", value);
    ret->revision = etcd_number(store_first(json), "mod_revision");
    return etcd_record(c, json, false);
}

void
etcd_invoke_counter(struct etcd_call *c, const struct operation *op)
{
    struct store_item item;
    int64_t amount = 0, value = 0;

    fields_int(&op->args, "value", &amount);
    if (!store_read(c, op, "c", &item) ||
        (item.base64 != NULL && !etcd_decode(c->arena, item.base64, &value)))
        etcd_not_begun(c);
    else if (op->mutation)
        store_replace(c, item.name, item.revision,
                      etcd_text("", value + amount));
    else
        fields_set_int(c->arena, &c->ret->fields, "value", value);
}

void
etcd_invoke_kv(struct etcd_call *c, const struct operation *op)
{
    const char *text = NULL, *piece = "";
    struct store_item item;

    if (strcmp(op->function, "delete") == 0) {
        etcd_delete(c, "x", op);
        return;
    }
    fields_string(&op->args, "value", &piece);
    if (store_read(c, op, "x", &item))
        text = item.base64 == NULL || strcmp(op->function, "put") == 0
                   ? ""
                   : etcd_plain(c->arena, item.base64);
    if (text == NULL)
        etcd_not_begun(c);
    else if (op->mutation)
        store_replace(c, item.name, item.revision,
                      etcd_base64(arena_printf(c->arena, "%s%s", text, piece)));
    else
        fields_set_string(c->arena, &c->ret->fields, "value", text);
}

/* ---- slots: a key each while somebody has it ---- */

#define STORE_SLOTS 64

static void
store_allocate(struct etcd_call *c)
{
    json_auto_t *json =
        etcd_post(c, "/v3/kv/range",
                  json_pack("{s:o, s:o}", "key", etcd_base64("s/"), "range_end",
                            etcd_base64("s0")));
    CLEANUP_FREE char *name = NULL;
    uint64_t taken = 0;
    int64_t slot;
    size_t i;
    json_t *kv;

    if (!etcd_record(c, json, false)) {
        etcd_not_begun(c);
        return;
    }
    json_array_foreach (json_object_get(json, "kvs"), i, kv) {
        if (etcd_decode(c->arena, json_get_string(kv, "value"), &slot) &&
            slot >= 0 && slot < STORE_SLOTS)
            taken |= UINT64_C(1) << slot;
    }
    for (slot = 0; slot < STORE_SLOTS && (taken >> slot & 1);)
        slot++;
    name = xasprintf("s/%" PRId64, slot);
    if (slot < STORE_SLOTS && store_replace(c, name, 0, etcd_text("", slot)))
        fields_set_int(c->arena, &c->ret->fields, "value", slot);
}

void
etcd_invoke_slots(struct etcd_call *c, const struct operation *op)
{
    CLEANUP_FREE char *name = NULL;
    json_auto_t *json = NULL;
    int64_t slot = 0;

    if (strcmp(op->function, "allocate") == 0) {
        store_allocate(c);
        return;
    }
    fields_int(&op->args, "value", &slot);
    name = xasprintf("s/%" PRId64, slot);
    json = etcd_post(c, "/v3/kv/deleterange",
                     json_pack("{s:o}", "key", etcd_base64(name)));
    etcd_record_delete(c, json);
}

/* ---- queues ---- */

/* The keys of a queue: from 'key' to 'range_end'. */
static json_t *
store_queue(int64_t queue)
{
    CLEANUP_FREE char *first = xasprintf("q%" PRId64 "/", queue);
    CLEANUP_FREE char *end = xasprintf("q%" PRId64 "0", queue); /* '/' + 1 */

    return json_pack("{s:o, s:o}", "key", etcd_base64(first), "range_end",
                     etcd_base64(end));
}

static void
store_dequeue(struct etcd_call *c, int64_t queue)
{
    json_t *body = store_queue(queue), *kv, *key, *compare, *removal;
    json_auto_t *json = NULL;
    int64_t value;

    json_object_set_new(body, "limit", json_string("1"));
    json_object_set_new(body, "sort_order", json_string("ASCEND"));
    json_object_set_new(body, "sort_target", json_string("CREATE"));
    json = etcd_post(c, "/v3/kv/range", body);
    if (!etcd_record(c, json, false)) {
        etcd_not_begun(c);
        return;
    }
    kv = store_first(json);
    if (kv == NULL)
        return; /* it was empty */
    if (!etcd_decode(c->arena, json_get_string(kv, "value"), &value)) {
        etcd_not_begun(c);
        return;
    }
    key = json_object_get(kv, "key");
    compare = json_pack("[o]", etcd_unchanged(json_incref(key),
                                              etcd_number(kv, "mod_revision")));
    removal = json_pack("[{s:{s:O}}]", "request_delete_range", "key", key);
    if (etcd_commit(c, compare, removal))
        fields_set_int(c->arena, &c->ret->fields, "value", value);
}

static void
store_drain(struct etcd_call *c, int64_t queue)
{
    json_t *body = store_queue(queue), *kv;
    json_auto_t *json = NULL;
    const json_t *gone;
    struct value *items;
    size_t i, count;

    json_object_set_new(body, "prev_kv", json_true());
    json = etcd_post(c, "/v3/kv/deleterange", body);
    gone = json_object_get(json, "prev_kvs");
    count = json_array_size(gone);
    if (json == NULL || count > VALUE_LIST_MAX)
        return;
    items = arena_alloc(c->arena, (count + 1) * sizeof(*items));
    json_array_foreach ((json_t *)gone, i, kv) {
        items[i].type = VALUE_INT;
        if (!etcd_decode(c->arena, json_get_string(kv, "value"),
                         &items[i].integer))
            return;
    }
    if (etcd_record_delete(c, json))
        fields_set_list(c->arena, &c->ret->fields, "value", items, count);
}

void
etcd_invoke_queue(struct etcd_call *c, const struct operation *op)
{
    CLEANUP_FREE char *key = NULL;
    int64_t queue = 0, value = 0;

    fields_int(&op->args, "key", &queue);
    fields_int(&op->args, "value", &value);
    key = xasprintf("q%" PRId64 "/%" PRId64, queue, value);
    if (strcmp(op->function, "enqueue") == 0)
        etcd_put(c, etcd_base64(key), value);
    else if (strcmp(op->function, "dequeue") == 0)
        store_dequeue(c, queue);
    else
        store_drain(c, queue);
}

/* ---- accounts ---- */

/* All of them at one revision, by key; NULL: the result says why not. */
static json_t *
store_accounts(struct etcd_call *c)
{
    json_t *json = etcd_post(c, "/v3/kv/range",
                             json_pack("{s:o, s:o}", "key", etcd_base64("b/"),
                                       "range_end", etcd_base64("b0")));

    if (etcd_record(c, json, false))
        return json;
    json_decref(json);
    return NULL;
}

/* [account, balance] of one key. */
static bool
store_account(struct arena *a, const json_t *kv, int64_t *ret_account,
              int64_t *ret_balance)
{
    const char *key = etcd_plain(a, json_get_string(kv, "key"));

    return key != NULL && sscanf(key, "b/%" SCNd64, ret_account) == 1 &&
           etcd_decode(a, json_get_string(kv, "value"), ret_balance);
}

static void
store_read_accounts(struct etcd_call *c)
{
    json_auto_t *json = store_accounts(c);
    const json_t *kvs = json_object_get(json, "kvs"), *kv;
    size_t count = json_array_size(kvs), i;
    struct value *pairs = arena_alloc(c->arena, (count + 1) * sizeof(*pairs));

    json_array_foreach ((json_t *)kvs, i, kv) {
        struct value *pair = arena_alloc(c->arena, 2 * sizeof(*pair));

        pair[0].type = pair[1].type = VALUE_INT;
        pairs[i] = (struct value){.type = VALUE_LIST,
                                  .list = {.items = pair, .count = 2}};
        if (!store_account(c->arena, kv, &pair[0].integer, &pair[1].integer)) {
            c->ret->kind = EVENT_UNKNOWN;
            return;
        }
    }
    if (json != NULL)
        fields_set_list(c->arena, &c->ret->fields, "value", pairs, count);
}

/* One side of a transfer, added to what holds and what is done. */
static bool
store_move(struct etcd_call *c, const json_t *accounts, int64_t account,
           int64_t amount, json_t *compare, json_t *puts)
{
    CLEANUP_FREE char *name = xasprintf("b/%" PRId64, account);
    const json_t *kv, *found = NULL;
    int64_t balance = 0, each, has;
    size_t i;

    json_array_foreach (json_object_get(accounts, "kvs"), i, kv) {
        if (store_account(c->arena, kv, &each, &has) && each == account) {
            found = kv;
            balance = has;
        }
    }
    json_array_append_new(
        compare,
        etcd_unchanged(etcd_base64(name), etcd_number(found, "mod_revision")));
    json_array_append_new(puts, json_pack("{s:{s:o, s:o}}", "request_put",
                                          "key", etcd_base64(name), "value",
                                          etcd_text("", balance + amount)));
    return balance + amount >= 0;
}

static void
store_transfer(struct etcd_call *c, const struct operation *op)
{
    json_auto_t *accounts = store_accounts(c);
    json_t *compare, *puts;
    int64_t from = -1, to = 0, amount = 0;
    bool covered = true;

    if (accounts == NULL) {
        etcd_not_begun(c);
        return;
    }
    fields_int(&op->args, "from", &from); /* or it comes from nowhere */
    fields_int(&op->args, "to", &to);
    fields_int(&op->args, "amount", &amount);
    compare = json_array();
    puts = json_array();
    if (from == to)
        amount = 0;
    else if (from >= 0)
        covered = store_move(c, accounts, from, -amount, compare, puts);
    store_move(c, accounts, to, amount, compare, puts);
    if (covered) {
        etcd_commit(c, compare, puts);
        return;
    }
    json_decref(compare);
    json_decref(puts);
    *c->ret = (struct attempt_result){
        .kind = EVENT_FAIL, .error = "insufficient_funds", .redirect = -1};
}

void
etcd_invoke_bank(struct etcd_call *c, const struct operation *op)
{
    if (strcmp(op->function, "read") == 0)
        store_read_accounts(c);
    else
        store_transfer(c, op);
}
