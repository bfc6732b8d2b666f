/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Accesses: a model's calls as reads and writes of keys. A model names its
 * decoder in model_ops.access. The searches for lost writes, stale reads,
 * effects of retries and opportunities read accesses, and so serve all models
 * that have one.
 *
 *   for (uint32_t at = 0; access_next(c, call, &at, &a);) ...
 *
 * An open call has accesses too; its reads say nothing. Keys and values are
 * value numbers (calls.h).
 *
 * Threads: pure functions over immutable calls.
 */
#ifndef ORDEAL_ANALYZER_CALLS_ACCESS_H
#define ORDEAL_ANALYZER_CALLS_ACCESS_H

#include "analyzer/calls/model.h"

/* What a key holds. */
enum shape {
    SHAPE_NONE,
    SHAPE_REGISTER, /* one value; an addition appends a text to it */
    SHAPE_SET,      /* a read returns all 'elements' */
    SHAPE_LIST,     /* the same, in the order of their additions */
    SHAPE_QUEUE,    /* a read takes one element, or finds VALUE_NIL */
    SHAPE_LOG,      /* a read returns the element at 'offset' */
    SHAPE_SUM,      /* the sum of the additions */
    SHAPE_ACCOUNTS, /* several sums: access_amount() */
    SHAPE_MAXIMUM,  /* a number that only grows, to an addition's 'value' */
    SHAPE_IDS,      /* a read returns a new value */
};

enum access_kind {
    ACCESS_OTHER,
    ACCESS_READ,      /* it returned 'value', or 'elements' */
    ACCESS_LATE_READ, /* the same, but the model lets it lag */
    ACCESS_END,       /* the call has read a queue or a log to its end */
    ACCESS_WRITE,     /* it replaced the state by 'value' */
    ACCESS_ADD,       /* it added 'value' to the state */
    ACCESS_REMOVE,    /* it removed 'value' from a set */
    ACCESS_REFUSED,   /* a compare-and-set did not find 'value' */
};

struct access {
    enum access_kind kind;
    enum shape shape;
    uint32_t key, value;
    uint32_t found; /* in a register, by any kind of access; or VALUE_ABSENT */
    uint32_t offset;
    const uint32_t *elements;
    uint32_t count;
};

/* Gets the next access of a call; *at starts at 0. False: there is none. */
typedef bool access_decoder(const struct calls *c, uint32_t call, uint32_t *at,
                            struct access *ret);

access_decoder access_register, access_kv, access_versioned, access_registers,
    access_lists, access_set, access_set_full, access_counter,
    access_pn_counter, access_bank, access_monotonic, access_queue, access_log,
    access_id;

static inline bool
access_next(const struct calls *c, uint32_t call, uint32_t *at,
            struct access *ret)
{
    return c->model->access != NULL && c->model->access(c, call, at, ret);
}

/* Returns the call's first access; ACCESS_OTHER if it has none. */
struct access access_first(const struct calls *c, uint32_t call);

/* Returns the shape of the history's first access. */
enum shape access_shape(const struct calls *c);

/* Returns whether the call takes one element of a queue, as no drain does. */
bool access_is_dequeue(const struct calls *c, uint32_t call);

/* What an access adds to one sum, or reads of it. */
struct amount {
    uint32_t key; /* of accounts, VALUE_NIL is the outside world */
    int64_t number;
    bool usable; /* it is an integer of 32 bits, so no total overflows */
};

/* Gets the amount with this index. A transfer has its debit, then its credit.
 * False: there is none. */
bool access_amount(const struct calls *c, const struct access *a,
                   uint32_t index, struct amount *ret);

#endif
