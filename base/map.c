/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Open addressing over a power of two.  The keys come from a history, which is
 * data of strangers: the worst a hostile one can do is to make a check slow,
 * and checks have a deadline.
 */
#include "config.h"

#include <assert.h>
#include <stdlib.h>

#include "base/arena.h"
#include "base/map.h"

#define MAP_CAP_MIN 64

/*
 * Operations, leases and positions are counted up: the first cell of a number
 * is that many further than one that the rest of the key says, so that those of
 * a count stand side by side and none is in the way of another.  Where counts
 * run into each other, or count in large steps, so many numbers in a row have
 * their cells in a row wherever a hash says.  When all numbers are multiples of
 * it, a cell that is looked for stands a few cells further, for the table is
 * never more than half full.
 */
#define MAP_RUN 16

/* A run whose cells are taken goes on in the cells of the next one, where each
 * number has its own again, this often; then cell by cell, which finds a free
 * one whatever the numbers are. */
#define MAP_RUNS_TRIED 4

/* The cell of a key: its own, or the free one where it belongs. */
static inline uint32_t *
index_cell(const struct index *x, const struct id128 *keys, struct id128 key)
{
    uint64_t h = index_hash(key);
    size_t at = index_home(x, key);

    if (x->cells[at] == 0 || id128_equal(keys[x->cells[at] - 1], key))
        return &x->cells[at];
    h = (h ^ h >> 29 ^ key.lo / MAP_RUN) * UINT64_C(0x94d049bb133111eb);
    at = ((size_t)(h ^ h >> 32) * MAP_RUN + key.lo % MAP_RUN) & (x->cap - 1);
    for (unsigned tried = 0;
         x->cells[at] != 0 && !id128_equal(keys[x->cells[at] - 1], key);
         tried++)
        at = (at + (tried < MAP_RUNS_TRIED ? MAP_RUN : 1)) & (x->cap - 1);
    return &x->cells[at];
}

static void
index_grow(struct index *x, const struct id128 *keys)
{
    struct index more = {.cap = x->cap == 0 ? MAP_CAP_MIN : x->cap * 2,
                         .count = x->count};

    more.cells = xcalloc(more.cap, sizeof(more.cells[0]));
    for (size_t i = 0; i < x->cap; i++)
        if (x->cells[i] != 0)
            *index_cell(&more, keys, keys[x->cells[i] - 1]) = x->cells[i];
    free(x->cells);
    *x = more;
}

void
index_release(struct index *x)
{
    free(x->cells);
    *x = (struct index){0};
}

uint32_t
index_get(const struct index *x, const struct id128 *keys, struct id128 key)
{
    return x->cap == 0 ? 0 : *index_cell(x, keys, key);
}

uint32_t *
index_put(struct index *x, const struct id128 *keys, struct id128 key)
{
    uint32_t *cell;

    if ((size_t)x->count * 2 >= x->cap)
        index_grow(x, keys);
    cell = index_cell(x, keys, key);
    x->count += *cell == 0;
    return cell;
}

static uint32_t
map_add(struct map *m, struct id128 key)
{
    assert(m->count < UINT32_MAX);
    if (m->count == m->cap) {
        m->cap = m->cap == 0               ? MAP_CAP_MIN / 2
                 : m->cap > UINT32_MAX / 2 ? UINT32_MAX
                                           : m->cap * 2;
        m->keys = xrealloc(m->keys, m->cap * sizeof(m->keys[0]));
        m->values = xrealloc(m->values, m->cap * sizeof(m->values[0]));
    }
    m->keys[m->count] = key;
    m->values[m->count] = MAP_NONE;
    return ++m->count;
}

void
map_release(struct map *m)
{
    index_release(&m->index);
    free(m->keys);
    free(m->values);
    *m = (struct map){0};
}

uint32_t
map_get(const struct map *m, struct id128 key)
{
    uint32_t entry = index_get(&m->index, m->keys, key);

    return entry == 0 ? MAP_NONE : m->values[entry - 1];
}

uint32_t *
map_put(struct map *m, struct id128 key)
{
    uint32_t *cell = index_put(&m->index, m->keys, key);

    if (*cell == 0)
        *cell = map_add(m, key);
    return &m->values[*cell - 1];
}

uint32_t
map_intern_slow(struct map *m, struct id128 key)
{
    uint32_t *cell = index_put(&m->index, m->keys, key);

    if (*cell == 0) {
        *cell = map_add(m, key);
        m->values[*cell - 1] = *cell - 1;
    }
    return *cell - 1;
}
