/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a trial that has ended its last record, however it ended. */
#ifndef ORDEAL_HARNESS_JOBS_SETTLE_H
#define ORDEAL_HARNESS_JOBS_SETTLE_H

#include "harness/suites/jobs/pool.h"

/*
 * Finishes the bundle (may be NULL) if its driver died, and records the trial.
 * 'signalled': it was asked to end early. 'problem' (may be NULL) says how its
 * process ended. If the bundle cannot be finished, the pool fails and the trial
 * stays open. Returns the manifest as a new reference, or NULL.
 */
json_t *settle_trial(struct pool *p, const struct ledger_trial *started,
                     const char *bundle, bool signalled, const char *problem);

#endif
