/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Budgets: how many nodes may be down, or have lost durable state, at once. A
 * plan has one for the cluster; "each_shard" and "roles" add those of its parts
 * (docs/SCENARIOS.md). Helpers count nowhere.
 */
#ifndef ORDEAL_NEMESIS_PLAN_BUDGET_H
#define ORDEAL_NEMESIS_PLAN_BUDGET_H

#include "nemesis/plan/schedule.h"

#define BUDGET_NODES_DOWN "nodes_down"
#define BUDGET_DURABILITY "durability"
#define BUDGET_EACH_SHARD "each_shard"

/* Reads "budget" and "beyond_budget" into a plan that has its nodes. */
int budget_read(struct plan *p, const json_t *schedule, struct error *err);

/* Checks "each_shard" and "roles" of 'budget', and keeps them in the plan. */
int budget_read_parts(struct plan *p, const json_t *budget, struct error *err);

/*
 * Whether the budgets of roles and shards allow 'targets' beside the nodes that
 * are harmed already. 'key' is one of the two above; shards[i] is the shard of
 * node i. False: 'why' names the budget.
 */
bool budget_allows(const struct plan *p, const char *key,
                   const node_set shards[], node_set harmed, node_set targets,
                   char why[static 96]);

/* ERROR_CONFIG if those budgets can never allow the entry. */
int budget_check_entry(const struct plan *p, const struct plan_entry *e,
                       struct error *err);

#endif
