/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the first state from a bundle or a scenario file. */
#include "config.h"

#include <sys/stat.h>

#include "artifacts/bundle.h"
#include "artifacts/state-record.h"
#include "base/json-get.h"
#include "base/yaml.h"
#include "harness/scenario/steps.h"
#include "harness/scenario/system-path.h"
#include "harness/suites/bisect/repository.h"
#include "harness/suites/bisect/state.h"
#include "harness/suites/jobs/pool.h"
#include "harness/suites/shrink/state.h"

/* The scenario names the system, and the state has the plan with its window. */
static void
source_add_options(struct bisect_state *s, const json_t *words)
{
    for (size_t i = 0; i + 1 < json_array_size(words); i += 2) {
        const char *name = json_string_value(json_array_get(words, i));
        const char *value = json_string_value(json_array_get(words, i + 1));

        if (name == NULL || value == NULL || string_is(name, "--system") ||
            string_is(name, "--plan") ||
            (s->plan != NULL && string_is(name, "--window")))
            continue;
        strings_append(&s->options, name);
        strings_append(&s->options, value);
    }
}

static int
source_load_scenario(struct bisect_state *s, const char *file,
                     const char *other_system, struct error *err)
{
    json_t *system;

    s->scenario = yaml_load_file(file, err);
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

static int
source_load_bundle(struct bisect_state *s, const struct bisect_options *o,
                   struct error *err)
{
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *manifest = bundle_manifest(o->source);
    CLEANUP_FREE char *inputs = bundle_inputs(o->source);
    struct ledger_trial t = {.bundle = o->source};

    if (manifest == NULL)
        return error_set(err, ERROR_CONFIG,
                         "'%s' is not the bundle of a finished run", o->source);
    if (state_is_swept(manifest))
        return error_set(err, ERROR_CONFIG,
                         "%s shows a crash state, which has no fault plan; run "
                         "its repro.sh, and bisect that run",
                         o->source);
    ledger_trial_read(&t, manifest, &a);
    if (o->signature == NULL ? t.finding_count == 0
                             : !ledger_trial_suggests(&t, o->signature))
        return error_set(err, ERROR_CONFIG, "%s has no violation%s", o->source,
                         o->signature == NULL ? "" : " with that signature");
    for (size_t i = 0; o->signature == NULL && i < t.finding_count; i++)
        if (!t.findings[i].excused)
            strings_add(&s->signatures, t.findings[i].signature);
    if (o->signature == NULL && !ledger_trial_violates(&t))
        ledger_trial_list_excused(&t, &s->signatures);
    if (source_load_scenario(s, arena_printf(&a, "%s/scenario.yaml", inputs),
                             o->target.system, err) < 0)
        return -1;
    if ((json_object_get(s->scenario, STEPS_KEY) == NULL ||
         bundle_option(manifest, "plan") != NULL) &&
        (s->plan = shrink_load_json(inputs, "plan.json", err)) == NULL)
        return -1;
    source_add_options(s, json_object_get(manifest, "options"));
    return 0;
}

int
bisect_state_new(struct bisect_state *s, const struct bisect_options *o,
                 struct error *err)
{
    struct job given = {.target = o->target};
    json_auto_t *words = json_array();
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
            : source_load_scenario(s, o->source, o->target.system, err) < 0)
        return -1;
    if (o->signature != NULL)
        strings_add(&s->signatures, o->signature);
    given.target.uri = NULL; /* it may hold a secret */
    job_add_options(&given, words);
    source_add_options(s, words);
    return repository_find_ends(s, o->good, o->bad ?: "HEAD", err);
}
