/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/table/disturbances.h"
#include "analyzer/table/notes.h"
#include "base/array.h"
#include "base/cleanup.h"
#include "base/collections.h"
#include "base/compare.h"
#include "base/json-get.h"
#include "base/program/downstream.h"

static const struct moment never = {MOMENT_EVENT, TABLE_NONE, INFINITY};

/* ---- building ---- */

static struct moment
moment_of_step(const struct fault_step *s)
{
    return s->event == FAULT_NEVER
               ? never
               : (struct moment){MOMENT_EVENT, s->event, (double)s->time_ns};
}

static struct moment
moment_of_note(const struct remark *r)
{
    return r == NULL
               ? never
               : (struct moment){MOMENT_EVENT, r->event, (double)r->time_ns};
}

static void
disturbances_add(struct table *t, struct disturbance d)
{
    ARRAY_GROW(t->disturbances, t->disturbance_count, t->disturbance_cap, 16);
    d.at[STAGE_NEVER] = never;
    d.share = 1;
    t->disturbances[t->disturbance_count++] = d;
}

static void
disturbances_add_fault(struct table *t, const struct fault_record *f)
{
    disturbances_add(
        t,
        (struct disturbance){
            .kind = DISTURBANCE_FAULT,
            .name = f->name,
            .traits = f->traits,
            .fault = f,
            .at = {moment_of_step(&f->begun), moment_of_step(&f->injected),
                   moment_of_step(&f->healed), moment_of_step(&f->recovered)},
        });
}

/* Returns the note with which a node reaches the downstream service again. */
static const struct remark *
disturbances_find_link(const struct table *t, const struct remark *down)
{
    const struct remark *r = down;

    do
        r = NOTES_NEXT(t, r, DOWNSTREAM_LINK);
    while (r != NULL &&
           (r->node != down->node || !fields_flag(&r->fields, "up")));
    return r;
}

static void
disturbances_add_note(struct table *t, const struct remark *r,
                      enum disturbance_kind kind, const char *name)
{
    struct moment from = moment_of_note(r), to = from;

    if (kind == DISTURBANCE_EXIT)
        from.ns = moment_before(r).ns;
    /* A sample covers the time before it. */
    if (kind == DISTURBANCE_STALL || kind == DISTURBANCE_BUSY)
        from.ns -= (double)fields_number(&r->fields, "span_ms") * 1e6;
    if (kind == DISTURBANCE_LINK)
        to = moment_of_note(disturbances_find_link(t, r));
    disturbances_add(t, (struct disturbance){.kind = kind,
                                             .name = name,
                                             .note = r,
                                             .at = {from, from, to, to}});
}

static void
disturbances_add_sample(struct table *t, const struct remark *r)
{
    bool starved = fields_get(&r->fields, "starved") != NULL;
    int64_t span_ms = fields_number(&r->fields, "span_ms"), lost_ms;

    if (starved)
        disturbances_add_note(t, r, DISTURBANCE_STALL, "starved host");
    if (!fields_int(&r->fields, "lost_ms", &lost_ms))
        lost_ms = starved ? span_ms : 0;
    if (lost_ms > 0 && lost_ms <= span_ms) {
        disturbances_add_note(t, r, DISTURBANCE_BUSY, "busy host");
        t->disturbances[t->disturbance_count - 1].share =
            (double)lost_ms / (double)span_ms;
    }
    if (fields_flag(&r->fields, "full"))
        disturbances_add_note(t, r, DISTURBANCE_HOST_FULL, "full host");
    if (fields_number(&r->fields, "oom_kills") > 0)
        disturbances_add_note(t, r, DISTURBANCE_OOM, "OOM kill");
}

static bool
remark_is_obstacle(const struct remark *r)
{
    return remark_is_note(r, DOWNSTREAM_OBSTACLE) ||
           remark_is_note(r, "dial_failed") ||
           remark_is_note(r, "unsupported") ||
           (remark_is_note(r, "ready") &&
            fields_flag(&r->fields, "over_limit"));
}

static void
disturbances_link_kinds(struct table *t)
{
    uint32_t next[32];

    for (size_t i = 0; i < ARRAY_LEN(next); i++)
        next[i] = t->disturbance_count;
    for (uint32_t i = t->disturbance_count; i-- > 0;) {
        uint32_t *alike = &next[__builtin_ctz(t->disturbances[i].kind)];

        t->disturbances[i].next_alike = *alike;
        *alike = i;
    }
}

void
disturbances_build(struct table *t)
{
    CLEANUP_FREE bool *backup = xcalloc(t->name_count, sizeof(*backup));
    uint32_t fault = 0;

    t->disturbance_count = 0;
    for (uint32_t i = 0; i < t->remark_count; i++) {
        const struct remark *r = &t->remarks[i];

        if (fault < t->faults.count &&
            t->faults.items[fault].begun.event == r->event)
            disturbances_add_fault(t, &t->faults.items[fault++]);
        else if (remark_promotes(r, backup))
            disturbances_add_note(t, r, DISTURBANCE_FAILOVER, "failover");
        else if (remark_is_note(r, "host"))
            disturbances_add_sample(t, r);
        else if (remark_is_note(r, "exit"))
            disturbances_add_note(t, r, DISTURBANCE_EXIT, "exit");
        else if (remark_is_note(r, "no_space"))
            disturbances_add_note(t, r, DISTURBANCE_NO_SPACE, "full disk");
        else if (remark_is_note(r, DOWNSTREAM_LINK) &&
                 !fields_flag(&r->fields, "up"))
            disturbances_add_note(t, r, DISTURBANCE_LINK, "broken link");
        else if (remark_is_obstacle(r))
            disturbances_add_note(t, r, DISTURBANCE_OBSTACLE, "obstacle");
    }
    disturbances_link_kinds(t);
}

/* ---- asking ---- */

bool
disturbance_can_have(const struct disturbance *d, enum reach reach)
{
    const struct reach_rule *rule = &reach_rules[reach];

    return (d->kind & rule->kinds) && (d->traits & rule->with) == rule->with &&
           !(d->traits & rule->without) &&
           (rule->flag == NULL ||
            fields_flag(&d->fault->begun.fields, rule->flag));
}

double
disturbance_from_ns(const struct disturbance *d, enum reach reach)
{
    const struct reach_rule *rule = &reach_rules[reach];

    return d->at[rule->from].ns - (double)rule->before_ns;
}

double
disturbance_to_ns(const struct disturbance *d, enum reach reach)
{
    const struct reach_rule *rule = &reach_rules[reach];

    return d->at[rule->to].ns + (double)rule->after_ns;
}

/* Returns whether the numbers of events decide at this end of the span. */
static bool
moment_is_exact(const struct moment *m, int64_t margin_ns)
{
    return m->is == MOMENT_EVENT && margin_ns == 0;
}

static bool
disturbance_is_within(const struct disturbance *d, const struct touch *q)
{
    const struct reach_rule *rule = &reach_rules[q->reach];
    bool begun = moment_is_exact(&q->to, rule->before_ns)
                     ? d->at[rule->from].event < q->to.event
                     : disturbance_from_ns(d, q->reach) <= q->to.ns;
    bool lasts = moment_is_exact(&q->from, rule->after_ns)
                     ? d->at[rule->to].event > q->from.event
                     : disturbance_to_ns(d, q->reach) >= q->from.ns;

    return (begun || q->to.is == MOMENT_ANY) &&
           (lasts || q->from.is == MOMENT_ANY);
}

static bool
disturbance_touches(const struct table *t, const struct disturbance *d,
                    const struct touch *q)
{
    if (!disturbance_can_have(d, q->reach) ||
        (q->traits != 0 && !(d->traits & q->traits)) ||
        !disturbance_is_within(d, q))
        return false;
    if (q->node == NULL)
        return true;
    return d->fault != NULL ? fault_record_hits(d->fault, q->node)
                            : strcmp(t->names[d->note->node], q->node) == 0;
}

/* Returns the index of the next one that the question may concern. */
static uint32_t
disturbances_step(const struct table *t, const struct touch *q,
                  const struct disturbance *after)
{
    const struct reach_rule *rule = &reach_rules[q->reach];

    if (after != NULL)
        return after->kind == rule->kinds
                   ? after->next_alike
                   : (uint32_t)(after - t->disturbances) + 1;
    if (rule->to != STAGE_BEGUN || !moment_is_exact(&q->from, rule->after_ns))
        return 0;
    return LOWER_BOUND(t->disturbance_count, i,
                       t->disturbances[i].at[STAGE_BEGUN].event <
                           q->from.event);
}

const struct disturbance *
disturbances_next(const struct table *t, const struct touch *q,
                  const struct disturbance *after)
{
    bool bounded = moment_is_exact(&q->to, reach_rules[q->reach].before_ns);
    uint32_t at;

    while ((at = disturbances_step(t, q, after)) < t->disturbance_count) {
        after = &t->disturbances[at];
        if (bounded && after->at[STAGE_BEGUN].event >= q->to.event)
            break;
        if (disturbance_touches(t, after, q))
            return after;
    }
    return NULL;
}

const struct disturbance *
disturbances_last(const struct table *t, const struct touch *q)
{
    for (uint32_t i = t->disturbance_count; i-- > 0;)
        if (disturbance_touches(t, &t->disturbances[i], q))
            return &t->disturbances[i];
    return NULL;
}

double
disturbances_expiry_ns(const struct table *t, enum reach reach)
{
    double ns = -INFINITY;

    FOR_EACH_DISTURBANCE (d, t, reach)
        ns = fmax(ns, disturbance_to_ns(d, reach));
    return fmin(ns, (double)t->last_ns + (double)reach_rules[reach].after_ns);
}

struct moment
disturbances_first_fault(const struct table *t)
{
    return t->faults.count == 0 ? never
                                : moment_of_step(&t->faults.items[0].begun);
}

uint32_t
disturbances_last_fault_event(const struct table *t)
{
    return t->faults.last_event;
}

/* A deadline may be set under one fault and checked under another, so steps in
 * both directions add up. A paused machine does not count as clock skew, so the
 * limit does not cover it. */
const struct fault_record *
disturbances_first_skew(const struct table *t, unsigned except)
{
    int64_t limit_ns = json_get_int(t->meta, PROMISES_CLOCK_SKEW);
    double ahead_ms = 0, behind_ms = 0;

    FOR_EACH_DISTURBANCE (d, t, REACH_CLOCKS) {
        double step_ms =
            (double)fields_number(&d->fault->begun.fields, FAULT_STEP_MS);

        if ((d->traits & except) != 0)
            continue;
        ahead_ms = fmax(ahead_ms, step_ms);
        behind_ms = fmin(behind_ms, step_ms);
        if (!string_is(fault_class(d->name), "clock") ||
            (limit_ns != INT64_MAX &&
             (step_ms == 0 || (ahead_ms - behind_ms) * 1e6 > (double)limit_ns)))
            return d->fault;
    }
    return NULL;
}
