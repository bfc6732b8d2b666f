/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The phases in which clients are at work: the load beside the nemesis, then
 * heal with proof, then the resolver.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "analyzer/service-watch.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/log.h"
#include "base/program/downstream.h"
#include "base/signals.h"
#include "deployment/deploy.h"
#include "deployment/keeper.h"
#include "deployment/monitor.h"
#include "deployment/note.h"
#include "harness/trial/api/api.h"
#include "harness/trial/functions/functions.h"
#include "harness/trial/trial-exchange.h"
#include "harness/trial/trial-internal.h"
#include "harness/trial/trial-overtime.h"
#include "harness/trial/trial-pace.h"
#include "harness/trial/trial-rate.h"
#include "harness/trial/trial-responses.h"
#include "nemesis/node/fanout.h"
#include "systems/program/program.h"
#include "systems/program/session.h"
#include "workloads/fill.h"

#define TRIAL_SETUP_TIMEOUT_NS (30 * NS_PER_S)
#define TRIAL_POLL_NS (100 * NS_PER_MS)
/* For the last retries: without a stated recovery time, and at least. */
#define TRIAL_RESOLVE_NS (60 * NS_PER_S)
#define TRIAL_RESOLVE_MIN_NS (10 * NS_PER_S)
/* The objects that a pass needs of a fill, and of one that the system ended. */
#define TRIAL_FILL_MIN 100
#define TRIAL_FILL_QUOTA_MIN 1000

/*
 * How long this system may take over what others do in 'ns': where an operator
 * has work to do, it comes on top, and is no fault of the system's.
 */
static int64_t
trial_patience(const struct trial *t, int64_t ns)
{
    const struct system_keeper_ops *keeper = trial_system(t)->keeper;

    return keeper == NULL ? ns : ns + keeper->give_up_ns;
}

/* Some systems need more time than any workload expects. */
struct load_options
trial_load_options(struct trial *t)
{
    const struct system_keeper_ops *keeper = trial_system(t)->keeper;
    struct load_options o = {
        .system = trial_system(t),
        .cluster = trial_cluster(t),
        .workload = t->workload,
        .history = t->records.history,
        .clock = clock_monotonic(),
        .seed = t->spec.seed,
        .client_count = (unsigned)t->spec.scenario->client_count,
        .rate = t->spec.scenario->rate,
        .backpressure = t->spec.scenario->backpressure,
        .tamper = t->spec.scenario->tamper,
        .faults = plan_fault_count(&t->first->plan) > 0 ? &t->first->load_faults
                                                        : NULL,
        .first_client = t->first_client,
        .first_process = t->first_client,
    };

    for (const struct trial *m = t->first; m != NULL; m = m->next)
        if (m != t)
            o.other_clients += (unsigned)m->spec.scenario->client_count + 1;
    if (t->workload->clients_max > 0 &&
        o.client_count > t->workload->clients_max)
        o.client_count = t->workload->clients_max;
    if (keeper != NULL &&
        keeper->attempt_timeout_ns > t->workload->attempt_timeout_ns)
        o.attempt_timeout_ns = keeper->attempt_timeout_ns;
    if (keeper != NULL && keeper->give_up_ns > t->workload->give_up_ns)
        o.give_up_ns = keeper->give_up_ns;
    return o;
}

int
trial_open_load(struct trial *t, const struct load_options *options,
                struct error *err)
{
    json_auto_t *limits =
        system_limits(trial_system(t), t->workload->ops->capability);
    struct load_options o = *options;
    struct load *load;

    o.limits = limits;
    load = load_new(&o, err);
    pthread_mutex_lock(&t->first->progress.lock);
    t->load = load;
    pthread_mutex_unlock(&t->first->progress.lock);
    return load == NULL ? -1 : 0;
}

void
trial_count_attempts(const struct trial *t,
                     uint64_t counts[static EVENT_KIND_COUNT])
{
    for (; t != NULL && t->load != NULL; t = t->next) {
        struct load_stats stats;

        load_stats(t->load, &stats);
        for (unsigned i = 0; i < EVENT_KIND_COUNT; i++)
            counts[i] += stats.attempts[i];
    }
}

static void
trial_cancel_loads(struct trial *t)
{
    for (; t != NULL; t = t->next)
        load_cancel(t->load);
}

/* A system that needs an operator is not asked for more than it can do. */
static void
trial_lower_minimum(struct trial *t)
{
    const struct system_keeper_ops *keeper = trial_system(t)->keeper;
    uint64_t enough;

    if (keeper == NULL || keeper->operations_a_minute == 0)
        return;
    enough = keeper->operations_a_minute *
             (uint64_t)(t->spec.window_ns / NS_PER_S) / 60;
    if (t->verdict.minimum.operations > enough)
        t->verdict.minimum.operations = enough;
    if (t->verdict.minimum.window_operations > enough)
        t->verdict.minimum.window_operations = enough;
}

/* Each node answers (deploy saw to that); one real write and fenced read. */
static int
trial_set_up_load(struct trial *t, struct error *err)
{
    const struct load_options options = trial_load_options(t);
    struct load_sweep_result sweep = {0};
    int64_t each_ns = trial_patience(
        t, MAX(TRIAL_SETUP_TIMEOUT_NS, trial_system(t)->recovery_ns));
    int64_t timeout_ns =
        options.attempt_timeout_ns ?: t->workload->attempt_timeout_ns;

    if (load_setup(t->load, clock_now_ns(clock_monotonic()) + each_ns, err) <
            0 ||
        load_sweep(t->load, clock_now_ns(clock_monotonic()) + each_ns, &sweep,
                   err) < 0)
        return -1;
    if (sweep.missed > 0)
        return error_set(
            err, ERROR_ENVIRONMENT,
            "%" PRIu64
            " objects could not be read after setup: the system or its "
            "client refuses, or is too slow. If a read can take %" PRId64
            " ms, raise 'attempt_timeout_ms' in a scenario's 'workload'",
            sweep.missed, (timeout_ns ?: LOAD_ATTEMPT_TIMEOUT_NS) / NS_PER_MS);
    return 0;
}

static int
trial_fill(struct trial *t, struct error *err)
{
    const struct fill *f = t->workload->fill;
    int64_t began_ns = clock_now_ns(clock_monotonic()), took_ns;
    size_t remark = t->first->verdict.remark_count;
    bool refused;

    if (f == NULL)
        return 0;
    log_info("run", "writing up to %" PRId64 " objects", f->wanted);
    if (load_fill(t->load, err) < 0)
        return -1;
    took_ns = clock_now_ns(clock_monotonic()) - began_ns;
    refused = took_ns < f->limit_ns;
    trial_remark(t->first,
                 "the fill wrote %" PRId64 " of %" PRId64 " objects in %.1f s",
                 f->stored, f->wanted, (double)took_ns / 1e9);
    trial_repeat_remarks(t->first, remark);
    if (f->stored < MIN((f->wanted + 1) / 2,
                        refused ? TRIAL_FILL_QUOTA_MIN : TRIAL_FILL_MIN) &&
        !signals_came())
        trial_mark(
            t->first, STATUS_INSUFFICIENT,
            "the fill wrote only %" PRId64 " objects, because %s", f->stored,
            refused
                ? "the system refused more; raise its limits, or set the "
                  "workload's parameter 'fill' to 0"
                : "its time ran out; raise the workload's parameter 'fill_ms'");
    return 0;
}

static int64_t
trial_longest_fault_ns(const struct plan *p)
{
    int64_t ns = 0;

    for (const struct plan_entry *e = p->entries;
         e < p->entries + p->entry_count; e++)
        if (!e->ops->control && !e->to_end && !plan_awaits_end(e))
            ns = MAX(ns, e->duration_ns);
    return ns;
}

int
trial_verify(struct trial *t, struct error *err)
{
    t->load_faults.longest_ns = trial_longest_fault_ns(&t->plan);
    trial_status_start(t);
    trial_primaries_start(t);
    trial_lower_minimum(t);
    for (struct trial *m = t; m != NULL; m = m->next) {
        const struct load_options options = trial_load_options(m);

        if (trial_open_load(m, &options, err) < 0 ||
            trial_api_open(m, err) < 0 ||
            trial_exchange(m, trial_set_up_load, err) < 0 ||
            trial_watch_responses(m, err) < 0 ||
            load_survey(m->load, err) < 0 || trial_fill(m, err) < 0)
            return trial_name_workload(m, err);
    }
    return 0;
}

/* Events of the history may set off faults. */
static void
trial_tap(void *ctx, const struct event *event)
{
    struct trial *t = ctx;

    if (t == t->first) {
        trial_copy_event(t, event);
        load_faults_observe(&t->load_faults, event);
    }
    nemesis_note_history(t->first->nemesis, event);
}

static void
trial_tap_log(void *ctx, unsigned node, const char *line)
{
    nemesis_note_log(ctx, node, line);
}

/* The plan, marked as it happens. */
static void
trial_marked(void *ctx, const char *text)
{
    (void)ctx;
    log_info("fault", "%s", text);
}

static void
trial_end_window(void *ctx)
{
    atomic_store(&((struct trial *)ctx)->window_ended, true);
}

static void
trial_note_start(void *ctx, unsigned node)
{
    struct trial *t = ctx;
    struct note note = {.name = "start",
                        .node = trial_cluster(t)->nodes[node].name};

    if (t->records.history != NULL)
        note_record(&note, t->records.history);
}

/* After a wait in vain, the plan waits no more. */
static bool
trial_is_recovering(void *ctx, bool at_once)
{
    struct trial *t = ctx;
    bool recovering = false;

    for (const struct trial *m = t; m != NULL && !t->pace.stalled;
         m = m->next) {
        enum service_state state =
            service_watch_state(m->records.history_path, at_once);

        recovering |= state == SERVICE_RECOVERING;
        t->pace.stalled = state == SERVICE_STALLED;
    }
    return recovering && !t->pace.stalled;
}

static int64_t
trial_lost_ns(void *ctx)
{
    return monitor_lost_ns(((struct trial *)ctx)->deployment->monitor);
}

void
trial_open_nemesis(struct trial *t, struct nemesis_options options)
{
    struct deployment *d = t->deployment;
    struct nemesis *nemesis;

    for (unsigned i = 0; i < trial_cluster(t)->node_count; i++) {
        provider_remote(&d->provider, i, &t->remotes[i]);
        t->remotes[i].given_up = signals_overdue;
    }
    t->world = (struct fault_world){.cluster = trial_cluster(t),
                                    .system = trial_system(t),
                                    .remotes = t->remotes,
                                    .clock = clock_monotonic(),
                                    .harm_program = d->harm_path,
                                    .function_record = t->spec.functions,
                                    .provider = &d->provider,
                                    .sampled = trial_primaries_see,
                                    .set_rate = trial_rate_control,
                                    .end_window = trial_end_window,
                                    .starting = trial_note_start,
                                    .ctx = t,
                                    .fabric = provider_fabric(&d->provider)};
    options.world = &t->world;
    options.plan = &t->plan;
    options.skipped_points = t->spec.scenario->skip_crash_points;
    if (t->spec.scenario->await_restarts)
        options.await_restarts_ns = trial_recovery_ns(t) + patience_grace_ns(t);
    options.is_recovering = trial_is_recovering;
    options.has_workers =
        downstream_promises_of(trial_system(t)->params).declared;
    options.lost_ns = trial_lost_ns;
    options.extension_ns = SERVICE_EXTENSION_NS;
    if (t->spec.scenario->paced && !t->spec.manual)
        options.has_evidence = trial_pace_has_evidence;
    options.has_served = trial_pace_has_served;
    options.may_hurry = trial_pace_may_hurry;
    options.recovering_ctx = t;
    options.journal = t->records.journal;
    options.history = t->records.history;
    options.faults = &t->records.faults;
    nemesis = nemesis_new(&options);
    pthread_mutex_lock(&t->progress.lock);
    t->nemesis = nemesis;
    pthread_mutex_unlock(&t->progress.lock);
}

static int
trial_connect_nemesis(void *ctx, unsigned node, struct error *err)
{
    struct trial *t = ctx;

    return remote_open(&t->remotes[node],
                       clock_now_ns(clock_monotonic()) + FAULT_EXEC_TIMEOUT_NS,
                       err);
}

int
trial_start_nemesis(struct trial *t, bool early, struct error *err)
{
    struct error ignored = {0};

    trial_open_nemesis(
        t, (struct nemesis_options){
               .early = early, .marked = t->spec.quiet ? NULL : trial_marked});
    /* Under load, an SSH handshake would delay a node's first fault by seconds.
     * If it fails now, that fault connects again and reports the error. */
    if (t->deployment->provider.ops->traits & NODE_MACHINE)
        fanout(node_set_all(trial_cluster(t)->node_count),
               trial_connect_nemesis, t, &ignored);
    if (nemesis_check(&t->world, &t->plan, err) < 0)
        return -1;
    for (struct trial *m = t; m != NULL; m = m->next)
        history_writer_tap(m->records.history, trial_tap, m);
    if (t->deployment->monitor != NULL)
        monitor_tap(t->deployment->monitor, trial_tap_log, t->nemesis);
    return nemesis_start(t->nemesis, err);
}

/* status.json follows the plan. */
static void
trial_show_fault(struct trial *t, char shown[static NEMESIS_CURRENT_MAX])
{
    char current[NEMESIS_CURRENT_MAX];

    if (t->nemesis == NULL)
        return;
    nemesis_current(t->nemesis, current);
    if (strcmp(current, shown) == 0)
        return;
    memcpy(shown, current, sizeof(current));
    trial_write_status(t, "running");
}

static double
trial_ms(int64_t ns)
{
    return (double)ns / (double)NS_PER_MS;
}

static int
trial_join_load(struct trial *t, struct error *err)
{
    return load_join(t->load, err);
}

/* A planned burst without any round has tested nothing. */
static void
trial_check_burst(struct trial *t)
{
    static const char none[] = "the burst had no rounds: it needs two clients "
                               "that write, and a workload without locks";
    size_t remark = t->verdict.remark_count;
    bool planned = false, required = false;
    uint64_t rounds = 0;

    for (size_t i = 0; i < t->plan.entry_count; i++) {
        const struct plan_entry *e = &t->plan.entries[i];
        bool bursts =
            e->ops->control && json_get_is(e->params, "rate", "burst");

        planned |= bursts;
        required |= bursts && e->required;
    }
    for (const struct trial *m = t; m != NULL; m = m->next) {
        struct load_stats stats;

        load_stats(m->load, &stats);
        rounds += stats.burst_rounds;
    }
    if (rounds > 0) {
        trial_remark(t,
                     "rounds of simultaneous requests in the burst: %" PRIu64,
                     rounds);
    } else if (required && !t->verdict.cut_short && !signals_came()) {
        trial_mark(t, STATUS_INSUFFICIENT, "%s", none);
    } else if (planned) {
        trial_remark(t, "%s", none);
        trial_repeat_remarks(t, remark);
    }
}

int
trial_end_load(struct trial *t, struct error *err)
{
    CLEANUP(buf_release) struct buf mix = {.max = 4096};
    struct load_stats stats;

    if (trial_run_each(t, trial_join_load, err) < 0)
        return -1;
    load_stats(t->load, &stats);
    trial_check_burst(t);
    if (stats.throttled > 0)
        trial_remark(t,
                     "a backlog of jobs lowered the rate for %" PRIu64
                     " of the operations",
                     stats.throttled);
    if (t->next != NULL) /* no one mix or latency describes the run */
        return 0;
    load_describe_mix(t->load, &mix);
    if (mix.len > 0)
        trial_remark(t, "mix of operations: %s", buf_text(&mix));
    trial_remark(t,
                 "latency from scheduled start: p50 %.1f ms, p99 %.1f ms, "
                 "max %.1f ms",
                 trial_ms(load_latency_ns(t->load, 50)),
                 trial_ms(load_latency_ns(t->load, 99)),
                 trial_ms(load_latency_ns(t->load, 100)));
    return 0;
}

/* A violation came, and there is nothing more to wait for. */
static void
trial_end_still(struct trial *t)
{
    trial_cancel_loads(t);
    if (t->nemesis != NULL)
        nemesis_hold(t->nemesis);
    trial_stop_report(t);
    trial_stop_end(t);
    if (t->nemesis != NULL)
        nemesis_stop(t->nemesis);
    t->verdict.cut_short = true;
    t->verdict.minimum = (struct scenario_evidence){0};
}

/* Operations are required in proportion to the time; faults are in full. */
static void
trial_scale_minimum(struct trial *t, int64_t elapsed_ns)
{
    struct scenario_evidence *m = &t->verdict.minimum;
    const struct scenario_evidence part =
        scenario_evidence_for(t->spec.scenario, elapsed_ns);

    m->operations = MIN(m->operations, part.operations);
    m->window_operations = MIN(m->window_operations, part.window_operations);
}

static void
trial_end_early(struct trial *t, int64_t elapsed_ns)
{
    trial_cancel_loads(t);
    nemesis_stop(t->nemesis);
    trial_scale_minimum(t, elapsed_ns);
    trial_remark(t, "the plan ended the window after %.1f s",
                 (double)elapsed_ns / 1e9);
}

/* If the violation does not stand, or is a known one, the run must not pass
 * without the rest of its faults. */
static void
trial_end_at_violation(struct trial *t, int64_t elapsed_ns)
{
    nemesis_stop(t->nemesis);
    t->verdict.minimum.faults =
        MAX(t->verdict.minimum.faults, plan_fault_count(&t->plan));
    trial_remark(t, "a violation ended the window after %.1f s",
                 (double)elapsed_ns / 1e9);
}

/* Returns the window's end: the planned one, as the nemesis has moved it. */
static int64_t
trial_extend_window(struct trial *t, int64_t planned_ns)
{
    struct nemesis_summary faults = {0};
    int64_t deadline_ns;

    if (t->nemesis != NULL)
        nemesis_summary(t->nemesis, &faults);
    deadline_ns = planned_ns + faults.postponed_ns - faults.advanced_ns;
    trial_pace_note_advance(&t->pace,
                            clock_now_ns(clock_monotonic()) - planned_ns +
                                t->spec.window_ns,
                            faults.advanced_ns);
    pthread_mutex_lock(&t->progress.lock);
    t->progress.phase_deadline_ns = deadline_ns;
    pthread_mutex_unlock(&t->progress.lock);
    return deadline_ns;
}

/* A failed load fails the phase. A broken workload stops only its own clients.
 */
static bool
trial_can_load(const struct trial *t)
{
    bool any = false;

    if (monitor_flood(t->deployment->monitor) != NULL ||
        monitor_own_failure(t->deployment->monitor) != NULL)
        return false;
    for (; t != NULL; t = t->next) {
        if (load_failed(t->load))
            return false;
        any |= t->workload->broken == NULL;
    }
    return any;
}

bool
trial_load_goes_on(struct trial *t)
{
    return !signals_came() && trial_can_load(t) && !trial_is_frozen(t) &&
           !atomic_load(&t->window_ended);
}

/* Returns the window's end, once that has come or the load cannot go on. */
static int64_t
trial_await_window(struct trial *t, int64_t planned_ns)
{
    int64_t began_ns = planned_ns - t->spec.window_ns;
    char shown[NEMESIS_CURRENT_MAX] = "";
    CLEANUP(trial_rate_end) struct trial_rate rate;

    trial_rate_begin(&rate, t);
    for (;;) {
        bool violated = t->spec.end_on_violation && t->progress.violated &&
                        plan_fault_count(&t->plan) > 0;
        int64_t deadline_ns = trial_extend_window(t, planned_ns);
        int64_t now_ns = clock_now_ns(clock_monotonic());

        if (now_ns >= deadline_ns || !trial_load_goes_on(t))
            return deadline_ns;
        if (violated) {
            trial_end_at_violation(t, now_ns - began_ns);
            return now_ns;
        }
        trial_show_fault(t, shown);
        trial_rate_step(&rate);
        clock_sleep_ns(clock_monotonic(),
                       MIN(deadline_ns - now_ns, TRIAL_POLL_NS));
        trial_network_poll(t);
    }
}

int
trial_phase_load(struct trial *t, struct error *err)
{
    int64_t planned_ns, deadline;

    if (session_begin_load(trial_system(t), trial_cluster(t), err) < 0)
        return -1;
    trial_functions_begin_load(t);
    trial_network_poll(t);
    if (t->nemesis != NULL)
        nemesis_open_window(t->nemesis);
    else if (t->plan.entry_count > 0 && trial_start_nemesis(t, false, err) < 0)
        return -1;
    /* Only now: to ask all nodes which faults they allow can take long. */
    planned_ns = clock_now_ns(clock_monotonic()) + t->spec.window_ns;
    deadline = trial_extend_window(t, planned_ns);
    if (t->spec.stop)
        trial_stop_watch(t);
    for (struct trial *m = t; m != NULL; m = m->next) {
        if (load_start(m->load, deadline + OVERTIME_MAX_NS, err) == 0)
            continue;
        trial_cancel_loads(t);
        trial_run_each(t, trial_join_load, &(struct error){0});
        return -1;
    }
    trial_api_start(t);
    deadline = trial_await_window(t, planned_ns);
    trial_overtime(t);
    trial_api_stop(t);
    for (struct trial *m = t; m != NULL; m = m->next)
        load_extend(m->load, deadline);
    if (!trial_can_load(t))
        trial_cancel_loads(t);
    if (deadline < planned_ns)
        trial_scale_minimum(t, deadline - planned_ns + t->spec.window_ns);
    if (deadline > planned_ns)
        trial_remark(t, "slow restarts extended the window by %.1f s",
                     (double)(deadline - planned_ns) / 1e9);
    if (signals_came()) {
        trial_mark_insufficient(
            t, CAUSE_INTERRUPTED, "%s: the window was cut short",
            signals_urgent() ? "interrupted by a signal"
                             : "the calibration is complete");
        trial_cancel_loads(t);
    }
    if (trial_is_frozen(t))
        trial_end_still(t);
    else if (atomic_load(&t->window_ended))
        trial_end_early(t, clock_now_ns(clock_monotonic()) - deadline +
                               t->spec.window_ns);
    /* Heals do not wait for a client that hangs. */
    if (signals_came() && t->nemesis != NULL)
        nemesis_stop(t->nemesis);
    trial_stop_end(t);
    return trial_end_load(t, err);
}

int64_t
trial_recovery_ns(const struct trial *t)
{
    int64_t ns = trial_system(t)->recovery_ns;

    return trial_patience(
        t, ns > 0 ? ns : keys_whole(NULL, AT_TOP, "recovery_s") * NS_PER_S);
}

void
trial_note_unready(struct trial *t, struct note *note, const char *why)
{
    note_text(note, "missing", why);
    if (program_status_is_over_limit(trial_cluster(t)))
        note_bool(note, "over_limit", true);
}

/* Adds to 'missing' the first node whose daemon is not running. */
static void
trial_note_missing(struct trial *t, struct note *note, const char *missing)
{
    const struct cluster *c = trial_cluster(t);

    for (unsigned i = 0; i < c->node_count; i++) {
        const struct system_node n =
            system_node(trial_system(t), c, i, t->deployment->remotes);
        char exited[SYSTEM_MISSING_MAX];

        if (system_find_exited(&n, exited)) {
            missing = arena_printf(&note->arena, "%s; on %s %s", missing,
                                   c->nodes[i].name, exited);
            note_text(note, "nodes", c->nodes[i].name);
            break;
        }
    }
    trial_note_unready(t, note, missing);
}

/* A node that a failed command keeps fenced says nothing about the system. */
static bool
trial_blame_operator(struct trial *t)
{
    const struct keeper_summary s = keeper_summary(t->keeper);

    if (s.failure[0] == '\0' || interlock_fenced(trial_cluster(t)) == 0)
        return false;
    trial_mark(t, STATUS_INFRA, "failover: %s", s.failure);
    return true;
}

/* The recovery time begins anew after a rejoin, which may copy all data. */
static bool
trial_wait_recovered(struct trial *t, struct patience *wait, struct error *err)
{
    const struct cluster *c = trial_cluster(t);

    for (unsigned round = 0;; round++) {
        struct keeper_summary before = keeper_summary(t->keeper), now;
        int64_t until_ns;

        *wait =
            patience_for_recovery(t, trial_recovery_ns(t), "all nodes served");
        if (deploy_wait_recovered(
                c, trial_system(t), t->deployment->remotes, &wait->clock,
                wait->length_ns + wait->grace_ns, signals_hurry, err) == 0) {
            patience_met(wait);
            return true;
        }
        until_ns = clock_now_ns(clock_monotonic()) + TRIAL_HEAL_TIMEOUT_NS;
        while (interlock_is_taken(c) && !signals_hurry() &&
               clock_now_ns(clock_monotonic()) < until_ns)
            clock_sleep_ns(clock_monotonic(), TRIAL_POLL_NS);
        now = keeper_summary(t->keeper);
        if (round > 0 ||
            now.counts[KEEPER_REJOIN] == before.counts[KEEPER_REJOIN])
            return false;
        *err = (struct error){0};
    }
}

/* Records whether all nodes serve again, for the checker availability. */
static void
trial_await_recovery(struct trial *t)
{
    struct note note = {.name = "ready"};
    struct error err = {0};
    int64_t waited_ns = -clock_now_ns(clock_monotonic());
    int64_t lost_ns = monitor_lost_ns(t->deployment->monitor);
    struct patience wait;
    bool all = trial_wait_recovered(t, &wait, &err);

    if (!all && (signals_hurry() || trial_blame_operator(t)))
        return;
    /* A cluster that lacks a node still answers the sweeps; one that reports no
     * primary is asked by them. */
    t->verdict.serves = all || trial_system(t)->status == NULL ||
                        deployment_primaries(t->deployment) != 0;
    for (struct trial *m = t; m != NULL && m->load != NULL; m = m->next) {
        m->verdict.serves = t->verdict.serves;
        m->ending = (struct trial_ending){
            .healed_ns = -waited_ns,
            .lost_ns = lost_ns,
            .readers = all ? load_serving_nodes(m->load, false) : 0,
            .writers = all ? load_serving_nodes(m->load, true) : 0,
            .all_serve = all,
            .troubled = !all};
    }
    waited_ns += clock_now_ns(clock_monotonic());
    if (all)
        log_info("run", "healed; all nodes serve");
    else
        trial_note_missing(t, &note, err.text);
    note_int(&note, "waited_ns", waited_ns);
    patience_note(&wait, &note);
    note_bool(&note, "serves", t->verdict.serves);
    note_record(&note, t->records.history);
    if (!all && monitor_starved_ns(t->deployment->monitor) > 0)
        deploy_retry_starts(trial_cluster(t), trial_system(t),
                            t->deployment->remotes, trial_recovery_ns(t),
                            signals_hurry);
}

/* A scenario's own minimum of faults replaces the requirement of each, except
 * for essential ones. A mix may lose some of its faults, but not all. */
static void
trial_check_required(struct trial *t)
{
    size_t remark = t->verdict.remark_count;
    bool each = t->spec.scenario->evidence.faults == 0, missing;
    bool due =
        !t->verdict.cut_short && !t->verdict.own_failure && !signals_came();
    struct nemesis_summary faults;
    struct error err = {0};

    nemesis_summary(t->nemesis, &faults);
    missing = due && (nemesis_check_required(t->nemesis, each, &err) < 0 ||
                      (each && faults.injected == 0 &&
                       nemesis_check_injected(t->nemesis, &err) < 0));
    if ((missing || (due && faults.confirmed < t->verdict.minimum.faults)) &&
        nemesis_check_starved(t->nemesis, &err) < 0)
        trial_mark(t, STATUS_INFRA, "%s", err.text);
    else if (missing)
        trial_mark_insufficient(t, CAUSE_FAULT, "%s", err.text);
    else if (nemesis_check_injected(t->nemesis, &err) < 0)
        trial_remark(t, "%s", err.text);
    trial_repeat_remarks(t, remark);
}

/* Nodes that have lost a part of Ordeal may never heal. They need not, if they
 * end with this trial. */
static bool
trial_abandons_nodes(const struct trial *t)
{
    return t->verdict.own_failure && fault_nodes_end_with_driver(&t->world);
}

int
trial_phase_heal(struct trial *t, struct error *err)
{
    int64_t deadline = clock_now_ns(clock_monotonic()) + TRIAL_HEAL_TIMEOUT_NS;
    struct error heal_err = {0};

    if (!t->deployment->has_nodes || t->load == NULL)
        return 0;
    if (t->nemesis != NULL) {
        struct nemesis_summary faults;
        int healed;

        nemesis_stop(t->nemesis);
        trial_check_own_failure(t);
        trial_check_required(t);
        if (trial_abandons_nodes(t))
            return 0;
        healed = nemesis_heal_all(t->nemesis, deadline, &heal_err);
        trial_check_own_failure(t);
        nemesis_summary(t->nemesis, &faults);
        if (faults.record_failed || faults.journal_failed)
            trial_mark(t, STATUS_INFRA, "faults could not be recorded");
        if (healed < 0 && signals_overdue())
            trial_mark_insufficient(
                t, CAUSE_INTERRUPTED,
                "interrupted by a signal: %s; " TRIAL_JOURNAL " keeps it",
                heal_err.text);
        else if (healed < 0 && !trial_abandons_nodes(t))
            trial_mark(t, STATUS_DIRTY, "%s", heal_err.text);
        for (unsigned i = 0; healed < 0 && i < trial_cluster(t)->node_count;
             i++)
            t->deployment->remotes[i].given_up = signals_expired;
        if (healed < 0)
            return 0;
    }
    if (t->verdict.flooded || t->verdict.own_failure || !trial_api_finish(t))
        return 0;
    trial_await_recovery(t);
    trial_end_upgrade(t);
    return 0;
}

/* The note "unresolved" says that retries had their time on a system that
 * otherwise works. */
static int
trial_resolve(struct trial *t, struct error *err)
{
    bool stated =
        json_object_get(trial_system(t)->params, "recovery_s") != NULL;
    struct patience wait = patience_for_recovery(
        t,
        MAX(trial_recovery_ns(t),
            stated ? TRIAL_RESOLVE_MIN_NS : TRIAL_RESOLVE_NS),
        "the last retry got its response");
    struct note note = {.name = "unresolved"};
    struct load_resolve_result r;
    bool timed_out;

    do {
        int64_t deadline_ns =
            clock_now_ns(clock_monotonic()) + patience_left_ns(&wait);

        if (load_resolve(t->load, deadline_ns, &r, err) < 0)
            return -1;
        timed_out = r.unresolved > r.outside_window &&
                    clock_now_ns(clock_monotonic()) >= deadline_ns;
    } while (timed_out && !patience_is_over(&wait));
    if (!timed_out)
        patience_met(&wait);
    if (timed_out && t->ending.all_serve && !t->ending.troubled) {
        note_int(&note, "waited_ns",
                 clock_now_ns(clock_monotonic()) - wait.began_ns);
        patience_note(&wait, &note);
        note_record(&note, t->records.history);
    }
    return 0;
}

/* Nobody releases a lock that a retry gets, so locks are audited first. */
static int
trial_resolve_and_audit(struct trial *t, struct error *err)
{
    bool locks = t->workload->holds_locks;

    if (!t->verdict.serves || t->workload->broken != NULL)
        return 0;
    if ((locks && trial_audit_pool(t, err) < 0) || trial_resolve(t, err) < 0)
        return -1;
    if (!locks && trial_audit_pool(t, err) < 0)
        return -1;
    return trial_measure_ttl(t, err);
}

int
trial_phase_resolve(struct trial *t, struct error *err)
{
    return trial_run_each(t, trial_resolve_and_audit, err);
}
