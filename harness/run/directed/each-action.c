/* SPDX-License-Identifier: Apache-2.0 */
/* Each declared action runs once under load. A crash of all nodes then shows
 * what the actions have left on the disks. */
#include "config.h"

#include "harness/run/directed/steps.h"

static constexpr int64_t ACTION_MS = 1000; /* that each may take */

static bool
each_action_suits(const struct kinds *k, const char *workload, const char *name)
{
    return string_is(kinds_get(k, name)->class, KINDS_ACTION_CLASS) &&
           kinds_suit_workload(k, workload, kinds_get(k, name));
}

static const char *
each_action_why_not(const struct directed_context *c)
{
    FOR_EACH (name, c->kinds->enabled)
        if (each_action_suits(c->kinds, c->workload, name))
            return NULL;
    return "the system has no 'actions'";
}

static bool
each_action_plan(struct directed_plan *p)
{
    const struct directed_context *c = p->context;
    bool any = false;

    FOR_EACH (name, c->kinds->enabled) {
        if (!each_action_suits(c->kinds, c->workload, name) ||
            !directed_append(p, name, json_pack("{s:b}", "optional", false)))
            continue;
        directed_wait(p, ACTION_MS);
        any = true;
    }
    directed_append_blackout(p);
    return any;
}

const struct directed_trial directed_each_action = {
    .name = "each-action",
    .description = "each declared action under load, and then a crash",
    .traits = DIRECTED_BASIC | DIRECTED_EACH_WORKLOAD | DIRECTED_SHARED |
              DIRECTED_MIXED_IN,
    .why_not = each_action_why_not,
    .plan = each_action_plan,
};
