/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: the scheduler sleeps until a fault or a step is due, or until an
 * event wakes it.  It never waits for a node: each step runs in a worker.
 * Unless 'parallel' is set there are no threads, and steps run in turn.
 *
 * Failure modes: where no thread can be made, the scheduler runs the step.
 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "base/arena.h"
#include "base/log.h"
#include "nemesis/fault/registry.h"
#include "nemesis/nemesis-internal.h"

int64_t
nemesis_now_ns(const struct nemesis *n)
{
    return clock_now_ns(n->world.clock);
}

void
nemesis_wake(struct nemesis *n)
{
    pthread_mutex_lock(&n->lock);
    n->woken = true;
    pthread_cond_signal(&n->wake);
    pthread_mutex_unlock(&n->lock);
}

void
nemesis_wait(struct nemesis *n, int64_t until_ns)
{
    int64_t left_ns = nemesis_min(until_ns - nemesis_now_ns(n), NS_PER_S);
    bool woken;

    pthread_mutex_unlock(&n->state);
    pthread_mutex_lock(&n->lock);
    if (n->parallel && !n->woken && left_ns > 0)
        fault_cond_wait(&n->wake, &n->lock, left_ns);
    woken = n->woken;
    n->woken = false;
    pthread_mutex_unlock(&n->lock);
    if (!n->parallel && !woken)
        clock_sleep_ns(n->world.clock, left_ns);
    pthread_mutex_lock(&n->state);
}

/* ---- workers ---- */

/* Returns the fault's step if it is due, and otherwise lowers *next_ns. */
static nemesis_step_fn *
nemesis_due_step(struct nemesis *n, struct nemesis_active *a, int64_t *next_ns)
{
    nemesis_step_fn *step;
    int64_t at_ns;

    if (atomic_load(&n->held))
        return NULL;
    step = nemesis_next_step(n, a, &at_ns);
    if (step == NULL || at_ns <= nemesis_now_ns(n))
        return step;
    *next_ns = nemesis_min(*next_ns, at_ns);
    return NULL;
}

/* Runs the fault's steps for as long as one is due. */
static void
nemesis_work(struct nemesis_worker *w)
{
    struct nemesis *n = w->nemesis;
    int64_t ignored = 0;
    nemesis_step_fn *step;

    while ((step = nemesis_due_step(n, w->active, &ignored)) != NULL)
        step(n, w->active);
    w->active->busy = false;
    w->active = NULL;
    nemesis_wake(n);
}

static void *
nemesis_worker_main(void *ctx)
{
    struct nemesis_worker *w = ctx;
    struct nemesis *n = w->nemesis;

    pthread_mutex_lock(&n->state);
    nemesis_work(w);
    pthread_mutex_unlock(&n->state);
    return NULL;
}

/* The first idle worker is taken, because a login on a machine is slow. */
static void
nemesis_dispatch(struct nemesis *n, struct nemesis_active *a)
{
    struct nemesis_worker *w = n->workers;
    pthread_t thread;

    while (w->active != NULL)
        w++;
    w->active = a;
    a->busy = true;
    a->fault.world = &w->world;
    if (n->parallel &&
        pthread_create(&thread, NULL, nemesis_worker_main, w) == 0)
        pthread_detach(thread);
    else
        nemesis_work(w);
}

/* The first worker uses the owner's remotes; without a provider all do. */
static void
nemesis_workers_init(struct nemesis *n)
{
    for (unsigned k = 0; k < NEMESIS_ACTIVE_MAX; k++) {
        struct nemesis_worker *w = &n->workers[k];

        w->nemesis = n;
        w->world = n->world;
        if (k == 0 || n->world.provider == NULL)
            continue;
        w->world.remotes = w->remotes;
        for (unsigned i = 0; i < n->world.cluster->node_count; i++) {
            w->remotes[i] = n->world.remotes[i];
            w->remotes[i].state = NULL;
        }
    }
}

/* What events and deadlines change also while a step runs. */
static void
nemesis_tend(struct nemesis *n, struct nemesis_active *a, int64_t *next_ns)
{
    pthread_mutex_lock(&n->lock);
    if (a->until_ns != 0 && !a->ending) {
        a->due_ns = nemesis_min(a->due_ns, a->until_ns);
        a->fault.due_ns = nemesis_min(a->fault.due_ns, a->due_ns);
    }
    pthread_mutex_unlock(&n->lock);
    if (a->keeps_hold)
        return;
    if (a->hold != NULL && a->hold->until_ns <= nemesis_now_ns(n))
        nemesis_let_go(n, &a->hold, false);
    if (a->hold != NULL)
        *next_ns = nemesis_min(*next_ns, a->hold->until_ns);
}

int64_t
nemesis_run_steps(struct nemesis *n)
{
    int64_t next_ns = INT64_MAX;

    for (unsigned i = 0; i < n->active_count; i++) {
        struct nemesis_active *a = n->active[i];

        nemesis_tend(n, a, &next_ns);
        if (a->busy || nemesis_due_step(n, a, &next_ns) == NULL)
            continue;
        nemesis_dispatch(n, a);
        if (!a->busy)
            next_ns = 0;
    }
    return next_ns;
}

static void
nemesis_active_free(struct nemesis_active *a)
{
    fault_release(&a->fault);
    json_decref(a->undo);
    free(a);
}

void
nemesis_sweep(struct nemesis *n)
{
    unsigned kept = 0;

    pthread_mutex_lock(&n->lock);
    for (unsigned i = 0; i < n->active_count; i++) {
        if (n->active[i]->gone)
            nemesis_active_free(n->active[i]);
        else
            n->active[kept++] = n->active[i];
    }
    n->active_count = kept;
    pthread_mutex_unlock(&n->lock);
}

/* ---- the scheduler ---- */

/* Returns false when nothing is left to do in the window. */
static bool
nemesis_turn(struct nemesis *n)
{
    int64_t end_ns = n->start_ns + n->options.plan->window_ns, next_ns;

    if (atomic_load(&n->stopping))
        return false;
    if (atomic_load(&n->held)) {
        nemesis_wait(n, INT64_MAX);
        return true;
    }
    if (nemesis_now_ns(n) >= end_ns)
        return false;
    next_ns = nemesis_run_steps(n);
    next_ns = nemesis_min(next_ns, nemesis_pace(n));
    nemesis_sweep(n);
    next_ns = nemesis_min(next_ns, nemesis_due(n));
    next_ns = nemesis_min(next_ns, nemesis_walk_tick(n));
    if (n->active_count == 0 && nemesis_due_is_done(n) &&
        n->options.has_evidence == NULL)
        return false;
    nemesis_wait(n, nemesis_min(next_ns, end_ns));
    return true;
}

/* Faults that last to the end are left to the heal phase, and so are heals that
 * cannot be proven at the first attempt. */
static void *
nemesis_main(void *ctx)
{
    struct nemesis *n = ctx;
    const struct plan *plan = n->options.plan;

    pthread_mutex_lock(&n->state);
    for (size_t i = 0; i < plan->entry_count; i++)
        if (n->walk == NULL || plan->entries[i].on == NULL)
            nemesis_record(
                n, &(struct nemesis_step){.entry = &plan->entries[i],
                                          .stage = FAULT_STAGE_PLANNED});
    if (!n->options.early)
        n->start_ns = nemesis_now_ns(n);
    atomic_store(&n->armed, true);
    while (nemesis_turn(n))
        ;
    atomic_store(&n->held, false);
    nemesis_skip_rest(n);
    for (unsigned i = 0; i < n->active_count; i++) {
        struct nemesis_active *a = n->active[i];

        if (!a->keeps_hold)
            nemesis_let_go(n, &a->hold, false);
        a->forced = !a->begun || (!nemesis_reboot_holds(n, a) &&
                                  (!a->entry->to_end || a->due_ns < INT64_MAX));
    }
    nemesis_end_forced(n);
    for (unsigned i = 0; i < n->active_count; i++)
        nemesis_let_go(n, &n->active[i]->hold, false);
    pthread_mutex_unlock(&n->state);
    return NULL;
}

void
nemesis_run(struct nemesis *n)
{
    struct error err = {0};

    n->began = nemesis_begin_lap(n);
    if (nemesis_triggers_arm(n, &err) < 0)
        log_warning("nemesis", "%s, continuing", err.text);
    nemesis_main(n);
    nemesis_triggers_disarm(n);
}

/* ---- the owner's side ---- */

int
nemesis_check(const struct fault_world *w, const struct plan *plan,
              struct error *err)
{
    const struct fault_ops *const *all = fault_all();

    for (size_t i = 0; all[i] != NULL; i++) {
        size_t e = 0;

        while (e < plan->entry_count && plan->entries[e].ops != all[i])
            e++;
        if (e < plan->entry_count && !fault_available(all[i], w))
            return error_set(err, ERROR_ENVIRONMENT,
                             "fault '%s' does not work on these nodes",
                             all[i]->name);
    }
    return plan_check_system(plan, w->system, err);
}

static void
nemesis_watched(void *ctx, unsigned node, const char *event)
{
    const struct trigger_event e = {.source = &trigger_source_system,
                                    .name = event,
                                    .nodes = (node_set)1 << node};

    nemesis_note_event(ctx, &e);
}

struct nemesis *
nemesis_new(const struct nemesis_options *options)
{
    struct nemesis *n = xcalloc(1, sizeof(*n));

    assert(options->world != NULL && options->plan != NULL &&
           options->journal != NULL);
    assert(options->plan->entry_count == 0 ||
           options->plan->node_count == options->world->cluster->node_count);
    n->options = *options;
    n->world = *options->world;
    n->world.others = &n->others;
    n->world.view = view_new(&n->world, nemesis_note_status, n);
    n->options.world = &n->world;
    n->summary.planned = plan_fault_count(options->plan);
    n->entry_count = options->plan->entry_count;
    n->outcomes = xcalloc(n->entry_count + 1, sizeof(*n->outcomes));
    rng_init(&n->rng, options->plan->seed);
    pthread_mutex_init(&n->state, NULL);
    pthread_mutex_init(&n->lock, NULL);
    pthread_mutex_init(&n->others.lock, NULL);
    pthread_cond_init(&n->wake, NULL);
    nemesis_workers_init(n);
    nemesis_triggers_init(n);
    nemesis_walk_init(n);
    interlock_set_survey(n->world.cluster, nemesis_survey, n);
    if (fault_nodes_end_with_driver(&n->world))
        journal_skip_sync(options->journal);
    return n;
}

void
nemesis_free(struct nemesis *n)
{
    if (n == NULL)
        return;
    assert(!n->threaded);
    interlock_set_survey(n->world.cluster, NULL, NULL);
    for (unsigned i = 0; i < n->active_count; i++)
        nemesis_active_free(n->active[i]);
    for (unsigned k = 0; k < NEMESIS_ACTIVE_MAX; k++)
        for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
            remote_close(&n->workers[k].remotes[i]);
    for (size_t i = 0; i < n->entry_count; i++)
        free(n->outcomes[i].why_not);
    free(n->outcomes);
    view_free(n->world.view);
    nemesis_walk_release(n);
    nemesis_triggers_release(n);
    nemesis_hand_release(n);
    pthread_cond_destroy(&n->wake);
    pthread_mutex_destroy(&n->others.lock);
    pthread_mutex_destroy(&n->lock);
    pthread_mutex_destroy(&n->state);
    free(n);
}

int
nemesis_start(struct nemesis *n, struct error *err)
{
    const struct system_status_ops *status = n->world.system->status;
    bool system = nemesis_listens(n, &trigger_source_system);
    bool watched = system && status != NULL && status->events != NULL;
    int code;

    assert(!n->threaded);
    if (nemesis_triggers_arm(n, err) < 0)
        return -1;
    n->parallel = true;
    n->start_ns = NEMESIS_NOT_OPEN_NS;
    /* The daemons start as soon as this returns. */
    atomic_store(&n->armed, n->options.early);
    view_start(n->world.view,
               nemesis_listens(n, &trigger_source_status) || system != watched
                   ? VIEW_WATCH_NS
                   : VIEW_IDLE_NS);
    code = pthread_create(&n->thread, NULL, nemesis_main, n);
    if (code != 0) {
        nemesis_stop(n);
        return error_errno(err, ERROR_ENVIRONMENT, code, "nemesis thread");
    }
    n->threaded = true;
    if (watched)
        n->watch = watch_start(&n->world, nemesis_watched, n);
    return 0;
}

void
nemesis_open_window(struct nemesis *n)
{
    assert(n->options.early);
    pthread_mutex_lock(&n->state);
    pthread_mutex_lock(&n->lock);
    n->start_ns = nemesis_now_ns(n);
    pthread_mutex_unlock(&n->lock);
    pthread_mutex_unlock(&n->state);
    nemesis_wake(n);
}

void
nemesis_hold(struct nemesis *n)
{
    atomic_store(&n->held, true);
}

void
nemesis_stop(struct nemesis *n)
{
    atomic_store(&n->stopping, true);
    nemesis_wake(n);
    if (n->threaded)
        pthread_join(n->thread, NULL);
    n->threaded = false;
    atomic_store(&n->held, false);
    watch_stop(TAKE(n->watch));
    view_stop(n->world.view);
    nemesis_triggers_disarm(n);
}
