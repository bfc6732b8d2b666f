/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the row that starts next. A suite file keeps its order. A derived
 * suite is in the order of importance (derive.h), with two exceptions.
 *
 * Under a budget, the rows that a pass needs precede those that only add depth.
 * The latter are ordered by how many consecutive nights have skipped them, so
 * short nights take turns through all of them.
 *
 * Without a budget, a long row starts as soon as the lanes would otherwise end
 * up waiting for it. Once the directed rows are due, it starts with a margin.
 *
 * In any suite, a row that mostly waits starts first if it needs no lane.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_ROW_ORDER_H
#define ORDEAL_HARNESS_GATE_ROW_ORDER_H

#include "harness/suites/rows/state.h"

struct row_order {
    unsigned lanes;
    bool has_budget;
    bool has_spare_lane;                  /* for a row that mostly waits */
    const struct counts *nights_left_out; /* by scenario; or NULL */
};

/* Returns NULL if no row waits. */
struct gate_row *row_order_next(const struct gate_state *state,
                                const struct row_order *o);

/* Returns whether a gate can pass without the row. */
bool row_order_is_depth(const struct gate_row *row);

#endif
