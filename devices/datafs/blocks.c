/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/arena.h"
#include "devices/datafs/blocks.h"

#define BLOCKS_MAX (1 << 24)

bool
blocks_are_zero(const char *data, size_t size)
{
    return size == 0 || (data[0] == 0 && memcmp(data, data + 1, size - 1) == 0);
}

struct range
blocks_around(struct range r)
{
    r.start -= r.start % BLOCK_BYTES;
    if (r.end < INT64_MAX - BLOCK_BYTES)
        r.end = roundup(r.end, BLOCK_BYTES);
    return r;
}

enum block_state
blocks_state(const struct blocks *b, int64_t offset)
{
    int64_t index = offset / BLOCK_BYTES;
    enum block_state state = index < b->count ? b->states[index] : BLOCK_HOLE;

    if (index >= BLOCKS_MAX)
        return BLOCK_UNKNOWN;
    if (state == BLOCK_WRITTEN || index * BLOCK_BYTES >= b->inherited_bytes)
        return state;
    return BLOCK_INHERITED;
}

void
blocks_raise(struct blocks *b, struct range r, enum block_state state)
{
    int64_t end = MIN(blocks_around(r).end / BLOCK_BYTES, BLOCKS_MAX);

    if (end > b->count) {
        b->states = xrealloc(b->states, (size_t)end);
        memset(b->states + b->count, BLOCK_HOLE, (size_t)(end - b->count));
        b->count = end;
    }
    for (int64_t i = r.start / BLOCK_BYTES; i < end; i++)
        b->states[i] = (unsigned char)MAX(b->states[i], state);
}

void
blocks_punch(struct blocks *b, struct range r)
{
    int64_t end = MIN(r.end / BLOCK_BYTES, b->count);

    for (int64_t i = r.start / BLOCK_BYTES + (r.start % BLOCK_BYTES != 0);
         i < end; i++)
        b->states[i] = BLOCK_HOLE;
    if (r.end >= b->inherited_bytes)
        b->inherited_bytes = MIN(b->inherited_bytes, r.start);
}

void
blocks_reset(struct blocks *b, int64_t size)
{
    free(b->states);
    *b = (struct blocks){.inherited_bytes = size};
}
