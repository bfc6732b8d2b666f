/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The times and the throughput of a subject, with which plans scale. Gates and
 * hunts measure them (harness/suites/campaign/calibration.h); a run assumes
 * them.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_RUN_SUBJECT_FIGURES_H
#define ORDEAL_HARNESS_RUN_SUBJECT_FIGURES_H

#include <sys/param.h>

#include "harness/run/subject/subject.h"

struct calibration {
    bool measured;       /* false: the figures are assumptions */
    int64_t start_ns;    /* from nodes without a system to the first reads */
    int64_t restart_ns;  /* of all nodes on their data; 0: not measured */
    int64_t overhead_ns; /* what a run takes beside its window, new nodes too */
    int64_t boot_ns;     /* of its machines; 0: none, or not known */
    /* From the pause to the next acknowledged write. 0: there is one node, or
     * no write succeeded within a minute. */
    int64_t failover_ns;
    bool stalled; /* the primary was gone for that minute, and none took over */
    char operator_failure[ERROR_TEXT_MAX]; /* one that recurs; not stored */
    /* What fault durations scale with: the failover time, but not less than a
     * floor, which is higher where the paused node may not have mattered. */
    int64_t scale_ns;
    double throughput; /* operations a second, of the first family */
};

/* Returns the time until all nodes serve again after a restart. */
static inline int64_t
calibration_restart_ns(const struct calibration *c)
{
    return c->restart_ns ?: c->start_ns;
}

/* Returns that of one node, which takes at most half of a first start. */
static inline int64_t
calibration_node_restart_ns(const struct calibration *c)
{
    return MIN(calibration_restart_ns(c), c->start_ns / 2);
}

/* Returns the longer of a failover and a node's restart. */
static inline int64_t
calibration_step_ns(const struct calibration *c)
{
    return MAX(c->scale_ns, calibration_node_restart_ns(c));
}

/* Returns the duration of a fault that causes a failover. */
static inline int64_t
calibration_hold_ns(const struct calibration *c)
{
    return c->scale_ns * 3 / 2 + NS_PER_S;
}

/* Returns the whole seconds for a fault of this duration and the recovery. */
static inline int64_t
calibration_period_ns(const struct calibration *c, int64_t fault_ns)
{
    int64_t recovery_ns = MAX(c->scale_ns, calibration_restart_ns(c));

    return roundup(fault_ns + recovery_ns + NS_PER_S / 2, NS_PER_S);
}

/* Typical figures, for a plan that starts nothing. */
struct calibration calibration_assumed(const struct subject *s);

/* Returns the fault that takes the primary away, or NULL. */
const char *calibration_fault(const struct subject *s);
/* Sets 'scale_ns' from the failover time. */
void calibration_set_scale(const struct subject *s, struct calibration *c);

#endif
