/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The git commit of the user's checkout. It only labels a gate: the build
 * decides which results belong together (harness/suites/ledger/build.h).
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_GATE_PAGE_COMMIT_H
#define ORDEAL_HARNESS_GATE_PAGE_COMMIT_H

#include "harness/suites/gate/state.h"

#define COMMIT_LOG_MAX 30

/* Sets the plan's commit from git, or else from $ORDEAL_COMMIT. */
void commit_note(struct gate_plan *plan);

/* Returns "ID SUBJECT" for the plan's commit and its ancestors that 'older'
 * lacks, at most COMMIT_LOG_MAX. None if the checkout does not have both. */
struct strings commit_log_since(const struct gate_plan *plan,
                                const char *older);

#endif
