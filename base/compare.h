/* SPDX-License-Identifier: Apache-2.0 */
/* Comparators for qsort() and bsearch(), and a binary search. */
#ifndef ORDEAL_BASE_COMPARE_H
#define ORDEAL_BASE_COMPARE_H

#include <stddef.h>
#include <stdint.h>

/* Returns -1, 0 or 1. The arguments are evaluated twice. */
#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))

/*
 * Defines a static comparator of structs by their scalar members. A later key
 * breaks the ties of an earlier one:
 *
 *   COMPARATOR(row_compare, struct row, ASC(key) || DESC(time_ns));
 */
#define COMPARATOR(name, type, keys)                                           \
    static int name(const void *left, const void *right)                       \
    {                                                                          \
        const type *a = left, *b = right;                                      \
        int order = 0;                                                         \
                                                                               \
        return (keys) ? order : 0;                                             \
    }                                                                          \
    static_assert(1, "takes the semicolon")
#define ASC(key) (a->key != b->key && (order = a->key < b->key ? -1 : 1))
#define DESC(key) (a->key != b->key && (order = a->key > b->key ? -1 : 1))

/* Returns the first index 'i' at which 'is_less' is false, or 'count'. */
#define LOWER_BOUND(count, i, is_less)                                         \
    __extension__({                                                            \
        size_t low_ = 0, high_ = (count);                                      \
                                                                               \
        while (low_ < high_) {                                                 \
            size_t i = low_ + (high_ - low_) / 2;                              \
                                                                               \
            if (is_less)                                                       \
                low_ = i + 1;                                                  \
            else                                                               \
                high_ = i;                                                     \
        }                                                                      \
        (typeof(count))low_;                                                   \
    })

static inline int
compare_u32(const void *a, const void *b)
{
    return COMPARE(*(const uint32_t *)a, *(const uint32_t *)b);
}

static inline int
compare_u64(const void *a, const void *b)
{
    return COMPARE(*(const uint64_t *)a, *(const uint64_t *)b);
}

static inline int
compare_i64(const void *a, const void *b)
{
    return COMPARE(*(const int64_t *)a, *(const int64_t *)b);
}

#endif
