/* SPDX-License-Identifier: Apache-2.0 */
/* The loop of a hunt: idle lanes get the next trial until the budget ends. */
#include "config.h"

#include <signal.h>
#include <stdio.h>

#include "artifacts/bundle.h"
#include "base/file.h"
#include "base/log.h"
#include "base/signals.h"
#include "base/text/terminal.h"
#include "harness/suites/hunt/hunt-internal.h"
#include "harness/suites/pin/pin.h"

#define HUNT_REPORT_NS (10 * NS_PER_S)

/* ---- the search ---- */

/* Given hosts hold one cluster, so a lane must exit before the next starts. */
static bool
hunt_has_one_cluster(const struct hunt *h)
{
    return h->subject.provider->host_count != NULL;
}

/* The first trial runs whatever the budget. */
static bool
hunt_has_searched(const struct hunt *h)
{
    for (size_t i = 0; i < h->pool.ledger.count; i++)
        if (h->pool.ledger.trials[i]->purpose == PURPOSE_SEARCH &&
            h->pool.ledger.trials[i]->state != LEDGER_INTERRUPTED)
            return true;
    return false;
}

static struct job
hunt_job(const struct hunt *h)
{
    return (struct job){
        .purpose = PURPOSE_SEARCH,
        .output = h->pool.dir,
        .measures = true,
        .bug = h->state.options.swarm.bug,
        .target = {.provider = h->state.provider, .uri = h->state.options.uri}};
}

/* Takes the draft. */
static bool
hunt_start_trial(struct hunt *h, struct draft *draft)
{
    json_int_t operations = subject_window_operations(
        &h->subject, draft->family, draft_window_ms(draft) * NS_PER_MS);
    struct job job = hunt_job(h);

    job.purpose = draft->option != NULL ? PURPOSE_OPTIONAL : PURPOSE_SEARCH;
    job.option = draft->option;
    job.source = draft->source;
    job.definition = draft->scenario;
    job.further_trials = pool_further_trials(h->subject.provider);
    job.record_disks = h->records_disks;
    job.ctx = draft;
    json_object_set_new(draft->scenario, "evidence",
                        json_pack("{s:I}", "window_operations", operations));
    if (pool_start(&h->pool, &job) == NULL) {
        draft_free(draft);
        return false;
    }
    hunt_save(h);
    return true;
}

/* Returns the trial of an open doubt if the budget has time to repeat it. */
static const struct ledger_trial *
hunt_next_doubt(const struct hunt *h)
{
    CLEANUP(doubts_release)
    struct doubts doubts = doubts_find(&h->pool.ledger, &h->known);
    const struct ledger_trial *t = doubts_next(&doubts, PURPOSE_SEARCH, 0);
    struct job job = {0};

    if (t != NULL)
        json_decref(job_repeat(&job, t));
    return job.window_ns + h->swarm.calibration.overhead_ns <=
                   pool_left_ns(&h->pool)
               ? t
               : NULL;
}

/* It has a seed, so it needs a process of its own. */
static bool
hunt_start_repeat(struct hunt *h)
{
    const struct ledger_trial *doubt =
        pool_busy(&h->pool) == 0 ? hunt_next_doubt(h) : NULL;
    struct job job = hunt_job(h);
    json_auto_t *scenario = doubt == NULL ? NULL : job_repeat(&job, doubt);

    return scenario != NULL && pool_start(&h->pool, &job) != NULL;
}

static bool
hunt_start(void *ctx)
{
    struct hunt *h = ctx;
    struct draft *draft;

    if (hunt_start_saving(h))
        return true;
    if (h->spent)
        return hunt_start_shrink(h);
    if (hunt_start_repeat(h) || hunt_start_shrink(h) || hunt_start_size(h) ||
        sources_start(h))
        return true;
    draft = sources_next(h, hunt_has_searched(h) ? pool_left_ns(&h->pool)
                                                 : INT64_MAX);
    h->spent = draft == NULL || !hunt_start_trial(h, draft);
    return !h->spent || hunt_start_shrink(h);
}

static const char *
hunt_label_lane(const void *ctx)
{
    const struct draft *draft = ctx;

    return draft == NULL ? "crash states" : draft->family;
}

static void
hunt_finished(void *ctx, const struct lane *l, const struct manifest *manifest)
{
    if (manifest == NULL)
        hunt_check_sweep(ctx, l);
    hunt_count_trials(ctx, l);
    draft_free(l->ctx);
}

static void
hunt_exited(void *ctx, const struct lane *l)
{
    struct hunt *h = ctx;

    if (l == h->sizing)
        hunt_end_size(h);
    else if (l == h->saving)
        hunt_end_saving(h);
    else
        hunt_end_shrink(h, l);
}

/* A repeat gets the host to itself, after any shrink. */
static bool
hunt_wants_host(const struct hunt *h)
{
    return h->shrinking == 0 && hunt_next_doubt(h) != NULL;
}

static void
hunt_count_lanes(struct hunt *h)
{
    struct hunt_lanes *lanes = &h->state.lanes;
    const char *limit = hunt_has_one_cluster(h) ? "hosts"
                        : h->pool.lanes_wanted != LANES_AUTO
                            ? "--lanes"
                            : h->pool.governor.limit;

    if (h->spent || h->pool.stopping)
        return;
    lanes->samples++;
    lanes->mean += (h->pool.allowed - lanes->mean) / (double)lanes->samples;
    string_set(&lanes->limit, limit == NULL ? "cpu" : limit);
}

static void
hunt_tick(void *ctx)
{
    CLEANUP(buf_release) struct buf line = {.max = HUNT_REPORT_BYTES_MAX};
    struct hunt *h = ctx;
    int64_t max = h->state.options.findings_max;
    bool due = pool_spent_ns(&h->pool) - h->reported_ns >= HUNT_REPORT_NS;

    if (h->void_streak >= VERDICT_VOID_STREAK_MAX)
        pool_stop(&h->pool);
    /* An interrupted shrink goes on, with all lanes. */
    if (max > 0 && hunt_count_findings(h, false) >= max && !h->spent) {
        pool_interrupt(&h->pool, SIGTERM);
        h->spent = true;
    }
    if (hunt_wants_host(h) && !h->spent)
        h->pool.allowed = 1;
    hunt_count_lanes(h);
    sources_tick(h);
    hunt_watch_size(h);
    hunt_watch_saving(h);
    if (due)
        hunt_save_all(h);
    hunt_progress_line(h, &line);
    gate_live_draw(&h->live, &h->pool, buf_text(&line));
    if (due && !h->live.terminal)
        gate_live_say(&h->live, buf_take(&line));
}

static void
hunt_search(struct hunt *h)
{
    static const struct pool_ops ops = {.start = hunt_start,
                                        .finished = hunt_finished,
                                        .exited = hunt_exited,
                                        .tick = hunt_tick};

    sources_begin(h);
    h->pool.lanes_wanted = hunt_has_one_cluster(h) ? 1 : h->options->lanes;
    lanes_auto_init(&h->pool.governor, h->pool.dir,
                    h->swarm.calibration.overhead_ns);
    /* Emulated machines that share a CPU miss their own timeouts. */
    h->pool.governor.greedy = (h->subject.provider->traits & NODE_MACHINE) == 0;
    h->pool.governor.allowed += h->pool.governor.greedy;
    hunt_retest(h);
    pool_run(&h->pool, &ops, h);
}

static int
hunt_calibrate(struct hunt *h, struct error *err)
{
    CLEANUP_FREE char *text = NULL;
    struct calibration *c = &h->swarm.calibration;

    if (h->state.calibration.scale_ns > 0) {
        *c = h->state.calibration;
        return 0;
    }
    gate_live_say(&h->live, xasprintf("hunt %s: measuring it on %u %s nodes\n",
                                      h->subject.system->name,
                                      (unsigned)h->subject.target.node_count,
                                      h->subject.target.provider));
    if (calibration_measure(&h->subject, &h->pool, c, err) < 0)
        return -1;
    h->state.calibration = *c;
    text = calibration_text(c);
    gate_live_say(&h->live,
                  xasprintf("hunt %s: %s\n", h->subject.system->name, text));
    return 0;
}

/* A calibration that fails counts as a trial without a verdict. */
static void
hunt_record_failure(struct hunt *h, const char *text)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct ledger_trial t = {.purpose = PURPOSE_SEARCH,
                             .state = LEDGER_FINISHED,
                             .ended_ns = clock_wall_ns()};

    ledger_trial_fail(&t, STATUS_INFRA, text, &a);
    pool_record(&h->pool, &t);
}

/* ---- the end ---- */

static void
hunt_remove_scratch(const struct hunt *h)
{
    static const char *const gone[] = {SWARM_SCENARIO_ID, "latest", "current"};

    for (size_t i = 0; i < ARRAY_LEN(gone); i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", h->pool.dir, gone[i]);

        remove(path); /* not a directory that still has a bundle */
    }
}

/* A pin that fails takes nothing from the verdict. */
static void
hunt_pin(struct hunt *h)
{
    const struct pin_options options = {.runner = h->options->runner,
                                        .path = h->pool.dir,
                                        .output = h->options->output,
                                        .budget_ns = PIN_BUDGET_NS,
                                        .lanes = h->options->lanes,
                                        .quiet = h->options->quiet,
                                        .no_shrink = h->options->no_shrink,
                                        .silent = true};
    enum run_status status;
    struct error err = {0};

    hunt_save_all(h);
    gate_live_end(&h->live);
    if (pin_run(&options, &status, &err) < 0)
        log_warning("hunt", "--pin: %s, continuing", err.text);
    FOR_EACH (f, h->state.findings) {
        CLEANUP_FREE char *folder = hunt_finding_folder(f);
        CLEANUP_FREE char *record =
            xasprintf("%s/%s/pinned/" BUNDLE_MANIFEST, h->pool.dir, folder);

        if (f->known == NULL)
            f->pinned = path_exists(record) ? HUNT_PINNED : HUNT_PIN_FAILED;
    }
}

int
hunt_run(const struct hunt_options *options, enum run_status *ret,
         struct error *err)
{
    CLEANUP(hunt_close) struct hunt h = {.options = options};
    struct error why = {0};
    bool calibrated;

    pool_init(&h.pool, options->runner);
    if (hunt_open(&h, err) < 0)
        return -1;
    gate_live_begin(&h.live, options->quiet);
    h.live.label = hunt_label_lane;
    h.live.terminal &= !terminal_is_verbose();
    hunt_count_leftovers(&h);
    hunt_regroup(&h, NULL);
    calibrated = hunt_calibrate(&h, &why) == 0;
    if (!calibrated && !signals_came())
        hunt_record_failure(&h, why.text);
    hunt_count_trials(&h, NULL);
    if (calibrated)
        hunt_search(&h);
    /* An interrupted hunt goes on with its recordings. */
    hunt_prune_recordings(&h, !signals_came());
    hunt_remove_scratch(&h);
    hunt_judge(&h);
    *ret = h.state.status;
    if (options->pin && *ret == STATUS_VIOLATION && !signals_came())
        hunt_pin(&h);
    return hunt_conclude(&h, err);
}
