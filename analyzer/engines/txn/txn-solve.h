/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides each level from read committed on, alone, with the order of sessions
 * or with real time: looks for an order of starts and commits in which every
 * read finds what it saw, within the dependencies that are known.  Sound and
 * complete; it ends with an order that replays, with a contradiction, or with
 * the budget.
 *
 * Threads: one.
 */
#ifndef ORDEAL_ANALYZER_ENGINES_TXN_TXN_SOLVE_H
#define ORDEAL_ANALYZER_ENGINES_TXN_TXN_SOLVE_H

#include "analyzer/engines/txn/txn-case.h"

/*
 * VALID with its order, INVALID with transactions that contradict each other
 * and no cycle, or UNKNOWN.  False: no memory or time.
 */
bool txn_solve(struct txn_case *t, const struct txn_reads *reads,
               struct decision *ret);

#endif
