/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All anomaly types of an invalid history of transactions, as Elle lists them.
 * The verdict rests on the worst one alone; this list changes no verdict.
 *
 * Threads: calls are independent of each other.
 */
#ifndef ORDEAL_ANALYZER_ENGINES_TXN_TXN_CATALOG_H
#define ORDEAL_ANALYZER_ENGINES_TXN_TXN_CATALOG_H

#include "analyzer/engines/engine.h"
#include "analyzer/result-model.h"

/*
 * Returns a new list with one example of each type that the level excludes,
 * the worst first (analyzer/engines/README.md has the keys). The type of
 * the verdict is always listed. The list is shorter if the budget
 * ends.
 */
struct result_anomalies *txn_catalog(const struct calls *c,
                                     const struct decision *verdict,
                                     struct budget *b);

#endif
