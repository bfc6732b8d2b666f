/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The loop: build the commits that the search wishes for, run them, and count
 * the runs. The first wish is served first. A resumed bisection counts its
 * ledger again. It forgets which commits were skipped, because the host or the
 * build command may have been repaired.
 */
#include "config.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/activity.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "base/schema.h"
#include "base/signals.h"
#include "harness/run/default-seed.h"
#include "harness/suites/bisect/benches.h"
#include "harness/suites/bisect/report.h"
#include "harness/suites/bisect/repository.h"
#include "harness/suites/jobs/pool.h"
#include "harness/suites/jobs/work-dir.h"
#include "harness/suites/ledger/fix-check.h"
#include "harness/suites/shrink/report.h"
#include "harness/suites/shrink/settings.h"
#include "harness/suites/tracking/sample.h"
#include "nodes/provider.h"

/* So many runs miss a bug that shows in 5 % of runs less than once in 100. */
#define BISECT_PATIENCE_RUNS 100u
/* A stated rate may come from a host on which the bug showed more often. */
#define BISECT_PATIENCE_FACTOR 3u
#define BISECT_POLL_NS (10 * NS_PER_MS)

struct bisect {
    const struct bisect_options *options;
    struct pool pool;
    struct arena arena;
    struct bisect_state state;
    struct bisect_history history;
    struct failure_rate rate;  /* that the scenario states */
    struct strings signatures; /* that count as the bug */
    struct counts uncounted;   /* runs since this start, by commit */
    struct counts flaws;       /* all runs that did not count, by the reason */
    struct benches benches;
    struct bisect_step step;
    struct bisect_wishes wishes;
    int64_t build_began_ns;
    int64_t halved_ns;  /* when the lanes last were, or 0 */
    struct job job;     /* what all runs have in common */
    int64_t earlier_ms; /* spent before this start */
};

/* ---- what a run shows ---- */

/* Returns NULL if the history no longer has it. */
static struct bisect_commit *
bisect_commit_of(const struct bisect *b, const struct ledger_trial *t)
{
    if (t->row < 1 || (size_t)t->row > b->state.tried.count)
        return NULL;
    return DICT_GET(b->history.commits, b->state.tried.items[t->row - 1]);
}

static bool
bisect_shows_bug(const struct bisect *b, const struct ledger_trial *t)
{
    FOR_EACH (signature, b->signatures)
        if (t->state == LEDGER_FINISHED && ledger_trial_shows(t, signature))
            return true;
    return false;
}

/* Returns why a run without the bug is no pass, or NULL. */
static const char *
bisect_find_flaw(struct bisect *b, const struct ledger_trial *t)
{
    const char *fault = fix_missing_fault(&b->rate, t);

    if (ledger_trial_violates(t))
        return arena_printf(&b->arena, "it has another violation, '%s'",
                            t->findings[0].signature);
    if (t->status != STATUS_PASSED)
        return t->reason_count > 0 ? t->reasons[0].text
                                   : run_status_name(t->status);
    return fault == NULL
               ? NULL
               : arena_printf(
                     &b->arena,
                     "it lacks a confirmed '%s', which the failures had",
                     fault);
}

/* Returns whether the run counts. */
static bool
bisect_count(struct bisect *b, const struct ledger_trial *t)
{
    struct bisect_commit *c = bisect_commit_of(b, t);
    const char *flaw = bisect_find_flaw(b, t);

    if (c == NULL || t->state != LEDGER_FINISHED)
        return false;
    if (c->place == 0 && b->state.signatures.count == 0)
        for (size_t i = 0; i < t->finding_count; i++)
            if (!t->findings[i].excused)
                strings_add(&b->signatures, t->findings[i].signature);
    if (bisect_shows_bug(b, t))
        c->failed++;
    else if (flaw == NULL)
        c->passed++;
    else
        counts_add(&b->flaws, flaw, 1);
    return bisect_shows_bug(b, t) || flaw == NULL;
}

/* ---- the directory ---- */

static int
bisect_save(struct bisect *b, struct error *err)
{
    b->state.spent_ms = b->earlier_ms + pool_spent_ns(&b->pool) / NS_PER_MS;
    return bisect_state_save(&b->state, b->pool.dir, err);
}

/* Returns the directory, or NULL. The caller frees. */
static char *
bisect_load_state(struct bisect *b, struct error *err)
{
    const struct bisect_options *o = b->options;
    CLEANUP_FREE char *dir = NULL;

    if (o->resume == NULL)
        return bisect_state_new(&b->state, o, err) < 0
                   ? NULL
                   : work_dir_new(
                         o->output, BISECT_KIND,
                         basename(json_get_text(b->state.scenario, "id")),
                         clock_wall_ns());
    dir = string_is(o->resume, "last")
              ? work_dir_last(o->output, BISECT_KIND, BISECT_FILE)
              : xstrdup(o->resume);
    if (dir == NULL)
        error_set(err, ERROR_CONFIG,
                  "no unfinished bisection below '%s/" BISECT_KIND "'",
                  o->output);
    else if (bisect_state_load(&b->state, dir, err) == 0)
        return TAKE(dir);
    return NULL;
}

static int
bisect_prepare_job(struct bisect *b, struct error *err)
{
    const char *dir = b->pool.dir;

    /* A run must not outlive the worktree. */
    b->job = (struct job){.purpose = PURPOSE_REPEAT,
                          .output = arena_printf(&b->arena, "%s/runs", dir),
                          .target.uri = b->options->target.uri,
                          .end_on_violation = true,
                          .tied = true};
    if (b->state.plan == NULL)
        return 0;
    b->job.plan = arena_printf(&b->arena, "%s/plan.json", dir);
    return shrink_save_json(b->job.plan, json_incref(b->state.plan), err);
}

/* Other nodes than local ones are scarce. */
static unsigned
bisect_choose_lanes(const struct bisect *b)
{
    const json_t *provider = json_object_get(b->state.scenario, "provider");
    const char *name =
        json_get_string(provider, "name") ?: json_string_value(provider);

    if (b->options->lanes != LANES_AUTO)
        return b->options->lanes;
    if (!string_is(name ?: PROVIDER_DEFAULT, TARGET_LOCAL))
        return 1;
    return b->pool.runner->lane_count ?: lanes_auto_guess();
}

static int
bisect_open(struct bisect *b, struct error *err)
{
    const struct bisect_options *o = b->options;
    CLEANUP_FREE char *dir = bisect_load_state(b, err);

    if (dir == NULL)
        return -1;
    /* Loading the system makes its secrets known, which subjects may hold. */
    system_free(settings_system(b->state.scenario));
    if (failure_rate_from_json(
            json_object_get(b->state.scenario, FAILURE_RATE_KEY), &b->rate,
            err) < 0 ||
        repository_load_history(&b->state, &b->history, err) < 0 ||
        pool_open(&b->pool, dir, err) < 0 ||
        (o->resume != NULL && pool_resume(&b->pool, NULL, o->output, err) < 0))
        return -1;
    if (o->build != NULL)
        string_set(&b->state.build, o->build);
    b->earlier_ms = b->state.spent_ms;
    b->history.patience = b->rate.failed == 0 ? BISECT_PATIENCE_RUNS
                                              : BISECT_PATIENCE_FACTOR *
                                                    fix_passes_needed(&b->rate);
    strings_add_all(&b->signatures, &b->state.signatures);
    for (size_t i = 0; i < b->pool.ledger.count; i++)
        bisect_count(b, b->pool.ledger.trials[i]);
    b->pool.lanes_wanted = bisect_choose_lanes(b);
    /* The remover of a killed start may still be at work, so the name is new.
     */
    benches_remove_old(&b->state);
    free(b->state.worktree);
    b->state.worktree = worktree_new_name();
    if (bisect_save(b, err) < 0 ||
        benches_open(&b->benches, &b->state, b->pool.dir, err) < 0)
        return -1;
    return bisect_prepare_job(b, err);
}

/* ---- builds ---- */

static bool
bisect_must_stop(const struct bisect *b)
{
    return signals_came() || b->pool.stopping ||
           (b->pool.budget_ns > 0 && pool_left_ns(&b->pool) == 0);
}

/* Prints the evidence on the commit, or else 'remark'. */
static void
bisect_print_progress(const struct bisect *b, const struct bisect_commit *c,
                      const char *remark)
{
    CLEANUP_FREE char *time =
        xasprintf("%5lld s", (long long)(pool_spent_ns(&b->pool) / NS_PER_S));

    if (!b->options->quiet && !bisect_must_stop(b))
        bisect_print_commit(stderr, time, c, remark);
}

/* Returns what the runs of this step are for. */
static const char *
bisect_explain_step(struct bisect *b)
{
    size_t suspects = 0;

    if (b->step.oldest_bad == NULL)
        return "reproducing the failure";
    FOR_EACH (c, b->history.commits)
        suspects += c->suspect;
    return arena_printf(&b->arena, "testing; %zu commit%s left", suspects,
                        suspects == 1 ? " is" : "s are");
}

static void
bisect_plan(struct bisect *b)
{
    const struct bisect_commit *before = b->wishes.items[0].commit;

    b->wishes = bisect_foresee(&b->history);
    b->step = bisect_decide(&b->history);
    if (b->wishes.count > 0 && b->step.next != before)
        bisect_print_progress(b, b->step.next, bisect_explain_step(b));
}

static bool
bisect_wishes_for(const struct bisect *b, const struct bisect_commit *c)
{
    for (size_t i = 0; i < b->wishes.count; i++)
        if (b->wishes.items[i].commit == c)
            return true;
    return false;
}

/* Returns a bench that nothing needs, or NULL. */
static struct bench *
bisect_find_spare_bench(struct bisect *b)
{
    struct bench *all = b->benches.all,
                 *spare = benches_find(&b->benches, NULL);

    for (struct bench *one = all; !spare && one < all + BENCH_COUNT; one++)
        if (one->running == 0 && !bisect_wishes_for(b, one->commit))
            spare = one;
    return spare;
}

/* Returns the bench whose build is under way, or NULL. */
static struct bench *
bisect_find_build(struct bisect *b)
{
    for (size_t i = 0; i < BENCH_COUNT; i++)
        if (bench_is_building(&b->benches.all[i]))
            return &b->benches.all[i];
    return NULL;
}

/* Returns the first wish that has no bench, or NULL. */
static struct bisect_commit *
bisect_find_unbuilt(struct bisect *b)
{
    for (size_t i = 0; i < b->wishes.count; i++)
        if (benches_find(&b->benches, b->wishes.items[i].commit) == NULL)
            return b->wishes.items[i].commit;
    return NULL;
}

/* One commit is built at a time, since a build may take all CPUs, or write
 * outside its worktree. */
static int
bisect_tend_builds(struct bisect *b, struct error *err)
{
    struct bench *bench = bisect_find_build(b);
    struct bisect_commit *c = bench == NULL ? NULL : bench->commit;

    if (bench != NULL && bench_poll(bench)) {
        if (c->skipped != NULL) {
            strings_add(&b->state.tried, c->name);
            bisect_print_progress(b, c, NULL);
            bisect_plan(b);
        }
    } else if (bench != NULL) {
        if (bisect_wishes_for(b, c) &&
            benches_find(&b->benches, b->step.next) != NULL)
            return 0;
        if (bench_cancel(&b->benches, bench, err) < 0)
            return -1;
    }
    c = bisect_find_unbuilt(b);
    bench = c == NULL ? NULL : bisect_find_spare_bench(b);
    b->build_began_ns = pool_now_ns(&b->pool);
    return bench == NULL ? 0 : bench_begin(&b->benches, bench, c, err);
}

/* A build takes no time on a simulated clock. */
static void
bisect_tick(void *ctx)
{
    struct bisect *b = ctx;
    int64_t now_ns = pool_now_ns(&b->pool);
    struct error err = {0};

    while (!bisect_must_stop(b)) {
        if (bisect_tend_builds(b, &err) < 0) {
            pool_fail(&b->pool, &err);
            break;
        }
        if (bisect_find_build(b) == NULL)
            return;
        if (pool_busy(&b->pool) == 0 && activity_is_due())
            activity_log("building a commit", now_ns - b->build_began_ns);
        clock_sleep_ns(clock_monotonic(), BISECT_POLL_NS);
        if (pool_now_ns(&b->pool) != now_ns)
            return;
    }
    pool_stop(&b->pool);
}

/* ---- runs ---- */

/* Returns the bench for the next run, or NULL. Lanes that no wish needs add to
 * the evidence on the first one. */
static struct bench *
bisect_choose_bench(struct bisect *b)
{
    struct bench *first = NULL;
    unsigned kept = pool_busy(&b->pool);

    for (size_t i = 0; i < b->wishes.count; i++) {
        const struct bisect_wish *wish = &b->wishes.items[i];
        struct bench *bench = benches_find(&b->benches, wish->commit);
        unsigned begun = wish->commit->failed + wish->commit->passed +
                         (bench == NULL ? 0 : bench->running);

        if (kept >= b->pool.allowed)
            return NULL;
        if (bench == NULL || bench_is_building(bench))
            kept += wish->goal - MIN(begun, wish->goal);
        else if (begun < wish->goal)
            return bench;
        else if (i == 0)
            first = bench;
    }
    return kept < b->pool.allowed ? first : NULL;
}

static bool
bisect_start(void *ctx)
{
    struct bisect *b = ctx;
    struct bench *bench = bisect_choose_bench(b);
    json_auto_t *options = strings_to_json(&b->state.options);
    struct job job = b->job;
    struct error err = {0};

    if (bench == NULL)
        return false;
    if (strings_add(&b->state.tried, bench->commit->name) &&
        bisect_save(b, &err) < 0) {
        pool_fail(&b->pool, &err);
        return false;
    }
    job.row = 1;
    while (!string_is(b->state.tried.items[job.row - 1], bench->commit->name))
        job.row++;
    job.scenario = bench->scenario;
    job.options = options;
    job.seed = arena_printf(&b->arena, "%" PRIu64, default_seed("bisect"));
    job.ctx = bench;
    bench->running++;
    return pool_start(&b->pool, &job) != NULL;
}

/* Returns whether the bisection's own haste may have spoilt the run. It then
 * takes more care. */
static bool
bisect_slow_down(struct bisect *b, const struct lane *l)
{
    if (ledger_trial_violates(l->trial) && b->job.end_on_violation) {
        b->job.end_on_violation = false;
        return true;
    }
    if (!l->trial->starved)
        return false;
    if (l->started_ns < b->halved_ns)
        return true;
    if (b->options->lanes != LANES_AUTO || b->pool.lanes_wanted == 1)
        return false;
    b->pool.lanes_wanted /= 2;
    b->halved_ns = pool_now_ns(&b->pool);
    return true;
}

static void
bisect_finished(void *ctx, const struct lane *l,
                const struct manifest *manifest)
{
    struct bisect *b = ctx;
    struct bench *bench = l->ctx;
    struct bisect_commit *c = bench->commit;
    const struct bisect_wish *first = &b->wishes.items[0];
    const char *remark = NULL;
    bool failed = false;

    bench->running--;
    if (bisect_count(b, l->trial)) {
        failed = bisect_shows_bug(b, l->trial);
        if (manifest != NULL && (!failed || c->failed > 1) &&
            b->pool.failure.kind == ERROR_NONE)
            dir_remove(l->bundle, &(struct error){0});
    } else if (l->trial->state == LEDGER_FINISHED) {
        remark = arena_printf(&b->arena, "this run does not count: %s",
                              bisect_find_flaw(b, l->trial));
        counts_add(&b->uncounted, c->name, !bisect_slow_down(b, l));
        if (fix_is_untestable(c->failed + c->passed,
                              (unsigned)counts_get(&b->uncounted, c->name)))
            string_set(&c->skipped, bisect_find_flaw(b, l->trial));
    }
    bisect_print_progress(b, c, c->skipped == NULL ? remark : NULL);
    if (failed || c->skipped != NULL || b->wishes.count == 0 ||
        first->commit->failed + first->commit->passed >= first->goal ||
        bisect_decide(&b->history).answer != BISECT_OPEN)
        bisect_plan(b);
}

/* ---- the whole ---- */

static int
bisect_search(struct bisect *b, struct error *err)
{
    static const struct pool_ops ops = {.start = bisect_start,
                                        .finished = bisect_finished,
                                        .tick = bisect_tick};
    const struct bisect_commit *bad = b->history.commits.items[0];

    if (!b->options->quiet)
        fprintf(stderr, "bisect  %s, from " BISECT_ID " of %s\n",
                json_get_text(b->state.scenario, "id"), bad->name,
                b->state.checkout);
    bisect_plan(b);
    while (b->wishes.count > 0 && !bisect_must_stop(b))
        pool_run(&b->pool, &ops, b);
    b->step = bisect_decide(&b->history);
    if (b->pool.failure.kind != ERROR_NONE) {
        *err = b->pool.failure;
        return -1;
    }
    if (b->step.oldest_bad == NULL && bad->skipped != NULL)
        return error_set(
            err, ERROR_ENVIRONMENT,
            "the bad commit cannot be tested: %.320s. A worktree "
            "has only committed files, and what the key 'build' of "
            "system.yaml makes",
            bad->skipped);
    return 0;
}

/* All commits since the oldest bad one have the bug, whatever their runs show.
 * That commit was chosen for its first failure, which so does not count. */
static void
bisect_record_sample(const struct bisect *b)
{
    const struct bisect_commit *oldest = b->step.oldest_bad;
    CLEANUP(sample_release)
    struct sample s = {.kind = SAMPLE_BISECT,
                       .dir = b->pool.dir,
                       .output = b->options->output,
                       .commit = b->state.bad};
    unsigned failures = 0;
    bool skipped = false;

    if (oldest == NULL || b->state.plan != NULL || b->state.options.count > 0)
        return;
    for (size_t i = 0; i < b->pool.ledger.count; i++) {
        const struct ledger_trial *t = b->pool.ledger.trials[i];
        const struct bisect_commit *c = bisect_commit_of(b, t);

        if (c == NULL || !bisect_contains(c, oldest))
            continue;
        if (c == oldest && !skipped && bisect_shows_bug(b, t)) {
            skipped = true;
            continue;
        }
        failures += bisect_shows_bug(b, t);
        LIST_ADD(s.trials, t);
    }
    /* Passes alone would count as those of a fix. */
    if (failures > 0)
        s.scenario =
            scenario_from_json(NULL, b->state.scenario, &(struct error){0});
    sample_record(&s, b->options->as_json);
}

static int
bisect_finish(struct bisect *b, enum run_status *ret, struct error *err)
{
    enum bisect_answer answer = b->step.answer;
    struct bisect_report report = {&b->state,
                                   &b->history,
                                   b->step,
                                   b->pool.dir,
                                   .runs = b->pool.ledger.count,
                                   .flaws = &b->flaws};

    for (size_t i = 0; i < b->pool.ledger.count; i++) {
        const struct ledger_trial *t = b->pool.ledger.trials[i];

        if (bisect_commit_of(b, t) == b->step.oldest_bad &&
            bisect_shows_bug(b, t) && path_exists(t->bundle ?: ""))
            report.bundle = t->bundle;
    }
    /* Another build command or a deeper clone may improve the other answers. */
    if (answer == BISECT_FOUND || answer == BISECT_NO_FAILURE)
        b->state.state = BISECT_FINISHED;
    if (bisect_save(b, err) < 0)
        return -1;
    bisect_record_sample(b);
    (b->options->as_json ? bisect_print_json : bisect_print_text)(&report);
    *ret = answer == BISECT_FOUND  ? STATUS_PASSED
           : answer == BISECT_OPEN ? STATUS_INSUFFICIENT
                                   : STATUS_UNKNOWN;
    return 0;
}

int
bisect_run(const struct bisect_options *options, enum run_status *ret,
           struct error *err)
{
    struct bisect b = {.options = options};
    int result = -1;

    pool_init(&b.pool, options->runner);
    b.pool.budget_ns = options->budget_ns;
    if (bisect_open(&b, err) == 0 && bisect_search(&b, err) == 0)
        result = bisect_finish(&b, ret, err);
    benches_close(&b.benches);
    counts_release(&b.uncounted);
    counts_release(&b.flaws);
    strings_release(&b.signatures);
    failure_rate_release(&b.rate);
    bisect_history_release(&b.history);
    bisect_state_release(&b.state);
    arena_release(&b.arena);
    pool_release(&b.pool);
    return result;
}

unsigned
bisect_recover(const char *output)
{
    CLEANUP(globfree) glob_t found;
    unsigned count = 0;

    dir_glob(output, BISECT_KIND "/*", &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        CLEANUP(bisect_state_release) struct bisect_state s = {0};
        struct error ignored = {0}; /* it is alive, or was never begun */
        CLEANUP_CLOSE int lock = work_dir_lock(found.gl_pathv[i], &ignored);

        if (lock >= 0 &&
            bisect_state_load(&s, found.gl_pathv[i], &ignored) == 0)
            count += benches_remove_old(&s);
    }
    return count;
}
