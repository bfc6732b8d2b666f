/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <math.h>

#include "base/json-get.h"
#include "harness/run/subject/sketch.h"
#include "harness/run/subject/template.h"
#include "harness/scenario/more-workloads.h"
#include "workloads/catalog.h"

double
template_between(struct rng *rng, double low, double high)
{
    return low * pow(high / low, rng_unit(rng));
}

static int64_t
template_draw_ms(int64_t unit_ns, struct rng *rng, double low, double high)
{
    double unit_ms = (double)unit_ns / (double)NS_PER_MS;

    return (int64_t)ceil(unit_ms * template_between(rng, low, high));
}

int64_t
template_time_ms(const struct kinds *k, struct rng *rng, double low,
                 double high)
{
    return template_draw_ms(k->calibration->scale_ns, rng, low, high);
}

json_t *
template_scale_time(const json_t *template, int64_t unit_ns, struct rng *rng)
{
    const json_t *factor = json_object_get(template, "T");
    int64_t min = json_get_int(template, "min"),
            max = json_get_int(template, "max"), ms;

    if (factor == NULL)
        return NULL;
    if (json_is_array(factor))
        ms = template_draw_ms(unit_ns, rng,
                              json_number_value(json_array_get(factor, 0)),
                              json_number_value(json_array_get(factor, 1)));
    else
        ms = llround(json_number_value(factor) * (double)unit_ns) / NS_PER_MS;
    ms = ms < min ? min : max > 0 && ms > max ? max : ms;
    if (json_get_is(template, "unit", "number"))
        return json_integer(json_get_bool(template, "negative") ? -ms : ms);
    return sketch_duration(ms);
}

json_t *
template_fill(const struct kinds *k, const json_t *template, struct rng *rng)
{
    json_t *filled, *value;
    const char *key;

    if (json_is_array(template))
        return template_fill(
            k,
            json_array_get(template, rng_below(rng, json_array_size(template))),
            rng);
    if (!json_is_object(template))
        return json_deep_copy(template);
    filled = template_scale_time(template, k->calibration->scale_ns, rng);
    if (filled != NULL)
        return filled;
    filled = json_object();
    json_object_foreach ((json_t *)template, key, value)
        json_object_set_new(filled, key, template_fill(k, value, rng));
    return filled;
}

struct workload *
template_new_workload(const struct kinds *k, const json_t *workload)
{
    json_auto_t *params = json_copy((json_t *)workload);

    json_object_del(params, "name");
    json_object_del(params, "clients");
    json_object_del(params, "rate");
    return workload_new(k->subject->system, json_get_text(workload, "name"),
                        params, 0, SCENARIO_CLIENTS_DEFAULT,
                        &(struct error){0});
}

static bool
template_workload_takes(const struct kinds *k, const json_t *workload)
{
    struct workload *w = template_new_workload(k, workload);

    if (w != NULL)
        w->ops->free(w);
    return w != NULL;
}

bool
template_change_workload(const struct kinds *k, json_t *workload,
                         const json_t *template, struct rng *rng)
{
    json_auto_t *change = template_fill(k, template, rng);
    json_auto_t *changed = json_copy(workload);

    return json_object_update(changed, change) == 0 &&
           template_workload_takes(k, changed) &&
           json_object_update(workload, change) == 0;
}

void
template_vary_workload(const struct kinds *k, json_t *workload,
                       const json_t *changes, double chance, struct rng *rng)
{
    json_t *template;
    size_t i;

    json_array_foreach (changes, i, template)
        if (rng_chance(rng, chance))
            template_change_workload(k, workload, template, rng);
}
