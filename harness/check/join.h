/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The files of several clients as one history: unpacked and concatenated in a
 * temporary file without a name.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_ANALYZER_CLI_JOIN_H
#define ORDEAL_ANALYZER_CLI_JOIN_H

#include <stdio.h>

#include "analyzer/formats/limit.h"
#include "base/buf.h"

struct join { /* begins zeroed */
    FILE *file;
    char path[32];    /* opens the file */
    struct buf lines; /* "1-4 a.json, 5-9 b.json" */
    uint64_t line_count;
    char *header; /* of the first file's columns, or NULL */
};

int join_add(struct join *j, const char *name, const char *path,
             struct read_limit *limit, struct error *err);
void join_release(struct join *j); /* leaves it zeroed */

#endif
