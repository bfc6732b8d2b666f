/* SPDX-License-Identifier: Apache-2.0 */
/*
 * --lanes auto: decides from the measured load whether another lane may start.
 * It adds lanes in steps while the host has CPU and memory for them, and
 * takes one away while the host is overloaded. It never ends a run.
 *
 *   lanes_auto_init -> (lanes_auto_tick, then read 'allowed')*
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_JOBS_LANES_AUTO_H
#define ORDEAL_HARNESS_JOBS_LANES_AUTO_H

#include "base/error.h"
#include "base/host/host-load.h"
#include "harness/suites/jobs/foreign-cpu.h"

/* Three machines each: a large host. */
#define LANES_MAX 64
#define LANES_AUTO 0 /* as a number of lanes */

struct lanes_auto {
    struct host_meter meter;
    int64_t settle_ns, since_ns;
    int64_t idle_memory_bytes; /* available before the first lane */
    /* Fill the CPUs: many runs matter more than the evidence of each one. */
    bool greedy;
    bool local; /* the nodes descend from this process; greedy implies it */
    unsigned allowed;
    /* After lanes_auto_begin(): the time between starts, the last start,
     * and a meter of the last second. */
    int64_t spacing_ns, admitted_ns, pulse_ns;
    struct host_meter pulse;
    bool full;                        /* in that second */
    unsigned running_sum, tick_count; /* of this interval */
    /* If greedy: decaying sums of the lanes' own CPUs and of their number, and
     * what limits them: "cpu", "other programs", "memory", "disk", "maximum".
     */
    struct foreign_cpu foreign;
    double own_cpus, own_lanes;
    const char *limit;
};

/* Parses "auto" or a number from 1 to LANES_MAX. CONFIG errors. */
int lanes_parse(const char *text, unsigned *ret, struct error *err);

/*
 * 'dir' (borrowed) is where bundles go. 'settle_ns' is the time that a new lane
 * needs to show its load, such as a calibration's overhead; at least 3 s count.
 */
void lanes_auto_init(struct lanes_auto *l, const char *dir, int64_t settle_ns);

/* Returns the lanes of a typical system on local nodes of an idle host. */
unsigned lanes_auto_first(unsigned cpus, int64_t memory_bytes);

/* The same for this host, as it is now. */
unsigned lanes_auto_guess(void);

/* After lanes_auto_init(): allows those lanes, or fewer for virtual machines,
 * and spaces the starts. */
void lanes_auto_begin(struct lanes_auto *l, bool machines);

/* Returns whether an allowed lane may start now, and notes that it does. */
bool lanes_auto_admit(struct lanes_auto *l, unsigned running);

/* Call it a few times a second with the number of lanes at work. */
void lanes_auto_tick(struct lanes_auto *l, unsigned running);

/* The rule: the lanes allowed after an interval with 'running' on average. */
unsigned lanes_auto_decide(const struct lanes_auto *l,
                           const struct host_load *load, double running);
/* The rule if it is greedy. Both also read l->foreign. */
unsigned lanes_auto_fill(struct lanes_auto *l, const struct host_load *load,
                         double running);

#endif
