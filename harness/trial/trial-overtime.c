/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/analysis.h"
#include "analyzer/analyzer.h"
#include "analyzer/job-backlog.h"
#include "analyzer/service-watch.h"
#include "base/json-get.h"
#include "harness/trial/live-judge.h"
#include "harness/trial/patience.h"
#include "harness/trial/trial-internal.h"
#include "harness/trial/trial-overtime.h"

#define OVERTIME_POLL_NS (100 * NS_PER_MS)
/* The load goes on for so long after the last excuse has expired. */
#define OVERTIME_CALM_NS (5 * NS_PER_S)
/* Each wait here has a shorter deadline of its own. */
#define OVERTIME_MAX_NS (24 * 3600 * NS_PER_S)

static bool
overtime_has_limit(const struct trial *t)
{
    return json_object_get(trial_system(t)->params, "max_outage") != NULL;
}

static bool
overtime_has_excuses(const struct trial *t)
{
    return trial_cluster(t)->downstream != NULL &&
           plan_fault_count(&t->plan) > 0;
}

int64_t
trial_overtime_deadline_ns(const struct trial *t, int64_t window_end_ns)
{
    return window_end_ns + (overtime_has_limit(t) || overtime_has_excuses(t)
                                ? OVERTIME_MAX_NS
                                : 0);
}

/* Returns whether all faults have ended. Some last until the heal phase. */
static bool
overtime_end_faults(struct trial *t)
{
    struct nemesis_summary faults = {0};

    if (t->nemesis != NULL) {
        nemesis_stop(t->nemesis);
        nemesis_summary(t->nemesis, &faults);
    }
    return faults.under_way == 0;
}

/* Returns false if the load cannot go on. */
static bool
overtime_rest(struct trial *t, int64_t ns)
{
    clock_sleep_ns(clock_monotonic(), ns);
    trial_network_poll(t);
    return trial_load_goes_on(t);
}

/* Nobody renews the leases of the faults that stay. A look reads the whole
 * history, so the clients get as much time as it took. */
static void
overtime_await_writes(struct trial *t)
{
    int64_t limit_ns = overtime_end_faults(t)
                           ? trial_recovery_ns(t)
                           : MIN(trial_recovery_ns(t), NEMESIS_RENEW_NS);
    const struct patience wait =
        patience_begin(t->deployment->monitor, limit_ns);
    int64_t look_ns;

    do {
        look_ns = -clock_now_ns(clock_monotonic());
        if (history_sync(t->records.history, &(struct error){0}) < 0 ||
            !service_watch_owes_writes(t->records.history_path))
            return;
        look_ns += clock_now_ns(clock_monotonic());
    } while (!patience_is_over(&wait) &&
             overtime_rest(t, MAX(OVERTIME_POLL_NS, look_ns)));
}

/* Returns until when, in the history's time, the load has to go on. A violation
 * needs no more of it. */
static int64_t
overtime_find_calm_end(const struct trial *t)
{
    const struct analyzer_options options = {.deadline_ns = LIVE_LOOK_MAX_NS,
                                             .origin = ORIGIN_RUN,
                                             .growing = true,
                                             .jobs = 1};
    CLEANUP(analysis_free_p) struct analysis *analysis = NULL;
    struct error ignored = {0}; /* the phase 'analyse' reports it */
    int64_t until_ns = 0;

    if (history_sync(t->records.history, &ignored) < 0 ||
        analyzer_run(t->records.history_path, &options, &analysis, &ignored) <
            0 ||
        result_first(analysis->whole, CHECKED_INVALID) != NULL)
        return 0;
    FOR_EACH (checker, analysis->whole->checkers)
        until_ns =
            MAX(until_ns, json_get_int(checker->details, JOB_EXCUSED_UNTIL));
    return until_ns == 0 ? 0 : until_ns + OVERTIME_CALM_NS;
}

/* The second look knows when the last fault was healed. */
static void
overtime_await_calm(struct trial *t)
{
    struct clock *clock = &t->since.clock;
    int64_t began_ns = clock_now_ns(clock), until_ns;

    if (overtime_find_calm_end(t) <= began_ns || !overtime_end_faults(t))
        return;
    until_ns = overtime_find_calm_end(t);
    pthread_mutex_lock(&t->progress.lock);
    t->progress.phase_deadline_ns += MAX(until_ns - began_ns, 0);
    pthread_mutex_unlock(&t->progress.lock);
    while (clock_now_ns(clock) < until_ns && overtime_rest(t, OVERTIME_POLL_NS))
        continue;
    trial_remark(t,
                 "the load went on for %.0f s, to see whether the anomalies "
                 "that faults excuse would outlast them",
                 (double)(clock_now_ns(clock) - began_ns) / 1e9);
}

void
trial_overtime(struct trial *t)
{
    if (overtime_has_limit(t) && trial_load_goes_on(t))
        overtime_await_writes(t);
    if (overtime_has_excuses(t) && trial_load_goes_on(t))
        overtime_await_calm(t);
}
