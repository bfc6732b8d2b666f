/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The bounds of each read of a counter or an account. A read has the changes
 * that ended before it began, and may have those that began before it ended.
 *
 * Threads: each search builds its own.
 */
#ifndef ORDEAL_ANALYZER_LOSSES_SUMS_H
#define ORDEAL_ANALYZER_LOSSES_SUMS_H

#include <sys/param.h>

#include "analyzer/calls/access.h"
#include "analyzer/table/call-events.h"

/* A change of one key, or a read of it. */
struct sum_entry {
    uint32_t key, call;
    uint32_t begin, end; /* events; TABLE_NONE: indeterminate */
    bool read;
    int64_t amount;
    int64_t low, high; /* of a read: what the changes allow */
    int64_t open;      /* the part of 'high' that is indeterminate */
};

struct sums {
    struct sum_entry *items; /* by key, then by 'begin' */
    uint32_t count, cap;
};

/* Leaves 'all' empty if the model has no sums, or their bounds are unknown. */
void sums_init(struct sums *all, const struct calls *c, const struct table *t);
void sums_release(struct sums *all);

/* Returns how many entries from this one on have its key. */
uint32_t sums_key_count(const struct sums *all, uint32_t from);

/* Returns how far a read is above its bounds, or if negative below them. */
static inline int64_t
sum_excess(const struct sum_entry *read)
{
    return read->amount - MAX(read->low, MIN(read->high, read->amount));
}

#endif
