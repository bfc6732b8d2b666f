/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the gaps of a backlog and of a schedule. Each lies between two calls:
 * what never runs again is lost, or stopped, which other rules decide.
 *
 * Workers may back off for any time after a job was refused again and again, so
 * no gap begins with such a call.
 */
#include "config.h"

#include <math.h>

#include "analyzer/table/disturbances.h"
#include "analyzer/table/jobs.h"
#include "analyzer/table/service.h"

/* Returns for each call when the oldest job was accepted whose first call is
 * this or a later one. The caller frees. */
static int64_t *
jobs_list_oldest(struct service_timeline *s)
{
    const struct table *t = s->table;
    const struct jobs *j = t->jobs;
    int64_t *oldest = xcalloc(j->call_count + 1ul, sizeof(*oldest));

    oldest[j->call_count] = s->shortest_wait_ns = SERVICE_TIME_MAX;
    for (uint32_t i = j->call_count; i-- > 0;) {
        const struct job_call *c = &j->calls[i];
        int64_t accepted_ns;

        oldest[i] = oldest[i + 1];
        if (t->outline || c->job == TABLE_NONE ||
            j->items[c->job].first_call != i ||
            j->items[c->job].accepted == TABLE_NONE)
            continue;
        accepted_ns = service_time(t, j->items[c->job].accepted);
        oldest[i] = MIN(oldest[i], accepted_ns);
        s->shortest_wait_ns =
            MIN(s->shortest_wait_ns,
                MAX(service_time(t, c->begin) - accepted_ns, 0));
    }
    return oldest;
}

int64_t
service_ticks_due_ns(const struct table *t, int64_t time_ns)
{
    int64_t due_ns = 0;

    FOR_EACH_DISTURBANCE (d, t, REACH_CLOCKS) {
        int64_t step_ms = fields_number(&d->fault->begun.fields, FAULT_STEP_MS);
        uint32_t healed = MIN(d->at[STAGE_HEALED].event, t->event_count - 1);

        if (step_ms != 0 && service_time(t, d->fault->begun.event) < time_ns)
            due_ns = MAX(due_ns, service_time(t, healed) +
                                     (int64_t)fmin(fabs((double)step_ms), 1e9) *
                                         NS_PER_MS);
    }
    return due_ns;
}

void
service_find_job_gaps(struct service_timeline *s)
{
    const struct table *t = s->table;
    const struct jobs *j = t->jobs;
    CLEANUP_FREE int64_t *oldest = jobs_list_oldest(s);
    /* Since when jobs, and ticks, have made no call. */
    struct service_gap *idle[2] = {&s->last_backlog, &s->last_schedule};

    for (uint32_t i = 0; i < j->call_count; i++) {
        const struct job_call *c = &j->calls[i];
        const struct job_record *job =
            c->job == TABLE_NONE ? NULL : &j->items[c->job];
        bool is_tick = job != NULL && job->is_tick;
        struct service_gap *since = idle[is_tick], gap = *since;

        if (job == NULL)
            continue;
        gap.to_ns = service_time(t, c->begin);
        gap.ended = true;
        gap.from_ns = MAX(gap.from_ns, is_tick ? s->from_ns : oldest[i]);
        if (is_tick)
            gap.from_ns = MAX(gap.from_ns, service_ticks_due_ns(t, gap.to_ns));
        if (gap.worked && (is_tick || service_gap_ns(&gap) >= s->least_ns))
            service_gaps_add(is_tick ? &s->schedule : &s->backlog, gap);
        s->ticks += is_tick && job->first_call == i &&
                    gap.to_ns >= s->from_ns && gap.to_ns < s->to_ns;
        since->worked = !job_call_failed(c) || job->refusals <= 1;
        since->from_ns =
            MAX(since->from_ns,
                c->end == TABLE_NONE ? gap.to_ns : service_time(t, c->end));
    }
    s->last_backlog.to_ns = s->last_schedule.to_ns = service_clamp(t->last_ns);
}
