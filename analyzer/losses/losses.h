/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lost writes. A read that misses a write looks the same whether the write
 * comes back or not. A loss that lasts is therefore a finding of its own, which
 * a known stale read does not excuse. Only a checker proves the violation.
 *
 * Threads: searches are independent of each other.
 */
#ifndef ORDEAL_ANALYZER_LOSSES_LOSSES_H
#define ORDEAL_ANALYZER_LOSSES_LOSSES_H

#include "analyzer/anomaly.h"
#include "analyzer/losses/fault-spans.h"
#include "analyzer/result.h"
#include "base/map.h"

#define LOSSES_DOUBTFUL "stale read or lost write"

struct loss_search {
    const char *history;
    const struct recall *recall;
    struct fault_spans faults;
    struct arena *arena; /* for the texts */
    /* The events of a stale read's witness, or NULL. If no loss lasts, the
     * writes that this read missed are returned as doubtful. */
    const struct map *stale_read;
    /* Only linearizable reads miss an element; an empty dequeue is one. */
    bool strict;
    /* If no loss lasts, the writes that may have been lost at a fault and
     * overwritten are returned as doubtful. */
    bool overwritten;
};

/* Attempts are indexes into the recall, or MAP_NONE. */
struct loss {
    uint32_t write, seen, missed;
    uint32_t rival;   /* a concurrent append to the key that survived */
    const char *what; /* "the add of 7 to key 0" */
    const char *rival_what;
    const char *symptom; /* of 'missed': "served the first read without it" */
};

struct losses {
    struct loss *items;
    size_t count, cap;
    bool exact;    /* false: more may be lost */
    bool doubtful; /* the witness's read may be only stale */
    bool observed; /* the writes were read, but never acknowledged */
    bool summed;   /* a number lacks them, so 'write' is only a candidate */
    bool unproven; /* the model may allow that they are missing */
    enum anomaly anomaly; /* FOUND_LOST, or a wrong sum whose cause is open */
};

/* Finds the losses in any model that has accesses. The caller frees
 * ret->items. */
void losses_by_value(const struct loss_search *q, struct losses *ret);

/* Returns the attempt that proves the write: itself, or its last read. */
const struct recall_attempt *losses_voucher(const struct recall *r,
                                            const struct losses *all,
                                            const struct loss *l);

/* Returns a sentence that names the write and the read that missed it. */
const char *losses_witness(const struct recall *r, struct arena *arena,
                           const struct losses *all, const struct loss *l);

/* Returns the first of the losses as a finding of the checker that proved the
 * violation. */
struct result_finding *losses_finding(const struct recall *r,
                                      struct arena *arena,
                                      const struct losses *all,
                                      const char *checker);

/* Returns that finding for a run's history. If no loss lasts, it returns that
 * of a stale read which may be a lost write, or NULL. */
struct result_finding *losses_find(const char *history, int64_t zero_ns,
                                   const char *checker);

/* For a set, list or queue whose reads are linearizable: returns the time of
 * the first response that lacks a lost element, or INT64_MAX. */
int64_t losses_first_shown_ns(const char *history, int64_t zero_ns);

#endif
