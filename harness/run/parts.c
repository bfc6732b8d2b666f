/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "analyzer/result-service.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/file.h"
#include "base/suggest.h"
#include "base/text/quantity.h"
#include "harness/load/tamper.h"
#include "harness/run/parts.h"
#include "harness/run/session/playback.h"
#include "harness/scenario/catalog.h"
#include "harness/scenario/more-workloads.h"
#include "harness/scenario/yaml-line.h"
#include "harness/trial/model.h"
#include "nemesis/plan/presets.h"
#include "nodes/provider.h"
#include "systems/registry.h"
#include "workloads/catalog.h"

/* ---- names ---- */

/* Takes 'names'. */
static bool
parts_is_among(const char *name, json_t *names)
{
    bool found = false;
    json_t *each;
    size_t i;

    json_array_foreach (names, i, each)
        found = found || strcmp(json_string_value(each), name) == 0;
    json_decref(names);
    return found;
}

json_t *
parts_system_names(void)
{
    json_t *names = catalog_systems();

    for (const struct system_entry *e = system_registry; e->system != NULL; e++)
        json_array_append_new(names, json_string(e->system->name));
    return names;
}

bool
parts_has_system(const char *name)
{
    for (const struct system_entry *e = system_registry; e->system != NULL; e++)
        if (strcmp(e->system->name, name) == 0)
            return true;
    return parts_is_among(name, catalog_systems());
}

int
parts_check_system_name(const char *name, struct error *err)
{
    struct suggestion s = {.word = name, .guesses = "systems"};

    if (scenario_is_file(name) || parts_has_system(name))
        return 0;
    if (path_exists(name))
        return error_key(err, "name", "no system '%s'; did you mean './%s'?",
                         name, name);
    suggest_consider_all(&s, parts_system_names());
    return error_key(err, "name", "no system '%s' ('ordeal list systems')%s",
                     name, s.text);
}

/* 'own' is the key "workloads" of a system, or NULL. */
static int
parts_refuse_workload(json_t *own, const char *name, struct error *err)
{
    struct suggestion s = {.word = name, .guesses = "workloads"};
    const char *key;
    json_t *one;

    json_object_foreach (own, key, one)
        suggest_consider(&s, key);
    for (size_t i = 0; workload_registry[i] != NULL; i++) {
        const struct workload_ops *w = workload_registry[i];

        suggest_consider(&s, w->name);
        /* Jepsen names workloads by their model: "cas-register". */
        if (s.text[0] == '\0' && w->model != NULL &&
            strcmp(w->model, name) == 0 && strcmp(w->name, w->capability) == 0)
            s = suggest(w->name, (const char *const[]){w->name, NULL});
    }
    return error_key(err, name, "no workload '%s' ('ordeal list workloads')%s",
                     name, s.text);
}

int
parts_check_workload_name(const char *name, struct error *err)
{
    return workload_find(name) != NULL ||
                   parts_is_among(name, catalog_families())
               ? 0
               : parts_refuse_workload(NULL, name, err);
}

/* ---- how they fit together ---- */

/* Its parameters are known by making one. */
static int
parts_check_workload(const struct scenario *s, const struct system *system,
                     const char *key, struct error *err)
{
    struct workload *workload =
        workload_new(system, s->workload, s->workload_params, 0,
                     (unsigned)s->client_count, err);
    int result;

    if (workload == NULL)
        return error_wrap(err, "%s", key);
    result = trial_check_level("level", workload->level, err);
    workload->ops->free(workload);
    return result;
}

static int
parts_check_provider(const struct scenario *s, const struct provider_ops *ops,
                     struct error *err)
{
    struct provider provider;

    /* The size of nodes may also stand at the top level. */
    if (provider_open(&provider, ops, clock_monotonic(), s->provider_params,
                      err) < 0)
        return yaml_line_of(s->path, err) != 0 ? -1 : error_at(err, "provider");
    provider_close(&provider);
    return 0;
}

static int
parts_check_nodes(const struct scenario *s, const struct system *system,
                  struct error *err)
{
    CLEANUP(buf_release) struct buf counts = {.max = 256};

    if (system->node_counts == 0 || system->node_counts >> s->node_count & 1)
        return 0;
    for (unsigned i = 1; i <= NODE_COUNT_MAX; i++) {
        if ((system->node_counts >> i & 1) == 0)
            continue;
        buf_printf(&counts, "%s%u", counts.len == 0 ? "" : " or ", i);
        if (i < NODE_COUNT_MAX && system->node_counts >> i ==
                                      UINT64_MAX >> (63 - NODE_COUNT_MAX + i)) {
            buf_puts(&counts, " or more");
            break;
        }
    }
    return error_key(err, "nodes", "system '%s' runs on %s nodes, not on %u",
                     s->system, buf_text(&counts), (unsigned)s->node_count);
}

int
parts_check_served(const struct system *system, const char *name,
                   struct error *err)
{
    const struct workload_ops *workload = workload_find(name);
    CLEANUP(buf_release) struct buf served = {.max = 256};
    json_auto_t *all = workloads_of(system);
    const char *key;
    json_t *one;

    if (json_object_get(all, name) != NULL ||
        workload_is_on_request(system, name))
        return 0;
    if (workload == NULL)
        return parts_refuse_workload(json_object_get(system->params, OWN_KEY),
                                     name, err);
    json_object_foreach (all, key, one)
        buf_printf(&served, "%s%s", served.len == 0 ? "; it serves " : ", ",
                   key);
    return error_key(err, name,
                     "system '%s' has no capability '%s', which workload '%s' "
                     "needs%s",
                     system->name, workload->capability, workload->name,
                     buf_text(&served));
}

/* A system whose capabilities no workload asks for cannot run at all. */
static int
parts_check_typos(const struct system *system, struct error *err)
{
    struct suggestion s = {.word = system->capabilities[0]};

    if (workload_first_own(system) != NULL)
        return 0;
    if (s.word == NULL)
        return error_key(
            err, "capabilities",
            "the system has no 'capabilities' and no workload of its own");
    for (size_t i = 0; workload_registry[i] != NULL; i++) {
        if (system_serves(system, workload_registry[i]->capability))
            return 0;
        suggest_consider(&s, workload_registry[i]->capability);
    }
    return error_key(err, "capabilities",
                     "capabilities: no workload asks for the capability '%s' "
                     "(docs/WORKLOADS.md has them all)%s",
                     s.word, s.text);
}

int
parts_check_own(const struct system *system, struct error *err)
{
    const char *name;
    json_t *one;

    if (workloads_check(system, err) < 0)
        return -1;
    json_object_foreach (json_object_get(system->params, OWN_KEY), name, one) {
        const json_t *canary = json_object_get(one, "canary");

        if (!json_is_false(canary) && tamper_check(canary, err) < 0) {
            error_wrap(err, OWN_KEY ": %s: 'canary' is false or a tamper",
                       name);
            error_at(err, "canary");
            error_at(err, name);
            return error_at(err, OWN_KEY);
        }
    }
    return trial_check_own_models(system, err);
}

/* A misspelt class would leave its faults out. 'keys' are those of a system or
 * of a role. */
static int
parts_check_tolerates(const json_t *keys, struct error *err)
{
    json_t *list = json_object_get(keys, "tolerates"), *item;
    CLEANUP(buf_release) struct buf names = {.max = ERROR_TEXT_MAX};
    const struct presets *presets;
    const char *name;
    size_t i;

    json_object_foreach (json_object_get(keys, ROLES_KEY), name, item) {
        if (parts_check_tolerates(item, err) < 0) {
            error_wrap(err, ROLES_KEY ": %s", name);
            error_at(err, name);
            return error_at(err, ROLES_KEY);
        }
    }
    if (list == NULL)
        return 0;
    presets = presets_get(err);
    if (presets == NULL)
        return -1;
    FOR_EACH (class, presets->classes)
        buf_printf(&names, "%s%s", names.len == 0 ? "" : ", ", class->name);
    json_array_foreach (list, i, item) {
        name = json_string_value(item) ?: "";
        if (DICT_GET(presets->classes, name) == NULL) {
            error_key(err, name,
                      "tolerates: no fault class '%.64s'; there are %s", name,
                      buf_text(&names));
            return error_at(err, "tolerates");
        }
    }
    return json_is_array(list)
               ? 0
               : error_key(err, "tolerates",
                           "'tolerates' must be a list of fault classes: %s",
                           buf_text(&names));
}

/* A misspelt class would have no limit. */
static int
parts_check_max_outage(const json_t *keys, struct error *err)
{
    json_t *limits = json_object_get(keys, "max_outage"), *value;
    const struct presets *presets;
    const char *name;

    if (json_object_size(limits) == 0)
        return 0;
    presets = presets_get(err);
    if (presets == NULL)
        return -1;
    json_object_foreach (limits, name, value) {
        struct suggestion close = {.word = name};
        int64_t ns;

        FOR_EACH (class, presets->classes)
            suggest_consider(&close, class->name);
        suggest_consider(&close, SERVICE_CLASS_COMBINED);
        if (DICT_GET(presets->classes, name) == NULL &&
            !string_is(name, SERVICE_CLASS_COMBINED))
            error_key(err, name, "max_outage: no fault class '%.64s'%s", name,
                      close.text);
        else if (!quantity_duration(value, &ns) || ns <= 0)
            error_key(err, name,
                      "max_outage: '%s' must be a duration, for example 5s",
                      name);
        else
            continue;
        return error_at(err, "max_outage");
    }
    return 0;
}

static int
parts_check_description(const struct system *system, struct error *err)
{
    const struct system *builtin = system_find(system->name);

    if (builtin != NULL && builtin->ops != system->ops)
        return error_key(err, "name",
                         "'%s' is a system of Ordeal's own: yours needs "
                         "another name",
                         system->name);
    if (system_check(system, err) < 0 || parts_check_own(system, err) < 0 ||
        parts_check_typos(system, err) < 0 ||
        parts_check_tolerates(system->params, err) < 0 ||
        parts_check_max_outage(system->params, err) < 0)
        return -1;
    return trial_check_level("isolation", system->promises.isolation, err);
}

/* Whether the wrong key is one that the scenario sets for its system. A map may
 * have entries of both files. */
static bool
parts_is_override(const struct scenario *s, const struct error *err)
{
    const json_t *own = err->path_size == 0 || strcmp(err->path, "name") == 0
                            ? NULL
                            : json_object_get(s->named_system, err->path);

    return own != NULL &&
           (!json_is_object(own) || yaml_line_of(s->system_path, err) == 0);
}

struct system *
parts_system(const struct scenario *s, struct error *err)
{
    CLEANUP(system_free_p)
    struct system *system = system_new(s->system, s->system_params, err);

    if (system == NULL && s->system_path == NULL)
        parts_check_system_name(s->system, err);
    else if (system == NULL)
        error_key(err, "name",
                  "'%s' is no system that ships, so 'client' must be the "
                  "command that runs its client program, or 'protocol' its "
                  "protocol",
                  s->system);
    else if (parts_check_description(system, err) == 0)
        return TAKE(system);
    if (s->system_path == NULL || parts_is_override(s, err))
        error_at(err, "system");
    else
        yaml_locate_error(s->system_path, err);
    return NULL;
}

static int
parts_check_more_workloads(const struct scenario *s,
                           const struct system *system, struct error *err)
{
    json_auto_t *seen =
        json_pack("[s]", workload_capability(system, s->workload));

    if (s->more_count > MORE_WORKLOADS_MAX)
        return error_key(err, MORE_WORKLOADS_KEY,
                         MORE_WORKLOADS_KEY ": at most %d", MORE_WORKLOADS_MAX);
    if (s->tamper != NULL || s->checker != NULL)
        return error_key(err, MORE_WORKLOADS_KEY,
                         MORE_WORKLOADS_KEY
                         ": a scenario with '%s' has only one workload",
                         s->tamper != NULL ? "tamper" : "checker");
    for (size_t i = 0; i < s->more_count; i++) {
        const struct scenario view = more_workloads_view(s, i);
        const char *capability = workload_capability(system, view.workload);

        if (json_array_has(seen, capability))
            return error_key(err, MORE_WORKLOADS_KEY,
                             MORE_WORKLOADS_KEY
                             ": two workloads have the capability '%s', and "
                             "would use the same keys",
                             capability);
        json_array_append_new(seen, json_string(capability));
        if (parts_check_served(system, view.workload, err) < 0 ||
            workload_check_sharing(system, view.workload, err) < 0)
            return error_wrap_key(err, MORE_WORKLOADS_KEY);
        if (parts_check_workload(&view, system, MORE_WORKLOADS_KEY, err) < 0) {
            error_at_index(err, i);
            return error_at(err, MORE_WORKLOADS_KEY);
        }
    }
    return workload_check_sharing(system, s->workload, err);
}

int
parts_check(const struct scenario *s, struct error *err)
{
    const struct provider_ops *provider = provider_need(s->provider, err);
    CLEANUP(system_free_p) struct system *system = NULL;

    if (provider == NULL || parts_check_provider(s, provider, err) < 0 ||
        (system = parts_system(s, err)) == NULL)
        return -1;
    if (parts_check_served(system, s->workload, err) < 0)
        return error_at(err, "workload");
    if (parts_check_nodes(s, system, err) < 0)
        return -1;
    if (tamper_check(s->tamper, err) < 0)
        return -1;
    if (parts_check_workload(s, system, "workload", err) < 0)
        return error_at(err, "workload");
    if (playback_check(s, system, err) < 0)
        return -1;
    return s->more_count == 0 ? 0 : parts_check_more_workloads(s, system, err);
}
