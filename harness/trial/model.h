/* SPDX-License-Identifier: Apache-2.0 */
/* The model that judges a workload on a system. */
#ifndef ORDEAL_HARNESS_TRIAL_MODEL_H
#define ORDEAL_HARNESS_TRIAL_MODEL_H

#include "workloads/workload.h"

/* CONFIG unless 'level', the value of 'key', is NULL or one of isolation. */
int trial_check_level(const char *key, const char *level, struct error *err);

/* What judges the workload on a system with these promises; the levels of both
 * were checked. */
const char *trial_model(const struct system *system, const struct workload *w);

/* Returns whether the system is eventually consistent, or claims an isolation
 * level without real-time order. */
bool trial_allows_stale_reads(const struct system *system);

/* Checks the models that the system's own workloads name. CONFIG errors. */
int trial_check_own_models(const struct system *system, struct error *err);

#endif
