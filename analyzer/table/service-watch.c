/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/service-watch.h"
#include "analyzer/table/outline.h"
#include "analyzer/table/service.h"

/* A lane that nobody has asked for so long cannot show that it serves. */
#define WATCH_SILENCE_NS (5 * NS_PER_S)

/* Other shards take writes without a failover. */
static bool
watch_is_in_shard(const struct table *t, uint32_t attempt, const char *shard)
{
    uint16_t own = t->attempts.outline[attempt].shard;

    return shard[0] == '\0' || own == 0 || strcmp(t->names[own], shard) == 0;
}

int64_t
service_watch_failover(const char *history)
{
    CLEANUP(table_free_p)
    struct table *t = outline_read(history, false, &(struct error){0});
    const struct fault_record *f = t->faults.items;
    const struct attempts *a = &t->attempts;
    uint32_t first;

    if (t->faults.count == 0)
        return 0;
    first = f->healed.event;
    for (uint32_t at = 0; at < a->count && a->invoke[at] < first; at++)
        if (a->invoke[at] > f->injected.event && a->outline[at].mutation &&
            a->outcome[at] == OUTCOME_OK &&
            watch_is_in_shard(t, at, fields_text(&f->injected.fields, "shard")))
            first = MIN(first, a->complete[at]);
    return first == f->healed.event ? 0 : table_time(t, first);
}

/* Returns the stall that the lane is in, or one without requests. */
static struct service_stall
watch_measure(const struct service_timeline *s, const struct service_lane *lane,
              const struct service_gap *calm)
{
    const struct service_gap *gap;
    struct service_gap span;
    struct service_stall stall;

    if (lane->gaps.count == 0 || !service_lane_is_owed(s, lane))
        return (struct service_stall){0};
    gap = &lane->gaps.items[lane->gaps.count - 1];
    if (gap->ended || !gap->worked || s->to_ns - gap->to_ns > WATCH_SILENCE_NS)
        return (struct service_stall){0};
    span = service_overlap(gap, calm);
    stall = service_measure(s, lane, &span);
    stall.proven_ns -= service_starved_ns(s, span.from_ns, span.to_ns);
    return stall;
}

bool
service_watch_is_recovering(const char *history)
{
    CLEANUP(table_free_p)
    struct table *t = outline_read(history, false, &(struct error){0});
    CLEANUP(service_timeline_free_p)
    struct service_timeline *s = service_timeline_new(t);
    const struct service_gap *calm = service_gap_at(&s->calm, s->to_ns - 1);
    bool recovering = false;

    for (uint32_t i = 0; calm != NULL && i < s->lane_count; i++) {
        struct service_stall stall = watch_measure(s, &s->lanes[i], calm);

        if (stall.proven_ns > s->recovery_ns &&
            service_is_significant(&s->lanes[i], stall.unserved))
            return false;
        recovering |= stall.unserved > 0;
    }
    return recovering;
}
