/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives the pool the next row that waits, and saves the state after changes.
 *
 * A save costs time for each row, so a large gate saves the starts and passes
 * of some seconds together. The ledger has them at once, and a resumed gate
 * reads them there. Any other result is saved at once.
 */
#include "config.h"

#include <sys/param.h>

#include "base/buf.h"
#include "base/faults/fault-traits.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/signals.h"
#include "harness/suites/gate/budget.h"
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/ledger/shares.h"
#include "harness/suites/rows/results.h"
#include "harness/suites/rows/row-order.h"
#include "harness/suites/rows/sharing.h"

/* Each row beyond these lets a save wait longer, by 100 times what it costs. */
#define GATE_SAVE_AT_ONCE_ROWS 100
#define GATE_SAVE_DELAY_ROW_NS (10 * NS_PER_MS)
/* A shorter row gains little from ending at its violation, and its later faults
 * may show other bugs. */
#define GATE_END_EARLY_WINDOW_NS (30 * NS_PER_S)
#define GATE_SPARE_LANES_MIN 3

struct gate_trials {
    LIST_OF(const struct ledger_trial);
};

static void
gate_save_soon(struct gate *g)
{
    int64_t further = (int64_t)g->state->rows.count - GATE_SAVE_AT_ONCE_ROWS;

    g->unsaved = true;
    if (pool_now_ns(&g->pool) - g->saved_ns >= further * GATE_SAVE_DELAY_ROW_NS)
        gate_save(g);
}

bool
gate_has_spare_lanes(const struct gate *g)
{
    return gate_lane_count(g) == LANES_AUTO && gate_state_is_local(g->state);
}

/* Clusters that wait still need memory, so they get about as many lanes as the
 * others. */
static bool
gate_has_spare_lane(const struct gate *g)
{
    return gate_has_spare_lanes(g) &&
           pool_count_waiting(&g->pool) <=
               MAX(g->pool.allowed, GATE_SPARE_LANES_MIN - 1);
}

/* Once no row waits, the verdict may reopen some. */
static struct gate_row *
gate_waiting_row(struct gate *g)
{
    const struct row_order order = {.lanes = g->pool.allowed,
                                    .has_budget = g->pool.budget_ns > 0,
                                    .nights_left_out = &g->nights_left_out,
                                    .has_spare_lane = gate_has_spare_lane(g)};

    if (g->unsaved && gate_state_next(g->state) == NULL)
        gate_save(g);
    return row_order_next(g->state, &order);
}

/* ---- progress ---- */

static const char *
gate_lane_label(const void *row)
{
    return ((const struct gate_row *)row)->scenario;
}

static void
gate_announce_duration(struct gate *g)
{
    CLEANUP(buf_release) struct buf text = {.max = ERROR_TEXT_MAX};
    int64_t count = gate_state_count(g->state, ROW_WAITING), sum_ns = 0;
    int64_t left_s = pool_left_ns(&g->pool) / NS_PER_S;
    int64_t whole_ns = 0;
    unsigned lanes = g->pool.lanes_wanted;

    if (count == 0 || g->pool.stopping)
        return;
    FOR_EACH (row, g->state->rows) {
        if (row->state != ROW_WAITING)
            continue;
        if (sharing_is_guest(g->state, row)) {
            count--;
            continue;
        }
        sum_ns += row->window_ns;
        whole_ns += budget_row_ns(g->state, row);
    }
    if (g->state->build_change != NULL)
        gate_live_say(&g->live, xasprintf("the system has changed: %s\n",
                                          g->state->build_change));
    buf_printf(&text, "%" PRId64 " run%s over ", count, count == 1 ? "" : "s");
    if (lanes == LANES_AUTO)
        buf_puts(&text, "as many lanes as this host carries; in one lane");
    else
        buf_printf(&text, "%u %s;", lanes, lanes == 1 ? "lane" : "lanes");
    lanes = lanes == LANES_AUTO ? 1 : lanes;
    sum_ns /= lanes;
    buf_printf(&text, " their windows alone take %" PRId64 " min %" PRId64 " s",
               sum_ns / NS_PER_S / 60, sum_ns / NS_PER_S % 60);
    if (g->state->plan.calibration.boot_ns > 0)
        buf_printf(&text, ", about %" PRId64 " min with boots and set-up",
                   (int64_t)(whole_ns / lanes / NS_PER_S + 59) / 60);
    if (left_s > 0)
        buf_printf(&text, "; the budget has %" PRId64 " min %" PRId64 " s left",
                   left_s / 60, left_s % 60);
    gate_live_say(&g->live, xasprintf("%s\n", buf_text(&text)));
}

static void
gate_announce_begin(struct gate *g, const struct gate_row *row,
                    const struct lane *l)
{
    gate_live_say(
        &g->live,
        xasprintf("row %" PRId64 "  lane %td  %s%s%s begins (%" PRId64
                  " s)%s\n",
                  row->number, l - g->pool.lanes + 1, row->scenario,
                  row->bug == NULL ? "" : ", bug ", row->bug ?: "",
                  l->trial->window_ns / NS_PER_S,
                  l->trial->repeats == NULL ? "" : ", to settle a doubt"));
}

static void
gate_announce_end(struct gate *g, const struct gate_row *row,
                  const struct ledger_trial *t)
{
    const struct gate_attempt *a = gate_row_attempt_of(row, t);
    const char *word = row->known && row->state == ROW_DONE ? gate_row_word(row)
                       : shares_is_void(t) ? run_status_name(t->status)
                                           : gate_outcome_name(a->outcome);

    gate_live_say(&g->live,
                  xasprintf("row %" PRId64 "  %s: %s%s%s\n", row->number,
                            row->scenario, word, a->text == NULL ? "" : ": ",
                            a->text ?: ""));
}

/* ---- the next trial ---- */

/* Returns the next row that waits and fits into the budget, or NULL. */
static struct gate_row *
gate_next_row(struct gate *g)
{
    struct budget_time t = {.lanes = g->pool.allowed,
                            .left_ns = pool_left_ns(&g->pool),
                            .beside = gate_has_spare_lanes(g)};
    struct gate_row *row = gate_waiting_row(g);
    int64_t now_ns = pool_now_ns(&g->pool);

    if (g->pool.budget_ns == 0)
        return row;
    for (const struct lane *l = g->pool.lanes; l < g->pool.lanes + LANES_MAX;
         l++)
        if (l->trial != NULL && !l->waits)
            t.booked_ns += MAX(
                l->started_ns + budget_row_ns(g->state, l->ctx) - now_ns, 0);
    while (row != NULL && !budget_fit(g->state, row, &t)) {
        g->unsaved |= gate_state_next(g->state) == NULL;
        gate_check_budget(g);
        row = gate_waiting_row(g);
    }
    return row;
}

/* Returns the trial whose doubt the row is about to settle, or NULL. */
static const struct ledger_trial *
gate_doubt_of(const struct doubts *doubts, const struct gate_row *row)
{
    return (row->state == ROW_RUNNING || row->state == ROW_WAITING) &&
                   !json_is_array(row->must)
               ? doubts_next(doubts, PURPOSE_ROW, row->number)
               : NULL;
}

/* A run cannot tell a known finding from a new one. A row that is repeated may
 * have ended at a violation that did not stand. */
static bool
gate_ends_on_violation(const struct gate *g, const struct gate_row *row)
{
    return ((json_get_bool(row->definition, SCENARIO_PACED_KEY) &&
             row->window_ns >= GATE_END_EARLY_WINDOW_NS) ||
            gate_tests_fix(g->state)) &&
           row->must == NULL && g->known.count == 0 &&
           gate_row_is_untried(row) &&
           pool_further_trials(provider_find(row->provider)) == 0;
}

static struct job
gate_job(const struct gate *g, struct gate_row *row, struct arena *a)
{
    return (struct job){
        .purpose = PURPOSE_ROW,
        .row = row->number,
        .source = row->source ?: "suite",
        .scenario = row->definition == NULL
                        ? row->scenario
                        : arena_printf(a, "%s/" GATE_STEM_FORMAT ".in", g->dir,
                                       row->number, row->attempts.count + 1),
        .definition = row->definition,
        .stem = arena_printf(a, GATE_STEM_FORMAT, row->number,
                             row->attempts.count + 1),
        .output = g->options->output,
        .seed = arena_printf(a, "%" PRIu64, gate_row_seed(g->state, row)),
        .bug = row->bug,
        .measures = true,
        .end_on_violation = gate_ends_on_violation(g, row),
        .waits = row->waits && gate_has_spare_lane(g),
        .window_ns = row->window_ns,
        .target = gate_row_target(g->state, row, g->options->target.uri),
        .further_trials = pool_further_rows(provider_find(row->provider)),
        .ctx = row};
}

/* Writes the scenarios of the rows, and makes the job that of them all. */
static int
gate_prepare_rows(const struct gate *g, const struct gate_rows *rows,
                  struct job *job, struct arena *a, struct error *err)
{
    sharing_copy_window(rows);
    /* A shortened window must be in the plan before its trial can count. */
    if (rows->items[0]->shortened && gate_state_save(g->dir, g->state, err) < 0)
        return -1;
    FOR_EACH (row, *rows)
        if (row->definition != NULL &&
            target_save_scenario(&job->target, row->definition,
                                 arena_printf(a, "%s/row-%03" PRId64 ".yaml",
                                              g->dir, row->number),
                                 err) < 0)
            return -1;
    if (rows->count == 1)
        return 0;
    job->shares = arena_alloc(a, rows->count * sizeof(*job->shares));
    FOR_EACH (row, *rows)
        job->shares[job->share_count++] =
            (struct job_share){row->number, row->scenario, row->workload};
    return 0;
}

/* Returns the records of the lane's run, one for each of its rows. */
static struct gate_trials
gate_find_trials(const struct gate *g, const struct lane *l)
{
    const struct ledger *ledger = &g->pool.ledger;
    struct gate_trials all = {0};

    LIST_ADD(all, l->trial);
    for (size_t i = 0; l->trial->share != NULL && i < ledger->count; i++)
        if (ledger->trials[i] != l->trial &&
            shares_have_same_run(ledger->trials[i], l->trial))
            LIST_ADD(all, ledger->trials[i]);
    return all;
}

static void
gate_trials_release(struct gate_trials *all)
{
    list_release(&all->list);
}

static void
gate_note_start(struct gate *g, const struct lane *l)
{
    CLEANUP(gate_trials_release)
    struct gate_trials trials = gate_find_trials(g, l);

    FOR_EACH (t, trials) {
        struct gate_row *row = gate_state_row(g->state, t->row);

        gate_row_add_attempt(row, t)->log = xasprintf("%s.log", l->stem);
        row->state = ROW_RUNNING;
    }
    gate_save_soon(g);
    FOR_EACH (t, trials)
        gate_announce_begin(g, gate_state_row(g->state, t->row), l);
}

/* ---- the pool's callbacks ---- */

static bool
gate_start(void *ctx)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct gate *g = ctx;
    struct gate_row *row = gate_next_row(g);
    CLEANUP(doubts_release)
    struct doubts doubts = doubts_find(&g->pool.ledger, &g->known);
    const struct ledger_trial *doubt;
    json_auto_t *repeat = NULL;
    CLEANUP(gate_rows_release) struct gate_rows rows = {0};
    json_auto_t *joint = NULL;
    struct error err = {0};
    const struct lane *lane;
    struct job job;

    if (row == NULL)
        return false;
    doubt = gate_doubt_of(&doubts, row);
    if (doubt == NULL)
        rows = sharing_find_rows(g->state, row);
    else
        LIST_ADD(rows, row);
    job = gate_job(g, row, &a);
    job.definition = joint = sharing_join_scenarios(&rows);
    if (gate_prepare_rows(g, &rows, &job, &a, &err) < 0) {
        pool_fail(&g->pool, &err);
        return false;
    }
    if (doubt != NULL) {
        repeat = job_repeat(&job, doubt);
        job.scenario = arena_printf(&a, "%s/%s.in", g->dir, job.stem);
    }
    lane = pool_start(&g->pool, &job);
    if (lane != NULL)
        gate_note_start(g, lane);
    return lane != NULL;
}

/* The machines may be why a trial has no verdict. And a reset only deletes
 * files, which does not mend a file system that a fault has damaged. */
static bool
gate_trusts_machines(const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->fault_count; i++)
        if (fault_has(t->faults[i].kind,
                      FAULT_MAY_LOSE_FILES | FAULT_MAY_FAIL_WRITES) &&
            !fault_has(t->faults[i].kind, FAULT_CUTS_POWER))
            return false;
    return t->status == STATUS_PASSED || t->status == STATUS_VIOLATION;
}

static void
gate_finished(void *ctx, const struct lane *l, const struct manifest *manifest)
{
    struct gate *g = ctx;
    CLEANUP(gate_trials_release)
    struct gate_trials trials = gate_find_trials(g, l);
    bool passed = true;

    (void)manifest;
    if (!gate_trusts_machines(l->trial))
        pool_retire(&g->pool, l);
    FOR_EACH (t, trials)
        passed &= gate_show_pass(gate_state_row(g->state, t->row), t);
    if (passed)
        gate_save_soon(g);
    else
        gate_save(g);
    FOR_EACH (t, trials)
        gate_announce_end(g, gate_state_row(g->state, t->row), t);
    if (!passed)
        gate_stop_if_violated(g);
}

static void
gate_tick(void *ctx)
{
    struct gate *g = ctx;
    CLEANUP_FREE char *counts = xasprintf(
        "%" PRId64 " done, %" PRId64 " waiting, %" PRId64 " blocked, of %zu",
        gate_state_count(g->state, ROW_DONE),
        gate_state_count(g->state, ROW_WAITING),
        gate_state_count(g->state, ROW_BLOCKED), g->state->rows.count);
    CLEANUP(doubts_release)
    struct doubts doubts = doubts_find(&g->pool.ledger, &g->known);

    if (g->unsaved)
        gate_save_soon(g);
    /* A repeat gets the host to itself. */
    FOR_EACH (row, g->state->rows)
        if (gate_doubt_of(&doubts, row) != NULL)
            g->pool.allowed = 1;
    if (signals_came() && !g->told_of_signal) {
        g->told_of_signal = true;
        log_info(
            "gate",
            "interrupted: ending the runs in progress; continue with --resume");
    }
    if (signals_came() && !g->reported_early && pool_busy(&g->pool) > 0 &&
        gate_state_count(g->state, ROW_RUNNING) == 0) {
        g->reported_early = true;
        gate_report_early(g);
    }
    gate_live_draw(&g->live, &g->pool, counts);
}

unsigned
gate_lane_count(const struct gate *g)
{
    FOR_EACH (row, g->state->rows) {
        const struct provider_ops *provider =
            provider_find(gate_row_target(g->state, row, NULL).provider ?: "");

        if (provider != NULL && provider->host_count != NULL)
            return 1;
    }
    if (g->options->lanes != GATE_LANES_DEFAULT)
        return g->options->lanes;
    return (g->state->promises.count > 0 || gate_tests_fix(g->state)) &&
                   gate_state_is_on_this_host(g->state)
               ? LANES_AUTO
               : 1;
}

void
gate_run_rows(struct gate *g)
{
    static const struct pool_ops ops = {
        .start = gate_start, .finished = gate_finished, .tick = gate_tick};

    g->pool.lanes_wanted = gate_lane_count(g);
    lanes_auto_init(&g->pool.governor, g->dir, budget_overhead_ns(g->state));
    if (gate_state_is_on_this_host(g->state))
        lanes_auto_begin(&g->pool.governor, !gate_state_is_local(g->state));
    gate_live_begin(&g->live, g->options->quiet);
    g->live.label = gate_lane_label;
    gate_stop_if_violated(g);
    gate_announce_duration(g);
    gate_check_budget(g);
    gate_retest(g, true);
    pool_run(&g->pool, &ops, g);
    if (g->unsaved)
        gate_save(g);
    gate_retest(g, false);
    gate_live_end(&g->live);
}
