/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>

#include "deployment/order.h"

/* Returns the nodes that can start now. */
static node_set
order_startable(const struct order *o, int64_t timeout_ns,
                char missing[static SYSTEM_MISSING_MAX])
{
    const struct layout *l = &o->system->layout;
    node_set nodes = l->role_count == 0 ? ~(node_set)0 : 0;

    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++) {
        char why[SYSTEM_MISSING_MAX];

        if ((r->nodes & o->started) != 0 || (r->after & ~o->initialised) != 0)
            continue;
        if (system_nodes_serve(o->system, o->cluster, r->after,
                               r->job ? SYSTEM_LISTENS : SYSTEM_SERVES,
                               timeout_ns, why))
            nodes |= r->nodes;
        else
            snprintf(missing, SYSTEM_MISSING_MAX, "role %.32s waits for %.200s",
                     r->name, why);
    }
    return nodes & node_set_all(o->cluster->node_count) & ~o->started;
}

static bool
order_can_init(const struct order *o, node_set nodes, int64_t timeout_ns,
               char missing[static SYSTEM_MISSING_MAX])
{
    char why[SYSTEM_MISSING_MAX];

    if (system_nodes_serve(o->system, o->cluster, nodes, SYSTEM_LISTENS,
                           timeout_ns, why))
        return true;
    snprintf(missing, SYSTEM_MISSING_MAX, "'init' waits for %.200s", why);
    return false;
}

bool
order_next(const struct order *o, int64_t timeout_ns, struct order_step *ret,
           char missing[static SYSTEM_MISSING_MAX])
{
    const struct layout *l = &o->system->layout;
    node_set all = node_set_all(o->cluster->node_count);

    *ret = (struct order_step){ORDER_START,
                               order_startable(o, timeout_ns, missing)};
    if (ret->nodes != 0)
        return true;
    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++) {
        *ret = (struct order_step){ORDER_INIT_ROLE, r->nodes};
        if ((r->nodes & o->started & ~o->initialised) != 0 &&
            order_can_init(o, r->nodes, timeout_ns, missing))
            return true;
    }
    *ret = (struct order_step){ORDER_INIT_CLUSTER, all};
    return o->initialised == all && order_can_init(o, all, timeout_ns, missing);
}

void
order_done(struct order *o, const struct order_step *step)
{
    o->started |= step->nodes;
    for (unsigned i = 0; i < o->cluster->node_count; i++)
        if (node_set_has(step->nodes, i) &&
            (step->act != ORDER_START ||
             !system_has_init(system_at(o->system, i), false)))
            o->initialised |= (node_set)1 << i;
    o->finished = step->act == ORDER_INIT_CLUSTER ||
                  (o->initialised == node_set_all(o->cluster->node_count) &&
                   !system_has_init(o->system, true));
}
