/* SPDX-License-Identifier: Apache-2.0 */
/* Weighs the evidence that a lane did not serve. */
#include "config.h"

#include <fnmatch.h>
#include <math.h>

#include "analyzer/table/disturbances.h"
#include "analyzer/table/errors.h"
#include "analyzer/table/service.h"
#include "base/collections.h"
#include "base/compare.h"
#include "base/grpc-status.h"
#include "base/json-get.h"

/* So many failures in a row, which chance explains less often than this. */
#define STALLS_FAILURES_MIN 5
#define STALLS_CHANCE_MAX 1e-9
/* A request that has waited so long is not merely under way. */
#define STALLS_WAIT_NS NS_PER_S
/* The error of a request that the HTTP client has held back. */
#define STALLS_NOT_SENT "http_[0-9][0-9][0-9]_not_sent*"

bool
service_failed(const struct service_timeline *s, uint32_t attempt)
{
    const struct table *t = s->table;
    const struct service_request *r = &s->requests[attempt];

    if (r->reply < REPLY_REDIRECTED ||
        t->attempts.complete[attempt] == TABLE_NONE)
        return false;
    if (!s->functions[r->function].contended)
        return true;
    /* A lock that is held has no other way to say so. */
    return r->reply == REPLY_FAILED && !errors_is_refusal(t, attempt) &&
           !(t->attempts.outcome[attempt] == OUTCOME_FAIL &&
             strncmp(grpc_error_as_http(t->names[t->attempts.error[attempt]]),
                     "http_503", 8) == 0);
}

bool
service_lane_is_owed(const struct service_timeline *s,
                     const struct service_lane *lane)
{
    /* One execution of a test command may take any time, on any node. */
    if (json_get_is(s->table->meta, "own", "command"))
        return false;
    return lane->kind != LANE_NODE ||
           (s->functions[lane->function].shared >> lane->node & 1);
}

/* Returns whether the lane's node may refuse the attempt as a follower. */
static bool
stalls_asks_follower(const struct service_timeline *s,
                     const struct service_lane *lane, uint32_t attempt)
{
    const struct service_request *r = &s->requests[attempt];

    return lane->kind == LANE_NODE &&
           (r->reply == REPLY_REDIRECTED ||
            (r->writes && s->table->promises.primary &&
             s->table->attempts.outcome[attempt] == OUTCOME_FAIL));
}

/*
 * A request that is sent and fails shows an outage up to its sending. One that
 * only waits may have lost its connection, so it takes a second one. One that
 * the client held back shows nothing.
 */
struct service_stall
service_measure(const struct service_timeline *s,
                const struct service_lane *lane, const struct service_gap *span)
{
    const struct table *t = s->table;
    const struct attempts *a = &t->attempts;
    struct service_stall stall = {0};
    int64_t longest_ns = 0;
    uint32_t at =
        LOWER_BOUND(s->end, i, service_time(t, a->invoke[i]) < span->from_ns);

    for (; at < s->end && service_time(t, a->invoke[at]) < span->to_ns; at++) {
        int64_t sent_ns = service_time(t, a->invoke[at]);
        int64_t ended_ns = service_time(t, a->complete[at]);
        int64_t waited_ns = MIN(ended_ns, span->to_ns) - sent_ns;
        bool waits = !s->functions[s->requests[at].function].contended &&
                     waited_ns >= MAX(STALLS_WAIT_NS, s->least_ns);

        if (!service_lane_has(s, lane, at) ||
            fnmatch(STALLS_NOT_SENT, t->names[a->error[at]], 0) == 0 ||
            !(waits || (ended_ns <= span->to_ns && service_failed(s, at) &&
                        !stalls_asks_follower(s, lane, at))))
            continue;
        stall.first = stall.unserved == 0 ? at : stall.first;
        stall.last = at;
        stall.unserved++;
        stall.proven_ns = MAX(stall.proven_ns, sent_ns - span->from_ns);
        if (waits) {
            stall.proven_ns = MAX(stall.proven_ns, MIN(waited_ns, longest_ns));
            longest_ns = MAX(longest_ns, waited_ns);
        }
    }
    return stall;
}

/* Returns for how long the lane that contains this one did not serve in a span.
 * A rare request can miss each moment in which that lane did. */
static int64_t
stalls_wider_ns(const struct service_timeline *s,
                const struct service_lane *lane, struct service_gap span)
{
    const struct service_lane *wider =
        &s->lanes[lane->kind == LANE_FUNCTION ? 0 : s->grid[lane->function][0]];
    const struct service_gaps *gaps = &wider->gaps;
    int64_t ns = 0;

    for (size_t i = service_gaps_after(gaps, span.from_ns);
         lane != wider && i < gaps->count &&
         gaps->items[i].from_ns < span.to_ns;
         i++) {
        struct service_gap part = service_overlap(&gaps->items[i], &span);

        if (service_is_significant(wider, part.requests))
            ns += MAX(service_gap_ns(&part), 0);
    }
    return ns;
}

/* Measures what no wider lane explains. Workers and ticks have no lane. */
static struct service_stall
stalls_measure_own(const struct service_timeline *s,
                   const struct service_lane *lane,
                   const struct service_gap *span)
{
    struct service_stall one = {.proven_ns = service_gap_ns(span)};

    if (lane == NULL)
        return one;
    one = service_measure(s, lane, span);
    one.proven_ns -= stalls_wider_ns(
        s, lane,
        (struct service_gap){.from_ns = span->from_ns,
                             .to_ns = span->from_ns + one.proven_ns});
    return one;
}

static void
stalls_add(struct service_sum *sum, struct service_stall one, bool explained)
{
    if (one.proven_ns == 0)
        return;
    sum->all.first = sum->stalls++ == 0 ? one.first : sum->all.first;
    sum->all.last = one.last;
    sum->all.unserved += one.unserved;
    sum->all.proven_ns += one.proven_ns;
    sum->unexplained_ns += explained ? 0 : one.proven_ns;
}

struct service_sum
service_add_up(const struct service_timeline *s,
               const struct service_lane *lane, const struct service_gap *gap,
               int64_t least_ns)
{
    const struct service_gaps *calm = lane == NULL ? &s->calm_nodes : &s->calm;
    const struct service_gap *last =
        gap->ended ? service_gap_at(calm, gap->to_ns) : NULL;
    struct service_sum sum = {0};

    if (service_gap_ns(gap) <= least_ns)
        return sum;
    for (size_t i = service_gaps_after(calm, gap->from_ns);
         i < calm->count && calm->items[i].from_ns < gap->to_ns; i++) {
        const struct service_gap *period = &calm->items[i];
        struct service_gap span = service_overlap(gap, period);

        stalls_add(
            &sum, stalls_measure_own(s, lane, &span),
            period == last || period->at_work ||
                (last != NULL && string_is(period->after, last->after) &&
                 span.to_ns - period->from_ns <= gap->to_ns - last->from_ns));
        sum.lost_ns += service_lost_ns(s, &span);
    }
    return sum;
}

int64_t
service_usual_recovery_ns(const struct service_timeline *s,
                          const struct service_gaps *gaps)
{
    int64_t ns = reach_rules[REACH_CONNECTIONS].after_ns;

    for (size_t i = 0; i < gaps->count; i++) {
        const struct service_gap *gap = &gaps->items[i];
        const struct service_gap *calm = service_gap_at(&s->calm, gap->to_ns);

        if (gap->ended && calm != NULL)
            ns = MAX(ns, gap->to_ns - MAX(gap->from_ns, calm->from_ns));
    }
    return ns;
}

struct service_revival
service_find_revival(const struct service_timeline *s,
                     const struct service_lane *lane,
                     const struct service_gap *gap, int64_t usual_ns)
{
    const struct disturbance *restart;

    if (!gap->ended || service_gap_ns(gap) <= usual_ns)
        return (struct service_revival){0};
    restart =
        DISTURBANCE_LAST(s->table, REACH_ONSET, .traits = FAULT_MAY_LOSE_MEMORY,
                         .to = moment_at((double)gap->to_ns));
    for (size_t i = service_gaps_after(&s->calm, gap->from_ns);
         restart != NULL && i < s->calm.count &&
         s->calm.items[i].to_ns <= restart->fault->begun.time_ns;
         i++) {
        const struct service_gap *calm = &s->calm.items[i];
        struct service_gap span = service_overlap(gap, calm);
        struct service_stall stall;

        if (calm->at_work || calm->from_ns == s->from_ns ||
            span.from_ns - calm->from_ns >
                reach_rules[REACH_CONNECTIONS].after_ns)
            continue;
        stall = stalls_measure_own(s, lane, &span);
        if (stall.proven_ns - service_lost_ns(s, &span) > usual_ns &&
            (lane == NULL || service_is_significant(lane, stall.unserved)))
            return (struct service_revival){restart->fault, span};
    }
    return (struct service_revival){0};
}

/* The share of successes that a failure follows is the chance of a failure, if
 * they are independent. An outage counts only once in it. */
bool
service_is_significant(const struct service_lane *lane, uint32_t failures)
{
    double chance = (lane->breaks + 1.0) / (lane->served + 2.0);

    return failures >= STALLS_FAILURES_MIN &&
           pow(chance, failures) < STALLS_CHANCE_MAX;
}
