/* SPDX-License-Identifier: Apache-2.0 */
/* The loop of a hunt: idle lanes get the next trial until the budget ends. */
#include "config.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "artifacts/bundle.h"
#include "base/file.h"
#include "base/log.h"
#include "base/print.h"
#include "base/signals.h"
#include "base/text/terminal.h"
#include "harness/run/walk.h"
#include "harness/suites/hunt/hunt-internal.h"
#include "harness/suites/ledger/verdict.h"
#include "harness/suites/pin/pin.h"
#include "nemesis/plan/fault-names.h"

#define HUNT_REPORT_NS (10 * NS_PER_S)
/* A lane keeps its machines for so many trials. A process can load the driver
 * of machines only some twenty times. Local nodes cost nothing to make. */
#define HUNT_MACHINE_TRIALS 16

/* ---- the search ---- */

/* Then a lane must have exited before the next one, or a shrink, starts. */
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

/* Returns a trial to run again, if nothing else runs and it fits. */
static json_t *
hunt_next_excused(struct hunt *h)
{
    while (pool_busy(&h->pool) == 0 && json_array_size(h->excused) > 0) {
        json_auto_t *draft = json_incref(json_array_get(h->excused, 0));

        json_array_remove(h->excused, 0);
        if (swarm_ms(json_object_get(draft, "scenario"), "window") * NS_PER_MS +
                h->swarm.calibration.overhead_ns <=
            pool_left_ns(&h->pool))
            return TAKE(draft);
    }
    return NULL;
}

static void
hunt_ask_evidence(const struct hunt *h, const json_t *draft)
{
    json_t *scenario = json_object_get(draft, "scenario");

    if (scenario != NULL)
        json_object_set_new(
            scenario, "evidence",
            json_pack("{s:I}", "window_operations",
                      (json_int_t)subject_window_operations(
                          &h->subject, json_get_text(draft, "family"),
                          swarm_ms(scenario, "window") * NS_PER_MS)));
}

static bool
hunt_start(void *ctx)
{
    struct hunt *h = ctx;
    bool first = !hunt_has_searched(h);
    bool reuse = (h->subject.provider->traits & NODE_MACHINE) != 0 &&
                 !hunt_has_one_cluster(h);
    json_auto_t *draft = NULL;

    if (h->spent)
        return hunt_start_shrink(h);
    draft = hunt_next_excused(h);
    if (draft == NULL && (hunt_start_shrink(h) || hunt_start_size(h)))
        return true;
    if (draft == NULL)
        draft = hunt_next_fitting_draft(h, first ? INT64_MAX
                                                 : pool_left_ns(&h->pool));
    hunt_ask_evidence(h, draft);
    h->spent =
        draft == NULL ||
        pool_start(
            &h->pool,
            &(struct job){.purpose = PURPOSE_SEARCH,
                          .definition = json_object_get(draft, "scenario"),
                          .output = h->pool.dir,
                          .bug = hunt_option(h, "bug"),
                          .target = {.provider = h->subject.target.provider,
                                     .uri = hunt_option(h, "uri")},
                          .further_trials = reuse ? HUNT_MACHINE_TRIALS - 1 : 0,
                          .ctx = draft}) == NULL;
    if (h->spent)
        return hunt_start_shrink(h);
    draft = NULL;
    hunt_save(h, false);
    return true;
}

static void
hunt_finished(void *ctx, const struct lane *l, const json_t *manifest)
{
    (void)manifest;
    hunt_take_trials(ctx, l);
    json_decref(l->ctx);
}

static void
hunt_exited(void *ctx, const struct lane *l)
{
    struct hunt *h = ctx;

    if (l == h->sizing)
        hunt_end_size(h);
    else
        hunt_end_shrink(h, l);
}

/* The retry of an excused finding gets the host to itself, after any shrink. */
static bool
hunt_wants_host(const struct hunt *h)
{
    bool found = json_array_size(h->excused) > 0 && !h->shrinking;

    for (const struct lane *l = h->pool.lanes; l < h->pool.lanes + LANES_MAX;
         l++)
        found |= l->trial != NULL && json_get_int(l->ctx, "suspect") > 0;
    return found;
}

static void
hunt_count_lanes(struct hunt *h)
{
    json_t *lanes = tally_row(h->state, "lanes");
    double mean = json_get_number(lanes, "mean");
    const char *limit = hunt_has_one_cluster(h) ? "hosts"
                        : h->pool.lanes_wanted != LANES_AUTO
                            ? "--lanes"
                            : h->pool.governor.limit;

    if (h->spent || h->pool.stopping)
        return;
    mean += (h->pool.allowed - mean) / (double)tally_add(lanes, "samples", 1);
    json_object_set_new(lanes, "mean", json_real(mean));
    json_object_set_new(lanes, "limit",
                        json_string(limit == NULL ? "cpu" : limit));
}

static void
hunt_tick(void *ctx)
{
    CLEANUP(buf_release) struct buf line = {.max = HUNT_REPORT_BYTES_MAX};
    struct hunt *h = ctx;
    int64_t max =
        json_get_int(json_object_get(h->state, "options"), "findings_max");
    bool due = pool_spent_ns(&h->pool) - h->reported_ns >= HUNT_REPORT_NS;

    if (h->void_streak >= VERDICT_VOID_STREAK_MAX)
        pool_stop(&h->pool);
    /* An interrupted shrink goes on, with all lanes. */
    if (max > 0 && hunt_report_new_count(h->state) >= max && !h->spent) {
        pool_interrupt(&h->pool, SIGTERM);
        h->spent = true;
    }
    if (hunt_wants_host(h) && !h->spent)
        h->pool.allowed = 1;
    hunt_count_lanes(h);
    hunt_walk_tick(h);
    hunt_watch_size(h);
    if (due)
        hunt_save(h, true);
    json_object_set_new(h->state, "spent_ms",
                        json_integer(pool_spent_ns(&h->pool) / NS_PER_MS));
    hunt_report_line(h->state, &line);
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

    h->pool.lanes_wanted = hunt_has_one_cluster(h) ? 1 : h->options->lanes;
    lanes_auto_init(&h->pool.governor, h->pool.dir,
                    h->swarm.calibration.overhead_ns);
    /* Emulated machines that share a CPU miss their own timeouts. */
    h->pool.governor.greedy = (h->subject.provider->traits & NODE_MACHINE) == 0;
    h->pool.governor.allowed += h->pool.governor.greedy;
    pool_run(&h->pool, &ops, h);
}

static int
hunt_calibrate(struct hunt *h, struct error *err)
{
    CLEANUP_FREE char *text = NULL;
    struct calibration *c = &h->swarm.calibration;

    if (json_object_get(h->state, "calibration") != NULL) {
        *c = calibration_from_json(json_object_get(h->state, "calibration"));
        return 0;
    }
    gate_live_say(&h->live, xasprintf("hunt %s: measuring it on %u %s nodes\n",
                                      h->subject.system->name,
                                      (unsigned)h->subject.target.node_count,
                                      h->subject.target.provider));
    if (calibration_measure(&h->subject, &h->pool, c, err) < 0)
        return -1;
    json_object_set_new(h->state, "calibration", calibration_to_json(c));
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

/* Returns {NAME: true} for the workloads and the confirmed faults of the trials
 * that have a verdict. */
static json_t *
hunt_tested(const struct hunt *h, const struct ledger_verdict *v)
{
    json_t *tested = json_object(), *count;
    const char *name;

    for (size_t i = 0; i < h->pool.ledger.count; i++) {
        const struct ledger_trial *t = h->pool.ledger.trials[i];
        enum run_status status = verdict_of_trial(t, NULL, &h->known).status;

        if (status != STATUS_VIOLATION &&
            (t->purpose != PURPOSE_SEARCH || status != STATUS_PASSED ||
             !v->counts[i]))
            continue;
        json_object_set_new(tested, t->workload, json_true());
        /* An imported trial has no workload, but the hunt has their sums. */
        json_object_foreach (
            t->workload == NULL ? json_object_get(h->state, "workloads") : NULL,
            name, count)
            json_object_set_new(tested, name, json_true());
        for (const struct ledger_fault *f = t->faults;
             f < t->faults + t->fault_count; f++) {
            json_object_set_new(tested, f->confirmed > 0 ? f->kind : NULL,
                                json_true());
            json_object_set_new(tested, f->first_start ? "first-start" : NULL,
                                json_true());
        }
    }
    return tested;
}

/* Kinds of fault are named as --nemesis has them, or else by their class. */
static json_t *
hunt_never_ran(const struct hunt *h, const struct ledger_verdict *v)
{
    const char *wanted = json_get_text(json_object_get(h->state, "options"),
                                       "nemesis"),
               *name, *fault;
    struct error ignored = {0}; /* the swarm has read the same tables */
    json_auto_t *tested = hunt_tested(h, v),
                *faults = fault_names_load(&ignored), *asked = json_object();
    json_t *names = json_array(), *item, *unused;

    json_object_foreach (h->swarm.kinds, name, item) {
        bool named =
            swarm_lists(wanted, name) && json_object_get(faults, name) != NULL;

        json_object_set(asked, named ? name : json_get_text(item, "class"),
                        item);
    }
    json_object_foreach (h->subject.classes, name, item) {
        if (json_get_bool(item, "blocked") &&
            (wanted[0] == '\0' || swarm_lists(wanted, "default")))
            json_object_set(asked, name, item);
    }
    json_object_set_new(asked, h->swarm.first_start ? "first-start" : NULL,
                        json_true());
    json_object_set(asked, h->swarm.whole_walk ? WALK_NAME : NULL, json_true());
    json_object_set(
        tested, WALK_NAME,
        json_boolean(json_get_int(json_object_get(h->state, "crash_points"),
                                  "visited") > 0));
    json_object_update(asked, h->swarm.families);
    json_object_foreach (asked, name, item) {
        bool ran = json_get_bool(tested, name);

        json_object_foreach (json_object_get(faults, name), fault, unused)
            ran |= json_get_bool(tested, fault);
        if (!ran)
            json_array_append_new(names, json_string(name));
    }
    return names;
}

/* 'faults': some were asked for. */
static enum run_status
hunt_judge(struct hunt *h, bool faults, bool unfinished)
{
    const json_t *gaps = json_object_get(h->state, "gaps");
    /* A short search may miss the primary or a role by chance. */
    const struct verdict_plan plan = {
        .faults = faults,
        .strict = json_get_bool(h->state, "strict"),
        .unfinished = unfinished,
        .stalled = json_array_find(gaps, "gap", "failover") != NULL};
    CLEANUP(verdict_release) struct ledger_verdict v = {0};

    verdict_decide(&h->pool.ledger, &plan, &h->known, &v);
    json_object_set_new(json_object_get(h->state, "part"), "search",
                        json_string(run_status_name(v.search)));
    json_object_update_missing_new(
        h->state, json_pack("{s:o}", "never_ran", hunt_never_ran(h, &v)));
    json_object_update_new(h->state,
                           json_pack("{s:b, s:I}", "no_fault_tested",
                                     v.faults_asked && !v.faults_tested,
                                     "other_build_trials",
                                     (json_int_t)v.other_build_count));
    return v.status;
}

static enum run_status
hunt_finish(struct hunt *h)
{
    static const char *const gone[] = {SWARM_SCENARIO_ID, "latest", "current"};
    bool aimed = h->subject.system->status != NULL &&
                 json_object_size(json_object_get(h->state, "workloads")) > 0 &&
                 json_object_size(json_object_get(h->state, "faults")) > 0;
    const struct gap_roles roles = subject_roles(&h->subject);
    const struct verdict_plan plan = {.aimed = aimed,
                                      .roles = &roles,
                                      .stalled = json_is_true(json_get_path(
                                          h->state, "calibration", "stalled"))};
    const struct gaps gaps = gaps_find(&h->pool.ledger, &plan);

    for (size_t i = 0; i < ARRAY_LEN(gone); i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", h->pool.dir, gone[i]);

        remove(path); /* not a directory that still has a bundle */
    }
    json_object_set_new(h->state, "gaps", gaps_to_json(&gaps));
    hunt_seal_part(h);
    return hunt_judge(h,
                      json_object_size(h->swarm.kinds) > 0 ||
                          h->swarm.first_start || h->swarm.whole_walk,
                      signals_came());
}

static int
hunt_conclude(struct hunt *h, enum run_status status, struct error *err)
{
    CLEANUP(buf_release) struct buf text = {.max = HUNT_REPORT_BYTES_MAX};

    json_object_set_new(h->state, "status",
                        json_string(run_status_name(status)));
    json_object_set_new(
        h->state, "state",
        json_string(signals_came() || h->pool.failure.kind != ERROR_NONE
                        ? "interrupted"
                        : "finished"));
    hunt_save(h, true);
    gate_live_end(&h->live);
    if (h->options->as_json)
        print_json(stdout, h->state);
    else if (!h->options->silent)
        hunt_report_text(h->state, &text);
    terminal_print(stdout, buf_text(&text), strlen("signature  "));
    if (h->pool.failure.kind == ERROR_NONE)
        return 0;
    if (status == STATUS_VIOLATION) {
        log_error("hunt", "%s", h->pool.failure.text);
        return 0;
    }
    *err = h->pool.failure;
    return -1;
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
                                        .silent = true};
    enum run_status status;
    struct error err = {0};
    json_t *finding;
    size_t i;

    hunt_save(h, true);
    gate_live_end(&h->live);
    if (pin_run(&options, &status, &err) < 0)
        log_warning("hunt", "--pin: %s, continuing", err.text);
    json_array_foreach (json_object_get(h->state, "findings"), i, finding) {
        CLEANUP_FREE char *record =
            xasprintf("%s/finding-%d/pinned/" BUNDLE_MANIFEST, h->pool.dir,
                      (int)json_get_int(finding, "number"));

        if (json_object_get(finding, "known") == NULL)
            json_object_set_new(finding, "pinned",
                                json_boolean(path_exists(record)));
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
    h.live.terminal &= !terminal_is_verbose();
    hunt_take_leftovers(&h);
    hunt_weigh_findings(&h);
    calibrated = hunt_calibrate(&h, &why) == 0;
    if (!calibrated && !signals_came())
        hunt_record_failure(&h, why.text);
    hunt_take_trials(&h, NULL);
    if (calibrated)
        hunt_search(&h);
    *ret = hunt_finish(&h);
    if (options->pin && *ret == STATUS_VIOLATION && !signals_came())
        hunt_pin(&h);
    return hunt_conclude(&h, *ret, err);
}

int
hunt_judge_merge(const struct hunt_options *options, enum run_status *ret,
                 struct error *err)
{
    CLEANUP(hunt_close)
    struct hunt h = {.options = options, .live.quiet = true};
    json_auto_t *adopted = NULL;
    json_t *findings, *finding;
    size_t i;

    pool_init(&h.pool, options->runner);
    if (hunt_open_merged(&h, err) < 0)
        return -1;
    findings = json_object_get(h.state, "findings");
    adopted = json_copy(findings);
    hunt_weigh_findings(&h);
    json_array_foreach (adopted, i, finding)
        for (size_t k = 0; k < json_array_size(findings); k++)
            if (json_array_get(findings, k) == finding &&
                json_object_get(finding, "needs") != NULL) {
                hunt_regroup(&h, finding);
                break;
            }
    for (i = json_array_size(findings); i-- > 0;)
        if (json_get_int(json_array_get(findings, i), "trials") == 0)
            json_array_remove(findings, i);
    /* If no part lacks a fault, each has tested one or none was asked for. */
    *ret =
        hunt_judge(&h, json_get_bool(h.state, "no_fault_tested"),
                   json_is_true(json_get_path(h.state, "parts", "incomplete")));
    return hunt_conclude(&h, *ret, err);
}
