/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/excuses.h"
#include "analyzer/service-watch.h"
#include "deployment/monitor.h"
#include "harness/trial/trial-internal.h"
#include "harness/trial/trial-overtime.h"
#include "harness/trial/trial-pace.h"
#include "workloads/catalog.h"

#define OVERTIME_POLL_NS (100 * NS_PER_MS)
/* The load goes on for so long after the last excuse has expired. */
#define OVERTIME_CALM_NS (5 * NS_PER_S)
/* Stalls of the host excuse anomalies too. So many calms may have one. */
#define OVERTIME_CALMS_MAX 3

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
    bool healed = overtime_end_faults(t);
    struct patience wait = patience_begin(t, trial_recovery_ns(t));
    int64_t look_ns;

    if (!healed) {
        wait.length_ns = MIN(wait.length_ns, NEMESIS_RENEW_NS);
        wait.most_ns = wait.length_ns;
    }
    do {
        look_ns = -clock_now_ns(clock_monotonic());
        if (history_sync(t->records.history, &(struct error){0}) < 0 ||
            !service_watch_owes_writes(t->records.history_path))
            return;
        look_ns += clock_now_ns(clock_monotonic());
    } while (!patience_is_over(&wait) &&
             overtime_rest(t, MAX(OVERTIME_POLL_NS, look_ns)));
}

/* Returns for how long the load has to go on, for any of the workloads. */
static int64_t
overtime_find_calm_ns(struct trial *t)
{
    int64_t expiry_ns = 0;

    for (const struct trial *m = t; m != NULL; m = m->next) {
        int64_t ns = excuses_find_expiry_ns(m->records.history_path);

        expiry_ns = MAX(expiry_ns, ns);
    }
    return expiry_ns == 0
               ? 0
               : expiry_ns + OVERTIME_CALM_NS - clock_now_ns(&t->since.clock);
}

/* The liveness of a quorum is tested under the faults that stay. The heal phase
 * reports a heal that fails. */
static bool
overtime_heal(struct trial *t)
{
    return overtime_end_faults(t) ||
           (!t->spec.scenario->quorum_liveness &&
            nemesis_heal_all(t->nemesis,
                             clock_now_ns(clock_monotonic()) +
                                 TRIAL_HEAL_TIMEOUT_NS,
                             &(struct error){0}) == 0);
}

static uint64_t
overtime_count_served(struct trial *t)
{
    uint64_t attempts[EVENT_KIND_COUNT] = {0};

    trial_count_attempts(t, attempts);
    return attempts[EVENT_OK];
}

static bool
overtime_rest_until(struct trial *t, int64_t until_ns)
{
    while (clock_now_ns(clock_monotonic()) < until_ns)
        if (!overtime_rest(t, OVERTIME_POLL_NS))
            return false;
    return true;
}

/*
 * Excuses expire by the history's clock. The calm after that is the system's
 * time, which it has also got once it has served 'usual' requests. Returns
 * whether the host was starved meanwhile.
 */
static bool
overtime_run_calm(struct trial *t, int64_t length_ns, uint64_t usual)
{
    int64_t starved_ns = monitor_starved_ns(t->deployment->monitor);
    int64_t end_ns = clock_now_ns(clock_monotonic()) + length_ns;
    struct patience calm;
    uint64_t served;

    pthread_mutex_lock(&t->progress.lock);
    t->progress.phase_deadline_ns = end_ns;
    pthread_mutex_unlock(&t->progress.lock);
    if (!overtime_rest_until(t, end_ns - OVERTIME_CALM_NS))
        return false;
    calm = patience_begin(t, MIN(length_ns, OVERTIME_CALM_NS));
    served = overtime_count_served(t);
    if (!overtime_rest_until(t, end_ns))
        return false;
    while (overtime_count_served(t) - served <= usual &&
           !patience_is_over(&calm))
        if (!overtime_rest(t, OVERTIME_POLL_NS))
            return false;
    return monitor_starved_ns(t->deployment->monitor) > starved_ns;
}

/* Runs a calm of this length, and further ones until all excuses have expired.
 */
static void
overtime_run_calms(struct trial *t, int64_t left_ns, uint64_t usual)
{
    int64_t began_ns = clock_now_ns(clock_monotonic());

    for (unsigned calms = 0; left_ns > 0; calms++) {
        if (calms == OVERTIME_CALMS_MAX) {
            trial_mark(t, STATUS_INFRA,
                       "the host was starved for as long as the load went on, "
                       "which can explain the anomalies that were excused");
            break;
        }
        if (calms > 0)
            atomic_store(&t->progress.needs_rest, true);
        if (!overtime_run_calm(t, left_ns, usual))
            break;
        left_ns = overtime_find_calm_ns(t);
    }
    trial_remark(t,
                 "the load went on for %.0f s, to see whether the anomalies "
                 "that faults excuse would outlast them",
                 (double)(clock_now_ns(clock_monotonic()) - began_ns) / 1e9);
}

static bool
overtime_may_need_calm(struct trial *t)
{
    return (plan_fault_count(&t->plan) > 0 ||
            monitor_starved_ns(t->deployment->monitor) > 0) &&
           trial_load_goes_on(t);
}

/* The second look knows when the last fault was healed. */
static void
overtime_await_calm(struct trial *t)
{
    int64_t window_ns =
        t->spec.window_ns - trial_pace_ahead_ns(&t->pace, INT64_MAX);
    double usual = (double)overtime_count_served(t) * OVERTIME_CALM_NS /
                   (double)MAX(window_ns, 1);

    if (overtime_find_calm_ns(t) > 0 && overtime_heal(t))
        overtime_run_calms(t, overtime_find_calm_ns(t), (uint64_t)usual);
}

void
trial_overtime(struct trial *t)
{
    if (json_object_get(trial_system(t)->params, OUTAGE_LIMIT) != NULL &&
        trial_load_goes_on(t))
        overtime_await_writes(t);
    if (overtime_may_need_calm(t))
        overtime_await_calm(t);
}

int
trial_overtime_resume(struct trial *t, bool *ret_resumed, struct error *err)
{
    struct trial *first = t->first;
    int64_t expiry_ns = 0, now_ns, left_ns;

    if (workload_submitter(trial_system(t), t->workload->ops->name) != NULL &&
        !first->spec.manual && trial_worst(first) == STATUS_PASSED &&
        overtime_may_need_calm(first))
        expiry_ns = excuses_find_expiry_ns(t->records.history_path);
    now_ns = clock_now_ns(clock_monotonic());
    left_ns = expiry_ns + OVERTIME_CALM_NS - clock_now_ns(&first->since.clock);
    if (expiry_ns == 0 || now_ns + left_ns <= t->ending.healed_ns) {
        *ret_resumed = false;
        return 0;
    }
    if (load_start(t->load, now_ns + OVERTIME_MAX_NS, err) < 0)
        return -1;
    overtime_run_calms(first, MAX(left_ns, OVERTIME_CALM_NS), UINT64_MAX);
    now_ns = clock_now_ns(clock_monotonic());
    load_extend(t->load, now_ns);
    if (load_join(t->load, err) < 0 ||
        load_resolve(t->load, now_ns + trial_recovery_ns(t),
                     &(struct load_resolve_result){0}, err) < 0)
        return -1;
    *ret_resumed = true;
    return 0;
}
