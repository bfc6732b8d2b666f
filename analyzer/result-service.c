/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <sys/param.h>

#include "analyzer/result-service.h"
#include "base/cleanup.h"
#include "base/clock.h"
#include "base/compare.h"

#define SCHEMA_OF struct outage_fault
static const struct schema outage_fault_schema =
    SCHEMA(MEMBER(id), MEMBER(fault, .never_null = true), MEMBER(nodes));
#undef SCHEMA_OF

#define SCHEMA_OF struct result_outage
const struct schema result_outage_schema = SCHEMA(
    MEMBER(from_ns), MEMBER(to_ns), MEMBER(starved), MEMBER_SPARSE(held_ns),
    MEMBER_SPARSE(lost_ns), MEMBER_SPARSE(cut), MEMBER_SPARSE(rate_limited),
    MEMBER_LIST(faults, outage_fault_schema));
#undef SCHEMA_OF

#define SCHEMA_OF struct downtime
const struct schema downtime_schema =
    SCHEMA(MEMBER(id), MEMBER(ns), MEMBER_SPARSE(lost_ns),
           MEMBER_SPARSE(starved), MEMBER_SPARSE(unfinished));
#undef SCHEMA_OF

#define SCHEMA_OF struct class_downtime
const struct schema class_downtime_schema =
    SCHEMA(MEMBER(class, .never_null = true), MEMBER(faults),
           MEMBER_LIST(times, downtime_schema), MEMBER(median_ns),
           MEMBER(worst_ns), MEMBER(starved));
#undef SCHEMA_OF

#define SCHEMA_OF struct result_longest
const struct schema result_longest_schema =
    SCHEMA(MEMBER(uptime_ns), MEMBER(outage_ns), MEMBER_SPARSE(retry_ns),
           MEMBER_SPARSE(remembers_ns));
#undef SCHEMA_OF

#define SCHEMA_OF struct result_service
const struct schema result_service_schema = SCHEMA(
    MEMBER(load_ns), MEMBER(outage_count), MEMBER(outage_ns),
    MEMBER_LIST(classes, class_downtime_schema),
    MEMBER_LIST(outages, result_outage_schema), MEMBER(calm_requests),
    MEMBER(calm_failures), MEMBER(calm_error), MEMBER_SPARSE(backlog_stall_ns),
    MEMBER_SPARSE(ticks), MEMBER_SPARSE(ticks_expected),
    MEMBER_SPARSE(tick_gap_ns), MEMBER_STRUCT(longest, result_longest_schema),
    MEMBER_SPARSE(starved));
#undef SCHEMA_OF

void
result_longest_add(struct result_longest *all, const struct result_longest *one)
{
    all->uptime_ns = MAX(all->uptime_ns, one->uptime_ns);
    all->outage_ns = MAX(all->outage_ns, one->outage_ns);
    all->retry_ns = MAX(all->retry_ns, one->retry_ns);
    all->remembers_ns = MAX(all->remembers_ns, one->remembers_ns);
}

static void
longest_put_time(struct buf *out, const char *before, int64_t ns)
{
    double s = (double)ns / 1e9;

    if (s >= 7200)
        buf_printf(out, "%s%.0f h", before, s / 3600);
    else if (s >= 600)
        buf_printf(out, "%s%.0f min", before, s / 60);
    else
        buf_printf(out, "%s%.*f s", before, s < 10, s);
}

void
result_longest_put(struct buf *out, const struct result_longest *l)
{
    if (l->uptime_ns == 0)
        return;
    longest_put_time(out, "uptime ", l->uptime_ns);
    if (l->outage_ns > 0)
        longest_put_time(out, ", outage of a node ", l->outage_ns);
    if (l->retry_ns > 0)
        longest_put_time(out, ", retry age ", l->retry_ns);
}

/* Clients retry only in the first part of a window. */
void
result_longest_put_gap(struct buf *out, const struct result_longest *l)
{
    if (l->retry_ns == 0 || l->retry_ns >= l->remembers_ns / 2)
        return;
    longest_put_time(out, "retries older than ", l->retry_ns);
    longest_put_time(out, ", although 'remembers' promises ", l->remembers_ns);
}

void
class_downtime_sum_up(struct class_downtime *c)
{
    size_t count = c->times.count;
    CLEANUP_FREE int64_t *ns = xcalloc(count + 1, sizeof(*ns));

    c->median_ns = c->worst_ns = 0;
    c->starved = false;
    if (count == 0)
        return;
    for (size_t i = 0; i < count; i++) {
        ns[i] = c->times.items[i]->ns;
        c->starved |= c->times.items[i]->starved;
    }
    qsort(ns, count, sizeof(*ns), compare_i64);
    c->median_ns = (ns[(count - 1) / 2] + ns[count / 2]) / 2;
    c->worst_ns = ns[count - 1];
}

void
class_downtime_put(struct buf *out, const struct class_downtime *c)
{
    const char *bound = "";

    FOR_EACH (time, c->times)
        if (time->unfinished)
            bound = "at least ";
    if (c->times.count == 0)
        buf_puts(out, "none (");
    else if (c->times.count == 1)
        buf_printf(out, "%s%.1f s (1 of ", bound, (double)c->worst_ns / 1e9);
    else
        buf_printf(out, "median %.1f s, worst %s%.1f s (%zu of ",
                   (double)c->median_ns / 1e9, bound, (double)c->worst_ns / 1e9,
                   c->times.count);
    buf_printf(out, "%" PRId64 " fault%s%s)", c->faults,
               c->faults == 1 ? "" : "s", c->starved ? ", starved host" : "");
}

void
result_service_put_failures(struct buf *out, const struct result_service *s)
{
    double percent;

    if (s->calm_requests == 0) {
        buf_puts(out, "no request was sent outside faults");
        return;
    }
    if (s->calm_failures == 0) {
        buf_printf(out, "none of %" PRId64 " requests failed outside faults",
                   s->calm_requests);
        return;
    }
    percent = 100 * (double)s->calm_failures / (double)s->calm_requests;
    buf_printf(out,
               "%" PRId64 " of %" PRId64
               " requests (%.*f %%) failed outside faults",
               s->calm_failures, s->calm_requests,
               (percent < 10) + (percent < 0.1), percent);
    if (s->calm_error != NULL)
        buf_printf(out, ", most often with %s", s->calm_error);
}

void
result_service_put_jobs(struct buf *out, const char *before,
                        const struct result_service *s)
{
    if (s->backlog_stall_ns > 0)
        buf_printf(out, "%sthe backlog stalled for at most %.1f s", before,
                   (double)s->backlog_stall_ns / 1e9);
    if (s->ticks_expected > 0)
        buf_printf(
            out,
            "%s%" PRId64 " of %" PRId64 " ticks came, at most %.1f s apart",
            before, s->ticks, s->ticks_expected, (double)s->tick_gap_ns / 1e9);
}

void
result_outage_put(struct buf *out, const struct result_outage *o)
{
    const char *before = ", under ";

    buf_printf(out, "%s%.1f s at %.1f s", result_outage_bound(o),
               (double)(o->to_ns - o->from_ns) / 1e9, (double)o->from_ns / 1e9);
    FOR_EACH (f, o->faults) {
        buf_printf(out, "%s%s", before, f->fault);
        for (size_t i = 0; i < f->nodes.count; i++)
            buf_printf(out, "%s%s", i == 0 ? " of " : ", ", f->nodes.items[i]);
        before = " and ";
    }
    if (o->faults.count == 0)
        buf_puts(out, ", under no fault");
    if (o->held_ns >= NS_PER_S)
        buf_printf(out, ", after %.0f s down", (double)o->held_ns / 1e9);
    if (o->rate_limited)
        buf_puts(out, ", rate limited");
    if (o->starved)
        buf_puts(out, ", on a starved host");
}
