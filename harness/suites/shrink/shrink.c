/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The loop: idle lanes run the case that the search asks for, what came of a
 * run is told to the search, and after each change shrink.json is written.
 */
#include "config.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "artifacts/bundle.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/print.h"
#include "base/rng.h"
#include "base/text/quote.h"
#include "base/text/terminal.h"
#include "harness/scenario/readable.h"
#include "harness/suites/jobs/pool.h"
#include "harness/suites/jobs/work-dir.h"
#include "harness/suites/shrink/repeat.h"
#include "harness/suites/shrink/search.h"
#include "harness/suites/shrink/shrink.h"
#include "harness/suites/shrink/smaller.h"
#include "harness/suites/shrink/state.h"
#include "harness/suites/shrink/tell.h"
#include "systems/system.h"

/* Runs of one case without a verdict, before it counts as one that cannot be
 * run. */
#define SHRINK_VOID_MAX 3u
/* Runs that the result is confirmed with in haste. */
#define SHRINK_RESERVE_RUNS 5u
#define SHRINK_RESERVE_SHARE 4
/* A check during the run costs CPU time, which pays only in a longer window. */
#define SHRINK_STOP_MS 15000
#define SHRINK_FIRST_LANES 3
#define SHRINK_RUNS_PER_HIT 5 /* further ones, for a guess that has failed */
#define SHRINK_SCENARIO "shrunk.yaml"
#define SHRINK_TEXT_BYTES_MAX (8u << 20)

/* The context of a lane is the path of its case's file (owned). */
struct shrink {
    const struct shrink_options *options;
    struct pool pool;
    char *runs;
    json_t *state;
    struct search *search;
    int64_t run_ns; /* how long the last run took */
    size_t asked, void_case;
    unsigned void_count;
    bool runs_to_end; /* another finding might stop a run too early */
};

/* ---- the directory ---- */

static int
shrink_write(struct shrink *s, const char *name, const json_t *json,
             struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", s->pool.dir, name);
    CLEANUP_FREE char *text = json_dumps(json, JSON_INDENT(2));

    return file_write_atomic(path, text, strlen(text), 0644, err);
}

static void
shrink_save(struct shrink *s)
{
    struct error err = {0};

    json_object_set_new(s->state, "running", pool_processes(&s->pool));
    json_object_set_new(s->state, "spent_ms",
                        json_integer(pool_spent_ns(&s->pool) / NS_PER_MS));
    if (shrink_state_save(s->pool.dir, s->state, &err) < 0)
        pool_fail(&s->pool, &err);
}

/* Whether the run shows the failure that is being shrunk. */
static bool
shrink_failed(const struct shrink *s, const struct ledger_trial *t)
{
    const char *signature = json_get_string(s->state, "signature");
    json_t *checker;
    size_t i;

    if (signature != NULL)
        return ledger_trial_shows(t, signature);
    json_array_foreach (json_object_get(s->state, "checkers"), i, checker) {
        for (size_t k = 0; k < t->finding_count; k++)
            if (!t->findings[k].excused &&
                json_string_is(checker, t->findings[k].checker))
                return true;
    }
    return false;
}

static int
shrink_open_new(struct shrink *s, struct error *err)
{
    const struct shrink_options *o = s->options;
    int64_t wall_ns = clock_wall_ns();
    CLEANUP_FREE char *dir = NULL;
    const char *id;

    s->state = shrink_state_new(o->bundle, o->checker, o->signature, &o->target,
                                wall_ns, err);
    if (s->state == NULL)
        return -1;
    if (o->signature != NULL) {
        CLEANUP(arena_release) struct arena a = {0};
        json_auto_t *manifest = bundle_manifest(o->bundle);
        struct ledger_trial t = {.bundle = o->bundle};

        ledger_trial_read(&t, manifest, &a);
        if (json_object_get(s->state, "signature") == NULL ||
            !shrink_failed(s, &t))
            return error_set(err, ERROR_CONFIG,
                             "no finding of this run has that signature");
    }
    id = json_get_string(json_object_get(s->state, "scenario"), "id");
    dir = work_dir_new(o->output, "shrinks", id, wall_ns);
    return pool_open(&s->pool, dir, err) < 0
               ? -1
               : shrink_state_save(dir, s->state, err);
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
    s->state = shrink_state_load(dir, err);
    if (s->state == NULL || pool_open(&s->pool, dir, err) < 0 ||
        pool_resume(&s->pool, json_object_get(s->state, "running"), o->output,
                    err) < 0)
        return -1;
    s->pool.zero_ns -= json_get_int(s->state, "spent_ms") * NS_PER_MS;
    json_object_set_new(s->state, "state", json_string("running"));
    return 0;
}

static int
shrink_open(struct shrink *s, struct error *err)
{
    int result = s->options->resume == NULL ? shrink_open_new(s, err)
                                            : shrink_open_old(s, err);

    if (result < 0)
        return -1;
    s->runs = xasprintf("%s/runs", s->pool.dir);
    s->search = shrink_state_search(s->state, err);
    if (s->search == NULL)
        return -1;
    s->asked = search_next(s->search);
    return shrink_write(s, "scenario.yaml",
                        json_object_get(s->state, "scenario"), err);
}

/* ---- one run ---- */

/* The scenario of a case, below its story. */
static int
shrink_write_scenario(struct shrink *s, const char *name, const json_t *plan,
                      const struct search_case *c, const char *story,
                      struct error *err)
{
    json_auto_t *small =
        smaller_scenario(json_object_get(s->state, "scenario"), plan, c);
    CLEANUP(buf_release) struct buf text = {.max = SHRINK_TEXT_BYTES_MAX};
    CLEANUP_FREE char *path = xasprintf("%s/%s", s->pool.dir, name);

    readable_scenario(small, json_get_string(s->state, "anomaly"), story,
                      &text);
    return file_write_atomic(path, buf_text(&text), text.len, 0644, err);
}

/* Writes the file of a case: a whole scenario, or else a plan. Returns its
 * window in ms. */
static int64_t
shrink_write_case(struct shrink *s, const struct search_case *c, bool whole,
                  const char *file, struct error *err)
{
    json_auto_t *plan = smaller_plan(json_object_get(s->state, "plan"), c, err);

    if (plan == NULL)
        return -1;
    json_object_set_new(plan, "seed",
                        json_integer((json_int_t)(rng_fresh_seed() >> 16)));
    return (whole ? shrink_write_scenario(s, file, plan, c, "", err)
                  : shrink_write(s, file, plan, err)) < 0
               ? -1
               : json_get_int(plan, "window_ms");
}

/* Fewer nodes than a fault names: refused without a run. */
static bool
shrink_is_plan(const struct shrink *s, size_t number)
{
    struct error why = {0};
    json_auto_t *plan = smaller_plan(json_object_get(s->state, "plan"),
                                     search_case(s->search, number), &why);

    return plan != NULL;
}

static bool
shrink_start_case(struct shrink *s, size_t number)
{
    CLEANUP(arena_release) struct arena a = {0};
    const struct search_case *c = search_case(s->search, number);
    bool whole = c->stage == SEARCH_CONFIRM || c->loose;
    const char *file = arena_printf(&a, "case-%zu.%s", s->pool.ledger.count,
                                    whole ? "yaml" : "json");
    CLEANUP_FREE char *path = xasprintf("%s/%s", s->pool.dir, file);
    struct job job = {
        .purpose = PURPOSE_SHRINK,
        .row = (int64_t)number + 1,
        .scenario =
            whole ? path : arena_printf(&a, "%s/scenario.yaml", s->pool.dir),
        .output = s->runs,
        .seed = arena_printf(&a, "%" PRIu64, rng_fresh_seed() >> 16),
        .bug = json_get_string(json_object_get(s->state, "options"), "bug"),
        .plan = whole ? NULL : path,
        .clients = arena_printf(&a, "%u", c->clients),
        .target.uri = s->options->target.uri,
        .ctx = path};
    struct error err = {0};
    int64_t window_ms = shrink_write_case(s, c, whole, file, &err);

    if (window_ms < 0) {
        pool_fail(&s->pool, &err);
        return false;
    }
    job.stop = c->stage != SEARCH_CONFIRM && window_ms > SHRINK_STOP_MS &&
               !s->runs_to_end;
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
    text = tell_case(s->search, s->asked);
    terminal_printf(stderr, 6, "%5lld s  %s\n",
                    (long long)(pool_spent_ns(&s->pool) / NS_PER_S), text);
}

/* 'answer' becomes the state's; tells what was asked until then. */
static void
shrink_answer(struct shrink *s, json_t *answer)
{
    size_t next;

    shrink_state_answer(s->state, s->search, answer);
    next = search_next(s->search);
    if (next != s->asked)
        shrink_tell_step(s);
    s->asked = next;
}

static void
shrink_refuse(struct shrink *s, size_t number)
{
    shrink_answer(
        s, json_pack("{s:I, s:b}", "case", (json_int_t)number, "refused", 1));
}

static void
shrink_remove_bundle(const char *bundle)
{
    struct error err = {0};

    if (bundle != NULL && dir_remove(bundle, &err) < 0)
        log_warning("shrink", "%s, continuing", err.text);
}

/* Whether the run had another definition or other files than the first one. */
static bool
shrink_is_other_build(const struct shrink *s, const struct ledger_trial *t)
{
    const struct ledger_trial *const *first = s->pool.ledger.trials;

    while (*first != t && !repeat_counts(*first))
        first++;
    for (int part = BUILD_DEFINITION; part <= BUILD_FILES; part++) {
        const char *was = (*first)->build.parts[part],
                   *is = t->build.parts[part];

        if (was != NULL && is != NULL && strcmp(was, is) != 0)
            return true;
    }
    return false;
}

/* Only the last bundle that failed is kept. */
static void
shrink_count(struct shrink *s, const struct ledger_trial *t)
{
    json_auto_t *before =
        json_incref(json_object_get(s->state, "failed_bundle"));
    bool failed = shrink_failed(s, t);

    shrink_answer(s,
                  json_pack("{s:I, s:b, s:s}", "case", (json_int_t)t->row - 1,
                            "failed", (int)failed, "trial", t->id));
    if (failed)
        json_object_update_new(
            s->state, json_pack("{s:s*, s:I}", "failed_bundle", t->bundle,
                                "failed_case", (json_int_t)t->row - 1));
    shrink_save(s);
    shrink_remove_bundle(failed ? json_string_value(before) : t->bundle);
}

/* Counts the runs that ended while no shrink was there to see it. */
static void
shrink_catch_up(struct shrink *s)
{
    json_auto_t *answered = json_object();
    json_t *answer;
    size_t i;

    json_array_foreach (json_object_get(s->state, "answers"), i, answer)
        json_object_set(answered, json_get_text(answer, "trial"), answer);
    for (i = 0; i < s->pool.ledger.count; i++) {
        const struct ledger_trial *t = s->pool.ledger.trials[i];

        if (repeat_counts(t) && json_object_get(answered, t->id) == NULL &&
            !shrink_is_other_build(s, t) && t->row > 0 &&
            (size_t)t->row <= search_case_count(s->search))
            shrink_count(s, t);
    }
}

/* A run without a verdict is made again; a case that never has one is given
 * up, and the whole shrink where it has only begun. */
static void
shrink_void(struct shrink *s, const struct ledger_trial *t)
{
    size_t number = (size_t)t->row - 1;
    struct error err = {0};

    s->void_count = number == s->void_case || search_guess_count(s->search) > 0
                        ? s->void_count + 1
                        : 1;
    s->void_case = number;
    if (s->void_count < SHRINK_VOID_MAX)
        return;
    if (search_best(s->search) != SEARCH_CASE_NONE) {
        CLEANUP(system_free_p)
        struct system *system = target_load_system(
            NULL, json_object_get(s->state, "scenario"), &err);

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

/* ---- the loop ---- */

static void
shrink_finished(void *ctx, const struct lane *l, const json_t *manifest)
{
    CLEANUP_FREE char *path = l->ctx;
    struct shrink *s = ctx;
    struct error err = {0};

    unlink(path);
    if (repeat_counts(l->trial) && shrink_is_other_build(s, l->trial)) {
        error_set(&err, ERROR_CONFIG,
                  "the system has changed since this shrink began; restore it "
                  "and resume, or start a new shrink");
        pool_fail(&s->pool, &err);
        return;
    }
    if (repeat_counts(l->trial)) {
        s->run_ns = pool_now_ns(&s->pool) - l->started_ns;
        s->runs_to_end |=
            ledger_trial_violates(l->trial) && !shrink_failed(s, l->trial);
        s->void_count = 0;
        shrink_count(s, l->trial);
        return;
    }
    if (l->trial->state == LEDGER_FINISHED)
        shrink_void(s, l->trial);
    else if (manifest != NULL)
        shrink_remove_bundle(l->bundle);
    shrink_save(s);
}

static void
shrink_tick(void *ctx)
{
    struct shrink *s = ctx;
    int64_t left_ns = s->options->budget_ns - pool_spent_ns(&s->pool);
    /* A few lanes more save the confirmation a round. */
    unsigned lanes = s->pool.allowed < SHRINK_FIRST_LANES ||
                             s->pool.lanes_wanted != LANES_AUTO
                         ? s->pool.allowed
                         : MAX(s->pool.allowed, SHRINK_RESERVE_RUNS);
    int64_t round_ns = s->run_ns * ((SHRINK_RESERVE_RUNS + lanes - 1) / lanes);
    /* The runs under way end first. Fewer faults matter more than repeats. */
    int64_t reserve_ns =
        s->run_ns +
        MAX(round_ns, MIN(round_ns * search_repeats(s->search),
                          s->options->budget_ns / SHRINK_RESERVE_SHARE));

    if (left_ns <= 0)
        pool_stop(&s->pool);
    else if (search_stage(s->search) == SEARCH_CONFIRM)
        s->pool.allowed = lanes;
    else if (left_ns < reserve_ns && search_stage(s->search) < SEARCH_CONFIRM &&
             search_best(s->search) != SEARCH_CASE_NONE)
        shrink_answer(
            s, json_pack("{s:b, s:I}", "hurry", 1, "repeats",
                         (json_int_t)((left_ns - s->run_ns / 2) / round_ns)));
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

/* The open guesses take turns, and so does the whole plan if it is short. */
static size_t
shrink_choose(const struct shrink *s)
{
    size_t count = search_guess_count(s->search), chosen = s->asked;
    bool is_short = json_get_int(json_object_get(s->state, "plan"),
                                 "window_ms") <= SHRINK_TIGHT_MS;
    int least = INT_MAX;

    for (size_t i = 1; count > 0 && i < count + is_short; i++) {
        size_t n = i % count;
        int turn =
            shrink_runs(s, n) -
            SHRINK_RUNS_PER_HIT * (int)search_case(s->search, n)->odds.hits;

        if (turn < least && search_answer(s->search, n) == ODDS_OPEN &&
            shrink_is_plan(s, n)) {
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

    while (s->asked != SEARCH_CASE_NONE && !shrink_is_plan(s, s->asked))
        shrink_refuse(s, s->asked);
    return s->asked != SEARCH_CASE_NONE &&
           (search_stage(s->search) != SEARCH_CONFIRM ||
            shrink_runs(s, s->asked) < (int)search_confirm_runs(s->search)) &&
           shrink_start_case(s, shrink_choose(s));
}

static bool
shrink_is_result(const struct shrink *s, int64_t number)
{
    return (size_t)number == search_best(s->search) ||
           (size_t)number == search_confirm(s->search);
}

/* Returns the signatures that failing runs of the result have shown. */
static json_t *
shrink_signatures(const struct shrink *s)
{
    json_t *signatures = json_array();

    for (size_t i = 0; i < s->pool.ledger.count; i++) {
        const struct ledger_trial *t = s->pool.ledger.trials[i];

        if (!shrink_is_result(s, t->row - 1) || !shrink_failed(s, t))
            continue;
        for (const struct ledger_finding *f = t->findings;
             f < t->findings + t->finding_count; f++)
            if (!f->excused && !json_array_has(signatures, f->signature))
                json_array_append_new(signatures, json_string(f->signature));
    }
    return signatures;
}

static json_t *
shrink_report(struct shrink *s)
{
    json_t *report = tell_report(s->search, s->state);
    const char *bug =
        json_get_string(json_object_get(s->state, "options"), "bug");
    CLEANUP(buf_release) struct buf again = {.max = SHRINK_TEXT_BYTES_MAX};

    json_object_set_new(report, "directory", json_string(s->pool.dir));
    json_object_set(report, "failed_bundle",
                    json_object_get(s->state, "failed_bundle"));
    if (search_best(s->search) == SEARCH_CASE_NONE)
        return report;
    if (strpbrk(s->pool.dir, " \t\n\"'\\$`&|;<>()*?[]{}#~!") != NULL)
        text_shell(&again, s->pool.dir);
    else
        buf_puts(&again, s->pool.dir);
    json_object_set_new(
        report, "again",
        json_sprintf("ordeal run %s/" SHRINK_SCENARIO "%s%s", buf_text(&again),
                     bug == NULL ? "" : " --bug ", bug == NULL ? "" : bug));
    json_object_set_new(report, "signatures", shrink_signatures(s));
    return report;
}

/* What a run of the result showed, and then the report. */
static void
shrink_put_story(const struct shrink *s, const json_t *report, struct buf *out)
{
    json_auto_t *manifest =
        bundle_manifest(json_get_string(s->state, "failed_bundle"));
    const json_t *diagnosis = json_object_get(manifest, "diagnosis");
    json_t *step;
    size_t i;

    if (diagnosis != NULL && json_object_get(s->state, "failed_case") != NULL &&
        shrink_is_result(s, json_get_int(s->state, "failed_case"))) {
        buf_printf(out, "In one run: %s\n",
                   json_get_text(diagnosis, "headline"));
        json_array_foreach (json_object_get(diagnosis, "steps"), i, step)
            buf_printf(out, "%8.3f s  %s\n",
                       json_get_number(step, "time_ns") / 1e9,
                       json_get_text(step, "text"));
        buf_puts(out, "\n");
    }
    tell_report_text(report, out);
}

/* What is known so far: the scenario, and the report in both forms. */
static int
shrink_write_result(struct shrink *s, const json_t *report, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/report.txt", s->pool.dir);
    CLEANUP(buf_release) struct buf text = {.max = SHRINK_TEXT_BYTES_MAX};
    CLEANUP(buf_release) struct buf story = {.max = SHRINK_TEXT_BYTES_MAX};
    size_t result = search_confirm(s->search) != SEARCH_CASE_NONE
                        ? search_confirm(s->search)
                        : search_best(s->search);

    tell_report_text(report, &text);
    shrink_put_story(s, report, &story);
    if (file_write_atomic(path, buf_text(&text), text.len, 0644, err) < 0 ||
        (result != SEARCH_CASE_NONE &&
         shrink_write_scenario(
             s, SHRINK_SCENARIO, json_object_get(report, "plan"),
             search_case(s->search, result), buf_text(&story), err) < 0) ||
        shrink_write(s, "report.json", report, err) < 0)
        return -1;
    if (s->options->as_json)
        print_json(stdout, report);
    else
        terminal_print(stdout, buf_text(&text), strlen("failure "));
    return 0;
}

static int
shrink_finish(struct shrink *s, enum run_status *ret, struct error *err)
{
    enum search_stage stage = search_stage(s->search);
    json_auto_t *report = NULL;

    json_object_set_new(
        s->state, "state",
        json_string(stage >= SEARCH_DONE ? "finished" : "interrupted"));
    shrink_save(s);
    if (s->pool.failure.kind != ERROR_NONE) {
        *err = s->pool.failure;
        return -1;
    }
    report = shrink_report(s);
    if (shrink_write_result(s, report, err) < 0)
        return -1;
    *ret = stage == SEARCH_DONE   ? STATUS_PASSED
           : stage == SEARCH_LOST ? STATUS_UNKNOWN
                                  : STATUS_INSUFFICIENT;
    return 0;
}

/* Other nodes than local ones are scarce, or miss their timeouts under load. */
static void
shrink_set_lanes(struct shrink *s)
{
    bool local =
        json_get_is(json_object_get(s->state, "scenario"), "provider", "local");

    s->pool.lanes_wanted =
        s->options->lanes == LANES_AUTO && !local ? 1 : s->options->lanes;
    lanes_auto_init(&s->pool.governor, s->pool.dir, 0);
    s->pool.governor.greedy = true;
    s->pool.governor.allowed = SHRINK_FIRST_LANES;
}

int
shrink_run(const struct shrink_options *options, enum run_status *ret,
           struct error *err)
{
    static const struct pool_ops ops = {.start = shrink_start,
                                        .finished = shrink_finished,
                                        .tick = shrink_tick};
    struct shrink s = {.options = options};
    int result;

    pool_init(&s.pool, options->runner);
    result = shrink_open(&s, err);
    if (result == 0) {
        shrink_set_lanes(&s);
        shrink_catch_up(&s);
        pool_run(&s.pool, &ops, &s);
        result = shrink_finish(&s, ret, err);
    }
    search_free(s.search);
    json_decref(s.state);
    pool_release(&s.pool);
    free(s.runs);
    return result;
}
