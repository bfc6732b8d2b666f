/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Loads the ledgers of the next few parts on other threads. Hashing and parsing
 * them is more than half of a merge's work.
 *
 * Threads: one calls these.
 */
#ifndef ORDEAL_HARNESS_MERGE_READ_AHEAD_H
#define ORDEAL_HARNESS_MERGE_READ_AHEAD_H

#include <pthread.h>

#include "harness/suites/merge/merge-internal.h"

/* More loaders only wait for the thread that joins the ledgers. */
#define READ_AHEAD_PARTS 3

struct read_ahead {
    const struct merge *merge;
    size_t started, taken;
    struct ledger_loader {
        const struct merge_part *part;
        struct ledger ledger;
        struct digest digest;
        pthread_t thread;
        bool threaded;
    } loaders[READ_AHEAD_PARTS];
};

/* Hands over the next part's ledger, and returns the digest of its file. Set
 * only 'merge' before the first call, and call it once for every part. */
struct digest read_ahead_next(struct read_ahead *r, struct ledger *ret);

#endif
