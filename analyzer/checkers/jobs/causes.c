/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/jobs/causes.h"
#include "analyzer/job-backlog.h"
#include "base/array.h"
#include "base/compare.h"
#include "base/json-get.h"

/* After work has resumed, dead connections and backoffs still fail some
 * acknowledgements. Two workers are in one job at once for a shorter time. */
#define AFTERMATH_S 10.0
#define AFTERMATH_OF_OVERLAP_S 3.0
/* Acknowledgements may be sent in batches, whatever the lease. */
#define ACKNOWLEDGEMENT_S 5.0
/* No lease or timeout is shorter, unless the system says so. */
#define TIMEOUT_MIN_S 0.5
/* How late a failover or a broken link, and an exit, may be noticed. */
#define NOTICE_S 5.0
#define EXIT_S 1.0

/* In a finished list, 'to_s' is the latest end of all periods up to this one.
 */
struct period {
    double from_s, to_s;
};

COMPARATOR(period_compare, struct period, ASC(from_s));

static void
periods_add(struct periods *p, double from_s, double to_s)
{
    ARRAY_GROW(p->items, p->count, p->cap, 16);
    p->items[p->count++] = (struct period){from_s, to_s};
}

static void
periods_finish(struct periods *p)
{
    if (p->count > 0)
        qsort(p->items, p->count, sizeof(*p->items), period_compare);
    for (size_t i = 1; i < p->count; i++)
        p->items[i].to_s = MAX(p->items[i].to_s, p->items[i - 1].to_s);
}

static bool
periods_meet(const struct periods *p, double from_s, double to_s)
{
    size_t begun = LOWER_BOUND(p->count, i, p->items[i].from_s < to_s);

    return begun > 0 && p->items[begun - 1].to_s >= from_s;
}

static double
periods_begin(const struct periods *p)
{
    return p->count > 0 ? p->items[0].from_s : INFINITY;
}

/* ---- collecting ---- */

/* Returns the time of the first call after the event, or else its own. */
static double
causes_resumed(const struct table *t, uint32_t event)
{
    const struct jobs *j = t->jobs;
    size_t at = LOWER_BOUND(j->call_count, i, j->calls[i].begin < event);

    return causes_time(t, at < j->call_count ? j->calls[at].begin : event);
}

static void
causes_find_workers(struct causes *c)
{
    const struct table *t = c->table;
    const json_t *portless = json_object_get(t->meta, DOWNSTREAM_PORTLESS);

    if (t->jobs->promises.rebalances || portless == NULL)
        return;
    for (uint32_t i = 0; i < t->jobs->call_count; i++)
        c->nodes[t->jobs->calls[i].node].is_worker = true;
    for (uint32_t i = 0; i < t->name_count; i++)
        c->nodes[i].is_worker &= i > 0 && json_array_has(portless, t->names[i]);
}

static void
causes_add_shared(struct causes *c, double from_s, double to_s)
{
    periods_add(&c->faults, from_s, to_s);
    periods_add(&c->shared, from_s, to_s);
}

/* A process of the node ended between 'from_s' and 'dead_s'. */
static void
causes_add_outage(struct causes *c, uint32_t node, double from_s, double dead_s,
                  double to_s)
{
    struct node_causes *n = &c->nodes[node];

    periods_add(&c->faults, from_s, to_s);
    periods_add(n->is_worker ? &n->outages : &c->shared, from_s, to_s);
    periods_add(&c->deaths, from_s, dead_s);
}

/* After a power cut, a node's connections stay open, and keep their locks. */
static void
causes_add_targets(struct causes *c, const struct fault_record *f,
                   double from_s, double to_s)
{
    const struct table *t = c->table;
    bool ends = (f->traits & (FAULT_STOPS | FAULT_CUTS_POWER)) == FAULT_STOPS &&
                f->proved.event < t->event_count;
    size_t known = 0;

    for (uint32_t i = 1; ends && i < t->name_count; i++) {
        if (!fault_record_hits(f, t->names[i]))
            continue;
        causes_add_outage(c, i, from_s, causes_time(t, f->proved.event), to_s);
        known++;
    }
    if (known < MAX(f->node_count, 1))
        causes_add_shared(c, from_s, to_s);
}

static void
causes_add_fault(struct causes *c, const struct fault_record *f)
{
    const struct table *t = c->table;
    uint32_t end = MIN(f->recovered.event, t->event_count - 1);
    double from_s = causes_time(t, f->begun.event), to_s;

    if (f->traits & (FAULT_DOES_NOTHING | FAULT_OF_DOWNSTREAM))
        return;
    if (f->recovered.event == FAULT_NEVER)
        end = MIN(f->healed.event, end);
    to_s = causes_time(t, end);
    c->last_s = MAX(c->last_s, to_s);
    if ((f->traits & (FAULT_ONLY_DELAYS | FAULT_MAY_MOVE_CLOCKS)) ==
        FAULT_ONLY_DELAYS) {
        periods_add(&c->delays, from_s, to_s + AFTERMATH_OF_OVERLAP_S);
        return;
    }
    /* An exponential backoff can last as long again as the fault. */
    to_s = MAX(causes_resumed(t, end), to_s + (to_s - from_s));
    causes_add_targets(c, f, from_s, to_s);
    if (f->traits & (FAULT_MAY_LOSE_FILES | FAULT_MAY_MOVE_CLOCKS))
        periods_add(&c->rollbacks, from_s, to_s);
}

/* A node that cannot reach the service makes calls that nothing records. */
static void
causes_add_link(struct causes *c, const struct remark *down, uint32_t first)
{
    const struct table *t = c->table;
    const struct remark *up = down, *end = t->remarks + t->remark_count;
    uint32_t event;

    while (up < end &&
           !(remark_is_note(up, DOWNSTREAM_LINK) && up->node == down->node &&
             fields_flag(&up->fields, "up")))
        up++;
    event = up < end ? up->event : t->event_count - 1;
    if (event < first)
        return;
    c->linked = MAX(c->linked, event);
    c->last_s = MAX(c->last_s, causes_time(t, event));
    causes_add_shared(c, (double)down->time_ns / 1e9 - NOTICE_S,
                      causes_time(t, event));
}

static void
causes_add_notes(struct causes *c)
{
    const struct table *t = c->table;
    CLEANUP_FREE bool *backup = xcalloc(t->name_count, sizeof(*backup));
    uint32_t first = t->attempts.count > 0 ? t->attempts.invoke[0] : TABLE_NONE;

    if (t->jobs->call_count > 0)
        first = MIN(first, t->jobs->calls[0].begin);
    for (uint32_t i = 0; i < t->remark_count; i++) {
        const struct remark *r = &t->remarks[i];
        const struct fields *f = &r->fields;
        double at_s = (double)r->time_ns / 1e9;
        double late_s = (double)fields_number(f, "late_ns") / 1e9;
        bool promotes = remark_promotes(r, backup);

        /* From here on, Ordeal takes the nodes down. */
        if (remark_is_note(r, "standstill") ||
            remark_is_note(r, JOB_BACKLOG_NOTE))
            break;
        if (remark_is_note(r, DOWNSTREAM_LINK) && !fields_flag(f, "up"))
            causes_add_link(c, r, first);
        if (r->event < first) /* the system was starting */
            continue;
        if (remark_is_note(r, "host") && fields_get(f, "starved") != NULL)
            periods_add(&c->starvation,
                        at_s - (double)fields_number(f, "span_ms") / 1e3, at_s);
        if (promotes)
            causes_add_shared(c, at_s - NOTICE_S, causes_resumed(t, r->event));
        else if (remark_is_note(r, "exit"))
            causes_add_outage(c, r->node, at_s - EXIT_S - late_s, at_s,
                              causes_resumed(t, r->event));
        else
            continue;
        c->last_s = MAX(c->last_s, at_s);
    }
}

static void
causes_add_call(struct causes *c, const struct job_call *call)
{
    const struct table *t = c->table;
    double from_s = causes_time(t, call->begin);
    double to_s = causes_time(t, MIN(call->end, t->event_count - 1));

    /* Overlaps must not excuse each other by the errors that they cause. */
    if (call->result == DOWNSTREAM_IN_PROGRESS && !job_call_is_slow(call) &&
        call->ending == DOWNSTREAM_ANSWERED && c->delays.count == 0 &&
        !periods_meet(&c->faults, -INFINITY, from_s))
        return;
    if (job_call_is_slow(call))
        periods_add(&c->delays, from_s, to_s);
    if (job_call_failed(call) || call->ending == DOWNSTREAM_HUNG_UP)
        periods_add(&c->nodes[call->node].failures, from_s, to_s);
    if (call->end != TABLE_NONE)
        c->last_s = MAX(c->last_s, to_s);
}

/* A job is due after a lease, or after twice the time that its peers took. */
static double
causes_find_calm(const struct causes *c)
{
    const struct table *t = c->table;
    double first_s =
        fmin(periods_begin(&c->faults),
             fmin(periods_begin(&c->delays), periods_begin(&c->starvation)));
    double took_s = -1;

    for (uint32_t i = 0; i < t->name_count; i++)
        first_s = fmin(first_s, periods_begin(&c->nodes[i].failures));
    for (uint32_t i = 0; i < t->jobs->count; i++) {
        const struct job_record *job = &t->jobs->items[i];

        if (job->completed != TABLE_NONE && job->submitted < job->completed &&
            causes_time(t, job->submitted) < first_s - c->lease_s)
            took_s = fmax(took_s, causes_time(t, job->completed) -
                                      causes_time(t, job->submitted));
    }
    return took_s < 0 ? -INFINITY : first_s - fmax(c->lease_s, 2 * took_s);
}

void
causes_init(struct causes *c, const struct table *t)
{
    const struct jobs *j = t->jobs;

    *c = (struct causes){.table = t,
                         .lease_s = (double)j->promises.lease_ns / 1e9,
                         .last_s = -INFINITY};
    c->nodes = xcalloc(t->name_count, sizeof(*c->nodes));
    causes_find_workers(c);
    for (uint32_t i = 0; i < t->faults.count; i++)
        causes_add_fault(c, &t->faults.items[i]);
    causes_add_notes(c);
    periods_finish(&c->faults);
    for (uint32_t i = 0; i < j->call_count; i++)
        if (job_call_is_slow(&j->calls[i]) || job_call_failed(&j->calls[i]))
            causes_add_call(c, &j->calls[i]);
    periods_finish(&c->rollbacks);
    periods_finish(&c->delays);
    periods_finish(&c->starvation);
    periods_finish(&c->shared);
    periods_finish(&c->deaths);
    for (uint32_t i = 0; i < t->name_count; i++) {
        periods_finish(&c->nodes[i].failures);
        periods_finish(&c->nodes[i].outages);
    }
    if (j->promises.promise == DOWNSTREAM_AT_MOST_ONCE)
        c->calm_s = causes_find_calm(c);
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
    free(c->deaths.items);
    free(c->faults.items);
    free(c->rollbacks.items);
    free(c->delays.items);
    free(c->starvation.items);
}

/* ---- asking ---- */

/* Returns the earliest time at which a worker can have taken the call's job. */
static double
causes_taken(const struct causes *c, const struct job_call *call)
{
    const struct table *t = c->table;
    const struct job_record *job =
        call->job == TABLE_NONE ? NULL : &t->jobs->items[call->job];

    if (job != NULL && job->submitted < call->begin)
        return causes_time(t, job->submitted);
    return -INFINITY;
}

/* Returns whether a call of its job had gone wrong before the event. */
static bool
causes_had_trouble(const struct causes *c, const struct job_call *call,
                   uint32_t event)
{
    const struct jobs *j = c->table->jobs;

    return call->job != TABLE_NONE &&
           j->items[call->job].troubled != TABLE_NONE &&
           j->calls[j->items[call->job].troubled].begin < event;
}

/* Returns whether a fault of this period reached the call's job before the
 * event. Any worker may hold a job that has moved, or that no client submitted.
 */
static bool
causes_had_fault(const struct causes *c, const struct job_call *call,
                 uint32_t event, double from_s, double to_s)
{
    const struct table *t = c->table;
    double taken_s = causes_taken(c, call);

    return periods_meet(&c->faults, from_s, to_s) &&
           (!isfinite(taken_s) || t->jobs->items[call->job].moved < event ||
            periods_meet(&c->shared, from_s, to_s) ||
            periods_meet(&c->nodes[call->node].outages, from_s, to_s) ||
            periods_meet(&c->deaths, taken_s,
                         causes_time(t, MIN(call->end, event))));
}

/* A job may also outlast its lease in a worker's buffer, or by its own length.
 * Half of a declared lease may be the time that it takes to notice an expiry.
 */
static bool
causes_had_delay(const struct causes *c, double taken_s, double worked_s,
                 double until_s)
{
    return (isfinite(taken_s) && worked_s - taken_s >= c->lease_s / 2) ||
           (until_s - taken_s >= MIN(TIMEOUT_MIN_S, c->lease_s / 2) &&
            (periods_meet(&c->delays, taken_s, until_s) ||
             periods_meet(&c->starvation, taken_s, until_s)));
}

enum cause
causes_of_repeat(const struct causes *c, const struct job_call *first,
                 const struct job_call *latest, uint32_t event)
{
    const struct table *t = c->table;
    double taken_s = causes_taken(c, first), again_s = causes_time(t, event);
    double worked_s = causes_time(t, MIN(latest->end, event));
    double until_s =
        MIN(again_s, worked_s + MAX(c->lease_s, ACKNOWLEDGEMENT_S));
    double aftermath_s =
        first->end > event ? AFTERMATH_OF_OVERLAP_S : AFTERMATH_S;

    if (causes_had_fault(c, first, event, taken_s - aftermath_s, until_s) ||
        periods_meet(&c->rollbacks, taken_s, again_s))
        return CAUSE_OF_FAULT;
    if (causes_had_trouble(c, first, event) ||
        periods_meet(&c->nodes[first->node].failures, taken_s, until_s))
        return CAUSE_OF_CALL;
    /* A call that is long by its declared latency must fit into the lease. */
    if (worked_s - causes_time(t, latest->begin) >= c->lease_s / 2 &&
        worked_s - taken_s < c->lease_s)
        worked_s = causes_time(t, latest->begin);
    return causes_had_delay(c, taken_s, worked_s, until_s) ? CAUSE_OF_DELAY
                                                           : CAUSE_NONE;
}

/* A holder that has lost its lock may take new jobs until its next renewal. */
enum cause
causes_of_lost_lane(const struct causes *c, const struct job_call *call,
                    uint32_t event)
{
    double taken_s = causes_taken(c, call);
    double now_s = causes_time(c->table, event);

    if (causes_had_fault(c, call, event, taken_s - AFTERMATH_S, now_s))
        return CAUSE_OF_FAULT;
    if (causes_had_trouble(c, call, event))
        return CAUSE_OF_CALL;
    return causes_had_delay(c, taken_s, now_s, now_s) ||
                   periods_meet(&c->delays, taken_s - AFTERMATH_S,
                                now_s - TIMEOUT_MIN_S)
               ? CAUSE_OF_DELAY
               : CAUSE_NONE;
}

const char *
causes_advice(const struct causes *c, const struct job_call *call,
              uint32_t event)
{
    struct causes coupled = *c;

    coupled.shared = c->faults;
    return causes_of_repeat(&coupled, call, call, event) == CAUSE_OF_FAULT
               ? " (only another worker went down; if that may move this job, "
                 "declare 'rebalances')"
               : "";
}

bool
causes_of_loss(const struct causes *c, const struct job_record *job)
{
    return causes_since(c, causes_time(c->table, job->submitted)) &&
           (job->troubled != TABLE_NONE ||
            causes_time(c->table, job->accepted) >= c->calm_s);
}

bool
causes_since(const struct causes *c, double from_s)
{
    return c->last_s > from_s ||
           periods_meet(&c->faults, from_s - AFTERMATH_S, INFINITY) ||
           periods_meet(&c->starvation, from_s, INFINITY);
}
