/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sums up the timeline for a result. The time from the beginning of a fault to
 * that of the next belongs to the fault, and so do the outages in that time,
 * unless they began long after its heal. The longest of them is the fault's.
 * The list of the worst outages has these same parts.
 */
#include "config.h"

#include "analyzer/table/disturbances.h"
#include "analyzer/table/jobs.h"
#include "analyzer/table/notes.h"
#include "analyzer/table/service.h"
#include "base/array.h"
#include "base/compare.h"
#include "base/json-get.h"

/* Impatient clients give up sooner than this, which says little. */
#define SUMMARY_PATIENCE_NS (500 * NS_PER_MS)
/* An outage of which the host withheld this share is left out of trends. */
#define SUMMARY_STARVED_PARTS 4
#define SUMMARY_ACTIVE_MAX 32
#define SUMMARY_NAMED_MAX 4

/* The faults that were active when the last of them began. */
struct active {
    const struct fault_record *faults[SUMMARY_ACTIVE_MAX];
    unsigned count;
};

/* The part of an outage for which the system answers after one fault. */
struct part {
    struct service_gap span;
    int64_t held_ns;
};

struct parts {
    struct part *items;
    size_t count, cap;
};

static bool
summary_counts_fault(const struct service_timeline *s,
                     const struct fault_record *f)
{
    return f->injected.event != FAULT_NEVER &&
           !(f->traits & FAULT_DOES_NOTHING) && f->begun.time_ns < s->to_ns &&
           f->healed.time_ns > s->from_ns;
}

static int64_t
summary_begun_ns(const struct fault_record *f)
{
    return service_clamp(f->begun.time_ns);
}

/* The last proof of a fault's effect comes just before its heal begins. */
static int64_t
summary_heal_ns(const struct fault_record *f)
{
    return service_clamp(MIN(f->reproved.time_ns, f->healed.time_ns));
}

/* Returns when the fault gave its nodes back: at the heal's last start of a
 * daemon before service returned. A machine boots before that. */
static int64_t
summary_release_ns(const struct service_timeline *s,
                   const struct fault_record *f,
                   const struct service_gap *outage)
{
    const struct table *t = s->table;
    int64_t ns = summary_heal_ns(f);

    if (!outage->ended && f->healed.time_ns > s->to_ns)
        return s->to_ns;
    for (const struct remark *r = notes_at(t, f->reproved.event);
         r != NULL && r < t->remarks + t->remark_count &&
         r->event < f->healed.event &&
         (r->time_ns <= outage->to_ns || !outage->ended);
         r++)
        if (remark_is_note(r, "start") &&
            fault_record_hits(f, t->names[r->node]))
            ns = service_clamp(r->time_ns);
    return MIN(ns, s->to_ns);
}

static bool
summary_can_explain(const struct fault_record *f, const struct service_gap *g)
{
    return summary_begun_ns(f) < g->to_ns &&
           g->from_ns - reach_rules[REACH_ELECTION].after_ns <
               f->recovered.time_ns;
}

static bool
summary_is_starved(const struct service_timeline *s,
                   const struct service_gap *g)
{
    return service_lost_ns(s, g) > service_gap_ns(g) / SUMMARY_STARVED_PARTS;
}

/* ---- classes ---- */

static void
active_add(struct active *a, const struct fault_record *f)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < a->count; i++)
        if (a->faults[i]->healed.event > f->begun.event &&
            kept + 1 < SUMMARY_ACTIVE_MAX)
            a->faults[kept++] = a->faults[i];
    a->faults[kept] = f;
    a->count = kept + 1;
}

static const char *
active_class(const struct active *a)
{
    const char *class = fault_class(a->faults[0]->name);

    for (unsigned i = 1; i < a->count; i++)
        if (strcmp(class, fault_class(a->faults[i]->name)) != 0)
            return SERVICE_CLASS_COMBINED;
    return class;
}

static bool
active_hits(const struct active *a, const char *node)
{
    for (unsigned i = 0; i < a->count; i++)
        if (fault_record_hits(a->faults[i], node))
            return true;
    return false;
}

/* Returns whether the faults hit at least half the nodes of a role. */
static bool
active_breaks_quorum(const struct active *a, const json_t *meta)
{
    const json_t *nodes = json_object_get(meta, "nodes");
    const json_t *roles = json_object_get(meta, "roles");
    size_t node = 0;

    for (size_t role = 0; role < MAX(json_array_size(roles), 1); role++) {
        int64_t size = json_get_int(json_array_get(roles, role), "count");
        int64_t seen = 0, hit = 0;

        for (; node < json_array_size(nodes) && (size == 0 || seen < size);
             node++, seen++)
            hit += active_hits(a, json_string_value(json_array_get(nodes, node))
                                      ?: "");
        if (hit > 0 && 2 * hit >= seen)
            return true;
    }
    return false;
}

/* Returns from when on the system answers for an outage. */
static int64_t
active_owed_ns(const struct active *a, const struct service_timeline *s,
               const struct service_gap *outage)
{
    int64_t from_ns = outage->from_ns;

    for (unsigned i = 0; i < a->count; i++) {
        int64_t heal_ns = summary_release_ns(s, a->faults[i], outage);

        if (heal_ns <= outage->to_ns || !outage->ended)
            from_ns = MAX(from_ns, heal_ns);
    }
    return from_ns > outage->from_ns && active_breaks_quorum(a, s->table->meta)
               ? from_ns
               : outage->from_ns;
}

static struct class_downtime *
summary_find_class(struct result_service *r, const char *class)
{
    struct class_downtime *added;

    FOR_EACH (c, r->classes)
        if (strcmp(c->class, class) == 0)
            return c;
    added = LIST_NEW(r->classes);
    added->class = xstrdup(class);
    return added;
}

/* Adds the parts of outages until the next fault. */
static void
summary_add_parts(const struct service_timeline *s, const struct active *a,
                  int64_t next_ns, struct parts *all)
{
    const struct service_gap turn = {
        .from_ns = a->count == 0 ? s->from_ns
                                 : summary_begun_ns(a->faults[a->count - 1]),
        .to_ns = next_ns};

    for (size_t i = service_gaps_after(&s->outages, turn.from_ns);
         i < s->outages.count && s->outages.items[i].from_ns < next_ns; i++) {
        const struct service_gap *outage = &s->outages.items[i];
        struct part p = {.span = service_overlap(outage, &turn)};

        p.held_ns = MAX(active_owed_ns(a, s, outage) - p.span.from_ns, 0);
        p.span.from_ns += p.held_ns;
        p.span.ended &= p.span.to_ns == outage->to_ns;
        if (service_gap_ns(&p.span) < s->least_ns)
            continue;
        ARRAY_GROW(all->items, all->count, all->cap, 16);
        all->items[all->count++] = p;
    }
}

static void
summary_add_turn(const struct service_timeline *s, const struct active *a,
                 int64_t next_ns, struct parts *all, struct result_service *r)
{
    size_t first = all->count;
    const struct fault_record *f;
    struct downtime time = {0};
    struct class_downtime *c;

    summary_add_parts(s, a, next_ns, all);
    if (a->count == 0)
        return;
    f = a->faults[a->count - 1];
    time.id = f->id;
    for (size_t i = first; i < all->count; i++) {
        const struct service_gap *part = &all->items[i].span;

        if (!summary_can_explain(f, part))
            continue;
        time.unfinished = next_ns == s->to_ns && part->to_ns > s->out_since_ns;
        if (service_gap_ns(part) < time.ns)
            continue;
        time.ns = service_gap_ns(part);
        time.starved = summary_is_starved(s, part);
        time.lost_ns = service_lost_ns(s, part);
    }
    /* A fault that failed does not show that its class is harmless. */
    if (time.ns == 0 && fields_get(&f->injected.fields, "error") != NULL)
        return;
    c = summary_find_class(r, active_class(a));
    c->faults++;
    if (time.ns > 0)
        *LIST_NEW(c->times) = time;
}

bool
service_owes_writes(const struct service_timeline *s)
{
    const struct service_gap open = {.from_ns = s->out_since_ns,
                                     .to_ns = s->to_ns};
    struct active active = {0};

    FOR_EACH_DISTURBANCE (d, s->table, REACH_FAULT)
        if (summary_counts_fault(s, d->fault))
            active_add(&active, d->fault);
    return open.from_ns < open.to_ns &&
           active_owed_ns(&active, s, &open) < s->to_ns;
}

static int
summary_compare_classes(const void *left, const void *right)
{
    const struct class_downtime *const *a = left, *const *b = right;

    return COMPARE((*b)->worst_ns, (*a)->worst_ns)
               ?: strcmp((*a)->class, (*b)->class);
}

static void
summary_add_classes(const struct service_timeline *s, struct parts *all,
                    struct result_service *r)
{
    struct active active = {0};

    FOR_EACH_DISTURBANCE (d, s->table, REACH_FAULT) {
        if (!summary_counts_fault(s, d->fault))
            continue;
        summary_add_turn(s, &active, summary_begun_ns(d->fault), all, r);
        active_add(&active, d->fault);
    }
    summary_add_turn(s, &active, s->to_ns, all, r);
    FOR_EACH (c, r->classes)
        class_downtime_sum_up(c);
    list_sort(&r->classes.list, summary_compare_classes);
}

/* ---- the worst outages ---- */

static void
summary_name_fault(struct result_outage *o, const struct fault_record *f)
{
    struct outage_fault *named = LIST_NEW(o->faults);

    named->id = f->id;
    named->fault = xstrdup(f->name);
    for (size_t i = 0; i < f->node_count; i++)
        strings_append(&named->nodes, f->nodes[i]);
}

/* Names the faults that were active during it, or else the last one before. */
static void
summary_add_outage(const struct service_timeline *s, const struct part *p,
                   struct result_service *r)
{
    const struct service_gap *g = &p->span;
    struct result_outage *o = LIST_NEW(r->outages);
    const struct fault_record *last = NULL;

    o->from_ns = g->from_ns;
    o->to_ns = g->to_ns;
    o->held_ns = p->held_ns;
    o->cut = !g->ended;
    o->starved = summary_is_starved(s, g);
    o->lost_ns = service_lost_ns(s, g);
    o->rate_limited = g->throttled > g->requests / 2;
    FOR_EACH_DISTURBANCE (d, s->table, REACH_FAULT) {
        const struct fault_record *f = d->fault;

        if (!summary_counts_fault(s, f) || !summary_can_explain(f, g))
            continue;
        last = f;
        if (f->recovered.time_ns > g->from_ns &&
            o->faults.count < SUMMARY_NAMED_MAX)
            summary_name_fault(o, f);
    }
    if (o->faults.count == 0 && last != NULL)
        summary_name_fault(o, last);
}

static int
summary_compare_parts(const void *left, const void *right)
{
    const struct service_gap *a = &((const struct part *)left)->span;
    const struct service_gap *b = &((const struct part *)right)->span;

    return COMPARE(service_gap_ns(b), service_gap_ns(a))
               ?: COMPARE(a->from_ns, b->from_ns);
}

static void
summary_add_outages(const struct service_timeline *s, struct result_service *r)
{
    struct parts all = {0};

    for (size_t i = 0; i < s->outages.count; i++)
        r->outage_ns += service_gap_ns(&s->outages.items[i]);
    r->outage_count = (int64_t)s->outages.count;
    summary_add_classes(s, &all, r);
    if (all.count > 0)
        qsort(all.items, all.count, sizeof(*all.items), summary_compare_parts);
    for (size_t i = 0; i < MIN(all.count, RESULT_OUTAGES_MAX); i++)
        summary_add_outage(s, &all.items[i], r);
    free(all.items);
}

/* ---- requests outside faults ---- */

/* Returns whether the request's node has not served it since a fault, and is
 * within its recovery time. 'calm' begins when connections have settled. */
static bool
summary_is_recovering(const struct service_timeline *s,
                      const struct service_request *r, int64_t sent_ns,
                      const struct service_gap *calm)
{
    const struct service_gap *gap =
        service_gap_at(&s->lanes[s->grid[r->function][r->node]].gaps, sent_ns);

    return gap != NULL && calm->from_ns > s->from_ns &&
           gap->from_ns < calm->from_ns &&
           (s->recovery_ns == 0 ||
            MIN(gap->to_ns, calm->to_ns) - calm->from_ns +
                    reach_rules[REACH_CONNECTIONS].after_ns <=
                s->recovery_ns);
}

/* Returns whether an unsuccessful attempt says nothing about the time without
 * faults in which it was sent. 'writer' is the node of the last write. */
static bool
summary_excuses(const struct service_timeline *s, uint32_t attempt,
                const struct service_gap *calm, uint8_t writer)
{
    const struct table *t = s->table;
    const struct service_request *r = &s->requests[attempt];
    int64_t sent_ns = service_time(t, t->attempts.invoke[attempt]);
    int64_t ended_ns = service_time(t, t->attempts.complete[attempt]);

    if (r->reply == REPLY_LIMITED || r->reply == REPLY_THROTTLED)
        return false;
    if (!service_failed(s, attempt) || ended_ns > calm->to_ns ||
        r->reply == REPLY_REDIRECTED ||
        (r->reply == REPLY_TIMED_OUT &&
         ended_ns - sent_ns < SUMMARY_PATIENCE_NS))
        return true;
    /* A follower may refuse what only the primary serves. */
    return summary_is_recovering(s, r, sent_ns, calm) ||
           (t->promises.primary && r->node != writer &&
            t->attempts.outcome[attempt] == OUTCOME_FAIL &&
            !(s->functions[r->function].shared >> r->node & 1));
}

static uint32_t
summary_first_attempt(const struct service_timeline *s, int64_t time_ns)
{
    const struct table *t = s->table;

    return LOWER_BOUND(s->end, i,
                       service_time(t, t->attempts.invoke[i]) < time_ns);
}

static void
summary_add_requests(const struct service_timeline *s, struct result_service *r)
{
    const struct table *t = s->table;
    CLEANUP_FREE uint32_t *errors = xcalloc(t->name_count, sizeof(*errors));
    uint32_t at = s->first, top = 0;
    uint8_t writer = 0;

    for (size_t i = 0; i < s->calm.count; i++) {
        struct service_gap calm = s->calm.items[i];
        uint32_t first, end = summary_first_attempt(s, calm.to_ns);

        if (calm.from_ns > s->from_ns)
            calm.from_ns += reach_rules[REACH_CONNECTIONS].after_ns;
        for (first = summary_first_attempt(s, calm.from_ns); at < end; at++) {
            const struct service_request *one = &s->requests[at];
            uint16_t error = t->attempts.error[at];

            if (one->reply == REPLY_SERVED && one->writes)
                writer = one->node;
            r->calm_requests += at >= first && one->reply <= REPLY_DECLINED;
            if (at < first || one->reply <= REPLY_DECLINED ||
                summary_excuses(s, at, &calm, writer))
                continue;
            r->calm_requests++;
            r->calm_failures++;
            top = ++errors[error] > errors[top] ? error : top;
        }
    }
    if (top != 0)
        r->calm_error = xstrdup(t->names[top]);
}

/* ---- jobs ---- */

static int64_t
summary_longest_ns(const struct service_gaps *all)
{
    int64_t ns = 0;

    for (size_t i = 0; i < all->count; i++)
        ns = MAX(ns, service_gap_ns(&all->items[i]));
    return ns;
}

struct result_service *
service_summarize(const struct service_timeline *s)
{
    const struct jobs *j = s->table->jobs;
    struct result_service *r;

    if (s->lane_count == 0)
        return NULL;
    r = xcalloc(1, sizeof(*r));
    r->load_ns = s->to_ns - s->from_ns;
    summary_add_outages(s, r);
    summary_add_requests(s, r);
    r->longest = service_find_longest(s);
    r->starved = DISTURBANCE_FIRST(s->table, REACH_STALL,
                                   .from = moment_at((double)s->from_ns),
                                   .to = moment_at((double)s->to_ns)) != NULL;
    r->backlog_stall_ns = summary_longest_ns(&s->backlog);
    if (j != NULL && j->promises.every_ns > 0) {
        r->ticks = s->ticks;
        r->ticks_expected = r->load_ns / j->promises.every_ns;
        r->tick_gap_ns = summary_longest_ns(&s->schedule);
    }
    return r;
}
