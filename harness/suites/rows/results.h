/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Asks for the verdict on a gate's plan and ledger, and shows it in the gate's
 * state: in rows, attempts, findings and promises.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_RESULTS_H
#define ORDEAL_HARNESS_GATE_RESULTS_H

#include "harness/suites/ledger/verdict.h"
#include "harness/suites/rows/state.h"

/*
 * Returns the gate's status. Idempotent. A row that ran on another build waits
 * again, unless it did so after 'since_ns' (wall clock): a system that changes
 * all the time must not keep a gate running.
 */
enum run_status gate_update_results(struct gate_state *state,
                                    const struct ledger *l,
                                    const struct known *known,
                                    int64_t since_ns);

/* Shows the row as done if the trial has plainly passed, at a cost that does
 * not grow with the gate. Only gate_update_results() decides whether that
 * holds. */
bool gate_show_pass(struct gate_row *row, const struct ledger_trial *t);

/* The rows as the verdict sees them, at the same indexes. */
struct gate_verdict_plan {
    struct verdict_plan plan;
    struct verdict_row *rows;
    json_t *expectations;
};

struct gate_verdict_plan gate_verdict_plan(const struct gate_state *state);
void gate_verdict_plan_release(struct gate_verdict_plan *p);

#endif
