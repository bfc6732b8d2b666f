/* SPDX-License-Identifier: Apache-2.0 */
/* A clock that moves only when slept on.  Not for several threads. */
#ifndef ORDEAL_TESTS_LIB_VIRTUAL_CLOCK_H
#define ORDEAL_TESTS_LIB_VIRTUAL_CLOCK_H

#include "base/clock.h"

struct clock_virtual {
    struct clock clock;
    int64_t now_ns;
};

static inline int64_t
virtual_now_ns(struct clock *c)
{
    return ((struct clock_virtual *)c)->now_ns;
}

static inline void
virtual_sleep_until_ns(struct clock *c, int64_t until_ns)
{
    struct clock_virtual *v = (struct clock_virtual *)c;

    if (until_ns > v->now_ns)
        v->now_ns = until_ns;
}

static inline void
clock_virtual_init(struct clock_virtual *v, int64_t start_ns)
{
    v->clock.now_ns = virtual_now_ns;
    v->clock.sleep_until_ns = virtual_sleep_until_ns;
    v->now_ns = start_ns;
}

#endif
