/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/service-watch.h"
#include "analyzer/table/outline.h"
#include "analyzer/table/service.h"

/* A lane without requests for so long cannot show that it serves. */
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

bool
service_watch_is_recovering(const char *history)
{
    CLEANUP(table_free_p)
    struct table *t = outline_read(history, false, &(struct error){0});
    CLEANUP(service_timeline_free_p)
    struct service_timeline *s = service_timeline_new(t);
    bool recovering = false;

    for (uint32_t l = 0; l < s->lane_count; l++) {
        const struct service_lane *lane = &s->lanes[l];
        const struct service_gap *gap = watch_find_gap(s, lane);

        for (size_t i = 0; gap != NULL && i < s->calm.count; i++) {
            struct service_gap span = service_overlap(gap, &s->calm.items[i]);
            struct service_stall stall = service_measure(s, lane, &span);

            stall.proven_ns -= service_starved_ns(s, span.from_ns, span.to_ns);
            if (stall.proven_ns > s->recovery_ns &&
                service_is_significant(lane, stall.unserved))
                return false;
            recovering |=
                stall.unserved > 0 && s->calm.items[i].to_ns >= s->to_ns;
        }
    }
    return recovering;
}
