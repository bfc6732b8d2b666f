/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An index finds the number of a 128-bit id in an array that has it already:
 * open addressing, never more than half full, numbers are never removed.  A map
 * is an index with an array of its own, and a value for each id.
 *
 * Threads: readers may share a map that does not change.
 */
#ifndef ORDEAL_BASE_MAP_H
#define ORDEAL_BASE_MAP_H

#include <stddef.h>

#include "base/id128.h"

#define MAP_NONE UINT32_MAX /* absent; no value may be this */

/* What is large stands dense in the array, and the cells, half of them free,
 * are small: 8 to 16 bytes an id. */
struct index {
    uint32_t *cells; /* number in the array + 1; 0: free */
    size_t cap;      /* of the cells: 0 or a power of two */
    uint32_t count;
};

void index_release(struct index *x);

static inline uint64_t
index_hash(struct id128 key)
{
    uint64_t h =
        (key.hi ^ UINT64_C(0x9e3779b97f4a7c15)) * UINT64_C(0xbf58476d1ce4e5b9);

    return (h ^ key.lo >> 32) * UINT64_C(0x94d049bb133111eb);
}

/* Returns the first cell to probe. Consecutive keys get consecutive cells. */
static inline size_t
index_home(const struct index *x, struct id128 key)
{
    uint64_t h = index_hash(key);

    return ((size_t)(h ^ h >> 32) + (uint32_t)key.lo) & (x->cap - 1);
}

/* Its number + 1, or 0; 'keys' is the array, of which the numbers that are in
 * the index have not changed. */
uint32_t index_get(const struct index *x, const struct id128 *keys,
                   struct id128 key);

/*
 * Where that is.  A cell of 0 is to be filled by the caller with the number + 1
 * under which 'keys' then has the key; one that is filled may be changed to
 * another number with this key.  Valid until the next call.
 */
uint32_t *index_put(struct index *x, const struct id128 *keys,
                    struct id128 key);

struct map {
    struct index index;
    struct id128 *keys; /* in the order in which they came */
    uint32_t *values;
    uint32_t count, cap;
};

void map_release(struct map *m);
uint32_t map_get(const struct map *m, struct id128 key);

/* Where the value of 'key' is; a new one holds MAP_NONE.  Valid until the next
 * call. */
uint32_t *map_put(struct map *m, struct id128 key);

uint32_t map_intern_slow(struct map *m, struct id128 key);

/* Numbers the keys from 0 in order of insertion: adds 'key' if it is absent,
 * and returns its number, which is also its value. */
static inline uint32_t
map_intern(struct map *m, struct id128 key)
{
    uint32_t cell =
        m->count == 0 ? 0 : m->index.cells[index_home(&m->index, key)];

    if (cell != 0 && id128_equal(m->keys[cell - 1], key))
        return cell - 1;
    return map_intern_slow(m, key);
}

static inline struct id128
map_key(uint64_t number)
{
    return (struct id128){.lo = number};
}

#endif
