/* SPDX-License-Identifier: Apache-2.0 */
/* The knob values of a draft. Timeouts stay as the calibration had them. */
#include "config.h"

#include "base/tally.h"
#include "harness/suites/hunt/swarm-internal.h"
#include "systems/knobs.h"

/* Returns {NAME: [VALUE, ...]} for the knobs that trials vary. */
static json_t *
swarm_knobs(const struct swarm *s)
{
    json_auto_t *timeouts = system_short_timeouts(s->subject->system);
    json_t *knobs = system_knobs(s->subject->system), *value;
    const char *name;

    json_object_foreach (timeouts, name, value)
        json_object_del(knobs, name);
    return knobs;
}

static void
swarm_set_knob(json_t *draft, const char *name, const json_t *values,
               size_t index)
{
    json_array_append_new(json_object_get(draft, "choices"),
                          json_sprintf("knob %s %zu", name, index));
    if (index > 0)
        json_object_set(
            tally_row(json_get_path(draft, "scenario", "system"), KNOBS_KEY),
            name, json_array_get(values, index));
}

void
swarm_draw_knobs(const struct swarm *s, json_t *draft, struct rng *rng)
{
    json_auto_t *knobs = swarm_knobs(s);
    const char *name;
    json_t *values;

    json_object_set_new(draft, "choices", json_array());
    json_object_foreach (knobs, name, values) {
        size_t chosen = 0;
        double sum = 0;

        for (size_t i = 0; rng != NULL && i < json_array_size(values); i++) {
            CLEANUP_FREE char *choice = xasprintf("knob %s %zu", name, i);
            const json_t *row = json_object_get(s->yields, choice);
            double weight = (json_get_number(row, "fruitful") + 1) /
                            (json_get_number(row, "trials") + 2);

            sum += weight;
            if (rng_chance(rng, weight / sum))
                chosen = i;
        }
        swarm_set_knob(draft, name, values, chosen);
    }
}

void
swarm_shrink_knobs(const struct swarm *s, json_t *draft, double limit)
{
    json_auto_t *knobs = swarm_knobs(s);
    const char *name;
    json_t *values;

    json_object_set_new(draft, "choices", json_array());
    json_object_foreach (knobs, name, values) {
        size_t chosen = 0;

        for (size_t i = 1; i < json_array_size(values); i++) {
            double best = json_number_value(json_array_get(values, chosen));
            double value = json_number_value(json_array_get(values, i));

            if (best > limit ? value <= best : value >= best && value <= limit)
                chosen = i;
        }
        swarm_set_knob(draft, name, values, chosen);
    }
}

void
swarm_record_yield(struct swarm *s, const json_t *draft, bool fruitful)
{
    json_t *choice;
    size_t i;

    json_array_foreach (json_object_get(draft, "choices"), i, choice) {
        json_t *row = tally_row(s->yields, json_string_value(choice));

        tally_add(row, "trials", 1);
        tally_add(row, "fruitful", fruitful);
    }
}

void
swarm_record_knobs(const struct swarm *s, const json_t *draft, json_t *counts)
{
    json_auto_t *knobs = draft == NULL ? NULL : swarm_knobs(s);
    json_t *values, *value;
    const char *name;
    size_t i;

    json_object_foreach (knobs, name, values) {
        const json_t *chosen =
            json_get_path(draft, "scenario", "system", KNOBS_KEY, name);

        json_array_foreach (values, i, value) {
            CLEANUP_FREE char *text =
                json_dumps(value, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));

            tally_add(tally_row(counts, name),
                      json_is_string(value) ? json_string_value(value) : text,
                      chosen == NULL ? i == 0 : json_equal(chosen, value));
        }
    }
}
