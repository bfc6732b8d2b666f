/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "analyzer/calls/column.h"
#include "base/arena.h"

#define PAGE_BYTES ((size_t)4096)

/* Of a mapping for 'size' bytes: whole huge pages. */
static size_t
column_room(size_t size)
{
    return (size + COLUMN_MAPPED - 1) & ~(COLUMN_MAPPED - 1);
}

/* A new mapping that begins where a huge page may. */
static void *
column_map(size_t size)
{
    size_t room = column_room(size), before;
    char *p = mmap(NULL, room + COLUMN_MAPPED, PROT_READ | PROT_WRITE,
                   MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    if (p == MAP_FAILED)
        arena_out_of_memory(size);
    before = -(uintptr_t)p & (COLUMN_MAPPED - 1);
    if (before > 0)
        munmap(p, before);
    p += before;
    munmap(p + room, COLUMN_MAPPED - before);
    madvise(p, room, MADV_HUGEPAGE); /* a refusal changes nothing else */
    return p;
}

/* In its place, or else moved to one that begins as well. */
static void *
column_remap(void *column, size_t size, size_t other)
{
    size_t room = column_room(size), wanted = column_room(other);
    void *p = mremap(column, room, wanted, 0);

    if (p != MAP_FAILED)
        return p;
    p = mremap(column, room, wanted, MREMAP_MAYMOVE | MREMAP_FIXED,
               column_map(other));
    if (p == MAP_FAILED)
        arena_out_of_memory(other);
    return p;
}

/* What is behind 'size' bytes of a mapping: given back, and zero again. */
static void
column_clear(char *column, size_t size)
{
    size_t page = (size + PAGE_BYTES - 1) & ~(size_t)(PAGE_BYTES - 1);

    memset(column + size, 0, page - size);
    madvise(column + page, column_room(size) - page, MADV_DONTNEED);
}

void *
column_resize(void *column, size_t size, size_t other)
{
    size_t kept = size < other ? size : other;
    char *ret;

    assert(other > 0);
    if (size >= COLUMN_MAPPED && other >= COLUMN_MAPPED) {
        ret = column_remap(column, size, other);
        if (other < size)
            column_clear(ret, other);
        return ret;
    }
    if (size < COLUMN_MAPPED && other < COLUMN_MAPPED) {
        ret = xrealloc(column, other);
        memset(ret + kept, 0, other - kept);
        return ret;
    }
    ret = other >= COLUMN_MAPPED ? column_map(other) : xrealloc(NULL, other);
    if (kept > 0)
        memcpy(ret, column, kept);
    column_free(column, size);
    return ret;
}

void
column_free(void *column, size_t size)
{
    if (size >= COLUMN_MAPPED)
        munmap(column, column_room(size));
    else
        free(column);
}
