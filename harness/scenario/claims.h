/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The release claims (scenarios/claims.yaml), and what one run shows of them.
 * A gate weighs them over all its rows (harness/suites/gate/claims.h).
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_SCENARIO_CLAIMS_H
#define ORDEAL_HARNESS_SCENARIO_CLAIMS_H

#include <jansson.h>

#include "base/error.h"

/* The claims of scenarios/claims.yaml.  New reference; CONFIG: it is wrong. */
json_t *claims_load(struct error *err);

/*
 * The first checker of the claim that the row's run does not call valid, and
 * what it said, NULL: nothing.
 */
const char *claims_checker_missing(const json_t *checkers,
                                   const json_t *attempt,
                                   const char **ret_verdict);

/*
 * What one run says about the claims that name its scenario: [{"id", "claim",
 * "shown": "held|violated|not shown", "text"}].  'checkers' as in a manifest;
 * 'problem': why the run proves nothing, or NULL.  A new reference, NULL: there
 * is nothing to say.
 */
json_t *claims_of_run(const json_t *claims, const char *scenario,
                      const json_t *checkers, const char *problem);

#endif
