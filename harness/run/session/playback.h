/* SPDX-License-Identifier: Apache-2.0 */
/* Checks and runs the steps of a scenario (harness/scenario/steps.h). */
#ifndef ORDEAL_HARNESS_RUN_SESSION_PLAYBACK_H
#define ORDEAL_HARNESS_RUN_SESSION_PLAYBACK_H

#include <stdio.h>

#include "harness/scenario/scenario.h"
#include "systems/system.h"

struct trial;

/* CONFIG: a step does not fit the workload, the system or the provider. These
 * three were checked. A scenario without steps passes. */
int playback_check(const struct scenario *s, const struct system *system,
                   struct error *err);

/* Prints a line for each step, if there are any. */
void playback_print(const struct scenario *s, FILE *out);

/* Replaces trial_exercise() for a manual trial. A step that fails and is not
 * optional ends the steps, and makes the trial insufficient. */
void playback_exercise(struct trial *t);

#endif
