/* SPDX-License-Identifier: Apache-2.0 */
/* The life of a trial, and its phases in their order. */
#include "config.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/phases.h"
#include "base/activity.h"
#include "base/file.h"
#include "base/log.h"
#include "base/signals.h"
#include "base/text/redact.h"
#include "deployment/deploy.h"
#include "deployment/keeper.h"
#include "deployment/monitor.h"
#include "deployment/note.h"
#include "harness/trial/api/api.h"
#include "harness/trial/functions/functions.h"
#include "harness/trial/trial-internal.h"
#include "harness/trial/trial-pace.h"
#include "harness/trial/trial-restart.h"
#include "systems/downstream/service.h"
#include "workloads/catalog.h"

/* ---- lifecycle ---- */

/* A shortened window may lose some faults, and a scenario with a minimum of
 * faults is held to that. */
static void
trial_report_unfit(struct trial *t)
{
    const struct scenario *s = t->spec.scenario;

    if (t->plan.unfit[0] == '\0')
        return;
    if (plan_fault_count(&t->plan) == 0 ||
        (s->evidence.faults == 0 && t->spec.window_ns >= s->window_ns))
        trial_mark(t, STATUS_INSUFFICIENT, "%s", t->plan.unfit);
    else
        trial_remark(t, "%s", t->plan.unfit);
}

static int
trial_plan(struct trial *t, struct error *err)
{
    const struct trial_spec *s = &t->spec;

    if (s->plan != NULL && plan_from_json(s->plan, &t->plan, err) < 0)
        return -1;
    if (s->plan == NULL &&
        plan_build_for(trial_system(t), s->scenario->schedule, s->seed,
                       s->window_ns, t->deployment->spec.node_count, &t->plan,
                       err) < 0) {
        error_wrap_key(err, "nemesis");
        return scenario_locate_error(s->scenario, err);
    }
    if (trial_plan_quorum(t, err) < 0 ||
        plan_check_system(&t->plan, trial_system(t), err) < 0)
        return -1;
    trial_report_unfit(t);
    if (t->plan.overflow[0] != '\0')
        trial_mark(t, STATUS_INSUFFICIENT, "%s", t->plan.overflow);
    return plan_check_provider(&t->plan, t->deployment->spec.provider, err);
}

int
trial_make_workload(struct trial *t, struct error *err)
{
    struct scenario *s = t->spec.scenario;

    t->workload = workload_new(trial_system(t), s->workload, s->workload_params,
                               t->spec.seed, (unsigned)s->client_count, err);
    if (t->workload == NULL)
        return -1;
    if (s->more_count > 0)
        workload_begin_sharing(trial_system(t), t->workload);
    /* A manual trial may still get another workload. */
    if (!t->spec.manual && t->workload->clients_max > 0 &&
        s->client_count > t->workload->clients_max)
        s->client_count = t->workload->clients_max;
    return 0;
}

struct trial *
trial_new(struct deployment *d, const struct trial_spec *spec,
          struct error *err)
{
    CLEANUP(trial_free_p) struct trial *t = xcalloc(1, sizeof(*t));
    const struct scenario *s = spec->scenario;

    t->spec = *spec;
    t->first = t;
    t->deployment = d;
    t->started_wall_ns = clock_wall_ns();
    t->suspended_ns = clock_suspended_ns();
    t->verdict.minimum = scenario_evidence_for(s, spec->window_ns);
    clock_since_init(&t->since, clock_monotonic(),
                     clock_now_ns(clock_monotonic()));
    pthread_mutex_init(&t->progress.lock, NULL);
    if (trial_make_workload(t, err) < 0) {
        error_wrap(err, "workload");
        return NULL;
    }
    if (!spec->manual && trial_add_companions(t, err) < 0)
        return NULL;
    if (s->disk_model != DISK_EXT4 &&
        (d->spec.provider->traits & NODE_FILES) == 0) {
        error_set(err, ERROR_CONFIG,
                  "%s: disk_model: '%s' needs local nodes: --provider local",
                  s->path, DISK_MODEL_NAMES[s->disk_model]);
        return NULL;
    }
    return !spec->manual && trial_plan(t, err) < 0 ? NULL : TAKE(t);
}

static void
trial_report_operator(struct trial *t)
{
    const struct keeper_summary s = keeper_summary(t->keeper);

    if (s.counts[KEEPER_FENCE] + s.counts[KEEPER_REPAIR] > 0)
        trial_remark(t,
                     "the operator's promotions: %u, rejoins: %u, repairs: %u",
                     s.counts[KEEPER_PROMOTE], s.counts[KEEPER_REJOIN],
                     s.counts[KEEPER_REPAIR]);
    if (s.failure[0] != '\0' && s.counts[KEEPER_FENCE] == 0)
        trial_mark(t, STATUS_INSUFFICIENT, "no failover was possible: %s",
                   s.failure);
}

void
trial_end_observers(struct trial *t)
{
    trial_primaries_stop(t);
    /* It still runs if it started early and the load never did. */
    if (t->nemesis != NULL && !t->spec.manual)
        nemesis_stop(t->nemesis);
    trial_status_stop(t);
    downstream_record_to(trial_cluster(t)->downstream, NULL);
    if (keeper_stop(t->keeper))
        trial_report_operator(t);
}

void
trial_free(struct trial *t)
{
    struct nemesis_summary faults = {0};

    if (t == NULL)
        return;
    trial_stop_end(t);
    trial_api_free(t);
    trial_end_observers(t);
    for (struct trial *m = t; m != NULL; m = m->next)
        load_free(m->load);
    monitor_free(TAKE(t->deployment->monitor));
    if (t->records.history != NULL)
        history_writer_tap(t->records.history, NULL, NULL);
    if (t->nemesis != NULL) {
        nemesis_summary(t->nemesis, &faults);
        nemesis_free(t->nemesis);
        for (unsigned i = 0; i < trial_cluster(t)->node_count; i++)
            remote_close(&t->remotes[i]);
    }
    keeper_free(t->keeper);
    t->deployment->dirty |= faults.under_way > 0;
    trial_network_close(t);
    trial_close_records(&t->records);
    trial_free_companions(t);
    if (t->workload != NULL)
        t->workload->ops->free(t->workload);
    trial_pace_release(&t->pace);
    plan_release(&t->plan);
    arena_release(&t->verdict.arena);
    analysis_free(t->verdict.analysis);
    manifest_release(&t->verdict.manifest);
    json_decref(t->progress.nodes);
    json_decref(t->progress.findings);
    json_decref(t->progress.withheld);
    pthread_mutex_destroy(&t->progress.lock);
    free(t);
}

/* ---- reasons and remarks ---- */

PRINTF_LIKE(2, 0)
static const char *
trial_format(struct trial *t, const char *fmt, va_list ap)
{
    CLEANUP_FREE char *text = NULL;

    if (vasprintf(&text, fmt, ap) < 0)
        text = xstrdup(fmt);
    redact(text, strlen(text));
    if (t != t->first)
        return arena_printf(&t->verdict.arena, "workload %s: %s",
                            t->workload->ops->name, text);
    return arena_strdup(&t->verdict.arena, text);
}

/* Half of the reasons are left to the checkers. */
static void
trial_add_reason(struct trial *t, struct report_reason reason)
{
    struct trial_verdict *v = &t->first->verdict;

    if (v->reason_count < TRIAL_REASONS_MAX / 2)
        v->reasons[v->reason_count++] = reason;
    log_error("run", "%s", reason.text);
}

void
trial_mark(struct trial *t, enum run_status status, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    trial_add_reason(t,
                     (struct report_reason){.status = status,
                                            .text = trial_format(t, fmt, ap)});
    va_end(ap);
}

void
trial_mark_insufficient(struct trial *t, enum report_cause cause,
                        const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    trial_add_reason(t, (struct report_reason){.status = STATUS_INSUFFICIENT,
                                               .text = trial_format(t, fmt, ap),
                                               .cause = cause});
    va_end(ap);
}

void
trial_remark(struct trial *t, const char *fmt, ...)
{
    struct trial_verdict *v = &t->first->verdict;
    const char *text;
    va_list ap;

    va_start(ap, fmt);
    text = trial_format(t, fmt, ap);
    va_end(ap);
    if (v->remark_count < TRIAL_REMARKS_MAX)
        v->remarks[v->remark_count++] = text;
    log_info("run", "%s", text);
}

enum run_status
trial_worst(const struct trial *t)
{
    return report_status(
        &(struct run_report){.reasons = t->verdict.reasons,
                             .reason_count = t->verdict.reason_count});
}

/* ---- one phase ---- */

/* Names the phase in the display, the history and status.json. */
static void
trial_enter(struct trial *t, const struct trial_phase *phase)
{
    struct note note = {.name = "phase"};

    pthread_mutex_lock(&t->progress.lock);
    snprintf(t->progress.phase, sizeof(t->progress.phase), "%s", phase->name);
    t->progress.phase_deadline_ns =
        clock_now_ns(clock_monotonic()) + phase->limit_ns;
    pthread_mutex_unlock(&t->progress.lock);
    if (t->records.history != NULL) {
        note_text(&note, "name", phase->name);
        note_record(&note, t->records.history);
    }
    trial_write_status(t, "running");
    log_debug("run", "phase %s", phase->name);
}

/* A full disk is the host's fault in every phase, not a bug of Ordeal. */
static enum run_status
trial_blame(const struct trial_phase *phase, const struct error *err)
{
    if (err->kind == ERROR_BUG)
        return STATUS_INTERNAL;
    return err->kind == ERROR_ENVIRONMENT &&
                   phase->on_failure == STATUS_INTERNAL
               ? STATUS_INFRA
               : phase->on_failure;
}

/* Between phases, no check can blame the system for the pause. */
static void
trial_check_flood(struct trial *t)
{
    const char *flood = monitor_flood(t->deployment->monitor);

    if (flood == NULL || t->verdict.flooded)
        return;
    t->verdict.failed = t->verdict.flooded = true;
    monitor_stop_flood(t->deployment->monitor);
    trial_mark(t, STATUS_INFRA, "%s", flood);
}

/* The nodes are not used again. */
void
trial_check_own_failure(struct trial *t)
{
    const char *failure = monitor_own_failure(t->deployment->monitor);

    if (failure == NULL || t->verdict.own_failure)
        return;
    t->verdict.failed = t->verdict.own_failure = true;
    t->deployment->dirty = true;
    trial_mark(t, STATUS_INFRA, "Ordeal itself failed: %s", failure);
}

void
trial_run_phase(struct trial *t, const struct trial_phase *phase)
{
    ACTIVITY("%s", phase_activity(phase->name));
    struct trial_verdict *v = &t->verdict;
    int64_t start_ns = clock_now_ns(&t->since.clock);
    struct error err = {0};
    bool ok;

    trial_check_flood(t);
    trial_check_own_failure(t);
    if (signals_hurry() && t->load != NULL && !v->hurried && !phase->always)
        trial_mark_insufficient(
            t, CAUSE_INTERRUPTED,
            "interrupted by a signal: %s and the later checks were skipped",
            phase->name);
    v->hurried |= signals_hurry() && !phase->always;
    if (!phase->always && (v->failed || v->cut_short || v->hurried))
        return;
    if (!phase->always && signals_came() && t->load == NULL) {
        trial_mark_insufficient(
            t, CAUSE_INTERRUPTED,
            "interrupted by a signal before the load began");
        v->failed = true;
        return;
    }
    trial_enter(t, phase);
    ok = phase->run(t, &err) == 0;
    trial_check_own_failure(t);
    assert(v->phase_count < TRIAL_PHASES_MAX);
    v->phases[v->phase_count++] = (struct report_phase){
        phase->name, start_ns, clock_now_ns(&t->since.clock) - start_ns,
        ok ? NULL : "failed"};
    v->failed |= !ok;
    if (!ok && signals_came() && t->load == NULL && err.kind != ERROR_BUG)
        trial_mark_insufficient(t, CAUSE_INTERRUPTED,
                                "interrupted by a signal: %s: %s", phase->name,
                                err.text);
    else if (!ok)
        trial_mark(t, trial_blame(phase, &err), "%s: %s", phase->name,
                   err.text);
}

/* ---- the phases ---- */

/* Straight into the bundle. */
static int
trial_record_disks(struct trial *t, struct error *err)
{
    CLEANUP_FREE char *nodes = NULL;
    const struct provider_ops *provider = t->deployment->spec.provider;
    struct error missing = {0};

    if (!t->spec.record_disks)
        return 0;
    if ((provider->traits & NODE_FILES) == 0)
        return error_set(err, ERROR_CONFIG,
                         "--record-disks works with local nodes: --provider "
                         "local");
    if (provider->check_trait(NODE_FILES, &missing) < 0)
        return error_set(err, ERROR_ENVIRONMENT, "--record-disks: %s",
                         missing.text);
    nodes = xasprintf("%s/nodes", bundle_dir(t->records.bundle));
    for (unsigned i = 0; i < t->spec.scenario->node_count; i++) {
        CLEANUP_FREE char *node = xasprintf("%s/n%u", nodes, i + 1);

        if (dir_make(node, 0755, err) < 0)
            return -1;
    }
    json_object_set_new(t->spec.scenario->provider_params, "disk_logs",
                        json_string(nodes));
    json_object_set_new(t->spec.scenario->provider_params, "disk_zero_ns",
                        json_integer(t->since.zero_ns));
    return 0;
}

/* VMs take minutes to boot. Meanwhile, only the lock of the runtime directory
 * shows a 'recover' in another PID namespace that this driver is alive. */
static void
trial_publish_runtime_dir(void *trial)
{
    trial_write_status(trial, "running");
}

static int
trial_provision(struct trial *t, struct error *err)
{
    struct deployment_spec *spec = &t->deployment->spec;
    int rc;

    spec->placed = trial_publish_runtime_dir;
    spec->placed_ctx = t;
    rc = deployment_provision(t->deployment, err);
    spec->placed = NULL;
    return rc;
}

static int
trial_phase_provision(struct trial *t, struct error *err)
{
    if (trial_record_disks(t, err) < 0 || trial_provision(t, err) < 0 ||
        trial_disks_open(t, err) < 0 || trial_functions_open(t, err) < 0 ||
        (t->records.history == NULL && trial_open_scratch(t, NULL, err) < 0))
        return -1;
    return trial_network_open(t, err);
}

static int
trial_start_system(struct trial *t, struct error *err)
{
    struct deployment *d = t->deployment;
    int64_t limit_ns = deploy_start_limit_ns(d->spec.system);

    for (size_t i = 0; i < t->plan.entry_count; i++)
        if (trigger_awaits_first_start(t->plan.entries[i].on))
            return trial_first_start(t, limit_ns, err);
    if (deployment_install(d, t->workload->ops->capability, t->spec.bug,
                           t->spec.seed, err) < 0 ||
        deployment_wait_ready(d, limit_ns, err) < 0)
        return -1;
    /* Entrypoints install a system in its first start, and do not flush. */
    return json_object_get(d->spec.system->params, "client") == NULL
               ? 0
               : deploy_flush(&d->provider.cluster, d->spec.system, d->remotes,
                              d->spec.cancelled, err);
}

static int
trial_phase_deploy(struct trial *t, struct error *err)
{
    struct deployment *d = t->deployment;
    CLEANUP_FREE char *names = NULL;
    node_set primaries;

    t->keeper = keeper_new(d);
    d->monitor = monitor_new(d, t->records.history, t->records.logs_path,
                             &t->since.clock);
    downstream_record_to(trial_cluster(t)->downstream, t->records.history);
    d->installs_previous = trial_upgrades(t);
    if (trial_start_system(t, err) < 0)
        return -1;
    monitor_end_start(d->monitor);
    if (t->verdict.cut_short)
        return 0;
    if (trial_begin_upgrade(t, err) < 0)
        return -1;
    primaries = deployment_primaries(d);
    names = trial_node_names(t, primaries);
    log_info("run", "%s serves%s%s", trial_system(t)->name,
             primaries == 0                   ? ""
             : node_set_count(primaries) == 1 ? "; primary: "
                                              : "; primaries: ",
             names);
    keeper_start(t->keeper);
    return 0;
}

static void
trial_run_phases(struct trial *t, const struct trial_phase *phases,
                 size_t count)
{
    for (size_t i = 0; i < count; i++)
        trial_run_phase(t, &phases[i]);
}

void
trial_deploy(struct trial *t)
{
    const struct trial_phase phases[] = {
        {deployment_is_reusable(t->deployment) ? "reset" : "provision",
         trial_phase_provision, 180 * NS_PER_S, false, STATUS_INFRA},
        {"deploy", trial_phase_deploy, 120 * NS_PER_S, false, STATUS_INFRA},
    };

    trial_run_phases(t, phases, ARRAY_LEN(phases));
}

void
trial_exercise(struct trial *t)
{
    static const struct trial_phase phases[] = {
        {"verify", trial_verify, 60 * NS_PER_S, false, STATUS_INFRA},
        {"load", trial_phase_load, 0, false, STATUS_INFRA},
    };

    trial_run_phases(t, phases, ARRAY_LEN(phases));
}

void
trial_finish(struct trial *t)
{
    static const struct trial_phase quorum = {
        "quorum", trial_phase_quorum, 240 * NS_PER_S, false, STATUS_INFRA};
    static const struct trial_phase heal = {"heal", trial_phase_heal,
                                            240 * NS_PER_S, true, STATUS_INFRA};
    static const struct trial_phase phases[] = {
        {"sweep", trial_phase_sweep, 60 * NS_PER_S, false, STATUS_INFRA},
        {"progress", trial_phase_progress, 60 * NS_PER_S, false, STATUS_INFRA},
        {"resolve", trial_phase_resolve, 60 * NS_PER_S, false, STATUS_INFRA},
        {"sweep2", trial_phase_sweep_again, 60 * NS_PER_S, false, STATUS_INFRA},
        {"collect", trial_phase_collect, 120 * NS_PER_S, true, STATUS_INFRA},
        {"seal", trial_phase_seal, 10 * NS_PER_S, true, STATUS_INFRA},
        {"analyse", trial_phase_analyse, 300 * NS_PER_S, true, STATUS_INTERNAL},
    };
    static const struct trial_phase report = {
        "report", trial_phase_report, 60 * NS_PER_S, true, STATUS_INTERNAL};

    assert(t->records.bundle != NULL);
    if (t->spec.scenario->quorum_liveness && t->nemesis != NULL)
        trial_run_phase(t, &quorum);
    if (!t->verdict.cut_short)
        trial_run_phase(t, &heal);
    trial_run_phases(t, phases, ARRAY_LEN(phases));
    trial_time_restart(t);
    trial_run_phase(t, &report);
}
