/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs an engine of transactions several times for one decision: at other
 * levels (txn-run.c), and on parts of the history (txn-shrink.c).
 *
 * Threads: one.
 */
#ifndef ORDEAL_ANALYZER_ENGINES_TXN_TXN_RUN_H
#define ORDEAL_ANALYZER_ENGINES_TXN_TXN_RUN_H

#include "analyzer/engines/txn/txn-case.h"

/* An engine: decides, or returns false when memory or time is out. */
typedef bool txn_judge(struct txn_case *t, struct decision *ret);

txn_judge list_append_judge, rw_register_judge;

/* Decides at the model's level.  An INVALID has its smallest core, and says
 * which levels hold. */
void txn_decide(txn_judge *judge, const struct problem *p, struct budget *b,
                struct decision *ret);

struct txn_runner {
    txn_judge *judge;
    enum txn_level level; /* that was asked for */
    struct budget *budget;
    bool prunes;        /* as in struct txn_case */
    uint64_t steps_max; /* of a run; 0: the budget alone ends it */
    const struct txn_writers *writers; /* where values of registers repeat */
    /* Set if no value repeats: the history violates what its core violates. */
    const struct problem *core;
};

/* One run over a case of its own; *ret comes zeroed.  Without 'words' an
 * INVALID that no cheap look finds has no description. */
void txn_run(const struct txn_runner *s, const struct problem *p,
             enum txn_level level, bool words, struct decision *ret);

/* Makes the core of an INVALID as small as it gets.  Returns whether no value
 * is written twice. */
bool txn_shrink(const struct txn_runner *run, const struct problem *p,
                struct decision *d);

#endif
