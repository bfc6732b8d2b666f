/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The claims of any system: the promise of each workload against each class of
 * faults. They are the "promises" of a gate's state (docs/schemas/gate.json).
 *
 * A cell is proven by a passed row of its workload and class, if the workload's
 * canary was detected and no row of the cell is undecided or found a violation.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_PROMISES_H
#define ORDEAL_HARNESS_GATE_PROMISES_H

#include "base/buf.h"
#include "harness/suites/rows/state.h"

/* Adds the empty cells, with the reason for each that cannot be tested. */
void promises_begin(struct gate_state *state, const struct subject *s);
/* Sets the suite's scope, and adds the cells if a row has a class of faults. */
void promises_begin_suite(struct gate_state *state, const struct matrix *m);

/* Fills the cells from the rows. Idempotent. */
void promises_update(struct gate_state *state);

/* Returns whether the row has passed with the faults of its class. */
bool promises_row_holds(const struct gate_row *row);

/* Appends a line for each reason why directed trials have no row. Those that
 * need a feature which the system lacks are listed only with 'all'. */
void promises_put_not_tested(struct buf *out, const struct gate_state *state,
                             const char *prefix, bool all);

#endif
