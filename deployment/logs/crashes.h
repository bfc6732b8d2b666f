/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records the crash reports in the logs of one node as notes "log", and lines
 * about a full disk as notes "no_space". Each distinct suspect is a note
 * "suspect" when it first occurs, and "repeated" has its count in the end. What
 * a fault can cause is recorded again now and then, since that excuse expires.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_LOGS_CRASHES_H
#define ORDEAL_HARNESS_DEPLOYMENT_LOGS_CRASHES_H

#include "base/history.h"
#include "systems/crash-rules.h"

/* Limits for one node: notes with the same template, and templates. Findings,
 * those that depend on faults and exits, and other reports count apart. The
 * logs have all lines. */
#define CRASHES_REPEATS_MAX 20
#define CRASHES_OTHER_REPEATS_MAX 5
#define CRASHES_TEMPLATES_MAX 50
/* Distinct exceptions, and again distinct error lines. */
#define CRASHES_SUSPECTS_MAX 200

struct crashes;

/* Borrows all. '*history' may change between calls. */
struct crashes *crashes_new(const char *node, const struct crash_rules *rules,
                            struct history_writer *const *history);
/* Records the reports that are still open. NULL is fine. */
void crashes_free(struct crashes *c);

void crashes_line(struct crashes *c, const char *file, const char *line);
/* A daemon has ended. Routine reports of its life must not use up the limits
 * for the one that explains the next exit. */
void crashes_renew(struct crashes *c);
/* Records the reports of logs that have been quiet. */
void crashes_idle(struct crashes *c);

#endif
