/* SPDX-License-Identifier: Apache-2.0 */
/* The most frequent errors that clients got, for evidence and witnesses. */
#ifndef ORDEAL_ANALYZER_TABLE_ERRORS_H
#define ORDEAL_ANALYZER_TABLE_ERRORS_H

#include "analyzer/table/table.h"
#include "base/buf.h"

/* Adds the keys "errors", "error_counts" and "final_reads_failed" to the
 * evidence. */
void evidence_errors(const struct table *t, json_t *evidence);
/* Appends "; most frequent errors: ..." for the wait that the note reports. */
void errors_describe(const struct table *t, const struct remark *note,
                     struct buf *out);
/* Whether a client program broke in that wait, other than by being slow. */
bool errors_blame_client(const struct table *t, const struct remark *note);
/* Returns whether a server declined the attempt itself, as with 404 or 409. It
 * did not if it was unreachable, busy or not in charge. */
bool errors_is_refusal(const struct table *t, uint32_t attempt);

#endif
