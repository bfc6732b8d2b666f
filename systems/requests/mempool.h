/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Owns JSON values, strings and other objects that die together: those of one
 * attempt, one response or one request. A function that takes a pool returns
 * borrowed values, which last until the pool is released. Zero is an empty
 * pool.
 *
 * Threads: one pool, one thread.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_MEMPOOL_H
#define ORDEAL_SYSTEMS_REQUESTS_MEMPOOL_H

#include <jansson.h>
#include <stdint.h>

#include "base/buf.h"

struct mempool {
    struct mempool_item *items;
    size_t count, cap;
};

/* A buffer without a limit, which ends with its scope. */
#define SCOPED_BUF(name)                                                       \
    CLEANUP(buf_release) struct buf name = {.max = SIZE_MAX / 2}

/* Releases the items, the newest first. The pool is then empty. */
void mempool_release(struct mempool *p);

/* These take their argument, and return it. NULL is fine. */
void *mempool_add(struct mempool *p, void *item, void (*release)(void *));
json_t *mempool_json(struct mempool *p, json_t *value);

void *mempool_alloc(struct mempool *p, size_t count, size_t size); /* zeroed */
char *mempool_copy(struct mempool *p, const char *text, size_t len);
char *mempool_printf(struct mempool *p, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* Empties the buffer. */
char *mempool_take(struct mempool *p, struct buf *b);
json_t *mempool_string(struct mempool *p, const char *text, size_t len);

/* Return a copy of a map, with the members of another, or with one more. */
json_t *mempool_merge(struct mempool *p, const json_t *map, const json_t *over);
json_t *mempool_with(struct mempool *p, const json_t *map, const char *key,
                     json_t *value);

#endif
