/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"

static void
error_begin(struct error *err, enum error_kind kind, int code)
{
    assert(err != NULL);
    err->kind = kind;
    err->code = code;
    err->path_size = 0;
    err->located = false;
}

int
error_set(struct error *err, enum error_kind kind, const char *fmt, ...)
{
    va_list ap;

    assert(kind != ERROR_NONE);
    error_begin(err, kind, 0);
    va_start(ap, fmt);
    vsnprintf(err->text, sizeof(err->text), fmt, ap);
    va_end(ap);
    return -1;
}

int
error_errno(struct error *err, enum error_kind kind, int code, const char *fmt,
            ...)
{
    va_list ap;
    size_t used;

    error_begin(err, kind, code);
    va_start(ap, fmt);
    vsnprintf(err->text, sizeof(err->text), fmt, ap);
    va_end(ap);
    used = strlen(err->text);
    snprintf(err->text + used, sizeof(err->text) - used, ": %s",
             strerror(code));
    return -1;
}

int
error_wrap(struct error *err, const char *fmt, ...)
{
    char old[ERROR_TEXT_MAX];
    va_list ap;
    size_t used;

    assert(err != NULL);
    assert(err->kind != ERROR_NONE);
    memcpy(old, err->text, sizeof(old));
    va_start(ap, fmt);
    vsnprintf(err->text, sizeof(err->text), fmt, ap);
    va_end(ap);
    used = strlen(err->text);
    snprintf(err->text + used, sizeof(err->text) - used, ": %s", old);
    return -1;
}

int
error_key(struct error *err, const char *key, const char *fmt, ...)
{
    va_list ap;

    error_begin(err, ERROR_CONFIG, 0);
    va_start(ap, fmt);
    vsnprintf(err->text, sizeof(err->text), fmt, ap);
    va_end(ap);
    return error_at(err, key);
}

/* A path that does not fit loses its innermost keys. */
int
error_at(struct error *err, const char *key)
{
    size_t size = strlen(key) + 1, kept = err->path_size;

    if (size > sizeof(err->path))
        size = kept = 0;
    while (kept > 0 &&
           (size + kept > sizeof(err->path) || err->path[kept - 1] != '\0'))
        kept--;
    memmove(err->path + size, err->path, kept);
    memcpy(err->path, key, size);
    err->path_size = (unsigned)(size + kept);
    return -1;
}

int
error_at_index(struct error *err, size_t index)
{
    char key[24];

    snprintf(key, sizeof(key), "%zu", index);
    return error_at(err, key);
}

int
error_wrap_key(struct error *err, const char *key)
{
    error_wrap(err, "%.80s", key);
    return error_at(err, key);
}
