/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records digests of the nodes' states as notes, which the checker
 * replica_divergence compares. A node that does not answer is left out, and a
 * system without digests gets no notes.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_DIGESTS_H
#define ORDEAL_HARNESS_DEPLOYMENT_DIGESTS_H

#include "base/history.h"
#include "systems/system.h"

/* Records the digests in a status of each node. If the system has to be asked
 * for them, asks at the highest position that all nodes have reached. */
void digests_record(const struct system *system, const struct cluster *c,
                    const struct system_status *statuses, int64_t timeout_ns,
                    struct history_writer *history);

/* The same for an idle cluster: queries the statuses, and waits up to a second
 * for backups to reach the same position. */
void digests_note(const struct system *system, const struct cluster *c,
                  struct history_writer *history);

/* Returns whether two replicas report different digests at one position now,
 * and then which. */
[[nodiscard]] bool digests_find_divergence(const struct system *system,
                                           const struct cluster *c,
                                           unsigned ret_nodes[static 2]);

#endif
