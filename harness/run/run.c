/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A run is the list of phases below, read from top to bottom.  A phase that
 * fails is marked and skips those after it that need what it made; collect,
 * seal, analyse, report and teardown always run on what exists.
 */
#include "config.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "harness/base/arena.h"
#include "harness/base/log.h"
#include "harness/base/signals.h"
#include "harness/deployment/keeper.h"
#include "harness/run/run-internal.h"

struct run_phase {
    const char *name;
    int (*run)(struct run *r, struct error *err);
    int64_t limit_ns; /* for the display; each wait inside has a deadline */
    bool always;      /* also after a failure or a second signal */
    enum run_status on_failure;
};

static const struct run_phase run_phases[] = {
    {"provision", run_phase_provision, 180 * NS_PER_S, false, STATUS_INFRA},
    {"deploy", run_phase_deploy, 120 * NS_PER_S, false, STATUS_INFRA},
    {"verify", run_phase_verify, 60 * NS_PER_S, false, STATUS_INFRA},
    {"load", run_phase_load, 0, false, STATUS_INFRA},
    {"by hand", run_phase_session, 0, false, STATUS_INFRA},
    {"heal", run_phase_heal, 240 * NS_PER_S, true, STATUS_INFRA},
    {"sweep", run_phase_sweep, 60 * NS_PER_S, false, STATUS_INFRA},
    {"resolve", run_phase_resolve, 60 * NS_PER_S, false, STATUS_INFRA},
    {"sweep2", run_phase_sweep_again, 60 * NS_PER_S, false, STATUS_INFRA},
    {"collect", run_phase_collect, 120 * NS_PER_S, true, STATUS_INFRA},
    {"seal", run_phase_seal, 10 * NS_PER_S, true, STATUS_INFRA},
    {"analyse", run_phase_analyse, 300 * NS_PER_S, true, STATUS_INTERNAL},
    {"report", run_phase_report, 60 * NS_PER_S, true, STATUS_INTERNAL},
    {"teardown", run_phase_teardown, 60 * NS_PER_S, true, STATUS_PASSED},
};

void
run_mark(struct run *r, enum run_status status, const char *fmt, ...)
{
    CLEANUP_FREE char *text = NULL;
    va_list ap;

    va_start(ap, fmt);
    if (vasprintf(&text, fmt, ap) < 0)
        text = xstrdup(fmt);
    va_end(ap);
    r->statuses[status] = true;
    json_array_append_new(r->notes,
                          json_pack("{s:s, s:s}", "status",
                                    run_status_name(status), "text", text));
    log_message(status == STATUS_PASSED ? LOG_WARNING : LOG_ERROR, "run", "%s",
                text);
}

void
run_remark(struct run *r, const char *fmt, ...)
{
    CLEANUP_FREE char *text = NULL;
    va_list ap;

    va_start(ap, fmt);
    if (vasprintf(&text, fmt, ap) < 0)
        text = xstrdup(fmt);
    va_end(ap);
    json_array_append_new(r->remarks, json_string(text));
    log_info("run", "%s", text);
}

/* Names the phase in display, history and status.json. */
static void
run_enter(struct run *r, const struct run_phase *phase)
{
    struct event note = {.kind = EVENT_NOTE,
                         .process = HISTORY_PROCESS_NONE,
                         .function = "phase"};
    struct error err = {0};
    struct arena arena;

    pthread_mutex_lock(&r->lock);
    snprintf(r->phase, sizeof(r->phase), "%s", phase->name);
    r->phase_deadline_ns = clock_now_ns(r->clock) + phase->limit_ns;
    pthread_mutex_unlock(&r->lock);
    if (r->history != NULL) {
        arena_init(&arena);
        fields_set_string(&arena, &note.fields, "name", phase->name);
        if (history_append(r->history, &note, HISTORY_BUFFERED, &err) < 0)
            log_warning("run", "%s, continuing", err.text);
        arena_release(&arena);
    }
    if (!r->finished)
        run_write_status(r, "running");
    log_debug("run", "phase %s", phase->name);
}

/* A full disk is the host's fault in every phase, not a bug of Ordeal. */
static enum run_status
run_blame(const struct run_phase *phase, const struct error *err)
{
    if (err->kind == ERROR_BUG)
        return STATUS_INTERNAL;
    return err->kind == ERROR_ENVIRONMENT &&
                   phase->on_failure == STATUS_INTERNAL
               ? STATUS_INFRA
               : phase->on_failure;
}

/* One phase; false when the run cannot go on to those that need it. */
static bool
run_one_phase(struct run *r, const struct run_phase *phase)
{
    int64_t started = clock_now_ns(r->clock);
    struct error err = {0};
    bool ok;

    run_enter(r, phase);
    ok = phase->run(r, &err) == 0;
    json_array_append_new(
        r->phases,
        json_pack("{s:s, s:I, s:I, s:b}", "name", phase->name, "started_ns",
                  (json_int_t)(started - r->started_ns), "duration_ns",
                  (json_int_t)(clock_now_ns(r->clock) - started), "ok", ok));
    if (!ok && signals_came() && r->load == NULL && err.kind != ERROR_BUG)
        run_mark(r, STATUS_INSUFFICIENT, "interrupted by a signal: %s: %s",
                 phase->name, err.text);
    else if (!ok)
        run_mark(r, run_blame(phase, &err), "%s: %s", phase->name, err.text);
    return ok;
}

static void
run_end_keeper(struct run *r, struct keeper *keeper)
{
    unsigned acts = keeper_stop(keeper);

    if (acts > 0)
        run_remark(r, "the operator of %s intervened %u times", r->system->name,
                   acts);
}

/* By hand there is a load, and something to judge, when a command says so. */
static bool
run_has_phase(const struct run *r, const struct run_phase *phase)
{
    if (phase->run == run_phase_heal && r->cut_short)
        return false;
    if (r->options->by_hand == NULL)
        return phase->run != run_phase_session;
    if (phase->run == run_phase_verify || phase->run == run_phase_load)
        return false;
    return r->bundle != NULL || phase->run == run_phase_provision ||
           phase->run == run_phase_deploy || phase->run == run_phase_session ||
           phase->run == run_phase_teardown;
}

static void
run_all_phases(struct run *r)
{
    struct keeper *keeper = NULL;
    bool failed = false;

    for (size_t i = 0; i < ARRAY_LEN(run_phases); i++) {
        const struct run_phase *phase = &run_phases[i];

        if (((failed || signals_count() > 1 || r->cut_short) &&
             !phase->always) ||
            !run_has_phase(r, phase))
            continue;
        if (signals_came() && r->load == NULL && !phase->always) {
            run_mark(r, STATUS_INSUFFICIENT,
                     "interrupted by a signal before the load began");
            failed = true;
            continue;
        }
        if (phase->run == run_phase_verify || phase->run == run_phase_session)
            keeper = keeper_start(&r->site.provider, r->system, r->clock);
        if (phase->run == run_phase_verify)
            run_live_start(r);
        if (phase->run == run_phase_collect ||
            phase->run == run_phase_teardown) {
            run_live_stop(r);
            run_end_keeper(r, TAKE(keeper));
        }
        if (!run_one_phase(r, phase))
            failed = true;
    }
}

/* Of a run that has no report to say so. */
static enum run_status
run_worst(const struct run *r)
{
    enum run_status worst = STATUS_PASSED;

    for (int i = 0; i < STATUS_COUNT; i++)
        if (r->statuses[i])
            worst = run_status_worst(worst, (enum run_status)i);
    return worst;
}

static void
run_look(void *ctx, struct progress_view *ret)
{
    struct run *r = ctx;
    struct load_stats stats = {.primary = -1};
    int64_t left;

    pthread_mutex_lock(&r->lock);
    memcpy(ret->phase, r->phase, sizeof(ret->phase));
    ret->resting = r->shell_open;
    left = r->phase_deadline_ns - clock_now_ns(r->clock);
    if (r->load != NULL)
        load_stats(r->load, &stats);
    if (r->nemesis != NULL)
        nemesis_current(r->nemesis, ret->fault);
    pthread_mutex_unlock(&r->lock);
    if (strcmp(ret->phase, "load") == 0)
        ret->left_ns = left > 0 ? left : 0;
    ret->ok = stats.attempts[EVENT_OK];
    ret->fail = stats.attempts[EVENT_FAIL];
    ret->unknown = stats.attempts[EVENT_UNKNOWN];
    if (stats.primary >= 0)
        snprintf(ret->primary, sizeof(ret->primary), "%s",
                 r->site.provider.cluster.nodes[stats.primary].name);
}

static void
run_release(struct run *r)
{
    run_live_stop(r);
    load_free(r->load);
    if (r->history != NULL)
        history_writer_tap(r->history, NULL, NULL);
    nemesis_free(r->nemesis);
    journal_close(r->journal);
    if (r->faults_file != NULL)
        fclose(r->faults_file);
    if (r->workload != NULL)
        r->workload->ops->free(r->workload);
    history_writer_abandon(r->history);
    plan_release(&r->plan);
    bundle_free(r->bundle);
    system_free(r->system);
    scenario_free(r->scenario);
    loss_free(r->loss);
    json_decref(r->notes);
    json_decref(r->remarks);
    json_decref(r->phases);
    json_decref(r->analysis);
    json_decref(r->own_checkers);
    json_decref(r->expectation);
    json_decref(r->failure);
    json_decref(r->seen_nodes);
    free(r->replica_path);
    free(r->harm_path);
    pthread_mutex_destroy(&r->lock);
}

int
run_scenario(const struct run_options *options, struct run_result *ret,
             struct error *err)
{
    struct run *r = xcalloc(1, sizeof(*r));
    struct progress *progress;
    int result;

    r->options = options;
    r->result = ret;
    r->clock = clock_monotonic();
    r->notes = json_array();
    r->remarks = json_array();
    r->phases = json_array();
    r->own_checkers = json_array();
    r->started_ns = clock_now_ns(r->clock);
    r->started_wall_ns = clock_wall_ns();
    r->suspended_ns = clock_suspended_ns();
    clock_since_init(&r->since, r->clock, r->started_ns);
    pthread_mutex_init(&r->lock, NULL);
    signals_catch();
    result = run_phase_plan(r, err);
    if (result == 0) {
        progress =
            options->quiet ? NULL : progress_start(r->clock, run_look, r);
        run_all_phases(r);
        progress_stop(progress);
        if (r->bundle == NULL)
            ret->status = run_worst(r);
        ret->interrupted = signals_came();
    }
    run_release(r);
    free(r);
    return result;
}
