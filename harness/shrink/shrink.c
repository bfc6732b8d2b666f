/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The loop: idle lanes run the case that the search asks for, what came of a
 * run is told to the search, and after each change shrink.json is written.
 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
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
#include "harness/jobs/pool.h"
#include "harness/jobs/work-dir.h"
#include "harness/shrink/repeat.h"
#include "harness/shrink/search.h"
#include "harness/shrink/shrink.h"
#include "harness/shrink/smaller.h"
#include "harness/shrink/state.h"
#include "harness/shrink/tell.h"

/* Runs of one case without a verdict, before it counts as one that cannot be
 * run. */
#define SHRINK_VOID_MAX 3u
/* Runs that the result is confirmed with in haste, and those under way. */
#define SHRINK_RESERVE_RUNS 7
#define SHRINK_SCENARIO "shrunk.yaml"
#define SHRINK_TEXT_BYTES_MAX (8u << 20)

/* The context of a lane is the path of its plan (owned), or NULL. */
struct shrink {
    const struct shrink_options *options;
    struct pool pool;
    char *runs;
    json_t *state;
    struct search *search;
    int64_t run_ns; /* how long the last run took */
    size_t asked, void_case;
    unsigned void_count;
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

    s->state =
        shrink_state_new(o->bundle, o->checker, &o->target, wall_ns, err);
    if (s->state == NULL)
        return -1;
    if (o->signature != NULL) {
        CLEANUP(arena_release) struct arena a = {0};
        json_auto_t *manifest = bundle_manifest(o->bundle);
        struct ledger_trial t = {.bundle = o->bundle};

        ledger_trial_read(&t, manifest, &a);
        json_object_set_new(s->state, "signature", json_string(o->signature));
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

/* Writes the files of a case: a scenario to confirm it, or else a plan. */
static int
shrink_write_case(struct shrink *s, const struct search_case *c,
                  const char *file, struct error *err)
{
    json_auto_t *plan = smaller_plan(json_object_get(s->state, "plan"), c, err);
    json_auto_t *small = NULL;

    if (plan == NULL)
        return -1;
    /* Who is hit is drawn anew in each run. */
    json_object_set_new(plan, "seed",
                        json_integer((json_int_t)(rng_fresh_seed() >> 16)));
    if (c->stage != SEARCH_CONFIRM)
        return shrink_write(s, file, plan, err);
    small = smaller_scenario(json_object_get(s->state, "scenario"), plan,
                             c->clients);
    return shrink_write(s, SHRINK_SCENARIO, small, err);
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
    bool whole = c->stage == SEARCH_CONFIRM;
    const char *file = arena_printf(&a, "plan-%zu.json", s->pool.ledger.count);
    CLEANUP_FREE char *plan =
        whole ? NULL : xasprintf("%s/%s", s->pool.dir, file);
    const struct job job = {
        .purpose = PURPOSE_SHRINK,
        .row = (int64_t)number + 1,
        .scenario = arena_printf(&a, "%s/%s", s->pool.dir,
                                 whole ? SHRINK_SCENARIO : "scenario.yaml"),
        .output = s->runs,
        .seed = arena_printf(&a, "%" PRIu64, rng_fresh_seed() >> 16),
        .bug = json_get_string(json_object_get(s->state, "options"), "bug"),
        .plan = plan,
        .clients = arena_printf(&a, "%u", c->clients),
        .target.uri = s->options->target.uri,
        .ctx = plan};
    struct error err = {0};

    if (shrink_write_case(s, c, file, &err) < 0) {
        pool_fail(&s->pool, &err);
        return false;
    }
    if (pool_start(&s->pool, &job) == NULL)
        return false;
    plan = NULL;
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
    fprintf(stderr, "%5lld s  %s\n",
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
        json_object_set_new(s->state, "failed_bundle", json_string(t->bundle));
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
            t->row > 0 && (size_t)t->row <= search_case_count(s->search))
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

    s->void_count = number == s->void_case ? s->void_count + 1 : 1;
    s->void_case = number;
    if (s->void_count < SHRINK_VOID_MAX)
        return;
    if (search_best(s->search) != SEARCH_CASE_NONE) {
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
    CLEANUP_FREE char *plan = l->ctx;
    struct shrink *s = ctx;

    if (plan != NULL)
        unlink(plan);
    if (repeat_counts(l->trial)) {
        s->run_ns = clock_now_ns(clock_monotonic()) - l->started_ns;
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
    int64_t reserve_ns =
        s->run_ns * SHRINK_RESERVE_RUNS / (int64_t)s->options->lanes;

    if (left_ns <= 0)
        pool_stop(&s->pool);
    else if (left_ns < reserve_ns && search_stage(s->search) < SEARCH_CONFIRM &&
             search_best(s->search) != SEARCH_CASE_NONE)
        shrink_answer(s, json_pack("{s:b}", "hurry", 1));
}

static bool
shrink_start(void *ctx)
{
    struct shrink *s = ctx;

    while (s->asked != SEARCH_CASE_NONE && !shrink_is_plan(s, s->asked))
        shrink_refuse(s, s->asked);
    return s->asked != SEARCH_CASE_NONE && shrink_start_case(s, s->asked);
}

static json_t *
shrink_report(struct shrink *s)
{
    json_t *report = tell_report(s->search, s->state);
    const char *bug =
        json_get_string(json_object_get(s->state, "options"), "bug");

    json_object_set_new(report, "directory", json_string(s->pool.dir));
    json_object_set(report, "failed_bundle",
                    json_object_get(s->state, "failed_bundle"));
    if (search_best(s->search) != SEARCH_CASE_NONE)
        json_object_set_new(
            report, "again",
            json_sprintf("ordeal run %s/" SHRINK_SCENARIO "%s%s", s->pool.dir,
                         bug == NULL ? "" : " --bug ", bug == NULL ? "" : bug));
    return report;
}

/* The report, as comment, above what it is about. */
static int
shrink_write_scenario(struct shrink *s, const json_t *report,
                      const char *comment, struct error *err)
{
    size_t best = search_best(s->search);
    json_auto_t *small = NULL;
    CLEANUP_FREE char *json = NULL, *path = NULL, *text = NULL;

    if (best == SEARCH_CASE_NONE)
        return 0;
    small = smaller_scenario(json_object_get(s->state, "scenario"),
                             json_object_get(report, "plan"),
                             search_case(s->search, best)->clients);
    json = json_dumps(small, JSON_INDENT(2));
    path = xasprintf("%s/" SHRINK_SCENARIO, s->pool.dir);
    text = xasprintf("%s%s\n", comment, json);
    return file_write_atomic(path, text, strlen(text), 0644, err);
}

/* What is known so far: the scenario, and the report in both forms. */
static int
shrink_write_result(struct shrink *s, const json_t *report, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/report.txt", s->pool.dir);
    struct buf text, comment;
    int result;

    buf_init(&text, SHRINK_TEXT_BYTES_MAX);
    buf_init(&comment, SHRINK_TEXT_BYTES_MAX);
    tell_report_text(report, "", &text);
    tell_report_text(report, "# ", &comment);
    result = file_write_atomic(path, buf_text(&text), text.len, 0644, err);
    if (result == 0)
        result = shrink_write_scenario(s, report, buf_text(&comment), err);
    if (result == 0)
        result = shrink_write(s, "report.json", report, err);
    if (result == 0 && s->options->as_json)
        print_json(stdout, report);
    else if (result == 0)
        fputs(buf_text(&text), stdout);
    buf_release(&text);
    buf_release(&comment);
    return result;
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

int
shrink_run(const struct shrink_options *options, enum run_status *ret,
           struct error *err)
{
    static const struct pool_ops ops = {.start = shrink_start,
                                        .finished = shrink_finished,
                                        .tick = shrink_tick};
    struct shrink s = {.options = options};
    int result;

    pool_init(&s.pool);
    s.pool.lanes_wanted = (unsigned)options->lanes;
    result = shrink_open(&s, err);
    if (result == 0) {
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
