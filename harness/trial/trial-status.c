/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps status.json fresh while the nodes are up: once a second each node is
 * asked who it is, and what clients got so far is counted.  Who watches a run
 * reads that file and asks nothing.
 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "base/file.h"
#include "base/log.h"
#include "base/process.h"
#include "deployment/digests.h"
#include "deployment/monitor.h"
#include "harness/trial/trial-internal.h"
#include "nemesis/fault/target.h"
#include "nemesis/node/fanout.h"

#define LIVE_INTERVAL_NS NS_PER_S
#define LIVE_ASK_NS (NS_PER_S / 2)
#define LIVE_DIGESTS_NS (4 * NS_PER_S)
#define LIVE_POLL_NS (25 * NS_PER_MS)

struct trial_status {
    struct trial *trial;
    pthread_t thread;
    _Atomic bool stopping;
    json_t *nodes[NODE_COUNT_MAX]; /* of one look */
    struct system_status statuses[NODE_COUNT_MAX];
    int64_t digests_due_ns; /* on the trial's clock */
};

/* Where in the plan it is: the numbers are those of plan.json. */
static void
trial_status_faults(struct trial *t, json_t *status)
{
    struct nemesis_summary summary;
    char current[NEMESIS_CURRENT_MAX];
    json_t *faults;

    if (t->nemesis == NULL)
        return;
    nemesis_summary(t->nemesis, &summary);
    nemesis_current(t->nemesis, current);
    faults = nemesis_summary_to_json(&summary);
    json_object_set_new(faults, "current", json_string(current));
    json_object_set_new(status, "faults", faults);
}

/* What clients got so far, and how long they go on. */
static void
trial_status_load(struct trial *t, json_t *status)
{
    int64_t left =
        t->progress.phase_deadline_ns - clock_now_ns(clock_monotonic());
    struct load_stats stats = {0};

    if (t->load == NULL)
        return;
    trial_count_attempts(t, stats.attempts);
    json_object_set_new(
        status, "attempts",
        json_pack("{s:I, s:I, s:I}", "ok", (json_int_t)stats.attempts[EVENT_OK],
                  "fail", (json_int_t)stats.attempts[EVENT_FAIL], "unknown",
                  (json_int_t)stats.attempts[EVENT_UNKNOWN]));
    if (strcmp(t->progress.phase, "load") == 0)
        json_object_set_new(status, "left_ns",
                            json_integer(left > 0 ? left : 0));
}

/* A session has no bundle before its first operation. */
static int
trial_store_status(struct trial *t, const json_t *status, struct error *err)
{
    CLEANUP_FREE char *path = NULL, *text = NULL;

    if (t->records.bundle != NULL)
        return bundle_set_status(t->records.bundle, status, err);
    path = xasprintf("%s/" BUNDLE_STATUS, t->deployment->runtime_dir);
    text = json_dumps(status, 0) ?: xstrdup("{}");
    return file_write_atomic(path, text, strlen(text), 0600, err);
}

void
trial_write_status(struct trial *t, const char *state)
{
    struct error err = {0};
    uint64_t ticks = 0;
    json_t *status;

    if (t->records.bundle == NULL && !t->progress.in_runtime_dir)
        return;
    process_start_ticks(getpid(), &ticks);
    pthread_mutex_lock(&t->progress.lock);
    status = json_pack(
        "{s:s, s:s, s:i, s:I, s:s, s:s, s:s, s:I, s:I, s:i, s:I, s:I}", "state",
        state, "phase", t->progress.phase, "pid", (int)getpid(), "start_ticks",
        (json_int_t)ticks, "system", trial_system(t)->name, "scenario",
        t->spec.scenario->id, "runtime_dir", t->deployment->runtime_dir, "seed",
        (json_int_t)t->spec.seed, "updated_at_ns", (json_int_t)clock_wall_ns(),
        "client_hosts", (int)trial_cluster(t)->client_host_count, "time_ns",
        (json_int_t)clock_now_ns(&t->since.clock), "window_ns",
        (json_int_t)t->spec.window_ns);
    json_object_update_new(status, trial_describe(t));
    if (trial_system(t)->status == NULL)
        json_object_set_new(
            status, "nodes_without_status",
            node_set_to_json(trial_cluster(t),
                             node_set_all(trial_cluster(t)->node_count)));
    /* A copy, because 'status' is used after the lock is released. */
    if (t->progress.nodes != NULL)
        json_object_set_new(status, "nodes", json_deep_copy(t->progress.nodes));
    json_object_set_new(status, "findings",
                        json_deep_copy(t->progress.findings));
    json_object_set_new(status, "withheld",
                        json_deep_copy(t->progress.withheld));
    if (atomic_load(&t->progress.needs_rest))
        json_object_set_new(status, "needs_rest", json_true());
    trial_status_load(t, status);
    trial_status_faults(t, status);
    pthread_mutex_unlock(&t->progress.lock);
    if (trial_store_status(t, status, &err) < 0 &&
        !atomic_exchange(&t->progress.unwritten, true))
        log_warning("run", "%s, continuing", err.text);
    json_decref(status);
}

static int
live_ask(void *ctx, unsigned i, struct error *err)
{
    static const char *const roles[] = {"unreachable", "primary", "backup",
                                        "other"};
    struct trial_status *live = ctx;
    const struct cluster *c = trial_cluster(live->trial);
    struct system_status status =
        monitor_sample(live->trial->deployment->monitor, i, LIVE_ASK_NS);

    (void)err;
    live->statuses[i] = status;
    live->nodes[i] =
        json_pack("{s:s, s:s, s:I, s:I, s:s*, s:s*}", "node", c->nodes[i].name,
                  "role", roles[status.role], "term", (json_int_t)status.term,
                  "commit", (json_int_t)status.commit_index, "group",
                  system_group(trial_system(live->trial), i), "shard",
                  status.shard[0] == '\0' ? NULL : status.shard);
    return 0;
}

/* A digest that must be asked for may cost the node a scan of all its data, so
 * the interval grows with the run. */
static void
live_digests(struct trial_status *live)
{
    struct trial *t = live->trial;
    int64_t now_ns = clock_now_ns(&t->since.clock);

    if (trial_system(t)->digest != NULL && now_ns < live->digests_due_ns)
        return;
    live->digests_due_ns = now_ns + LIVE_DIGESTS_NS + now_ns / 10;
    digests_record(trial_system(t), trial_cluster(t), live->statuses,
                   LIVE_ASK_NS, t->records.history);
}

static void
live_look(struct trial_status *live)
{
    struct trial *t = live->trial;
    unsigned count = trial_cluster(t)->node_count;
    json_t *nodes = json_array(), *old;
    struct error ignored = {0};

    if (trial_system(t)->status != NULL) {
        fanout(node_set_all(count), live_ask, live, &ignored);
        for (unsigned i = 0; i < count; i++)
            json_array_append_new(nodes, live->nodes[i]);
        if (t->records.bundle != NULL)
            live_digests(live);
    }
    pthread_mutex_lock(&t->progress.lock);
    old = t->progress.nodes;
    t->progress.nodes = nodes;
    pthread_mutex_unlock(&t->progress.lock);
    json_decref(old);
    trial_watch_histories(t);
    trial_write_status(t, "running");
}

static void *
live_main(void *arg)
{
    struct trial_status *live = arg;
    struct clock *clock = clock_monotonic();
    int64_t due = 0;

    while (!atomic_load(&live->stopping)) {
        if (clock_now_ns(clock) >= due) {
            due = clock_now_ns(clock) + LIVE_INTERVAL_NS;
            live_look(live);
        }
        clock_sleep_ns(clock, LIVE_POLL_NS);
    }
    return NULL;
}

void
trial_status_start(struct trial *t)
{
    struct trial_status *live;

    if (t->status != NULL)
        return;
    live = xcalloc(1, sizeof(*live));
    live->trial = t;
    if (pthread_create(&live->thread, NULL, live_main, live) != 0)
        assert(!"cannot start a thread");
    t->status = live;
}

void
trial_status_stop(struct trial *t)
{
    struct trial_status *live = TAKE(t->status);

    if (live == NULL)
        return;
    atomic_store(&live->stopping, true);
    pthread_join(live->thread, NULL);
    free(live);
}
