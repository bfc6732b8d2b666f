/* SPDX-License-Identifier: Apache-2.0 */
/* Columns: what was written stays, what is added is zero, in every size. */
#include "config.h"

#include <stdint.h>

#include "analyzer/calls/column.h"
#include "tests/lib/tap.h"

#define ROWS_MAPPED ((uint32_t)(COLUMN_MAPPED / sizeof(uint32_t)))

static void
fill(uint32_t *column, uint32_t from, uint32_t to)
{
    for (uint32_t i = from; i < to; i++) {
        if (column[i] != 0)
            CHECK_INT(column[i], 0);
        column[i] = i + 1;
    }
}

static void
check_filled(const uint32_t *column, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (column[i] != i + 1)
            CHECK_INT(column[i], i + 1);
}

/* From 'cap' rows, all written, to 'other' and back, and to more than ever. */
static void
through(uint32_t cap, uint32_t other)
{
    uint32_t *column = NULL, kept = cap < other ? cap : other;

    COLUMN_RESIZE(column, 0, cap);
    fill(column, 0, cap);
    COLUMN_RESIZE(column, cap, other);
    check_filled(column, kept);
    fill(column, kept, other);
    COLUMN_RESIZE(column, other, cap);
    kept = cap < other ? cap : other;
    check_filled(column, kept);
    fill(column, kept, cap);
    COLUMN_RESIZE(column, cap, 5 * ROWS_MAPPED);
    check_filled(column, cap);
    fill(column, cap, 5 * ROWS_MAPPED);
    COLUMN_FREE(column, 5 * ROWS_MAPPED);
}

static void
test_sizes(void)
{
    static const uint32_t sizes[] = {
        1,
        1000,
        ROWS_MAPPED - 1,
        ROWS_MAPPED,
        ROWS_MAPPED + 1,
        ROWS_MAPPED + 5000,
        2 * ROWS_MAPPED,
        3 * ROWS_MAPPED + 77,
    };
    size_t count = sizeof(sizes) / sizeof(sizes[0]);

    for (size_t i = 0; i < count; i++)
        for (size_t j = 0; j < count; j++)
            through(sizes[i], sizes[j]);
}

/* What is not written takes no memory. */
static void
test_zeros_are_free(void)
{
    uint64_t *column = NULL;
    uint32_t cap = UINT32_C(1) << 27;

    COLUMN_RESIZE(column, 0, cap);
    column[cap - 1] = 1;
    CHECK_INT(column[cap / 2], 0);
    COLUMN_FREE(column, cap);
}

int
main(void)
{
    RUN(test_sizes);
    RUN(test_zeros_are_free);
    return tap_done();
}
