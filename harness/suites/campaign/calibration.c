/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The run's window is long enough for the slowest failover. This process reads
 * the history while it grows, and ends the run as soon as it has the figures.
 *
 * Short client timeouts make the failover time precise. A system that cannot
 * answer within them gets a second run with the workload's own. So does one
 * that did not fail over: just after its start, a cluster may have no eligible
 * standby yet. The second run pauses the primary later.
 */
#include "config.h"

#include <string.h>

#include "analyzer/service-watch.h"
#include "artifacts/status.h"
#include "base/faults/fault-stage.h"
#include "base/file.h"
#include "base/rng.h"
#include "base/signals.h"
#include "deployment/keeper.h"
#include "harness/run/subject/sketch.h"
#include "harness/suites/campaign/calibration.h"
#include "harness/trial/trial-restart.h"

#define CALIBRATION_POLL_NS (250 * NS_PER_MS)
#define CALIBRATION_CALM_S 2
#define CALIBRATION_CALM_AGAIN_S 15
#define CALIBRATION_PAUSE_S 60
#define CALIBRATION_TIMEOUT_MS 300
/* A new primary may take no write until the old one has rejoined. */
#define CALIBRATION_PROMOTED_NS (15 * NS_PER_S)
#define CALIBRATION_FAILURES_MAX 3

/* ---- the history ---- */

struct calibration_scan {
    int64_t load_ns, calm_end_ns, paused_ns, served_ns,
        last_ns; /* 0: not yet */
    bool loading, skipped, aimed;
    int64_t written_ns;  /* when a write first succeeded in the pause */
    int64_t promoted_ns; /* by the operator */
    unsigned failures;   /* of its commands */
    char *failure;       /* gets the last of too many */
    uint64_t calm_count;
};

static void
calibration_scan_event(struct calibration_scan *s, const struct event *e)
{
    if (e->kind == EVENT_NOTE && strcmp(e->function, "phase") == 0 &&
        strcmp(fields_text(&e->fields, "name"), "load") == 0)
        s->loading = true;
    if (e->kind == EVENT_INVOKE && s->loading && s->load_ns == 0)
        s->load_ns = e->time_ns;
    if (e->kind == EVENT_FAULT &&
        fault_stage_of(&e->fields) == FAULT_STAGE_INJECTED) {
        s->paused_ns = e->time_ns;
        s->aimed = fields_flag(&e->fields, "primary") &&
                   fields_get(&e->fields, "error") == NULL;
    }
    s->skipped |= e->kind == EVENT_FAULT &&
                  fault_stage_of(&e->fields) == FAULT_STAGE_SKIPPED;
    s->last_ns = e->time_ns;
    if (keeper_noted(e, KEEPER_FAILED) &&
        ++s->failures == CALIBRATION_FAILURES_MAX)
        snprintf(s->failure, ERROR_TEXT_MAX, "%s",
                 fields_text(&e->fields, "text"));
    if (s->paused_ns != 0 && keeper_noted(e, KEEPER_PROMOTE))
        s->promoted_ns = e->time_ns;
    if (s->promoted_ns != 0 &&
        e->time_ns > s->promoted_ns + CALIBRATION_PROMOTED_NS)
        s->served_ns = s->promoted_ns;
    /* The system also works on attempts that the short timeout has cut off. */
    if ((e->kind == EVENT_OK ||
         (e->kind == EVENT_UNKNOWN && s->calm_count > 0 &&
          string_is(e->error, "timeout"))) &&
        s->load_ns != 0 && s->paused_ns == 0) {
        s->calm_count++;
        s->calm_end_ns = e->time_ns;
    }
    if (s->written_ns != 0 && e->time_ns >= s->written_ns)
        s->served_ns = s->written_ns;
}

bool
calibration_read_history(const char *path, struct calibration *c)
{
    struct error ignored = {0}; /* it may not exist yet, and is not sealed */
    struct history_reader *reader = history_reader_open(path, &ignored);
    struct calibration_scan s = {.written_ns = service_watch_failover(path),
                                 .failure = c->operator_failure};
    struct event e;

    if (reader == NULL)
        return false;
    while (s.served_ns == 0 && history_next(reader, &e, &ignored) > 0 &&
           !(e.kind == EVENT_FAULT &&
             fault_stage_of(&e.fields) == FAULT_STAGE_HEALED))
        calibration_scan_event(&s, &e);
    history_reader_free(reader);
    c->throughput = s.calm_end_ns <= s.load_ns
                        ? 0
                        : (double)s.calm_count * (double)NS_PER_S /
                              (double)(s.calm_end_ns - s.load_ns);
    c->failover_ns = s.served_ns == 0 ? 0 : s.served_ns - s.paused_ns;
    c->stalled =
        s.aimed && s.served_ns == 0 &&
        s.last_ns - s.paused_ns > CALIBRATION_PAUSE_S * NS_PER_S * 3 / 4;
    return s.served_ns != 0 || s.skipped ||
           s.failures >= CALIBRATION_FAILURES_MAX;
}

/* ---- the run ---- */

static json_t *
calibration_scenario(const struct subject *s, bool again)
{
    /* Machines may be emulated, and too slow for short timeouts. */
    bool impatient = !again && (s->provider->traits & NODE_MACHINE) == 0;
    int calm_s = again ? CALIBRATION_CALM_AGAIN_S : CALIBRATION_CALM_S;
    json_t *scenario =
        subject_scenario(s, subject_first_family(s), TRIAL_CALIBRATION);
    json_t *workload = json_object_get(scenario, "workload");
    const char *fault = calibration_fault(s);
    bool pauses = fault != NULL;

    json_object_set_new(workload, "rate", json_integer(0));
    if (impatient)
        json_object_set_new(workload, "attempt_timeout_ms",
                            json_integer(CALIBRATION_TIMEOUT_MS));
    json_object_set_new(
        scenario, "window",
        sketch_seconds((calm_s + (pauses ? CALIBRATION_PAUSE_S + 3 : 0)) *
                       NS_PER_S));
    if (pauses)
        json_object_set_new(
            scenario, "nemesis",
            json_pack("{s:{s:s}, s:[{s:s, s:s, s:o, s:o}]}", "budget",
                      "nodes_down", "all", "faults", "fault", fault, "target",
                      s->system->status == NULL ? "one" : "primary", "at",
                      sketch_seconds(calm_s * NS_PER_S), "duration",
                      sketch_seconds(CALIBRATION_PAUSE_S * NS_PER_S)));
    return scenario;
}

struct calibration_run {
    struct pool *pool;
    struct job job;
    struct lane *lane;                /* while its trial runs */
    const struct ledger_trial *trial; /* when it has ended */
    int64_t looked_ns;
    struct calibration figures;
};

static bool
calibration_start(void *ctx)
{
    struct calibration_run *r = ctx;

    return r->trial == NULL && (r->lane = pool_start(r->pool, &r->job)) != NULL;
}

static void
calibration_tick(void *ctx)
{
    struct calibration_run *r = ctx;

    if (r->lane == NULL || r->lane->bundle == NULL || r->lane->signalled ||
        pool_spent_ns(r->pool) < r->looked_ns + CALIBRATION_POLL_NS)
        return;
    if (calibration_read_history(r->lane->bundle, &r->figures))
        pool_interrupt(r->pool, SIGNALS_PATIENT);
    r->looked_ns = pool_spent_ns(r->pool);
}

static void
calibration_finished(void *ctx, const struct lane *l,
                     const struct manifest *manifest)
{
    struct calibration_run *r = ctx;

    r->trial = l->trial;
    r->lane = NULL;
    /* The machines may be why it has failed. Ending it early is no failure. */
    if (l->trial->status != STATUS_PASSED &&
        l->trial->status != STATUS_INSUFFICIENT)
        pool_retire(r->pool, l);
    if (manifest == NULL)
        return;
    calibration_read_history(l->bundle, &r->figures);
    calibration_read_phases(manifest, &r->figures);
    r->figures.measured = true;
}

/* *ret_found: the run has a finding. */
static int
calibration_run(const struct subject *s, const json_t *next, struct pool *pool,
                bool again, struct calibration *ret, bool *ret_found,
                struct error *err)
{
    static const struct pool_ops ops = {.start = calibration_start,
                                        .finished = calibration_finished,
                                        .tick = calibration_tick,
                                        .keeps_idle = true};
    CLEANUP_FREE char *output = xasprintf("%s/" CALIBRATION_DIR, pool->dir);
    json_auto_t *scenario = calibration_scenario(s, again);
    struct calibration_run r = {.pool = pool,
                                .job = {.purpose = PURPOSE_CALIBRATION,
                                        .definition = scenario,
                                        .output = output,
                                        .target.provider = s->target.provider,
                                        .target.uri = s->target.uri}};
    const char *why = "no operation succeeded";

    if (next != NULL) {
        r.job.stem = CALIBRATION_DIR;
        r.job.further_trials = pool_further_trials(s->provider);
        json_object_set(scenario, "data_disk_mib",
                        json_object_get(next, "data_disk_mib"));
    }
    pool_drain(pool); /* it measures a boot too */
    pool_run(pool, &ops, &r);
    if (pool->failure.kind != ERROR_NONE)
        return error_set(err, pool->failure.kind, "%s", pool->failure.text);
    lane_remove_files(output); /* which is also the stem */
    if (signals_came())
        return error_set(err, ERROR_TRANSIENT, "interrupted by a signal");
    if (r.trial->reason_count > 0)
        why = r.trial->reasons[0].text;
    if (r.figures.operator_failure[0] != '\0')
        return error_set(err, ERROR_CONFIG, "failover: %s",
                         r.figures.operator_failure);
    if (!r.figures.measured)
        return error_set(err, ERROR_ENVIRONMENT, "%s", why);
    if (!ledger_trial_violates(r.trial) && r.figures.throughput == 0)
        return error_set(err, ERROR_ENVIRONMENT, "%.300s (bundle: %s)", why,
                         r.trial->bundle);
    *ret = r.figures;
    *ret_found = ledger_trial_violates(r.trial);
    return 0;
}

const struct ledger_trial *
calibration_violation(const struct ledger *l)
{
    for (size_t i = 0; i < l->count; i++)
        if (l->trials[i]->purpose == PURPOSE_CALIBRATION &&
            ledger_trial_violates(l->trials[i]))
            return l->trials[i];
    return NULL;
}

static bool
calibration_has_suspect(const struct ledger *l)
{
    for (size_t i = 0; i < l->count; i++)
        if (l->trials[i]->purpose == PURPOSE_CALIBRATION &&
            l->trials[i]->suspect_count > 0 &&
            !l->trials[i]->suspects[0].routine)
            return true;
    return false;
}

int
calibration_measure(const struct subject *s, struct pool *pool,
                    struct calibration *ret, struct error *err)
{
    return calibration_measure_before(s, NULL, pool, ret, err);
}

int
calibration_measure_before(const struct subject *s, const json_t *next,
                           struct pool *pool, struct calibration *ret,
                           struct error *err)
{
    CLEANUP_FREE char *own = xasprintf("%s/" CALIBRATION_DIR, pool->dir);
    struct error why = {0};
    struct calibration c = {0};
    bool found = false;

    /* The runs of a test command are too coarse to measure a failover. */
    if (subject_is_command(s, subject_first_family(s))) {
        *ret = calibration_assumed(s);
        return 0;
    }
    for (int i = 0;
         i < 2 && why.kind != ERROR_TRANSIENT && why.kind != ERROR_CONFIG;
         i++) {
        why = (struct error){0};
        if (calibration_run(s, next, pool, i > 0, &c, &found, &why) == 0 &&
            (c.failover_ns > 0 || found || calibration_fault(s) == NULL ||
             s->system->status == NULL ||
             (pool->budget_ns > 0 && pool_left_ns(pool) == 0)))
            break;
    }
    if (!c.measured || why.kind == ERROR_TRANSIENT)
        return error_set(err, why.kind, "calibration: %s", why.text);
    calibration_set_scale(s, &c);
    *ret = c;
    if (calibration_violation(&pool->ledger) == NULL &&
        !calibration_has_suspect(&pool->ledger))
        dir_remove(own, &why);
    return 0;
}

/* ---- the figures ---- */

char *
calibration_text(const struct calibration *c)
{
    char failover[32] = "no failover", restart[32] = "", boot[32] = "";

    if (c->boot_ns > 0)
        snprintf(boot, sizeof(boot), "boot %.1f s, ",
                 (double)c->boot_ns / (double)NS_PER_S);
    if (c->restart_ns > 0)
        snprintf(restart, sizeof(restart), "restart %.1f s, ",
                 (double)c->restart_ns / (double)NS_PER_S);
    if (c->failover_ns > 0)
        snprintf(failover, sizeof(failover), "failover %.1f s",
                 (double)c->failover_ns / (double)NS_PER_S);
    return xasprintf("%sstart %.1f s, %s%s, %.0f operations/s", boot,
                     (double)c->start_ns / (double)NS_PER_S, restart, failover,
                     c->throughput);
}
