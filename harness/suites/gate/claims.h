/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The evidence matrix: what the project claims, which proof there is for each
 * claim at each level, and what is not proven (scenarios/claims.yaml,
 * replica/README.md).
 *
 *   L0 unit tests, L1 simulation, L2 processes on one host, L3 a cluster
 *
 * L0 to L2 are results of tests (NAME.trs of the build tree), if they are newer
 * than the programs they tested.  L3 are rows of the gate.  Nothing is PROVEN
 * by being written down.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_CLAIMS_H
#define ORDEAL_HARNESS_GATE_CLAIMS_H

#include <jansson.h>

#include "harness/scenario/claims.h"
#include "harness/suites/rows/state.h"

/*
 * Results of the tests that the claims name
 * (harness/suites/gate/test-results.h): of a build tree, or of a file that one
 * left.  New reference.
 */
json_t *claims_tests(const char *path, const char *commit, struct error *err);

/* Replaces the state's claims. 'tests' is NULL if no results of tests are here.
 * CONFIG: claims.yaml is wrong. */
int claims_update(struct gate_state *state, const json_t *tests,
                  struct error *err);

/* The same for this list of claims. */
int claims_update_from(struct gate_state *state, const json_t *claims,
                       const json_t *tests, struct error *err);

#endif
