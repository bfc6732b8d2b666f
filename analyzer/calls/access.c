/* SPDX-License-Identifier: Apache-2.0 */
/* The decoders of accesses. functions.h says what their columns hold. */
#include "config.h"

#include <assert.h>

#include "analyzer/calls/access.h"
#include "analyzer/calls/functions.h"
#include "analyzer/calls/txn.h"

static struct access
access_new(enum access_kind kind, enum shape shape, uint32_t key,
           uint32_t value)
{
    return (struct access){.kind = kind,
                           .shape = shape,
                           .key = key,
                           .value = value,
                           .found = kind == ACCESS_READ ? value : VALUE_ABSENT};
}

/* For an addition of 'a', or a read of the call's list. */
static struct access
access_with_list(const struct calls *c, uint32_t call, bool adds,
                 enum shape shape)
{
    struct access a = access_new(adds ? ACCESS_ADD : ACCESS_READ, shape,
                                 c->key[call], c->a[call]);

    a.elements = call_list(c, call);
    a.count = call_list_count(c, call);
    return a;
}

struct access
access_first(const struct calls *c, uint32_t call)
{
    struct access a = {0};

    if (!access_next(c, call, &(uint32_t){0}, &a))
        return (struct access){0};
    return a;
}

enum shape
access_shape(const struct calls *c)
{
    enum shape shape = SHAPE_NONE;

    for (uint32_t i = 0; shape == SHAPE_NONE && i < c->count; i++)
        shape = access_first(c, i).shape;
    return shape;
}

/* ---- registers ---- */

bool
access_register(const struct calls *c, uint32_t call, uint32_t *at,
                struct access *ret)
{
    if ((*at)++ > 0)
        return false;
    *ret = access_new(ACCESS_REFUSED, SHAPE_REGISTER, c->key[call], c->a[call]);
    if (c->function[call] == REGISTER_WRITE) {
        ret->kind = ACCESS_WRITE;
    } else if (c->function[call] == REGISTER_APPEND) {
        ret->kind = ACCESS_ADD;
    } else if (c->function[call] == REGISTER_CAS && c->result[call] != 0) {
        ret->kind = ACCESS_WRITE;
        ret->value = c->b[call];
        ret->found = c->a[call];
    } else if (c->function[call] == REGISTER_READ) {
        ret->found = c->result[call];
        if (c->b[call] == VALUE_ABSENT)
            *ret =
                access_new(ACCESS_READ, SHAPE_REGISTER, ret->key, ret->found);
    }
    return true;
}

/* An empty text equals a missing key. */
static uint32_t
access_text(const struct calls *c, uint32_t value)
{
    size_t len;

    return value_to_text(c, value, &len) != NULL && len == 0 ? VALUE_NIL
                                                             : value;
}

bool
access_kv(const struct calls *c, uint32_t call, uint32_t *at,
          struct access *ret)
{
    if (!access_register(c, call, at, ret))
        return false;
    ret->value = access_text(c, ret->value);
    ret->found = access_text(c, ret->found);
    return ret->kind != ACCESS_ADD || ret->value != VALUE_NIL;
}

bool
access_versioned(const struct calls *c, uint32_t call, uint32_t *at,
                 struct access *ret)
{
    bool reads = c->function[call] == REGISTER_READ;

    *ret = access_new(reads ? ACCESS_READ : ACCESS_WRITE, SHAPE_REGISTER,
                      c->key[call], reads ? c->result[call] : c->a[call]);
    return (*at)++ == 0 && (reads || c->result[call] != 0);
}

/* ---- transactions ---- */

bool
access_registers(const struct calls *c, uint32_t call, uint32_t *at,
                 struct access *ret)
{
    struct txn_op op;

    if ((model_has_transactions(c->model) && c->function[call] == TXN_FAILED) ||
        !txn_next(c, call, at, &op))
        return false;
    if (op.kind == TXN_READ)
        *ret = access_new(op.known ? ACCESS_READ : ACCESS_OTHER, SHAPE_REGISTER,
                          op.key, op.count == 0 ? VALUE_NIL : op.elements[0]);
    else
        *ret = access_new(op.kind == TXN_APPEND ? ACCESS_ADD : ACCESS_WRITE,
                          SHAPE_REGISTER, op.key, op.value);
    ret->elements = op.elements;
    ret->count = op.count;
    return true;
}

bool
access_lists(const struct calls *c, uint32_t call, uint32_t *at,
             struct access *ret)
{
    if (!access_registers(c, call, at, ret))
        return false;
    ret->shape = SHAPE_LIST;
    return true;
}

/* ---- elements ---- */

bool
access_set(const struct calls *c, uint32_t call, uint32_t *at,
           struct access *ret)
{
    *ret = access_with_list(c, call, c->function[call] == SET_ADD, SHAPE_SET);
    if (c->function[call] == SET_REMOVE)
        ret->kind = ACCESS_REMOVE;
    return (*at)++ == 0 && c->function[call] != SET_CONTAINS;
}

bool
access_set_full(const struct calls *c, uint32_t call, uint32_t *at,
                struct access *ret)
{
    *ret =
        access_with_list(c, call, c->function[call] == SET_FULL_ADD, SHAPE_SET);
    return (*at)++ == 0;
}

/* Stacks and both kinds of queue number their functions alike. */
bool
access_queue(const struct calls *c, uint32_t call, uint32_t *at,
             struct access *ret)
{
    uint32_t i = (*at)++;

    *ret = access_new(ACCESS_READ, SHAPE_QUEUE, c->key[call], c->result[call]);
    if (c->function[call] == TOTAL_QUEUE_ENQUEUE)
        *ret = access_new(ACCESS_ADD, SHAPE_QUEUE, c->key[call], c->a[call]);
    if (c->function[call] != TOTAL_QUEUE_DRAIN)
        return i == 0;
    if (i < call_list_count(c, call))
        ret->value = call_list(c, call)[i];
    else
        ret->kind = ACCESS_END;
    return i <= call_list_count(c, call);
}

bool
access_is_dequeue(const struct calls *c, uint32_t call)
{
    return c->model->access == access_queue &&
           c->function[call] == QUEUE_DEQUEUE;
}

bool
access_log(const struct calls *c, uint32_t call, uint32_t *at,
           struct access *ret)
{
    static const enum access_kind kinds[] = {[KAFKA_SENT] = ACCESS_ADD,
                                             [KAFKA_POLLED] = ACCESS_READ,
                                             [KAFKA_SEEK] = ACCESS_OTHER,
                                             [KAFKA_END] = ACCESS_END};
    const uint32_t *message;

    if (c->function[call] != KAFKA_TXN || *at >= call_list_count(c, call))
        return false;
    message = call_list(c, call) + *at;
    *at += KAFKA_MESSAGE_WORDS;
    *ret = access_new(kinds[message[0]], SHAPE_LOG, message[1], message[3]);
    ret->offset = message[2];
    return true;
}

bool
access_id(const struct calls *c, uint32_t call, uint32_t *at,
          struct access *ret)
{
    uint32_t i = (*at)++;
    bool batch = i < call_list_count(c, call);

    *ret = access_new(ACCESS_READ, SHAPE_IDS, c->key[call],
                      batch ? call_list(c, call)[i] : c->result[call]);
    return batch || i == 0;
}

/* ---- numbers ---- */

/* An addition that returns the sum is also a read. */
bool
access_counter(const struct calls *c, uint32_t call, uint32_t *at,
               struct access *ret)
{
    if (*at == 0 && c->result[call] != VALUE_ABSENT) {
        *at = 1;
        *ret =
            access_new(ACCESS_READ, SHAPE_SUM, c->key[call], c->result[call]);
        return true;
    }
    if (*at == 2 || c->function[call] == COUNTER_READ || c->a[call] == 0)
        return false;
    *at = 2;
    *ret = access_new(ACCESS_ADD, SHAPE_SUM, c->key[call], c->a[call]);
    return true;
}

/* Only a final read must have all additions. */
bool
access_pn_counter(const struct calls *c, uint32_t call, uint32_t *at,
                  struct access *ret)
{
    static_assert((int)COUNTER_READ == PN_COUNTER_READ, "one code for both");
    if (!access_counter(c, call, at, ret))
        return false;
    if (c->function[call] == PN_COUNTER_READ && c->b[call] != 1)
        ret->kind = ACCESS_LATE_READ;
    return true;
}

/* A read has all accounts, so they are one key. */
bool
access_bank(const struct calls *c, uint32_t call, uint32_t *at,
            struct access *ret)
{
    *ret = access_with_list(c, call, c->function[call] == BANK_TRANSFER,
                            SHAPE_ACCOUNTS);
    ret->value = VALUE_ABSENT;
    if (ret->kind == ACCESS_ADD && ret->count == 3 &&
        ret->elements[0] == ret->elements[1])
        ret->kind = ACCESS_OTHER;
    return (*at)++ == 0;
}

/* Each pair of the list is a read, and in an increment also an addition. */
bool
access_monotonic(const struct calls *c, uint32_t call, uint32_t *at,
                 struct access *ret)
{
    uint32_t i = (*at)++;
    uint8_t f = c->function[call];

    if (f == MONOTONIC_ADD || f == MONOTONIC_SCAN) {
        *ret = access_with_list(c, call, f == MONOTONIC_ADD, SHAPE_SET);
        return i == 0;
    }
    if ((i | 1) >= call_list_count(c, call))
        return false;
    *ret = access_new(ACCESS_READ, SHAPE_MAXIMUM, call_list(c, call)[i & ~1u],
                      call_list(c, call)[i | 1]);
    if (i % 2 == 1)
        ret->kind = f == MONOTONIC_INCREMENT ? ACCESS_ADD : ACCESS_OTHER;
    return true;
}

static struct amount
amount_new(const struct calls *c, uint32_t key, uint32_t value, int sign)
{
    int64_t n = 0;
    bool usable =
        value_to_int(c, value, &n) && n >= INT32_MIN && n <= INT32_MAX;

    return (struct amount){key, usable ? sign * n : 0, usable};
}

bool
access_amount(const struct calls *c, const struct access *a, uint32_t index,
              struct amount *ret)
{
    const uint32_t *e = a->elements;
    bool accounts = a->shape == SHAPE_ACCOUNTS;

    if (a->shape == SHAPE_SUM && index == 0)
        *ret = amount_new(c, a->key, a->value, 1);
    else if (accounts && a->kind == ACCESS_READ && index < a->count / 2)
        *ret = amount_new(c, e[2 * index], e[2 * index + 1], 1);
    else if (accounts && a->kind == ACCESS_ADD && a->count == 3 && index < 2)
        *ret = amount_new(c, e[index], e[2], index == 0 ? -1 : 1);
    else
        return false;
    return true;
}
