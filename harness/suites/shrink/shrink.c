/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The loop: idle lanes run the case that the search asks for, what came of a
 * run is told to the search, and after each change shrink.json is written.
 */
#include "config.h"

#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/print.h"
#include "base/rng.h"
#include "base/signals.h"
#include "base/text/terminal.h"
#include "harness/run/default-seed.h"
#include "harness/suites/crash-states/crash-state.h"
#include "harness/suites/jobs/pool.h"
#include "harness/suites/jobs/work-dir.h"
#include "harness/suites/shrink/halving.h"
#include "harness/suites/shrink/repeat.h"
#include "harness/suites/shrink/report.h"
#include "harness/suites/shrink/search.h"
#include "harness/suites/shrink/shrink.h"
#include "harness/suites/shrink/state.h"
#include "harness/suites/shrink/strength.h"
#include "harness/suites/tracking/sample.h"
#include "systems/system.h"

/* Runs of one case without a verdict, before it counts as one that cannot be
 * run. */
#define SHRINK_VOID_MAX 3u
/* Runs that the result is confirmed with in haste. */
#define SHRINK_RESERVE_RUNS 5u
/* Their repeats may take this share of the budget. A result that has passed in
 * a third of its runs, or would with one more pass, needs repeats more than it
 * needs fewer faults. */
#define SHRINK_RESERVE_PERCENT 25
#define SHRINK_RESERVE_WEAK_PERCENT 55
/* One run of a stronger case may take this part of the budget. */
#define SHRINK_STRONGER_SHARE 5
/* A check during the run costs CPU time, which pays only in a longer window. */
#define SHRINK_STOP_NS (15 * NS_PER_S)
#define SHRINK_FIRST_LANES 3
#define SHRINK_RUNS_PER_HIT 5 /* further ones, for a guess that has failed */
#define SHRINK_BUDGET_NS (1800 * NS_PER_S)

/* The context of a lane is the path of its case's file (owned). */
struct shrink {
    const struct shrink_options *options;
    struct pool pool;
    char *runs, *scenario; /* paths */
    struct shrink_state state;
    struct search *search;
    /* The time outside the window, of the last run that passed and failed. */
    int64_t overhead_ns[2];
    size_t favourite; /* of the search, when its window was last computed */
    int64_t favourite_ns;
    size_t asked, void_case;
    unsigned void_count;
    unsigned lanes_max;  /* 0 until the host has starved a run */
    int64_t relieved_ns; /* when that limit was last lowered */
    bool records_disks;
    bool runs_to_end; /* another finding might stop a run too early */
};

/* ---- the directory ---- */

static void
shrink_save(struct shrink *s)
{
    struct error err = {0};

    json_decref(s->state.running);
    s->state.running = pool_processes(&s->pool);
    s->state.spent_ns = pool_spent_ns(&s->pool);
    if (shrink_state_save(&s->state, s->pool.dir, &err) < 0)
        pool_fail(&s->pool, &err);
}

static int
shrink_open_new(struct shrink *s, struct error *err)
{
    int64_t wall_ns = clock_wall_ns();
    CLEANUP_FREE char *dir = NULL;

    if (shrink_state_from_bundle(&s->state, s->options, wall_ns, err) < 0)
        return -1;
    dir = work_dir_new(s->options->output, "shrinks", s->state.scenario_id,
                       wall_ns);
    return pool_open(&s->pool, dir, err);
}

static int
shrink_open_old(struct shrink *s, struct error *err)
{
    const struct shrink_options *o = s->options;
    CLEANUP_FREE char *dir =
        strcmp(o->resume, "last") == 0
            ? work_dir_last(o->output, "shrinks", SHRINK_FILE)
            : xstrdup(o->resume);

    if (dir == NULL)
        return error_set(err, ERROR_CONFIG,
                         "no unfinished shrink below '%s/shrinks'", o->output);
    if (shrink_state_load(&s->state, dir, err) < 0 ||
        pool_open(&s->pool, dir, err) < 0 ||
        pool_resume(&s->pool, s->state.running, o->output, err) < 0)
        return -1;
    s->pool.zero_ns -= s->state.spent_ns;
    return 0;
}

static int
shrink_open(struct shrink *s, struct error *err)
{
    int result = s->options->resume == NULL ? shrink_open_new(s, err)
                                            : shrink_open_old(s, err);

    if (result < 0)
        return -1;
    s->scenario = xasprintf("%s/scenario.yaml", s->pool.dir);
    s->runs = xasprintf("%s/runs", s->pool.dir);
    s->search = shrink_state_search(&s->state, err);
    if (s->search == NULL)
        return -1;
    s->asked = search_next(s->search);
    if (s->options->budget_ns != SHRINK_BUDGET_DEFAULT)
        s->state.budget_ns = s->options->budget_ns;
    else if (s->state.spent_ns >= s->state.budget_ns)
        s->state.budget_ns = SHRINK_BUDGET_NS;
    s->pool.budget_ns = s->state.budget_ns;
    shrink_save(s);
    return shrink_save_json(s->scenario, json_incref(s->state.scenario), err);
}

/* ---- one run ---- */

/* Writes the file of a case: a whole scenario, or else a plan. Returns its
 * window, or -1. */
static int64_t
shrink_write_case(struct shrink *s, const struct search_case *c, bool whole,
                  const char *path, struct error *err)
{
    CLEANUP(plan_release) struct plan plan = {0};

    if (shrink_state_plan(&s->state, c, &plan, err) < 0)
        return -1;
    plan.seed = default_seed("shrink") >> 16;
    if (whole ? shrink_save_scenario(&s->state, path,
                                     shrink_state_scenario(&s->state, &plan, c),
                                     "", err) < 0
              : shrink_save_json(path, plan_to_json(&plan), err) < 0)
        return -1;
    return plan.window_ns * MAX(c->repeats, 1);
}

/* Returns -1 if the case has no valid plan, as with too few nodes. */
static int64_t
shrink_window_ns(const struct shrink *s, size_t number)
{
    const struct search_case *c = search_case(s->search, number);
    CLEANUP(plan_release) struct plan plan = {0};

    if (shrink_state_plan(&s->state, c, &plan, &(struct error){0}) < 0)
        return -1;
    return plan.window_ns * MAX(c->repeats, 1);
}

static bool
shrink_is_variant(const struct shrink *s, size_t number)
{
    const struct search_case *c = search_case(s->search, number);

    return (c->stage == SEARCH_STRONGER || c->stage == SEARCH_STRONGER_AGAIN ||
            (c->stage == SEARCH_BASE && search_is_stronger(c))) &&
           number != search_best(s->search);
}

/* Other cases are refused without a run. */
static bool
shrink_can_run(const struct shrink *s, size_t number)
{
    int64_t window_ns = shrink_window_ns(s, number);

    return window_ns >= 0 &&
           (!shrink_is_variant(s, number) ||
            window_ns <= s->pool.budget_ns / SHRINK_STRONGER_SHARE);
}

static bool
shrink_start_case(struct shrink *s, size_t number)
{
    CLEANUP(arena_release) struct arena a = {0};
    const struct search_case *c = search_case(s->search, number);
    bool whole = c->stage == SEARCH_CONFIRM || c->loose || c->defaults != 0 ||
                 c->form != FORM_PLANNED || search_is_stronger(c);
    CLEANUP_FREE char *path =
        xasprintf("%s/case-%zu.%s", s->pool.dir, s->pool.ledger.count,
                  whole ? "yaml" : "json");
    struct job job = {
        .purpose = PURPOSE_SHRINK,
        .row = (int64_t)number + 1,
        .scenario = whole ? path : s->scenario,
        .output = s->runs,
        .seed = arena_printf(&a, "%" PRIu64, default_seed("shrink") >> 16),
        .bug = s->state.bug,
        .plan = whole ? NULL : path,
        .clients = arena_printf(&a, "%u", c->clients),
        .target.uri = s->options->target.uri,
        .record_disks = s->records_disks,
        .ctx = path};
    struct error err = {0};
    int64_t window_ns = shrink_write_case(s, c, whole, path, &err);

    if (window_ns < 0) {
        pool_fail(&s->pool, &err);
        return false;
    }
    job.stop = c->stage != SEARCH_CONFIRM && window_ns > SHRINK_STOP_NS &&
               !s->runs_to_end && !(c->strengths & STRENGTH_OTHERS);
    if (pool_start(&s->pool, &job) == NULL)
        return false;
    path = NULL;
    shrink_save(s);
    return true;
}

/* A question that was given up without a run is no step. */
static void
shrink_tell_step(const struct shrink *s)
{
    const struct search_case *c;
    CLEANUP_FREE char *text = NULL;

    if (s->asked == SEARCH_CASE_NONE || s->options->quiet)
        return;
    c = search_case(s->search, s->asked);
    if (c->odds.runs == 0 && !c->refused)
        return;
    text = tell_case(s->search, &s->state.settings, s->asked);
    terminal_printf(stderr, 6, "%5lld s  %s\n",
                    (long long)(pool_spent_ns(&s->pool) / NS_PER_S), text);
}

/* Prints the step that the answer ends. */
static void
shrink_answer(struct shrink *s, struct shrink_answer answer)
{
    size_t next;

    shrink_state_answer(&s->state, s->search, answer);
    next = search_next(s->search);
    if (next != s->asked)
        shrink_tell_step(s);
    s->asked = next;
}

static void
shrink_refuse(struct shrink *s, size_t number)
{
    shrink_answer(s, (struct shrink_answer){SHRINK_REFUSED, .number = number});
}

static void
shrink_remove_bundle(const char *bundle)
{
    struct error err = {0};

    if (bundle != NULL && dir_remove(bundle, &err) < 0)
        log_warning("shrink", "%s, continuing", err.text);
}

/* Returns the build of the first run that counts, which may be this one. */
static const struct build *
shrink_first_build(const struct shrink *s, const struct ledger_trial *t)
{
    const struct ledger_trial *const *first = s->pool.ledger.trials;

    while (*first != t && !repeat_counts(*first))
        first++;
    return &(*first)->build;
}

static bool
shrink_has_new_other_finding(const struct shrink *s,
                             const struct ledger_trial *t)
{
    const char *own = shrink_state_other_finding(&s->state, s->search, t);

    for (size_t i = 0; own != NULL && s->pool.ledger.trials[i] != t; i++)
        if (string_is(shrink_state_other_finding(&s->state, s->search,
                                                 s->pool.ledger.trials[i]),
                      own))
            return false;
    return own != NULL;
}

/* It keeps the last bundle that failed, and the first of each other finding. */
static void
shrink_count(struct shrink *s, const struct ledger_trial *t)
{
    bool failed = shrink_state_recurs(&s->state, s->search, t);
    const char *spare = failed ? s->state.failed_bundle : t->bundle;
    size_t number = (size_t)t->row - 1;

    shrink_answer(s,
                  (struct shrink_answer){failed ? SHRINK_FAILED : SHRINK_PASSED,
                                         .number = number, .trial = t->id});
    if (failed && t->bundle != NULL) {
        s->state.failed_bundle = t->bundle;
        s->state.failed_case = number;
    }
    shrink_save(s);
    if (s->pool.failure.kind != ERROR_NONE || t->bundle == NULL)
        return;
    if (shrink_has_new_other_finding(s, t))
        recording_delete(t->bundle);
    else
        shrink_remove_bundle(spare);
}

static bool
shrink_has_counted(const struct shrink *s, const struct ledger_trial *t)
{
    for (size_t i = 0; i < s->state.answer_count; i++)
        if (s->state.answers[i].trial != NULL &&
            strcmp(s->state.answers[i].trial, t->id) == 0)
            return true;
    return false;
}

/* Counts the runs that ended while no shrink was there to see it. */
static void
shrink_catch_up(struct shrink *s)
{
    for (size_t i = 0; i < s->pool.ledger.count; i++) {
        const struct ledger_trial *t = s->pool.ledger.trials[i];

        if (repeat_counts(t) && !shrink_has_counted(s, t) &&
            !build_differs(shrink_first_build(s, t), &t->build) && t->row > 0 &&
            (size_t)t->row <= search_case_count(s->search))
            shrink_count(s, t);
    }
}

static unsigned
shrink_count_voids(const struct shrink *s, int64_t row)
{
    unsigned count = 0;

    for (size_t i = 0; i < s->pool.ledger.count; i++) {
        const struct ledger_trial *t = s->pool.ledger.trials[i];

        count += t->row == row && t->state == LEDGER_FINISHED &&
                 !repeat_counts(t) &&
                 (s->lanes_max == 1 || !ledger_trial_is_excused(t));
    }
    return count;
}

/* A run without a verdict is made again; a case that never has one is given
 * up, and the whole shrink where it has only begun. */
static void
shrink_void(struct shrink *s, const struct ledger_trial *t)
{
    size_t number = (size_t)t->row - 1;
    bool competes = search_halving(s->search)->count > 0;
    struct error err = {0};

    s->void_count = number == s->void_case || search_guess_count(s->search) > 0
                        ? s->void_count + 1
                        : 1;
    s->void_case = number;
    /* Competing cases take turns. */
    if (competes)
        s->void_count = shrink_count_voids(s, t->row);
    if (s->void_count < SHRINK_VOID_MAX)
        return;
    if (search_best(s->search) != SEARCH_CASE_NONE ||
        shrink_is_variant(s, number)) {
        json_auto_t *system =
            target_build_params(NULL, s->state.scenario, &err);

        if (system == NULL)
            pool_fail(&s->pool, &err);
        else
            shrink_refuse(s, number);
        return;
    }
    error_set(&err, ERROR_ENVIRONMENT, "%u runs had no verdict, the last %s%s",
              s->void_count,
              t->bundle == NULL ? "without a bundle: " : t->bundle,
              t->bundle != NULL ? "" : t->reasons[0].text);
    pool_fail(&s->pool, &err);
}

/* A starved host excuses a liveness violation, and the shrink's own lanes may
 * be that load. Halves them, and returns false if there was only one. */
static bool
shrink_relieve_host(struct shrink *s, const struct lane *excused)
{
    unsigned lanes = s->lanes_max ?: MAX(pool_busy(&s->pool), s->pool.allowed);

    if (excused->started_ns < s->relieved_ns)
        return true;
    s->lanes_max = MAX(lanes / 2, 1);
    s->relieved_ns = pool_now_ns(&s->pool);
    return lanes > 1;
}

/* ---- the loop ---- */

static void
shrink_finished(void *ctx, const struct lane *l,
                const struct manifest *manifest)
{
    CLEANUP_FREE char *path = l->ctx;
    struct shrink *s = ctx;
    struct error err = {0};
    CLEANUP_FREE char *change =
        build_name_change(shrink_first_build(s, l->trial), &l->trial->build);

    unlink(path);
    if (repeat_counts(l->trial) && change != NULL) {
        error_set(&err, ERROR_CONFIG,
                  "the system has changed since this shrink began (%s); "
                  "restore it and resume, or start a new shrink",
                  change);
        pool_fail(&s->pool, &err);
        return;
    }
    if (repeat_counts(l->trial)) {
        bool failed = shrink_state_recurs(&s->state, s->search, l->trial);
        int64_t ns = pool_now_ns(&s->pool) - l->started_ns -
                     shrink_window_ns(s, (size_t)l->trial->row - 1);

        if (ns > 0)
            s->overhead_ns[failed] = ns;
        s->runs_to_end |= ledger_trial_violates(l->trial) && !failed;
        s->void_count = 0;
        shrink_count(s, l->trial);
        return;
    }
    if (l->trial->state == LEDGER_FINISHED &&
        !(ledger_trial_is_excused(l->trial) && shrink_relieve_host(s, l)))
        shrink_void(s, l->trial);
    else if (manifest != NULL)
        shrink_remove_bundle(l->bundle);
    shrink_save(s);
}

/* Ends the search when the time that is left just suffices to confirm its
 * favourite in so many rounds. */
static void
shrink_hurry_if_due(struct shrink *s, int64_t rounds)
{
    int64_t overhead_ns = MAX(s->overhead_ns[false], s->overhead_ns[true]);
    /* The runs under way must end, and a busy host is slower. */
    int64_t slack_ns =
        2 * (s->overhead_ns[false] ?: overhead_ns) + rounds * NS_PER_S;
    int64_t left_ns = pool_left_ns(&s->pool) - rounds * overhead_ns;
    struct odds o = search_case(s->search, search_favourite(s->search))->odds;
    bool weak = 3 * o.hits <= 2 * (o.runs + 1);
    int64_t reserve_ns =
        s->pool.budget_ns / 100 *
        (weak ? SHRINK_RESERVE_WEAK_PERCENT : SHRINK_RESERVE_PERCENT);
    int64_t once_ns;

    if (s->favourite != search_favourite(s->search)) {
        s->favourite = search_favourite(s->search);
        s->favourite_ns = MAX(shrink_window_ns(s, s->favourite), 1);
    }
    once_ns = rounds * s->favourite_ns;
    if (left_ns - slack_ns >=
        once_ns * MAX(MIN(search_repeats(s->search), reserve_ns / once_ns), 1))
        return;
    shrink_answer(
        s, (struct shrink_answer){SHRINK_HURRY,
                                  .repeats = (unsigned)MAX(
                                      (left_ns - slack_ns / 2) / once_ns, 1)});
    pool_interrupt(&s->pool, SIGTERM);
}

static void
shrink_tick(void *ctx)
{
    struct shrink *s = ctx;
    int64_t left_ns = pool_left_ns(&s->pool);
    /* A few lanes more save the confirmation a round. */
    unsigned lanes = s->pool.allowed < SHRINK_FIRST_LANES ||
                             s->pool.lanes_wanted != LANES_AUTO
                         ? s->pool.allowed
                         : MAX(s->pool.allowed, SHRINK_RESERVE_RUNS);

    if (s->lanes_max > 0) {
        s->pool.allowed = MIN(s->pool.allowed, s->lanes_max);
        lanes = MIN(lanes, s->lanes_max);
    }
    /* The result stands without the comparison. */
    if (left_ns <= 0 && search_stage(s->search) == SEARCH_ORIGINAL)
        shrink_answer(s, (struct shrink_answer){.kind = SHRINK_HURRY});
    if (left_ns <= 0)
        pool_stop(&s->pool);
    else if (search_stage(s->search) == SEARCH_CONFIRM)
        s->pool.allowed = lanes;
    else if (search_stage(s->search) < SEARCH_CONFIRM &&
             search_favourite(s->search) != SEARCH_CASE_NONE)
        shrink_hurry_if_due(s, (SHRINK_RESERVE_RUNS + lanes - 1) / lanes);
}

/* Counts those that are under way too. */
static int
shrink_runs(const struct shrink *s, size_t number)
{
    int runs = (int)search_case(s->search, number)->odds.runs;

    for (size_t i = 0; i < LANES_MAX; i++)
        runs += s->pool.lanes[i].trial != NULL &&
                s->pool.lanes[i].trial->row == (int64_t)number + 1;
    return runs;
}

/* Returns the competing case that lacks most runs for this round. Once all are
 * under way, those that have failed begin the next round. */
static size_t
shrink_choose_rival(const struct shrink *s)
{
    const struct halving *h = search_halving(s->search);
    size_t chosen = s->asked;
    int most = INT_MIN;

    for (size_t i = 0; i < h->count; i++) {
        const struct search_case *c = search_case(s->search, h->numbers[i]);
        int lack = (int)halving_quota(h, c) - shrink_runs(s, h->numbers[i]);

        if (lack <= 0 && c->odds.hits == 0)
            lack -= SHRINK_RUNS_PER_HIT;
        if (lack > most && !c->refused && shrink_can_run(s, h->numbers[i])) {
            most = lack;
            chosen = h->numbers[i];
        }
    }
    return chosen;
}

/* The open guesses take turns, and so does the whole plan if it is short. Those
 * after a guess that fails are not needed. */
static size_t
shrink_choose(const struct shrink *s)
{
    size_t count = search_guess_count(s->search), chosen = s->asked;
    bool is_short = s->state.happened.plan.window_ns <= SHRINK_TIGHT_NS;
    int least = INT_MAX;

    if (search_halving(s->search)->count > 0)
        return shrink_choose_rival(s);
    for (size_t i = 1; count > 0 && i < count + is_short; i++) {
        size_t n = i % count;
        int turn =
            shrink_runs(s, n) -
            SHRINK_RUNS_PER_HIT * (int)search_case(s->search, n)->odds.hits;

        if (search_answer(s->search, n) == ODDS_OFTEN)
            break;
        if (turn < least && search_answer(s->search, n) == ODDS_OPEN &&
            shrink_can_run(s, n)) {
            least = turn;
            chosen = n;
        }
    }
    return chosen;
}

static bool
shrink_start(void *ctx)
{
    struct shrink *s = ctx;

    while (s->asked != SEARCH_CASE_NONE && !shrink_can_run(s, s->asked))
        shrink_refuse(s, s->asked);
    return s->asked != SEARCH_CASE_NONE &&
           (search_stage(s->search) != SEARCH_CONFIRM ||
            shrink_runs(s, s->asked) < (int)search_confirm_runs(s->search)) &&
           shrink_start_case(s, shrink_choose(s));
}

static void
shrink_print(const struct shrink_report *report, bool as_json)
{
    CLEANUP(buf_release) struct buf text = {.max = SHRINK_TEXT_BYTES_MAX};
    json_auto_t *json = shrink_report_to_json(report);

    shrink_report_text(report, &text);
    if (as_json)
        print_json(stdout, json);
    else
        terminal_print(stdout, buf_text(&text), strlen("failure "));
}

/* Only the runs that confirm the result count: the others have selected it. */
static void
shrink_record_sample(const struct shrink *s)
{
    CLEANUP_FREE char *path = xasprintf("%s/" SHRINK_SCENARIO, s->pool.dir);
    CLEANUP(sample_release)
    struct sample sample = {.kind = SAMPLE_SHRINK,
                            .dir = s->pool.dir,
                            .output = s->options->output};
    size_t confirm = search_confirm(s->search);

    if (confirm == SEARCH_CASE_NONE || s->state.bug != NULL)
        return;
    sample.scenario = scenario_load(path, &(struct error){0});
    for (size_t i = 0; i < s->pool.ledger.count; i++)
        if (s->pool.ledger.trials[i]->row == (int64_t)confirm + 1)
            LIST_ADD(sample.trials, s->pool.ledger.trials[i]);
    sample_record(&sample, s->options->as_json);
}

static int
shrink_finish(struct shrink *s, enum run_status *ret, struct error *err)
{
    enum search_stage stage = search_stage(s->search);
    CLEANUP(shrink_report_release)
    struct shrink_report report =
        shrink_report_of(&s->state, s->search, &s->pool.ledger, s->pool.dir);
    struct error why = {0};

    /* "--resume last" must find a shrink whose result is not written yet. */
    s->state.spent_ns = pool_spent_ns(&s->pool);
    if (s->pool.failure.kind == ERROR_NONE &&
        shrink_report_save(&report, &why) < 0)
        pool_fail(&s->pool, &why);
    s->state.progress =
        stage >= SEARCH_DONE && s->pool.failure.kind == ERROR_NONE
            ? SHRINK_FINISHED
            : SHRINK_INTERRUPTED;
    shrink_save(s);
    if (s->pool.failure.kind != ERROR_NONE) {
        *err = s->pool.failure;
        return -1;
    }
    if (s->options->ret_scenario == NULL) {
        shrink_print(&report, s->options->as_json);
        shrink_record_sample(s);
    } else if (report.result != NULL) {
        *s->options->ret_scenario =
            xasprintf("%s/" SHRINK_SCENARIO, s->pool.dir);
    }
    *ret = stage < SEARCH_DONE     ? STATUS_INSUFFICIENT
           : report.result == NULL ? STATUS_UNKNOWN
                                   : STATUS_PASSED;
    return 0;
}

/* Other nodes than local ones are scarce, or miss their timeouts under load. */
static void
shrink_set_lanes(struct shrink *s)
{
    s->pool.lanes_wanted = s->options->lanes == LANES_AUTO && !s->state.local
                               ? 1
                               : s->options->lanes;
    lanes_auto_init(&s->pool.governor, s->pool.dir, 0);
    s->pool.governor.greedy = true;
    s->pool.governor.allowed = SHRINK_FIRST_LANES;
}

static bool
shrink_start_nothing(void *ctx)
{
    return false;
}

/* A failure that did not come back may still repeat from its own disks. The
 * result of the shrink does not depend on this. */
static void
shrink_save_disks(struct shrink *s)
{
    static const struct pool_ops ops = {.start = shrink_start_nothing};
    const char *bundle = s->state.failed_bundle ?: s->state.bundle;

    if (recording_bytes(bundle) == 0 || signals_came() ||
        s->pool.failure.kind != ERROR_NONE)
        return;
    s->pool.stopping = false;
    if (pool_start_saving(&s->pool, bundle, NULL) != NULL)
        shrink_save(s);
    pool_run(&s->pool, &ops, s);
    s->pool.failure = (struct error){0};
    /* The recording of the original run belongs to the user. */
    if (s->state.failed_bundle != NULL && !signals_came())
        recording_delete(s->state.failed_bundle);
}

int
shrink_run(const struct shrink_options *options, enum run_status *ret,
           struct error *err)
{
    static const struct pool_ops ops = {.start = shrink_start,
                                        .finished = shrink_finished,
                                        .tick = shrink_tick};
    struct shrink s = {.options = options, .favourite = SEARCH_CASE_NONE};
    int result;

    pool_init(&s.pool, options->runner);
    result = shrink_open(&s, err);
    if (result == 0) {
        shrink_set_lanes(&s);
        shrink_catch_up(&s);
        s.records_disks = options->ret_scenario == NULL &&
                          shrink_sees_files(s.state.scenario);
        pool_run(&s.pool, &ops, &s);
        if (options->ret_scenario == NULL)
            shrink_save_disks(&s);
        result = shrink_finish(&s, ret, err);
    }
    search_free(s.search);
    shrink_state_release(&s.state);
    free(s.scenario);
    pool_release(&s.pool);
    free(s.runs);
    return result;
}
