/* SPDX-License-Identifier: Apache-2.0 */
/* Insertion sort with an allowance of moves; glibc's merge sort beyond it. */
#include "config.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "analyzer/checkers/order.h"

/* Moves per element: more clients than this at once are rare. */
#define ORDER_MOVES_PER_ELEMENT 32

void
order_nearly(void *base, size_t count, size_t size,
             int (*compare)(const void *, const void *))
{
    unsigned char element[ORDER_ELEMENT_MAX], *a = base;
    size_t allowance = count * ORDER_MOVES_PER_ELEMENT;

    assert(size > 0 && size <= ORDER_ELEMENT_MAX);
    for (size_t i = 1; i < count; i++) {
        size_t at = i;

        if (compare(a + (i - 1) * size, a + i * size) <= 0)
            continue;
        memcpy(element, a + i * size, size);
        while (at > 0 && allowance > 0 &&
               compare(a + (at - 1) * size, element) > 0) {
            at--;
            allowance--;
        }
        if (allowance == 0) {
            qsort(base, count, size, compare);
            return;
        }
        memmove(a + (at + 1) * size, a + at * size, (i - at) * size);
        memcpy(a + at * size, element, size);
    }
}

struct order_numbers {
    order_less *less;
    const void *arg;
};

static int
order_compare_numbers(const void *x, const void *y, void *arg)
{
    const struct order_numbers *o = arg;
    uint32_t a = *(const uint32_t *)x, b = *(const uint32_t *)y;

    if (o->less(o->arg, a, b))
        return -1;
    return o->less(o->arg, b, a);
}

void
order_numbers(uint32_t *numbers, size_t count, order_less *less,
              const void *arg)
{
    struct order_numbers by = {less, arg};
    size_t allowance = count * ORDER_MOVES_PER_ELEMENT;

    for (size_t i = 1; i < count; i++) {
        uint32_t number = numbers[i];
        size_t at = i;

        for (; at > 0 && allowance > 0 && less(arg, number, numbers[at - 1]);
             at--, allowance--)
            numbers[at] = numbers[at - 1];
        numbers[at] = number;
        if (allowance == 0) {
            qsort_r(numbers, count, sizeof(numbers[0]), order_compare_numbers,
                    &by);
            return;
        }
    }
}
