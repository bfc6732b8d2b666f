/* SPDX-License-Identifier: Apache-2.0 */
/* The filter has no state. Where a write ends inside an escape sequence, the
 * rest of it appears as plain text. */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/text/redact.h"
#include "base/text/terminal.h"

#define TERMINAL_ESC 0x1b
#define TERMINAL_BEL 0x07

struct terminal_stream {
    int fd;
    FILE *raw, *filtered;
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

static ssize_t
terminal_write(void *cookie, const char *data, size_t len)
{
    const struct terminal_stream *stream = cookie;
    CLEANUP_FREE char *copy = memcpy(xcalloc(1, len + 1), data, len);
    size_t kept = terminal_strip(copy, len);

    redact(copy, kept);
    return file_write_all(stream->fd, copy, kept) < 0 ? 0 : (ssize_t)len;
}

static FILE *
terminal_switch(struct terminal_stream *stream, FILE *now, bool on,
                int buffering)
{
    fflush(now);
    if (stream->raw == NULL) {
        stream->raw = now;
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
    return terminal_out.raw != NULL ? terminal_out.raw : stdout;
}

void
terminal_control(const char *sequence)
{
    file_write_all(STDERR_FILENO, sequence, strlen(sequence));
}
