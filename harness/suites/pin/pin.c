/* SPDX-License-Identifier: Apache-2.0 */
/* The search: idle lanes get the next seed. */
#include "config.h"

#include <inttypes.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "artifacts/bundle.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/signals.h"
#include "base/text/quote.h"
#include "base/text/terminal.h"
#include "harness/scenario/scenario.h"
#include "harness/suites/jobs/pool.h"
#include "harness/suites/pin/goals.h"
#include "harness/suites/pin/pin.h"
#include "harness/suites/pin/scratch.h"
#include "harness/suites/shrink/report.h"

/* If so many first tries are 'infra', the guest lacks something. */
#define PIN_BROKEN_MAX 3
#define PIN_LANE_MEMORY_BYTES (INT64_C(2) << 30)
#define PIN_SIGNATURES_SHOWN 3
#define PIN_PROGRESS_NS (30 * NS_PER_S) /* between two lines in a log */
/* A shrink gets this part of a goal's time, within these limits. */
#define PIN_SHRINK_SHARE 4
#define PIN_SHRINK_MIN_NS (30 * NS_PER_S)
#define PIN_SHRINK_MAX_NS (300 * NS_PER_S)
/* A guest skips idle time, and clients without a rate limit leave it none. So
 * only one of so many tries keeps that load. */
#define PIN_UNLIMITED_TURN 8
#define PIN_LIMITED_RATE "100"
#define PIN_TEXT_BYTES_MAX (1u << 20)

/* The tries for one goal. */
struct pin {
    const struct pin_options *options;
    const struct pin_goal *goal;
    struct pool pool;
    uint64_t first_seed;
    bool limits_rate;
    unsigned try_count, infra_count; /* of those that have ended */
    const char *bundle, *signature;  /* NULL until it is pinned */
    json_t *others;    /* the bundle of each other violation, by signature */
    bool live;         /* a terminal shows a line of progress */
    int64_t logged_ns; /* when a log last got that line */
    struct arena arena;
};

static void
pin_release(struct pin *p)
{
    pool_release(&p->pool);
    json_decref(p->others);
    arena_release(&p->arena);
}

/* ---- what it prints ---- */

static const char *
pin_list(const json_t *signatures, struct arena *a)
{
    size_t count = json_array_size(signatures);
    const char *text = "";

    for (size_t i = 0; i < MIN(count, PIN_SIGNATURES_SHOWN); i++)
        text = arena_printf(a, "%s%s%s", text, i == 0 ? "" : ", ",
                            json_string_value(json_array_get(signatures, i)));
    return count <= PIN_SIGNATURES_SHOWN
               ? text
               : arena_printf(a, "%s and %zu more", text,
                              count - PIN_SIGNATURES_SHOWN);
}

static void
pin_clear_line(const struct pin *p)
{
    if (p->live)
        terminal_control("\r\033[K");
}

static void
pin_draw_line(const struct pin *p)
{
    const struct lane *l = pool_oldest_lane(&p->pool);
    CLEANUP_FREE char *last = l == NULL ? NULL : lane_last_message(l);
    CLEANUP_FREE char *line = xasprintf(
        "pin: %u tries done, %u running, %" PRId64 " s left  %s", p->try_count,
        pool_busy(&p->pool), pool_left_ns(&p->pool) / NS_PER_S, last ?: "");

    if (!p->live)
        terminal_printf(stderr, strlen("pin: "), "%s\n", line);
    else
        fprintf(stderr, "%.*s", (int)terminal_columns(STDERR_FILENO) - 1, line);
}

static void
pin_print_try(const struct pin *p, const struct ledger_trial *t)
{
    const char *text = ledger_trial_violates(t) ? t->findings[0].signature
                       : t->reason_count > 0    ? t->reasons[0].text
                                                : "";

    pin_clear_line(p);
    if (!p->options->quiet)
        fprintf(stderr, "pin: seed %s: %s%s%s\n", t->seed,
                run_status_name(t->status), text[0] == '\0' ? "" : ": ", text);
}

static uint64_t
pin_first_open_seed(const struct pin *p)
{
    const struct ledger *l = &p->pool.ledger;
    size_t i = 0;

    while (i < l->count && l->trials[i]->state == LEDGER_FINISHED)
        i++;
    return p->first_seed + i;
}

static void
pin_print_text(struct pin *p)
{
    CLEANUP(buf_release) struct buf quoted = {.max = PIN_TEXT_BYTES_MAX};
    const char *signature;
    json_t *other;

    if (p->bundle != NULL) {
        const char *bundle = scratch_relative(p->bundle, ".", &p->arena);

        text_shell_word(&quoted, bundle);
        printf("pinned  %s, in try %u\nbundle  %s\nnext    ordeal replay %s\n",
               p->signature, p->try_count, bundle, buf_text(&quoted));
    } else {
        printf("not pinned: %s did not come back in %u finished %s\n",
               pin_list(p->goal->signatures, &p->arena), p->try_count,
               p->try_count == 1 ? "try" : "tries");
        printf("next    a longer --time, with --seed %" PRIu64
               " for seeds not tried yet; or a longer 'ordeal shrink'\n",
               pin_first_open_seed(p));
    }
    json_object_foreach (p->others, signature, other)
        printf("also    %s: %s\n", signature,
               scratch_relative(json_string_value(other), ".", &p->arena));
}

static void
pin_print_json(const struct pin *p)
{
    json_auto_t *json =
        json_pack("{s:s, s:s?, s:s?, s:i, s:O}", "scenario", p->goal->scenario,
                  "pinned", p->bundle, "signature", p->signature, "tries",
                  (int)p->try_count, "others", p->others);

    json_dumpf(json, stdout, JSON_ENSURE_ASCII);
    putchar('\n');
}

/* ---- the search ---- */

static bool
pin_start(void *ctx)
{
    struct pin *p = ctx;
    CLEANUP_FREE char *seed =
        xasprintf("%" PRIu64, p->first_seed + p->pool.ledger.count);
    json_auto_t *limit =
        p->limits_rate && p->pool.ledger.count % PIN_UNLIMITED_TURN != 1
            ? json_pack("[s, s]", "--rate", PIN_LIMITED_RATE)
            : NULL;
    const struct job job = {.purpose = PURPOSE_REPEAT,
                            .scenario = p->goal->scenario,
                            .output = p->pool.dir,
                            .seed = seed,
                            .plan = p->goal->plan,
                            .bug = p->goal->bug,
                            .options = limit ?: p->goal->options,
                            .target.provider = REPORT_DETERMINISTIC,
                            .tied = true};

    return pool_start(&p->pool, &job) != NULL;
}

static bool
pin_is_new_other(const struct pin *p, const struct ledger_finding *f)
{
    return !f->excused && !json_array_has(p->goal->signatures, f->signature) &&
           json_object_get(p->others, f->signature) == NULL;
}

/* Keeps the try's bundle if it is the first with a signature, else removes it.
 */
static int
pin_place_bundle(struct pin *p, const struct ledger_trial *t, struct error *err)
{
    const char *output = p->options->output, *kept = NULL;
    json_t *wanted;
    size_t i;

    json_array_foreach (p->goal->signatures, i, wanted) {
        if (p->bundle != NULL ||
            !ledger_trial_shows(t, json_string_value(wanted)))
            continue;
        p->signature = json_string_value(wanted);
        p->bundle =
            scratch_keep(t->bundle, p->goal->home, output, &p->arena, err);
        return p->bundle == NULL ? -1
                                 : scratch_link_latest(p->bundle, output, err);
    }
    for (i = 0; i < t->finding_count; i++) {
        if (!pin_is_new_other(p, &t->findings[i]))
            continue;
        if (kept == NULL && (kept = scratch_keep(t->bundle, NULL, output,
                                                 &p->arena, err)) == NULL)
            return -1;
        json_object_set_new(p->others, t->findings[i].signature,
                            json_string(kept));
    }
    return dir_remove(t->bundle, err);
}

static int
pin_count_try(struct pin *p, const struct ledger_trial *t, struct error *err)
{
    const char *kept;

    p->try_count++;
    p->infra_count += t->status == STATUS_INFRA;
    pin_print_try(p, t);
    if (p->try_count != PIN_BROKEN_MAX || p->infra_count != PIN_BROKEN_MAX)
        return pin_place_bundle(p, t, err);
    kept = scratch_keep(t->bundle, NULL, p->options->output, &p->arena, err);
    if (kept == NULL)
        return -1;
    return error_set(err, ERROR_ENVIRONMENT,
                     "the scenario does not run in the guest: %.200s; the "
                     "bundle is %s, and docs/HUNT.md explains 'uses'",
                     t->reasons[0].text, kept);
}

static void
pin_finished(void *ctx, const struct lane *l, const struct manifest *manifest)
{
    const struct ledger_trial *t = l->trial;
    bool refused =
        WIFEXITED(l->wait_status) && WEXITSTATUS(l->wait_status) == EXIT_USAGE;
    struct error err = {0};
    struct pin *p = ctx;

    if (t->state != LEDGER_FINISHED && !ledger_trial_violates(t))
        return;
    if (manifest == NULL)
        error_set(&err, refused ? ERROR_CONFIG : ERROR_ENVIRONMENT,
                  "seed %s cannot run: %s", t->seed, t->reasons[0].text);
    if (manifest == NULL || pin_count_try(p, t, &err) < 0)
        pool_fail(&p->pool, &err);
}

/* A guest takes long to end in order, and leaves nothing if it is killed. */
static void
pin_tick(void *ctx)
{
    struct pin *p = ctx;
    struct pool *pool = &p->pool;

    pool->stopping |= p->bundle != NULL || pool_left_ns(pool) == 0;
    if (pool->stopping)
        pool_interrupt(pool, SIGKILL);
    pin_clear_line(p);
    if (p->live || (!p->options->quiet &&
                    pool_spent_ns(pool) - p->logged_ns >= PIN_PROGRESS_NS)) {
        p->logged_ns = pool_spent_ns(pool);
        pin_draw_line(p);
    }
}

/* A guest keeps one CPU busy. */
static unsigned
pin_lane_count(const struct pin_options *o)
{
    struct host_meter meter;
    struct host_load load;
    int64_t count;

    if (o->lanes != LANES_AUTO || o->runner->lane_count > 0)
        return o->lanes;
    host_meter_init(&meter, o->output, "");
    load = host_meter_read(&meter);
    count = MIN((int64_t)load.cpus,
                load.memory_total_bytes / PIN_LANE_MEMORY_BYTES);
    return (unsigned)MAX(MIN(count, LANES_MAX), 1);
}

/* A bundle's own plan or steps are tried with its own options. */
static bool
pin_limits_rate(const struct pin_goal *goal)
{
    CLEANUP(scenario_free_p) struct scenario *s = NULL;

    if (goal->plan == NULL)
        s = scenario_load_for(goal->scenario, NULL, &(struct error){0});
    return s != NULL && s->steps == NULL && s->rate <= 0;
}

static int
pin_search(const struct pin_options *o, const struct pin_goal *goal,
           int64_t budget_ns, bool *ret_pinned, struct error *err)
{
    static const struct pool_ops ops = {
        .start = pin_start, .finished = pin_finished, .tick = pin_tick};
    CLEANUP(pin_release)
    struct pin p = {.options = o,
                    .goal = goal,
                    .first_seed = o->seed == NULL ? goal->seed : *o->seed,
                    .limits_rate = pin_limits_rate(goal),
                    .others = json_object(),
                    .live = !o->quiet && isatty(STDERR_FILENO) &&
                            strcmp(getenv("TERM") ?: "", "dumb") != 0};

    pool_init(&p.pool, o->runner);
    if (pool_open(&p.pool, scratch_prepare(o->output, &p.arena), err) < 0)
        return -1;
    if (!o->quiet)
        fprintf(stderr, "pin: trying seeds on %s for %s\n",
                scratch_relative(goal->scenario, ".", &p.arena),
                pin_list(goal->signatures, &p.arena));
    p.pool.budget_ns = budget_ns;
    p.pool.lanes_wanted = pin_lane_count(o);
    pool_run(&p.pool, &ops, &p);
    pin_clear_line(&p);
    scratch_remove(p.pool.dir, o->output);
    if (p.pool.failure.kind != ERROR_NONE)
        return error_set(err, p.pool.failure.kind, "%s", p.pool.failure.text);
    if (signals_came() && p.bundle == NULL)
        return error_set(err, ERROR_TRANSIENT, "interrupted");
    if (o->as_json)
        pin_print_json(&p);
    else if (!o->silent)
        pin_print_text(&p);
    fflush(stdout);
    *ret_pinned = p.bundle != NULL;
    return 0;
}

static void
pin_narrow_goal(struct pin_goal *goal, const char *signature, struct arena *a)
{
    if (!json_array_has(goal->signatures, signature))
        log_warning("pin",
                    "the finding has no such signature, only %s; continuing",
                    pin_list(goal->signatures, a));
    json_array_clear(goal->signatures);
    json_array_append_new(goal->signatures, json_string_nocheck(signature));
}

/* If the shrink finds nothing, the goal keeps its scenario. A given seed refers
 * to that scenario too. */
static void
pin_shrink(const struct pin_options *o, struct pin_goal *goal,
           int64_t budget_ns, struct arena *a)
{
    CLEANUP_FREE char *scenario = NULL;
    const struct shrink_options options = {
        .runner = o->runner,
        .bundle = goal->unshrunk,
        .output = o->output,
        .signature = o->signature ?: goal->lead,
        .target.provider = TARGET_LOCAL,
        .budget_ns = MIN(budget_ns / PIN_SHRINK_SHARE, PIN_SHRINK_MAX_NS),
        .lanes = o->lanes,
        .quiet = o->quiet,
        .ret_scenario = &scenario};
    enum run_status status;
    struct error err = {0};

    if (goal->unshrunk == NULL || o->no_shrink || o->seed != NULL ||
        options.budget_ns < PIN_SHRINK_MIN_NS)
        return;
    if (!o->quiet)
        fprintf(stderr,
                "pin: shrinking on the host first, for up to %" PRId64 " s\n",
                options.budget_ns / NS_PER_S);
    if (shrink_run(&options, &status, &err) < 0)
        log_warning("pin", "shrink: %s, continuing", err.text);
    if (scenario == NULL)
        return;
    goal->scenario = arena_strdup(a, scenario);
    goal->plan = NULL;
    json_array_clear(goal->options);
}

int
pin_run(const struct pin_options *o, enum run_status *ret, struct error *err)
{
    CLEANUP(pin_goals_release) struct pin_goals goals = {0};
    int64_t deadline_ns = clock_now_ns(o->runner->clock) + o->budget_ns;
    bool all_pinned = true;

    if (pin_goals_load(&goals, o->path, o->output, err) < 0)
        return -1;
    for (size_t i = 0; i < goals.count; i++) {
        struct pin_goal *goal = &goals.items[i];
        CLEANUP(manifest_release)
        struct manifest earlier = manifest_load(goal->home);
        int64_t left_ns = deadline_ns - clock_now_ns(o->runner->clock);
        bool pinned = earlier.found;

        if (pinned && !o->quiet)
            fprintf(stderr, "pin: %s is pinned already\n",
                    scratch_relative(goal->home, ".", &goals.arena));
        if (pinned && scratch_link_latest(goal->home, o->output, err) < 0)
            return -1;
        if (pinned)
            continue;
        if (o->signature != NULL)
            pin_narrow_goal(goal, o->signature, &goals.arena);
        pin_shrink(o, goal, left_ns / (int64_t)(goals.count - i), &goals.arena);
        left_ns = deadline_ns - clock_now_ns(o->runner->clock);
        if (pin_search(o, goal, left_ns / (int64_t)(goals.count - i), &pinned,
                       err) < 0)
            return -1;
        all_pinned &= pinned;
    }
    *ret = all_pinned ? STATUS_PASSED : STATUS_INSUFFICIENT;
    return 0;
}
