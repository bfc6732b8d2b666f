/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The claims of any system: the promise of each workload against each class of
 * faults. They are the "promises" of a gate's state (docs/schemas/gate.json).
 *
 * A cell is proven by the passed rows of its workload and class, once they have
 * had each main kind of the class. The workload's canary must be detected, and
 * no row of the cell be undecided or have found a violation. Directed trials
 * and small knobs can violate a cell, but do not prove it.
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

/* Fills the cells from the rows and their trials. Idempotent. */
void promises_update(struct gate_state *state, const struct ledger *l);

/* Adds a gap for each cell that is untested although its rows have run. Returns
 * whether there is one. */
bool promises_add_gaps(struct gate_state *state);

/* Returns whether the row has passed with the faults of its class. */
bool promises_row_holds(const struct gate_row *row);

/* Appends a line for each reason why directed trials have no row. Those that
 * need a feature which the system lacks are listed only with 'all'. */
void promises_put_not_tested(struct buf *out, const struct gate_state *state,
                             const char *prefix, bool all);

#endif
