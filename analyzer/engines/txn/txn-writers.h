/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Who wrote each value of a register in the whole history.  In a part of it a
 * read proves something only if all writers that it may have seen are there.
 *
 * Threads: one.
 */
#ifndef ORDEAL_ANALYZER_ENGINES_TXN_TXN_WRITERS_H
#define ORDEAL_ANALYZER_ENGINES_TXN_TXN_WRITERS_H

#include "analyzer/engines/txn/txn-case.h"
#include "base/map.h"

struct txn_writers {
    struct map last; /* by key and value: a place in 'all' */
    struct txn_writer {
        uint32_t call,
            before; /* the one of that value before it, or MAP_NONE */
    } * all;
    bool by_time; /* real time may rule writers out */
};

/* 'w' comes zeroed.  What failed is no writer. */
void txn_writers_init(struct txn_writers *w, const struct txn_case *whole);
void txn_writers_release(struct txn_writers *w);

/* Whether the read at the cursor may have seen a writer that 'part' lacks. */
bool txn_writers_lack(const struct txn_writers *w, const struct txn_case *part,
                      const struct txn_cursor *read);

#endif
