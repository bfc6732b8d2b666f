/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Binary min-heaps. 'struct heap' holds numbers; heap_pair() packs a priority
 * and an item into one. Heaps of structs use the two sift functions, which
 * inline to code for the caller's type.
 */
#ifndef ORDEAL_BASE_HEAP_H
#define ORDEAL_BASE_HEAP_H

#include <stdint.h>
#include <string.h>

#include "base/array.h"

typedef bool heap_before(const void *a, const void *b);

/* Stores 'item' in the hole at index 'at' or above it. 'item' must not point
 * into the heap. */
static inline __attribute__((always_inline)) void
heap_sift_up(void *items, size_t size, size_t at, const void *item,
             heap_before *before)
{
    char *base = items;

    for (; at > 0 && before(item, base + (at - 1) / 2 * size);
         at = (at - 1) / 2)
        memcpy(base + at * size, base + (at - 1) / 2 * size, size);
    memcpy(base + at * size, item, size);
}

/* Stores 'item' in the hole at index 'at' or below it, among 'count' items. */
static inline __attribute__((always_inline)) void
heap_sift_down(void *items, size_t size, size_t count, size_t at,
               const void *item, heap_before *before)
{
    char *base = items;

    for (size_t child; (child = 2 * at + 1) < count; at = child) {
        child += child + 1 < count &&
                 before(base + (child + 1) * size, base + child * size);
        if (!before(base + child * size, item))
            break;
        memcpy(base + at * size, base + child * size, size);
    }
    memcpy(base + at * size, item, size);
}

/* A zeroed heap is empty. The owner frees 'items'. items[0] is the minimum. */
struct heap {
    uint64_t *items;
    uint32_t count, cap;
};

static inline uint64_t
heap_pair(uint32_t priority, uint32_t item)
{
    return (uint64_t)priority << 32 | item;
}

static inline bool
heap_less(const void *a, const void *b)
{
    return *(const uint64_t *)a < *(const uint64_t *)b;
}

static inline void
heap_push(struct heap *h, uint64_t number)
{
    ARRAY_GROW(h->items, h->count, h->cap, 64);
    heap_sift_up(h->items, sizeof(number), h->count++, &number, heap_less);
}

/* Replaces the minimum. The heap must not be empty. */
static inline void
heap_replace(struct heap *h, uint64_t number)
{
    heap_sift_down(h->items, sizeof(number), h->count, 0, &number, heap_less);
}

/* Removes and returns the minimum. The heap must not be empty. */
static inline uint64_t
heap_pop(struct heap *h)
{
    uint64_t least = h->items[0];

    heap_replace(h, h->items[--h->count]);
    return least;
}

#endif
