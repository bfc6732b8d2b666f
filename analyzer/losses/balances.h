/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides whether transfers explain the balances of a read: all that were
 * acknowledged before it began, and some of those that are still unsettled.
 *
 *   bank_init -> (bank_advance -> bank_explains ...)* -> bank_release
 *
 * Threads: each search builds its own.
 */
#ifndef ORDEAL_ANALYZER_LOSSES_BALANCES_H
#define ORDEAL_ANALYZER_LOSSES_BALANCES_H

#include "analyzer/calls/access.h"
#include "analyzer/table/call-events.h"

/* Bounds the search for the transfers that explain one read. A read that needs
 * more steps passes. */
#define BANK_STEPS_MAX 500
#define BANK_WHY_MAX 200

struct transfer {
    uint32_t call;
    uint32_t from, to; /* accounts; 0 is the outside world */
    uint32_t invoke, complete;
    int64_t amount;
};

struct bank {
    const struct calls *calls;
    /* By call. A refused transfer moves nothing, but is indeterminate if it is
     * also unsure: another attempt with its id may have taken effect. */
    bool *refused, *unsure;
    struct map names;
    struct account *accounts;
    struct transfer *settled;   /* the newest is last */
    struct transfer *unsettled; /* in the order of invocation */
    uint32_t settled_count, unsettled_count;
    uint32_t open_count; /* of the unsettled transfers that never settle */
    uint32_t next_call, steps;
};

/* An outline has no ids, so with one the caller fills in b->unsure. */
void bank_init(struct bank *b, const struct calls *c, const struct table *t);
void bank_release(struct bank *b);

/* Moves on to a later read. False: an amount is out of range. */
bool bank_advance(struct bank *b, uint32_t read);

/* Returns whether the read is fresh; if not, 'why' has the cause. A wrong total
 * and a malformed balance are left to the model. */
bool bank_explains(struct bank *b, uint32_t read,
                   char why[static BANK_WHY_MAX]);

/* Counts a transfer as settled so many more times; -1 takes it back. */
void bank_settle(struct bank *b, const struct transfer *x, int times);

/* Returns whether the read would be fresh after that bank_settle(). */
bool bank_would_explain(struct bank *b, uint32_t read, const struct transfer *x,
                        int times);

#endif
