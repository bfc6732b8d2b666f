/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the periods in which nothing that the history records harms the system.
 *
 * A fault harms it from its beginning to the proof of its heal. Some harm
 * outlasts that: a daemon that has exited, or has met a damaged or full disk,
 * may stay out of service by design until something restarts it.
 */
#include "config.h"

#include <signal.h>

#include "analyzer/table/disturbances.h"
#include "analyzer/table/pauses.h"
#include "analyzer/table/service.h"
#include "base/program/downstream.h"

/* Each node can be down, and can have lost its link. */
#define CALM_HARMS_MAX (2 * SERVICE_SLOTS)

struct harm {
    const char *node;
    bool is_link;   /* to the downstream service */
    uint32_t event; /* a restart that begins after it ends the harm */
};

struct calm {
    const struct table *table;
    struct service_gaps *periods;
    unsigned ignored; /* traits of faults */
    int64_t load_ns, since_ns;
    const char *after; /* the class of the last fault, until a note */
    bool at_work;      /* the current remark is a fault at a held call */
    unsigned active;
    struct harm harms[CALM_HARMS_MAX];
    unsigned harm_count;
};

/* Ends the calm period, if there is one. The next cannot begin earlier. */
static void
calm_interrupt(struct calm *c, int64_t from_ns, int64_t to_ns)
{
    if (c->active == 0 && c->harm_count == 0)
        service_gaps_add(c->periods,
                         (struct service_gap){.from_ns = c->since_ns,
                                              .to_ns = from_ns,
                                              .after = c->after,
                                              .at_work = c->at_work});
    c->since_ns = MAX(c->since_ns, to_ns);
    c->after = NULL;
}

static void
calm_end_harm(struct calm *c, const char *node, bool is_link, uint32_t event)
{
    for (unsigned i = 0; i < c->harm_count; i++)
        if (c->harms[i].is_link == is_link && c->harms[i].event < event &&
            strcmp(c->harms[i].node, node) == 0) {
            c->harms[i] = c->harms[--c->harm_count];
            return;
        }
}

static void
calm_add_harm(struct calm *c, struct harm harm)
{
    calm_end_harm(c, harm.node, harm.is_link, TABLE_NONE);
    if (c->harm_count < CALM_HARMS_MAX)
        c->harms[c->harm_count++] = harm;
}

/* An exit during the heal is a daemon that has refused to start. */
static void
calm_end_fault(struct calm *c, const struct fault_record *f)
{
    bool restarts = (f->traits & (FAULT_MAY_LOSE_MEMORY | FAULT_UNKNOWN)) ==
                    FAULT_MAY_LOSE_MEMORY;

    c->active--;
    c->after = fault_class(f->name);
    for (size_t i = 0; i < f->node_count; i++)
        if (restarts)
            calm_end_harm(c, f->nodes[i], false,
                          MIN(f->reproved.event, f->healed.event));
        else if (f->traits & (FAULT_MAY_LOSE_FILES | FAULT_MAY_FAIL_WRITES))
            calm_add_harm(c, (struct harm){.node = f->nodes[i]});
}

static void
calm_add_fault_step(struct calm *c, const struct remark *r, int64_t now_ns)
{
    const struct fault_timeline *all = &c->table->faults;
    uint32_t at =
        map_get(&all->ids, map_key((uint64_t)fields_number(&r->fields, "id")));
    const struct fault_record *f = at < all->count ? &all->items[at] : NULL;

    if (f == NULL || (f->traits & c->ignored) ||
        (r->event != f->begun.event && r->event != f->recovered.event))
        return;
    calm_interrupt(c, now_ns, now_ns);
    c->active += r->event == f->begun.event;
    if (r->event == f->recovered.event && fault_step_confirms(&f->recovered))
        calm_end_fault(c, f);
}

/* The note of a kill may come after its heal has begun. */
static void
calm_add_exit(struct calm *c, const struct remark *r, int64_t now_ns)
{
    bool killed = fields_number(&r->fields, "signal") == SIGKILL ||
                  fields_flag(&r->fields, "stopping");

    calm_interrupt(c,
                   now_ns - service_clamp(fields_number(&r->fields, "late_ns")),
                   now_ns);
    if (now_ns >= c->load_ns && fields_get(&r->fields, "process") == NULL)
        calm_add_harm(c, (struct harm){.node = c->table->names[r->node],
                                       .event = killed ? 0 : r->event});
}

static void
calm_add_note(struct calm *c, const struct remark *r, int64_t now_ns)
{
    const char *node = c->table->names[r->node];

    if (remark_is_note(r, "exit")) {
        /* The end of one worker explains no stall. */
        if (!fields_flag(&r->fields, "worker"))
            calm_add_exit(c, r, now_ns);
    } else if (remark_is_note(r, "operator")) {
        calm_interrupt(c, now_ns, now_ns);
        if (strcmp(fields_text(&r->fields, "action"), "rejoin") == 0)
            calm_end_harm(c, node, false, TABLE_NONE);
    } else if (remark_is_note(r, DOWNSTREAM_LINK)) {
        calm_interrupt(c, now_ns, now_ns);
        if (fields_flag(&r->fields, "up"))
            calm_end_harm(c, node, true, TABLE_NONE);
        else
            calm_add_harm(c, (struct harm){.node = node, .is_link = true});
    } else if (remark_is_note(r, "standstill")) {
        calm_interrupt(c, now_ns, SERVICE_TIME_MAX);
    }
}

static void
calm_find(const struct service_timeline *s, unsigned ignored,
          struct service_gaps *periods)
{
    const struct table *t = s->table;
    struct calm c = {.table = t,
                     .periods = periods,
                     .ignored = ignored,
                     .load_ns = s->from_ns,
                     .since_ns = s->from_ns};

    for (uint32_t i = 0; i < t->remark_count; i++) {
        const struct remark *r = &t->remarks[i];

        c.at_work = r->fault && fields_flag(&r->fields, FAULT_AT_HELD_CALL);
        if (r->fault)
            calm_add_fault_step(&c, r, service_clamp(r->time_ns));
        else
            calm_add_note(&c, r, service_clamp(r->time_ns));
    }
    calm_interrupt(&c, service_clamp(t->last_ns), 0);
}

/* A sample does not say when the host withheld its part, so that ends it. */
static void
calm_find_pauses(const struct table *t, struct service_gaps *pauses)
{
    FOR_EACH_DISTURBANCE (d, t, REACH_LOST_TIME) {
        const struct pause_question q = {
            .from_ns = fmin(fmax(disturbance_from_ns(d, REACH_LOST_TIME), 0),
                            (double)SERVICE_TIME_MAX),
            .to_ns = disturbance_to_ns(d, REACH_LOST_TIME)};
        int64_t to_ns = service_clamp(d->note->time_ns);

        if (!pauses_are_disproved(t, &q))
            service_gaps_add(
                pauses,
                (struct service_gap){
                    .from_ns =
                        to_ns - (int64_t)(d->share *
                                          fmax((double)to_ns - q.from_ns, 0)),
                    .to_ns = to_ns});
    }
}

void
service_find_calm(struct service_timeline *s)
{
    calm_find(s, FAULT_DOES_NOTHING, &s->calm);
    calm_find(s, FAULT_DOES_NOTHING | FAULT_OF_DOWNSTREAM, &s->calm_nodes);
    calm_find_pauses(s->table, &s->lost);
}

struct service_gap
service_overlap(const struct service_gap *gap, const struct service_gap *period)
{
    struct service_gap part = *gap;

    part.from_ns = MAX(gap->from_ns, period->from_ns);
    part.to_ns = MIN(gap->to_ns, period->to_ns);
    return part;
}

int64_t
service_gaps_within_ns(const struct service_gaps *all, int64_t from_ns,
                       int64_t to_ns)
{
    int64_t ns = 0;

    for (size_t i = service_gaps_after(all, from_ns);
         from_ns < to_ns && i < all->count && all->items[i].from_ns < to_ns;
         i++)
        ns += MIN(all->items[i].to_ns, to_ns) -
              MAX(all->items[i].from_ns, from_ns);
    return ns;
}
