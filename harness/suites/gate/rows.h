/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shows the ledger and its verdict in a gate's state
 * (harness/suites/gate/state.h). The rows of the state are the verdict's plan.
 * Their attempts and statuses are only a view: nothing is decided from them.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_ROWS_H
#define ORDEAL_HARNESS_GATE_ROWS_H

#include "harness/suites/ledger/verdict.h"

/*
 * Updates rows, attempts, "findings" and "never_ran", and returns the gate's
 * status. Idempotent. A row that ran on another build waits again, unless it
 * did so after 'since_ns' (wall clock): a system that changes all the time must
 * not keep a gate running.
 */
enum run_status gate_weigh(json_t *state, const struct ledger *l,
                           const struct known *known, int64_t since_ns);

/* Returns the row's attempt for the trial, or NULL. Borrowed. */
json_t *gate_row_attempt_of(const json_t *row, const struct ledger_trial *t);

#endif
