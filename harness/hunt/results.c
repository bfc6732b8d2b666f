/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a finished trial adds to the hunt. hunt.json names a bundle's new place
 * before the bundle moves, so a hunt that is killed in between loses nothing.
 */
#include "config.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "base/file.h"
#include "base/log-template.h"
#include "base/log.h"
#include "harness/hunt/hunt-internal.h"
#include "harness/run/run.h"
#include "harness/scenario/expectation.h"

/* Causes that are listed, each with one bundle. */
#define HUNT_PROBLEMS_MAX 8
#define HUNT_SUSPECT_RETRIES 2

static void
hunt_add_problem(struct hunt *h, const char *status, const char *text,
                 const char *run)
{
    json_t *problems = json_object_get(h->state, "problems"), *problem;
    char cause[LOG_TEMPLATE_MAX];
    size_t i;

    h->void_streak++;
    log_template(text, strnlen(text, 60), cause);
    json_array_foreach (problems, i, problem) {
        if (json_get_is(problem, "status", status) &&
            json_get_is(problem, "cause", cause)) {
            tally_add(problem, "count", 1);
            return;
        }
    }
    if (json_array_size(problems) < HUNT_PROBLEMS_MAX)
        json_array_append_new(
            problems,
            json_pack("{s:s, s:s, s:o*, s:i, s:o*}", "status", status, "cause",
                      cause, "text", json_string(text), "count", 1, "bundle",
                      run == NULL ? NULL : json_sprintf("no-verdict/%s", run)));
}

static void
hunt_count_trial(struct hunt *h, const char *status)
{
    tally_add(h->state, "trial_count", 1);
    tally_add(json_object_get(h->state, "trials"), status, 1);
}

void
hunt_take_failure(struct hunt *h, const char *text)
{
    hunt_count_trial(h, "infra");
    hunt_add_problem(h, "infra", text, NULL);
}

/* Most trials miss a planted bug: that is no lack of evidence here. */
static const char *
hunt_trial_status(const json_t *manifest)
{
    const json_t *reasons = json_object_get(manifest, "reasons");

    if (json_array_size(reasons) == 1 &&
        strstr(json_get_text(json_array_get(reasons, 0), "text"),
               EXPECTATION_EVIDENCE) != NULL)
        return "passed";
    return json_get_string_or(manifest, "status", "internal");
}

static void
hunt_add_coverage(struct hunt *h, const json_t *manifest)
{
    json_t *sometimes = json_object_get(h->state, "sometimes"), *item;
    const char *message;
    size_t i;

    tally_add(json_object_get(h->state, "workloads"),
              json_get_text(manifest, "workload"), 1);
    json_array_foreach (json_object_get(manifest, "evidence"), i, item) {
        if (json_get_is(item, "name", "operations"))
            tally_add(h->state, "operations", json_get_int(item, "value"));
    }
    json_array_foreach (json_object_get(manifest, "faults"), i, item) {
        if (json_get_is(item, "effect", "confirmed"))
            tally_add(json_object_get(h->state, "faults"),
                      json_get_text(item, "fault"), 1);
    }
    json_object_foreach (json_object_get(manifest, "sometimes"), message,
                         item) {
        if (!json_get_bool(sometimes, message))
            json_object_set(sometimes, message, item);
    }
}

/* A finding that a starved host can explain gets its trial again. */
static void
hunt_retry_suspect(struct hunt *h, const json_t *manifest, json_t *draft)
{
    json_t *checker;
    size_t i;

    json_array_foreach (json_object_get(manifest, "checkers"), i, checker) {
        if (draft != NULL && json_get_bool(checker, "infra")) {
            if (tally_add(draft, "suspect", 1) <= HUNT_SUSPECT_RETRIES)
                json_array_append(h->retries, draft);
            return;
        }
    }
}

static void
hunt_count_bundle(struct hunt *h, const char *bundle, const json_t *manifest,
                  json_t *draft)
{
    const json_t *reason =
        json_array_get(json_object_get(manifest, "reasons"), 0);
    const char *status = hunt_trial_status(manifest);
    bool passed = strcmp(status, "passed") == 0;
    /* A starved host makes the status infra, whatever a checker said. */
    bool found = strcmp(status, "violation") == 0;

    if (!found && draft == NULL && !passed)
        return; /* it was cut short */
    hunt_count_trial(h, status);
    hunt_add_coverage(h, manifest);
    hunt_retry_suspect(h, manifest, draft);
    if (!passed && !(found && hunt_add_findings(h, manifest, bundle, draft))) {
        hunt_add_problem(h, status, json_get_text(reason, "text"),
                         strrchr(bundle, '/') + 1);
        return;
    }
    h->void_streak = 0;
    swarm_record(&h->swarm, draft, found);
    /* The plan of a finding would lead aimed trials to it again. */
    if (passed && draft != NULL &&
        catalogue_learn(h->catalogue, draft, bundle, manifest, &h->rng) > 0)
        json_object_set(json_object_get(h->state, "events"), "last_new_trial",
                        json_object_get(h->state, "trial_count"));
}

/* Returns the place that a finding or a problem has for the run, or NULL. */
static const char *
hunt_place_of(const struct hunt *h, const char *run)
{
    static const char *const lists[] = {"findings", "problems"};
    json_t *item;
    size_t i;

    for (size_t k = 0; k < ARRAY_LEN(lists); k++)
        json_array_foreach (json_object_get(h->state, lists[k]), i, item) {
            const char *place = json_get_text(item, "bundle");

            if (strchr(place, '/') != NULL &&
                strcmp(strchr(place, '/') + 1, run) == 0)
                return place;
        }
    return NULL;
}

static int
hunt_move_bundle(const struct hunt *h, const char *bundle, const char *place,
                 struct error *err)
{
    CLEANUP_FREE char *to = xasprintf("%s/%s", h->dir, place);
    CLEANUP_FREE char *parent =
        xasprintf("%s/%.*s", h->dir, (int)strcspn(place, "/"), place);

    if (dir_make(parent, 0755, err) < 0)
        return -1;
    return rename(bundle, to) < 0
               ? error_errno(err, ERROR_ENVIRONMENT, errno, "%s", to)
               : 0;
}

void
hunt_take_bundle(struct hunt *h, const char *bundle, json_t *draft)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_MANIFEST, bundle);
    json_auto_t *manifest = json_load_file(path, 0, NULL);
    const char *run = strrchr(bundle, '/') + 1, *place;
    struct error err = {0};

    if (manifest == NULL && draft != NULL)
        hunt_take_failure(h, "a trial could not write its bundle");
    if (manifest != NULL && !json_get_is(h->state, "last_run", run))
        hunt_count_bundle(h, bundle, manifest, draft);
    json_object_set_new(h->state, "last_run", json_string(run));
    hunt_save(h, false);
    place = hunt_place_of(h, run);
    if (h->failure.kind == ERROR_NONE &&
        (place == NULL ? dir_remove(bundle, &err)
                       : hunt_move_bundle(h, bundle, place, &err)) < 0)
        h->failure = err;
}

void
hunt_take_leftovers(struct hunt *h)
{
    static const char *const dirs[] = {SWARM_SCENARIO_ID, "calibration/*"};
    struct error err = {0};
    unsigned count = 0;
    CLEANUP_FREE char *output = xasprintf("%s/../..", h->dir);

    if (run_recover(output, &count, &err) < 0)
        log_warning("hunt", "%s, continuing", err.text);
    for (size_t k = 0; k < ARRAY_LEN(dirs); k++) {
        CLEANUP_FREE char *pattern =
            xasprintf("%s/%s/2*/" BUNDLE_MANIFEST, h->dir, dirs[k]);
        glob_t found;

        if (glob(pattern, 0, NULL, &found) != 0)
            continue;
        for (size_t i = 0; i < found.gl_pathc; i++) {
            *strrchr(found.gl_pathv[i], '/') = '\0';
            hunt_take_bundle(h, found.gl_pathv[i], NULL);
        }
        globfree(&found);
    }
}
