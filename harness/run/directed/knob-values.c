/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each declared value of a knob meets early acknowledgements, the loss of a
 * node, an action and a crash of all nodes. The first variant has the last
 * value of every knob. One value can mask the bug of another, so the further
 * variants have one value each, or a few if there are many.
 */
#include "config.h"

#include "harness/run/aimed.h"
#include "harness/run/directed/steps.h"
#include "harness/run/walk.h"

#define KNOB_VALUES_VARIANTS_MAX 12 /* unless one knob has more values */
#define KNOB_VALUES_HOLDS_MS 4000
#define KNOB_VALUES_ROUND_MS 500

/* Returns the number of variants among which the other values are dealt. */
static size_t
knob_values_count(const struct subject *s)
{
    json_auto_t *knobs = subject_varied_knobs(s);
    size_t sum = 0, most = 0;
    const char *name;
    json_t *values;

    json_object_foreach (knobs, name, values) {
        sum += json_array_size(values) - 1;
        most = MAX(most, json_array_size(values) - 1);
    }
    return MAX(most, MIN(sum, KNOB_VALUES_VARIANTS_MAX));
}

static const char *
knob_values_why_not(const struct directed_context *c)
{
    return knob_values_count(c->subject) == 0
               ? "no knob has several values, apart from 'timeouts' and those "
                 "that --knob sets"
               : NULL;
}

static void
knob_values_variants(const struct directed_context *c,
                     struct directed_variants *all)
{
    size_t count = knob_values_count(c->subject);

    directed_add_variant(c, all,
                         (struct directed_variant){.name = "knob-values"});
    for (size_t i = 1; count > 1 && i <= count; i++) {
        CLEANUP_FREE char *name = xasprintf("knob-values-%zu", i);

        directed_add_variant(
            c, all,
            (struct directed_variant){.name = name, .index = i, .extra = true});
    }
}

static void
knob_values_set(struct directed_plan *p)
{
    json_auto_t *knobs = subject_varied_knobs(p->context->subject);
    size_t count = knob_values_count(p->context->subject), dealt = 0;
    const char *name;
    json_t *values;

    json_object_foreach (knobs, name, values)
        for (size_t i = 1; i < json_array_size(values); i++)
            if (p->variant->index == 0 ||
                p->variant->index == 1 + dealt++ % count)
                sketch_set_knob(p->scenario, name, json_array_get(values, i));
}

/* It holds one sort of call: a held write would hide that no fsync is awaited.
 */
static void
knob_values_aim(struct directed_plan *p)
{
    const struct directed_context *c = p->context;
    const struct kind *kind = kinds_strongest_crash(c->kinds);
    json_auto_t *entries = NULL;

    if (!kinds_suit(c->kinds, p->scenario, kind) ||
        directed_needs_operations(c) != NULL)
        return;
    entries = aimed_early_acks(c->subject->system, kind->class);
    json_array_extend(sketch_faults(p->scenario),
                      subject_filter_entries(c->subject, entries));
}

static bool
knob_values_plan(struct directed_plan *p)
{
    const struct kinds *k = p->context->kinds;
    json_auto_t *loss = json_pack(
        "{s:s, s:o}", "target",
        strings_have(&k->targets, "primary") ? "primary" : "one", "duration",
        sketch_duration(calibration_hold_ns(k->calibration) / NS_PER_MS));

    knob_values_set(p);
    walk_adapt_workload(sketch_workload(p->scenario));
    directed_wait(p, KNOB_VALUES_HOLDS_MS +
                         p->context->rounds * KNOB_VALUES_ROUND_MS);
    if (sketch_node_count(p->scenario) > 1 &&
        !directed_append(p, "isolate", json_copy(loss)))
        directed_append(p, "pause", json_copy(loss));
    directed_append_action(p);
    directed_append_blackout(p);
    knob_values_aim(p);
    return true;
}

const struct directed_trial directed_knob_values = {
    .name = "knob-values",
    .description = "each declared knob value under heavy load and crashes",
    .traits = DIRECTED_EACH_WORKLOAD | DIRECTED_LASTING | DIRECTED_HEAVY |
              DIRECTED_SINGLE | DIRECTED_OWN_KNOBS,
    .clients = "walk_workload",
    .why_not = knob_values_why_not,
    .variants = knob_values_variants,
    .plan = knob_values_plan,
};
