/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the goals of a pin from a bundle, a shrink or a hunt. */
#include "config.h"

#include <inttypes.h>
#include <libgen.h>
#include <sys/stat.h>

#include "analyzer/result.h"
#include "artifacts/bundle.h"
#include "artifacts/hunt/report.h"
#include "artifacts/state-record.h"
#include "base/array.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/yaml.h"
#include "harness/scenario/failure-rate.h"
#include "harness/scenario/steps.h"
#include "harness/suites/pin/goals.h"
#include "harness/suites/shrink/state.h"

/* The path may be a hunt, a finding in it, or that finding's bundle. */
#define GOALS_HUNT_DEPTH 3
/* Without faults, a shrink gains little on a shorter window. */
#define GOALS_SHORT_MS 10000

static const char *
goals_path(struct pin_goals *g, const char *dir, const char *name)
{
    return arena_printf(&g->arena, "%s/%s", dir, name);
}

static bool
goals_is_bundle(struct pin_goals *g, const char *dir)
{
    return dir != NULL && path_exists(goals_path(g, dir, BUNDLE_MANIFEST));
}

static void
goals_read_options(struct pin_goals *g, struct pin_goal *goal,
                   const struct strings *words)
{
    for (size_t i = 0; i + 1 < words->count; i += 2) {
        const char *name = words->items[i], *value = words->items[i + 1];

        if (string_is(name, "--plan") || string_is(name, "--provider"))
            continue;
        if (string_is(name, "--bug")) {
            goal->bug = arena_strdup(&g->arena, value);
        } else {
            json_array_append_new(goal->options, json_string(name));
            json_array_append_new(goal->options, json_string(value));
        }
    }
}

/* A deterministic run repeats with its own seed, and a crash state has no plan.
 */
static bool
goals_needs_shrink(const char *bundle, const struct manifest *manifest)
{
    json_auto_t *plan =
        shrink_load_json(bundle, "plan.json", &(struct error){0});

    return !manifest_is_deterministic(manifest) && !state_is_swept(manifest) &&
           (json_array_size(json_object_get(plan, "faults")) > 0 ||
            json_get_int(plan, "window_ms") > GOALS_SHORT_MS);
}

/* A plan would replace a scenario's steps, and lacks their operations. */
static const char *
goals_find_plan(struct pin_goals *g, const char *bundle,
                const struct manifest *manifest)
{
    json_auto_t *scenario = yaml_load_file(
        goals_path(g, bundle, "scenario.yaml"), &(struct error){0});

    return json_object_get(scenario, STEPS_KEY) != NULL &&
                   manifest_option(manifest, "plan") == NULL
               ? NULL
               : goals_path(g, bundle, "plan.json");
}

static int
goals_add_bundle(struct pin_goals *g, const char *bundle, struct error *err)
{
    CLEANUP(manifest_release) struct manifest manifest = {0};
    CLEANUP(result_free_p) struct workload_result *result = NULL;
    struct pin_goal *goal;

    if (!goals_is_bundle(g, bundle))
        return error_set(
            err, ERROR_CONFIG,
            "'%s' is not a finished bundle: it has no " BUNDLE_MANIFEST,
            bundle);
    if (manifest_require(bundle, &manifest, err) < 0)
        return -1;
    result = manifest_result(&manifest);
    if (manifest.status != STATUS_VIOLATION)
        return error_set(err, ERROR_CONFIG,
                         "'%s' has no violation: its status is %s", bundle,
                         manifest.status_name ?: "missing");
    if (result->findings.count == 0)
        return error_set(
            err, ERROR_CONFIG,
            "'%s' names no findings; repeat its run with repro.sh first",
            bundle);
    ARRAY_GROW(g->items, g->count, g->cap, 4);
    goal = &g->items[g->count++];
    *goal =
        (struct pin_goal){.scenario = goals_path(g, bundle, "scenario.yaml"),
                          .plan = goals_find_plan(g, bundle, &manifest),
                          .options = json_array(),
                          .signatures = json_array(),
                          .seed = strtoull(manifest.seed ?: "", NULL, 10)};
    if (goals_needs_shrink(bundle, &manifest))
        goal->unshrunk = arena_strdup(&g->arena, bundle);
    goal->lead = arena_strdup(&g->arena, result->findings.items[0]->signature);
    goals_read_options(g, goal, &manifest.options);
    FOR_EACH (finding, result->findings)
        json_array_append_new(goal->signatures,
                              json_string(finding->signature));
    return 0;
}

/* Gives the last goal a scenario that needs neither plan nor options, and these
 * signatures if there are any. */
static struct pin_goal *
goals_use_scenario(struct pin_goals *g, const char *scenario,
                   const json_t *signatures)
{
    struct pin_goal *goal = &g->items[g->count - 1];
    json_t *signature;
    size_t i;

    goal->scenario = scenario;
    goal->plan = NULL;
    json_array_clear(goal->options);
    if (json_array_size(signatures) > 0)
        json_array_clear(goal->signatures);
    json_array_foreach (signatures, i, signature) {
        if (json_is_string(signature))
            json_array_append(goal->signatures, signature);
    }
    return goal;
}

static int
goals_add_shrink(struct pin_goals *g, const char *dir, struct error *err)
{
    CLEANUP(shrink_state_release) struct shrink_state s = {0};
    json_auto_t *signatures = NULL;
    const char *bundle;

    if (shrink_state_load(&s, dir, err) < 0)
        return -1;
    bundle = goals_is_bundle(g, s.bundle) ? s.bundle : s.failed_bundle;
    if (!goals_is_bundle(g, bundle))
        return error_set(err, ERROR_CONFIG,
                         "the bundles of the shrink '%s' are gone", dir);
    if (goals_add_bundle(g, bundle, err) < 0)
        return -1;
    signatures = json_pack("[s*]", s.signature);
    goals_use_scenario(g, goals_path(g, dir, SHRINK_SCENARIO), signatures)
        ->unshrunk = NULL;
    return 0;
}

/* Returns the newest shrink of the bundle that has a result, or NULL. */
static const char *
goals_find_shrink(struct pin_goals *g, const char *bundle, const char *output)
{
    CLEANUP(globfree) glob_t found = {0};
    const char *newest = NULL;
    time_t newest_s = 0;

    dir_glob(output, "shrinks/*/" SHRINK_SCENARIO, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *dir = dirname(arena_strdup(&g->arena, found.gl_pathv[i]));
        CLEANUP(shrink_state_release) struct shrink_state s = {0};
        CLEANUP_FREE char *its =
            shrink_state_load(&s, dir, &(struct error){0}) < 0
                ? NULL
                : realpath(s.bundle, NULL);
        struct stat st;

        if (its != NULL && strcmp(its, bundle) == 0 &&
            stat(found.gl_pathv[i], &st) == 0 && st.st_mtime >= newest_s) {
            newest = dir;
            newest_s = st.st_mtime;
        }
    }
    return newest;
}

/* The hunt or an earlier pin may have shrunk the finding. */
static void
goals_use_earlier_shrink(struct pin_goals *g, struct pin_goal *goal,
                         const char *output)
{
    CLEANUP(failure_rate_release)
    struct failure_rate rate = failure_rate_load(goal->scenario);
    const char *dir = goal->unshrunk == NULL || rate.failed > 0
                          ? NULL
                          : goals_find_shrink(g, goal->unshrunk, output);

    if (dir != NULL)
        goal->scenario = goals_path(g, dir, SHRINK_SCENARIO);
    if (dir != NULL || rate.failed > 0)
        goal->unshrunk = NULL;
}

/* Adds the finding that 'path' lies in; for the hunt itself, each new one. */
static int
goals_add_hunt(struct pin_goals *g, const char *dir, const char *path,
               const char *output, struct error *err)
{
    json_auto_t *hunt = shrink_load_json(dir, HUNT_FILE, err);
    bool whole = strcmp(dir, path) == 0;
    json_t *finding;
    size_t i;

    if (hunt == NULL)
        return -1;
    json_array_foreach (json_object_get(hunt, "findings"), i, finding) {
        const char *bundle = json_get_string(finding, "bundle");
        const char *own = arena_printf(&g->arena, "%s/finding-%" PRId64, dir,
                                       json_get_int(finding, "number"));
        bool wanted =
            whole ? json_object_get(finding, "known") == NULL
                  : strncmp(goals_path(g, path, ""), goals_path(g, own, ""),
                            strlen(own) + 1) == 0;
        struct pin_goal *goal;

        if (bundle == NULL || !wanted)
            continue;
        if (goals_add_bundle(g, goals_path(g, dir, bundle), err) < 0)
            return -1;
        goal = goals_use_scenario(g, goals_path(g, own, "scenario.yaml"),
                                  json_object_get(finding, "signatures"));
        goal->home = goals_path(g, own, "pinned");
        goal->lead = arena_strdup(
            &g->arena, json_get_string_or(finding, "lead", goal->lead));
        goals_use_earlier_shrink(g, goal, output);
    }
    if (whole && g->count == 0)
        return error_set(err, ERROR_CONFIG,
                         "the hunt '%s' has no finding to pin", dir);
    return 0;
}

int
pin_goals_load(struct pin_goals *g, const char *path, const char *output,
               struct error *err)
{
    CLEANUP_FREE char *real = realpath(path, NULL);
    const char *dir, *shrink;
    char *above;

    if (real == NULL)
        return error_set(err, ERROR_CONFIG, "there is no '%s'", path);
    dir = path_exists(goals_path(g, real, ".")) ? real : dirname(real);
    shrink = path_exists(goals_path(g, dir, SHRINK_SCENARIO))
                 ? dir
                 : goals_find_shrink(g, dir, output);
    if (shrink != NULL)
        return goals_add_shrink(g, shrink, err);
    above = arena_strdup(&g->arena, dir);
    for (int i = 0; i < GOALS_HUNT_DEPTH && g->count == 0;
         i++, above = dirname(above))
        if (path_exists(goals_path(g, above, HUNT_FILE)) &&
            goals_add_hunt(g, above, dir, output, err) < 0)
            return -1;
    return g->count > 0 ? 0 : goals_add_bundle(g, dir, err);
}

void
pin_goals_release(struct pin_goals *g)
{
    for (size_t i = 0; i < g->count; i++) {
        json_decref(g->items[i].options);
        json_decref(g->items[i].signatures);
    }
    free(g->items);
    arena_release(&g->arena);
}
