/* SPDX-License-Identifier: Apache-2.0 */
/* Measures how long a run has let slow things last. */
#include "config.h"

#include "analyzer/table/disturbances.h"
#include "analyzer/table/service.h"

static int64_t
longest_uptime_ns(const struct service_timeline *s)
{
    int64_t since_ns = s->from_ns, ns = 0;

    FOR_EACH_DISTURBANCE (d, s->table, REACH_FAULT,
                          .traits = FAULT_MAY_LOSE_MEMORY) {
        if (d->fault->injected.event == FAULT_NEVER)
            continue;
        ns = MAX(ns, MIN(service_clamp(d->fault->begun.time_ns), s->to_ns) -
                         since_ns);
        since_ns = MAX(since_ns, service_clamp(d->fault->healed.time_ns));
    }
    return MAX(ns, s->to_ns - since_ns);
}

static int64_t
longest_outage_ns(const struct service_timeline *s)
{
    int64_t ns = 0;

    FOR_EACH_DISTURBANCE (d, s->table, REACH_FAULT,
                          .traits =
                              FAULT_STOPS | FAULT_PAUSES | FAULT_PARTITIONS) {
        const struct fault_record *f = d->fault;
        int64_t end_ns = MIN(f->reproved.time_ns, f->healed.time_ns);

        if (fault_record_is_proven(f))
            ns = MAX(ns, MIN(service_clamp(end_ns), s->to_ns) -
                             service_clamp(f->injected.time_ns));
    }
    return ns;
}

static int64_t
longest_retry_ns(const struct table *t)
{
    int64_t ns = 0;

    for (uint32_t op = 0; t->promises.remembers && op < t->operations.count;
         op++) {
        uint32_t at = attempt_first(t, op);
        int64_t first_ns = service_time(t, t->attempts.invoke[at]);

        while ((at = attempt_next(t, at)) != TABLE_NONE)
            if (t->attempts.outcome[at] == OUTCOME_OK ||
                string_is(t->names[t->attempts.error[at]], REMEMBERS_DUPLICATE))
                ns =
                    MAX(ns, service_time(t, t->attempts.invoke[at]) - first_ns);
    }
    return ns;
}

struct result_longest
service_find_longest(const struct service_timeline *s)
{
    return (struct result_longest){.uptime_ns = longest_uptime_ns(s),
                                   .outage_ns = longest_outage_ns(s),
                                   .retry_ns = longest_retry_ns(s->table),
                                   .remembers_ns = s->table->remembers.for_ns};
}
