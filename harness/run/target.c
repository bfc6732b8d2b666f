/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "harness/run/parts.h"
#include "harness/run/target.h"
#include "harness/scenario/system-path.h"
#include "systems/knobs.h"

/* Prefers more nodes to fewer: the scenario's faults may need them. */
static void
target_fit_nodes(struct scenario *s)
{
    struct error ignored = {0}; /* parts_check() reports it */
    CLEANUP(system_free_p)
    struct system *system = system_new(s->system, s->system_params, &ignored);
    uint64_t wanted = s->node_count;

    for (unsigned n = 1; system != NULL && n <= NODE_COUNT_MAX; n++) {
        if ((system->node_counts >> n & 1) == 0)
            continue;
        s->node_count = n;
        if (n >= wanted)
            return;
    }
}

json_t *
target_kept_knobs(const char *system, json_t *knobs)
{
    struct error ignored = {0}; /* the run reports it */
    json_auto_t *root = json_pack("{s:s, s:s, s:s}", "id", "x", "workload", "x",
                                  "system", system);
    CLEANUP(scenario_free_p)
    struct scenario *s = root == NULL || knobs == NULL
                             ? NULL
                             : scenario_from_json("", root, &ignored);
    CLEANUP(system_free_p)
    struct system *made =
        s == NULL ? NULL : system_new(s->system, s->system_params, &ignored);
    json_auto_t *listed = made == NULL ? NULL : system_knobs(made);
    json_auto_t *kept = json_object();
    const char *name;
    json_t *value;

    json_object_foreach (knobs, name, value) {
        if (json_array_size(json_object_get(listed, name)) > 1)
            json_object_set(kept, name, value);
    }
    return json_object_size(kept) == 0 ? NULL : TAKE(kept);
}

static int
target_set_knobs(const struct target *t, struct scenario *s, struct error *err)
{
    CLEANUP(system_free_p)
    struct system *system =
        system_new(s->system, s->system_params, &(struct error){0});

    /* parts_check() reports an unknown system. */
    if (system != NULL && knobs_check_choices(system, t->knobs, err) < 0)
        return error_wrap(err, "--knob");
    s->system_params = knobs_apply(s->system_params, t->knobs);
    return 0;
}

int
target_apply(const struct target *t, struct scenario *s, struct error *err)
{
    json_auto_t *kept =
        json_pack("{s:o*}", KNOBS_KEY, target_kept_knobs(t->system, s->knobs));
    const char *name;
    json_t *value;

    if (t->system != NULL && (parts_check_system_name(t->system, err) < 0 ||
                              scenario_use_system(s, t->system, err) < 0))
        return error_wrap(err, "--system");
    json_object_update_recursive(s->system_params, kept);
    json_object_foreach (s->knobs, name, value) {
        if (json_get_path(kept, KNOBS_KEY, name) == NULL &&
            json_object_get(t->knobs, name) == NULL)
            log_warning("run", "--system drops the scenario's knob '%s'", name);
    }
    if (t->knobs != NULL && target_set_knobs(t, s, err) < 0)
        return -1;
    if (t->provider != NULL)
        scenario_use_provider(s, t->provider);
    if (t->uri != NULL)
        json_object_set_new(s->provider_params, "uri", json_string(t->uri));
    if (t->node_count != 0)
        s->node_count = t->node_count;
    else if (t->system != NULL || !s->names_node_count)
        target_fit_nodes(s);
    return 0;
}

/* Returns the value of "system" in a scenario that had 'own', or NULL. */
static json_t *
target_system_value(const struct target *t, const json_t *own)
{
    json_auto_t *kept =
        target_kept_knobs(t->system, json_object_get(own, KNOBS_KEY));
    json_t *system =
        t->system == NULL ? json_deep_copy(own) : system_path_pinned(t->system);

    if (kept != NULL)
        system = json_pack("{s:o, s:O}", "name", system, KNOBS_KEY, kept);
    return t->knobs == NULL
               ? system
               : knobs_apply(system ?: json_string(SCENARIO_SYSTEM_DEFAULT),
                             t->knobs);
}

void
target_fold(const struct target *t, json_t *root)
{
    static const char *const sizes[] = {NODE_SIZE_KEYS};

    json_object_set_new(
        root, "system",
        target_system_value(t, json_object_get(root, "system")));
    if (t->provider != NULL) {
        json_t *provider = json_pack("{s:s}", "name", t->provider);

        for (size_t i = 0; i < ARRAY_LEN(sizes); i++)
            json_object_set(provider, sizes[i],
                            json_get_path(root, "provider", sizes[i]));
        json_object_set_new(root, "provider", provider);
    }
    if (t->node_count != 0)
        json_object_set_new(root, "nodes",
                            json_integer((json_int_t)t->node_count));
}

int
target_save_scenario(const struct target *t, const json_t *definition,
                     const char *path, struct error *err)
{
    json_auto_t *root = json_deep_copy(definition);
    CLEANUP_FREE char *text = NULL;

    target_fold(t, root);
    system_paths_make_portable(json_object_get(root, "system"), path, true);
    text = json_dumps(root, JSON_INDENT(2) | JSON_REAL_PRECISION(15));
    return file_write_atomic(path, text, strlen(text), 0644, err);
}

json_t *
target_build_params(const char *name, const json_t *definition,
                    struct error *err)
{
    CLEANUP(scenario_free_p)
    struct scenario *s = definition == NULL
                             ? scenario_load(name, err)
                             : scenario_from_json(name, definition, err);
    CLEANUP(system_free_p)
    struct system *made =
        s == NULL ? NULL : system_new(s->system, s->system_params, err);

    return made == NULL || system_check(made, err) < 0
               ? NULL
               : scenario_build_params(s);
}
