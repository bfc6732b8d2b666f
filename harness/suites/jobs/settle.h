/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a trial that has ended its last record, however it ended. */
#ifndef ORDEAL_HARNESS_JOBS_SETTLE_H
#define ORDEAL_HARNESS_JOBS_SETTLE_H

#include "harness/suites/jobs/pool.h"

/*
 * Finishes the bundle (may be NULL) if its driver died, and records the trial.
 * 'signalled': it was asked to end early. 'ended' is its lane if the process
 * has ended, else NULL. If the bundle cannot be finished, the pool fails and
 * the trial stays open. A full disk fails the pool too, and a row that it broke
 * counts as interrupted. Returns the manifest, which the caller releases.
 */
[[nodiscard]] struct manifest settle_trial(struct pool *p,
                                           const struct ledger_trial *started,
                                           const char *bundle, bool signalled,
                                           const struct lane *ended);

#endif
