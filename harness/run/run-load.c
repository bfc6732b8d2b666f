/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The phases in which clients are at work: the load beside the nemesis, then
 * heal with proof, then the sweeps around the resolver.
 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "harness/base/log.h"
#include "harness/base/signals.h"
#include "harness/deployment/deploy.h"
#include "harness/run/run-internal.h"
#include "systems/keeper.h"

#define RUN_SETUP_TIMEOUT_NS (30 * NS_PER_S)
#define RUN_POLL_NS (100 * NS_PER_MS)
/* How long after proven heals the system may take to serve again. */
#define RUN_AVAILABLE_TIMEOUT_NS (45 * NS_PER_S)
#define RUN_HEAL_TIMEOUT_NS (180 * NS_PER_S) /* machines boot in it */
#define RUN_SWEEP_TIMEOUT_NS (60 * NS_PER_S)
#define RUN_RESOLVE_TIMEOUT_NS (60 * NS_PER_S)

/*
 * How long this system may take over what others do in 'ns': where an operator
 * has work to do, it comes on top, and is no fault of the system's.
 */
static int64_t
run_patience(const struct run *r, int64_t ns)
{
    const struct system_keeper_ops *keeper = r->system->keeper;

    return keeper == NULL ? ns : ns + keeper->give_up_ns;
}

/* Some systems need more time than any workload thinks of. */
static void
run_be_patient(struct run *r, struct load_options *o)
{
    const struct system_keeper_ops *keeper = r->system->keeper;
    uint64_t enough;

    if (keeper == NULL)
        return;
    enough =
        keeper->operations_a_minute * (uint64_t)(r->window_ns / NS_PER_S) / 60;
    if (r->minimum.operations > enough)
        r->minimum.operations = enough;
    if (keeper->attempt_timeout_ns > r->workload->attempt_timeout_ns)
        o->attempt_timeout_ns = keeper->attempt_timeout_ns;
    if (keeper->give_up_ns > r->workload->give_up_ns)
        o->give_up_ns = keeper->give_up_ns;
}

static int
run_make_load(struct run *r, struct error *err)
{
    json_auto_t *limits = system_limits(r->system, r->workload_ops->capability);
    struct load_options options = {
        .system = r->system,
        .cluster = &r->site.provider.cluster,
        .workload = r->workload,
        .history = r->history,
        .clock = r->clock,
        .seed = r->seed,
        .client_count = (unsigned)r->scenario->client_count,
        .rate = r->scenario->rate,
        .limits = limits,
    };
    struct load *load;

    run_be_patient(r, &options);
    load = load_new(&options, err);
    if (load == NULL)
        return -1;
    pthread_mutex_lock(&r->lock);
    r->load = load;
    pthread_mutex_unlock(&r->lock);
    return 0;
}

/* Of what cannot be read nothing can be swept. */
static bool
run_has_objects(const struct run *r)
{
    return r->workload_ops->sweep != NULL;
}

/* Each node answers (deploy saw to that); one real write and fenced read. */
int
run_phase_verify(struct run *r, struct error *err)
{
    struct load_sweep_result sweep = {0};
    int64_t each_ns = run_patience(r, RUN_SETUP_TIMEOUT_NS);

    if (run_make_load(r, err) < 0 ||
        load_setup(r->load, clock_now_ns(r->clock) + each_ns, err) < 0 ||
        load_sweep(r->load, clock_now_ns(r->clock) + each_ns, &sweep, err) < 0)
        return -1;
    if (run_has_objects(r) && (sweep.read == 0 || sweep.missed > 0))
        return error_set(
            err, ERROR_ENVIRONMENT,
            "%" PRIu64
            " objects could not be read after setup: the system or the "
            "programs of its clients are too slow, or refuse",
            sweep.missed);
    return 0;
}

/* Events of the history may set off faults. */
static void
run_tap(void *ctx, const struct event *event)
{
    nemesis_note_history(ctx, event);
}

/* The plan, marked as it happens. */
static void
run_marked(void *ctx, const char *text)
{
    (void)ctx;
    log_info("fault", "%s", text);
}

void
run_make_world(struct run *r)
{
    r->world =
        (struct fault_world){.cluster = &r->site.provider.cluster,
                             .system = r->system,
                             .remotes = r->nemesis_remotes,
                             .clock = r->clock,
                             .harm_program = r->harm_path,
                             .provider = &r->site.provider,
                             .fabric = provider_fabric(&r->site.provider)};
}

static int
run_start_nemesis(struct run *r, struct error *err)
{
    struct nemesis_options options = {.world = &r->world,
                                      .plan = &r->plan,
                                      .journal = r->journal,
                                      .history = r->history,
                                      .marked = run_marked};
    struct nemesis *nemesis;
    CLEANUP_FREE char *path = bundle_path(r->bundle, BUNDLE_FAULTS, err);

    run_make_world(r);
    if (path == NULL || nemesis_check(&r->world, &r->plan, err) < 0)
        return -1;
    r->faults_file = fopen(path, "ae");
    if (r->faults_file == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    options.faults = r->faults_file;
    nemesis = nemesis_new(&options);
    pthread_mutex_lock(&r->lock);
    r->nemesis = nemesis;
    pthread_mutex_unlock(&r->lock);
    if (r->plan.trigger_count > 0)
        history_writer_tap(r->history, run_tap, nemesis);
    return nemesis_start(nemesis, err);
}

/* status.json follows the plan. */
static void
run_show_fault(struct run *r, char shown[static NEMESIS_CURRENT_MAX])
{
    char current[NEMESIS_CURRENT_MAX];

    if (r->nemesis == NULL)
        return;
    nemesis_current(r->nemesis, current);
    if (strcmp(current, shown) == 0)
        return;
    memcpy(shown, current, sizeof(current));
    run_write_status(r, "running");
}

static double
run_ms(int64_t ns)
{
    return (double)ns / (double)NS_PER_MS;
}

int
run_end_load(struct run *r, struct error *err)
{
    if (load_join(r->load, err) < 0)
        return -1;
    run_remark(r,
               "from when an operation was due to its answer: half within "
               "%.1f ms, 99 %% within %.1f ms, all within %.1f ms",
               run_ms(load_latency_ns(r->load, 50)),
               run_ms(load_latency_ns(r->load, 99)),
               run_ms(load_latency_ns(r->load, 100)));
    return 0;
}

/* A violation came, and there is nothing more to wait for. */
static void
run_end_still(struct run *r)
{
    load_cancel(r->load);
    if (r->nemesis != NULL)
        nemesis_hold(r->nemesis);
    run_stop_tell(r);
    if (r->options->keep)
        run_wait_still(r);
    run_stop_end(r);
    if (r->nemesis != NULL)
        nemesis_stop(r->nemesis);
    r->cut_short = true;
    r->minimum = (struct scenario_evidence){0};
}

int
run_phase_load(struct run *r, struct error *err)
{
    char shown[NEMESIS_CURRENT_MAX] = "";
    int64_t deadline;

    run_network_look(r);
    if (r->plan.entry_count > 0 && run_start_nemesis(r, err) < 0)
        return -1;
    /* Only now: to ask all nodes which faults they allow can take long. */
    deadline = clock_now_ns(r->clock) + r->window_ns;
    pthread_mutex_lock(&r->lock);
    r->phase_deadline_ns = deadline;
    pthread_mutex_unlock(&r->lock);
    if ((r->options->stop && run_stop_watch(r, err) < 0) ||
        load_start(r->load, deadline, err) < 0)
        return -1;
    while (clock_now_ns(r->clock) < deadline && !signals_came() &&
           !load_failed(r->load) && !run_stands_still(r)) {
        run_show_fault(r, shown);
        clock_sleep_ns(r->clock, RUN_POLL_NS);
        run_network_look(r);
    }
    if (signals_came()) {
        run_mark(r, STATUS_INSUFFICIENT,
                 "interrupted by a signal: the window was cut short");
        load_cancel(r->load);
    }
    if (run_stands_still(r))
        run_end_still(r);
    run_stop_end(r);
    return run_end_load(r, err);
}

/*
 * Does it serve again?  Asked only after proven heals, so a "no" is the
 * system's own: a violation, in the shape of a checker's result.
 */
static void
run_judge_availability(struct run *r)
{
    struct error err = {0};
    int64_t started = clock_now_ns(r->clock);
    double seconds;
    json_t *result;
    int64_t timeout_ns =
        run_patience(r, r->system->recovery_ns > 0 ? r->system->recovery_ns
                                                   : RUN_AVAILABLE_TIMEOUT_NS);
    bool whole = deploy_wait_ready(&r->site.provider.cluster, r->system, NULL,
                                   r->clock, timeout_ns, NULL, &err) == 0;

    /* A cluster that lacks a node still answers the sweeps; one that tells of
     * no primary is asked by them. */
    r->serves = whole || r->system->status == NULL ||
                deploy_primary(&r->site.provider.cluster, r->system,
                               RUN_ASK_TIMEOUT_NS, NULL) >= 0;
    seconds = (double)(clock_now_ns(r->clock) - started) / (double)NS_PER_S;
    if (whole)
        log_info("run", "healed; all nodes serve after %.1f s", seconds);
    result =
        json_pack("{s:s, s:s, s:s, s:i, s:f}", "checker", "availability",
                  "verdict", whole ? "valid" : "invalid", "reason", err.text,
                  "count", whole ? 0 : 1, "recovery_seconds", seconds);
    if (!whole)
        json_object_set_new(
            result, "witness",
            json_pack(
                "{s:o, s:[]}", "text",
                json_sprintf("every fault was healed, with proof, but: %s",
                             err.text),
                "events"));
    json_array_append_new(r->own_checkers, result);
}

int
run_phase_heal(struct run *r, struct error *err)
{
    int64_t deadline = clock_now_ns(r->clock) + RUN_HEAL_TIMEOUT_NS;
    struct error heal_err = {0};

    if (!r->site.cluster_made || r->load == NULL)
        return 0;
    if (r->nemesis != NULL) {
        int healed;

        nemesis_stop(r->nemesis);
        healed = nemesis_heal_all(r->nemesis, deadline, &heal_err);
        nemesis_summary(r->nemesis, &r->faults);
        if (r->faults.record_failed || r->faults.journal_failed)
            run_mark(r, STATUS_INFRA, "faults could not be recorded");
        if (healed < 0) {
            run_mark(r, STATUS_DIRTY, "%s", heal_err.text);
            return 0;
        }
    }
    run_judge_availability(r);
    return 0;
}

/* Clients can ask only when the system serves. */
static bool
run_serves(const struct run *r)
{
    return r->load != NULL && r->serves;
}

static int
run_sweep(struct run *r, struct load_sweep_result *ret, struct error *err)
{
    if (!run_serves(r))
        return 0;
    return load_sweep(r->load, clock_now_ns(r->clock) + RUN_SWEEP_TIMEOUT_NS,
                      ret, err);
}

int
run_phase_sweep(struct run *r, struct error *err)
{
    return run_sweep(r, &r->sweeps[0], err);
}

int
run_phase_resolve(struct run *r, struct error *err)
{
    if (!run_serves(r))
        return 0;
    return load_resolve(r->load,
                        clock_now_ns(r->clock) + RUN_RESOLVE_TIMEOUT_NS,
                        &r->resolved, err);
}

int
run_phase_sweep_again(struct run *r, struct error *err)
{
    if (run_serves(r))
        run_settle(r, r->system->recovery_ns > 0 ? r->system->recovery_ns
                                                 : RUN_AVAILABLE_TIMEOUT_NS);
    if (run_sweep(r, &r->sweeps[1], err) < 0)
        return -1;
    r->swept = run_serves(r) &&
               (r->sweeps[0].read > 0 || !run_has_objects(r)) &&
               r->sweeps[0].missed + r->sweeps[1].missed == 0;
    return 0;
}
