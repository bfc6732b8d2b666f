/* SPDX-License-Identifier: Apache-2.0 */
/* The phases by which a calibration times a first start and a warm restart. */
#ifndef ORDEAL_HARNESS_TRIAL_TRIAL_RESTART_H
#define ORDEAL_HARNESS_TRIAL_TRIAL_RESTART_H

#define TRIAL_CALIBRATION "calibration" /* the id of its scenario */
#define TRIAL_PHASE_RESTART "warm-restart"

struct trial;

/* Whether the phase is a part of the first start. */
bool trial_phase_is_start(const char *name);

/* Does nothing unless the trial is a calibration whose nodes all serve. */
void trial_time_restart(struct trial *t);

#endif
