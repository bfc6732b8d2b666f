/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lost appends. An acknowledged append is lost if the last read of its list
 * lacks it, but shows an append that began after the acknowledgement. A stale
 * read cannot explain that, and every level with real time forbids it.
 *
 * One lost append closes cycles of many types, and which ones depends on the
 * transactions around it. So it is reported by itself, and other anomalies are
 * looked for in the history without it.
 *
 * Threads: one.
 */
#ifndef ORDEAL_ANALYZER_ENGINES_TXN_TXN_LOST_H
#define ORDEAL_ANALYZER_ENGINES_TXN_TXN_LOST_H

#include "analyzer/engines/txn/txn-case.h"

struct txn_lost {
    struct map appends; /* by key and value */
    /* The first one, and its calls. */
    uint32_t key, value;
    uint32_t writer, later_writer, reader;
};

/* Returns whether there are any. *ret comes zeroed. */
bool txn_lost_find(const struct problem *p, struct budget *b,
                   struct txn_lost *ret);
void txn_lost_release(struct txn_lost *lost);

/* Returns a copy of c->lists in which no transaction appends or reads the lost
 * elements. The caller frees it. */
uint32_t *txn_lost_erase(const struct calls *c, const struct txn_lost *lost);

#endif
