/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rules of availability for the time of the load: what has worked does not
 * stall for longer than the recovery time (table/service.h). A later restart
 * would hide such a stall from the checks after the last heal.
 *
 * The widest lane is reported, and there a stall that starvation cannot
 * explain. If only the sum of a gap's stalls is too long, the verdict is
 * unknown, unless the faults between them cannot have prolonged it. It is also
 * unknown if a restart has ended a stall that an earlier fault left behind.
 */
#include "config.h"

#include "analyzer/checkers/jobs/rules.h"
#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/table/service.h"

struct outage {
    const struct service_lane *lane; /* NULL: none was found */
    const struct service_gap *gap;
    struct service_gap span;
    struct service_stall stall;
    bool starved;
    bool summed; /* the span is the gap, and has faults on other nodes */
};

/* Returns the last step of an upgrade that began by then, or NULL. */
static const struct fault_record *
outages_last_step(const struct table *t, int64_t time_ns)
{
    const struct disturbance *d = DISTURBANCE_LAST(
        t, REACH_UPGRADE_STEP, .to = moment_at((double)time_ns));

    return d == NULL ? NULL : d->fault;
}

static bool
outages_can_count(const struct service_timeline *s,
                  const struct service_lane *lane,
                  const struct service_gap *gap)
{
    return gap->worked && service_is_significant(lane, gap->requests) &&
           service_lane_is_owed(s, lane);
}

static void
outages_search_gap(const struct service_timeline *s, struct outage one,
                   struct outage *best)
{
    const struct service_gaps *calm = &s->calm;

    for (size_t i = service_gaps_after(calm, one.gap->from_ns);
         i < calm->count && calm->items[i].from_ns < one.gap->to_ns; i++) {
        int64_t lost_ns;

        one.span = service_overlap(one.gap, &calm->items[i]);
        if (service_gap_ns(&one.span) <= s->recovery_ns ||
            (best->lane != NULL && !best->starved))
            continue;
        lost_ns = service_lost_ns(s, &one.span);
        if (best->lane != NULL &&
            service_gap_ns(&one.span) - lost_ns <= s->recovery_ns)
            continue;
        one.stall = service_measure(s, one.lane, &one.span);
        one.starved = one.stall.proven_ns - lost_ns <= s->recovery_ns;
        if (one.stall.proven_ns > s->recovery_ns &&
            service_is_significant(one.lane, one.stall.unserved) &&
            (best->lane == NULL || !one.starved))
            *best = one;
    }
}

static bool
outages_was_hit(const struct service_timeline *s, uint8_t node,
                enum reach reach, const struct service_gap *span)
{
    FOR_EACH_DISTURBANCE (d, s->table, reach,
                          .from = moment_at((double)span->from_ns),
                          .to = moment_at((double)span->to_ns))
        if (d->fault->node_count == 0 || (d->traits & FAULT_CHANGES_BUILD) ||
            fault_record_hits(d->fault, s->table->names[s->nodes[node]]))
            return true;
    return false;
}

/* Returns whether each other node served the function unless a fault hit it. Of
 * two nodes, one may need the other. */
static bool
outages_others_served(const struct service_timeline *s, const struct outage *o)
{
    uint64_t nodes = s->functions[o->lane->function].shared;

    for (uint8_t node = 1; node < SERVICE_SLOTS; node++) {
        const struct service_gaps *gaps =
            &s->lanes[s->grid[o->lane->function][node]].gaps;

        if (node == o->lane->node || !(nodes >> node & 1))
            continue;
        for (size_t i = service_gaps_after(gaps, o->span.from_ns);
             i < gaps->count && gaps->items[i].from_ns < o->span.to_ns; i++)
            if (!outages_was_hit(s, node, REACH_CONNECTIONS, &gaps->items[i]))
                return false;
    }
    return __builtin_popcountll(nodes) > 2;
}

/* Returns whether a node stopped serving without a cause, and no later fault
 * hit it or the service of the others. It then had nothing to recover from. */
static bool
outages_is_apart(const struct service_timeline *s, const struct outage *o)
{
    const struct service_gap *calm = service_gap_at(&s->calm, o->span.from_ns);

    if (calm == NULL ||
        o->span.from_ns - calm->from_ns <
            reach_rules[REACH_CONNECTIONS].after_ns ||
        outages_was_hit(s, o->lane->node, REACH_FAULT, &o->span))
        return false;
    while (++calm < s->calm.items + s->calm.count &&
           calm->from_ns < o->span.to_ns)
        if (calm->after == NULL)
            return false;
    return outages_others_served(s, o);
}

static void
outages_search_sum(const struct service_timeline *s, struct outage one,
                   struct outage *best)
{
    struct service_sum sum;

    if (best->lane != NULL || one.lane->kind != LANE_NODE)
        return;
    sum = service_add_up(s, one.lane, one.gap, s->recovery_ns);
    if (sum.all.proven_ns - sum.lost_ns <= s->recovery_ns ||
        !service_is_significant(one.lane, sum.all.unserved))
        return;
    one.span = *one.gap;
    one.span.to_ns =
        service_time(s->table, s->table->attempts.invoke[sum.all.last]);
    one.stall = sum.all;
    one.summed = true;
    if (outages_is_apart(s, &one))
        *best = one;
}

static void
outages_search_hidden(const struct service_timeline *s, struct outage one,
                      struct outage *best)
{
    struct service_sum sum;

    if (best->lane != NULL)
        return;
    sum = service_add_up(s, one.lane, one.gap, s->recovery_ns);
    if (sum.unexplained_ns > s->recovery_ns &&
        service_is_significant(one.lane, sum.all.unserved))
        *best = one;
}

/* Offers each gap to 'search', those of the widest lanes first. */
static struct outage
outages_search(struct checker_run *run,
               void (*search)(const struct service_timeline *s,
                              struct outage one, struct outage *best))
{
    const struct service_timeline *s = run->service;
    struct outage best = {0};

    for (enum lane_kind kind = 0; kind < LANE_KINDS; kind++)
        for (const struct service_lane *l = s->lanes;
             l < s->lanes + s->lane_count; l++)
            for (size_t i = 0; l->kind == kind && i < l->gaps.count; i++)
                if (outages_can_count(s, l, &l->gaps.items[i]) &&
                    !checker_expired(run))
                    search(s,
                           (struct outage){.lane = l, .gap = &l->gaps.items[i]},
                           &best);
    return best;
}

static void
outages_put_lane(const struct service_timeline *s,
                 const struct service_lane *lane, struct buf *out)
{
    if (lane->kind == LANE_WRITES)
        buf_puts(out, s->only_reads ? "no read" : "no write");
    else
        buf_printf(out, "no '%s'", s->functions[lane->function].name);
    if (lane->kind == LANE_KEY)
        buf_printf(out, " of key %s", describe_id(s->table, lane->key).s);
    buf_puts(out, " succeeded");
    if (lane->kind == LANE_NODE)
        buf_printf(out, " through %s", s->table->names[s->nodes[lane->node]]);
}

static void
outages_put_story(const struct service_timeline *s, const struct outage *o,
                  const struct fault_record *step, struct buf *out)
{
    const struct table *t = s->table;
    const char *error = t->names[t->attempts.error[o->stall.first]];

    outages_put_lane(s, o->lane, out);
    buf_printf(out, " for %.0f s from %.1f s on, %s",
               (double)service_gap_ns(&o->span) / 1e9,
               (double)o->span.from_ns / 1e9,
               o->summed ? "while no fault hit it and other nodes served"
                         : "with no fault active");
    for (size_t i = 0; step != NULL && i < step->node_count; i++) {
        if (i == 0)
            buf_printf(out, ", after the %s of", step->name);
        buf_printf(out, "%s %s", i == 0 ? "" : ",", step->nodes[i]);
    }
    buf_printf(out, "; it had worked before. %u requests failed or waited",
               o->stall.unserved);
    if (error[0] != '\0')
        buf_printf(out, ", the first with %s", error);
}

static void
outages_report(struct checker_run *run, const struct outage *o,
               enum anomaly partial)
{
    const struct service_timeline *s = run->service;
    const struct attempts *a = &run->table->attempts;
    const struct fault_record *step =
        outages_last_step(run->table, o->gap->from_ns);
    enum lane_kind kind = o->lane->kind;
    CLEANUP(buf_release) struct buf text = {.max = WITNESS_TEXT_MAX};

    outages_put_story(s, o, step, &text);
    run->finding.anomaly = step != NULL          ? FOUND_UPGRADE_OUTAGE
                           : kind == LANE_WRITES ? FOUND_NO_PROGRESS
                           : kind == LANE_NODE   ? FOUND_NO_PROGRESS_ON_NODE
                                                 : partial;
    checker_violation(run, "%s", buf_text(&text));
    witness_event(run, a->invoke[o->stall.first]);
    witness_event(run, a->complete[o->stall.first]);
    witness_event(run, a->invoke[o->stall.last]);
    witness_event(run, a->complete[o->stall.last]);
    outages_locate(run, o->gap->from_ns,
                   kind == LANE_NODE ? s->nodes[o->lane->node] : 0);
    checker_timed(run, o->span.from_ns, o->span.to_ns,
                  o->stall.proven_ns - s->recovery_ns);
}

void
outages_locate(struct checker_run *run, int64_t since_ns, uint16_t node)
{
    json_object_set_new(run->finding.entry.details, "stall",
                        json_pack("{s:I, s:s*}", "since_ns",
                                  (json_int_t)since_ns, "node",
                                  node == 0 ? NULL : run->table->names[node]));
}

void
outages_doubt(struct checker_run *run, const char *what,
              const struct service_gap *gap, const struct service_sum *sum,
              int64_t limit_ns)
{
    bool starved = sum->unexplained_ns - sum->lost_ns <= limit_ns;

    checker_unknown(
        run,
        "%s for %.0f s from %.1f s on, %.0f s of them with no fault "
        "active%s. Faults came too often to show whether it "
        "recovers; set 'await_restarts', or leave more time between "
        "them",
        what, (double)service_gap_ns(gap) / 1e9, (double)gap->from_ns / 1e9,
        (double)sum->all.proven_ns / 1e9, starved ? ", on a starved host" : "");
    run->finding.entry.infra = starved;
}

static void
outages_check_hidden(struct checker_run *run)
{
    const struct service_timeline *s = run->service;
    struct outage o = outages_search(run, outages_search_hidden);
    CLEANUP(buf_release) struct buf what = {.max = REASON_TEXT_MAX};
    struct service_sum sum;

    if (o.lane == NULL)
        return;
    sum = service_add_up(s, o.lane, o.gap, 0);
    outages_put_lane(s, o.lane, &what);
    outages_doubt(run, buf_text(&what), o.gap, &sum, s->recovery_ns);
}

void
outages_doubt_revival(struct checker_run *run, const char *what,
                      const struct service_revival *r)
{
    checker_unknown(run,
                    "%s for %.0f s from %.1f s on, after a fault was healed. "
                    "Only the %s at %.1f s may have ended that; set "
                    "'await_restarts', or leave more time between faults",
                    what, (double)service_gap_ns(&r->stall) / 1e9,
                    (double)r->stall.from_ns / 1e9, r->restart->name,
                    (double)r->restart->begun.time_ns / 1e9);
}

static void
outages_check_revived(struct checker_run *run, const struct service_lane *lane)
{
    const struct service_timeline *s = run->service;
    int64_t usual_ns = service_usual_recovery_ns(s, &lane->gaps);
    CLEANUP(buf_release) struct buf what = {.max = REASON_TEXT_MAX};
    struct service_revival r = {0};

    for (size_t i = 0; i < lane->gaps.count && r.restart == NULL; i++)
        if (outages_can_count(s, lane, &lane->gaps.items[i]))
            r = service_find_revival(s, lane, &lane->gaps.items[i], usual_ns);
    if (r.restart == NULL)
        return;
    outages_put_lane(s, lane, &what);
    outages_doubt_revival(run, buf_text(&what), &r);
}

bool
outages_was_cut_short(const struct service_timeline *s,
                      const struct service_gap *gap,
                      const struct service_gap *calm)
{
    return calm != NULL && !calm->at_work && gap->to_ns >= calm->to_ns &&
           calm->to_ns < s->to_ns;
}

/* A restart ends a deadlock too. The next one takes as long to come, and the
 * checks after the last heal then find it. */
void
outages_postpone(struct checker_run *run, const struct service_gap *gap,
                 const struct service_gap *calm)
{
    checker_postpone(run, disturbances_expiry_ns(run->table, REACH_FAULT) +
                              (double)(gap->from_ns - calm->from_ns));
}

void
outages_excuse(struct checker_run *run)
{
    const struct service_timeline *s = run->service;

    for (const struct service_lane *l = s->lanes; l < s->lanes + s->lane_count;
         l++)
        for (size_t i = 0; i < l->gaps.count; i++) {
            const struct service_gap *gap = &l->gaps.items[i];
            const struct service_gap *calm =
                service_gap_at(&s->calm, gap->from_ns);
            struct service_gap span;

            if (!outages_was_cut_short(s, gap, calm) ||
                !outages_can_count(s, l, gap))
                continue;
            span = service_overlap(gap, calm);
            if (service_is_significant(l,
                                       service_measure(s, l, &span).unserved))
                outages_postpone(run, gap, calm);
        }
    if (run->table->jobs != NULL)
        stalls_excuse(run);
}

/* Returns whether the lane failed from one step of an upgrade until the next.
 */
static bool
outages_spans_steps(const struct service_timeline *s,
                    const struct service_lane *lane,
                    const struct service_gap *gap)
{
    const struct fault_record *next = outages_last_step(s->table, gap->to_ns);
    uint32_t unserved = 0;

    if (next == NULL || next->begun.time_ns <= gap->from_ns ||
        outages_last_step(s->table, gap->from_ns) == NULL)
        return false;
    for (size_t i = service_gaps_after(&s->calm, gap->from_ns);
         i < s->calm.count && s->calm.items[i].from_ns < next->begun.time_ns;
         i++) {
        struct service_gap span = service_overlap(gap, &s->calm.items[i]);

        unserved += service_measure(s, lane, &span).unserved;
    }
    return service_is_significant(lane, unserved);
}

/* A plan that does not wait leaves open whether such a lane would have
 * recovered. */
static bool
outages_find_hurry(const struct service_timeline *s)
{
    for (const struct service_lane *l = s->lanes; l < s->lanes + s->lane_count;
         l++)
        for (size_t i = 0; l->kind != LANE_KEY && i < l->gaps.count; i++)
            if (outages_can_count(s, l, &l->gaps.items[i]) &&
                outages_spans_steps(s, l, &l->gaps.items[i]))
                return true;
    return false;
}

void
outages_check(struct checker_run *run, enum anomaly partial)
{
    struct outage found;

    if (run->service == NULL || run->service->lane_count == 0)
        return;
    if (table_last_note(run->table, "upgrade") != NULL)
        run->opportunities->upgrade_hurried = outages_find_hurry(run->service);
    if (run->service->recovery_ns == 0 ||
        run->finding.verdict == VERDICT_INVALID)
        return;
    if ((found = outages_search(run, outages_search_gap)).lane != NULL ||
        (found = outages_search(run, outages_search_sum)).lane != NULL)
        outages_report(run, &found, partial);
    else if (run->table->jobs != NULL)
        stalls_check_backlog(run);
    if (run->finding.verdict == VERDICT_VALID)
        outages_check_hidden(run);
    for (uint32_t l = 0;
         l < run->service->lane_count &&
         run->finding.verdict == VERDICT_VALID && !checker_expired(run);
         l++)
        outages_check_revived(run, &run->service->lanes[l]);
    outages_excuse(run);
}
