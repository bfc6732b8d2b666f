/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The first of the three alphabets: harness health.  A function that can fail
 * returns 0 or -1 (or NULL) and takes a caller-owned 'struct error *err' last.
 * err is never NULL, is untouched on success and set exactly once on failure;
 * callers on the way up put their own context in front with error_wrap().
 * Outcomes of attempts and verdicts of checkers are never errors.
 *
 * Threads: an error belongs to one thread.  No function here allocates.
 */
#ifndef ORDEAL_BASE_ERROR_H
#define ORDEAL_BASE_ERROR_H

#include <stdarg.h>

#include "base/cleanup.h"

enum error_kind {
    ERROR_NONE = 0,
    ERROR_CONFIG,      /* what the user wrote: exit 64 */
    ERROR_ENVIRONMENT, /* what this machine lacks: status infra, exit 3 */
    ERROR_TRANSIENT,   /* may go away: timeout, reset; callers may retry */
    ERROR_BUG,         /* our own mistake: status internal, exit 70 */
};

#define ERROR_TEXT_MAX 512
#define ERROR_PATH_MAX 160

struct error {
    enum error_kind kind;
    int code; /* errno, or 0 */
    char text[ERROR_TEXT_MAX];
    /* The keys that lead to the mistake in the user's file, outermost first.
     * Each ends with a NUL. An item of a list has its index as its key. */
    char path[ERROR_PATH_MAX];
    unsigned path_size;
    bool located; /* the text names that file already */
};

/* Sets the error.  Returns -1, so that 'return error_set(...)' reads well. */
int error_set(struct error *err, enum error_kind kind, const char *fmt, ...)
    PRINTF_LIKE(3, 4);

/* The same, appending ": strerror(code)". */
int error_errno(struct error *err, enum error_kind kind, int code,
                const char *fmt, ...) PRINTF_LIKE(4, 5);

/* Puts "context: " in front of what the error says.  Returns -1. */
int error_wrap(struct error *err, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* Sets an ERROR_CONFIG whose path is 'key'.  These four return -1. */
int error_key(struct error *err, const char *key, const char *fmt, ...)
    PRINTF_LIKE(3, 4);

/* Put a key or an index in front of the path.  The text stays. */
int error_at(struct error *err, const char *key);
int error_at_index(struct error *err, size_t index);

/* Puts a key in front of both the path and the text. */
int error_wrap_key(struct error *err, const char *key);

#endif
