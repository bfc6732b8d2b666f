/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The blocks that ext4 would have given a file. They decide whether a write
 * needs the journal.
 *
 * Threads: none of its own.
 */
#ifndef ORDEAL_DATAFS_BLOCKS_H
#define ORDEAL_DATAFS_BLOCKS_H

#include <stddef.h>

#include "devices/datafs/ranges.h"

#define BLOCK_BYTES 4096

enum block_state {
    BLOCK_HOLE,
    BLOCK_UNWRITTEN, /* from fallocate */
    BLOCK_PENDING,   /* written, but the journal has not committed that */
    BLOCK_WRITTEN,
    /* Zeros from an earlier boot, or a block beyond 64 GiB. The model takes it
     * for the state that loses least. */
    BLOCK_UNKNOWN,
    BLOCK_INHERITED, /* from an earlier boot: only its contents tell more */
};

/* Zeroed is a new file. */
struct blocks {
    unsigned char *states;
    int64_t count;
    int64_t inherited_bytes; /* the part of the file whose past is not known */
};

enum block_state blocks_state(const struct blocks *b, int64_t offset);
/* Raises each block that the range touches to at least this state. */
void blocks_raise(struct blocks *b, struct range r, enum block_state state);
/* Makes holes of the blocks that lie wholly in the range. */
void blocks_punch(struct blocks *b, struct range r);
/* Forgets all but the file's size. */
void blocks_reset(struct blocks *b, int64_t size);

/* Returns the range of all blocks that 'r' touches. */
struct range blocks_around(struct range r);
bool blocks_are_zero(const char *data, size_t size);

#endif
