/* SPDX-License-Identifier: Apache-2.0 */
/* The nodes restart with other knob values, and then with the first ones again.
 * Each setting thus reads the files of the other. */
#include "config.h"

#include "harness/run/directed/steps.h"
#include "harness/run/walk.h"
#include "systems/knobs.h"

#define KNOB_CHANGE_LATER_CHANCE 0.6 /* the first turn changes all knobs */

static const char *
knob_change_why_not(const struct directed_context *c)
{
    json_auto_t *knobs = subject_varied_knobs(c->subject);
    const char *name;
    json_t *values;

    json_object_foreach (knobs, name, values)
        if (json_array_size(values) > 1 &&
            knob_is_changeable(c->subject->system, name))
            return NULL;
    return "no knob with several values is 'changeable'";
}

/* Returns other values than the scenario's. */
static json_t *
knob_change_draw(const struct directed_plan *p)
{
    const struct subject *s = p->context->subject;
    json_auto_t *knobs = subject_varied_knobs(s);
    json_t *change = json_object(), *values;
    const char *name;

    json_object_foreach (knobs, name, values) {
        size_t count = json_array_size(values);
        json_t *other;

        if (count < 2 || !knob_is_changeable(s->system, name) ||
            (p->turn > 0 && !rng_chance(p->rng, KNOB_CHANGE_LATER_CHANCE)))
            continue;
        other = json_array_get(values, 1 + rng_below(p->rng, count - 1));
        if (json_equal(other, json_object_get(sketch_knobs(p->scenario), name)))
            other = json_array_get(values, 0);
        json_object_set(change, name, other);
    }
    return change;
}

static bool
knob_change_plan(struct directed_plan *p)
{
    bool stops =
        p->turn % 2 == 1 && kinds_get(p->context->kinds, "stop") != NULL;
    const char *kind = stops ? "stop" : "kill";
    json_auto_t *change = knob_change_draw(p);

    if (json_object_size(change) == 0)
        return false;
    walk_adapt_workload(sketch_workload(p->scenario));
    directed_append_action(p);
    if (sketch_node_count(p->scenario) > 1)
        directed_append(p, kind, json_pack("{s:O}", KNOBS_KEY, change));
    if (!directed_append(
            p, kind,
            json_pack("{s:s, s:O}", "target", "all", KNOBS_KEY, change)))
        return false;
    directed_append_action(p);
    return directed_append(
        p, kind, json_pack("{s:s, s:{}}", "target", "all", KNOBS_KEY));
}

const struct directed_trial directed_knob_change = {
    .name = "knob-change",
    .description = "restarts with other knob values, and back",
    .traits = DIRECTED_EACH_WORKLOAD | DIRECTED_SHARED | DIRECTED_SINGLE,
    .weight = 2,
    .kind = "kill",
    .why_not = knob_change_why_not,
    .plan = knob_change_plan,
};
