/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Transactions over lists or registers, and sets.
 *
 *   txn    reads all keys of the transaction at one revision, then writes in a
 *          request that holds only while none of them has changed since.  One
 *          without writes ends with the first
 *   add    a key of its own for each element; read: all of them at once
 *
 * A list is the text "1,2,3", a register a list of one.
 */
#include "config.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/json-get.h"
#include "systems/etcd/client.h"

/* Keys of one transaction, elements of one list: beyond, the answer is none of
 * ours. */
#define TXN_KEYS_MAX 64
#define TXN_LIST_MAX VALUE_LIST_MAX

struct txn_key {
    int64_t key;
    uint64_t revision; /* 0: it is not there */
    const struct value *items;
    size_t count;
    bool written;
};

struct txn {
    bool registers; /* else lists */
    struct txn_key keys[TXN_KEYS_MAX];
    size_t count;
};

/* ---- lists as texts ---- */

static bool
txn_parse_list(struct arena *a, const char *text, struct txn_key *ret)
{
    struct value *items = arena_alloc(a, TXN_LIST_MAX * sizeof(*items));
    const char *p = text;

    ret->items = items;
    ret->count = 0;
    while (p != NULL && *p != '\0') {
        char *end;

        if (ret->count == TXN_LIST_MAX)
            return false;
        items[ret->count++] =
            (struct value){.type = VALUE_INT, .integer = strtoll(p, &end, 10)};
        if (end == p || (*end != ',' && *end != '\0'))
            return false;
        p = *end == ',' ? end + 1 : end;
    }
    return true;
}

static json_t *
txn_print_list(const struct txn_key *k)
{
    CLEANUP(buf_release) struct buf text;

    buf_init(&text, HTTP_BODY_BYTES_MAX);
    for (size_t i = 0; i < k->count; i++)
        buf_printf(&text, "%s%" PRId64, i == 0 ? "" : ",", k->items[i].integer);
    return etcd_base64(buf_text(&text));
}

/* ---- transactions ---- */

/* [name, key, number]; false: it is something else. */
bool
etcd_micro_operation(const struct value *v, int64_t *ret_key,
                     int64_t *ret_number)
{
    const struct value *items = v->list.items;

    if (v->type != VALUE_LIST || v->list.count != 3 ||
        items[0].type != VALUE_STRING || items[1].type != VALUE_INT)
        return false;
    *ret_key = items[1].integer;
    *ret_number = strcmp(items[0].string.text, "r") == 0 ? 0 : items[2].integer;
    return true;
}

static json_t *
txn_name(const struct txn *t, int64_t key)
{
    return etcd_text(t->registers ? "t" : "a", key);
}

static struct txn_key *
txn_find(struct txn *t, int64_t key)
{
    size_t i = 0;

    while (i < t->count && t->keys[i].key != key)
        i++;
    if (i == TXN_KEYS_MAX)
        return NULL;
    if (i == t->count)
        t->keys[t->count++] = (struct txn_key){.key = key};
    return &t->keys[i];
}

/* All keys at one revision; 0: the call's result says why not. */
static uint64_t
txn_read_keys(struct etcd_call *c, struct txn *t)
{
    json_t *ranges = json_array(), *answer;
    json_auto_t *json = NULL;
    size_t i;

    for (i = 0; i < t->count; i++)
        json_array_append_new(ranges,
                              json_pack("{s:{s:o}}", "request_range", "key",
                                        txn_name(t, t->keys[i].key)));
    json = etcd_post(c, "/v3/kv/txn", json_pack("{s:o}", "success", ranges));
    json_array_foreach (json_object_get(json, "responses"), i, answer) {
        const json_t *kv =
            json_array_get(json_get_path(answer, "response_range", "kvs"), 0);

        if (i < t->count && kv != NULL) {
            const char *text =
                etcd_plain(c->arena, json_get_string(kv, "value"));

            t->keys[i].revision = etcd_number(kv, "mod_revision");
            if (text == NULL || !txn_parse_list(c->arena, text, &t->keys[i]))
                return 0;
        }
    }
    return json == NULL || json_array_size(
                               json_object_get(json, "responses")) != t->count
               ? 0
               : etcd_answered(json, c->ret);
}

/* What the transaction would have seen and made on the keys that were read. */
static void
txn_apply(struct txn *t, struct arena *a, const struct value *operations,
          struct value *ret)
{
    for (size_t i = 0; i < operations->list.count; i++) {
        const struct value *operation = &operations->list.items[i];
        struct value *own = arena_alloc(a, 3 * sizeof(*own)), *longer;
        int64_t key, number;
        struct txn_key *k;

        etcd_micro_operation(operation, &key, &number);
        k = txn_find(t, key);
        memcpy(own, operation->list.items, 3 * sizeof(*own));
        if (number == 0 && k->count == 1 && t->registers) {
            own[2] = k->items[0];
        } else if (number == 0 && k->count > 0) {
            own[2] =
                (struct value){.type = VALUE_LIST,
                               .list = {.items = k->items, .count = k->count}};
        } else if (number != 0) {
            k->count = t->registers ? 0 : k->count;
            longer = arena_alloc(a, (k->count + 1) * sizeof(*longer));
            if (k->count > 0)
                memcpy(longer, k->items, k->count * sizeof(*longer));
            longer[k->count++] =
                (struct value){.type = VALUE_INT, .integer = number};
            k->items = longer;
            k->written = true;
        }
        ret[i] = (struct value){.type = VALUE_LIST,
                                .list = {.items = own, .count = 3}};
    }
}

/* Writes if nothing that was read has changed. */
static void
txn_commit(struct etcd_call *c, const struct txn *t)
{
    json_t *compare = json_array(), *puts = json_array();

    for (size_t i = 0; i < t->count; i++) {
        const struct txn_key *k = &t->keys[i];

        json_array_append_new(compare,
                              etcd_unchanged(txn_name(t, k->key), k->revision));
        if (k->written)
            json_array_append_new(puts,
                                  json_pack("{s:{s:o, s:o}}", "request_put",
                                            "key", txn_name(t, k->key), "value",
                                            txn_print_list(k)));
    }
    etcd_commit(c, compare, puts);
}

static void
txn_invoke(struct etcd_call *c, const struct operation *op, bool registers)
{
    const struct value *operations = fields_get(&op->args, "value");
    struct txn t = {.registers = registers};
    struct value *answers;
    bool writes = false;
    uint64_t revision;

    for (size_t i = 0; i < operations->list.count; i++) {
        int64_t key, number;

        if (!etcd_micro_operation(&operations->list.items[i], &key, &number) ||
            txn_find(&t, key) == NULL) {
            *c->ret = (struct attempt_result){
                .kind = EVENT_FAIL, .error = "invalid_request", .redirect = -1};
            return;
        }
        writes |= number != 0;
    }
    revision = txn_read_keys(c, &t);
    if (revision == 0) {
        etcd_not_begun(c);
        return;
    }
    answers = arena_alloc(c->arena, operations->list.count * sizeof(*answers));
    txn_apply(&t, c->arena, operations, answers);
    if (writes)
        txn_commit(c, &t);
    else
        fields_set_int(c->arena, &c->ret->fields, "applied", (int64_t)revision);
    if (c->ret->kind == EVENT_OK)
        fields_set_list(c->arena, &c->ret->fields, "value", answers,
                        operations->list.count);
}

void
etcd_invoke_append(struct etcd_call *c, const struct operation *op)
{
    txn_invoke(c, op, false);
}

void
etcd_invoke_rw(struct etcd_call *c, const struct operation *op)
{
    txn_invoke(c, op, true);
}

/* ---- sets ---- */

static void
etcd_set_read(struct etcd_call *c, int64_t key)
{
    CLEANUP_FREE char *first = xasprintf("s%" PRId64 "/", key);
    CLEANUP_FREE char *end = xasprintf("s%" PRId64 "0", key); /* '/' + 1 */
    json_auto_t *json =
        etcd_post(c, "/v3/kv/range",
                  json_pack("{s:o, s:o}", "key", etcd_base64(first),
                            "range_end", etcd_base64(end)));
    const json_t *kvs = json_object_get(json, "kvs"), *kv;
    size_t count = json_array_size(kvs), i;
    struct value *items = arena_alloc(c->arena, (count + 1) * sizeof(*items));

    json_array_foreach ((json_t *)kvs, i, kv) {
        items[i].type = VALUE_INT;
        if (!etcd_decode(c->arena, json_get_string(kv, "value"),
                         &items[i].integer))
            return;
    }
    if (count <= VALUE_LIST_MAX && etcd_record(c, json, false))
        fields_set_list(c->arena, &c->ret->fields, "value", items, count);
}

void
etcd_invoke_set(struct etcd_call *c, const struct operation *op)
{
    CLEANUP_FREE char *element = NULL;
    int64_t key = 0, value = 0;

    fields_int(&op->args, "key", &key);
    if (strcmp(op->function, "read") == 0) {
        etcd_set_read(c, key);
        return;
    }
    fields_int(&op->args, "value", &value);
    element = xasprintf("s%" PRId64 "/%" PRId64, key, value);
    etcd_put(c, etcd_base64(element), value);
}
