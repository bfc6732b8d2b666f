/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the first shrink.json from the bundle of a violation or a doubt. */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "analyzer/anomaly.h"
#include "analyzer/rests.h"
#include "artifacts/bundle.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/state-record.h"
#include "artifacts/suspects.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/host/version.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "base/yaml.h"
#include "harness/run/default-seed.h"
#include "harness/scenario/failure-rate.h"
#include "harness/scenario/more-workloads.h"
#include "harness/scenario/steps.h"
#include "harness/suites/shrink/happened.h"
#include "harness/suites/shrink/smaller.h"
#include "harness/suites/shrink/state.h"
#include "harness/suites/shrink/strength.h"
#include "systems/knobs.h"

/* Returns whether the run has findings, and the host may explain them all. */
static bool
shrink_is_doubt(const struct manifest *manifest)
{
    bool excused = false;
    json_t *checker;
    size_t i;

    json_array_foreach (manifest->analysis.checkers, i, checker) {
        if (json_get_is(checker, "verdict", "invalid"))
            return false;
        excused |= json_get_bool(checker, "infra");
    }
    return excused;
}

/* The checkers that found a violation, or the one of them that was asked for.
 */
static json_t *
shrink_checkers(const struct manifest *manifest, const char *only,
                struct error *err)
{
    json_t *names = json_array(), *checker;
    bool doubt = shrink_is_doubt(manifest);
    size_t i;

    json_array_foreach (manifest->analysis.checkers, i, checker) {
        json_t *name = json_object_get(checker, "checker");

        if (json_is_string(name) &&
            (doubt ? json_get_bool(checker, "infra")
                   : json_get_is(checker, "verdict", "invalid")) &&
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
shrink_options(const struct manifest *manifest, const struct target *target)
{
    static const char *const keys[] = {"system",    "provider", "bug",
                                       "rate",      "clients",  "liveness",
                                       "disk-model"};
    json_t *options = json_object();

    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        json_object_set_new(options, keys[i],
                            json_string(manifest_option(manifest, keys[i])));
    if (manifest_is_deterministic(manifest))
        json_object_set_new(options, "provider", json_string(TARGET_LOCAL));
    if (target->system != NULL)
        json_object_set_new(options, "system", json_string(target->system));
    if (target->provider != NULL)
        json_object_set_new(options, "provider", json_string(target->provider));
    return options;
}

void
shrink_fold_load(json_t *scenario, const struct manifest *manifest)
{
    const char *rate = manifest_option(manifest, "rate");
    json_t *workload = json_object_get(scenario, "workload");

    json_object_update_new(
        scenario, json_pack("{s:s*, s:s*}", "liveness",
                            manifest_option(manifest, "liveness"), "disk_model",
                            manifest_option(manifest, "disk-model")));
    if (rate == NULL)
        return;
    if (json_is_string(workload)) {
        workload = json_pack("{s:O}", "name", workload);
        json_object_set_new(scenario, "workload", workload);
    }
    json_object_set_new(workload, "rate", json_real(strtod(rate, NULL)));
}

static void
shrink_set_target(json_t *scenario, const json_t *options)
{
    json_t *system = json_object_get(options, "system");
    json_t *knobs = target_kept_knobs(
        json_string_value(system), json_get_path(scenario, "system", "knobs"));

    json_object_update_new(
        scenario, json_pack("{s:o*, s:O*}", "system",
                            knobs == NULL ? json_incref(system)
                                          : json_pack("{s:O, s:o}", "name",
                                                      system, "knobs", knobs),
                            "provider", json_object_get(options, "provider")));
}

/* Applies the run's --knob options. */
static void
shrink_set_knobs(json_t *scenario, const struct manifest *manifest)
{
    json_auto_t *words = strings_to_json(&manifest->options);
    json_auto_t *chosen = knobs_from_words(words);
    json_t *system = json_object_get(scenario, "system");

    if (json_object_size(chosen) > 0)
        json_object_set_new(
            scenario, "system",
            knobs_apply(json_deep_copy(system)
                            ?: json_string(SCENARIO_SYSTEM_DEFAULT),
                        chosen));
}

static json_t *
shrink_scenario(const char *bundle, const struct manifest *manifest,
                const json_t *options, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", bundle);
    json_t *scenario = yaml_load_file(path, err);

    if (scenario == NULL)
        return NULL;
    json_object_del(scenario, FAILURE_RATE_KEY);
    shrink_set_target(scenario, options);
    shrink_fold_load(scenario, manifest);
    return scenario;
}

json_t *
shrink_bundle_scenario(const char *bundle, const struct manifest *manifest,
                       struct error *err)
{
    json_auto_t *options = shrink_options(manifest, &(struct target){0});
    json_t *scenario = shrink_scenario(bundle, manifest, options, err);

    shrink_set_knobs(scenario, manifest);
    json_object_del(scenario, STEPS_KEY);          /* callers add a schedule */
    json_object_del(scenario, SCENARIO_PACED_KEY); /* with exact times */
    return scenario;
}

/* The manifest of a finished bundle. */
static int
shrink_load_manifest(const char *bundle, struct manifest *ret,
                     struct error *err)
{
    CLEANUP_FREE char *phase = NULL;
    enum bundle_state state = bundle_state(bundle, &phase);

    if (state == BUNDLE_FINISHED)
        return manifest_require(bundle, ret, err);
    return error_set(err, ERROR_CONFIG,
                     state == BUNDLE_FOREIGN
                         ? "'%s' is not a bundle"
                         : "the run of '%s' is not finished",
                     bundle);
}

static int
shrink_plan(const struct shrink_options *o, struct plan *plan,
            struct error *err)
{
    CLEANUP_FREE char *inputs = bundle_inputs(o->bundle);
    json_auto_t *json = shrink_load_json(inputs, "plan.json", err);

    if (json == NULL)
        return -1;
    if (plan_from_json(json, plan, err) == 0) {
        if (o->target.node_count != 0)
            smaller_set_nodes(plan, (unsigned)o->target.node_count);
        if (smaller_validate(plan, err) == 0)
            return 0;
    }
    return error_wrap(err, "%s/plan.json", inputs);
}

/* Returns the findings that count. */
static json_t *
shrink_findings(const struct manifest *manifest, const char *signature,
                const json_t *checkers)
{
    json_t *findings = json_array(), *finding;
    size_t i;

    json_array_foreach (manifest->analysis.findings, i, finding) {
        if (signature == NULL
                ? json_array_has(checkers, json_get_text(finding, "checker"))
                : json_get_is(finding, "signature", signature) ||
                      json_get_is(finding, "former", signature))
            json_array_append(findings, finding);
    }
    return findings;
}

/* Returns the excused findings that count, as violations. They name no checker.
 */
static json_t *
shrink_excused(const struct manifest *manifest, const struct shrink_options *o)
{
    json_t *findings = json_array(), *suspect;
    size_t i;

    json_array_foreach (manifest->analysis.suspects, i, suspect) {
        json_t *former = json_object_get(suspect, "former");

        if (!json_get_is(suspect, "kind", SUSPECT_EXCUSED) ||
            (o->signature == NULL ? o->checker != NULL
                                  : !json_string_is(former, o->signature)))
            continue;
        suspect = json_copy(suspect);
        json_object_set(suspect, "signature", former);
        json_array_append_new(findings, suspect);
    }
    return findings;
}

/* Leaves only this workload in the scenario. Returns the patch that adds the
 * others again, or NULL. */
static json_t *
shrink_isolate_workload(json_t *state, const char *name)
{
    json_t *scenario = json_object_get(state, "scenario"), *others;

    if (more_workloads_put_first(scenario, name))
        json_object_set_new(
            state, "clients",
            json_integer(
                json_get_int(json_object_get(scenario, "workload"), "clients")
                    ?: SCENARIO_CLIENTS_DEFAULT));
    others = json_pack("{s:O}", MORE_WORKLOADS_KEY,
                       json_object_get(scenario, MORE_WORKLOADS_KEY));
    json_object_del(scenario, MORE_WORKLOADS_KEY);
    return others;
}

/* Lets the workload "api" play only the calls that the finding needs. */
static void
shrink_keep_calls(json_t *scenario, const struct manifest *manifest,
                  const json_t *finding)
{
    const json_t *entry =
        json_array_find(manifest->analysis.checkers, "checker",
                        json_get_text(finding, "checker"));
    json_t *params = json_get_path(entry, RESTS_REPLAYS,
                                   json_get_text(finding, "signature"));
    json_t *workload = json_object_get(scenario, "workload");

    if (params == NULL)
        return;
    if (json_is_string(workload)) {
        workload = json_pack("{s:O}", "name", workload);
        json_object_set_new(scenario, "workload", workload);
    }
    json_object_update(workload, params);
}

bool
shrink_sees_files(const json_t *scenario)
{
    return json_get_is(scenario, "provider", TARGET_LOCAL) &&
           provider_find(TARGET_LOCAL)
                   ->check_trait(NODE_FILES, &(struct error){0}) == 0;
}

static void
shrink_add_settings(json_t *state, const struct plan *plan)
{
    struct shrink_settings found =
        settings_find(json_object_get(state, "scenario"), plan);

    json_object_update_new(state, schema_save(&shrink_settings_schema, &found));
    schema_release(&shrink_settings_schema, &found);
}

static void
shrink_add_strengths(json_t *state, const json_t *findings,
                     const struct plan *plan, json_t *others)
{
    json_t *scenario = json_object_get(state, "scenario");
    json_t *signatures = json_array(), *finding;
    bool lost = false;
    size_t i;

    json_array_foreach (findings, i, finding) {
        json_array_append(signatures, json_object_get(finding, "signature"));
        lost |= json_get_is(finding, "anomaly", anomaly_info(FOUND_LOST)->name);
    }
    if (lost && shrink_sees_files(scenario))
        json_object_set_new(state, "early_acks",
                            strengths_early_acks(scenario));
    json_object_set_new(state, "signatures", signatures);
    json_object_set_new(state, "strengths",
                        strengths_find(scenario, plan, others));
}

static void
shrink_add_aims(json_t *state, const struct happened *h)
{
    json_t *aims = json_array();

    for (const struct happened_aim *a = h->aims; a < h->aims + h->aim_count;
         a++)
        json_array_append_new(
            aims, json_pack("{s:I, s:O, s:s, s:I}", "fault",
                            (json_int_t)a->fault + 1, "on", a->on, "target",
                            a->target, "period_ms", (json_int_t)a->period_ms));
    json_object_set_new(state, "aims", aims);
}

static void
shrink_add_happened(json_t *state, const struct shrink_options *o,
                    const struct manifest *manifest, const struct plan *plan)
{
    /* The repeat of a doubt has no history, so its whole plan stays. */
    CLEANUP_FREE char *inputs = bundle_inputs(o->bundle);
    json_auto_t *findings =
        shrink_is_doubt(manifest)
            ? shrink_excused(manifest, o)
            : shrink_findings(manifest, o->signature,
                              json_object_get(state, "checkers"));
    json_auto_t *others = shrink_isolate_workload(
        state, json_get_string_or(json_array_get(findings, 0), "workload",
                                  manifest->workload ?: ""));
    CLEANUP(happened_run_release)
    struct happened_run run =
        happened_run_load(inputs, plan->entry_count, findings);
    CLEANUP(happened_release) struct happened h = {0};
    struct shrink_size before =
        shrink_size_of(plan, (unsigned)json_get_int(state, "clients"));
    const json_t *chosen = o->signature != NULL || o->checker != NULL
                               ? json_array_get(findings, 0)
                               : NULL;
    json_t *times = json_array();

    shrink_keep_calls(json_object_get(state, "scenario"), manifest,
                      json_array_get(findings, 0));
    happened_run_load_moments(
        &run, inputs, shrink_sees_files(json_object_get(state, "scenario")));
    h = happened_of(&run, plan);
    shrink_add_aims(state, &h);
    for (size_t i = 0; i < h.plan.entry_count; i++)
        json_array_append_new(
            times, json_pack("[I, I, b, s]", (json_int_t)h.times[i].begun_ms,
                             (json_int_t)h.times[i].healed_ms,
                             h.times[i].suspect, h.times[i].target));
    shrink_add_strengths(state, findings, &h.plan, others);
    shrink_add_settings(state, &h.plan);
    if (string_is(inputs, o->bundle))
        before.faults = (unsigned)run.faults.count;
    json_object_set_new(state, "before", shrink_size_to_json(before));
    json_object_set_new(state, "plan", plan_to_json(&h.plan));
    json_object_set_new(state, "times", times);
    json_object_set_new(
        state, "anomaly",
        json_string(diagnosis_anomaly(manifest->analysis.diagnosis,
                                      chosen ?: manifest->analysis.diagnosis)));
}

static bool
shrink_has_signature(const struct shrink_options *o,
                     const struct manifest *manifest)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct ledger_trial t = {.bundle = o->bundle};

    ledger_trial_read(&t, manifest, &a);
    return ledger_trial_suggests(&t, o->signature);
}

/* The plan of a session has the faults that its load met. */
static int
shrink_drop_steps(json_t *scenario, struct error *err)
{
    json_t *steps = json_object_get(scenario, STEPS_KEY), *step;
    bool loads = steps == NULL;
    size_t i;

    json_array_foreach (steps, i, step)
        loads |= json_object_get(step, "load") != NULL;
    json_object_del(scenario, STEPS_KEY);
    return loads ? 0
                 : error_set(err, ERROR_CONFIG,
                             "this run has single operations and no load, so "
                             "it cannot be shrunk; remove steps from a copy of "
                             "its scenario.yaml");
}

int
shrink_state_from_bundle(struct shrink_state *s, const struct shrink_options *o,
                         int64_t wall_ns, struct error *err)
{
    CLEANUP(manifest_release) struct manifest loaded = {0};
    const struct manifest *manifest = &loaded;
    json_auto_t *state = NULL, *checkers = NULL, *scenario = NULL;
    json_auto_t *options = NULL;
    CLEANUP(plan_release) struct plan plan = {0};
    CLEANUP_FREE char *path = realpath(o->bundle, NULL);
    CLEANUP_FREE char *inputs = bundle_inputs(o->bundle);
    char started[21];

    if (shrink_load_manifest(o->bundle, &loaded, err) < 0)
        return -1;
    options = shrink_options(manifest, &o->target);
    if (state_is_swept(manifest))
        return error_set(err, ERROR_CONFIG,
                         "%s shows a crash state, which has no fault plan; run "
                         "its repro.sh, and shrink that run",
                         o->bundle);
    if (shrink_plan(o, &plan, err) < 0 ||
        (checkers = shrink_checkers(manifest, o->checker, err)) == NULL ||
        (scenario = shrink_scenario(inputs, manifest, options, err)) == NULL ||
        shrink_drop_steps(scenario, err) < 0)
        return -1;
    if (o->signature != NULL && !shrink_has_signature(o, manifest))
        return error_set(err, ERROR_CONFIG,
                         "no finding of this run has that signature");
    if (o->target.node_count != 0)
        json_object_set_new(scenario, "nodes", json_integer(plan.node_count));
    shrink_set_knobs(scenario, manifest);
    clock_format_utc(wall_ns, started);
    state = json_pack(
        "{s:i, s:s, s:s, s:s, s:O, s:O, s:s*, s:o, s:i, s:O}", "ordeal-shrink",
        SHRINK_FORMAT, "version", ordeal_version, "started_at", started,
        "bundle", path == NULL ? o->bundle : path, "scenario", scenario,
        "checkers", checkers, "signature", o->signature, "seed",
        json_sprintf("%" PRIu64, default_seed("shrink")), "clients",
        (int)strtoul(json_get_string_or(options, "clients", "1"), NULL, 10),
        "options", options);
    if (state == NULL)
        return error_set(err, ERROR_CONFIG, "the bundle's path is not UTF-8");
    shrink_add_happened(state, o, manifest, &plan);
    return shrink_state_from_json(s, state, err);
}
