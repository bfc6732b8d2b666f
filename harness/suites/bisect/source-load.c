/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the first state from a bundle or a scenario file. */
#include "config.h"

#include <sys/stat.h>

#include "artifacts/bundle.h"
#include "artifacts/state-record.h"
#include "base/json-get.h"
#include "base/yaml.h"
#include "harness/scenario/failure-rate.h"
#include "harness/scenario/steps.h"
#include "harness/scenario/system-path.h"
#include "harness/scenario/system-secrets.h"
#include "harness/suites/bisect/repository.h"
#include "harness/suites/bisect/state.h"
#include "harness/suites/findings/scenarios.h"
#include "harness/suites/shrink/smaller.h"
#include "harness/suites/shrink/state.h"
#include "systems/knobs.h"

/* The record of findings knows a scenario by its text, so the name of its own
 * provider changes nothing. */
static void
source_fold_target(json_t *scenario, struct target target)
{
    const json_t *own = json_object_get(scenario, "provider");

    if (json_string_is(json_object_get(own, "name") ?: own,
                       target.provider ?: ""))
        target.provider = NULL;
    target.system = NULL;
    target_fold(&target, scenario);
}

/* Takes the scenario of that file, or NULL after an error. */
static int
source_set_scenario(struct bisect_state *s, json_t *scenario, const char *file,
                    const char *other_system, struct error *err)
{
    json_t *system;

    s->scenario = scenario;
    if (s->scenario == NULL)
        return -1;
    if (json_object_get(s->scenario, "workload") == NULL)
        return error_set(err, ERROR_CONFIG, "%s is not a scenario", file);
    system = json_object_get(s->scenario, "system");
    if (other_system != NULL) {
        bool is_map = json_is_object(system);

        json_object_set_new(is_map ? system : s->scenario,
                            is_map ? "name" : "system",
                            json_string(other_system));
        system = json_object_get(s->scenario, "system");
    }
    if (system_paths_resolve(system, file, err) < 0)
        return -1;
    s->checkout = system_paths_find_repository(system);
    if (s->checkout == NULL)
        return error_set(err, ERROR_CONFIG,
                         "the system of %s lies in no git checkout; run this "
                         "in your clone, and name the system's directory with "
                         "--system",
                         file);
    system_paths_move(system, s->checkout, s->checkout);
    return 0;
}

/* Returns the scenario with the bundle's plan as its schedule, or NULL. */
static json_t *
source_fold_plan(const json_t *scenario, const char *bundle,
                 const struct manifest *manifest, struct error *err)
{
    json_auto_t *json = shrink_load_json(bundle, "plan.json", err);
    json_t *evidence = json_object_get(scenario, "evidence"), *folded;
    const struct search_case whole = {
        .clients = (unsigned)strtoul(
            manifest_option(manifest, "clients") ?: "1", NULL, 10)};
    CLEANUP(plan_release) struct plan plan = {0};

    if (json == NULL || plan_from_json(json, &plan, err) < 0)
        return NULL;
    /* Any faults of that number suffice. */
    for (size_t i = 0; i < plan.entry_count; i++)
        plan.entries[i].required &= json_object_get(evidence, "faults") == NULL;
    folded = smaller_scenario(scenario, &plan, &whole);
    json_object_del(folded, STEPS_KEY);
    json_object_set(folded, "evidence", evidence);
    return folded;
}

/* Returns a scenario that repeats the run without options, or NULL. Only such a
 * one can become the retest of a finding. */
static json_t *
source_fold_bundle(const char *bundle, const char *file,
                   const struct manifest *manifest, struct ledger_trial failure,
                   struct error *err)
{
    json_auto_t *scenario = yaml_load_file(file, err);
    json_auto_t *words = strings_to_json(&manifest->options);
    json_auto_t *knobs = knobs_from_words(words);
    const struct target target = {
        .provider = manifest_option(manifest, "provider"),
        .node_count =
            strtoull(manifest_option(manifest, "nodes") ?: "0", NULL, 10),
        .knobs = knobs};

    if (scenario == NULL)
        return NULL;
    json_object_del(scenario, FAILURE_RATE_KEY);
    shrink_fold_load(scenario, manifest);
    if (duration_parse(manifest_option(manifest, "window") ?: "",
                       &failure.window_ns))
        stored_scenario_fit_evidence(scenario, &failure);
    json_object_update_new(
        scenario,
        json_pack("{s:s*}", "window", manifest_option(manifest, "window")));
    source_fold_target(scenario, target);
    return json_object_get(scenario, STEPS_KEY) != NULL &&
                   manifest_option(manifest, "plan") == NULL
               ? TAKE(scenario)
               : source_fold_plan(scenario, bundle, manifest, err);
}

static int
source_load_bundle(struct bisect_state *s, const struct bisect_options *o,
                   struct error *err)
{
    CLEANUP(arena_release) struct arena a = {0};
    CLEANUP(manifest_release)
    struct manifest manifest = manifest_load(o->source);
    CLEANUP_FREE char *inputs = bundle_inputs(o->source);
    const char *file = arena_printf(&a, "%s/scenario.yaml", inputs);
    struct ledger_trial t = {.bundle = o->source};

    if (!manifest.found)
        return error_set(err, ERROR_CONFIG,
                         "'%s' is not the bundle of a finished run", o->source);
    if (state_is_swept(&manifest))
        return error_set(err, ERROR_CONFIG,
                         "%s shows a crash state, which has no fault plan; run "
                         "its repro.sh, and bisect that run",
                         o->source);
    ledger_trial_read(&t, &manifest, &a);
    if (o->signature == NULL ? t.finding_count == 0
                             : !ledger_trial_suggests(&t, o->signature))
        return error_set(err, ERROR_CONFIG, "%s has no violation%s", o->source,
                         o->signature == NULL ? "" : " with that signature");
    for (size_t i = 0; o->signature == NULL && i < t.finding_count; i++)
        if (!t.findings[i].excused)
            strings_add(&s->signatures, t.findings[i].signature);
    if (o->signature == NULL && !ledger_trial_violates(&t))
        ledger_trial_list_excused(&t, &s->signatures);
    if (manifest_option(&manifest, "bug") != NULL) {
        strings_append(&s->options, "--bug");
        strings_append(&s->options, manifest_option(&manifest, "bug"));
    }
    return source_set_scenario(
        s, source_fold_bundle(inputs, file, &manifest, t, err), file,
        o->target.system, err);
}

static json_t *
source_load_file(const char *file, struct error *err)
{
    json_t *scenario = yaml_load_file(file, err);

    system_secrets_hide(scenario, file);
    return scenario;
}

int
bisect_state_new(struct bisect_state *s, const struct bisect_options *o,
                 struct error *err)
{
    struct stat st;
    char now[21];

    clock_format_utc(clock_wall_ns(), now);
    s->format = BISECT_FORMAT;
    s->started_at = xstrdup(now);
    if (stat(o->source, &st) < 0)
        return error_set(err, ERROR_CONFIG,
                         "there is no bundle or scenario file '%s'; give "
                         "commits with --good and --bad",
                         o->source);
    if (S_ISDIR(st.st_mode)
            ? source_load_bundle(s, o, err) < 0
            : source_set_scenario(s, source_load_file(o->source, err),
                                  o->source, o->target.system, err) < 0)
        return -1;
    if (o->signature != NULL)
        strings_add(&s->signatures, o->signature);
    source_fold_target(s->scenario, o->target);
    return repository_find_ends(s, o->good, o->bad ?: "HEAD", err);
}
