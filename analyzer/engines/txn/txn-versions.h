/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The version order that a history gives (--version-order): of two commits to a
 * key, the one with the lower position wrote the earlier version. Commits with
 * equal positions, or without one, may come in any order.
 *
 * Threads: as txn-case.h.
 */
#ifndef ORDEAL_ANALYZER_ENGINES_TXN_TXN_VERSIONS_H
#define ORDEAL_ANALYZER_ENGINES_TXN_TXN_VERSIONS_H

#include "analyzer/engines/txn/txn-case.h"

/* Adds its write dependencies, and the anti-dependencies of the reads whose
 * version is certain. False: give up. */
bool txn_versions_add(struct txn_case *t, const struct txn_reads *reads);

/* Describes such a dependency. False: the hop is none. */
bool txn_versions_because(struct txn_case *t, const struct txn_hop *hop,
                          struct buf *out);

#endif
