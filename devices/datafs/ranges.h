/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which bytes of a file were written since it was last made stable: ranges in
 * ascending order that never touch.
 *
 * Threads: none of its own.
 */
#ifndef ORDEAL_DATAFS_RANGES_H
#define ORDEAL_DATAFS_RANGES_H

#include <stdint.h>

#define RANGES_MAX 65536

struct range {
    int64_t start, end; /* [start, end), not empty */
};

#define RANGE_ALL ((struct range){0, INT64_MAX})

/* Zeroed is empty. */
struct ranges {
    struct range *list;
    unsigned count, room;
};

/* Where there are too many, two become one with what lies between them. */
void ranges_add(struct ranges *r, int64_t start, int64_t end);
void ranges_add_exact(struct ranges *r, struct range new);
/* Returns the first range that ends after 'at', else an empty one at INT64_MAX.
 */
struct range ranges_next(const struct ranges *r, int64_t at);
void ranges_remove(struct ranges *r, struct range gone);
/* Returns how many aligned units of this size the ranges touch. */
int64_t ranges_units(const struct ranges *r, int64_t unit_bytes);
void ranges_clear(struct ranges *r);

#endif
