/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Memory of long arrays that grow: zeroed, and from COLUMN_MAPPED bytes on a
 * mapping of its own.  Such a one grows without a copy, and its pages take
 * memory only once they are written: a column whose zeros are what most rows
 * say costs what the others need.  Its pages are huge ones where the kernel has
 * them: the first touch of each costs more than all that is written to a small
 * one.
 *
 * Threads: no state.  Running out of memory ends the process, as xcalloc().
 */
#ifndef ORDEAL_ANALYZER_CALLS_COLUMN_H
#define ORDEAL_ANALYZER_CALLS_COLUMN_H

#include <stddef.h>

/* One huge page on x86-64; elsewhere no less right, only less fast. */
#define COLUMN_MAPPED ((size_t)2 << 20)

/* From 'size' bytes (0: NULL) to 'other', more or fewer, at least one.  The
 * caller remembers the size. */
void *column_resize(void *column, size_t size, size_t other);
void column_free(void *column, size_t size);

/* The same of an array with room for so many elements. */
#define COLUMN_RESIZE(array, cap, other)                                       \
    ((array) = column_resize((array), (size_t)(cap) * sizeof((array)[0]),      \
                             (size_t)(other) * sizeof((array)[0])))
#define COLUMN_FREE(array, cap)                                                \
    column_free((array), (size_t)(cap) * sizeof((array)[0]))

#endif
