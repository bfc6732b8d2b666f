/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Cuts the bytes of one log into lines, and delivers each line once. A log that
 * a power cut or a truncation has shortened is read again from its start; the
 * lines that it still has from before are recognized and skipped.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_LOGS_STREAM_H
#define ORDEAL_HARNESS_DEPLOYMENT_LOGS_STREAM_H

#include <stdint.h>

#include "base/buf.h"

/* A JSON line can hold a whole stack. */
#define LOG_STREAM_LINE_MAX (1u << 20)
/* Lines after these can be delivered twice. */
#define LOG_STREAM_REMEMBERED_MAX (4u << 20)

/* The sink may change the line. */
typedef void log_stream_sink(void *ctx, struct buf *line);

/* Zeroed at first. */
struct log_stream {
    struct buf line; /* begun */
    uint32_t *hashes;
    size_t count, cap; /* of the lines that were delivered */
    size_t next;       /* below 'count' while they are read again */
};

void log_stream_take(struct log_stream *s, const char *data, size_t len,
                     log_stream_sink *sink, void *ctx);

/* Delivers a line that has no end yet. The next bytes are the log's first. */
void log_stream_rewind(struct log_stream *s, log_stream_sink *sink, void *ctx);

void log_stream_release(struct log_stream *s);

#endif
