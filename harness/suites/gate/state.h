/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The plan of a gate, as the JSON that is its gate.json (docs/GATE.md). It is
 * written whole and atomically after each change. What the rows came to is in
 * the ledger, and harness/suites/gate/rows.h shows it here.
 *
 * A row: waiting -> running -> done; or blocked, or skipped. It has one attempt
 * for each time it was started.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_STATE_H
#define ORDEAL_HARNESS_GATE_STATE_H

#include <jansson.h>
#include <stdint.h>

#include "artifacts/status.h"
#include "harness/suites/gate/matrix.h"

#define GATE_FILE "gate.json"
#define GATE_SCHEMA_VERSION 1

/* Why a row is skipped. Neither fails a gate, unless it is a release's. */
#define GATE_LEFT_OUT "left out"
#define GATE_NOT_AVAILABLE "not available"

/* New reference. */
json_t *gate_state_new(const struct matrix *m, uint64_t seed,
                       int64_t started_wall_ns);
json_t *gate_state_load(const char *dir, struct error *err);
int gate_state_save(const char *dir, const json_t *state, struct error *err);

/* Borrowed. */
json_t *gate_state_rows(const json_t *state);

/* Leaves the rows whose scenario fits the pattern of fnmatch(3), and counts
 * them.  What is left is no release's suite. */
size_t gate_state_only(json_t *state, const char *pattern);

bool gate_row_is(const json_t *row, const char *state); /* "waiting", ... */

/* A row that waits for a retry keeps the result that it has instead. */
void gate_row_skip(json_t *row, const char *kind, const char *why);

/* The attempt that a finished row's status is from, else the last one.
 * Borrowed; NULL: none yet. */
json_t *gate_row_attempt(const json_t *row);

/* The next row that waits, borrowed; NULL: none. */
json_t *gate_state_next(const json_t *state);

/* For people: the seed, or "per part" for a merge of several. */
const char *gate_state_seed(const json_t *state);

/* The seed of the row's next attempt: the same gate seed, the same runs. */
uint64_t gate_row_seed(const json_t *state, const json_t *row);

#endif
