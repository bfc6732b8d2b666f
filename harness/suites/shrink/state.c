/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "base/yaml.h"
#include "harness/suites/shrink/happened.h"
#include "harness/suites/shrink/smaller.h"
#include "harness/suites/shrink/state.h"
#include "nemesis/fault/registry.h"
#include "nemesis/plan/schedule.h"

#define SHRINK_FORMAT 3

static json_t *
shrink_load_json(const char *dir, const char *name, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);
    json_error_t json_error;
    json_t *json = json_load_file(path, 0, &json_error);

    if (json == NULL)
        error_set(err, ERROR_CONFIG, "%s: %s", path, json_error.text);
    return json;
}

/* The checkers that found a violation, or the one of them that was asked for.
 */
static json_t *
shrink_checkers(const json_t *manifest, const char *only, struct error *err)
{
    json_t *names = json_array(), *checker;
    size_t i;

    json_array_foreach (json_object_get(manifest, "checkers"), i, checker) {
        json_t *name = json_object_get(checker, "checker");

        if (json_is_string(name) &&
            json_get_is(checker, "verdict", "invalid") &&
            (only == NULL || strcmp(only, json_string_value(name)) == 0))
            json_array_append(names, name);
    }
    if (json_array_size(names) > 0)
        return names;
    json_decref(names);
    error_set(err, ERROR_CONFIG, "%s%s found no violation in this run",
              only == NULL ? "the checkers" : "the checker ",
              only == NULL ? "" : only);
    return NULL;
}

/* What a repetition of the run needs beside plan and clients. */
static json_t *
shrink_options(const json_t *manifest, const struct target *target)
{
    static const char *const keys[] = {"system",    "provider", "bug",
                                       "rate",      "clients",  "liveness",
                                       "disk-model"};
    json_t *options = json_object();

    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        json_object_set_new(options, keys[i],
                            json_string(bundle_option(manifest, keys[i])));
    if (json_get_is(manifest, "provider", REPORT_DETERMINISTIC))
        json_object_set_new(options, "provider", json_string(TARGET_LOCAL));
    if (target->system != NULL)
        json_object_set_new(options, "system", json_string(target->system));
    if (target->provider != NULL)
        json_object_set_new(options, "provider", json_string(target->provider));
    return options;
}

static void
shrink_set_options(json_t *scenario, const json_t *options)
{
    const char *rate = json_get_string(options, "rate");
    json_t *workload = json_object_get(scenario, "workload");
    json_t *system = json_object_get(options, "system");
    json_t *knobs = target_kept_knobs(
        json_string_value(system), json_get_path(scenario, "system", "knobs"));

    json_object_update_new(
        scenario,
        json_pack("{s:o*, s:O*, s:O*, s:O*}", "system",
                  knobs == NULL
                      ? json_incref(system)
                      : json_pack("{s:O, s:o}", "name", system, "knobs", knobs),
                  "provider", json_object_get(options, "provider"), "liveness",
                  json_object_get(options, "liveness"), "disk_model",
                  json_object_get(options, "disk-model")));
    if (rate == NULL)
        return;
    if (json_is_string(workload)) {
        workload = json_pack("{s:O}", "name", workload);
        json_object_set_new(scenario, "workload", workload);
    }
    json_object_set_new(workload, "rate", json_real(strtod(rate, NULL)));
}

static json_t *
shrink_scenario(const char *bundle, const json_t *options, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", bundle);
    json_t *scenario = yaml_load_file(path, err);

    if (scenario != NULL)
        shrink_set_options(scenario, options);
    return scenario;
}

/* The manifest of a finished bundle. */
static json_t *
shrink_manifest(const char *bundle, struct error *err)
{
    CLEANUP_FREE char *phase = NULL;
    enum bundle_state state = bundle_state(bundle, &phase);

    if (state == BUNDLE_FINISHED)
        return shrink_load_json(bundle, BUNDLE_MANIFEST, err);
    error_set(err, ERROR_CONFIG,
              state == BUNDLE_FOREIGN ? "'%s' is not a bundle"
                                      : "the run of '%s' is not finished",
              bundle);
    return NULL;
}

static json_t *
shrink_plan(const char *bundle, uint64_t node_count, struct error *err)
{
    json_t *json = shrink_load_json(bundle, "plan.json", err);
    struct plan plan;

    if (json == NULL)
        return NULL;
    if (node_count != 0)
        smaller_set_nodes(json, (unsigned)node_count);
    if (plan_from_json(json, &plan, err) < 0) {
        error_wrap(err, "%s/plan.json", bundle);
        json_decref(json);
        return NULL;
    }
    plan_release(&plan);
    return json;
}

/* Replaces the state's plan by what happened. */
static void
shrink_start_from_run(json_t *state, const json_t *manifest)
{
    const char *signature = json_get_string(state, "signature");
    const json_t *plan = json_object_get(state, "plan");
    json_auto_t *findings = json_array();
    json_auto_t *happened = NULL;
    json_t *finding;
    size_t i;

    json_array_foreach (json_object_get(manifest, "findings"), i, finding) {
        if (signature == NULL
                ? json_array_has(json_object_get(state, "checkers"),
                                 json_get_text(finding, "checker"))
                : json_get_is(finding, "signature", signature) ||
                      json_get_is(finding, "former", signature))
            json_array_append(findings, finding);
    }
    happened = happened_plan(json_get_text(state, "bundle"), plan, findings);
    json_object_set_new(state, "before",
                        json_pack("{s:O, s:O, s:O, s:O}", "faults",
                                  json_object_get(happened, "faults"),
                                  "window_ms",
                                  json_object_get(plan, "window_ms"), "nodes",
                                  json_object_get(plan, "nodes"), "clients",
                                  json_object_get(state, "clients")));
    json_object_del(happened, "faults");
    json_object_update(state, happened);
    json_object_set_new(
        state, "anomaly",
        json_string(diagnosis_anomaly(
            manifest, signature == NULL ? json_object_get(manifest, "diagnosis")
                                        : json_array_get(findings, 0))));
}

json_t *
shrink_state_new(const char *bundle, const char *checker, const char *signature,
                 const struct target *target, int64_t wall_ns,
                 struct error *err)
{
    json_auto_t *manifest = shrink_manifest(bundle, err);
    json_auto_t *plan = NULL, *checkers = NULL, *scenario = NULL;
    json_auto_t *options = shrink_options(manifest, target);
    CLEANUP_FREE char *path = realpath(bundle, NULL);
    const char *clients = json_get_string(options, "clients");
    char started[21];
    json_t *state;

    if (manifest == NULL)
        return NULL;
    plan = shrink_plan(bundle, target->node_count, err);
    checkers = plan == NULL ? NULL : shrink_checkers(manifest, checker, err);
    scenario = checkers == NULL ? NULL : shrink_scenario(bundle, options, err);
    if (scenario == NULL)
        return NULL;
    if (target->node_count != 0)
        json_object_set(scenario, "nodes", json_object_get(plan, "nodes"));
    clock_format_utc(wall_ns, started);
    state = json_pack(
        "{s:i, s:s, s:s, s:s, s:s, s:O, s:O, s:O, s:o, s:i, s:O, s:i, s:[], "
        "s:[]}",
        "ordeal-shrink", SHRINK_FORMAT, "version", PACKAGE_VERSION, "state",
        "running", "started_at", started, "bundle",
        path == NULL ? bundle : path, "scenario", scenario, "plan", plan,
        "checkers", checkers, "seed",
        json_sprintf("%" PRIu64, rng_fresh_seed()), "clients",
        clients == NULL ? 1 : (int)strtoul(clients, NULL, 10), "options",
        options, "spent_ms", 0, "answers", "running");
    json_object_set_new(state, "signature", json_string(signature));
    shrink_start_from_run(state, manifest);
    return state;
}

json_t *
shrink_state_load(const char *dir, struct error *err)
{
    json_t *state = shrink_load_json(dir, SHRINK_FILE, err);
    int64_t format = json_get_int(state, "ordeal-shrink");

    if (state == NULL || (format >= 1 && format <= SHRINK_FORMAT))
        return state;
    error_set(err, ERROR_CONFIG,
              "%s/" SHRINK_FILE
              ": ordeal %s wrote it in a format that " PACKAGE_VERSION
              " does not read; start again from its bundle",
              dir, json_get_string_or(state, "version", "(no version)"));
    json_decref(state);
    return NULL;
}

int
shrink_state_save(const char *dir, const json_t *state, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" SHRINK_FILE, dir);
    CLEANUP_FREE char *text = json_dumps(state, JSON_INDENT(1));

    return file_write_atomic(path, text, strlen(text), 0644, err);
}

/* The same order of calls as when the answers came: the same cases. */
static bool
shrink_tell(struct search *search, const json_t *answer)
{
    size_t number = (size_t)json_get_int(answer, "case");

    search_next(search);
    if (json_get_bool(answer, "hurry")) {
        search_hurry(search, (unsigned)json_get_int(answer, "repeats"));
        return true;
    }
    if (number >= search_case_count(search))
        return false;
    if (json_get_bool(answer, "refused"))
        search_refuse(search, number);
    else
        search_result(search, number, json_get_bool(answer, "failed"));
    return true;
}

/* A daemon has one first start, and a fault that lasts to the end leaves no
 * time for a repeat. */
static void
shrink_describe(struct search *search, const json_t *plan, const json_t *times)
{
    const json_t *faults = json_object_get(plan, "faults");
    CLEANUP_FREE struct search_fault *all =
        xcalloc(json_array_size(faults) + 1, sizeof(*all));
    bool tight = json_get_int(plan, "window_ms") <= SHRINK_TIGHT_MS;
    bool repeatable = true;
    json_t *fault;
    size_t i;

    json_array_foreach ((json_t *)faults, i, fault) {
        const json_t *on = json_object_get(fault, "on"),
                     *time = json_array_get(times, i);
        const char *kind = json_get_text(fault, "fault");

        while (all[i].kind < i &&
               !json_get_is(json_array_get(faults, all[i].kind), "fault", kind))
            all[i].kind++;
        all[i].control = fault_find(kind) == NULL;
        all[i].walks = json_object_get(on, "crash_point") != NULL ||
                       json_object_get(on, "episode") != NULL;
        all[i].begun_ms = json_integer_value(json_array_get(time, 0));
        all[i].healed_ms = json_integer_value(json_array_get(time, 1));
        all[i].suspect = json_is_true(json_array_get(time, 2));
        /* The last runs of an episode bring the crash points of any crash. */
        if (json_object_get(on, "episode") != NULL &&
            !json_equal(on, json_object_get(
                                json_array_get(faults, i + 1 +
                                                           (size_t)json_get_int(
                                                               on, "warm_up")),
                                "on")))
            all[i].healed_ms = INT64_MAX;
        tight |= on != NULL;
        repeatable &= !json_get_is(on, "during", "first-start") &&
                      !json_get_bool(fault, "to_end");
    }
    search_describe(search, all, tight, repeatable);
}

struct search *
shrink_state_search(const json_t *state, struct error *err)
{
    const json_t *plan = json_object_get(state, "plan");
    struct search_case whole =
        smaller_whole(plan, (unsigned)json_get_int(state, "clients"));
    struct search *search =
        search_new(&whole, json_array_size(json_object_get(plan, "faults")));
    json_t *answer;
    size_t i;

    free(whole.ms);
    if (json_get_int(state, "ordeal-shrink") < 3)
        search_omit_margins(search);
    if (json_get_int(state, "ordeal-shrink") > 1)
        shrink_describe(search, plan, json_object_get(state, "times"));
    json_array_foreach (json_object_get(state, "answers"), i, answer) {
        if (shrink_tell(search, answer))
            continue;
        error_set(err, ERROR_CONFIG,
                  SHRINK_FILE ": answer %zu belongs to no case", i);
        search_free(search);
        return NULL;
    }
    return search;
}

void
shrink_state_answer(json_t *state, struct search *search, json_t *answer)
{
    shrink_tell(search, answer);
    json_array_append_new(json_object_get(state, "answers"), answer);
}
