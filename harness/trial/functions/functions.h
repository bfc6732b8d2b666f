/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Has the nodes' tracers follow the system, if the trial measures its functions
 * or a trigger names one. A measurement that fails changes no verdict: the
 * record gets the reason.
 *
 *   open (before the first start) -> begin_load -> collect
 *
 * Threads: the trial's.
 */
#ifndef ORDEAL_HARNESS_TRIAL_FUNCTIONS_FUNCTIONS_H
#define ORDEAL_HARNESS_TRIAL_FUNCTIONS_FUNCTIONS_H

#include "harness/trial/trial.h"

/* Fails only if a trigger needs the tracer. */
[[nodiscard]] int trial_functions_open(struct trial *t, struct error *err);
void trial_functions_begin_load(struct trial *t);
void trial_functions_collect(struct trial *t);

#endif
