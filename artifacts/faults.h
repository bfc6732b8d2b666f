/* SPDX-License-Identifier: Apache-2.0 */
/* Folds the stages in a bundle's faults.jsonl into one object per fault. */
#ifndef ORDEAL_ARTIFACTS_FAULTS_H
#define ORDEAL_ARTIFACTS_FAULTS_H

#include <jansson.h>

#include "base/buf.h"
#include "base/faults/fault-timeline.h"

/* 'fault' is the object that the line was folded into, or NULL. */
typedef void faults_visitor(void *arg, const json_t *line, json_t *fault);

/*
 * Returns a new array of the faults that got past the journal, as the manifest
 * lists them. A key is absent until its stage is recorded:
 *
 *   {"id", "fault", "nodes", "primary", "injected_ns", "effect", "healed_ns",
 *    "heal", "service", "role", "shard"}
 *
 * "effect" is "confirmed" only if the proofs after the injection and before the
 * heal both are. A missing file gives an empty array, and lines that are not
 * JSON are skipped. 'visit' may be NULL; it is called after each line.
 */
json_t *faults_fold(const char *bundle_dir, faults_visitor *visit, void *arg);

/* The same file as a timeline, which the caller releases. */
struct fault_timeline faults_timeline(const char *bundle_dir,
                                      faults_visitor *visit, void *arg);

/* Returns the time that reports give for a fault: the start of its injection,
 * from which on it can act. -1: it was never injected. */
int64_t faults_began_ns(const json_t *fault);

/* Appends "n1, n2 (role db), the primary then". */
void faults_put_nodes(struct buf *out, const json_t *fault);

/* Returns " (service x, role y, shard z)" with what the fault has of these, or
 * "". The caller frees it, and escapes it. */
char *faults_place(const json_t *fault);

#endif
