/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The one list of what a run, a gate or a hunt did not test. It has nothing on
 * features that the system lacks.
 *
 * Threads: any.
 */
#ifndef ORDEAL_ARTIFACTS_UNTESTED_H
#define ORDEAL_ARTIFACTS_UNTESTED_H

#include "artifacts/doc/doc.h"

#define UNTESTED_LABEL "not tested:"
/* A gate's --nemesis becomes this pattern for --only, with "|CLASS" for each
 * class and a closing parenthesis. */
#define UNTESTED_NEMESIS_PATTERN "*-@(canary"

/* Adds the section for a manifest, a gate.json or a hunt.json. Returns it, so
 * that the caller can add items with UNTESTED_LABEL. */
struct doc *untested_report(struct doc *parent, const json_t *result);
void untested_add_assertions(struct doc *list, const struct strings *unmet);

/* Returns whether a checker that did not apply is named after an anomaly that
 * a model has found. 'result' is an analysis or a manifest; that of an old
 * release lacks the diagnosis. */
bool untested_was_found(const json_t *result, const json_t *diagnosis,
                        const json_t *checker);

/* Appends 'before' and the option that chose a gate's rows, if it had one. */
void untested_put_filter(struct buf *out, const char *before,
                         const json_t *gate);

#endif
