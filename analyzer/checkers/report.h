/* SPDX-License-Identifier: Apache-2.0 */
/* Findings and evidence as JSON, and JSON as text for people. */
#ifndef ORDEAL_ANALYZER_CHECKERS_REPORT_H
#define ORDEAL_ANALYZER_CHECKERS_REPORT_H

#include <stdio.h>

#include "analyzer/checkers/checker.h"

/* The verdict of a checker without data. It does not affect the history's. */
#define REPORT_NOT_APPLICABLE "not_applicable"

/* A result without findings: verdict valid, operations and evidence. */
json_t *report_new(const struct table *t);
void report_add(json_t *result, const struct checker_ops *ops,
                const struct finding *finding);

/* A checker that is not in the registry: undecided, for this reason. */
void report_add_unknown(json_t *result, const char *name, const char *reason);

/*
 * Adds what judge_model() found (borrowed): its checker, and how it came to
 * that.  Where a checker of that name is there already the worse one stays, or,
 * if it is 'proven', that one.
 */
void report_merge(json_t *result, const json_t *judged, bool proven);

/* Whether a checker of that name is there; and came to that verdict. */
bool report_has(const json_t *result, const char *checker);
bool report_is(const json_t *result, const char *checker, enum verdict verdict);

/* The result is not valid, for a reason that no checker has. */
void report_undecided(json_t *result, const char *reason);

/* An entry that somebody else made; nothing follows from one that did not
 * apply. */
void report_add_entry(json_t *result, json_t *checker); /* takes */

/* For a terminal; the first line is the verdict. */
void report_print(const json_t *result, const char *path, FILE *out);

/* What the history shows besides verdicts (evidence.c). */
json_t *evidence_new(const struct table *t);
json_t *evidence_faults(const struct table *t); /* its key "faults" */

#endif
