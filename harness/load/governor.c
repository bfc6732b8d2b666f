/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <math.h>

#include "harness/load/governor.h"

constexpr double GOVERNOR_CALM_SHARE = 0.25; /* of the peak */
constexpr double GOVERNOR_CALM_CPU = 0.6;    /* of the limit */
/* The shares of the clients that wait for a response, on average. The rate
 * rises up to the first, and the base rate falls from the second on. */
constexpr double GOVERNOR_IN_FLIGHT = 0.25;
constexpr double GOVERNOR_IN_FLIGHT_MAX = 0.5;
constexpr double GOVERNOR_FREE_RATE = 200; /* of the base: needs no budget */
constexpr double GOVERNOR_GROWTH = 2;
constexpr double GOVERNOR_DECLINE = 0.8;
constexpr double GOVERNOR_NEW_WEIGHT = 0.3; /* in a running mean */
/* Some systems fail now and then at any rate. */
constexpr double GOVERNOR_STRAINED_SHARE = 0.05;
/* The load itself keeps the host at its limit, and restarts exceed it. */
constexpr double GOVERNOR_FAULT_CPU = 1.5;

void
governor_init(struct governor *g, const struct governor_spec *spec)
{
    *g = (struct governor){
        .spec = *spec, .base = spec->rate, .peak = spec->rate, .busy = 1};
}

static double
governor_blend(double mean, double value)
{
    return mean + GOVERNOR_NEW_WEIGHT * (value - mean);
}

static bool
governor_is_strained(uint64_t strained, uint64_t attempts)
{
    return (double)strained > GOVERNOR_STRAINED_SHARE * (double)attempts;
}

/* A calm sample has seen only a part of what the peak costs. */
static double
governor_growth(const struct governor *g, const struct governor_input *in)
{
    double limit = g->spec.busy_max;

    if (limit >= 1)
        return GOVERNOR_GROWTH;
    if (in->busy >= limit)
        return GOVERNOR_DECLINE;
    limit *= in->near_fault ? 1 : GOVERNOR_CALM_CPU;
    return fmin(GOVERNOR_GROWTH, fmax(limit / fmax(in->busy, 0.01), 1));
}

/* By Little's law, the requests in flight are the rate times the latency. */
static void
governor_measure(struct governor *g, const struct governor_input *in)
{
    const struct governor_spec *s = &g->spec;
    const struct governor_counts *now = &in->counts, was = g->measured;
    uint64_t served = now->calm_served - was.calm_served;
    uint64_t strained = now->calm_strained - was.calm_strained;
    double growth = governor_growth(g, in), capacity;

    g->measured = *now;
    g->busy = governor_blend(g->busy, in->busy);
    if (served > 0) {
        double latency_s = (double)(now->calm_served_ns - was.calm_served_ns) /
                           1e9 / (double)served;

        g->latency_s = governor_blend(g->latency_s ?: latency_s, latency_s);
    }
    if (g->latency_s <= 0)
        return;
    capacity = s->clients / g->latency_s;
    g->base =
        s->rate < s->usual
            ? fmax(s->rate, fmin(s->usual, GOVERNOR_IN_FLIGHT * capacity))
            : fmin(s->rate, fmax(s->usual, GOVERNOR_IN_FLIGHT_MAX * capacity));
    if (in->has_backlog)
        growth = 0;
    else if (governor_is_strained(strained, served + strained))
        growth = 1 / GOVERNOR_GROWTH;
    else if (served == 0)
        growth = fmin(growth, 1);
    g->peak = fmin(fmin(g->peak * growth, GOVERNOR_IN_FLIGHT * capacity),
                   s->peak_max);
    g->peak = fmax(g->peak, g->base);
}

/* The budget accrues evenly, so that the last faults get their part. A high
 * base rate draws on it, or each stored scenario would outdo the last. */
static bool
governor_has_budget(const struct governor *g, const struct governor_input *in)
{
    double window_s = (double)g->spec.window_ns / 1e9;
    double elapsed_s = (double)in->elapsed_ns / 1e9;
    double extra =
        fmin(GOVERNOR_EXTRA_RATE, GOVERNOR_EXTRA_OPERATIONS / window_s) *
        fmin(elapsed_s, window_s);

    return (double)in->counts.attempts <
               fmin(g->base, GOVERNOR_FREE_RATE) * elapsed_s + extra &&
           in->history_bytes < GOVERNOR_HISTORY_BYTES;
}

double
governor_step(struct governor *g, const struct governor_input *in)
{
    /* Indeterminate operations make a history hard to check. */
    bool strained =
        governor_is_strained(in->counts.strained - g->stepped.strained,
                             in->counts.attempts - g->stepped.attempts);

    g->stepped = in->counts;
    if (in->busy >= 0)
        governor_measure(g, in);
    if (in->counts.rate_limited > 0)
        return fmin(g->base, g->spec.rate);
    if (strained || in->has_backlog || !governor_has_budget(g, in))
        return g->base;
    return fmax(g->base, g->peak * (in->near_fault ? 1 : GOVERNOR_CALM_SHARE));
}

bool
governor_has_spare_cpu(const struct governor *g)
{
    return g->busy < GOVERNOR_FAULT_CPU * g->spec.busy_max;
}
