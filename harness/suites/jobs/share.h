/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One sort of trial's share of the lanes' time. A share is seldom a whole
 * number of lanes, so it is rounded up while the sort has had less than its
 * due, and rounded down otherwise.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_JOBS_SHARE_H
#define ORDEAL_HARNESS_JOBS_SHARE_H

#include "harness/suites/jobs/pool.h"

/* A zeroed share has had no time yet. */
struct share {
    double debt; /* ticks of one lane beyond its due */
};

/* Counts one tick in which the sort, which is due this fraction of all running
 * trials, has so many lanes. */
void share_tick(struct share *s, const struct pool *p, double fraction,
                double running);

/* Returns how many lanes the sort may have now. */
unsigned share_lanes(const struct share *s, const struct pool *p,
                     double fraction);

#endif
