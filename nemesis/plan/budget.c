/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/json-get.h"
#include "base/params.h"
#include "nemesis/plan/budget.h"

/* ---- read ---- */

static int
budget_parse(const json_t *budget, const char *key, unsigned node_count,
             unsigned *ret, struct error *err)
{
    const struct {
        const char *word;
        unsigned count;
    } words[] = {{"none", 0},
                 {"one", 1},
                 {"minority", (node_count - 1) / 2},
                 {"majority", node_count / 2 + 1},
                 {"all", node_count}};
    const json_t *value = json_object_get(budget, key);

    if (value == NULL)
        return 0;
    if (json_is_integer(value) && json_integer_value(value) >= 0 &&
        json_integer_value(value) <= NODE_COUNT_MAX) {
        *ret = (unsigned)json_integer_value(value);
        return 0;
    }
    for (size_t i = 0; json_is_string(value) && i < ARRAY_LEN(words); i++) {
        if (strcmp(json_string_value(value), words[i].word) == 0) {
            *ret = words[i].count;
            return 0;
        }
    }
    return error_key(err, "budget",
                     "budget: %s must be none, one, minority, majority, all or "
                     "a number up to %d",
                     key, NODE_COUNT_MAX);
}

/* All that can be asked of a server alone is that it comes back. So it is with
 * a role or a shard that has no minority. */
static unsigned
budget_default_down(unsigned count, bool of_part)
{
    return count == 1 || (count == 2 && of_part) ? 1 : (count - 1) / 2;
}

static int
budget_check_part(const json_t *part, struct error *err)
{
    static const char *const keys[] = {BUDGET_NODES_DOWN, BUDGET_DURABILITY,
                                       NULL};
    unsigned ignored;

    if (!json_is_object(part))
        return error_set(err, ERROR_CONFIG,
                         "it must be a map like {" BUDGET_NODES_DOWN ": 1}");
    if (params_check_keys(part, keys, err) < 0 ||
        budget_parse(part, BUDGET_NODES_DOWN, 1, &ignored, err) < 0)
        return -1;
    return budget_parse(part, BUDGET_DURABILITY, 1, &ignored, err);
}

int
budget_read_parts(struct plan *p, const json_t *budget, struct error *err)
{
    json_t *each = json_object_get(budget, BUDGET_EACH_SHARD);
    json_t *roles = json_object_get(budget, ROLES_KEY), *part;
    const char *name;

    if (each != NULL && budget_check_part(each, err) < 0) {
        error_wrap(err, "budget: " BUDGET_EACH_SHARD);
        error_at(err, BUDGET_EACH_SHARD);
        return error_at(err, "budget");
    }
    if (roles != NULL && !json_is_object(roles))
        return error_key(err, "budget",
                         "budget: " ROLES_KEY " must map roles to budgets");
    json_object_foreach (roles, name, part) {
        if (layout_named(&p->layout, name) == 0)
            return error_key(err, "budget",
                             "budget: " ROLES_KEY ": there is no role '%.40s'",
                             name);
        if (budget_check_part(part, err) < 0) {
            error_wrap(err, "budget: " ROLES_KEY ": %s", name);
            error_at(err, name);
            error_at(err, ROLES_KEY);
            return error_at(err, "budget");
        }
    }
    if (each != NULL || roles != NULL)
        p->part_budgets =
            json_pack("{s:o*, s:o*}", BUDGET_EACH_SHARD, json_deep_copy(each),
                      ROLES_KEY, json_deep_copy(roles));
    return 0;
}

int
budget_read(struct plan *p, const json_t *schedule, struct error *err)
{
    static const char *const keys[] = {BUDGET_NODES_DOWN, BUDGET_DURABILITY,
                                       BUDGET_EACH_SHARD, ROLES_KEY, NULL};
    const json_t *budget = json_object_get(schedule, "budget");
    const json_t *beyond = json_object_get(schedule, "beyond_budget");
    unsigned count = plan_target_count(p), f = (count - 1) / 2;

    if (beyond != NULL && !json_is_boolean(beyond))
        return error_key(err, "beyond_budget",
                         "beyond_budget must be true or false");
    p->beyond_budget = json_is_true(beyond);
    p->nodes_down_max = budget_default_down(count, p->layout.role_count > 0);
    p->durability_max = p->beyond_budget ? count : f;
    if (budget != NULL && params_check_keys(budget, keys, err) < 0)
        return error_wrap_key(err, "budget");
    if (budget_parse(budget, BUDGET_NODES_DOWN, count, &p->nodes_down_max,
                     err) < 0 ||
        budget_parse(budget, BUDGET_DURABILITY, count, &p->durability_max,
                     err) < 0)
        return -1;
    if (p->layout.role_count > 0 &&
        json_get_is(budget, BUDGET_NODES_DOWN, "minority"))
        p->nodes_down_max = budget_default_down(count, true);
    if (p->durability_max > f && !p->beyond_budget)
        return error_key(err, "budget",
                         "budget: durability: %u of %u nodes is more than the "
                         "system promises to survive (%u); 'beyond_budget: "
                         "true' says that this is meant",
                         p->durability_max, count, f);
    return budget_read_parts(p, budget, err);
}

/* ---- apply ---- */

static unsigned
budget_of_shard(const struct plan *p, const char *key, unsigned size)
{
    struct error checked = {0};
    unsigned max;

    if (strcmp(key, BUDGET_DURABILITY) == 0)
        max = p->beyond_budget ? size : (size - 1) / 2;
    else if (p->nodes_down_max >
             budget_default_down(plan_target_count(p), true))
        max = size;
    else
        max = budget_default_down(size, true);
    budget_parse(json_object_get(p->part_budgets, BUDGET_EACH_SHARD), key, size,
                 &max, &checked);
    return max;
}

/* Checks the budgets in "roles". *ret_own: the nodes that have one. */
static bool
budget_roles_allow(const struct plan *p, const char *key, node_set harmed,
                   node_set targets, node_set *ret_own, char why[static 96])
{
    const char *name;
    json_t *part;

    *ret_own = 0;
    json_object_foreach (json_object_get(p->part_budgets, ROLES_KEY), name,
                         part) {
        node_set nodes = layout_named(&p->layout, name);
        struct error checked = {0};
        unsigned max = 0;

        if (json_object_get(part, key) == NULL)
            continue;
        *ret_own |= nodes;
        budget_parse(part, key, node_set_count(nodes), &max, &checked);
        if ((targets & nodes) != 0 &&
            node_set_count((harmed | targets) & nodes) > max) {
            snprintf(why, 96, "the budget %.16s of role %.32s is %u", key, name,
                     max);
            return false;
        }
    }
    return true;
}

bool
budget_allows(const struct plan *p, const char *key, const node_set shards[],
              node_set harmed, node_set targets, char why[static 96])
{
    node_set own, all = layout_targets(&p->layout, p->node_count);

    if (!budget_roles_allow(p, key, harmed, targets, &own, why))
        return false;
    for (node_set left = targets & all & ~own; left != 0; left &= left - 1) {
        unsigned node = node_set_at(left, 0);
        node_set shard = (shards[node] & all) | (node_set)1 << node;
        unsigned max = budget_of_shard(p, key, node_set_count(shard));

        if (node_set_count((harmed | targets) & shard) > max) {
            snprintf(why, 96, "the budget %.16s of n%u's role or shard is %u",
                     key, node + 1, max);
            return false;
        }
    }
    return true;
}

/* The shards of a group are not known yet. Only a majority or more of a group
 * is too much for each of its divisions. */
int
budget_check_entry(const struct plan *p, const struct plan_entry *e,
                   struct error *err)
{
    node_set scope = target_scope(&e->spec, p->node_count), some = 0, own;
    node_set groups[NODE_COUNT_MAX];
    unsigned count = target_count_max(&e->spec, p->node_count, 1);
    bool most = e->spec.kind == TARGET_ALL || e->spec.kind == TARGET_MAJORITY;
    char why[96];

    for (unsigned i = 0; i < p->node_count; i++)
        groups[i] = layout_group(&p->layout, p->node_count, i);
    for (unsigned i = 0; i < count; i++)
        some |= (node_set)1 << node_set_at(scope, i);
    if (e->spec.kind == TARGET_NODES)
        some = e->spec.nodes;
    else if (p->layout.role_count == 0 || e->spec.shards != SHARDS_ALL ||
             scope != groups[node_set_at(scope, 0)])
        return 0;
    for (int broken = 0; broken < 2; broken++) {
        const char *key = broken ? BUDGET_DURABILITY : BUDGET_NODES_DOWN;

        if ((broken ? e->ops->breaks_durability : e->ops->takes_nodes_down) &&
            !(most ? budget_allows(p, key, groups, 0, some, why)
                   : budget_roles_allow(p, key, 0, some, &own, why)))
            return error_set(err, ERROR_CONFIG, "%s of '%s' hits %u %s, but %s",
                             e->ops->name, e->target, count,
                             count == 1 ? "node" : "nodes", why);
    }
    return 0;
}
