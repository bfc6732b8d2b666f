/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The time, memory and disk space that reading one history may take.  A few
 * kilobytes of compressed input can unpack to any size.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_ANALYZER_FORMATS_LIMIT_H
#define ORDEAL_ANALYZER_FORMATS_LIMIT_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error.h"

/* Readers check the limit after this much work, so small files always pass. */
#define LIMIT_POLL_BYTES ((size_t)2 << 20)
#define LIMIT_POLL_RECORDS 32768

struct read_limit {
    int64_t duration_ns;
    size_t memory_bytes;     /* growth of the process */
    uint64_t file_bytes;     /* of one temporary file; 0: any size */
    const atomic_bool *stop; /* or NULL */
    /* Kept by the functions below. */
    int64_t deadline_ns;
    size_t resident_bytes; /* at the first check; 0: none yet */
    const char *reached;   /* the limit that ended the reading, or NULL */
    /* A line that was too long, or 0. Reading as another model is in vain. */
    uint64_t long_line;
};

/* Starts the clock, and forgets a limit that was reached. */
void read_limit_start(struct read_limit *l);

/* Returns the time until the deadline, at least 1; 'otherwise' if 'l' is NULL.
 */
int64_t read_limit_left_ns(const struct read_limit *l, int64_t otherwise);

/* 0, or -1 with l->reached as the error.  'l' may be NULL. */
int read_limit_check(struct read_limit *l, struct error *err);

/* Appends to a temporary file within the limit.  'l' may be NULL. */
int read_limit_write(struct read_limit *l, int fd, const void *bytes,
                     size_t len, struct error *err);

#endif
