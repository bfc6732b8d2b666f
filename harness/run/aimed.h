/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The faults that standard runs and gates aim at triggers which timed faults on
 * random nodes seldom meet (analyzer/bug-triggers.h). Each function returns a
 * new list of entries for a schedule, which may be empty. The caller leaves out
 * those that its nodes cannot have.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_RUN_AIMED_H
#define ORDEAL_HARNESS_RUN_AIMED_H

#include "systems/system.h"

/* A short run spends at most so many faults of one kind on its roles. */
#define AIMED_ROLE_FAULTS_MAX 3

/* Kills after a commit, if the workload is deduplicated or a worker may take
 * part in it. */
json_t *aimed_commit_kills(const struct system *s, const char *workload);

/* Crashes of the class "power" or "crash" at an early acknowledgement. */
json_t *aimed_early_acks(const struct system *s, const char *class);

/*
 * Copies of 'model' that hit one node of each group which tolerates the class;
 * none if the system has only one group. Groups share an entry if there would
 * be more than 'most'. If the nodes of 'reached' lie in one group, it is left
 * out.
 */
json_t *aimed_at_roles(const struct system *s, const json_t *model,
                       const char *class, node_set reached, unsigned most);

/* Copies of 'model' that hit all of a store which tolerates the class, one for
 * each. A store is a group or a service that has ports, and that clients do not
 * call. With a NULL class, any store counts. */
json_t *aimed_at_stores(const struct system *s, const json_t *model,
                        const char *class);

/* A copy of 'model' that hits one node of each group that is no store, if there
 * is a store. Shutdown code can do harm only while its store is up. */
json_t *aimed_at_callers(const struct system *s, const json_t *model);

/* Returns how far a clock must go back to cross a schedule's last tick; 0 if
 * there is no schedule. After a longer step, the schedule may be silent for as
 * long. */
int64_t aimed_tick_step_ns(const struct system *s);

/* Returns the nodes of the roles that can name a primary. */
node_set aimed_primary_candidates(const struct system *s);

#endif
