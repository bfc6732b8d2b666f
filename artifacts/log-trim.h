/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shortens nodes.log, whose lines are in the order of their times. Findings are
 * known only after the run, so the file grows while the run lasts, and the
 * bundle then keeps its start, its end and the lines around each finding. A
 * line without a time marks each gap:
 *
 *   [ordeal: 1234 bytes of logs were dropped here, from 5.000 s to 9.250 s]
 *
 * Threads: any, but the file must have no writer meanwhile.
 */
#ifndef ORDEAL_ARTIFACTS_LOG_TRIM_H
#define ORDEAL_ARTIFACTS_LOG_TRIM_H

#include <jansson.h>
#include <stdint.h>

#include "base/error.h"

#define LOG_TRIM_BUNDLE_BYTES_MAX (64 << 20)

/* Replaces a file above 'max_bytes' by one below. 'analysis' has the findings,
 * or is NULL. Returns the bytes that were dropped, or -1. No file is fine. */
int64_t log_trim(const char *path, int64_t max_bytes, const json_t *analysis,
                 struct error *err);

#endif
