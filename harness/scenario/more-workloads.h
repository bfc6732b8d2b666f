/* SPDX-License-Identifier: Apache-2.0 */
/* Scenarios with several workloads (docs/SCENARIOS.md). */
#ifndef ORDEAL_HARNESS_SCENARIO_MORE_WORKLOADS_H
#define ORDEAL_HARNESS_SCENARIO_MORE_WORKLOADS_H

#include "harness/scenario/scenario.h"

#define MORE_WORKLOADS_KEY "more_workloads"
#define MORE_WORKLOADS_MAX 31
#define SCENARIO_CLIENTS_DEFAULT 8 /* of each workload */

/* Returns the scenario as its further workload 'i' sees it. The copy borrows
 * everything from 's'. */
struct scenario more_workloads_view(const struct scenario *s, size_t i);

/* Swaps the further workload of that name, if any, with the first one. */
void more_workloads_select(struct scenario *s, const char *name);

/* Does the same in a scenario's document, and returns whether it did. */
bool more_workloads_put_first(json_t *scenario, const char *name);

#endif
