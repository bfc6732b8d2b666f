/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Repeats the scenarios of earlier findings, within a share of the time.
 *
 * Findings take turns, and those that block a release get most.
 *
 * Threads: the main thread.
 */
#ifndef ORDEAL_HARNESS_GATE_TRACKING_RETESTS_H
#define ORDEAL_HARNESS_GATE_TRACKING_RETESTS_H

#include "harness/suites/campaign/live.h"
#include "harness/suites/tracking/tracker.h"

/* The share of a gate's retests before its rows, and in all. The rest of it
 * measures what the rows have found. */
#define RETESTS_FIRST_PERCENT 25
#define RETESTS_PERCENT 33
/* That of a gate which only measures. */
#define RETESTS_MEASURE_PERCENT 25

struct retests {
    struct tracker *tracker;
    struct pool *pool;
    struct gate_live *live;
    const struct strings *providers; /* that it may use, beside local nodes */
    const char *uri, *output;
    /* Of the pool's budget, or else of 'planned_ns'. Earlier retests count. */
    unsigned percent;
    int64_t planned_ns, overhead_ns;
    bool only_blocking; /* findings */
    bool only_tested;   /* those whose scenario has run; they have no share */
    bool only_found;    /* those that have failed in this gate */
    /* Regression tests may exceed the share, and so may retest_exceeds_share().
     */
    bool of_release;
    bool measures;
    struct night_source (*source)(void *ctx);
    /* It must update the tracker. */
    void (*finished)(void *ctx, const struct lane *l);
    void *ctx;
};

/* Returns the time in one lane that a gate may spend on the open findings of a
 * system that are on record below 'output'. */
int64_t retests_estimate_ns(const char *output, const struct gate_state *state);

/* Returns the number of owed regression tests that it has left out. */
unsigned retests_run(const struct retests *r);

#endif
