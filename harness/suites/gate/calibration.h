/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures a subject by one short run: clients work without a rate limit, then
 * the primary (or any node) is paused until a write is acknowledged again. A
 * pause is silent, as a partition is; a killed process resets its connections,
 * and many systems fail over much sooner then. A system that does not tolerate
 * pauses gets a partition or a crash instead. So does one with an operator,
 * which waits for a paused primary. At the end all nodes restart.
 *
 * Threads: one. The run is a job of the caller's pool.
 */
#ifndef ORDEAL_HARNESS_GATE_CALIBRATION_H
#define ORDEAL_HARNESS_GATE_CALIBRATION_H

#include <sys/param.h>

#include "harness/suites/gate/subject.h"
#include "harness/suites/jobs/pool.h"

#define CALIBRATION_DIR "calibration" /* below that of the pool */

struct calibration {
    bool measured;       /* false: the figures are assumptions */
    int64_t start_ns;    /* from nodes without a system to the first reads */
    int64_t restart_ns;  /* of all nodes on their data; 0: not measured */
    int64_t overhead_ns; /* what a run takes beside its window, new nodes too */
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

/*
 * The pool must have one lane. TRANSIENT: a signal came. ENVIRONMENT: the
 * system does not start or answers nothing. The bundle is removed, unless the
 * run failed, or has a finding or a suspect.
 */
int calibration_measure(const struct subject *s, struct pool *pool,
                        struct calibration *ret, struct error *err);

/* Returns the first calibration that has a finding, or NULL. */
const struct ledger_trial *calibration_violation(const struct ledger *l);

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

/* Typical figures, for a plan that starts nothing. */
struct calibration calibration_assumed(const struct subject *s);

/* The figures from a run's history. Returns whether the failover has ended,
 * or cannot begin. */
bool calibration_read_history(const char *path, struct calibration *c);

/* Sets the times of the start, the restart and of the overhead. */
void calibration_read_phases(const json_t *manifest, struct calibration *c);

json_t *calibration_to_json(const struct calibration *c); /* new reference */
struct calibration calibration_from_json(const json_t *json);

/* "start 1.2 s, restart 0.4 s, failover 0.8 s, 950 operations/s". The caller
 * frees. */
char *calibration_text(const struct calibration *c);

#endif
