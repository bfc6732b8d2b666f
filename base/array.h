/* SPDX-License-Identifier: Apache-2.0 */
/* Growing arrays. */
#ifndef ORDEAL_BASE_ARRAY_H
#define ORDEAL_BASE_ARRAY_H

#include "base/arena.h"

/*
 * Makes items[count] valid in a malloc'd array of capacity 'cap', which starts
 * at 'first' and doubles. New items are not initialized. The arguments are
 * evaluated more than once.
 */
#define ARRAY_GROW(items, count, cap, first)                                   \
    do {                                                                       \
        if ((count) == (cap)) {                                                \
            (cap) = (cap) == 0 ? (first) : 2 * (cap);                          \
            (items) = xrealloc(items, (size_t)(cap) * sizeof(*(items)));       \
        }                                                                      \
    } while (0)

#endif
