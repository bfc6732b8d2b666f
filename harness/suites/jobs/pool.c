/* SPDX-License-Identifier: Apache-2.0 */
/* Starting jobs, and the loop. settle.c records the trials that have ended. */
#include "config.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "artifacts/phases.h"
#include "base/activity.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "base/signals.h"
#include "base/text/redact.h"
#include "devices/tracer/record.h"
#include "harness/run/order.h"
#include "harness/suites/jobs/settle.h"
#include "harness/suites/jobs/work-dir.h"
#include "harness/suites/ledger/shares.h"
#include "nodes/provider.h"
#include "systems/knobs.h"

#define POOL_ID_SIZE 17
/* Then a new process takes over: each can open libvirt's driver only about
 * twenty times. */
#define POOL_MACHINE_TRIALS 16
/* A job that waits is busy for so long, while its nodes start. */
#define POOL_START_NS (3 * NS_PER_S)

#define POOL_EACH_LANE(p, l)                                                   \
    for (auto l = &(p)->lanes[0]; l < (p)->lanes + LANES_MAX; l++)

void
pool_init(struct pool *p, struct runner *runner)
{
    *p = (struct pool){.runner = runner,
                       .lock_fd = -1,
                       .lanes_wanted = 1,
                       .zero_ns = clock_now_ns(runner->clock)};
    signals_catch();
}

int
pool_open(struct pool *p, const char *dir, struct error *err)
{
    p->dir = xstrdup(dir);
    redact_keep(dir);
    if (dir_make(dir, 0755, err) < 0 ||
        (p->lock_fd = work_dir_lock(dir, err)) < 0)
        return -1;
    return ledger_open(&p->ledger, dir, err);
}

void
pool_release(struct pool *p)
{
    map_release(&p->governor.foreign.ticks);
    ledger_release(&p->ledger);
    cleanup_close_p(&p->lock_fd);
    free(p->dir);
}

int64_t
pool_now_ns(const struct pool *p)
{
    return clock_now_ns(p->runner->clock);
}

int64_t
pool_spent_ns(const struct pool *p)
{
    return pool_now_ns(p) - p->zero_ns;
}

int64_t
pool_left_ns(const struct pool *p)
{
    int64_t ns = p->budget_ns - pool_spent_ns(p);

    return ns > 0 ? ns : 0;
}

unsigned
pool_busy(const struct pool *p)
{
    unsigned count = 0;

    POOL_EACH_LANE (p, l)
        count += l->weight;
    return count;
}

unsigned
pool_count_waiting(const struct pool *p)
{
    unsigned count = 0;

    POOL_EACH_LANE (p, l)
        count += l->trial != NULL && l->waits;
    return count;
}

/* Returns the lanes that count against those that are allowed. */
static unsigned
pool_working(const struct pool *p)
{
    unsigned count = pool_busy(p);

    POOL_EACH_LANE (p, l)
        count -= l->trial != NULL && l->waits &&
                 pool_now_ns(p) - l->started_ns >= POOL_START_NS;
    return count;
}

json_t *
pool_processes(const struct pool *p)
{
    json_t *all = json_array();

    POOL_EACH_LANE (p, l) {
        if (l->pid != 0)
            json_array_append_new(
                all, json_pack("{s:I, s:I}", "pid", (json_int_t)l->pid,
                               "start_ticks", (json_int_t)l->start_ticks));
    }
    return all;
}

void
pool_fail(struct pool *p, const struct error *err)
{
    if (p->failure.kind == ERROR_NONE)
        p->failure = *err;
}

void
pool_signal(struct pool *p, const struct lane *l, int signo)
{
    p->runner->signal(p->runner,
                      (struct runner_process){l->pid, l->start_ticks}, signo);
}

void
pool_interrupt(struct pool *p, int signo)
{
    POOL_EACH_LANE (p, l) {
        if (l->pid == 0 || l->weight == 0)
            continue;
        pool_signal(p, l, signo);
        l->signalled = true;
    }
}

/* It is busy until its nodes are gone, so that no others start beside them. */
void
pool_retire(struct pool *p, const struct lane *l)
{
    struct lane *own = &p->lanes[l - p->lanes];

    if (own->trials_left == 0)
        return;
    lane_send(own, NULL, true);
    own->trials_left = 0;
    own->weight = 1;
}

static bool
pool_lane_is_idle(const struct lane *l)
{
    return l->trials_left > 0 && l->trial == NULL;
}

bool
pool_retire_idle(struct pool *p)
{
    bool any = false;

    POOL_EACH_LANE (p, l) {
        any |= pool_lane_is_idle(l);
        if (l->trial == NULL)
            pool_retire(p, l);
    }
    return any;
}

void
pool_stop(struct pool *p)
{
    if (!p->stopping)
        pool_interrupt(p, SIGTERM);
    p->stopping = true;
}

/* ---- starting ---- */

/* Returns the record in the ledger, which is on disk unless the pool failed. */
static const struct ledger_trial *
pool_append(struct pool *p, struct ledger_trial t, const json_t *definition)
{
    struct error err = {0};
    char id[POOL_ID_SIZE];

    snprintf(id, sizeof(id), "%016" PRIx64,
             rng_fresh_seed() << 16 ^ rng_fresh_seed());
    t.id = t.id == NULL ? id : t.id;
    if (ledger_append(&p->ledger, &t, definition, &err) < 0)
        pool_fail(p, &err);
    return ledger_find(&p->ledger, t.id);
}

void
pool_record(struct pool *p, const struct ledger_trial *t)
{
    pool_append(p, *t, NULL);
}

/* Returns the record of the job's own row. */
static const struct ledger_trial *
pool_append_start(struct pool *p, const struct job *job, struct ledger_trial t)
{
    const struct ledger_trial *own = NULL;

    for (size_t i = 0; i < job->share_count; i++) {
        const struct job_share *share = &job->shares[i];
        const struct ledger_trial *added;

        t.row = share->row;
        t.scenario = share->scenario;
        t.share = t.workload = share->workload;
        added = pool_append(p, t, own == NULL ? job->definition : NULL);
        own = own ?: added;
    }
    return own ?: pool_append(p, t, job->definition);
}

unsigned
pool_further_trials(const struct provider_ops *provider)
{
    return provider != NULL && (provider->traits & NODE_MACHINE) != 0 &&
                   provider->host_count == NULL
               ? POOL_MACHINE_TRIALS - 1
               : 0;
}

unsigned
pool_further_rows(const struct provider_ops *provider)
{
    return provider != NULL && provider->host_count == NULL
               ? POOL_MACHINE_TRIALS - 1
               : 0;
}

/* Returns a process that waits for a trial, if that is wanted; else a free
 * lane.
 */
static struct lane *
pool_find_lane(struct pool *p, bool reuse)
{
    struct lane *empty = NULL;

    POOL_EACH_LANE (p, l) {
        if (reuse && pool_lane_is_idle(l))
            return l;
        empty = empty == NULL && l->pid == 0 ? l : empty;
    }
    return empty;
}

json_t *
job_repeat(struct job *job, const struct ledger_trial *doubt)
{
    json_t *scenario = json_loads(doubt->doubt, 0, NULL);

    job->definition = scenario;
    job->repeats = doubt->id;
    job->source = doubt->source;
    job->seed = doubt->seed;
    duration_parse(json_get_text(scenario, "window"), &job->window_ns);
    return scenario;
}

void
job_add_options(const struct job *job, json_t *words)
{
    CLEANUP_FREE char *window =
        xasprintf("%" PRId64 "ms", (int64_t)(job->window_ns / NS_PER_MS));
    CLEANUP_FREE char *nodes = xasprintf("%" PRIu64, job->target.node_count);

    lane_add_option(words, "seed", job->seed);
    lane_add_option(words, "window", job->window_ns > 0 ? window : NULL);
    lane_add_option(words, "plan", job->plan);
    lane_add_option(words, "clients", job->clients);
    lane_add_option(words, "output", job->output);
    lane_add_option(words, "uri", job->target.uri);
    lane_add_option(words, "system", job->target.system);
    lane_add_option(words, "provider", job->target.provider);
    lane_add_option(words, "nodes", job->target.node_count > 0 ? nodes : NULL);
    lane_add_option(words, "bug", job->bug);
    knobs_append_words(job->target.knobs, words);
    json_array_extend(words, (json_t *)job->options);
    if (job->record_disks)
        json_array_append_new(words, json_string("--record-disks"));
    if (job->stop)
        json_array_append_new(words, json_string("--stop-on-violation"));
    if (job->end_on_violation)
        json_array_append_new(words, json_string("--end-on-violation"));
}

static json_t *
pool_words(const struct pool *p, const struct job *job)
{
    CLEANUP_FREE char *record =
        job->measures ? xasprintf("%s/" FUNCTION_RECORD, p->dir) : NULL;
    json_t *words =
        job->purpose == PURPOSE_STATES
            ? json_pack("[s, s]", "crash-states", "-")
            : json_pack("[s, s, s, s]", "run", "-", "--quiet", "--verbose");

    lane_add_option(words, "format", "json");
    lane_add_option(words, "functions", record);
    job_add_options(job, words);
    return words;
}

/* Returns the job as an order, or NULL if it needs none or cannot be one. */
static char *
pool_order(const struct job *job, const char *stem, const char *scenario)
{
    if (job->further_trials == 0 || job->stem == NULL)
        return NULL;
    return run_order_line(
        &(struct run_order){.scenario = scenario,
                            .stem = stem,
                            .seed = job->seed,
                            .bug = job->bug,
                            .output = job->output,
                            .target = job->target,
                            .window_ns = job->window_ns,
                            .end_on_violation = job->end_on_violation});
}

/* Writes the scenario, and starts the process unless the lane has one. */
static int
pool_prepare(struct pool *p, struct lane *l, const struct job *job,
             const char *stem, const char *scenario, struct error *err)
{
    CLEANUP_FREE char *text =
        json_dumps(job->definition, JSON_INDENT(2) | JSON_REAL_PRECISION(15));

    if (text != NULL &&
        file_write_atomic(scenario, text, strlen(text), 0644, err) < 0)
        return -1;
    if (l->pid != 0)
        return job->stem == NULL ? 0 : lane_move(l, stem, err);
    if (job->body != NULL ? lane_fork(l, job->body, job->ctx, err) < 0
                          : lane_spawn(l, p->runner, pool_words(p, job), stem,
                                       job->tied, err) < 0)
        return -1;
    l->keep_files = job->stem != NULL;
    return 0;
}

struct lane *
pool_start(struct pool *p, const struct job *job)
{
    struct lane *l = pool_find_lane(p, job->further_trials > 0);
    bool is_new = l->pid == 0;
    CLEANUP_FREE char *name = job->stem != NULL
                                  ? xstrdup(job->stem)
                                  : xasprintf("lane-%td", l - p->lanes + 1);
    CLEANUP_FREE char *stem =
        xasprintf("%s/%s", p->dir == NULL ? "." : p->dir, name);
    CLEANUP_FREE char *scenario = job->scenario != NULL
                                      ? xstrdup(job->scenario)
                                      : xasprintf("%s.yaml", stem);
    CLEANUP_FREE char *output =
        job->output == NULL ? NULL : realpath(job->output, NULL);
    CLEANUP_FREE char *order = pool_order(job, stem, scenario);
    struct error err = {0};

    redact_keep(output == NULL ? "" : output);
    if (pool_prepare(p, l, job, stem, scenario, &err) < 0) {
        pool_fail(p, &err);
        return NULL;
    }
    l->trial = pool_append_start(
        p, job,
        (struct ledger_trial){.purpose = job->purpose,
                              .row = job->row,
                              .option = job->option,
                              .source = job->source,
                              .stored = job->stored,
                              .repeats = job->repeats,
                              .started_ns = clock_wall_ns(),
                              .scenario = json_get_string_or(
                                  job->definition, "id", job->scenario),
                              .seed = job->seed,
                              .window_ns = job->window_ns,
                              .pid = l->pid,
                              .start_ticks = (int64_t)l->start_ticks,
                              .stem = job->body == NULL ? name : NULL,
                              .offset = l->offset});
    l->started_ns = pool_now_ns(p);
    l->ctx = job->ctx;
    l->waits = job->waits;
    l->violated = false;
    l->weight = 1;
    if (!is_new)
        l->trials_left--;
    else if (job->stem == NULL || order != NULL)
        l->trials_left = job->further_trials;
    /* A trial that the ledger does not name must not run. */
    l->signalled = p->failure.kind != ERROR_NONE;
    lane_send(l, l->signalled ? NULL : order ?: scenario,
              l->signalled || l->trials_left == 0);
    return l;
}

struct lane *
pool_start_command(struct pool *p, json_t *words, const char *stem,
                   unsigned weight, void *ctx)
{
    struct lane *l = pool_find_lane(p, false);
    CLEANUP_FREE char *path = xasprintf("%s/%s", p->dir, stem);
    struct error err = {0};

    if (lane_spawn(l, p->runner, words, path, false, &err) < 0) {
        pool_fail(p, &err);
        return NULL;
    }
    l->weight = weight;
    l->is_command = true;
    l->started_ns = pool_now_ns(p);
    l->ctx = ctx;
    return l;
}

struct lane *
pool_start_saving(struct pool *p, const char *bundle, void *ctx)
{
    return pool_start_command(p,
                              json_pack("[s, s, o]", "crash-states", "--save",
                                        json_string_nocheck(bundle)),
                              "save", 1, ctx);
}

/* ---- the loop ---- */

/* 'ended': the process has, so it can be asked how. */
static void
pool_end_trial(struct pool *p, struct lane *l, bool ended,
               const struct pool_ops *ops, void *ctx)
{
    CLEANUP(manifest_release)
    struct manifest manifest =
        settle_trial(p, l->trial, l->bundle, l->signalled, ended ? l : NULL);

    for (size_t i = 0; l->trial->share != NULL && i < p->ledger.count; i++) {
        const struct ledger_trial *t = p->ledger.trials[i];

        if (t->state == LEDGER_STARTED && t != l->trial &&
            shares_have_same_run(t, l->trial)) {
            struct manifest same =
                settle_trial(p, t, l->bundle, l->signalled, ended ? l : NULL);

            manifest_release(&same);
        }
    }
    l->trial = ledger_find(&p->ledger, l->trial->id);
    /* Without its last record, the files lead the next process to the bundle.
     */
    l->keep_files |= p->failure.kind != ERROR_NONE;
    if (ops->finished != NULL)
        ops->finished(ctx, l, manifest.found ? &manifest : NULL);
    l->trial = NULL;
    free(TAKE(l->bundle));
    /* A process that takes no more trials is busy until its nodes are gone. */
    l->weight = l->trials_left == 0;
}

/* Returns the status.json of the lane's trial, or NULL. */
static json_t *
pool_load_status(const struct lane *l)
{
    CLEANUP_FREE char *path = l->trial == NULL || l->bundle == NULL
                                  ? NULL
                                  : xasprintf("%s/" BUNDLE_STATUS, l->bundle);

    return path == NULL ? NULL : json_load_file(path, 0, NULL);
}

static void
pool_watch(struct pool *p, struct lane *l)
{
    json_auto_t *status =
        p->sees_violation == NULL || l->violated ? NULL : pool_load_status(l);
    const char *signature = json_get_string(
        json_array_get(json_object_get(status, "findings"), 0), "signature");

    if (signature == NULL)
        return;
    l->violated = true;
    p->sees_violation(p->watcher, l, signature);
}

static void
pool_poll(struct pool *p, struct lane *l, const struct pool_ops *ops, void *ctx)
{
    bool ended = p->runner->reap(p->runner, l->pid, &l->wait_status);
    bool finished = false;
    json_t *line;

    while (l->trial != NULL &&
           (line = lane_next_line(l->output, &l->offset)) != NULL) {
        if (l->bundle == NULL && json_get_string(line, "bundle") != NULL)
            l->bundle = xstrdup(json_get_string(line, "bundle"));
        finished |= json_get_is(line, "event", "finished");
        json_decref(line);
    }
    if (l->trial != NULL && (finished || ended))
        pool_end_trial(p, l, ended && (!finished || l->bundle != NULL), ops,
                       ctx);
    pool_watch(p, l);
    if (ended && l->is_command && ops->exited != NULL)
        ops->exited(ctx, l);
    if (ended)
        lane_release(l);
}

/* Returns whether a trial waits for its system, and the host is too busy to
 * give it its time (harness/trial/patience.h). */
static bool
pool_must_rest(const struct pool *p)
{
    POOL_EACH_LANE (p, l) {
        json_auto_t *status = pool_load_status(l);

        if (json_get_bool(status, "needs_rest"))
            return true;
    }
    return false;
}

/* Returns whether any process is at work. */
static bool
pool_step(struct pool *p, const struct pool_ops *ops, void *ctx)
{
    bool alive = false, governed;

    /* Each further signal is passed on: it makes a run skip more. */
    if (signals_count() > p->signals_seen) {
        p->signals_seen = signals_count();
        p->stopping = true;
        pool_interrupt(p, SIGTERM);
    }
    POOL_EACH_LANE (p, l) {
        if (l->pid != 0)
            pool_poll(p, l, ops, ctx);
    }
    p->allowed =
        p->lanes_wanted == LANES_AUTO ? p->runner->lane_count : p->lanes_wanted;
    governed = p->allowed == LANES_AUTO;
    if (governed) {
        lanes_auto_tick(&p->governor, pool_working(p));
        p->allowed = p->governor.allowed;
    }
    if (ops->tick != NULL)
        ops->tick(ctx);
    while (!p->stopping && !signals_came() && p->failure.kind == ERROR_NONE &&
           pool_working(p) < p->allowed && pool_find_lane(p, false) != NULL &&
           (!governed || lanes_auto_admit(&p->governor, pool_working(p))) &&
           !pool_must_rest(p) && ops->start(ctx))
        continue;
    if (p->failure.kind != ERROR_NONE)
        pool_stop(p);
    if (!ops->keeps_idle || p->stopping)
        pool_retire_idle(p);
    POOL_EACH_LANE (p, l)
        alive |= l->pid != 0 && !pool_lane_is_idle(l);
    return alive;
}

const struct lane *
pool_oldest_lane(const struct pool *p)
{
    const struct lane *oldest = NULL;

    POOL_EACH_LANE (p, l) {
        if (l->stem != NULL && l->weight > 0 &&
            (oldest == NULL || l->started_ns < oldest->started_ns))
            oldest = l;
    }
    return oldest;
}

/* Returns the phase of its trial. While the nodes or the system start, its last
 * message says more: what they wait for. The caller frees. */
static char *
pool_describe_lane(const struct lane *l)
{
    CLEANUP_FREE char *phase = NULL;

    if (l->bundle != NULL)
        bundle_state(l->bundle, &phase);
    if (phase == NULL || string_is(phase, "provision") ||
        string_is(phase, "deploy"))
        return lane_last_message(l);
    return xstrdup(phase_label(phase));
}

static void
pool_log_lane(const struct pool *p, const struct lane *l)
{
    const char *scenario = l->trial == NULL ? NULL : l->trial->scenario;
    CLEANUP_FREE char *last = pool_describe_lane(l);
    CLEANUP_FREE char *text = xasprintf(
        "%s [%.200s]", basename(scenario ?: l->stem), last ?: "starting");

    activity_log(text, pool_now_ns(p) - l->started_ns);
}

void
pool_run(struct pool *p, const struct pool_ops *ops, void *ctx)
{
    while (pool_step(p, ops, ctx)) {
        const struct lane *l = activity_is_due() ? pool_oldest_lane(p) : NULL;

        if (l != NULL)
            pool_log_lane(p, l);
        clock_sleep_ns(p->runner->clock, p->runner->poll_ns);
    }
}

static bool
pool_start_nothing(void *ctx)
{
    (void)ctx;
    return false;
}

void
pool_drain(struct pool *p)
{
    pool_run(p, &(struct pool_ops){.start = pool_start_nothing}, NULL);
}
