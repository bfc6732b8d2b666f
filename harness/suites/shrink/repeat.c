/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "artifacts/bundle.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/print.h"
#include "base/text/terminal.h"
#include "harness/suites/jobs/pool.h"
#include "harness/suites/jobs/work-dir.h"
#include "harness/suites/ledger/fix-check.h"
#include "harness/suites/ledger/verdict.h"
#include "harness/suites/shrink/repeat.h"
#include "harness/suites/shrink/report.h"
#include "harness/suites/tracking/sample.h"
#include "nemesis/fault/registry.h"
#include "nodes/supervise.h"

/* ---- the summary ---- */

bool
repeat_counts(const struct ledger_trial *t)
{
    return t->state == LEDGER_FINISHED && t->repeats == NULL &&
           (t->status < STATUS_INFRA || ledger_trial_violates(t));
}

static void
repeat_line(const char *what, const char *name, const json_t *odds)
{
    printf("%-7s %s: %lld of %lld runs (95%% CI: %.0f%% to %.0f%%)\n", what,
           name, (long long)json_get_int(odds, "failed"),
           (long long)json_get_int(odds, "runs"),
           100 * json_real_value(json_object_get(odds, "low")),
           100 * json_real_value(json_object_get(odds, "high")));
}

/* Adds one to the count of each checker that has found something. */
static void
repeat_count_checkers(json_t *counts, const struct ledger_trial *t)
{
    json_auto_t *fired = json_object();

    for (size_t i = 0; i < t->finding_count; i++) {
        const char *name = t->findings[i].checker;

        if (!t->findings[i].excused && name[0] != '\0')
            json_object_set_new(fired, name,
                                json_integer(json_get_int(counts, name) + 1));
    }
    json_object_update(counts, fired);
}

json_t *
repeat_summary(const struct ledger *l, const char *scenario)
{
    json_auto_t *counts = json_object();
    json_t *checkers = json_object(), *count;
    unsigned runs = 0, failed = 0, without_verdict = 0;
    const char *name;

    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];

        if (!repeat_counts(t) && !ledger_trial_violates(t)) {
            without_verdict +=
                t->state == LEDGER_FINISHED && t->repeats == NULL;
            continue;
        }
        runs++;
        failed += ledger_trial_violates(t);
        repeat_count_checkers(counts, t);
    }
    json_object_foreach (counts, name, count)
        json_object_set_new(checkers, name,
                            shrink_odds_to_json((struct odds){
                                (unsigned)json_integer_value(count), runs}));
    return json_pack(
        "{s:s, s:s, s:i, s:o, s:o}", "event", "repeated", "scenario", scenario,
        "without_verdict", (int)without_verdict, "violation",
        shrink_odds_to_json((struct odds){failed, runs}), "checkers", checkers);
}

static void
repeat_print_counts(const json_t *summary, const char *scenario)
{
    const char *name;
    json_t *odds;

    repeat_line("repeat", scenario, json_object_get(summary, "violation"));
    json_object_foreach (json_object_get(summary, "checkers"), name, odds)
        repeat_line("", name, odds);
    if (json_get_int(summary, "without_verdict") > 0)
        printf("%-7s %lld more runs had no verdict\n", "",
               (long long)json_get_int(summary, "without_verdict"));
}

/* ---- the failure rate ---- */

/* Returns an option under which the scenario fails at another rate, or NULL.
 * Another system or knob may be the fix. */
static const char *
repeat_changing_option(const struct run_options *o, const struct scenario *s)
{
    const struct {
        const char *name;
        bool given;
    } options[] = {
        {"--seed", o->seed_given},
        {"--plan", o->plan != NULL},
        {"--time", o->window_ns != 0},
        {"--clients", o->client_count != 0},
        {"--rate", o->rate >= 0},
        {"--nodes", o->target.node_count != 0},
        {"--liveness", o->liveness != NULL},
        {"--disk-model", o->disk_model != NULL},
        {"--provider",
         strcmp(o->target.provider ?: s->provider, s->provider) != 0},
    };

    for (size_t i = 0; i < ARRAY_LEN(options); i++)
        if (options[i].given)
            return options[i].name;
    return NULL;
}

/* Leaves '*rate' to be released, also after an error. */
static int
repeat_load_rate(const struct run_options *o, const char *name,
                 struct failure_rate *rate, struct error *err)
{
    CLEANUP(scenario_free_p) struct scenario *s = NULL;
    const char *kind;
    json_t *count;

    if (o->scenario != NULL) {
        s = scenario_load_for(o->scenario, o->target.system, err);
        if (s == NULL)
            return -1;
        *rate = failure_rate_load(s->path);
    }
    if (s == NULL || rate->failed == 0)
        return error_set(err, ERROR_CONFIG,
                         "--repeat auto: '%.200s' has no " FAILURE_RATE_KEY
                         ". Measure it on the unfixed build: 'ordeal run FILE "
                         "--repeat 20' prints the line to add to FILE if a run "
                         "fails, and a finished 'ordeal shrink BUNDLE' saves "
                         "a scenario with it",
                         name);
    if (repeat_changing_option(o, s) != NULL)
        return error_set(err, ERROR_CONFIG,
                         "--repeat auto: the " FAILURE_RATE_KEY " was not "
                         "measured with %s; leave that out, or give a number",
                         repeat_changing_option(o, s));
    json_object_foreach (rate->faults, kind, count)
        if (fault_find(kind) == NULL)
            return error_set(err, ERROR_CONFIG,
                             FAILURE_RATE_KEY ": there is no fault '%.64s'",
                             kind);
    if (fix_passes_needed(rate) > REPEAT_MAX)
        return error_set(err, ERROR_CONFIG,
                         "--repeat auto: this " FAILURE_RATE_KEY " needs over "
                         "%d runs; 'ordeal shrink BUNDLE' looks for a scenario "
                         "that fails more often",
                         REPEAT_MAX);
    if (!o->quiet)
        terminal_printf(stderr, strlen("repeat  "),
                        "repeat  it failed in %u of %u runs, so %u must pass "
                        "for %d %% confidence in a fix\n",
                        rate->failed, rate->runs, fix_passes_needed(rate),
                        FIX_CONFIDENCE_PERCENT);
    return 0;
}

/* Returns the rate that the runs have measured for a scenario file, or NULL.
 * Sets '*ret_option' if an option makes it the rate of another scenario. */
static json_t *
repeat_measured_rate(const struct run_options *o, const struct ledger *l,
                     const char **ret_option)
{
    CLEANUP(failure_rate_release) struct failure_rate rate = {0};
    CLEANUP(scenario_free_p) struct scenario *s = NULL;

    if (o->scenario != NULL && scenario_is_file(o->scenario))
        s = scenario_load_for(o->scenario, o->target.system,
                              &(struct error){0});
    if (s == NULL)
        return NULL;
    for (size_t i = 0; i < l->count; i++)
        if (repeat_counts(l->trials[i]))
            fix_measure(&rate, l->trials[i],
                        ledger_trial_violates(l->trials[i]));
    if (rate.failed == 0)
        return NULL;
    *ret_option = json_object_size(o->target.knobs) > 0
                      ? "--knob"
                      : repeat_changing_option(o, s);
    return *ret_option == NULL ? failure_rate_to_json(&rate) : NULL;
}

static void
repeat_print_answer(const struct failure_rate *rate, const struct fix_check *c)
{
    if (c->missing != NULL)
        terminal_printf(stdout, strlen("repeat  "),
                        "        runs with fewer than %lld confirmed '%s' "
                        "did not count\n",
                        (long long)json_get_int(rate->faults, c->missing),
                        c->missing);
    if (c->answer == FIX_FAILS)
        printf("not fixed: the scenario still has a violation\n");
    else if (c->answer == FIX_FIXED)
        printf("fixed, with %d %% confidence: %u run%s passed, where %u of %u "
               "had failed\n",
               FIX_CONFIDENCE_PERCENT, c->passed, c->passed == 1 ? "" : "s",
               rate->failed, rate->runs);
    else
        printf("undecided: %u of the %u runs that must pass did; %u more "
               "lacked a verdict or their faults\n",
               c->passed, c->needed, c->uncounted);
}

/* ---- the runs ---- */

/* What a run in a process of its own hands back, in memory that both have. */
struct repeat_reply {
    struct run_result result;
    struct error err; /* it could not be planned */
    bool suspected;   /* by any run */
};

struct repeat {
    struct run_options options;
    struct pool pool;
    uint64_t left;
    struct failure_rate rate; /* with REPEAT_AUTO; else it has no runs */
    int lines;          /* in a run's process: where it names its bundle */
    int64_t started_ns; /* of the trial that runs in this process */
    struct repeat_reply *reply;
    const struct job *doubt; /* while a run starts that is to settle one */
};

static void
repeat_name_bundle(void *ctx, const char *bundle)
{
    const struct repeat *r = ctx;
    json_auto_t *line = json_pack("{s:s}", "bundle", bundle);

    json_dumpfd(line, r->lines, JSON_COMPACT);
    file_write_all(r->lines, "\n", 1);
}

static int
repeat_driver(void *ctx)
{
    struct repeat *r = ctx;
    struct error err = {0};

    r->options.started = repeat_name_bundle;
    if (r->doubt != NULL) {
        r->options.adhoc = NULL;
        r->options.scenario = r->doubt->scenario;
        r->options.window_ns = 0;
        r->options.seed_given = true;
        r->options.seed = strtoull(r->doubt->seed ?: "0", NULL, 10);
    }
    if (run_scenario(&r->options, &r->reply->result, &err) < 0)
        r->reply->err = err;
    r->reply->suspected |= r->reply->result.suspected;
    fflush(NULL);
    _exit(0);
}

/* Each run loads the driver of virtual machines, and a process can load it only
 * some twenty times. */
static int
repeat_body(void *ctx, int lines)
{
    struct repeat *r = ctx;

    r->lines = lines;
    return supervise_main(repeat_driver, r);
}

/* Such runs come on top of those that were asked for. */
static bool
repeat_start_doubt(struct repeat *r, struct job job,
                   const struct ledger_trial *doubt)
{
    CLEANUP_FREE char *path = xasprintf("%s/doubt.yaml", r->pool.dir);
    json_auto_t *scenario = job_repeat(&job, doubt);
    bool started;

    log_info("run", "repeating the run that the host left in doubt");
    job.scenario = path;
    r->doubt = &job;
    started = scenario != NULL && pool_start(&r->pool, &job) != NULL;
    r->doubt = NULL;
    return started;
}

static bool
repeat_start(void *ctx)
{
    struct repeat *r = ctx;
    const struct job job = {.purpose = PURPOSE_REPEAT,
                            .scenario = r->options.scenario,
                            .window_ns = r->options.window_ns,
                            .body = repeat_body,
                            .ctx = r};
    CLEANUP(doubts_release)
    struct doubts doubts = doubts_find(&r->pool.ledger, &(struct known){0});
    const struct ledger_trial *doubt = doubts_next(&doubts, PURPOSE_REPEAT, 0);

    if (r->rate.runs > 0 &&
        fix_check_of(&r->rate, &r->pool.ledger).answer != FIX_OPEN)
        r->left = 0;
    if (r->reply->err.kind != ERROR_NONE || r->reply->result.interrupted)
        return false;
    if (doubt != NULL && r->pool.dir != NULL) /* a single run has none */
        return repeat_start_doubt(r, job, doubt);
    if (r->left == 0)
        return false;
    r->left--;
    return pool_start(&r->pool, &job) != NULL;
}

/* Records a trial that this process has run. */
static void
repeat_record(void *ctx, const struct run_result *result)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct repeat *r = ctx;
    CLEANUP(manifest_release)
    struct manifest manifest = manifest_load(result->bundle);
    struct ledger_trial t = {.purpose = PURPOSE_REPEAT,
                             .state = result->interrupted ? LEDGER_INTERRUPTED
                                                          : LEDGER_FINISHED,
                             .started_ns = r->started_ns,
                             .ended_ns = clock_wall_ns(),
                             .bundle = manifest.found ? result->bundle : NULL};

    if (manifest.found)
        ledger_trial_read(&t, &manifest, &a);
    else
        ledger_trial_fail(&t, result->status, "the run left no manifest", &a);
    pool_record(&r->pool, &t);
    r->left--;
    r->started_ns = t.ended_ns;
}

static void
repeat_trials(struct repeat *r)
{
    static const struct pool_ops ops = {.start = repeat_start};
    struct error err = {0};

    r->options.ctx = r;
    if (r->options.trial_count <= 1) {
        pool_run(&r->pool, &ops, r);
        return;
    }
    r->left = r->options.trial_count;
    r->options.finished = repeat_record;
    r->started_ns = clock_wall_ns();
    if (run_scenario(&r->options, &r->reply->result, &err) < 0)
        r->reply->err = err;
}

/* A command line that is wrong leaves nothing behind. */
static void
repeat_remove_if_empty(const struct pool *p)
{
    struct error ignored = {0};

    for (size_t i = 0; i < p->ledger.count; i++)
        if (p->ledger.trials[i]->bundle != NULL)
            return;
    if (p->dir != NULL && dir_remove(p->dir, &ignored) == 0) {
        *strrchr(p->dir, '/') = '\0';
        rmdir(p->dir);
    }
}

static void
repeat_print(const struct repeat *r, const char *name, bool one_build)
{
    json_auto_t *summary = repeat_summary(&r->pool.ledger, name);
    const char *option = NULL;
    json_t *rate =
        one_build ? repeat_measured_rate(&r->options, &r->pool.ledger, &option)
                  : NULL;
    CLEANUP_FREE char *line = json_dumps(rate, 0);

    json_object_set_new(summary, FAILURE_RATE_KEY, rate);
    if (r->options.as_json) {
        print_json_line(stdout, summary);
        return;
    }
    repeat_print_counts(summary, name);
    if (line != NULL)
        printf("next    to test a fix with --repeat auto, set this in the "
               "scenario:\n        " FAILURE_RATE_KEY ": %s\n",
               line);
    else if (option != NULL)
        printf("next    to measure a " FAILURE_RATE_KEY
               " for --repeat auto, leave out %s; the scenario must have all "
               "settings\n",
               option);
}

/* Adds the runs to the record of findings, if they ran the scenario as it is
 * written. */
static void
repeat_record_sample(const struct repeat *r)
{
    const struct run_options *o = &r->options;
    CLEANUP(sample_release)
    struct sample s = {.kind = SAMPLE_REPEAT,
                       .dir = r->pool.dir,
                       .output = o->output,
                       .system = o->target.system,
                       .knobs = o->target.knobs};
    struct error ignored = {0}; /* the runs have loaded it */

    if (o->scenario == NULL || o->bug != NULL)
        return;
    s.scenario = scenario_load_for(o->scenario, o->target.system, &ignored);
    if (s.scenario == NULL || repeat_changing_option(o, s.scenario) != NULL ||
        target_apply(&o->target, s.scenario, &ignored) < 0)
        return;
    for (size_t i = 0; i < r->pool.ledger.count; i++)
        if (r->pool.ledger.trials[i]->repeats == NULL)
            LIST_ADD(s.trials, r->pool.ledger.trials[i]);
    sample_record(&s, o->as_json);
}

/* Prints the answer of REPEAT_AUTO, and returns its status. */
static enum run_status
repeat_conclude(const struct repeat *r, const char *name,
                const struct ledger_verdict *v)
{
    static const char *const answers[] = {[FIX_OPEN] = "undecided",
                                          [FIX_FIXED] = "fixed",
                                          [FIX_FAILS] = "not fixed",
                                          [FIX_UNTESTABLE] = "undecided"};
    struct fix_check c = fix_check_of(&r->rate, &r->pool.ledger);
    json_auto_t *summary = repeat_summary(&r->pool.ledger, name);

    if (c.answer == FIX_FIXED && (v->other_build_count > 0 || v->doubted)) {
        c.answer = FIX_OPEN;
        c.passed -= (unsigned)MIN(c.passed, v->other_build_count);
    }
    json_object_set_new(summary, "fix",
                        json_pack("{s:s, s:i, s:i, s:i, s:i}", "answer",
                                  answers[c.answer], "confidence_percent",
                                  FIX_CONFIDENCE_PERCENT, "needed",
                                  (int)c.needed, "passed", (int)c.passed,
                                  "uncounted", (int)c.uncounted));
    if (r->options.as_json) {
        print_json_line(stdout, summary);
    } else {
        repeat_print_counts(summary, name);
        repeat_print_answer(&r->rate, &c);
        if (c.answer == FIX_FIXED &&
            json_object_size(r->options.target.knobs) > 0)
            printf("        only with the values of --knob; the scenario's own "
                   "were not tested\n");
    }
    if (c.answer != FIX_FIXED)
        return run_status_worst(v->status, STATUS_INSUFFICIENT);
    /* Further runs have replaced those without a verdict. */
    return v->status <= STATUS_INFRA ? STATUS_PASSED : v->status;
}

int
repeat_run(const struct run_options *options, uint64_t count, const char *name,
           struct run_result *ret, struct error *err)
{
    CLEANUP_FREE char *dir =
        work_dir_new(options->output, "repeats", "run", clock_wall_ns());
    CLEANUP(verdict_release) struct ledger_verdict v = {0};
    bool several = count > 1 || options->trial_count > 1;
    struct repeat r = {.options = *options, .left = count};
    struct error why = {0};

    r.reply = mmap(NULL, sizeof(*r.reply), PROT_READ | PROT_WRITE,
                   MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (r.reply == MAP_FAILED)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "mmap");
    pool_init(&r.pool, runner_host());
    if ((count != REPEAT_AUTO ||
         repeat_load_rate(options, name, &r.rate, &why) == 0) &&
        (!several || pool_open(&r.pool, dir, &why) == 0)) {
        repeat_trials(&r);
        why = r.reply->err.kind != ERROR_NONE ? r.reply->err : r.pool.failure;
    }
    *ret = (struct run_result){
        .interrupted = r.pool.stopping || r.reply->result.interrupted,
        .suspected = r.reply->suspected || r.reply->result.suspected};
    verdict_decide(
        &r.pool.ledger,
        &(struct verdict_plan){.unfinished = r.left > 0, .partial = true},
        &(struct known){0}, &v);
    ret->status = v.status;
    if (several && (why.kind == ERROR_NONE || v.tested)) {
        repeat_record_sample(&r);
        if (count == REPEAT_AUTO)
            ret->status = repeat_conclude(&r, name, &v);
        else
            repeat_print(&r, name, v.other_build_count == 0);
    }
    FOR_EACH (d, v.doubts) {
        CLEANUP_FREE char *text = doubts_describe(d);

        if (several && d->status != STATUS_PASSED)
            log_warning("run", "%s", text);
    }
    if (v.other_build_count > 0)
        log_warning("run", "the system has changed between the runs, so "
                           "together they cannot pass");
    repeat_remove_if_empty(&r.pool);
    pool_release(&r.pool);
    failure_rate_release(&r.rate);
    munmap(r.reply, sizeof(*r.reply));
    if (why.kind != ERROR_NONE)
        *err = why;
    return why.kind == ERROR_NONE ? 0 : -1;
}
