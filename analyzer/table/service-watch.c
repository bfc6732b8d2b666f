/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/service-watch.h"
#include "analyzer/table/jobs.h"
#include "analyzer/table/outline.h"
#include "analyzer/table/service.h"

/* A lane without requests for so long cannot show that it serves. */
#define WATCH_SILENCE_NS (5 * NS_PER_S)
/* The stalls of a gap are long once they add up to this part of the recovery
 * time, which is the usual interval of faults. */
#define WATCH_LONG_PARTS 6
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

static bool
watch_is_long(const struct service_timeline *s, const struct service_lane *lane,
              const struct service_gap *gap, int64_t usual_ns)
{
    int64_t least_ns = usual_ns + s->recovery_ns / WATCH_LONG_PARTS;
    struct service_sum sum = service_add_up(s, lane, gap, least_ns);

    return sum.stalls > 1 && sum.all.proven_ns > least_ns &&
           (lane == NULL || service_is_significant(lane, sum.all.unserved));
}

static bool
watch_has_backlog(const struct service_timeline *s)
{
    const struct table *t = s->table;
    uint32_t writes = 0;

    for (uint32_t at = s->end;
         at-- > s->first && writes < WATCH_WRITES_MIN &&
         service_time(t, t->attempts.invoke[at]) > s->last_backlog.from_ns;)
        writes +=
            s->requests[at].writes && s->requests[at].reply == REPLY_SERVED;
    return writes == WATCH_WRITES_MIN;
}

/* Returns whether calls have long been missing, and may still come in time. A
 * plan cannot wait for a lease that exceeds the recovery time. */
static bool
watch_awaits_calls(const struct service_timeline *s,
                   const struct service_gap *gap, int64_t every_ns)
{
    const struct service_gap *calm =
        service_gap_at(&s->calm_nodes, s->to_ns - 1);
    int64_t lease_ns = service_clamp(s->table->jobs->promises.lease_ns);

    return gap->worked && calm != NULL && lease_ns <= s->recovery_ns &&
           every_ns <= s->recovery_ns &&
           watch_is_long(s, NULL, gap, every_ns) &&
           s->to_ns - calm->from_ns - WATCH_SILENCE_NS - lease_ns <=
               s->longest_recovery_ns + 2 * every_ns;
}

static bool
watch_awaits_jobs(const struct service_timeline *s)
{
    int64_t every_ns;

    if (s->table->jobs == NULL || s->lane_count == 0)
        return false;
    every_ns = MIN(service_clamp(s->table->jobs->promises.every_ns),
                   SERVICE_TIME_MAX / 2);
    return (watch_has_backlog(s) &&
            watch_awaits_calls(s, &s->last_backlog, 0)) ||
           (every_ns > 0 && watch_awaits_calls(s, &s->last_schedule, every_ns));
}

enum watch_state { WATCH_SERVING, WATCH_RECOVERING, WATCH_STALLED };

static enum watch_state
watch_find_state(const char *history, bool at_once)
{
    CLEANUP(table_free_p)
    struct table *t = outline_read(history, false, &(struct error){0});
    CLEANUP(service_timeline_free_p)
    struct service_timeline *s = service_timeline_new(t);
    bool recovering = false;

    for (uint32_t l = 0; l < s->lane_count; l++) {
        const struct service_lane *lane = &s->lanes[l];
        const struct service_gap *gap = watch_find_gap(s, lane);

        if (gap == NULL || !(at_once || watch_is_long(s, lane, gap, 0)))
            continue;
        for (size_t i = 0; i < s->calm.count; i++) {
            struct service_gap span = service_overlap(gap, &s->calm.items[i]);
            struct service_stall stall = service_measure(s, lane, &span);

            if (stall.proven_ns - service_lost_ns(s, &span) >
                    s->longest_recovery_ns &&
                service_is_significant(lane, stall.unserved))
                return WATCH_STALLED;
            recovering |=
                stall.unserved > 0 && s->calm.items[i].to_ns >= s->to_ns;
        }
    }
    return recovering || watch_awaits_jobs(s) ? WATCH_RECOVERING
                                              : WATCH_SERVING;
}

bool
service_watch_is_recovering(const char *history, bool at_once)
{
    return watch_find_state(history, at_once) == WATCH_RECOVERING;
}

bool
service_watch_has_stalled(const char *history)
{
    return watch_find_state(history, true) == WATCH_STALLED;
}
