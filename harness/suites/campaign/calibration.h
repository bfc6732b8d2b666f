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

#include "artifacts/manifest.h"
#include "harness/run/subject/figures.h"
#include "harness/suites/jobs/pool.h"

#define CALIBRATION_DIR "calibration" /* below that of the pool */

/*
 * The pool must have one lane. TRANSIENT: a signal came. ENVIRONMENT: the
 * system does not start or answers nothing. The bundle is removed, unless the
 * run failed, or has a finding or a suspect.
 */
int calibration_measure(const struct subject *s, struct pool *pool,
                        struct calibration *ret, struct error *err);

/*
 * The same, but on success its machines wait in an idle lane for the trial of
 * the scenario 'next' (NULL: none follows), and have the size that this needs.
 * The caller then runs or drains the pool.
 */
int calibration_measure_before(const struct subject *s, const json_t *next,
                               struct pool *pool, struct calibration *ret,
                               struct error *err);

/* Returns the first calibration that has a finding, or NULL. */
const struct ledger_trial *calibration_violation(const struct ledger *l);

/* The figures from a run's history. Returns whether the failover has ended,
 * or cannot begin. */
bool calibration_read_history(const char *path, struct calibration *c);

/* Sets the times of the boot, the start, the restart and of the overhead. */
void calibration_read_phases(const struct manifest *manifest,
                             struct calibration *c);

json_t *calibration_to_json(const struct calibration *c); /* new reference */
struct calibration calibration_from_json(const json_t *json);

/* "start 1.2 s, restart 0.4 s, failover 0.8 s, 950 operations/s". The caller
 * frees. */
char *calibration_text(const struct calibration *c);

#endif
