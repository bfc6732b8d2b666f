/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the line in which a daemon says why it gives up. Among its last lines,
 * that is the last one of level ERROR, else the last that speaks of a failure,
 * else the very last if it has no level. A mere farewell never counts.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_LOGS_LAST_ERROR_H
#define ORDEAL_HARNESS_DEPLOYMENT_LOGS_LAST_ERROR_H

#include "deployment/logs/scan.h"

#define LAST_ERROR_LINES_MAX 32
#define LAST_ERROR_LINE_MAX 2048

/* Zeroed is empty. */
struct last_lines {
    char ring[LAST_ERROR_LINES_MAX][LAST_ERROR_LINE_MAX];
    uint64_t count;
    uint64_t first; /* earlier lines do not count */
};

void last_lines_add(struct last_lines *l, const char *line);

/* Copies the message of the last error, or "". */
void last_error_of(const struct last_lines *l,
                   char ret[static LOG_SCAN_LINE_MAX]);

/* The same for the whole log of one start. A crash report comes first. */
void last_error_of_log(const char *log, char ret[static LOG_SCAN_LINE_MAX]);

#endif
