/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the state of a gate: from a suite file, from a suite that is derived
 * after a calibration, or from the directory of an interrupted gate.
 */
#include "config.h"

#include "base/file.h"
#include "base/parse.h"
#include "base/rng.h"
#include "base/signals.h"
#include "harness/run/default-seed.h"
#include "harness/run/readiness.h"
#include "harness/suites/gate/budget.h"
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/jobs/work-dir.h"
#include "harness/suites/rows/derive.h"
#include "harness/suites/rows/promises.h"
#include "harness/suites/rows/providers/subjects.h"
#include "harness/suites/tracking/commit.h"

static uint64_t
gate_seed(const struct gate_options *o, const struct matrix *m)
{
    if (o->seed != GATE_SEED_ANY)
        return o->seed;
    return m->seeded ? m->seed : default_seed("gate");
}

/* The file of an earlier start counts until another is named. */
static int
gate_load_known(struct gate *g, struct error *err)
{
    struct gate_plan *plan = &g->state->plan;
    const char *file = g->options->known;

    if (file != NULL) {
        string_set(&plan->known_file, file);
    } else if (plan->known_file != NULL && path_exists(plan->known_file)) {
        file = plan->known_file;
    } else if (plan->target.system != NULL) {
        free(plan->known_file);
        plan->known_file = known_path(plan->target.system);
    }
    return known_load(&g->known, file, plan->target.system, clock_wall_ns(),
                      err);
}

/* 'derived' is the suite if it was derived, else NULL. */
static int
gate_make_state(struct gate *g, const struct gate_options *o, json_t *derived,
                struct error *err)
{
    const struct matrix_options options = {.suite = o->suite,
                                           .derived = derived,
                                           .target = o->target,
                                           .window_ns = o->window_ns,
                                           .repeat = o->repeat};
    CLEANUP(matrix_release) struct matrix m = {0};
    struct gate_plan *plan;

    /* A full disk would block the rows for good. */
    if (matrix_load(&options, &m, err) < 0 || readiness_disk(err) < 0)
        return -1;
    g->state = gate_state_new(&m, gate_seed(o, &m), g->opened_ns);
    promises_begin_suite(g->state, &m);
    plan = &g->state->plan;
    plan->budget_ns = o->budget_ns;
    plan->nemesis = xstrdup_or_null(o->nemesis);
    plan->scope.whole = derived != NULL;
    plan->hunts = g->state->promises.count > 0 &&
                  strcmp(o->suite, "nightly") == 0 && o->only == NULL;
    if (o->only != NULL && gate_state_only(g->state, o->only) == 0)
        return error_set(err, ERROR_CONFIG,
                         "no row of the suite is called '%s'; 'ordeal plan "
                         "%s%s%s' lists them",
                         o->only, o->suite, derived == NULL ? "" : " --system ",
                         derived == NULL ? "" : o->target.system);
    plan->scope.cells =
        derived != NULL && (o->only == NULL || o->nemesis != NULL);
    gate_note_sources(g->state, o->suite);
    commit_note(plan);
    return gate_keep_share(g, o, &m, err);
}

/* ---- derived suites ---- */

static int
gate_derive_state(struct gate *g, const struct gate_options *o,
                  const struct subjects *all, struct error *err)
{
    json_auto_t *suite = subjects_derive_for(all, o->suite, o->only, err);
    json_t *run;
    size_t i;

    /* The user's window is not shortened. */
    json_array_foreach (json_object_get(suite, "runs"), i, run)
        if (o->window_ns > 0)
            json_object_del(json_object_get(run, "scenario"),
                            SCENARIO_PACED_KEY);
    if (suite == NULL || gate_make_state(g, o, suite, err) < 0)
        return -1;
    budget_calibrate(g->state, all);
    return 0;
}

/* A first derivation from assumed figures finds mistakes before nodes start,
 * and lets the gate be resumed from the moment that anything runs. */
static int
gate_derive_first(struct gate *g, struct error *err)
{
    const struct gate_options *o = g->options;
    CLEANUP(subjects_release) struct subjects all = {0};

    if (subjects_open(&all, &o->target, err) < 0 ||
        gate_derive_state(g, o, &all, err) < 0)
        return -1;
    if (gate_state_next(g->state) == NULL && o->part.count == 0)
        return error_set(err, ERROR_ENVIRONMENT, "%s",
                         gate_row_reason(g->state->rows.items[0]));
    g->state->plan.pending = xcalloc(1, sizeof(struct gate_pending));
    *g->state->plan.pending =
        (struct gate_pending){.suite = xstrdup(o->suite),
                              .only = xstrdup_or_null(o->only),
                              .target = gate_target_copy(&o->target),
                              .window_ns = o->window_ns,
                              .repeat = (int64_t)o->repeat};
    return 0;
}

/* Replaces the state with one for the measured figures. */
static int
gate_derive_again(struct gate *g, const struct subjects *all, struct error *err)
{
    CLEANUP(gate_state_free_p) struct gate_state *first = TAKE(g->state);
    const struct gate_pending *pending = first->plan.pending;
    const struct gate_options o = {
        .suite = pending->suite,
        .only = pending->only,
        .nemesis = first->plan.nemesis,
        .target = gate_target_borrow(&pending->target, g->options->target.uri),
        .window_ns = pending->window_ns,
        .repeat = (uint64_t)pending->repeat,
        .budget_ns = first->plan.budget_ns,
        .part = first->plan.part};

    if (gate_derive_state(g, &o, all, err) < 0)
        return -1;
    string_set(&g->state->started_at, first->started_at);
    string_set(&g->state->plan.seed, first->plan.seed);
    string_set(&g->state->plan.known_file, first->plan.known_file);
    g->state->plan.strict = first->plan.strict;
    return 0;
}

/* Returns the scenario of the first row, if it can reuse the machines of the
 * subject's calibration. */
static const json_t *
gate_find_successor(const struct gate *g, const struct subject *s)
{
    const struct gate_row *row = gate_state_next(g->state);

    return row != NULL && string_is(row->provider, s->provider->name) &&
                   pool_further_trials(s->provider) > 0
               ? row->definition
               : NULL;
}

/* Leaves the assumed figures if no row runs on the subject's provider. */
static int
gate_measure(struct gate *g, const struct subject *s, struct calibration *c,
             struct error *err)
{
    CLEANUP_FREE char *text = NULL;
    bool used = false;

    FOR_EACH (row, g->state->rows)
        used |= string_is(row->provider, s->provider->name);
    if (!used)
        return 0;
    if (!g->options->quiet)
        fprintf(stderr, "calibrating %s on %u %s of provider %s\n",
                s->system->name, (unsigned)s->target.node_count,
                s->target.node_count == 1 ? "node" : "nodes",
                s->provider->name);
    if (calibration_measure_before(s, gate_find_successor(g, s), &g->pool, c,
                                   err) < 0)
        return -1;
    text = calibration_text(c);
    if (!g->options->quiet)
        fprintf(stderr, "measured %s\n", text);
    return 0;
}

/* The subject of the first row comes last, so that its machines do not idle
 * beside another calibration. */
static int
gate_measure_all(struct gate *g, struct subjects *all, struct error *err)
{
    for (int last = 0; last < 2; last++)
        for (size_t i = 0; i < all->count; i++)
            if ((gate_find_successor(g, &all->items[i]) != NULL) == last &&
                gate_measure(g, &all->items[i], &all->calibrations[i], err) < 0)
                return -1;
    return 0;
}

static int
gate_calibrate(struct gate *g, struct error *err)
{
    CLEANUP(subjects_release) struct subjects all = {0};
    const struct target target = gate_target_borrow(
        &g->state->plan.pending->target, g->options->target.uri);
    bool measured;

    if (subjects_open(&all, &target, err) < 0)
        return -1;
    gate_check_budget(g);
    measured = gate_measure_all(g, &all, err) == 0;
    gate_alert_calibration(g);
    if (measured && gate_derive_again(g, &all, err) == 0)
        return 0;
    pool_drain(&g->pool);
    if (measured)
        return -1;
    /* Then it ends as any gate does, with what it has found so far. */
    g->pool.stopping =
        signals_came() || calibration_violation(&g->pool.ledger) != NULL;
    if (g->pool.stopping)
        return 0;
    g->state->progress = readiness_disk(&(struct error){0}) < 0
                             ? GATE_INTERRUPTED
                             : GATE_FINISHED;
    gate_give_up(g, err);
    return -1;
}

/* ---- new and resumed gates ---- */

/* Without a new budget, it has what the old one has left. */
static int
gate_open_old(struct gate *g, const char *resume, int64_t budget_ns,
              struct error *err)
{
    const struct gate_options *o = g->options;
    CLEANUP(gate_state_free_p) struct gate_state *before_lock = NULL;

    g->dir = strcmp(resume, "last") == 0
                 ? work_dir_last(o->output, "gates", GATE_FILE)
                 : xstrdup(resume);
    if (g->dir == NULL)
        return error_set(err, ERROR_CONFIG,
                         "no unfinished gate below '%s/gates'; to re-evaluate "
                         "a finished one, name its directory",
                         o->output);
    if ((before_lock = gate_state_load(g->dir, err)) == NULL)
        return -1;
    if (before_lock->merged.count > 0)
        return error_set(err, ERROR_CONFIG, "%s: a merge; resume its parts",
                         g->dir);
    if (pool_open(&g->pool, g->dir, err) < 0 ||
        (g->state = gate_state_load(g->dir, err)) == NULL ||
        gate_load_known(g, err) < 0)
        return -1;
    gate_import(g->dir, g->state, &g->pool);
    if (pool_resume(&g->pool, NULL, o->output, err) < 0)
        return -1;
    if (budget_ns > 0) {
        budget_reopen(g->state);
        g->state->plan.budget_ns = budget_ns;
    } else {
        g->pool.zero_ns -= g->state->spent_ns;
    }
    g->only_reevaluates = g->state->progress == GATE_FINISHED && budget_ns == 0;
    g->state->progress = GATE_RUNNING;
    g->state->outcome.ended = false;
    string_set(&g->state->stale, NULL);
    return 0;
}

static bool
gate_can_store(const char *text)
{
    return text == NULL || utf8_valid(text, strlen(text));
}

static int
gate_open_new(struct gate *g, struct error *err)
{
    const struct gate_options *o = g->options;
    CLEANUP_FREE char *begun = NULL;

    if (!gate_can_store(o->target.system) || !gate_can_store(o->only))
        return error_set(err, ERROR_CONFIG, "an option is not UTF-8");
    if ((derive_applies(o->suite, &o->target)
             ? gate_derive_first(g, err)
             : gate_make_state(g, o, NULL, err)) < 0 ||
        gate_load_known(g, err) < 0)
        return -1;
    begun =
        part_unfinished(&g->state->plan.part, o->output, "gates/*/" GATE_FILE);
    if (begun != NULL) {
        gate_state_free_p(&g->state);
        if (gate_open_old(g, begun, 0, err) < 0)
            return -1;
        /* Its rows are those that were just derived. */
        string_set(&g->state->plan.coverage, NULL);
        return 0;
    }
    g->dir =
        work_dir_new(o->output, "gates", g->state->plan.suite, g->opened_ns);
    return pool_open(&g->pool, g->dir, err);
}

int
gate_open(struct gate *g, struct error *err)
{
    const struct gate_options *o = g->options;

    if ((o->resume == NULL
             ? gate_open_new(g, err)
             : gate_open_old(g, o->resume, o->budget_ns, err)) < 0)
        return -1;
    part_seal(&g->state->plan.part, g->dir, &g->known);
    g->earlier_count = g->pool.ledger.count;
    g->pool.budget_ns = g->state->plan.budget_ns;
    g->state->plan.strict |= o->strict;
    if (gate_state_save(g->dir, g->state, err) < 0 ||
        (g->state->plan.pending != NULL && gate_calibrate(g, err) < 0))
        return -1;
    gate_check_builds(g);
    if (o->resume != NULL)
        gate_check_sources(g);
    gate_save(g);
    g->only_reevaluates &= gate_state_next(g->state) == NULL;
    return 0;
}
