/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the ledger's trials add to hunt.json. Its "ledger" says how many records
 * it has "read", and which of those were still "open", so each trial is added
 * once. It names a bundle's new place before the bundle moves, so a hunt that
 * is killed in between loses nothing.
 */
#include "config.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "base/file.h"
#include "base/log-template.h"
#include "harness/suites/hunt/hunt-internal.h"
#include "harness/suites/ledger/suspects.h"

/* Causes that are listed, each with one bundle. */
#define HUNT_PROBLEMS_MAX 8
/* Suspects that keep a bundle; serious ones get as many again. */
#define HUNT_SUSPECT_BUNDLES_MAX 32
#define HUNT_ERRORS_MAX 64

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
hunt_add_coverage(struct hunt *h, const struct ledger_trial *t,
                  const json_t *manifest)
{
    json_t *sometimes = json_object_get(h->state, "sometimes"), *item;
    json_t *errors = json_object_get(h->state, "errors");
    const char *message;

    if (t->workload != NULL && t->purpose == PURPOSE_SEARCH)
        tally_add(json_object_get(h->state, "workloads"), t->workload, 1);
    tally_add(h->state, "operations", t->operations);
    for (size_t i = 0; i < t->fault_count; i++)
        if (t->faults[i].confirmed > 0)
            tally_add(json_object_get(h->state, "faults"), t->faults[i].kind,
                      t->faults[i].confirmed);
    json_object_foreach (json_object_get(manifest, "sometimes"), message,
                         item) {
        if (!json_get_bool(sometimes, message))
            json_object_set(sometimes, message, item);
    }
    json_object_foreach (json_object_get(manifest, "errors"), message, item)
        tally_add(errors,
                  json_object_size(errors) < HUNT_ERRORS_MAX ||
                          json_object_get(errors, message) != NULL
                      ? message
                      : "(other)",
                  json_integer_value(item));
}

/* A finding that the host can explain gets its trial again, once. The outage
 * after a failed crash point needs no other explanation. */
static void
hunt_retry_excused(struct hunt *h, const struct ledger_trial *t, json_t *draft)
{
    if (draft != NULL && ledger_trial_is_excused(t) &&
        json_object_get(draft, "failed_point") == NULL &&
        tally_add(draft, "suspect", 1) == 1)
        json_array_append(h->excused, draft);
}

/* Call it after the bundle has had its chance of another place. */
static void
hunt_keep_suspects(struct hunt *h, const struct ledger_trial *t)
{
    json_t *kept = json_object_get(h->state, "suspect_bundles");

    for (size_t i = 0; t->bundle != NULL && i < t->suspect_count; i++) {
        const struct ledger_suspect *s = &t->suspects[i];
        const char *place = hunt_place_of(h, t->bundle);

        if (!s->routine && json_object_get(kept, s->signature) == NULL &&
            json_object_size(kept) <
                HUNT_SUSPECT_BUNDLES_MAX * (1u + s->serious) &&
            !suspects_is_known(&h->known, t, s))
            json_object_set_new(
                kept, s->signature,
                place != NULL
                    ? json_string(place)
                    : json_sprintf("suspects%s", strrchr(t->bundle, '/')));
    }
}

static const char *
hunt_reason_of(const struct ledger_trial *t, enum run_status status)
{
    for (size_t i = 0; i < t->reason_count; i++)
        if (t->reasons[i].status == status)
            return t->reasons[i].text;
    return "";
}

static void
hunt_count_trial(struct hunt *h, const struct ledger_trial *t, json_t *draft)
{
    enum run_status status = verdict_of_trial(t, NULL, &h->known).status;
    bool found = ledger_trial_violates(t);
    bool whole = t->purpose == PURPOSE_SEARCH && t->state == LEDGER_FINISHED;
    json_auto_t *manifest = bundle_manifest(t->bundle);
    unsigned new_count;

    if (!whole && !found)
        return;
    tally_add(h->state, "trial_count", 1);
    tally_add(json_object_get(h->state, "trials"),
              run_status_name(found ? STATUS_VIOLATION : status), 1);
    hunt_add_coverage(h, t, manifest);
    tally_add(h->state, "aimed_faults",
              catalogue_count_hits(h->catalogue, draft, t->bundle, manifest));
    new_count = hunt_walk_learn(h, draft, t->bundle);
    hunt_retry_excused(h, t, draft);
    hunt_add_findings(h, t, manifest, draft);
    if (whole && status != STATUS_PASSED && status != STATUS_VIOLATION) {
        hunt_add_problem(h, run_status_name(status), hunt_reason_of(t, status),
                         manifest == NULL || hunt_place_of(h, t->bundle) != NULL
                             ? NULL
                             : strrchr(t->bundle, '/') + 1);
        if (!found)
            return;
    } else {
        h->void_streak = 0;
    }
    swarm_record_knobs(&h->swarm, draft, tally_row(h->state, "knobs"));
    swarm_record(&h->swarm, draft, status == STATUS_VIOLATION);
    /* The plan of a new finding would lead aimed trials to it again. */
    if (status != STATUS_VIOLATION && draft != NULL)
        new_count +=
            catalogue_learn(h->catalogue, draft, t->bundle, manifest, &h->rng);
    swarm_record_yield(&h->swarm, draft, new_count > 0);
    if (new_count > 0)
        json_object_set(json_object_get(h->state, "events"), "last_new_trial",
                        json_object_get(h->state, "trial_count"));
}

static bool
hunt_is_place_of(const char *place, const char *run)
{
    return place != NULL && strchr(place, '/') != NULL &&
           strcmp(strchr(place, '/') + 1, run) == 0;
}

const char *
hunt_place_of(const struct hunt *h, const char *bundle)
{
    static const char *const lists[] = {"findings", "problems"};
    static const char *const maps[] = {"variants", "suspect_bundles"};
    const char *run = strrchr(bundle, '/') + 1;
    const char *signature;
    json_t *item;
    size_t i;

    for (size_t k = 0; k < ARRAY_LEN(lists); k++)
        json_array_foreach (json_object_get(h->state, lists[k]), i, item) {
            if (hunt_is_place_of(json_get_string(item, "bundle"), run))
                return json_get_string(item, "bundle");
        }
    for (size_t k = 0; k < ARRAY_LEN(maps); k++)
        json_object_foreach (json_object_get(h->state, maps[k]), signature,
                             item) {
            if (hunt_is_place_of(json_string_value(item), run))
                return json_string_value(item);
        }
    return NULL;
}

static int
hunt_move_bundle(const struct hunt *h, const char *bundle, const char *place,
                 struct error *err)
{
    CLEANUP_FREE char *to = xasprintf("%s/%s", h->pool.dir, place);
    CLEANUP_FREE char *parent =
        xasprintf("%s/%.*s", h->pool.dir, (int)strcspn(place, "/"), place);

    if (dir_make(parent, 0755, err) < 0)
        return -1;
    return rename(bundle, to) < 0
               ? error_errno(err, ERROR_ENVIRONMENT, errno, "%s", to)
               : 0;
}

/* A hunt that could not save its state keeps the bundle where it is. */
static void
hunt_place_bundle(struct hunt *h, const char *bundle)
{
    const char *place = hunt_place_of(h, bundle);
    struct error err = {0};

    if (h->pool.failure.kind == ERROR_NONE && path_exists(bundle) &&
        (place == NULL ? dir_remove(bundle, &err)
                       : hunt_move_bundle(h, bundle, place, &err)) < 0)
        pool_fail(&h->pool, &err);
}

void
hunt_take_trials(struct hunt *h, const struct lane *lane)
{
    const struct ledger *l = &h->pool.ledger;
    const json_t *cursor = json_object_get(h->state, "ledger");
    json_auto_t *ids = json_copy(json_object_get(cursor, "open"));
    json_auto_t *bundles = json_array();
    json_t *open = json_array(), *item;
    size_t i;

    for (i = (size_t)json_get_int(cursor, "read"); i < l->count; i++)
        json_array_append_new(ids, json_string(l->trials[i]->id));
    json_array_foreach (ids, i, item) {
        const struct ledger_trial *t =
            json_is_string(item) ? ledger_find(l, json_string_value(item))
                                 : NULL;

        if (t != NULL && t->state == LEDGER_STARTED)
            json_array_append(open, item);
        if (t == NULL || t->state == LEDGER_STARTED)
            continue;
        hunt_count_trial(h, t,
                         lane != NULL && lane->trial == t &&
                                 t->state == LEDGER_FINISHED
                             ? lane->ctx
                             : NULL);
        hunt_keep_suspects(h, t);
        /* The error of a calibration that failed names its bundle. */
        if (t->purpose == PURPOSE_SEARCH || ledger_trial_violates(t) ||
            (t->bundle != NULL && hunt_place_of(h, t->bundle) != NULL))
            json_array_append_new(bundles, json_string(t->bundle));
    }
    json_object_set_new(
        h->state, "ledger",
        json_pack("{s:I, s:o}", "read", (json_int_t)l->count, "open", open));
    hunt_save(h, false);
    json_array_foreach (bundles, i, item)
        hunt_place_bundle(h, json_string_value(item));
}

/* Older releases left bundles that no record names. They noted the last one
 * that they had counted. */
static void
hunt_record_leftover(struct hunt *h, const char *bundle)
{
    CLEANUP(arena_release) struct arena a = {0};
    const struct ledger *l = &h->pool.ledger;
    const char *run = strrchr(bundle, '/');
    struct ledger_trial t = {.purpose = PURPOSE_SEARCH, .bundle = bundle};
    json_auto_t *manifest = NULL;

    for (size_t i = 0; i < l->count; i++) {
        const char *own = l->trials[i]->bundle == NULL
                              ? NULL
                              : strrchr(l->trials[i]->bundle, '/');

        if (own != NULL && strcmp(own, run) == 0)
            return;
    }
    if (json_get_is(h->state, "last_run", run + 1))
        return;
    manifest = bundle_manifest(bundle);
    ledger_trial_read(&t, manifest, &a);
    t.state = t.status == STATUS_PASSED ? LEDGER_FINISHED : LEDGER_INTERRUPTED;
    pool_record(&h->pool, &t);
}

static void
hunt_each_leftover(struct hunt *h, void (*take)(struct hunt *, const char *))
{
    static const char *const patterns[] = {
        SWARM_SCENARIO_ID "/2*/" BUNDLE_MANIFEST,
        CALIBRATION_DIR "/*/2*/" BUNDLE_MANIFEST};
    glob_t found;

    for (size_t k = 0; k < ARRAY_LEN(patterns); k++) {
        if (dir_glob(h->pool.dir, patterns[k], &found) != 0)
            continue;
        for (size_t i = 0; i < found.gl_pathc; i++) {
            *strrchr(found.gl_pathv[i], '/') = '\0';
            take(h, found.gl_pathv[i]);
        }
        globfree(&found);
    }
}

void
hunt_take_leftovers(struct hunt *h)
{
    hunt_each_leftover(h, hunt_record_leftover);
    hunt_take_trials(h, NULL);
    hunt_each_leftover(h, hunt_place_bundle);
}
