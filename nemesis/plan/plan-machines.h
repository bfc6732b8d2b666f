/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which faults a provider's machines can have under its settings, before any
 * machine exists. Each fault's available() is asked about the open provider.
 *
 * Threads: one. Nothing is started, and no host is contacted.
 */
#ifndef ORDEAL_NEMESIS_PLAN_MACHINES_H
#define ORDEAL_NEMESIS_PLAN_MACHINES_H

#include "nemesis/plan/schedule.h"

/* Plans one entry of a schedule alone and without a budget, so that the checks
 * of plans tell whether it is possible. */
int plan_probe(const struct system *system, json_t *entry, unsigned node_count,
               struct plan *ret, struct error *err);

/* ERROR_CONFIG: clock faults of local nodes would miss the system's 'binary'.
 */
int plan_check_local_clock(const struct system *system, struct error *err);

/* ERROR_CONFIG names the first fault that they cannot have. 'settings' may be
 * NULL. Wrong settings are left to the provider's own checks. */
int plan_check_machines(const struct plan *p, const struct system *system,
                        const struct provider_ops *provider,
                        const json_t *settings, struct error *err);

#endif
