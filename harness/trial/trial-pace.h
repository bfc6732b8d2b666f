/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Ends parts of the load on evidence, ahead of the plan.
 *
 * In a scenario with 'paced', a fault has had its opportunities once each
 * workload has read and written since the heal, and nothing that has worked
 * before is still failing. The nemesis then ends the gap (nemesis-pace.c). A
 * system that does not recover keeps the whole gap, so its outage shows as it
 * would otherwise.
 *
 * Threads: the nemesis asks for evidence; the rest is the owner's.
 */
#ifndef ORDEAL_HARNESS_TRIAL_TRIAL_PACE_H
#define ORDEAL_HARNESS_TRIAL_TRIAL_PACE_H

#include "harness/trial/trial.h"

/* For struct nemesis_options. */
bool trial_pace_has_served(void *trial, bool first, int64_t worth_ns);
bool trial_pace_may_hurry(void *trial);
bool trial_pace_has_evidence(void *trial, bool first);

/* Notes how far the plan is ahead at this moment of the window. */
void trial_pace_note_advance(struct trial_pace *p, int64_t at_ns,
                             int64_t ahead_ns);
/* Returns how far it was ahead then. */
int64_t trial_pace_ahead_ns(const struct trial_pace *p, int64_t at_ns);

void trial_pace_release(struct trial_pace *p);

#endif
