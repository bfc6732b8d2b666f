/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices that a system's definition or files have changed between two starts
 * of a gate or a hunt, even if no trial is left that would show it.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_FINGERPRINT_H
#define ORDEAL_HARNESS_GATE_FINGERPRINT_H

#include "harness/suites/gate/subject.h"
#include "harness/suites/jobs/pool.h"

/* Sets the state's "fingerprint". If it had another, the ledger gets a record
 * of an unknown build, so no earlier trial is of the newest one. */
void fingerprint_check(const struct subject *s, struct pool *pool,
                       json_t *state);

/* The same for each row of a gate whose scenarios name their systems. */
void fingerprint_check_rows(struct pool *pool, json_t *rows);

/* Warns if the object has a fingerprint of a system that no longer loads. */
void fingerprint_warn(const json_t *object, const struct error *why);

#endif
