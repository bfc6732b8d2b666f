/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fits the rows of a gate (harness/suites/rows/state.h) into a time. Each
 * window is decided when its row starts, so the fit follows the lanes that the
 * host carries. All windows shrink alike, down to each row's "min_window_ns"; a
 * row that does not fit then is skipped. A row takes its window, the boots that
 * extend it, and the set-up of a run on its provider.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_BUDGET_H
#define ORDEAL_HARNESS_GATE_BUDGET_H

#include "harness/suites/rows/providers/subjects.h"
#include "harness/suites/rows/state.h"

struct budget_time {
    int64_t left_ns;   /* until the end of the budget */
    int64_t booked_ns; /* what the rows that run still need, summed */
    unsigned lanes;
    bool beside; /* the rows that mostly wait need none of them */
};

/* Gives a new state of a derived suite its calibration, its groups of rows
 * that share a run, and each row on machines its own times. */
void budget_calibrate(struct gate_state *state, const struct subjects *all);

/* What a run takes beside its window and its boots: of the runs so far, else
 * calibrated. */
int64_t budget_overhead_ns(const struct gate_state *state);

/* Returns how long a run of the row takes with its current window. */
int64_t budget_row_ns(const struct gate_state *state,
                      const struct gate_row *row);

/* Sets the window of a waiting row, or skips the row and returns false. */
bool budget_fit(const struct gate_state *state, struct gate_row *row,
                const struct budget_time *t);

/* Returns a lower bound for the time of the rows that a pass needs, and that
 * have not begun. With 'beside', those that mostly wait need no lane. */
int64_t budget_least_ns(const struct gate_state *state, unsigned lanes,
                        bool beside);

/* Fits all rows as a gate would. Returns the time that they take. */
int64_t budget_simulate(struct gate_state *state, int64_t budget_ns,
                        unsigned lanes);

/* The same without a budget, if the rows that mostly wait need no lane. */
int64_t budget_simulate_beside(struct gate_state *state, unsigned lanes);

/* Lets the rows that an earlier budget left out wait again. */
void budget_reopen(struct gate_state *state);

#endif
