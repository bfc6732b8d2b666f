/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A gate's findings: the signatures of harness/suites/ledger/groups.h, and the
 * known ones that no trial has shown.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_FINDINGS_H
#define ORDEAL_HARNESS_GATE_FINDINGS_H

#include "harness/suites/ledger/verdict.h"
#include "harness/suites/rows/state.h"

/* Replaces the state's findings. Its rows must have their attempts. */
void findings_update(struct gate_state *state, const struct ledger *l,
                     const struct verdict_plan *plan,
                     const struct known *known);

/* Returns the 'sometimes' assertions that no run of any row met. The caller
 * releases them. */
struct strings findings_unmet(const struct gate_state *state);

/* Returns the finding's state. One that an earlier night has shown too is not
 * "new", but "open" or "returned". */
const char *findings_word(const struct gate_state *state,
                          const struct gate_finding *f);

#endif
