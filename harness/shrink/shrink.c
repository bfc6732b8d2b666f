/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The loop: idle lanes run the case that the search asks for, what came of a
 * run is told to the search, and after each change shrink.json is written.
 */
#include "config.h"

#include <inttypes.h>
#include <signal.h>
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
#include "base/self.h"
#include "base/signals.h"
#include "harness/gate/lane.h"
#include "harness/gate/signature.h"
#include "harness/jobs/work-dir.h"
#include "harness/run/run.h"
#include "harness/shrink/repeat.h"
#include "harness/shrink/search.h"
#include "harness/shrink/shrink.h"
#include "harness/shrink/smaller.h"
#include "harness/shrink/state.h"
#include "harness/shrink/tell.h"

#define SHRINK_POLL_NS (50 * NS_PER_MS)
/* A run that was asked to end still heals, sweeps, collects and judges. */
#define SHRINK_OLD_RUN_TIMEOUT_NS (600 * NS_PER_S)
/* Runs of one case without a verdict, before it counts as one that cannot be
 * run. */
#define SHRINK_VOID_MAX 3u
/* Runs that the result is confirmed with in haste, and those under way. */
#define SHRINK_RESERVE_RUNS 7
#define SHRINK_SCENARIO "shrunk.yaml"
#define SHRINK_TEXT_BYTES_MAX (8u << 20)

struct shrink_lane {
    struct lane lane;
    json_t *row;   /* of the lane, owned */
    size_t number; /* of the case */
};

struct shrink {
    const struct shrink_options *options;
    char *dir, *runs, *program;
    int lock_fd;
    json_t *state;
    struct search *search;
    struct shrink_lane lanes[SHRINK_LANES_MAX];
    struct clock *clock;
    int64_t begin_ns, before_ns; /* spent by those that this continues */
    int64_t run_ns;              /* how long the last run took */
    uint64_t run_count;
    size_t asked, void_case;
    unsigned void_count;
    int signals_passed_on;
    bool out_of_time, failed;
    struct error err;
};

/* ---- the directory ---- */

static int
shrink_write(struct shrink *s, const char *name, const json_t *json,
             struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", s->dir, name);
    CLEANUP_FREE char *text = json_dumps(json, JSON_INDENT(2));

    return file_write_atomic(path, text, strlen(text), 0644, err);
}

static int64_t
shrink_spent_ns(const struct shrink *s)
{
    return s->before_ns + clock_now_ns(s->clock) - s->begin_ns;
}

static void
shrink_save(struct shrink *s)
{
    json_t *running = json_array();

    for (unsigned i = 0; i < s->options->lanes; i++)
        if (s->lanes[i].row != NULL)
            json_array_append_new(
                running,
                json_pack("{s:I, s:I}", "pid", (json_int_t)s->lanes[i].lane.pid,
                          "start_ticks",
                          (json_int_t)s->lanes[i].lane.start_ticks));
    json_object_set_new(s->state, "running", running);
    json_object_set_new(s->state, "spent_ms",
                        json_integer(shrink_spent_ns(s) / NS_PER_MS));
    if (shrink_state_save(s->dir, s->state, &s->err) < 0)
        s->failed = true;
}

/* Whether the run shows the failure that is being shrunk. */
static bool
shrink_failed(const struct shrink *s, const json_t *manifest)
{
    const char *signature = json_get_string(s->state, "signature");
    json_auto_t *findings = signature_findings(manifest);
    json_t *finding;
    size_t i;

    json_array_foreach (findings, i, finding) {
        if (json_get_is(finding, "signature", signature))
            return true;
    }
    return signature == NULL &&
           repeat_failed(manifest, json_object_get(s->state, "checkers"));
}

static int
shrink_open_new(struct shrink *s, struct error *err)
{
    const struct shrink_options *o = s->options;
    int64_t wall_ns = clock_wall_ns();
    const char *id;

    s->state =
        shrink_state_new(o->bundle, o->checker, &o->target, wall_ns, err);
    if (s->state == NULL)
        return -1;
    if (o->signature != NULL) {
        CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_MANIFEST, o->bundle);
        json_auto_t *manifest = json_load_file(path, 0, NULL);

        json_object_set_new(s->state, "signature", json_string(o->signature));
        if (json_object_get(s->state, "signature") == NULL ||
            !shrink_failed(s, manifest))
            return error_set(err, ERROR_CONFIG,
                             "no finding of this run has that signature");
    }
    id = json_get_string(json_object_get(s->state, "scenario"), "id");
    s->dir = work_dir_new(o->output, "shrinks", id, wall_ns);
    if (dir_make(s->dir, 0755, err) < 0)
        return -1;
    s->lock_fd = work_dir_lock(s->dir, err);
    return s->lock_fd < 0 ? -1 : shrink_state_save(s->dir, s->state, err);
}

/* Runs that a killed shrink did not see end are ended, and count for nothing.
 */
static int
shrink_settle_old(struct shrink *s, struct error *err)
{
    int64_t deadline_ns = clock_now_ns(s->clock) + SHRINK_OLD_RUN_TIMEOUT_NS;
    unsigned recovered = 0;
    struct error left;
    json_t *run;
    size_t i;

    json_array_foreach (json_object_get(s->state, "running"), i, run) {
        if (!lane_end_old(run, deadline_ns))
            return error_set(err, ERROR_ENVIRONMENT,
                             "process %" PRId64 " does not end",
                             json_get_int(run, "pid"));
    }
    if (run_recover(s->options->output, &recovered, &left) < 0)
        log_warning("shrink", "%s, continuing", left.text);
    return 0;
}

static int
shrink_open_old(struct shrink *s, struct error *err)
{
    const struct shrink_options *o = s->options;

    s->dir = strcmp(o->resume, "last") == 0
                 ? work_dir_last(o->output, "shrinks", SHRINK_FILE)
                 : xstrdup(o->resume);
    if (s->dir == NULL)
        return error_set(err, ERROR_CONFIG,
                         "no unfinished shrink below '%s/shrinks'", o->output);
    s->state = shrink_state_load(s->dir, err);
    if (s->state == NULL)
        return -1;
    s->lock_fd = work_dir_lock(s->dir, err);
    if (s->lock_fd < 0 || shrink_settle_old(s, err) < 0)
        return -1;
    s->before_ns = json_get_int(s->state, "spent_ms") * NS_PER_MS;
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
    s->runs = xasprintf("%s/runs", s->dir);
    s->run_count = json_array_size(json_object_get(s->state, "answers"));
    s->search = shrink_state_search(s->state, err);
    if (s->search == NULL)
        return -1;
    s->asked = search_next(s->search);
    return shrink_write(s, "scenario.yaml",
                        json_object_get(s->state, "scenario"), err);
}

/* ---- one run ---- */

/* The case as files, and the words of the run's command line. */
static json_t *
shrink_row(struct shrink *s, size_t number, struct error *err)
{
    const struct search_case *c = search_case(s->search, number);
    const json_t *options = json_object_get(s->state, "options");
    bool whole = c->stage == SEARCH_CONFIRM;
    CLEANUP_FREE char *scenario =
        xasprintf("%s/%s", s->dir, whole ? SHRINK_SCENARIO : "scenario.yaml");
    CLEANUP_FREE char *file = xasprintf("plan-%" PRIu64 ".json", s->run_count);
    CLEANUP_FREE char *plan_path = xasprintf("%s/%s", s->dir, file);
    json_auto_t *plan = smaller_plan(json_object_get(s->state, "plan"), c, err);
    json_auto_t *small = NULL;
    int result;

    if (plan == NULL)
        return NULL;
    /* Who is hit is drawn anew in each run. */
    json_object_set_new(plan, "seed",
                        json_integer((json_int_t)(rng_fresh_seed() >> 16)));
    if (whole)
        small = smaller_scenario(json_object_get(s->state, "scenario"), plan,
                                 c->clients);
    result = whole ? shrink_write(s, SHRINK_SCENARIO, small, err)
                   : shrink_write(s, file, plan, err);
    if (result < 0)
        return NULL;
    return json_pack(
        "{s:I, s:s, s:s*, s:o, s:O*}", "number", (json_int_t)s->run_count,
        "scenario", scenario, "plan", whole ? NULL : plan_path, "clients",
        json_sprintf("%u", c->clients), "bug", json_object_get(options, "bug"));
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

static int
shrink_start(struct shrink *s, struct shrink_lane *l, size_t number,
             struct error *err)
{
    const struct lane_command command = {.program = s->program,
                                         .output = s->runs,
                                         .target.uri = s->options->target.uri,
                                         .dir = s->dir,
                                         .seed = rng_fresh_seed() >> 16};

    l->number = number;
    l->row = shrink_row(s, number, err);
    if (l->row == NULL)
        return -1;
    s->run_count++;
    if (lane_start(&l->lane, l->row, &command, err) < 0) {
        json_decref(TAKE(l->row));
        return -1;
    }
    l->lane.started_ns = clock_now_ns(s->clock);
    return 0;
}

/* Only the last bundle that failed is kept. */
static void
shrink_tidy(struct shrink *s, struct shrink_lane *l, bool failed)
{
    const char *before = json_get_string(s->state, "failed_bundle");
    CLEANUP_FREE char *gone = failed && before == NULL
                                  ? NULL
                                  : xstrdup(failed ? before : l->lane.bundle);
    const char *plan = json_get_string(l->row, "plan");
    struct error err = {0};

    if (failed)
        json_object_set_new(s->state, "failed_bundle",
                            json_string(l->lane.bundle));
    if (gone != NULL && dir_remove(gone, &err) < 0)
        log_warning("shrink", "%s, continuing", err.text);
    unlink(l->lane.out_path);
    unlink(l->lane.err_path);
    if (plan != NULL)
        unlink(plan);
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
    fprintf(stderr, "%5lld s  %s\n", (long long)(shrink_spent_ns(s) / NS_PER_S),
            text);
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

/* A run without a verdict is made again; a case that never has one is given
 * up, and the whole shrink where it has only begun. */
static void
shrink_void(struct shrink *s, struct shrink_lane *l, const char *problem)
{
    s->void_count = l->number == s->void_case ? s->void_count + 1 : 1;
    s->void_case = l->number;
    if (s->void_count < SHRINK_VOID_MAX)
        return;
    if (search_best(s->search) != SEARCH_CASE_NONE) {
        shrink_refuse(s, l->number);
        return;
    }
    s->failed = true;
    error_set(&s->err, ERROR_ENVIRONMENT,
              "%u runs had no verdict, the last %s%s", s->void_count,
              l->lane.bundle == NULL ? "without a bundle: " : l->lane.bundle,
              l->lane.bundle != NULL ? ""
              : problem == NULL      ? "?"
                                     : problem);
}

static void
shrink_end(struct shrink *s, struct shrink_lane *l, const char *problem)
{
    bool told_to_end = s->signals_passed_on > 0 || s->out_of_time;
    json_t *manifest = lane_manifest(&l->lane);
    unsigned recovered = 0;
    struct error err = {0};

    if (manifest == NULL && l->lane.bundle != NULL) {
        if (run_recover(s->options->output, &recovered, &err) < 0)
            log_warning("shrink", "%s, continuing", err.text);
        manifest = lane_manifest(&l->lane);
    }
    if (!told_to_end && repeat_counts(manifest)) {
        bool failed = shrink_failed(s, manifest);

        s->run_ns = clock_now_ns(s->clock) - l->lane.started_ns;
        s->void_count = 0;
        shrink_answer(s, json_pack("{s:I, s:b}", "case", (json_int_t)l->number,
                                   "failed", (int)failed));
        shrink_tidy(s, l, failed);
    } else if (!told_to_end) {
        shrink_void(s, l, problem);
    } else if (manifest != NULL) {
        shrink_tidy(s, l, false);
    }
    json_decref(manifest);
    lane_release(&l->lane);
    json_decref(TAKE(l->row));
    shrink_save(s);
}

/* ---- the loop ---- */

static void
shrink_end_lanes(struct shrink *s)
{
    for (unsigned i = 0; i < s->options->lanes; i++)
        lane_signal(&s->lanes[i].lane, SIGTERM);
}

static void
shrink_watch(struct shrink *s)
{
    int64_t left_ns = s->options->budget_ns - shrink_spent_ns(s);
    int64_t reserve_ns =
        s->run_ns * SHRINK_RESERVE_RUNS / (int64_t)s->options->lanes;

    if (signals_count() > s->signals_passed_on) {
        s->signals_passed_on = signals_count();
        shrink_end_lanes(s);
    }
    if (left_ns <= 0 && !s->out_of_time) {
        s->out_of_time = true;
        shrink_end_lanes(s);
    }
    if (left_ns < reserve_ns && search_stage(s->search) < SEARCH_CONFIRM &&
        search_best(s->search) != SEARCH_CASE_NONE)
        shrink_answer(s, json_pack("{s:b}", "hurry", 1));
}

/* The case to run next; SEARCH_CASE_NONE: nothing more is to begin. */
static size_t
shrink_next(struct shrink *s)
{
    if (s->failed || s->out_of_time || s->signals_passed_on > 0)
        return SEARCH_CASE_NONE;
    while (s->asked != SEARCH_CASE_NONE && !shrink_is_plan(s, s->asked))
        shrink_refuse(s, s->asked);
    return s->asked;
}

/* Each lane once; whether any is still at work. */
static bool
shrink_step(struct shrink *s)
{
    bool busy = false;

    shrink_watch(s);
    for (unsigned i = 0; i < s->options->lanes; i++) {
        struct shrink_lane *l = &s->lanes[i];
        CLEANUP_FREE char *problem = NULL;
        size_t next;

        if (l->row != NULL && lane_ended(&l->lane, &problem))
            shrink_end(s, l, problem);
        next = l->row != NULL ? SEARCH_CASE_NONE : shrink_next(s);
        if (next != SEARCH_CASE_NONE) {
            if (shrink_start(s, l, next, &s->err) < 0)
                s->failed = true;
            shrink_save(s);
        }
        busy = busy || l->row != NULL;
    }
    return busy;
}

static json_t *
shrink_report(struct shrink *s)
{
    json_t *report = tell_report(s->search, s->state);
    const char *bug =
        json_get_string(json_object_get(s->state, "options"), "bug");

    json_object_set_new(report, "directory", json_string(s->dir));
    json_object_set(report, "failed_bundle",
                    json_object_get(s->state, "failed_bundle"));
    if (search_best(s->search) != SEARCH_CASE_NONE)
        json_object_set_new(
            report, "again",
            json_sprintf("ordeal run %s/" SHRINK_SCENARIO "%s%s", s->dir,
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
    path = xasprintf("%s/" SHRINK_SCENARIO, s->dir);
    text = xasprintf("%s%s\n", comment, json);
    return file_write_atomic(path, text, strlen(text), 0644, err);
}

/* What is known so far: the scenario, and the report in both forms. */
static int
shrink_write_result(struct shrink *s, const json_t *report, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/report.txt", s->dir);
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
    if (s->failed) {
        *err = s->err;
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
    struct shrink s = {.options = options,
                       .lock_fd = -1,
                       .program = self_program(),
                       .clock = clock_monotonic()};
    int result;

    signals_catch();
    s.begin_ns = clock_now_ns(s.clock);
    result = shrink_open(&s, err);
    if (result == 0) {
        while (shrink_step(&s))
            clock_sleep_ns(s.clock, SHRINK_POLL_NS);
        result = shrink_finish(&s, ret, err);
    }
    search_free(s.search);
    json_decref(s.state);
    if (s.lock_fd >= 0)
        close(s.lock_fd);
    free(s.runs);
    free(s.dir);
    free(s.program);
    return result;
}
