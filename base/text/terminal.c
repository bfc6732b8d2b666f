/* SPDX-License-Identifier: Apache-2.0 */
/* Where the caller flushes inside an escape sequence, the rest of it appears as
 * plain text. A line that stdio's buffer cuts is filtered whole. */
#include "config.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdio_ext.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text/redact.h"
#include "base/text/terminal.h"
#include "base/text/utf8.h"

#define TERMINAL_ESC 0x1b
#define TERMINAL_BEL 0x07

struct terminal_stream {
    int fd;
    FILE *raw, *filtered;
    _Atomic int64_t written_ns;
    struct buf pending; /* the stream's lock guards it */
};

static struct terminal_stream terminal_out = {.fd = STDOUT_FILENO};
static struct terminal_stream terminal_err = {.fd = STDERR_FILENO};

/* Returns the length of the sequence that begins with ESC (ECMA-48). None
 * reaches past its line. */
static size_t
terminal_sequence_len(const unsigned char *s, size_t len)
{
    size_t i = 1;

    if (len > 1 && s[1] != '\0' && strchr("]PX^_", s[1]) != NULL) {
        while (i < len && s[i] != TERMINAL_BEL && s[i] != TERMINAL_ESC &&
               s[i] != '\n')
            i++;
        return i < len && s[i] != '\n' ? i
                                       : 2; /* unterminated: keep the text */
    }
    if (len > 1 && s[1] == '[')
        for (i = 2; i < len && s[i] >= '0' && s[i] <= '?';)
            i++;
    while (i < len && s[i] >= ' ' && s[i] <= '/')
        i++;
    return i + (i < len && s[i] >= '0' && s[i] <= '~');
}

size_t
terminal_strip(char *text, size_t len)
{
    const unsigned char *s = (const unsigned char *)text;
    size_t kept = 0;

    for (size_t i = 0; i < len;) {
        if (s[i] == TERMINAL_ESC)
            i += terminal_sequence_len(s + i, len - i);
        else if ((s[i] < ' ' && strchr("\t\n", s[i]) == NULL) || s[i] == 0x7f)
            i++;
        else if (kept > 0 && s[kept - 1] == 0xc2 && s[i] >= 0x80 && s[i] < 0xa0)
            i++, kept--; /* a C1 control in UTF-8 */
        else
            text[kept++] = text[i++];
    }
    return kept;
}

/* Writes the first 'len' pending bytes. */
static int
terminal_emit(struct terminal_stream *stream, size_t len)
{
    struct buf *pending = &stream->pending;
    size_t kept;
    int status;

    if (len == 0)
        return 0;
    kept = terminal_strip(pending->data, len);
    redact(pending->data, kept);
    status = file_write_all(stream->fd, pending->data, kept);
    pending->len -= len;
    memmove(pending->data, pending->data + len, pending->len + 1);
    return status;
}

/* stdio passes on whole blocks when its buffer is full. The last line of those
 * waits for its end, since a cut secret or control would not be recognized. */
static ssize_t
terminal_write(void *cookie, const char *data, size_t len)
{
    struct terminal_stream *stream = cookie;
    struct buf *pending = &stream->pending;
    size_t ready;

    stream->written_ns = clock_now_ns(clock_monotonic());
    buf_append(pending, data, len);
    ready = pending->len;
    if (len % BUFSIZ == 0) {
        const char *end = memrchr(data, '\n', len);

        ready = end == NULL ? 0 : ready - (size_t)(data + len - end - 1);
    }
    return terminal_emit(stream, ready) < 0 ? 0 : (ssize_t)len;
}

static void
terminal_flush(struct terminal_stream *stream)
{
    if (stream->filtered == NULL)
        return;
    flockfile(stream->filtered);
    fflush(stream->filtered);
    terminal_emit(stream, stream->pending.len);
    funlockfile(stream->filtered);
}

[[gnu::destructor]] static void
terminal_flush_at_exit(void)
{
    if (terminal_out.pending.len > 0 || __fpending(stdout) > 0)
        terminal_flush(&terminal_out);
    if (terminal_err.pending.len > 0)
        terminal_flush(&terminal_err);
}

static FILE *
terminal_switch(struct terminal_stream *stream, FILE *now, bool on,
                int buffering)
{
    fflush(now);
    terminal_flush(stream);
    if (stream->raw == NULL) {
        stream->raw = now;
        stream->pending.max = SIZE_MAX / 2;
        stream->written_ns = clock_now_ns(clock_monotonic());
        stream->filtered = fopencookie(
            stream, "w", (cookie_io_functions_t){.write = terminal_write});
        if (stream->filtered != NULL)
            setvbuf(stream->filtered, NULL, buffering, BUFSIZ);
    }
    return on && stream->filtered != NULL ? stream->filtered : stream->raw;
}

void
terminal_filter(bool on)
{
    stdout = terminal_switch(&terminal_out, stdout, on,
                             isatty(STDOUT_FILENO) ? _IOLBF : _IOFBF);
    stderr = terminal_switch(&terminal_err, stderr, on, _IONBF);
}

FILE *
terminal_unfiltered(void)
{
    fflush(stdout);
    terminal_flush(&terminal_out);
    return terminal_out.raw != NULL ? terminal_out.raw : stdout;
}

void
terminal_control(const char *sequence)
{
    file_write_all(STDERR_FILENO, sequence, strlen(sequence));
}

int64_t
terminal_silence_ns(void)
{
    return clock_now_ns(clock_monotonic()) - terminal_err.written_ns;
}

bool
terminal_is_verbose(void)
{
    return strcmp(getenv(TERMINAL_VERBOSE) ?: "", "1") == 0;
}

unsigned
terminal_columns(int fd)
{
    struct winsize size;

    if (ioctl(fd, TIOCGWINSZ, &size) < 0)
        return 0;
    return size.ws_col > 0 ? size.ws_col : 80;
}

char *
terminal_cut(const char *text, size_t columns)
{
    size_t len = strlen(text);

    if (columns > 4 && len > columns) {
        const char *space = memrchr(text, ' ', columns - 3);

        len = space != NULL ? (size_t)(space - text) : strcspn(text, " ");
    }
    return xasprintf("%.*s%s", (int)len, text, text[len] == '\0' ? "" : " ...");
}

/* A quotation of at most 'max' bytes is one word. */
static size_t
terminal_word_len(const char *s, size_t max)
{
    bool quoted = *s == '\'' || *s == '"', open = quoted;
    size_t len = 1;

    for (; s[len] != '\0' && (open || s[len] != ' '); len++)
        open ^= quoted && s[len] == *s && (open || s[len - 1] != '\\');
    return len <= max ? len : strcspn(s, " ");
}

/* A word that is too long for the indent gets less of it. */
static void
terminal_wrap(FILE *to, const char *s, size_t width, size_t indent)
{
    size_t gap = strspn(s, " "), hang = gap < indent ? gap + indent : gap;
    bool command = false;

    for (size_t at = 0, len; *(s += gap) != '\0'; gap = strspn(s += len, " ")) {
        const char *newline = command ? " \\\n" : "\n";
        size_t size = 0, room;

        command |= at > 0 && (strncmp(s, "ordeal ", strlen("ordeal ")) == 0 ||
                              strncmp(s, "sh -ec ", strlen("sh -ec ")) == 0);
        room = command ? width - MIN(width, strlen(" \\")) : width;
        len = *s == '/' && at + gap <= hang
                  ? strlen(s)
                  : terminal_word_len(s, command ? strlen(s) : room / 2);
        for (size_t i = 0; i < len; i++)
            size += s[i] == '\t' ? 8 : !utf8_continues(s[i]);
        if (at > 0 && at + gap + size > room && (at > hang || size <= room)) {
            fputs(newline, to);
            at = 0, gap = hang;
        }
        gap = at == 0 && size <= room ? MIN(gap, room - size) : gap;
        fprintf(to, "%*s%.*s", (int)gap, "", (int)len, s);
        at += gap + size;
    }
}

char *
terminal_wrapped(const char *text, size_t width, size_t indent)
{
    CLEANUP_FREE char *copy = xstrdup(text);
    char *wrapped = NULL;
    size_t len;
    FILE *to = open_memstream(&wrapped, &len);

    if (to == NULL)
        arena_out_of_memory(0);
    /* The filter would miss a secret that is broken over two lines. */
    copy[terminal_strip(copy, strlen(copy))] = '\0';
    redact(copy, strlen(copy));
    for (char *rest = copy; rest != NULL && *rest != '\0';) {
        terminal_wrap(to, strsep(&rest, "\n"), width, indent);
        fputc('\n', to);
    }
    if (fclose(to) != 0)
        arena_out_of_memory(0);
    return wrapped;
}

void
terminal_print(FILE *to, const char *text, size_t indent)
{
    size_t width = terminal_columns(to == stderr ? 2 : 1);
    CLEANUP_FREE char *wrapped =
        width > 0 ? terminal_wrapped(text, width, indent) : NULL;

    fputs(wrapped ?: text, to);
}

void
terminal_printf(FILE *to, size_t indent, const char *fmt, ...)
{
    CLEANUP_FREE char *text = NULL;
    va_list ap;

    va_start(ap, fmt);
    if (vasprintf(&text, fmt, ap) < 0)
        arena_out_of_memory(0);
    va_end(ap);
    terminal_print(to, text, indent);
}
