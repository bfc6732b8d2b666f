/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives the pool the next row that waits, and writes gate.json after each
 * change.
 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/print.h"
#include "base/signals.h"
#include "base/tally.h"
#include "base/text/terminal.h"
#include "harness/suites/gate/budget.h"
#include "harness/suites/gate/claims.h"
#include "harness/suites/gate/fingerprint.h"
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/gate/metrics.h"
#include "harness/suites/gate/promises.h"
#include "harness/suites/gate/rows.h"
#include "harness/suites/gate/screen.h"
#include "harness/suites/gate/state.h"
#include "harness/suites/gate/table.h"
#include "systems/system.h"

/* Every claim of a large suite, with all it says. */
#define GATE_VERDICT_BYTES_MAX (8u << 20)

static enum run_status
gate_update(struct gate *g)
{
    json_object_set_new(g->state, "spent_ns",
                        json_integer(pool_spent_ns(&g->pool)));
    return gate_weigh(g->state, &g->pool.ledger, &g->known, g->opened_ns);
}

void
gate_save(struct gate *g)
{
    struct error err = {0};

    gate_update(g);
    if (gate_state_save(g->dir, g->state, &err) < 0)
        log_warning("gate", "%s, continuing", err.text);
}

/* Returns the next row that waits and fits into the budget, or NULL. */
static json_t *
gate_next_row(struct gate *g)
{
    struct budget_time t = {.lanes = g->pool.allowed,
                            .left_ns = pool_left_ns(&g->pool)};
    json_t *row = gate_state_next(g->state);

    if (g->pool.budget_ns == 0 || row == NULL)
        return row;
    for (const struct lane *l = g->pool.lanes; l < g->pool.lanes + LANES_MAX;
         l++) {
        int64_t ns = l->trial == NULL ? 0
                                      : l->started_ns + l->trial->window_ns +
                                            budget_overhead_ns(g->state) -
                                            pool_now_ns(&g->pool);

        t.booked_ns += ns > 0 ? ns : 0;
    }
    while (row != NULL && !budget_fit(g->state, row, &t))
        row = gate_state_next(g->state);
    return row;
}

/* Returns the trial that the row repeats because the host may explain its
 * finding, or NULL. */
static const struct ledger_trial *
gate_excused_trial(const struct gate *g, const json_t *row)
{
    const json_t *attempts = json_object_get(row, "attempts");
    size_t ended = json_array_size(attempts) - gate_row_is(row, "running");
    const struct ledger_trial *t =
        ended == 0 ||
                !(gate_row_is(row, "running") || gate_row_is(row, "waiting"))
            ? NULL
            : ledger_find(
                  &g->pool.ledger,
                  json_get_text(json_array_get(attempts, ended - 1), "trial"));

    return t != NULL && ledger_trial_is_excused(t) ? t : NULL;
}

static struct job
gate_job(const struct gate *g, json_t *row, struct arena *a)
{
    int64_t number = json_get_int(row, "number");
    const json_t *definition = json_object_get(row, "definition");
    const struct ledger_trial *excused = gate_excused_trial(g, row);

    return (struct job){
        .purpose = PURPOSE_ROW,
        .row = number,
        .scenario =
            definition == NULL
                ? json_get_text(row, "scenario")
                : arena_printf(a, "%s/row-%03" PRId64 ".yaml", g->dir, number),
        .definition = definition,
        .stem =
            arena_printf(a, GATE_STEM_FORMAT, number,
                         json_array_size(json_object_get(row, "attempts")) + 1),
        .output = g->options->output,
        .seed = excused != NULL && excused->seed != NULL
                    ? excused->seed
                    : arena_printf(a, "%" PRIu64, gate_row_seed(g->state, row)),
        .bug = json_get_string(row, "bug"),
        .window_ns = json_get_int(row, "window_ns"),
        .target = {.uri = g->options->target.uri,
                   .system = json_get_string(g->state, "system"),
                   .provider = json_get_string(g->state, "provider"),
                   .node_count = (uint64_t)json_get_int(g->state, "nodes")},
        .ctx = row};
}

static bool
gate_start(void *ctx)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct gate *g = ctx;
    json_t *row = gate_next_row(g);
    struct error err = {0};
    struct lane *lane;
    struct job job;

    if (row == NULL)
        return false;
    /* A shortened window must be in the plan before its trial can count. */
    if (json_get_bool(row, "shortened") &&
        gate_state_save(g->dir, g->state, &err) < 0) {
        pool_fail(&g->pool, &err);
        return false;
    }
    job = gate_job(g, row, &a);
    lane = pool_start(&g->pool, &job);
    if (lane == NULL)
        return false;
    gate_update(g);
    json_object_set_new(gate_row_attempt_of(row, lane->trial), "log",
                        json_sprintf("%s.log", lane->stem));
    gate_save(g);
    gate_tell_begin(&g->live, row, (unsigned)(lane - g->pool.lanes) + 1);
    return true;
}

static void
gate_finished(void *ctx, const struct lane *l, const json_t *manifest)
{
    struct gate *g = ctx;

    (void)manifest;
    gate_save(g);
    gate_tell_end(&g->live, l->ctx, gate_row_attempt_of(l->ctx, l->trial));
}

static void
gate_tick(void *ctx)
{
    struct gate *g = ctx;
    json_t *rows = gate_state_rows(g->state), *row;
    CLEANUP_FREE char *counts = xasprintf(
        "%" PRId64 " done, %" PRId64 " waiting, %" PRId64 " blocked, of %zu",
        tally_matches(rows, "state", "done"),
        tally_matches(rows, "state", "waiting"),
        tally_matches(rows, "state", "blocked"), json_array_size(rows));
    size_t i;

    /* Such a retry gets the host to itself. */
    json_array_foreach (rows, i, row) {
        if (gate_excused_trial(g, row) != NULL)
            g->pool.allowed = 1;
    }
    if (signals_came() && !g->told_of_signal) {
        g->told_of_signal = true;
        log_info(
            "gate",
            "interrupted: ending the runs in progress; continue with --resume");
    }
    gate_live_draw(&g->live, &g->pool, counts);
}

static unsigned
gate_lane_count(const struct gate *g)
{
    const struct provider_ops *provider =
        provider_find(json_get_text(g->state, "provider"));

    if (provider != NULL && provider->host_count != NULL)
        return 1;
    if (g->options->lanes != GATE_LANES_DEFAULT)
        return g->options->lanes;
    return json_object_get(g->state, "promises") != NULL && provider != NULL &&
                   (provider->traits & NODE_MACHINE) == 0
               ? LANES_AUTO
               : 1;
}

static void
gate_loop(struct gate *g)
{
    static const struct pool_ops ops = {
        .start = gate_start, .finished = gate_finished, .tick = gate_tick};

    g->pool.lanes_wanted = gate_lane_count(g);
    lanes_auto_init(&g->pool.governor, g->dir, budget_overhead_ns(g->state));
    gate_live_begin(&g->live, g->options->quiet);
    gate_tell_duration(&g->live, g->state, g->pool.lanes_wanted,
                       pool_left_ns(&g->pool));
    pool_run(&g->pool, &ops, g);
    gate_live_end(&g->live);
}

/* Claims are the reference replica's, and those of daemons in its place: no run
 * of another system proves one. */
static json_t *
gate_weigh_claims(const struct gate *g, struct error *err)
{
    json_t *row;
    size_t i;

    json_array_foreach (json_object_get(g->state, "rows"), i, row) {
        const char *system = json_get_string(row, "system");

        if (system == NULL || system_is_reference(system))
            return claims_weigh(g->state, g->options->tests, err);
    }
    return json_array();
}

static void
gate_print_verdict(const struct gate *g)
{
    CLEANUP(buf_release) struct buf out = {.max = GATE_VERDICT_BYTES_MAX};

    gate_verdict(&out, g->state, g->dir, terminal_columns(STDOUT_FILENO),
                 g->options->claims);
    terminal_print(stdout, buf_text(&out), strlen("untested "));
    fflush(stdout);
}

/* Where a collector looks for it: whole, or not at all. */
static void
gate_write_metrics(const struct gate *g)
{
    struct error err = {0};
    struct buf out;

    if (g->options->metrics == NULL)
        return;
    buf_init(&out, GATE_VERDICT_BYTES_MAX);
    gate_metrics(&out, g->state);
    if (file_write_atomic(g->options->metrics, buf_text(&out), out.len, 0644,
                          &err) < 0)
        log_warning("gate", "--metrics: %s, continuing", err.text);
    buf_release(&out);
}

/* A script that follows each signal with "--resume last" must find the gate,
 * even if its last row has a result. */
static bool
gate_is_finished(const json_t *state)
{
    json_t *row;
    size_t i;

    if (json_object_get(state, "parts") != NULL)
        return true;
    json_array_foreach (gate_state_rows(state), i, row) {
        if (gate_row_is(row, "waiting") || gate_row_is(row, "running") ||
            json_get_bool(row, "other_build"))
            return false;
    }
    return !signals_came() &&
           !json_is_false(json_get_path(state, "hunt", "done"));
}

/* Everything that is worked out from the rows, and the reports. */
static int
gate_finish(struct gate *g, enum run_status *ret, struct error *err)
{
    json_t *claims;
    char ended[21];

    *ret = gate_update(g);
    promises_weigh(g->state);
    part_seal(g->state, g->dir, &g->known);
    clock_format_utc(clock_wall_ns(), ended);
    json_object_set_new(
        g->state, "state",
        json_string(gate_is_finished(g->state) ? "finished" : "interrupted"));
    json_object_set_new(g->state, "status", json_string(run_status_name(*ret)));
    if (g->options->merged == NULL)
        json_object_set_new(g->state, "ended_at", json_string(ended));
    claims = gate_weigh_claims(g, err);
    if (claims == NULL)
        return -1;
    json_object_set_new(g->state, "claims", claims);
    if (gate_state_save(g->dir, g->state, err) < 0 ||
        gate_write_reports(g->dir, g->state, err) < 0)
        return -1;
    gate_write_metrics(g);
    if (g->options->as_json)
        print_json(stdout, g->state);
    else
        gate_print_verdict(g);
    return 0;
}

int
gate_run(const struct gate_options *options, enum run_status *ret,
         struct error *err)
{
    struct gate g = {.options = options, .opened_ns = clock_wall_ns()};
    int result;

    *ret = STATUS_INTERNAL;
    pool_init(&g.pool, options->runner);
    result = gate_open(&g, err);
    if (result == 0 && options->merged == NULL) {
        size_t earlier = g.pool.ledger.count;

        gate_loop(&g);
        gate_hunt(&g);
        /* The ledger cannot compare rows that configure a system in different
         * ways. */
        if (json_get_string(g.state, "system") == NULL &&
            g.pool.ledger.count > MAX(earlier, 1))
            fingerprint_check_rows(&g.pool, gate_state_rows(g.state));
    }
    if (result == 0)
        result = gate_finish(&g, ret, err);
    if (result == 0 && g.pool.failure.kind != ERROR_NONE)
        result = error_set(err, g.pool.failure.kind, "%s", g.pool.failure.text);
    /* A full disk does not undo a violation. */
    if (result < 0 && *ret == STATUS_VIOLATION) {
        log_error("gate", "%s", err->text);
        result = 0;
    }
    json_decref(g.state);
    known_release(&g.known);
    pool_release(&g.pool);
    free(g.dir);
    return result;
}
