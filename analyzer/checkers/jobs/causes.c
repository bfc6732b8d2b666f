/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/jobs/causes.h"
#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/job-backlog.h"
#include "base/array.h"
#include "base/compare.h"
#include "base/json-get.h"

/* A batch of acknowledgements is sent within this time. */
#define BATCH_S 5.0
/* No lease is shorter, unless the system says so. */
#define LEASE_LEAST_S 1.0

#define NO_CAUSE ((struct cause){0})

/* In a finished list, 'to_s' and 'cause' are those of the period that ends last
 * among all up to this one. */
struct period {
    double from_s, to_s;
    struct cause cause;
};

COMPARATOR(period_compare, struct period, ASC(from_s));

static void
periods_add(struct periods *p, struct period one)
{
    ARRAY_GROW(p->items, p->count, p->cap, 16);
    p->items[p->count++] = one;
}

static void
periods_carry(struct periods *p, size_t i)
{
    if (i == 0 || p->items[i].to_s >= p->items[i - 1].to_s)
        return;
    p->items[i].to_s = p->items[i - 1].to_s;
    p->items[i].cause = p->items[i - 1].cause;
}

static void
periods_finish(struct periods *p)
{
    if (p->count > 0)
        qsort(p->items, p->count, sizeof(*p->items), period_compare);
    for (size_t i = 0; i < p->count; i++)
        periods_carry(p, i);
}

/* Adds a period to a finished list, none of whose periods begins later. */
static void
periods_append(struct periods *p, struct period one)
{
    periods_add(p, one);
    periods_carry(p, p->count - 1);
}

/* Of the periods that began before the time, returns the one that ends last. */
static struct period
periods_before(const struct periods *p, double time_s)
{
    size_t begun = LOWER_BOUND(p->count, i, p->items[i].from_s < time_s);

    return begun > 0 ? p->items[begun - 1] : (struct period){.to_s = -INFINITY};
}

static struct cause
periods_meet(const struct periods *p, double from_s, double to_s)
{
    struct period last = periods_before(p, to_s);

    return last.to_s >= from_s ? last.cause : NO_CAUSE;
}

/* ---- collecting ---- */

static double
causes_shortest_lease_s(const struct causes *c)
{
    return MIN(LEASE_LEAST_S, c->lease_s / 2);
}

static bool
causes_have_call(const struct causes *c, const struct job_call *call)
{
    return (c->kinds & (job_call_failed(call) ? REPEAT_AFTER_LOST_RESPONSE
                                              : REPEAT_AFTER_SLOW_CALL)) != 0;
}

/* All that ends no process and loses no data counts as a pause: a live worker
 * may lose its lease by it. */
static bool
causes_have_disturbance(const struct causes *c, const struct disturbance *d)
{
    if (d->kind == DISTURBANCE_LINK)
        return (c->kinds & (REPEAT_AFTER_PAUSE | REPEAT_AFTER_LOST_RESPONSE)) !=
               0;
    return (c->kinds & REPEAT_AFTER_PAUSE) != 0 ||
           (d->kind & (DISTURBANCE_EXIT | DISTURBANCE_FAILOVER)) != 0 ||
           (d->traits & (FAULT_STOPS | FAULT_RESTARTS | FAULT_MAY_END_DAEMON |
                         FAULT_MAY_LOSE_FILES | FAULT_MAY_FAIL_WRITES)) != 0;
}

/* Returns when calls would have resumed after the event if no job had been
 * lost. 'call' is the first one. A job that waited for it shows that the
 * workers were away, but a lost one does not: they may have taken it and
 * dropped it. */
static double
causes_resumed_without_losses(const struct table *t, uint32_t event,
                              const struct job_call *call)
{
    const struct jobs *j = t->jobs;
    double resumed_s = causes_time(t, call->begin), wait_s = 0;
    uint32_t end = call->job == TABLE_NONE ? 0 : call->job + 1, first = end;

    for (; first > 0; first--) {
        const struct job_record *job = &j->items[first - 1];

        if (job->first_call == TABLE_NONE || job->accepted == TABLE_NONE)
            continue;
        if (j->calls[job->first_call].begin < event)
            break;
        wait_s = fmax(wait_s, resumed_s - causes_time(t, job->accepted));
    }
    for (uint32_t i = first; i < end; i++) {
        const struct job_record *job = &j->items[i];

        if (job->first_call == TABLE_NONE && job->accepted != TABLE_NONE &&
            causes_time(t, job->accepted) + wait_s >= causes_time(t, event))
            return fmin(resumed_s, causes_time(t, job->accepted) + wait_s);
    }
    return resumed_s;
}

/* Returns the period of a fault that ended with the event, extended until the
 * next call. Adds the part of it that can explain a loss. */
static struct period
causes_await_workers(struct causes *c, struct period p, uint32_t event)
{
    const struct table *t = c->table;
    const struct jobs *j = t->jobs;
    size_t at = LOWER_BOUND(j->call_count, i, j->calls[i].begin < event);
    struct period absence = p;

    absence.to_s = fmax(p.to_s, causes_time(t, event) +
                                    (double)j->promises.resume_ns / 1e9);
    if (at < j->call_count) {
        double called_s = causes_time(t, j->calls[at].begin);
        double back_s = causes_resumed_without_losses(t, event, &j->calls[at]);

        absence.to_s = fmax(absence.to_s, back_s);
        p.to_s = fmax(p.to_s, called_s);
        if (back_s < called_s)
            c->silence_s = fmax(c->silence_s, called_s - causes_time(t, event));
    }
    periods_add(&c->absences, absence);
    return p;
}

static void
causes_find_workers(struct causes *c)
{
    const struct table *t = c->table;
    const json_t *portless = json_object_get(t->meta, DOWNSTREAM_PORTLESS);

    if (portless == NULL)
        return;
    for (uint32_t i = 0; i < t->jobs->call_count; i++)
        c->nodes[t->jobs->calls[i].node].is_worker = true;
    for (uint32_t i = 0; i < t->name_count; i++)
        c->nodes[i].is_worker &= i > 0 && json_array_has(portless, t->names[i]);
}

static void
causes_add_shared(struct causes *c, struct period p)
{
    periods_add(&c->faults, p);
    periods_add(&c->shared, p);
}

/* A process of the node ended between the period's start and 'dead_s'. */
static void
causes_add_outage(struct causes *c, uint32_t node, struct period p,
                  double dead_s)
{
    struct node_causes *n = &c->nodes[node];

    periods_add(&c->faults, p);
    periods_add(n->is_worker ? &n->outages : &c->shared, p);
    periods_add(&c->deaths, (struct period){p.from_s, dead_s, p.cause});
}

/* After a power cut, a node's connections stay open, and keep their locks. */
static void
causes_add_targets(struct causes *c, const struct fault_record *f,
                   struct period p)
{
    const struct table *t = c->table;
    bool ends = (f->traits & (FAULT_STOPS | FAULT_CUTS_POWER)) == FAULT_STOPS &&
                f->proved.event < t->event_count;
    size_t known = 0;

    for (uint32_t i = 1; ends && i < t->name_count; i++) {
        if (!fault_record_hits(f, t->names[i]))
            continue;
        causes_add_outage(c, i, p, causes_time(t, f->proved.event));
        known++;
    }
    if (known < MAX(f->node_count, 1))
        causes_add_shared(c, p);
}

/* Returns its period without the margin after it. What was never healed lasts
 * to the history's end. */
static struct period
causes_period_of(const struct table *t, const struct disturbance *d,
                 enum reach reach, uint32_t *ret_end)
{
    uint32_t end = d->at[STAGE_RECOVERED].event;

    *ret_end = MIN(end == TABLE_NONE ? d->at[STAGE_HEALED].event : end,
                   t->event_count - 1);
    return (struct period){disturbance_from_ns(d, reach) / 1e9,
                           causes_time(t, *ret_end),
                           {.name = d->name,
                            .event = d->at[STAGE_BEGUN].event,
                            .by_host = d->kind == DISTURBANCE_STALL}};
}

static void
causes_add_fault(struct causes *c, const struct disturbance *d)
{
    uint32_t end;
    struct period p = causes_period_of(c->table, d, REACH_JOB_FAULT, &end);

    c->last_s = MAX(c->last_s, p.to_s);
    if (disturbance_can_have(d, REACH_JOB_DELAY)) {
        p.to_s += reach_after_s(REACH_JOB_DELAY);
        periods_add(&c->delays, p);
        return;
    }
    /* An exponential backoff can last as long again as the fault. */
    p.to_s += p.to_s - p.from_s;
    p = causes_await_workers(c, p, end);
    causes_add_targets(c, d->fault, p);
    if (d->traits & (FAULT_MAY_LOSE_FILES | FAULT_MAY_MOVE_CLOCKS))
        periods_add(&c->rollbacks, p);
}

/* Adds an exit, a failover or a broken link. A node that cannot reach the
 * service makes calls that nothing records. */
static void
causes_add_break(struct causes *c, const struct disturbance *d,
                 enum reach reach)
{
    uint32_t end;
    struct period p = causes_period_of(c->table, d, reach, &end);

    c->last_s = MAX(c->last_s, p.to_s);
    if (d->kind == DISTURBANCE_LINK) {
        c->linked = MAX(c->linked, end);
        causes_add_shared(c, p);
        periods_add(&c->absences, p);
    } else if (d->kind == DISTURBANCE_FAILOVER) {
        causes_add_shared(c, causes_await_workers(c, p, end));
    } else {
        causes_add_outage(c, d->note->node, causes_await_workers(c, p, end),
                          p.to_s);
    }
}

/* A worker can wait for a CPU while the server answers promptly. */
static void
causes_add_stall(struct causes *c, const struct disturbance *d)
{
    uint32_t end;
    struct period p = causes_period_of(c->table, d, REACH_STALL, &end);
    double least_s = causes_shortest_lease_s(c);

    if ((double)fields_number(&d->note->fields, "delay_ms") / 1e3 >= least_s ||
        !host_answered_within(c->table, d->note->time_ns, p.to_s - p.from_s,
                              least_s))
        periods_add(&c->stalls, p);
}

/* Before the first request or call, the system was starting. After the wait for
 * its jobs, Ordeal takes the nodes down. */
static void
causes_add_disturbances(struct causes *c)
{
    const struct table *t = c->table;
    const struct remark *last =
        NOTES_NEXT(t, NULL, "standstill", JOB_BACKLOG_NOTE);
    uint32_t first = t->attempts.count > 0 ? t->attempts.invoke[0] : TABLE_NONE;
    struct moment from,
        to = moment_of(t, last == NULL ? TABLE_NONE : last->event);

    if (t->jobs->call_count > 0)
        first = MIN(first, t->jobs->calls[0].begin);
    from = moment_of(t, first);
    FOR_EACH_DISTURBANCE (d, t, REACH_JOB_FAULT)
        if (causes_have_disturbance(c, d))
            causes_add_fault(c, d);
    FOR_EACH_DISTURBANCE (d, t, REACH_STALL, .from = from, .to = to)
        if (causes_have_disturbance(c, d))
            causes_add_stall(c, d);
    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT, .from = from, .to = to)
        causes_add_break(c, d, REACH_JOB_EXIT);
    FOR_EACH_DISTURBANCE (d, t, REACH_JOB_UNNOTICED, .from = from)
        if (d->note->event < to.event && causes_have_disturbance(c, d))
            causes_add_break(c, d, REACH_JOB_UNNOTICED);
}

/* A server that keeps a client waiting may do the same to a worker. Half of a
 * declared lease may be the time that it takes to notice an expiry. */
static void
causes_add_slow_responses(struct causes *c)
{
    const struct table *t = c->table;
    const struct attempts *a = &t->attempts;

    for (uint32_t i = 0; i < a->count; i++) {
        struct period p = {
            causes_time(t, a->invoke[i]),
            causes_time(t, MIN(a->complete[i], t->event_count - 1)),
            {.name = "slow response", .event = a->invoke[i]}};

        if (p.to_s - p.from_s >= c->lease_s / 2)
            periods_add(&c->stalls, p);
    }
}

static struct period
causes_period_of_call(const struct table *t, const struct job_call *call)
{
    return (struct period){
        causes_time(t, call->begin),
        causes_time(t, MIN(call->end, t->event_count - 1)),
        {.name = job_call_failed(call) ? "failed call" : "slow call",
         .event = call->begin}};
}

/* The lists of faults and delays must be finished. */
static void
causes_add_failure(struct causes *c, const struct job_call *call)
{
    struct period p = causes_period_of_call(c->table, call);

    /* Overlaps must not excuse each other by the errors that they cause. */
    if (call->result == DOWNSTREAM_IN_PROGRESS && !job_call_is_slow(call) &&
        call->ending == DOWNSTREAM_ANSWERED &&
        causes_of_repeat(c, call, call, call->begin).name == NULL)
        return;
    if ((job_call_failed(call) || call->ending == DOWNSTREAM_HUNG_UP) &&
        causes_have_call(c, call)) {
        periods_append(&c->failures, p);
        periods_append(&c->nodes[call->node].failures, p);
    }
    if (call->end != TABLE_NONE)
        c->last_s = MAX(c->last_s, p.to_s);
}

void
causes_add_waits(struct causes *c)
{
    const struct table *t = c->table;

    for (uint32_t i = 0; i < t->jobs->count; i++) {
        const struct job_record *job = &t->jobs->items[i];
        struct period p = {0};

        if (job->completed == TABLE_NONE || job->submitted > job->completed)
            continue;
        p.from_s = causes_time(t, job->submitted);
        p.to_s = causes_time(t, job->completed);
        periods_add(&c->waits, p);
        p.to_s -= p.from_s;
        periods_add(&c->wait_lengths, p);
        c->shortest_wait_s = MIN(c->shortest_wait_s, p.to_s);
    }
    periods_finish(&c->waits);
    periods_finish(&c->wait_lengths);
}

/* The list of faults must be finished. In a growing history, an open call is
 * not yet a slow one. */
static double
causes_find_calm_s(const struct causes *c)
{
    const struct table *t = c->table;
    double end_s = fmax(periods_before(&c->faults, INFINITY).to_s,
                        disturbances_expiry_ns(t, REACH_JOB_DELAY) / 1e9);

    for (uint32_t i = 0; i < t->jobs->call_count; i++)
        if (job_call_is_slow(&t->jobs->calls[i]) &&
            t->jobs->calls[i].end != TABLE_NONE)
            end_s = fmax(end_s, causes_time(t, t->jobs->calls[i].end));
    return fmax(end_s + reach_after_s(REACH_JOB_FAULT),
                disturbances_expiry_ns(t, REACH_FAULT) / 1e9);
}

static void
causes_collect(struct causes *c, const struct table *t, unsigned kinds)
{
    const struct jobs *j = t->jobs;

    *c = (struct causes){.table = t,
                         .kinds = kinds,
                         .lease_s = (double)j->promises.lease_ns / 1e9,
                         .last_s = -INFINITY,
                         .shortest_wait_s = INFINITY};
    c->nodes = xcalloc(t->name_count, sizeof(*c->nodes));
    causes_find_workers(c);
    causes_add_disturbances(c);
    if ((kinds & REPEAT_AFTER_PAUSE) != 0)
        causes_add_slow_responses(c);
    for (uint32_t i = 0; i < j->call_count; i++)
        if (job_call_is_slow(&j->calls[i]) &&
            (kinds & REPEAT_AFTER_SLOW_CALL) != 0)
            periods_add(&c->delays, causes_period_of_call(t, &j->calls[i]));
    periods_finish(&c->faults);
    periods_finish(&c->rollbacks);
    periods_finish(&c->delays);
    periods_finish(&c->stalls);
    periods_finish(&c->shared);
    periods_finish(&c->absences);
    periods_finish(&c->deaths);
    c->calm_s = causes_find_calm_s(c);
    for (uint32_t i = 0; i < t->name_count; i++)
        periods_finish(&c->nodes[i].outages);
    for (uint32_t i = 0; i < j->call_count; i++)
        if (job_call_is_slow(&j->calls[i]) || job_call_failed(&j->calls[i]))
            causes_add_failure(c, &j->calls[i]);
}

void
causes_init(struct causes *c, const struct table *t)
{
    causes_collect(c, t, REPEAT_AFTER_ANY);
}

void
causes_init_allowed(struct causes *c, const struct table *t, unsigned more)
{
    const struct downstream_promises *p = &t->jobs->promises;

    causes_collect(c, t,
                   p->promise == DOWNSTREAM_AT_LEAST_ONCE ? p->repeats | more
                                                          : REPEAT_AFTER_ANY);
}

void
causes_release(struct causes *c)
{
    for (uint32_t i = 0; i < c->table->name_count; i++) {
        free(c->nodes[i].failures.items);
        free(c->nodes[i].outages.items);
    }
    free(c->nodes);
    free(c->shared.items);
    free(c->absences.items);
    free(c->deaths.items);
    free(c->faults.items);
    free(c->rollbacks.items);
    free(c->delays.items);
    free(c->stalls.items);
    free(c->failures.items);
    free(c->waits.items);
    free(c->wait_lengths.items);
}

/* ---- asking ---- */

/* Returns the call's job, or one of which nothing is known. */
static const struct job_record *
causes_job(const struct causes *c, const struct job_call *call)
{
    static const struct job_record unnamed = {.submitted = TABLE_NONE,
                                              .troubled = TABLE_NONE};

    return call->job == TABLE_NONE ? &unnamed
                                   : &c->table->jobs->items[call->job];
}

/* Returns since when the system may have had the call's job. */
static double
causes_since(const struct causes *c, const struct job_call *call)
{
    const struct table *t = c->table;
    const struct job_record *job = causes_job(c, call);

    if (job->is_tick)
        return causes_time(t, t->jobs->calls[job->first_call].begin) -
               c->lease_s;
    return job->submitted < call->begin ? causes_time(t, job->submitted)
                                        : -INFINITY;
}

struct cause
causes_of_own_call(const struct causes *c, const struct job_record *job,
                   uint32_t event)
{
    const struct job_call *call;

    if (job->troubled == TABLE_NONE)
        return NO_CAUSE;
    call = &c->table->jobs->calls[job->troubled];
    /* A worker learns of a failure only when its call ends. */
    if ((job_call_is_slow(call) ? call->begin : call->end) >= event ||
        !causes_have_call(c, call))
        return NO_CAUSE;
    return causes_period_of_call(c->table, call).cause;
}

/* Returns a fault of this period that touched the call's job before the event.
 * Any worker may hold a job that has moved, or that no client submitted. */
static struct cause
causes_of_fault(const struct causes *c, const struct job_call *call,
                uint32_t event, double from_s, double to_s)
{
    const struct job_record *job = causes_job(c, call);
    double called_s = causes_time(c->table, MIN(call->end, event));

    if (c->table->jobs->promises.rebalances || job->submitted > call->begin ||
        job->moved < event)
        return periods_meet(&c->faults, from_s, to_s);
    return cause_or(
        cause_or(periods_meet(&c->nodes[call->node].outages, from_s, to_s),
                 periods_meet(&c->shared, from_s, to_s)),
        periods_meet(&c->deaths, fmax(from_s, causes_since(c, call)),
                     called_s));
}

/* Returns why a lease may have expired without any fault, if the worker was
 * busy with the call's job until 'worked_s'. */
static struct cause
causes_of_overrun(const struct causes *c, const struct job_call *call,
                  double worked_s)
{
    const struct table *t = c->table;
    uint32_t submitted = causes_job(c, call)->submitted;
    double begun_s = causes_time(t, call->begin);
    /* Half of a declared lease may be the time to notice an expiry. */
    double least_s = c->lease_s / 2;

    if (worked_s - begun_s >= c->lease_s &&
        (c->kinds & REPEAT_AFTER_SLOW_CALL) != 0)
        return (struct cause){.name = "job longer than its lease",
                              .event = call->begin};
    /* A call that is long by itself must fit into the whole lease. */
    if (causes_period_of_call(t, call).to_s - begun_s >= c->lease_s / 2) {
        if ((c->kinds & REPEAT_AFTER_SLOW_CALL) != 0)
            least_s = c->lease_s;
        else /* only its wait counts */
            worked_s = begun_s;
    }
    if (t->jobs->promises.prefetch && submitted < call->begin &&
        worked_s - causes_time(t, submitted) >= least_s)
        return (struct cause){.name = "prefetch", .event = submitted};
    return NO_CAUSE;
}

static struct cause
causes_of_delay(const struct causes *c, double from_s, double to_s)
{
    if (to_s - from_s < causes_shortest_lease_s(c))
        return NO_CAUSE;
    return cause_or(periods_meet(&c->delays, from_s, to_s),
                    periods_meet(&c->stalls, from_s, to_s));
}

struct cause
causes_of_repeat(const struct causes *c, const struct job_call *first,
                 const struct job_call *latest, uint32_t event)
{
    const struct table *t = c->table;
    double from_s = causes_since(c, first), again_s = causes_time(t, event);
    double worked_s = causes_time(t, MIN(latest->end, event));
    double to_s = MIN(again_s, worked_s + MAX(c->lease_s, BATCH_S));
    double aftermath_s =
        reach_after_s(first->end > event ? REACH_JOB_OVERLAP : REACH_JOB_FAULT);
    struct cause found = causes_of_own_call(c, causes_job(c, first), event);

    found = cause_or(
        found, causes_of_fault(c, first, event, from_s - aftermath_s, to_s));
    found = cause_or(found, periods_meet(&c->rollbacks, from_s, again_s));
    found = cause_or(
        found, periods_meet(&c->nodes[first->node].failures, from_s, to_s));
    found = cause_or(found, causes_of_delay(c, from_s, to_s));
    /* The job's first troubled call may be of a kind that does not count. */
    if (found.name == NULL && c->kinds != REPEAT_AFTER_ANY &&
        latest->begin < event && causes_have_call(c, latest) &&
        (job_call_is_slow(latest) ||
         (job_call_failed(latest) && latest->end < event)))
        found = causes_period_of_call(t, latest).cause;
    return cause_or(found, causes_of_overrun(c, first, worked_s));
}

/* A job that waits for its lane holds nothing, so only the last lease counts. A
 * holder that has lost its lock may take new jobs until its next renewal. */
struct cause
causes_of_lost_lane(const struct causes *c, const struct job_call *call,
                    uint32_t event)
{
    const struct table *t = c->table;
    double now_s = causes_time(t, event);
    double taken_s =
        fmax(causes_since(c, call), causes_time(t, call->begin) - c->lease_s);
    double from_s = taken_s - reach_after_s(REACH_JOB_FAULT);
    struct cause found = causes_of_own_call(c, causes_job(c, call), event);

    found = cause_or(found, causes_of_fault(c, call, event, from_s, now_s));
    found = cause_or(found, periods_meet(&c->delays, from_s,
                                         now_s - causes_shortest_lease_s(c)));
    found = cause_or(found, causes_of_delay(c, taken_s, now_s));
    return cause_or(found, causes_of_overrun(c, call, now_s));
}

double
causes_expiry_s(const struct causes *c, struct cause cause)
{
    return cause.by_host ? fmax(c->calm_s, causes_time(c->table, cause.event))
                         : c->calm_s;
}

/* Its turn comes when all earlier jobs have run. Queues need not keep the
 * order, so the margin grows with the longest wait so far. */
double
causes_overdue_after(const struct causes *c, const struct job_record *job,
                     double wait_s)
{
    double accepted_s = causes_time(c->table, job->accepted);
    double longest_s = periods_before(&c->wait_lengths, accepted_s).to_s;
    double turn_s =
        fmax(accepted_s + wait_s, periods_before(&c->waits, accepted_s).to_s);

    if (!isfinite(longest_s))
        return turn_s + c->lease_s;
    return turn_s + fmin(c->lease_s, fmax(BATCH_S, 2 * longest_s));
}

struct cause
causes_of_batch(const struct causes *c, double from_s, double to_s)
{
    return periods_meet(&c->failures, from_s, to_s);
}

static struct cause
causes_among(const struct causes *c, const struct periods *faults,
             double from_s, double to_s)
{
    return cause_or(
        periods_meet(faults, from_s - reach_after_s(REACH_JOB_FAULT), to_s),
        cause_or(causes_of_batch(c, from_s, to_s),
                 causes_of_delay(c, from_s, to_s)));
}

struct cause
causes_between(const struct causes *c, double from_s, double to_s)
{
    return causes_among(c, &c->faults, from_s, to_s);
}

struct cause
causes_of_loss(const struct causes *c, double from_s, double to_s)
{
    return causes_among(c, &c->absences, from_s, to_s);
}
