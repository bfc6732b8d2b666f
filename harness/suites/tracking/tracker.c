/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "artifacts/hunt/report.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "harness/scenario/system-path.h"
#include "harness/suites/findings/scenarios.h"
#include "harness/suites/tracking/commit.h"
#include "harness/suites/tracking/next-steps.h"
#include "harness/suites/tracking/sample.h"
#include "harness/suites/tracking/tracker.h"

/* Returns the output directory that holds a gate or hunt, or NULL if it was
 * moved out of it. */
static char *
tracker_output_of(const char *dir)
{
    CLEANUP_FREE char *path = realpath(dir, NULL);
    char *slash = path == NULL ? NULL : strrchr(path, '/');

    if (slash == NULL)
        return NULL;
    *slash = '\0';
    if (!string_is(basename(path), "gates") &&
        !string_is(basename(path), HUNT_KIND))
        return NULL;
    *strrchr(path, '/') = '\0';
    return TAKE(path);
}

void
tracker_open(struct tracker *t, const char *dir, const char *output,
             char *checkout)
{
    t->output = tracker_output_of(dir) ?: xstrdup(output);
    t->checkout = checkout;
    t->store.dir = xasprintf("%s/" STORE_DIR, t->output);
    night_store_read(&t->store, t->output);
}

void
tracker_release(struct tracker *t)
{
    lives_release(&t->lives);
    night_store_release(&t->store);
    night_free_p(&t->part);
    FOR_EACH (obstacle, t->obstacles)
        free(obstacle->text);
    dict_release(&t->obstacles.dict);
    strings_release(&t->unfit);
    free(TAKE(t->output));
    free(TAKE(t->checkout));
}

void
tracker_add_part(struct tracker *t, const char *dir, bool model)
{
    CLEANUP_FREE char *output = tracker_output_of(dir);
    const struct night *n;

    if (output != NULL)
        night_store_read(&t->store, output);
    night_store_copy_sources(&t->store);
    n = night_store_find_directory(&t->store, dir);
    if (model && n != NULL)
        t->part = night_copy_header(n);
}

/* ---- deciding ---- */

static void
tracker_place(const struct tracker *t, struct night *n,
              const struct night_source *source)
{
    struct nights all = night_store_list(&t->store);

    if (t->part != NULL && n->depth == 0) {
        string_set(&n->commit, t->part->commit);
        strings_add_all(&n->unmerged, &t->part->unmerged);
        n->depth = t->part->depth;
    } else if (source->gate != NULL && n->runs.count == 0) {
        string_set(&n->commit, source->gate->plan.commit.id);
    } else if (source->gate == NULL && n->commit == NULL) {
        struct gate_commit head = commit_of_checkout(t->checkout);

        n->commit = head.id;
        n->dirty = head.dirty;
        free(head.subject);
    }
    lineage_ask_git(
        n, source->gate != NULL ? source->gate->plan.commit.id : n->commit,
        &all, t->checkout);
    list_release(&all.list);
}

static void
tracker_decide(struct tracker *t, const struct night_source *source,
               bool ask_git)
{
    struct night *n = source->sample != NULL ? sample_night(&t->store, source)
                                             : collect_night(&t->store, source);
    struct nights all;

    lives_release(&t->lives);
    n->ledger_bytes = MAX(n->ledger_bytes, collect_ledger_bytes(source->dir));
    strings_add_all(&n->unfit, &t->unfit);
    if (ask_git)
        tracker_place(t, n, source);
    night_store_put(&t->store, n);
    all = night_store_list(&t->store);
    lives_decide(n, &all, source->known, &t->lives);
    list_release(&all.list);
}

/* Only retests and failures change a night. */
static size_t
tracker_count_trials(const struct night_source *source)
{
    size_t count = 0;

    for (size_t i = 0; i < source->ledger->count; i++) {
        const struct ledger_trial *trial = source->ledger->trials[i];

        count +=
            trial->state != LEDGER_STARTED &&
            (ledger_trial_is_retest(trial) || ledger_trial_violates(trial));
    }
    return count;
}

/* ---- scenarios ---- */

const struct life_scenario *
tracker_scenario(const struct tracker *t, const struct life *life)
{
    for (size_t i = 0; i < life->scenario_count; i++)
        if (DICT_GET(t->obstacles, life->scenarios[i].key) == NULL &&
            (!life->confirming || life_checks_missing(&life->scenarios[i]) > 0))
            return &life->scenarios[i];
    return NULL;
}

json_t *
tracker_load_scenario(struct tracker *t, const struct life_scenario *s,
                      const char *system)
{
    json_t *scenario = json_deep_copy(night_store_get_file(&t->store, s->key));
    json_t *own = json_object_get(scenario, "system");

    if (system != NULL)
        json_object_set_new(json_is_object(own) ? own : scenario,
                            json_is_object(own) ? "name" : "system",
                            system_path_pinned(system));
    stored_scenario_fit_evidence(scenario, s->failure);
    return scenario;
}

char *
tracker_find_system(const struct night_source *source, const char *name)
{
    if (source->sample != NULL)
        return xstrdup(source->sample->scenario->system_path ?: name);
    if (source->gate == NULL)
        return xstrdup_or_null(json_string_value(
            json_get_path(source->hunt, "options", "system")));
    if (source->gate->plan.target.system != NULL)
        return xstrdup(source->gate->plan.target.system);
    FOR_EACH (row, source->gate->rows) {
        CLEANUP(scenario_free_p) struct scenario *s = NULL;

        if (!string_is(row->system, name))
            continue;
        s = row->definition == NULL
                ? scenario_load(row->scenario, &(struct error){0})
                : scenario_from_json(NULL, row->definition, &(struct error){0});
        return s == NULL ? NULL : xstrdup(s->system_path ?: name);
    }
    return NULL;
}

/* ---- the view ---- */

static void
tracker_write_scenario(struct tracker *t, const struct night_source *source,
                       const struct life_scenario *s, struct tracked_finding *f)
{
    CLEANUP_FREE char *system = tracker_find_system(source, f->system);
    CLEANUP_FREE char *path =
        xasprintf("%s/finding-%s.yaml", source->dir, f->id);
    json_auto_t *scenario = tracker_load_scenario(t, s, system);
    struct error err = {0};

    if (scenario == NULL)
        return;
    json_object_set_new(scenario, FAILURE_RATE_KEY,
                        failure_rate_to_json(&s->rate));
    if (s->failure->window_ns > 0 && json_object_get(scenario, "steps") == NULL)
        json_object_set_new(
            scenario, "window",
            json_sprintf("%" PRId64 "ms",
                         (int64_t)(s->failure->window_ns / NS_PER_MS)));
    if (target_save_scenario(&(struct target){0}, scenario, path, &err) < 0)
        log_warning("findings", "%s, continuing", err.text);
    else
        f->scenario = TAKE(path);
}

static bool
tracker_is_local(struct tracker *t, const struct life_scenario *s)
{
    const json_t *provider =
        json_object_get(night_store_get_file(&t->store, s->key), "provider");

    return json_string_is(json_object_get(provider, "name") ?: provider,
                          TARGET_LOCAL);
}

static void
tracker_complete(struct tracker *t, const struct night_source *source,
                 const struct life *life, bool files, struct tracked_finding *f)
{
    const struct life_scenario *s = tracker_scenario(t, life);

    FOR_EACH (failure, life->failures)
        f->failed_now |= ledger_find(source->ledger,
                                     failure->runs->trial.record->id) != NULL;
    if (life->scenario_count == 0)
        return;
    for (size_t i = life->scenario_count; s == NULL && i-- > 0;) {
        const struct named_text *obstacle =
            DICT_GET(t->obstacles, life->scenarios[i].key);

        if (obstacle != NULL)
            string_set(&f->obstacle, obstacle->text);
    }
    if (files && life->state != TRACKED_FIXED)
        tracker_write_scenario(t, source, s ?: life->scenarios, f);
    if (f->obstacle == NULL)
        next_steps_set(t, source, life, tracker_is_local(t, life->scenarios),
                       f);
}

void
tracker_advance(struct tracker *t, const struct night_source *source,
                enum tracker_step step, struct tracked *view)
{
    bool all = step == TRACK_ALL || t->lives.now == NULL;
    size_t count = tracker_count_trials(source);

    if (!all && step == TRACK_TRIALS && count == t->trials_seen)
        return;
    t->trials_seen = count;
    if (all)
        collect_output(&t->store, t->output, source->dir);
    tracker_decide(t, source, all);
    tracked_release(view);
    *view = lives_describe(&t->lives);
    strings_add_all(&view->record->damaged, &t->store.damaged);
    FOR_EACH (life, t->lives) {
        const struct digest id = life_id(&t->lives, life);

        FOR_EACH (f, view->findings)
            if (string_is(f->id, id.hex))
                tracker_complete(t, source, life, step == TRACK_END, f);
    }
}

void
tracker_decide_stored(struct night_store *store, const struct night *now,
                      struct known *ret_known, struct lives *ret_lives)
{
    struct nights all = night_store_list(store);

    if (known_from_json(ret_known,
                        json_incref(night_store_get_file(store, now->known)),
                        "", clock_wall_ns(), &(struct error){0}) < 0)
        known_release(ret_known);
    lives_decide(now, &all, ret_known, ret_lives);
    list_release(&all.list);
}

void
tracker_views_release(struct tracker_views *views)
{
    FOR_EACH (view, *views)
        night_store_release(&view->store);
    dict_release(&views->dict);
}

struct tracked
tracker_view(void *ctx, const char *system, const struct strings *outputs,
             const char *dir)
{
    CLEANUP(known_release) struct known known = {0};
    CLEANUP(lives_release) struct lives lives = {0};
    struct tracker_views *views = ctx;
    struct night_store *store = &DICT_PUT(*views, system)->store;
    const struct night *now;
    struct tracked view;

    strings_release(&store->damaged);
    FOR_EACH (output, *outputs)
        collect_output(store, output, NULL);
    now = night_store_find_directory(store, dir);
    if (now == NULL)
        return (struct tracked){0};
    tracker_decide_stored(store, now, &known, &lives);
    view = lives_describe(&lives);
    strings_add_all(&view.record->damaged, &store->damaged);
    return view;
}
