/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Bytes are read into the window directly, or, when they are compressed,
 * unpacked into it from a second buffer.  Several gzip members or zstd frames
 * one after the other are one file, as their formats say.  Text that is no
 * UTF-8 passes through a third buffer and is made into it (encoding.h).
 *
 * Failure modes: compressed data that is damaged or cut short, and bytes behind
 * it, are errors: a history that silently ends early would be judged.
 */
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>

#include "analyzer/formats/encoding.h"
#include "analyzer/formats/input.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/history.h"

#define INPUT_FIRST_BYTES ((size_t)128 << 10)
#define INPUT_RAW_BYTES ((size_t)64 << 10)

enum packing { PACKING_NONE, PACKING_GZIP, PACKING_ZSTD };

struct input {
    char *path;
    int fd; /* -1: a directory */
    bool directory, regular;
    enum packing packing;
    /* The window is [start, end) of buf, which has room for a NUL more. */
    char *buf;
    size_t start, end, cap;
    uint64_t line;
    bool ended;
    struct read_limit *limit;
    size_t unchecked; /* bytes since the last check of the limit */
    /* Compressed bytes not unpacked yet. */
    unsigned char *raw;
    size_t raw_at, raw_len;
    bool raw_ended, between; /* members or frames */
    z_stream *zlib;
    ZSTD_DStream *zstd;
    /* Bytes that are no UTF-8 yet. */
    enum encoding encoding;
    iconv_t converter;
    unsigned char *foreign;
    size_t foreign_at, foreign_len, foreign_cap;
};

const char *
input_path(const struct input *in)
{
    return in->path;
}

void
input_set_limit(struct input *in, struct read_limit *limit)
{
    in->limit = limit;
}

bool
input_is_directory(const struct input *in)
{
    return in->directory;
}

bool
input_is_plain_file(const struct input *in)
{
    return in->regular && in->packing == PACKING_NONE &&
           in->encoding == ENCODING_BYTES;
}

uint64_t
input_line_number(const struct input *in)
{
    return in->line;
}

char *
input_window(const struct input *in, size_t *ret_len)
{
    *ret_len = in->end - in->start;
    return in->buf + in->start;
}

int
input_error(const struct input *in, uint64_t line, struct error *err,
            const char *fmt, ...)
{
    char text[ERROR_TEXT_MAX];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    return error_set(err, ERROR_CONFIG, "%s:%llu: %s", in->path,
                     (unsigned long long)line, text);
}

char *
input_resolve(const char *path)
{
    static const char *const names[] = {HISTORY_FILE_NAME, "history.edn",
                                        "history.json", "history.txt"};

    for (unsigned i = 0; i < ARRAY_LEN(names); i++) {
        CLEANUP_FREE char *file = xasprintf("%s/%s", path, names[i]);

        if (path_exists(file))
            return i == 0 ? xstrdup(path) : TAKE(file);
    }
    return xstrdup(path);
}

/* ---- bytes from outside ---- */

static int
input_read(struct input *in, void *buf, size_t size, size_t *ret,
           struct error *err)
{
    ssize_t n;

    do
        n = read(in->fd, buf, size);
    while (n < 0 && errno == EINTR);
    if (n < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", in->path);
    *ret = (size_t)n;
    return 0;
}

static int
raw_fill(struct input *in, struct error *err)
{
    if (in->raw_at < in->raw_len || in->raw_ended)
        return 0;
    in->raw_at = 0;
    if (input_read(in, in->raw, INPUT_RAW_BYTES, &in->raw_len, err) < 0)
        return -1;
    in->raw_ended = in->raw_len == 0;
    return 0;
}

static int
unpack_gzip(struct input *in, char *to, size_t size, size_t *ret,
            struct error *err)
{
    z_stream *z = in->zlib;
    int status;

    if (in->between) {
        if (inflateReset(z) != Z_OK)
            return error_set(err, ERROR_BUG, "%s: zlib reset", in->path);
        in->between = false;
    }
    z->next_in = in->raw + in->raw_at;
    z->avail_in = (uInt)(in->raw_len - in->raw_at);
    z->next_out = (Bytef *)to;
    z->avail_out = (uInt)(size > UINT32_MAX / 2 ? UINT32_MAX / 2 : size);
    *ret = z->avail_out;
    status = inflate(z, Z_NO_FLUSH);
    in->raw_at = in->raw_len - z->avail_in;
    *ret -= z->avail_out;
    in->between = status == Z_STREAM_END;
    if (status == Z_OK || status == Z_STREAM_END || status == Z_BUF_ERROR)
        return 0;
    return error_set(err, ERROR_CONFIG, "%s: damaged gzip data%s%s", in->path,
                     z->msg == NULL ? "" : ": ", z->msg == NULL ? "" : z->msg);
}

static int
unpack_zstd(struct input *in, char *to, size_t size, size_t *ret,
            struct error *err)
{
    ZSTD_inBuffer from = {in->raw, in->raw_len, in->raw_at};
    ZSTD_outBuffer out = {to, size, 0};
    size_t n = ZSTD_decompressStream(in->zstd, &out, &from);

    if (ZSTD_isError(n))
        return error_set(err, ERROR_CONFIG, "%s: damaged zstd data: %s",
                         in->path, ZSTD_getErrorName(n));
    in->raw_at = from.pos;
    *ret = out.pos;
    in->between = n == 0;
    return 0;
}

/* *ret 0: the end. */
static int
input_unpack(struct input *in, char *to, size_t size, size_t *ret,
             struct error *err)
{
    for (;;) {
        size_t before;
        int status;

        if (raw_fill(in, err) < 0)
            return -1;
        if (in->raw_ended && in->between) {
            *ret = 0;
            return 0;
        }
        before = in->raw_at;
        status = in->packing == PACKING_GZIP
                     ? unpack_gzip(in, to, size, ret, err)
                     : unpack_zstd(in, to, size, ret, err);
        if (status < 0 || *ret > 0)
            return status;
        if (in->raw_ended && in->raw_at == before && !in->between)
            return error_set(err, ERROR_CONFIG,
                             "%s: the compressed data is cut short", in->path);
    }
}

/* The next bytes of the file, unpacked; *ret 0: the end. */
static int
input_bytes(struct input *in, char *to, size_t size, size_t *ret,
            struct error *err)
{
    return in->packing == PACKING_NONE ? input_read(in, to, size, ret, err)
                                       : input_unpack(in, to, size, ret, err);
}

/* The next characters in UTF-8; *ret 0: the end. */
static int
input_decode(struct input *in, char *to, size_t size, size_t *ret,
             struct error *err)
{
    for (;;) {
        size_t left = in->foreign_len - in->foreign_at, used, n;

        if (!encoding_decode(in->converter, in->foreign + in->foreign_at, left,
                             to, size, &used, ret))
            return input_error(in, in->line, err, "damaged %s text",
                               encoding_name(in->encoding));
        in->foreign_at += used;
        if (used > 0)
            return 0;
        memmove(in->foreign, in->foreign + in->foreign_at, left);
        in->foreign_at = 0;
        in->foreign_len = left;
        if (input_bytes(in, (char *)in->foreign + left, in->foreign_cap - left,
                        &n, err) < 0)
            return -1;
        in->foreign_len += n;
        if (n == 0 && left > 0)
            return input_error(in, in->line, err,
                               "the %s text ends in the middle of a character",
                               encoding_name(in->encoding));
        if (n == 0)
            return 0;
    }
}

static int
input_refuse_line(struct input *in, uint64_t line, struct error *err)
{
    if (in->limit != NULL)
        in->limit->long_line = line;
    return input_error(in, line, err, "a line or record of more than %zu MiB",
                       INPUT_WINDOW_MAX >> 20);
}

/* Returns the line of what fills the window, which may begin with the end of
 * the record before. */
static uint64_t
input_long_line(const struct input *in)
{
    const char *p = in->buf + in->start;
    size_t len = in->end - in->start;
    const char *last = memrchr(p, '\n', len);
    const char *begin = last != NULL && (size_t)(last - p) < len / 2
                            ? last + 1
                            : p + strspn(p, " \t\r\n,");
    uint64_t line = in->line;

    for (; p < begin; p++)
        line += *p == '\n';
    return line;
}

/* Room behind the window: moved to the front, or a larger buffer. */
static int
input_room(struct input *in, struct error *err)
{
    if (in->start > 0 && in->end - in->start <= in->cap / 2) {
        memmove(in->buf, in->buf + in->start, in->end - in->start);
        in->end -= in->start;
        in->start = 0;
    }
    if (in->cap - in->end >= INPUT_ROOM_MIN)
        return 0;
    if (in->start >= INPUT_ROOM_MIN) {
        memmove(in->buf, in->buf + in->start, in->end - in->start);
        in->end -= in->start;
        in->start = 0;
        return 0;
    }
    if (in->cap >= INPUT_WINDOW_MAX)
        return input_refuse_line(in, input_long_line(in), err);
    in->cap *= 2;
    in->buf = xrealloc(in->buf, in->cap + 1);
    return 0;
}

int
input_more(struct input *in, struct error *err)
{
    size_t n = 0;
    int status;

    if (in->ended)
        return 0;
    if (in->limit != NULL && in->limit->long_line > 0)
        return input_refuse_line(in, in->limit->long_line, err);
    if (in->unchecked >= LIMIT_POLL_BYTES) {
        in->unchecked = 0;
        if (read_limit_check(in->limit, err) < 0)
            return error_wrap(err, "%s", in->path);
    }
    if (input_room(in, err) < 0)
        return -1;
    status =
        in->encoding == ENCODING_BYTES
            ? input_bytes(in, in->buf + in->end, in->cap - in->end, &n, err)
            : input_decode(in, in->buf + in->end, in->cap - in->end, &n, err);
    if (status < 0)
        return -1;
    in->unchecked += n;
    in->end += n;
    in->buf[in->end] = '\0';
    in->ended = n == 0;
    return n > 0;
}

/* ---- moving on ---- */

void
input_skip(struct input *in, size_t len)
{
    const char *p = in->buf + in->start, *end = p + len;

    assert(len <= in->end - in->start);
    while (p < end && (p = memchr(p, '\n', (size_t)(end - p))) != NULL) {
        in->line++;
        p++;
    }
    in->start += len;
}

int
input_line(struct input *in, char **ret, size_t *ret_len, uint64_t *ret_number,
           struct error *err)
{
    size_t seen = 0, len;
    char *end = NULL;

    for (;;) {
        int status;

        len = in->end - in->start;
        end = len == seen
                  ? NULL
                  : memchr(in->buf + in->start + seen, '\n', len - seen);
        if (end != NULL)
            break;
        seen = len;
        status = input_more(in, err);
        if (status < 0)
            return -1;
        if (status == 0)
            break;
    }
    if (end == NULL && len == 0)
        return 0;
    *ret = in->buf + in->start;
    *ret_number = in->line;
    if (end != NULL) {
        len = (size_t)(end - *ret);
        in->line++;
    }
    in->start += len + (end != NULL);
    if (len > 0 && (*ret)[len - 1] == '\r')
        len--;
    (*ret)[len] = '\0';
    *ret_len = len;
    return 1;
}

int
input_copy(struct input *in, int fd, struct error *err)
{
    for (;;) {
        size_t len;
        char *p = input_window(in, &len);
        int status;

        if (read_limit_write(in->limit, fd, p, len, err) < 0)
            return error_wrap(err, "%s", in->path);
        in->start = in->end;
        status = input_more(in, err);
        if (status <= 0)
            return status;
    }
}

/* ---- life ---- */

/* The first bytes tell; they become the raw ones when they are compressed. */
static int
input_begin(struct input *in, struct error *err)
{
    const unsigned char *p = (const unsigned char *)in->buf;
    size_t n = 0;

    while (in->end < 4) {
        if (input_read(in, in->buf + in->end, INPUT_RAW_BYTES - in->end, &n,
                       err) < 0)
            return -1;
        if (n == 0)
            break;
        in->end += n;
    }
    in->buf[in->end] = '\0';
    if (in->end >= 3 && memcmp(p, "\x1f\x8b\x08", 3) == 0)
        in->packing = PACKING_GZIP;
    else if (in->end >= 4 && memcmp(p, "\x28\xb5\x2f\xfd", 4) == 0)
        in->packing = PACKING_ZSTD;
    if (in->packing == PACKING_NONE)
        return 0;
    in->raw = xcalloc(1, INPUT_RAW_BYTES);
    memcpy(in->raw, in->buf, in->end);
    in->raw_len = in->end;
    in->end = 0;
    if (in->packing == PACKING_GZIP) {
        in->zlib = xcalloc(1, sizeof(*in->zlib));
        if (inflateInit2(in->zlib, 15 + 16) != Z_OK)
            return error_set(err, ERROR_ENVIRONMENT, "%s: zlib: no memory",
                             in->path);
    } else {
        in->zstd = ZSTD_createDStream();
        if (in->zstd == NULL)
            return error_set(err, ERROR_ENVIRONMENT, "%s: zstd: no memory",
                             in->path);
    }
    return 0;
}

static int
input_begin_file(struct input *in, struct error *err)
{
    struct stat st;

    in->fd = strcmp(in->path, "-") == 0
                 ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 3)
                 : open(in->path, O_RDONLY | O_CLOEXEC);
    if (in->fd < 0 || fstat(in->fd, &st) < 0)
        return error_errno(err, ERROR_CONFIG, errno, "%s", in->path);
    in->directory = S_ISDIR(st.st_mode);
    in->regular = S_ISREG(st.st_mode) && strcmp(in->path, "-") != 0;
    in->ended = in->directory;
    return in->directory ? 0 : input_begin(in, err);
}

/* A byte order mark is no part of the text.  What is no UTF-8 is read again
 * from the bytes that were looked at. */
static int
input_begin_text(struct input *in, struct error *err)
{
    size_t mark;

    while (in->end < ENCODING_SNIFF_BYTES) {
        int more = input_more(in, err);

        if (more < 0)
            return -1;
        if (more == 0)
            break;
    }
    in->encoding = encoding_sniff(in->buf, in->end, &mark);
    in->start = mark;
    if (in->encoding == ENCODING_BYTES)
        return 0;
    if (!encoding_open(in->encoding, &in->converter))
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s: iconv for %s",
                           in->path, encoding_name(in->encoding));
    in->foreign_cap = in->cap;
    in->foreign = xcalloc(1, in->foreign_cap);
    in->foreign_len = in->end - mark;
    memcpy(in->foreign, in->buf + mark, in->foreign_len);
    in->start = in->end = 0;
    in->buf[0] = '\0';
    in->ended = false;
    return 0;
}

struct input *
input_open(const char *path, struct error *err)
{
    struct input *in = xcalloc(1, sizeof(*in));

    in->path = xstrdup(path);
    in->line = 1;
    in->cap = INPUT_FIRST_BYTES;
    in->buf = xrealloc(NULL, in->cap + 1);
    in->buf[0] = '\0';
    if (input_begin_file(in, err) < 0 || input_begin_text(in, err) < 0) {
        input_close(in);
        return NULL;
    }
    return in;
}

void
input_close(struct input *in)
{
    if (in == NULL)
        return;
    if (in->fd >= 0)
        close(in->fd);
    if (in->zlib != NULL)
        inflateEnd(in->zlib);
    free(in->zlib);
    ZSTD_freeDStream(in->zstd);
    free(in->raw);
    if (in->converter != NULL)
        iconv_close(in->converter);
    free(in->foreign);
    free(in->buf);
    free(in->path);
    free(in);
}

void
input_close_p(struct input **in)
{
    input_close(*in);
}
