/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client thread waits for its turn, takes a step from the workload, delivers
 * it, and tells the workload the result.
 */
#include "config.h"

#include <sys/param.h>

#include "harness/load/load-internal.h"
#include "workloads/fill.h"

/* What clients give back after the window; well below the margin. */
#define LOAD_LEAVE_NS (5 * NS_PER_S)
#define LOAD_HEAL_POLL_NS (50 * NS_PER_MS)
/* One client in so many waits out faults, but not more than the second number.
 */
#define LOAD_WAITING_SHARE 4
#define LOAD_WAITING_MAX 2

/* A timeout that the workload or its user has chosen holds for all clients. */
static bool
load_waits_out_faults(const struct load_client *c)
{
    const struct load *l = c->load;

    return l->o.workload->attempt_timeout_ns == 0 &&
           load_longest_fault_ns(l) > l->o.attempt_timeout_ns &&
           c->index <
               MIN(l->o.client_count / LOAD_WAITING_SHARE, LOAD_WAITING_MAX);
}

/* Such a client may get only one response under a fault, and a read shows more
 * than a write. So the first one reads then. */
static bool
load_prefers_read(const struct load_client *c)
{
    return c->index == 0 && c->round == 0 && load_waits_out_faults(c) &&
           load_faults_active(c->load);
}

static void
load_send_duplicates(struct delivery *p, unsigned count)
{
    struct load *l = p->by->load;

    for (unsigned i = 0; i < count && !load_over(l); i++) {
        p->node = load_first_node(p->by, ROUTE_PRIMARY);
        atomic_fetch_add(&l->duplicates, 1);
        if (load_attempt(p) < 0)
            return;
        load_retire_in_doubt(p);
    }
}

static void
load_run_step(struct load_client *c, const struct workload_step *step)
{
    struct load *l = c->load;
    struct delivery p = {.by = c,
                         .op = &step->op,
                         .route = step->route,
                         .until_ns = load_now(l) + l->o.give_up_ns,
                         .bursts = c->round > 0,
                         .patient = load_waits_out_faults(c),
                         .windowed = true};
    enum workload_role role =
        workload_role(l->o.workload, c->index, l->o.client_count);
    enum ending ending;

    expiry_begin(&p, step);
    if (role != WORKLOAD_PATIENT && !p.bursts)
        p.timeout_ns = load_short_timeout_ns(l);
    if (role == WORKLOAD_READER) {
        p.route = ROUTE_ANY;
        p.pinned = true;
        p.node = node_set_at(l->nodes, c->turn++);
    } else if (100 * c->index <
               l->o.workload->sticky_percent * l->o.client_count) {
        load_route_sticky(&p);
    }
    pthread_mutex_lock(&l->lock);
    mix_add(&l->mix, step->op.function);
    pthread_mutex_unlock(&l->lock);
    if (provoke_reuse(&p)) {
        load_tell_workload(l, c->index, &step->op, &p.result);
        return;
    }
    p.mark = window_open(c, &step->op);
    ending = load_deliver(&p);
    if (atomic_load(&l->failed))
        return;
    if (ending == ENDING_RECORDED) {
        latency_add(&l->latency, load_now(l) - c->due_ns);
        atomic_fetch_add(&l->operations, 1);
        atomic_fetch_add(&l->writes, step->op.mutation);
    } else if (ending == ENDING_REFUSED) {
        atomic_fetch_add(&l->refused, 1);
    } else if (step->op.mutation) {
        load_give_up(&p);
    } else {
        load_retire_in_doubt(&p);
    }
    load_tell_workload(l, c->index, &step->op, &p.result);
    if (l->o.workload->fill != NULL)
        l->o.workload->fill->answered[c->index] = ending == ENDING_RECORDED;
    throttle_observe(l->throttle, p.op, &p.result);
    if (p.discounted) /* the response to a repeat would count */
        return;
    /* A system need not remember a refusal. */
    if (ending == ENDING_RECORDED && provoke_is_on(l) && !load_declined(&p)) {
        late_keep(&p);
        provoke_after_write(&p);
    }
    if (ending == ENDING_RECORDED && l->o.system->promises.remembers)
        load_send_duplicates(&p, step->duplicates);
    if (p.read_due || (ending == ENDING_RECORDED && step->op.mutation))
        late_read_back(&p);
    if (ending == ENDING_RECORDED)
        last_keys_step(&p);
}

static double
load_allowed_rate(struct load *l, double rate)
{
    return l->o.backpressure ? throttle_rate(l->throttle, rate) : rate;
}

/* Between two operations of one client; 0: none. */
int64_t
load_interval_ns(struct load *l)
{
    double rate = load_allowed_rate(l, l->rate);

    if (rate <= 0 || throttle_floods(l->throttle))
        return 0;
    return (int64_t)((double)(l->o.client_count - l->waiting) / rate *
                     (double)NS_PER_S);
}

void
load_stagger(struct load_client *c, int64_t now_ns)
{
    int64_t interval_ns = load_interval_ns(c->load);

    c->last_ns =
        now_ns - interval_ns + interval_ns * c->index / c->load->o.client_count;
}

/* Paced clients take turns, and so never race. This delay ends at the same
 * instant for all of them, and is too short to lower the rate. */
static int64_t
load_race_delay_ns(struct load *l)
{
    int64_t interval_ns = load_interval_ns(l);

    return interval_ns == 0 ? 0 : interval_ns - load_now(l) % interval_ns;
}

/* Sends the step that 'make' yields, if any. Returns whether it got a response.
 */
static bool
load_give_back(struct load_client *c,
               bool (*make)(struct workload *, unsigned, struct arena *,
                            struct workload_step *))
{
    struct load *l = c->load;
    CLEANUP(arena_release) struct arena a = {0};
    struct workload_step step;
    struct delivery p = {.by = c,
                         .op = &step.op,
                         .timeout_ns = LOAD_LEAVE_NS,
                         .until_ns = load_now(l) + LOAD_LEAVE_NS};
    bool holds;

    if (make == NULL || load_halted(l))
        return false;
    pthread_mutex_lock(&l->workload_lock);
    holds = make(l->o.workload, c->index, &a, &step);
    pthread_mutex_unlock(&l->workload_lock);
    if (!holds)
        return false;
    p.route = step.route;
    p.mark = window_open(c, &step.op);
    expiry_begin(&p, &step);
    if (load_deliver(&p) == ENDING_RECORDED)
        atomic_fetch_add(&l->operations, 1);
    else if (p.doubt && window_covers(l, p.op))
        load_give_up(&p);
    else
        load_retire_in_doubt(&p);
    load_tell_workload(l, c->index, &step.op, &p.result);
    return p.result.kind == EVENT_OK;
}

/* Waits for the end of a silence, in which a pool may have to be empty. */
static void
load_fall_silent(struct load_client *c)
{
    struct load *l = c->load;

    while (l->rate < 0 && !load_over(l) &&
           load_give_back(c, l->o.workload->ops->drain))
        continue;
    load_keep_silent(l);
}

/* The rate may change meanwhile. */
static void
load_pace(struct load_client *c)
{
    struct load *l = c->load;

    for (;;) {
        uint32_t changes = atomic_load(&l->changes);
        int64_t now = load_now(l), interval_ns = load_interval_ns(l);
        double rate = l->rate;

        c->round = 0;
        if (burst_includes(c) && !load_over(l)) {
            if ((c->round = burst_await_round(c)) > 0)
                return;
            continue;
        }
        if (rate < 0 && !load_over(l)) {
            load_fall_silent(c);
            c->last_ns = load_now(l) - load_interval_ns(l);
            continue;
        }
        c->due_ns = interval_ns > 0 ? c->last_ns + interval_ns : now;
        if (c->due_ns <= now || load_over(l)) {
            /* What an outage kept from being sent is not sent in a burst
             * after it. */
            c->last_ns = c->due_ns < now - NS_PER_S ? now : c->due_ns;
            l->throttled +=
                interval_ns > 0 && load_allowed_rate(l, rate) < rate;
            return;
        }
        load_sleep(l, changes, c->due_ns);
        /* A higher rate does not make up for the time before it. */
        if (load_interval_ns(l) < interval_ns)
            c->last_ns = MAX(c->last_ns, load_now(l) - load_interval_ns(l));
    }
}

static void
load_space(struct load_client *c, int64_t spacing_ns)
{
    if (spacing_ns == 0)
        return;
    if (c->spaced_ns != 0)
        load_wait_until(c->load, c->spaced_ns + spacing_ns);
    c->spaced_ns = load_now(c->load);
}

/* Or a client that waits would get it when its time is over, although none gave
 * it back. */
void
load_leave(struct load_client *c)
{
    load_give_back(c, c->load->o.workload->ops->leave);
}

/* Returns whether a crash of all nodes is the only active fault. Under any
 * other, a holder's session could expire before its TTL. */
static bool
load_is_outage(const struct load *l)
{
    return l->o.faults != NULL &&
           __builtin_popcountll(l->o.faults->active) == 1 &&
           l->o.faults->crashed >= l->o.cluster->node_count;
}

static void
load_await_heal(struct load_client *c)
{
    struct load *l = c->load;
    uint64_t ended = l->o.faults->ended;

    while (l->o.faults->ended == ended && !load_over(l))
        load_wait_until(l, load_now(l) + LOAD_HEAL_POLL_NS);
    load_keep_silent(l);
    c->due_ns = load_now(l);
}

static void
load_work_until(struct load_client *c, int64_t until_ns)
{
    load_wait_until(c->load, MIN(until_ns, c->release_ns ?: INT64_MAX));
}

/* Returns false if a retry took the turn. */
static bool
load_await_turn(struct load_client *c)
{
    struct load *l = c->load;
    struct load_open *due =
        load_rate(l) < 0 ? NULL : load_open_take_due(l, c->index);

    if (due != NULL) {
        load_reopen(c, due, load_now(l) + l->o.attempt_timeout_ns, NULL);
        return false;
    }
    load_pace(c);
    return load_over(l) || !late_step(c);
}

void *
load_client_main(void *ctx)
{
    struct load_client *c = ctx;
    struct load *l = c->load;
    struct workload *w = l->o.workload;

    while (!load_over(l)) {
        int64_t began_ns = load_now(l);
        bool holds = c->release_ns != 0;
        struct workload_step step;

        /* A holder waits for its turn afterwards, or its lock would expire. */
        if (holds)
            c->last_ns += load_interval_ns(l);
        else if (!load_await_turn(c))
            continue;
        arena_reset(&c->arena);
        pthread_mutex_lock(&l->workload_lock);
        w->now_ns = load_now(l);
        w->burst_round = c->round;
        w->prefers_read = load_prefers_read(c);
        if (c->round > 0 || !fill_next(w->fill, c->index, &c->arena, &step))
            w->ops->next(w, c->index, &c->arena, &step);
        w->burst_round = 0;
        w->prefers_read = false;
        pthread_mutex_unlock(&l->workload_lock);
        if (step.awaits_heal && l->o.faults != NULL)
            load_await_heal(c);
        if (step.races && c->round == 0)
            step.pause_ns += load_race_delay_ns(l);
        load_space(c, step.spacing_ns);
        load_work_until(c, load_now(l) + step.pause_ns);
        if (step.span_ns > 0 && load_is_outage(l))
            load_work_until(c, began_ns + step.span_ns);
        if (!holds && step.spacing_ns + step.pause_ns > 0)
            load_fall_silent(c);
        if (holds || step.spacing_ns + step.pause_ns > 0)
            c->due_ns = load_now(l);
        if (!load_over(l))
            load_run_step(c, &step);
    }
    load_leave(c);
    return NULL;
}
