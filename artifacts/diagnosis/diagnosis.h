/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The diagnosis of a run with a violation: the anomaly by its usual name, its
 * count and time, its node, and the faults within its witness. It changes
 * no run's status. docs/dev/FORMATS.md lists its keys.
 *
 *   checkers, history, faults --> one diagnosis for each invalid checker
 *                             --> the leading one, with the rest in "others"
 *
 * Threads: calls are independent of each other.
 */
#ifndef ORDEAL_ARTIFACTS_DIAGNOSIS_H
#define ORDEAL_ARTIFACTS_DIAGNOSIS_H

#include <jansson.h>
#include <stdint.h>

#include "artifacts/faults.h"
#include "base/arena.h"
#include "base/buf.h"

/* Returns a new reference, or NULL if no checker is invalid. 'analysis' and
 * 'faults' may be NULL. A damaged history gives fewer keys. */
json_t *diagnosis_new(const char *history, int64_t zero_ns,
                      const json_t *checkers, const json_t *analysis,
                      const struct bundle_faults *faults);

/* Adds "diagnosis" to a run's analysis, where its report looks for it. */
void diagnosis_attach(json_t *analysis, const char *bundle_dir,
                      const struct bundle_faults *faults);

/* Returns the diagnosis itself or the one of its "others" that belongs to the
 * checker, or NULL. */
const json_t *diagnosis_of(const json_t *diagnosis, const char *checker);

/* The same for a finding of the manifest. One of a further workload has none.
 */
const json_t *diagnosis_of_finding(const json_t *diagnosis,
                                   const json_t *finding, const char *checker);

/* Returns the name of a finding's anomaly. A checker calls a loss by the read
 * that shows it; the diagnosis knows whether it lasted. */
const char *diagnosis_anomaly(const json_t *diagnosis, const json_t *finding);

/* Returns whether a fault of the manifest lies within the witness. */
bool diagnosis_lists_fault(const json_t *diagnosis,
                           const struct bundle_fault *fault);

/* Returns the id of the fault that it names first, or 0. */
int64_t diagnosis_fault_id(const json_t *diagnosis);

/* Returns whether the analysis has the whole core of this checker. */
bool diagnosis_has_core(const json_t *analysis, const json_t *checker);

/* Returns any bytes as a string. Text from logs may have control characters, or
 * be cut within a character. */
json_t *diagnosis_line(const char *text);

/* Returns the text of the checker's witness, or "". */
const char *diagnosis_witness(const json_t *checker);

/* Returns the client of a call in a core. Earlier releases name its process. */
int64_t diagnosis_client(const json_t *call);

/* Appends the "steps" as plain text, each on a line that starts with 'prefix'.
 */
void diagnosis_put_steps(const json_t *diagnosis, const char *prefix,
                         struct buf *out);

/* Appends the requests and responses of the witness, one a line. */
void diagnosis_put_exchange(const json_t *diagnosis, const char *prefix,
                            struct buf *out);

#endif
