/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The one list of what a run, a gate or a hunt did not test. All media have the
 * same entries. An entry is a reason with the names of all that it prevented,
 * and a name stands only under its first reason. The gaps come first, because
 * they decide the status. The list has nothing on features that the system
 * lacks.
 *
 * Threads: any.
 */
#ifndef ORDEAL_ARTIFACTS_UNTESTED_H
#define ORDEAL_ARTIFACTS_UNTESTED_H

#include "artifacts/doc/doc.h"

#define UNTESTED_LABEL "not tested:"
#define UNTESTED_NO_BUDGET "the budget was too short; raise --budget"

/* Adds the section for a gate.json or a hunt.json. Returns it, so that
 * the caller can add items with UNTESTED_LABEL. */
struct doc *untested_report(struct doc *parent, const json_t *result);
void untested_add_assertions(struct doc *list, const struct strings *unmet);

/* Returns whether the list explains the status, and so belongs right below the
 * first sentence. */
bool untested_leads(const json_t *result);
/* Returns the first reason why such a result is incomplete, or NULL. It leaves
 * the details to the list. The caller frees. */
char *untested_find_cause(const json_t *result);

/* Returns the notes on the parts of an incomplete merge, which the list has; or
 * NULL. Those of a complete merge become facts instead. */
const json_t *untested_list_parts(const json_t *result);
void untested_add_other_parts(struct doc *parent, const json_t *result);

/* Returns whether a checker that did not apply is named after an anomaly that
 * a model has found. Each argument is a part of an analysis, or NULL. */
bool untested_was_found(const json_t *findings, const json_t *diagnosis,
                        const json_t *checker);

/* Appends 'before' and the option that chose a gate's rows, if it had one. */
void untested_put_filter(struct buf *out, const char *before,
                         const json_t *gate);

#endif
