/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The git commit of the user's checkout. It places a gate on a branch, but the
 * build decides which results belong together (harness/suites/ledger/build.h).
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_GATE_PAGE_COMMIT_H
#define ORDEAL_HARNESS_GATE_PAGE_COMMIT_H

#include "harness/suites/rows/state.h"

#define COMMIT_LOG_MAX 200
/* It ends the id in $ORDEAL_COMMIT, as in 'git describe --dirty'. */
#define COMMIT_DIRTY "-dirty"

/* Each returns the directory of a user's system or suite; NULL if it ships. The
 * caller frees. */
char *commit_directory_of(const char *name);
char *commit_find_checkout(const struct gate_plan *plan);

/* Asks git in 'dir' (may be NULL), or else $ORDEAL_COMMIT. The caller owns the
 * texts. */
struct gate_commit commit_of_checkout(const char *dir);
void commit_note(struct gate_plan *plan);

/* Returns "ID SUBJECT" for the plan's commit and its ancestors that 'older'
 * lacks, at most COMMIT_LOG_MAX. None if the checkout does not have both. */
struct strings commit_log_since(const struct gate_plan *plan,
                                const char *older);

#endif
