/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One of N parts of a gate or a hunt. Its share follows from its index alone,
 * so parts need not meet. Its state has the key "part", with all that a merge
 * needs on a host without the system (docs/schemas/gate.json).
 *
 * Threads: one. A part that is NULL stands for the whole.
 */
#ifndef ORDEAL_HARNESS_GATE_PART_H
#define ORDEAL_HARNESS_GATE_PART_H

#include "harness/suites/ledger/known.h"

#define PART_FORMAT 1
#define PART_COUNT_MAX 10000

/* Reads "3/20"; NULL gives NULL. CONFIG errors. */
int part_parse(const char *text, json_t **ret, struct error *err);

/* Whether the item at this place of a list is the part's. */
bool part_owns(const json_t *part, size_t place);

/* Notes what all parts must agree on. Takes 'plan'. */
void part_set_plan(json_t *part, json_t *plan);

/* Returns the directory of an unfinished start of the new state's part, or
 * NULL. A start has absolute paths, so one from another checkout is left to the
 * merge. 'pattern' matches the state files below 'output'. The caller frees. */
char *part_unfinished(const json_t *state, const char *system,
                      const char *output, const char *pattern);

/* Returns the SHA-256 of the directory's ledger, or NULL. New reference. */
json_t *part_ledger_digest(const char *dir);

/* Notes that digest and the known findings in the state's part. */
void part_seal(json_t *state, const char *dir, const struct known *known);

#endif
