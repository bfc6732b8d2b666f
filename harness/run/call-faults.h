/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The faults that standard runs, gates and hunts aim at a system with a
 * downstream service. Each has a period of its own, and a calm period comes
 * first: a fault may excuse a repeated call, so some bugs show only without.
 *
 * A lease may be much longer than a run. So the faults that fit a budget are
 * chosen in their short form, the most important first, and what remains of the
 * budget gives them their whole periods, and lets some outlast the lease.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_RUN_CALL_FAULTS_H
#define ORDEAL_HARNESS_RUN_CALL_FAULTS_H

#include "base/collections.h"
#include "systems/system.h"

#define CALL_FAULTS_CLASS "downstream"
#define CALL_FAULTS_MAX 16
/* Enough for two faults that outlast a lease of 30 s. */
#define CALL_FAULTS_USUAL_NS (125 * NS_PER_S)
/* A silence reaches so far into its fault, which may be late: a single job
 * would wake the workers. */
#define CALL_SILENCE_OVERLAP_NS (3 * NS_PER_S)

struct call_fault {
    char *kind; /* of presets.yaml */
    const char *class;
    json_t *entry; /* of a schedule; it has "on", or else "at" */
    int64_t period_ns;
    int64_t idle_ns; /* its "at", if the workers shall be idle by then */
    /* A later restart of the workers would hide that they never resumed. */
    bool last;
    bool backlog; /* clients flood the system meanwhile */
};

struct call_faults {
    struct call_fault items[CALL_FAULTS_MAX];
    unsigned count;
    int64_t calm_ns;
    int64_t length_ns;      /* of all periods together */
    struct strings dropped; /* the classes of the faults that did not fit */
};

/* Returns none unless the workload leads to calls. */
struct call_faults call_faults_of(const struct system *s, unsigned node_count,
                                  const char *workload, int64_t budget_ns);
void call_faults_release(struct call_faults *all);

/* Returns the control that floods the system during a fault with 'backlog',
 * which begins at 'at_ns'. */
json_t *call_faults_flood(const struct call_fault *f, int64_t at_ns);

/* Returns a schedule with the faults of a class, or with NULL of all classes.
 * The phase 'other' (borrowed, or NULL) comes before the last faults. */
json_t *call_faults_schedule(const struct call_faults *all, const char *class,
                             json_t *other);

#endif
