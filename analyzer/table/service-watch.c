/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/job-backlog.h"
#include "analyzer/service-watch.h"
#include "analyzer/table/disturbances.h"
#include "analyzer/table/jobs.h"
#include "analyzer/table/outline.h"
#include "analyzer/table/service.h"

/* A lane without requests for so long cannot show that it serves. */
#define WATCH_SILENCE_NS (5 * NS_PER_S)
/* So many writes since the last call have left some jobs to wait. */
#define WATCH_WRITES_MIN 5

int64_t
service_watch_failover(const char *history)
{
    CLEANUP(table_free_p)
    struct table *t = outline_read(history, false, &(struct error){0});
    CLEANUP(service_timeline_free_p) struct service_timeline *s = NULL;
    const struct fault_record *f = t->faults.items;
    int64_t resumed_ns;

    if (t->faults.count == 0)
        return 0;
    s = service_timeline_of_shard(t, fields_text(&f->injected.fields, "shard"));
    resumed_ns = service_resumed_ns(s, f->injected.time_ns);
    return !s->only_reads && resumed_ns < service_clamp(f->healed.time_ns)
               ? resumed_ns
               : 0;
}

bool
service_watch_owes_writes(const char *history)
{
    CLEANUP(table_free_p)
    struct table *t = outline_read(history, false, &(struct error){0});
    CLEANUP(service_timeline_free_p)
    struct service_timeline *s = service_timeline_new(t);

    return service_owes_writes(s);
}

/* Returns the gap that the lane is in, if it owes service; or NULL. */
static const struct service_gap *
watch_find_gap(const struct service_timeline *s,
               const struct service_lane *lane)
{
    const struct service_gap *gap;

    if (lane->gaps.count == 0 || !service_lane_is_owed(s, lane))
        return NULL;
    gap = &lane->gaps.items[lane->gaps.count - 1];
    return gap->ended || !gap->worked ||
                   s->to_ns - gap->to_ns > WATCH_SILENCE_NS
               ? NULL
               : gap;
}

static int64_t
watch_lost_ns(const struct service_timeline *s, const struct service_gap *span)
{
    return MIN(service_lost_ns(s, span), SERVICE_EXTENSION_NS);
}

static bool
watch_has_stalled(const struct service_timeline *s,
                  const struct service_lane *lane,
                  const struct service_gap *gap)
{
    for (size_t i = service_gaps_after(&s->calm, gap->from_ns);
         i < s->calm.count; i++) {
        struct service_gap span = service_overlap(gap, &s->calm.items[i]);
        struct service_stall stall = service_measure(s, lane, &span);

        if (stall.proven_ns - watch_lost_ns(s, &span) >
                s->longest_recovery_ns &&
            service_is_significant(lane, stall.unserved))
            return true;
    }
    return false;
}

/* Writes that still wait since the fault have had no time to fail. A thin load
 * may never prove a stall, so it gets twice the recovery time. */
static bool
watch_is_recovering(const struct service_timeline *s,
                    const struct service_lane *lane,
                    const struct service_gap *gap, bool at_once)
{
    const struct service_gap *calm = service_gap_at(&s->calm, s->to_ns - 1);
    struct service_gap span;
    uint32_t unserved;
    bool outlasts;

    if (calm == NULL)
        return false;
    span = service_overlap(gap, calm);
    unserved = service_measure(s, lane, &span).unserved;
    outlasts = gap->from_ns < calm->from_ns && calm->from_ns < gap->to_ns;
    if (unserved == 0)
        return outlasts && lane->kind == LANE_WRITES &&
               service_gap_ns(calm) < WATCH_SILENCE_NS;
    return (at_once || outlasts || service_is_significant(lane, unserved)) &&
           service_gap_ns(&span) - watch_lost_ns(s, &span) <=
               2 * s->longest_recovery_ns;
}

/* Returns whether the workers owe a call. Those that have called since the heal
 * may only be between two polls. The others may not have got a job yet. */
static bool
watch_owes_call(const struct service_timeline *s,
                const struct service_gap *calm)
{
    const struct table *t = s->table;
    const struct service_gap *idle = &s->last_backlog;
    bool called = idle->from_ns >= calm->from_ns;
    uint32_t least = called ? WATCH_WRITES_MIN : 1, writes = 0;

    if (called ? service_gap_ns(idle) <= s->least_ns
               : service_gap_ns(calm) < WATCH_SILENCE_NS)
        return !called;
    for (uint32_t at = s->end;
         at-- > s->first && writes < least &&
         service_time(t, t->attempts.invoke[at]) > idle->from_ns;)
        writes +=
            s->requests[at].writes && s->requests[at].reply == REPLY_SERVED;
    return writes == least;
}

/* 'idle' has no calls, which are due at least each 'every_ns'. */
static enum service_state
watch_find_idle_state(const struct service_timeline *s,
                      const struct service_gap *idle,
                      const struct service_gap *calm, int64_t every_ns)
{
    int64_t lease_ns = service_clamp(s->table->jobs->promises.lease_ns);
    struct service_gap span = service_overlap(idle, calm);

    if (!idle->worked || calm->from_ns == s->from_ns ||
        service_gap_ns(idle) <= 2 * every_ns ||
        idle->from_ns - calm->from_ns >
            reach_rules[REACH_CONNECTIONS].after_ns + every_ns)
        return SERVICE_SERVING;
    span.to_ns = MIN(span.to_ns, s->to_ns);
    return service_gap_ns(&span) - watch_lost_ns(s, &span) - WATCH_SILENCE_NS -
                       (lease_ns <= JOB_BACKLOG_WAIT_MAX_NS ? lease_ns : 0) >
                   s->longest_recovery_ns + 2 * every_ns
               ? SERVICE_STALLED
               : SERVICE_RECOVERING;
}

/* A plan does not wait for a tick whose period exceeds the recovery time. */
static enum service_state
watch_find_jobs_state(const struct service_timeline *s)
{
    const struct service_gap *calm = service_gap_at(&s->calm, s->to_ns - 1);
    enum service_state workers = SERVICE_SERVING, ticks = SERVICE_SERVING;
    int64_t every_ns;

    if (s->table->jobs == NULL || calm == NULL)
        return SERVICE_SERVING;
    every_ns = service_clamp(s->table->jobs->promises.every_ns);
    if (watch_owes_call(s, calm))
        workers = watch_find_idle_state(s, &s->last_backlog, calm, 0);
    if (every_ns > 0 && every_ns <= MIN(s->recovery_ns, SERVICE_TIME_MAX / 2))
        ticks = watch_find_idle_state(s, &s->last_schedule, calm, every_ns);
    return MAX(workers, ticks);
}

enum service_state
service_watch_state(const char *history, bool at_once)
{
    CLEANUP(table_free_p)
    struct table *t = outline_read(history, false, &(struct error){0});
    CLEANUP(service_timeline_free_p)
    struct service_timeline *s = service_timeline_new(t);
    enum service_state state = watch_find_jobs_state(s);

    for (uint32_t l = 0; l < s->lane_count && state != SERVICE_STALLED; l++) {
        const struct service_lane *lane = &s->lanes[l];
        const struct service_gap *gap = watch_find_gap(s, lane);

        if (gap != NULL && watch_has_stalled(s, lane, gap))
            state = SERVICE_STALLED;
        else if (gap != NULL && watch_is_recovering(s, lane, gap, at_once))
            state = SERVICE_RECOVERING;
    }
    return state;
}
