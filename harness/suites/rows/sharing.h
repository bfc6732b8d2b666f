/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rows of a derived suite that differ only in their workload share one run, and
 * so its faults. A few workloads keep the clients and the rate that they would
 * have alone. Many divide them, and a group ends where each would get too
 * little.
 *
 * The rows stay what they are. Whichever of a group starts first is the host,
 * and takes the others that wait along as guests. Each gets its own record
 * (ledger/shares.h). Retries run alone, and so does a row that two shared runs
 * have left without a verdict.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_SHARING_H
#define ORDEAL_HARNESS_GATE_SHARING_H

#include "harness/suites/rows/state.h"

/* Returns whether the workload can run beside others on this subject. */
bool sharing_allows(const struct subject *s, const char *workload);

/* Sets 'group' in the rows on the subject's provider. */
void sharing_form_groups(struct gate_state *state, const struct subject *s,
                         const struct calibration *c);

struct gate_rows {
    LIST_OF(struct gate_row); /* borrowed */
};

/* Returns the rows that would run with the host, itself first. */
struct gate_rows sharing_find_rows(const struct gate_state *state,
                                   struct gate_row *host);
void gate_rows_release(struct gate_rows *rows);

/* Returns whether an earlier row that waits will take this one along. */
bool sharing_is_guest(const struct gate_state *state,
                      const struct gate_row *row);

/* Returns the sum of the rows' windows, in which a shared run counts once. */
int64_t sharing_sum_windows(const struct gate_state *state);

/* Gives the guests the host's window. */
void sharing_copy_window(const struct gate_rows *rows);

/* Returns the scenario of their run, a new reference. */
json_t *sharing_join_scenarios(const struct gate_rows *rows);

#endif
