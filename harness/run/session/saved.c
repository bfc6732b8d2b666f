/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "base/yaml.h"
#include "harness/run/parts.h"
#include "harness/run/session/saved.h"
#include "harness/scenario/more-workloads.h"
#include "harness/scenario/readable.h"
#include "harness/scenario/steps.h"
#include "harness/scenario/system-path.h"
#include "harness/trial/trial.h"

/* Returns the name alone if there are no parameters. */
static json_t *
saved_named(const char *name, const json_t *params)
{
    json_auto_t *map = json_pack("{s:s}", "name", name);

    json_object_update(map, (json_t *)params);
    return json_object_size(map) == 1 ? json_string(name) : TAKE(map);
}

/* 'ordeal up' has switched the crash points on, by an argument. */
static json_t *
saved_system(const struct trial_spec *spec, const json_t *steps)
{
    const struct scenario *s = spec->scenario;
    struct error ignored = {0};
    CLEANUP_FREE char *text = trial_scenario_text(spec);
    json_auto_t *root = yaml_load_text("", text, strlen(text), &ignored);
    json_t *system = json_object_get(root, "system"), *step;
    json_auto_t *params = json_object();
    size_t i;

    json_object_update(params, system);
    json_array_foreach (steps, i, step) {
        const struct fault_ops *f = fault_find(json_get_text(step, "fault"));

        if (f != NULL && (f->needs & FAULT_NEEDS_CRASH_POINTS) != 0)
            json_object_set(params, "arguments",
                            json_object_get(s->system_params, "arguments"));
    }
    return saved_named(json_string_value(system)
                           ?: json_get_string_or(system, "name", s->system),
                       params);
}

json_t *
saved_scenario(const struct trial_spec *spec, json_t *steps, bool with_rate)
{
    const struct scenario *s = spec->scenario;
    json_auto_t *load = json_deep_copy(s->workload_params);

    if (with_rate)
        json_object_set_new(load, "rate", json_real(s->rate));
    if (s->client_count != SCENARIO_CLIENTS_DEFAULT)
        json_object_set_new(load, "clients",
                            json_integer((json_int_t)s->client_count));
    return json_pack("{s:s, s:o, s:o, s:I, s:o, s:O*}", "id", s->id, "system",
                     saved_system(spec, steps), "provider",
                     saved_named(s->provider, s->provider_params), "nodes",
                     (json_int_t)s->node_count, "workload",
                     saved_named(s->workload, load), STEPS_KEY, steps);
}

char *
saved_text(const json_t *scenario, const char *comment, const char *path,
           struct error *err)
{
    CLEANUP(buf_release) struct buf text = {.max = SCENARIO_BYTES_MAX};
    json_auto_t *copy = json_deep_copy(scenario), *read = NULL;
    CLEANUP(scenario_free_p) struct scenario *s = NULL;

    if (path != NULL)
        system_paths_make_portable(json_object_get(copy, "system"), path,
                                   false);
    if (!readable_scenario(copy, NULL, comment, &text)) {
        error_set(err, ERROR_CONFIG, "the scenario is larger than 1 MiB");
        return NULL;
    }
    read = yaml_load_text("the scenario", text.data, text.len, err);
    if (read == NULL ||
        system_paths_resolve(json_object_get(read, "system"), path, err) < 0 ||
        (s = scenario_from_json(NULL, read, err)) == NULL ||
        parts_check(s, err) < 0)
        return NULL;
    return buf_take(&text);
}
