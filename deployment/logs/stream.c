/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/arena.h"
#include "base/array.h"
#include "base/hash.h"
#include "deployment/logs/stream.h"

static void
stream_end_line(struct log_stream *s, log_stream_sink *sink, void *ctx)
{
    uint32_t hash = (uint32_t)bytes_hash(buf_text(&s->line), s->line.len, 0);

    if (s->next < s->count && s->hashes[s->next] == hash) {
        s->next++;
    } else {
        s->count = s->next;
        if (s->count < LOG_STREAM_REMEMBERED_MAX) {
            ARRAY_GROW(s->hashes, s->count, s->cap, 1024);
            s->hashes[s->count] = hash;
            s->next = ++s->count;
        }
        sink(ctx, &s->line);
    }
    buf_reset(&s->line);
    s->line.truncated = false;
}

void
log_stream_take(struct log_stream *s, const char *data, size_t len,
                log_stream_sink *sink, void *ctx)
{
    const char *end = data + len;

    s->line.max = LOG_STREAM_LINE_MAX;
    while (data < end) {
        const char *newline;
        size_t part;

        /* A truncation under a writer without O_APPEND leaves a hole. */
        if (*data == '\0') {
            data++;
            continue;
        }
        part = strnlen(data, MIN((size_t)(end - data), 4096));
        newline = memchr(data, '\n', part);
        part = newline == NULL ? part : (size_t)(newline - data);
        buf_append(&s->line, data, part - (part > 0 && data[part - 1] == '\r'));
        data += part + (newline != NULL);
        if (newline != NULL)
            stream_end_line(s, sink, ctx);
    }
}

void
log_stream_rewind(struct log_stream *s, log_stream_sink *sink, void *ctx)
{
    if (s->line.len > 0)
        stream_end_line(s, sink, ctx);
    s->next = 0;
}

void
log_stream_release(struct log_stream *s)
{
    buf_release(&s->line);
    free(s->hashes);
    *s = (struct log_stream){0};
}
