/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <math.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/json-get.h"
#include "base/text/quantity.h"
#include "harness/run/subject/sketch.h"
#include "harness/scenario/more-workloads.h"
#include "nemesis/plan/schedule.h"
#include "systems/knobs.h"

unsigned
sketch_node_count(const json_t *scenario)
{
    return (unsigned)json_get_int(scenario, "nodes");
}

int64_t
sketch_window_ms(const json_t *scenario)
{
    int64_t ns = 0;

    duration_parse(json_get_text(scenario, "window"), &ns);
    return ns / NS_PER_MS;
}

json_t *
sketch_workload(const json_t *scenario)
{
    return json_object_get(scenario, "workload");
}

json_t *
sketch_workloads(const json_t *scenario)
{
    json_t *all = json_pack("[O*]", sketch_workload(scenario));

    json_array_extend(all, json_object_get(scenario, MORE_WORKLOADS_KEY));
    return all;
}

json_t *
sketch_schedule(const json_t *scenario)
{
    return json_object_get(scenario, "nemesis");
}

json_t *
sketch_faults(const json_t *scenario)
{
    return json_object_get(sketch_schedule(scenario), "faults");
}

json_t *
sketch_knobs(const json_t *scenario)
{
    return json_get_path(scenario, "system", KNOBS_KEY);
}

void
sketch_set_window(json_t *scenario, int64_t ms)
{
    json_object_set_new(scenario, "window", sketch_duration(ms));
}

void
sketch_set_knob(json_t *scenario, const char *name, json_t *value)
{
    json_auto_t *chosen = json_pack("{s:O}", name, value);
    json_t *system = json_incref(json_object_get(scenario, "system"));

    json_object_set_new(scenario, "system",
                        knobs_apply(system ?: json_object(), chosen));
}

void
sketch_shrink_knobs(json_t *scenario, const struct subject *s, double limit)
{
    json_auto_t *knobs = subject_varied_knobs(s);
    const char *name;
    json_t *values;

    json_object_foreach (knobs, name, values) {
        size_t index = knobs_choose_small(values, limit);

        if (index > 0)
            sketch_set_knob(scenario, name, json_array_get(values, index));
    }
}

void
sketch_lower_thresholds(json_t *scenario, const struct subject *s)
{
    json_auto_t *knobs = subject_varied_knobs(s);
    const char *name;
    json_t *values, *value;
    size_t i;

    json_object_foreach (knobs, name, values) {
        json_t *least = json_array_get(values, 0);

        json_array_foreach (values, i, value)
            if (json_number_value(value) > 0 &&
                json_number_value(value) <
                    (json_number_value(least) ?: INFINITY))
                least = value;
        if (least != json_array_get(values, 0))
            sketch_set_knob(scenario, name, least);
    }
}

void
sketch_start_schedule(json_t *scenario, int64_t wait_ms)
{
    json_object_set_new(scenario, "nemesis",
                        json_pack("{s:s, s:i, s:{s:s}, s:b, s:o, s:[]}",
                                  "start_after", "0s", "max_concurrent",
                                  PLAN_CONCURRENT_MAX, "budget", "nodes_down",
                                  "all", "optional", 1, "wait",
                                  sketch_duration(wait_ms), "faults"));
}

void
sketch_set_rate(json_t *workload, const struct subject *s, double rate)
{
    double own_max = json_number_value(json_get_path(
        s->families, json_get_text(workload, "name"), "rate_max"));

    rate = fmin(fmax(rate, SKETCH_RATE_MIN),
                own_max > 0 ? own_max : SKETCH_RATE_MAX);
    if (json_object_get(workload, "rate") != NULL)
        json_object_set_new(workload, "rate", json_integer((json_int_t)rate));
}

json_t *
sketch_duration(int64_t ms)
{
    return quantity_of_ns(MAX(ms, 1) * NS_PER_MS);
}

json_t *
sketch_seconds(int64_t ns)
{
    return quantity_format(roundup(ns, NS_PER_S), QUANTITY_SHORT);
}
