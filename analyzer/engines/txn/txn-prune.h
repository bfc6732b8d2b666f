/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prepares the search for a large history whose times do not guide it, as when
 * it has none. It adds the arcs that follow from what reads saw (the pruning of
 * Tan and others, Cobra, OSDI 2020), and orders the events by their depth in
 * the graph, which then stands for time.
 *
 * Threads: one.
 */
#ifndef ORDEAL_ANALYZER_ENGINES_TXN_TXN_PRUNE_H
#define ORDEAL_ANALYZER_ENGINES_TXN_TXN_PRUNE_H

#include "analyzer/engines/txn/txn-solver.h"

/* Needs sorted events without chosen arcs. The new arcs become known ones, so a
 * contradiction no longer names all transactions that it rests on. Returns
 * false if they close a cycle, and without memory or time. */
bool txn_prune(struct solver *s);

#endif
