/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The failure matrix (scenarios/failure-matrix.yaml, replica/README.md):
 * each failure has exactly one outcome that is expected of the system. The
 * checker failure_outcome compares it with what a run observed.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_SCENARIO_FAILURE_H
#define ORDEAL_HARNESS_SCENARIO_FAILURE_H

#include <jansson.h>

#include "base/error.h"

/* The row of a failure: new reference.  CONFIG: there is none, it is wrong. */
json_t *failure_find(const char *id, struct error *err);

/* All rows, checked: {"ID": {...}}.  New reference. */
json_t *failure_matrix(struct error *err);

#endif
