/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A backlog or a schedule does not stall for longer than a lease and the
 * recovery time (table/service.h), even if a later restart revives it.
 */
#include "config.h"

#include "analyzer/checkers/jobs/rules.h"
#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/table/service.h"
#include "base/compare.h"

struct stall {
    const struct service_gap *gap; /* NULL: none was found */
    struct service_gap span;
    int64_t late_ns;
};

/* Returns the deadline for a call in a span, or SERVICE_TIME_MAX. */
typedef int64_t stall_deadline(const struct service_timeline *s,
                               const struct service_gap *span);

static uint32_t
stalls_first_call(const struct table *t, int64_t time_ns)
{
    const struct jobs *j = t->jobs;

    return LOWER_BOUND(j->call_count, i,
                       service_time(t, j->calls[i].begin) < time_ns);
}

static int64_t
stalls_patience_ns(const struct service_timeline *s)
{
    return service_clamp(s->recovery_ns +
                         service_clamp(s->table->jobs->promises.lease_ns));
}

/* Returns the first stall, and if possible one that starvation cannot explain.
 */
static struct stall
stalls_search(const struct service_timeline *s, const struct service_gaps *gaps,
              stall_deadline *deadline)
{
    const struct service_gaps *calm = &s->calm_nodes;
    struct stall best = {0};

    for (size_t g = 0; g < gaps->count; g++) {
        struct stall one = {.gap = &gaps->items[g]};

        for (size_t i = service_gaps_after(calm, one.gap->from_ns);
             i < calm->count && calm->items[i].from_ns < one.gap->to_ns; i++) {
            one.span = service_overlap(one.gap, &calm->items[i]);
            if (service_gap_ns(&one.span) <= stalls_patience_ns(s) ||
                (one.late_ns = one.span.to_ns - deadline(s, &one.span)) <= 0)
                continue;
            if (one.late_ns > service_lost_ns(s, &one.span))
                return one;
            best = best.gap == NULL ? one : best;
        }
    }
    return best;
}

/* The stalls of a gap count as one that ends with it. */
static void
stalls_check_hidden(struct checker_run *run, const struct service_gaps *gaps,
                    stall_deadline *deadline, const char *what)
{
    const struct service_timeline *s = run->service;

    for (size_t g = 0; g < gaps->count; g++) {
        const struct service_gap *gap = &gaps->items[g];
        struct service_sum sum =
            service_add_up(s, NULL, gap, stalls_patience_ns(s));
        const struct service_gap span = {
            .from_ns = gap->to_ns - sum.unexplained_ns, .to_ns = gap->to_ns};

        if (sum.unexplained_ns > stalls_patience_ns(s) &&
            deadline(s, &span) < span.to_ns) {
            outages_doubt(run, what, gap, &sum,
                          deadline(s, &span) - span.from_ns);
            return;
        }
    }
}

/* Returns the longest gap that began and ended in one calm period. */
static int64_t
stalls_usual_ns(const struct service_timeline *s,
                const struct service_gaps *gaps)
{
    int64_t ns = s->least_ns;

    for (size_t g = 0; g < gaps->count; g++) {
        const struct service_gap *gap = &gaps->items[g];
        const struct service_gap *calm =
            service_gap_at(&s->calm_nodes, gap->from_ns);

        if (calm != NULL && gap->to_ns < calm->to_ns)
            ns = MAX(ns, service_gap_ns(gap));
    }
    return ns;
}

/* Workers that have not called since the last heal may still be recovering. */
static void
stalls_postpone(struct checker_run *run, const struct service_gaps *gaps,
                int64_t period_ns)
{
    const struct service_timeline *s = run->service;
    const struct table *t = run->table;
    int64_t usual_ns = MAX(stalls_usual_ns(s, gaps), period_ns);

    for (size_t g = 0; g < gaps->count; g++) {
        const struct service_gap *gap = &gaps->items[g];
        const struct service_gap *calm =
            service_gap_at(&s->calm_nodes, gap->from_ns);

        if (outages_was_cut_short(s, gap, calm) &&
            calm->to_ns - gap->from_ns > usual_ns &&
            stalls_first_call(t, calm->from_ns) <
                stalls_first_call(t, calm->to_ns))
            outages_postpone(run, gap, calm);
    }
}

void
stalls_excuse(struct checker_run *run)
{
    stalls_postpone(run, &run->service->backlog, 0);
    stalls_postpone(run, &run->service->schedule,
                    service_clamp(run->table->jobs->promises.every_ns));
}

/* ---- the backlog ---- */

/* Counts the jobs that were accepted by a time and first ran after the span. */
static uint32_t
stalls_count_waiting(const struct table *t, const struct service_gap *span,
                     int64_t by_ns, uint32_t *ret_first)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < t->jobs->count; i++) {
        const struct job_record *job = &t->jobs->items[i];

        if (job->accepted != TABLE_NONE && job->first_call != TABLE_NONE &&
            service_time(t, job->accepted) <= by_ns &&
            service_time(t, t->jobs->calls[job->first_call].begin) >=
                span->to_ns &&
            count++ == 0)
            *ret_first = i;
    }
    return count;
}

/* A system may delay all its jobs, or a few of them for any time. */
static int64_t
stalls_backlog_deadline(const struct service_timeline *s,
                        const struct service_gap *span)
{
    int64_t patience_ns = stalls_patience_ns(s) + s->shortest_wait_ns;
    uint32_t first;

    return stalls_count_waiting(s->table, span, span->to_ns - patience_ns,
                                &first) < LOST_STOPPED_JOBS
               ? SERVICE_TIME_MAX
               : span->from_ns + patience_ns;
}

static void
stalls_check_revived_backlog(struct checker_run *run, const char *what)
{
    const struct service_timeline *s = run->service;
    int64_t usual_ns =
        service_usual_recovery_ns(s, &s->backlog) + s->shortest_wait_ns;
    uint32_t first;

    for (size_t g = 0;
         g < s->backlog.count && run->finding.verdict == VERDICT_VALID; g++) {
        struct service_revival r =
            service_find_revival(s, NULL, &s->backlog.items[g], usual_ns);

        if (r.restart != NULL &&
            stalls_count_waiting(s->table, &r.stall, r.stall.to_ns, &first) >=
                LOST_STOPPED_JOBS)
            outages_doubt_revival(run, what, &r);
    }
}

void
stalls_check_backlog(struct checker_run *run)
{
    const struct table *t = run->table;
    struct stall stall = stalls_search(run->service, &run->service->backlog,
                                       stalls_backlog_deadline);
    uint32_t first = 0, waiting;

    if (stall.gap == NULL) {
        static const char what[] = "jobs waited and no worker made a call";

        stalls_check_hidden(run, &run->service->backlog,
                            stalls_backlog_deadline, what);
        stalls_check_revived_backlog(run, what);
        return;
    }
    waiting = stalls_count_waiting(t, &stall.span, stall.span.to_ns, &first);
    run->finding.anomaly = FOUND_STALLED_BACKLOG;
    checker_violation(
        run,
        "no worker made a call for %.0f s from %.1f s on, with "
        "no fault active on a node, while %u accepted jobs "
        "waited. The first, %s, ran at %.1f s",
        (double)service_gap_ns(&stall.span) / 1e9,
        (double)stall.span.from_ns / 1e9, waiting, jobs_name(t->jobs, first).s,
        causes_time(t, t->jobs->calls[t->jobs->items[first].first_call].begin));
    witness_event(run, t->jobs->items[first].accepted);
    witness_event(run, t->jobs->calls[t->jobs->items[first].first_call].begin);
    outages_locate(run, stall.gap->from_ns, 0);
    checker_timed(run, stall.span.from_ns, stall.span.to_ns, stall.late_ns);
}

/* ---- the schedule ---- */

/* A tick may queue behind the jobs that were submitted before it was due. */
static int64_t
stalls_schedule_deadline(const struct service_timeline *s,
                         const struct service_gap *span)
{
    const struct table *t = s->table;
    const struct jobs *j = t->jobs;
    int64_t every_ns = service_clamp(j->promises.every_ns);
    int64_t due_ns =
        service_clamp(span->from_ns + stalls_patience_ns(s) + every_ns);
    int64_t turn_ns = due_ns;

    for (uint32_t i = stalls_first_call(t, due_ns);
         i < j->call_count && service_time(t, j->calls[i].begin) < span->to_ns;
         i++)
        if (j->calls[i].job != TABLE_NONE &&
            service_time(t, j->items[j->calls[i].job].submitted) < due_ns)
            turn_ns = service_time(t, j->calls[i].end);
    return turn_ns + every_ns;
}

/* Returns the last call of a tick before a gap that ends at this time. */
static const struct job_call *
stalls_last_tick(const struct table *t, int64_t to_ns)
{
    const struct jobs *j = t->jobs;
    const struct job_call *c =
        &j->calls[MAX(stalls_first_call(t, to_ns), 1) - 1];

    while (c > j->calls && (c->job == TABLE_NONE || !j->items[c->job].is_tick))
        c--;
    return c;
}

/* Returns the first call in a gap of a job that was submitted long after the
 * last tick, if nothing had gone wrong by then; or NULL. */
static const struct job_call *
stalls_find_overtaker(const struct causes *causes,
                      const struct service_gap *gap,
                      const struct job_call *tick)
{
    const struct table *t = causes->table;
    const struct jobs *j = t->jobs;
    double tick_s = causes_time(t, tick->begin);
    double longest_s = 2 * (double)j->promises.every_ns / 1e9 +
                       causes->lease_s + reach_after_s(REACH_JOB_FAULT);

    for (const struct job_call *c = tick + 1;
         c < j->calls + j->call_count &&
         service_time(t, c->begin) <= gap->to_ns;
         c++)
        if (c->job != TABLE_NONE && j->items[c->job].submitted <= c->begin &&
            causes_time(t, j->items[c->job].submitted) - tick_s >= longest_s &&
            causes_between(causes, tick_s - causes->lease_s,
                           causes_time(t, c->begin))
                    .name == NULL)
            return c;
    return NULL;
}

/* Schedulers may skip ticks. Without a recovery time, only the jobs that
 * overtake the missing tick show that the schedule has stopped. */
void
stalls_check_overtaken(struct checker_run *run, const struct causes *causes,
                       enum anomaly stopped)
{
    const struct service_timeline *s = run->service;
    const struct table *t = run->table;

    for (size_t g = 0; s != NULL && g <= s->schedule.count; g++) {
        const struct service_gap *gap =
            g < s->schedule.count ? &s->schedule.items[g] : &s->last_schedule;
        const struct job_call *tick, *c;

        if (!gap->worked)
            continue;
        tick = stalls_last_tick(t, gap->ended ? gap->to_ns : SERVICE_TIME_MAX);
        if ((c = stalls_find_overtaker(causes, gap, tick)) == NULL)
            continue;
        checker_rule(run, stopped);
        checker_violation_at(
            run, c->begin, TABLE_NONE,
            "the schedule stopped: no tick came for %.0f s after %s by %s, "
            "although jobs ran and nothing had gone wrong",
            causes_time(t, c->begin) - causes_time(t, tick->begin),
            jobs_name(t->jobs, tick->job).s, describe_call(t, tick).s);
        witness_call(run, tick);
        witness_call(run, c);
        return;
    }
}

static void
stalls_check_revived_schedule(struct checker_run *run, const char *what)
{
    const struct service_timeline *s = run->service;
    int64_t usual_ns = service_usual_recovery_ns(s, &s->schedule) +
                       service_clamp(s->table->jobs->promises.every_ns);

    for (size_t g = 0;
         g < s->schedule.count && run->finding.verdict == VERDICT_VALID; g++) {
        struct service_revival r =
            service_find_revival(s, NULL, &s->schedule.items[g], usual_ns);

        if (r.restart != NULL)
            outages_doubt_revival(run, what, &r);
    }
}

void
stalls_check_schedule(struct checker_run *run, enum anomaly stopped)
{
    const struct table *t = run->table;
    const struct job_call *last;
    struct stall stall;

    if (run->service == NULL || run->service->recovery_ns == 0 ||
        !table_knows_nodes(t) || run->finding.verdict != VERDICT_VALID)
        return;
    stall = stalls_search(run->service, &run->service->schedule,
                          stalls_schedule_deadline);
    if (stall.gap == NULL) {
        static const char what[] = "no tick came";

        stalls_check_hidden(run, &run->service->schedule,
                            stalls_schedule_deadline, what);
        stalls_check_revived_schedule(run, what);
        return;
    }
    last = stalls_last_tick(t, stall.gap->to_ns);
    checker_rule(run, stopped);
    checker_violation(run,
                      "the schedule stopped: no tick came for %.0f s from "
                      "%.1f s on, with no fault active on a node. The last "
                      "before was by %s",
                      (double)service_gap_ns(&stall.span) / 1e9,
                      (double)stall.span.from_ns / 1e9,
                      describe_call(t, last).s);
    witness_call(run, last);
    jobs_name_finding(run);
    checker_timed(run, stall.span.from_ns, stall.span.to_ns, stall.late_ns);
}
