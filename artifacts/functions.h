/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reports which functions ran, from a record (devices/tracer/record.h). Clones
 * and instances of a function count as one, and closures as part of theirs.
 *
 * Threads: any.
 */
#ifndef ORDEAL_ARTIFACTS_FUNCTIONS_H
#define ORDEAL_ARTIFACTS_FUNCTIONS_H

#include "artifacts/doc/doc.h"

#define FUNCTIONS_LCOV "lcov.info"
#define FUNCTIONS_LIST "functions.txt"

/* Adds a section about the record of a gate or hunt, if it has one. */
void functions_report(struct doc *root, const char *campaign_dir);

/* Writes those two files into a record that has programs. Logs a failure. */
void functions_save(const char *record_dir);
void functions_save_campaign(const char *campaign_dir);

#endif
