/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the local output of the Antithesis SDKs, one JSON object a line, and
 * records each assertion as a note "assertion": once when it is declared, once
 * when it first holds, and once when it first fails.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_LOGS_ASSERTIONS_H
#define ORDEAL_HARNESS_DEPLOYMENT_LOGS_ASSERTIONS_H

#include "base/history.h"

/* Notes of assertions that did not fail, and again of those that did. */
#define ASSERTIONS_NOTES_MAX 30000

struct assertions {
    json_t *recorded[2]; /* by whether they are failures; zeroed at first */
};

void assertions_release(struct assertions *a);

/* 'node' is NULL for a client program. */
void assertions_line(struct assertions *a, const char *node, const char *line,
                     struct history_writer *history);

/* Reads the files that the client programs of a cluster wrote. */
void assertions_read_clients(struct assertions *a, const char *runtime_dir,
                             struct history_writer *history);

#endif
