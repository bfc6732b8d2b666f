/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The promises of a plan that no trial has tested: those of its scope
 * (harness/run/subject/scope.h), and those of the rows that a budget left out.
 * Each rules out a pass, and its gap names the step that mends it.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_LEDGER_UNPROVEN_H
#define ORDEAL_HARNESS_LEDGER_UNPROVEN_H

#include "harness/suites/ledger/verdict.h"

/* Returns whether the trial's workloads and confirmed faults test the promise.
 */
bool promise_is_tested_by(const struct promise *p,
                          const struct ledger_trial *t);

/* Removes the kinds of which the trial has confirmed a fault. */
void promise_remove_confirmed(struct strings *kinds,
                              const struct ledger_trial *t);

/* Returns the obstacle with the way around it. The caller frees. */
char *promise_explain_obstacle(const struct promise *p);

/* Adds the gaps. The rows and the search of 'v' must have their statuses. */
void unproven_add_gaps(struct ledger_verdict *v, const struct ledger *l,
                       const struct verdict_plan *plan,
                       const struct known *known);

/* Holds a single run against its system's limits, and then against the struct
 * verdict_plan in 'ctx'. */
report_limit unproven_check_run;

#endif
