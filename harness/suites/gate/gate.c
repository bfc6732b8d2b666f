/* SPDX-License-Identifier: Apache-2.0 */
/* A gate from its start to its reports: open, run the rows, hunt, conclude. */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "artifacts/functions.h"
#include "base/file.h"
#include "base/log.h"
#include "base/print.h"
#include "base/signals.h"
#include "harness/suites/gate/claims.h"
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/gate/reports.h"
#include "harness/suites/rows/results.h"

static enum run_status
gate_update(struct gate *g, enum tracker_step step)
{
    gate_track(g, step);
    if (g->state->merged.count == 0)
        g->state->spent_ns = pool_spent_ns(&g->pool);
    return gate_update_results(g->state, &g->pool.ledger, &g->known,
                               g->opened_ns);
}

void
gate_save(struct gate *g)
{
    struct error err = {0};

    gate_update(g, TRACK_TRIALS);
    if (gate_state_save(g->dir, g->state, &err) < 0)
        log_warning("gate", "%s, continuing", err.text);
    g->saved_ns = pool_now_ns(&g->pool);
    g->unsaved = false;
}

void
gate_mark_stale(struct gate *g, char *why)
{
    free(g->state->stale);
    g->state->stale = why;
    g->pool.stopping = true;
}

void
gate_close(struct gate *g)
{
    tracker_release(&g->tracker);
    gate_state_free_p(&g->state);
    known_release(&g->known);
    counts_release(&g->nights_left_out);
    pool_release(&g->pool);
    free(g->dir);
}

/* ---- the end ---- */

static int
gate_write(const char *path, const struct buf *text, struct error *err)
{
    return file_write_atomic(path, buf_text(text), text->len, 0644, err);
}

/* With --claims, the text may be longer than a screen. */
static struct doc_layout
gate_layout(const struct gate *g)
{
    struct doc_layout layout = doc_layout_of_stdout(GATE_LABEL_WIDTH);

    if (g->options->claims)
        layout.medium = DOC_LOG;
    return layout;
}

/* Returns the report, or NULL. */
static struct doc *
gate_write_reports(const struct gate *g, struct error *err)
{
    CLEANUP_FREE char *junit = xasprintf("%s/junit.xml", g->dir);
    CLEANUP_FREE char *metrics = xasprintf("%s/metrics.prom", g->dir);
    CLEANUP(buf_release) struct buf cases = {.max = GATE_REPORT_BYTES_MAX};
    CLEANUP(buf_release) struct buf samples = {.max = GATE_REPORT_BYTES_MAX};
    CLEANUP(doc_free_p) struct doc *report = NULL;
    const struct gate_source source = {.state = g->state,
                                       .ledger = &g->pool.ledger,
                                       .dir = g->dir,
                                       .home = ".",
                                       .layout = gate_layout(g),
                                       .claims = g->options->claims};
    struct error why = {0};

    functions_save_campaign(g->dir);
    gate_junit(&cases, &source);
    gate_metrics(&samples, g->state);
    if (gate_write(junit, &cases, err) < 0 ||
        gate_write(metrics, &samples, err) < 0)
        return NULL;
    if (g->options->metrics != NULL &&
        gate_write(g->options->metrics, &samples, &why) < 0)
        log_warning("gate", "--metrics: %s, continuing", why.text);
    report = gate_report_new(&source);
    return doc_save(report, g->dir, err) < 0 ? NULL : TAKE(report);
}

static void
gate_note_end(struct gate *g)
{
    char ended[21];

    clock_format_utc(clock_wall_ns(), ended);
    string_set(&g->state->ended_at, ended);
    string_set(&g->state->error, g->pool.failure.kind == ERROR_NONE
                                     ? NULL
                                     : g->pool.failure.text);
}

void
gate_report_early(struct gate *g)
{
    CLEANUP(doc_free_p) struct doc *report = NULL;
    struct error err = {0};

    g->state->outcome = gate_outcome_of(
        run_status_worst(gate_update(g, TRACK_TRIALS), STATUS_INSUFFICIENT));
    gate_note_end(g);
    if ((report = gate_write_reports(g, &err)) == NULL)
        log_warning("gate", "%s, continuing", err.text);
    g->state->outcome.ended = false;
}

void
gate_give_up(struct gate *g, const struct error *why)
{
    CLEANUP(doc_free_p) struct doc *report = NULL;
    struct error err = {0};

    pool_fail(&g->pool, why);
    g->state->outcome = gate_outcome_of(STATUS_INFRA);
    gate_note_end(g);
    gate_save(g);
    if ((report = gate_write_reports(g, &err)) == NULL)
        log_warning("gate", "%s", err.text);
}

static void
gate_print(const struct gate *g, const struct doc *report)
{
    CLEANUP(buf_release) struct buf out = {.max = GATE_REPORT_BYTES_MAX};

    if (g->options->as_json) {
        json_auto_t *json = gate_state_to_json(g->state);

        print_json(stdout, json);
        return;
    }
    doc_write_text(&out, report, gate_layout(g));
    fputs(buf_text(&out), stdout);
    fflush(stdout);
}

/* Claims are the reference replica's, and those of daemons in its place: no run
 * of another system proves one. */
static bool
gate_has_claims(const struct gate_state *state)
{
    FOR_EACH (row, state->rows)
        if (system_is_reference(row->system))
            return true;
    return false;
}

static int
gate_conclude(struct gate *g, enum run_status status, struct error *err)
{
    CLEANUP(doc_free_p) struct doc *report = NULL;

    g->state->outcome = gate_outcome_of(status);
    gate_track(g, TRACK_END);
    if ((!gate_has_claims(g->state) ||
         claims_update(g->state, g->options->tests, err) == 0) &&
        gate_state_save(g->dir, g->state, err) == 0 &&
        (report = gate_write_reports(g, err)) != NULL) {
        gate_print(g, report);
        if (g->pool.failure.kind == ERROR_NONE)
            return 0;
        *err = g->pool.failure;
    }
    /* A full disk does not undo a violation. */
    if (status != STATUS_VIOLATION)
        return -1;
    log_error("gate", "%s", err->text);
    return 0;
}

/* A script that follows each signal with "--resume last" must find the gate,
 * even if its last row has a result. */
static bool
gate_is_finished(const struct gate_state *state)
{
    FOR_EACH (row, state->rows)
        if (row->state == ROW_WAITING || row->state == ROW_RUNNING ||
            row->other_build)
            return false;
    if (state->stale != NULL && state->plan.hunts && state->hunt == NULL)
        return false;
    return !signals_came() && (state->hunt == NULL || state->hunt->done);
}

int
gate_run(const struct gate_options *options, enum run_status *ret,
         struct error *err)
{
    CLEANUP(gate_close)
    struct gate g = {.options = options,
                     .opened_ns = clock_wall_ns(),
                     .live.quiet = options->quiet};
    size_t earlier_count;

    pool_init(&g.pool, options->runner);
    g.pool.sees_violation = gate_see_violation;
    g.pool.watcher = &g;
    if (gate_open(&g, err) < 0)
        return -1;
    earlier_count = g.pool.ledger.count;
    gate_run_rows(&g);
    gate_hunt(&g);
    /* No trial shows a change during the last one, or between rows that
     * configure a system in different ways. */
    if (g.pool.ledger.count > MAX(earlier_count, 1))
        gate_check_builds(&g);
    *ret = gate_update(&g, TRACK_ALL);
    if (g.pool.failure.kind == ERROR_ENVIRONMENT)
        *ret = run_status_worst(*ret, STATUS_INFRA);
    g.state->progress =
        gate_is_finished(g.state) ? GATE_FINISHED : GATE_INTERRUPTED;
    gate_note_end(&g);
    part_seal(&g.state->plan.part, g.dir, &g.known);
    return gate_conclude(&g, *ret, err);
}

int
gate_judge_merge(const struct gate_options *options, const char *dir,
                 struct gate_state *state, struct tracker *tracker,
                 enum run_status *ret, struct error *err)
{
    CLEANUP(gate_close)
    struct gate g = {.options = options,
                     .dir = xstrdup(dir),
                     .state = state,
                     .tracker = *tracker};
    CLEANUP_FREE char *known = xasprintf("%s/" KNOWN_FILE, dir);

    pool_init(&g.pool, options->runner);
    if (pool_open(&g.pool, dir, err) < 0 ||
        known_load(&g.known, known, NULL, clock_wall_ns(), err) < 0)
        return -1;
    if (state->hunt != NULL)
        gate_hunt_describe(state->hunt, &(struct error){0});
    *ret = gate_update(&g, TRACK_ALL);
    return gate_conclude(&g, *ret, err);
}
