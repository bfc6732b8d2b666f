/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a trial does for the workload "api" (analyzer/rests.h has the words).
 *
 *   verify   reads before any mutation show what each node has of its own
 *   load     one thread plays episodes, also under faults, and compares the
 *            replicas after each while no fault is active
 *   heal     replays what differs; then rounds of episodes, a rest, and one of
 *            the plan's restarts or actions; shrinks each finding's calls
 *
 * An upgrade cannot be repeated. So a trial with one plays its episodes before
 * the window, and rests until the last heal.
 *
 * All functions do nothing for another workload, or in a manual trial.
 */
#ifndef ORDEAL_HARNESS_TRIAL_API_API_H
#define ORDEAL_HARNESS_TRIAL_API_API_H

#include "harness/trial/trial.h"

/* Call it once the load is open. */
[[nodiscard]] int trial_api_open(struct trial *t, struct error *err);
void trial_api_start(struct trial *t);
void trial_api_stop(struct trial *t);
/* Call it after the plan's faults are healed. Returns false if a fault of its
 * own is not. */
[[nodiscard]] bool trial_api_finish(struct trial *t);
void trial_api_free(struct trial *t);

#endif
