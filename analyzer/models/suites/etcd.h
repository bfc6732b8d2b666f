/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The calls of the model etcd, for its decoder, its steps and its engine.
 *
 *   a        range, compact: the revision that it names; else the lease
 *   b        txn: 1 if a comparison failed; compact: an enum etcd_refusal
 *   result   the revision of the response; 0: not checked; ABSENT: no response
 *   list     range, txn: four arrays, each behind the number of its elements:
 *            comparisons, operations on success, operations on failure, and
 *            the results.  Each result is followed by its struct etcd_kv.
 */
#ifndef ORDEAL_ANALYZER_MODELS_ETCD_H
#define ORDEAL_ANALYZER_MODELS_ETCD_H

#include "analyzer/calls/decode.h"

enum {
    ETCD_RANGE,
    ETCD_TXN,
    ETCD_GRANT,
    ETCD_REVOKE,
    ETCD_COMPACT,
    ETCD_DEFRAGMENT
};
enum etcd_refusal { ETCD_ACCEPTED, ETCD_COMPACTED, ETCD_FUTURE };

struct etcd_compare {
    uint32_t key, revision;
    uint32_t version; /* 0: the revision is compared */
};

struct etcd_op {
    enum { ETCD_GET, ETCD_PUT, ETCD_DELETE } type;
    uint32_t key;
    uint32_t value, lease;          /* put; lease 0: none */
    uint32_t end, limit, keys_only; /* get; end NIL: the key alone */
};

struct etcd_result {
    uint32_t count, deleted, kv_count;
};

struct etcd_kv {
    uint32_t key, value, revision;
    uint32_t version; /* 0 in a response: it is not recorded */
};

#define ETCD_WORDS(type) ((uint32_t)(sizeof(type) / sizeof(uint32_t)))

/* The arrays of a call's list. */
struct etcd_txn {
    const struct etcd_compare *compares;
    const struct etcd_op *ops[2]; /* on success, on failure */
    const uint32_t *results;
    uint32_t compare_count, op_count[2], result_count;
};

static inline struct etcd_txn
etcd_txn_of(const struct calls *c, uint32_t call)
{
    const uint32_t *p = call_list(c, call);
    struct etcd_txn t = {.compare_count = *p++};

    t.compares = (const struct etcd_compare *)p;
    p += t.compare_count * ETCD_WORDS(struct etcd_compare);
    for (unsigned branch = 0; branch < 2; branch++) {
        t.op_count[branch] = *p++;
        t.ops[branch] = (const struct etcd_op *)p;
        p += t.op_count[branch] * ETCD_WORDS(struct etcd_op);
    }
    t.result_count = *p++;
    t.results = p;
    return t;
}

/* Returns the result at *at, and moves on. */
static inline const struct etcd_result *
etcd_next_result(const uint32_t **at)
{
    const struct etcd_result *r = (const struct etcd_result *)*at;

    *at += ETCD_WORDS(*r) + r->kv_count * ETCD_WORDS(struct etcd_kv);
    return r;
}

/* Compares the texts of two keys, byte by byte. */
bool etcd_key_is_less(const struct calls *c, uint32_t x, uint32_t y);

enum decoded etcd_report_decode(struct calls *c, const struct record *invoke,
                                const struct record *end, struct call *ret,
                                struct error *err);

#endif
