/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Another clock, counted from a moment on it: 0 was then.  For telling times,
 * not for waiting together with others: deadlines are of the other clock.
 */
#ifndef ORDEAL_BASE_CLOCK_SINCE_H
#define ORDEAL_BASE_CLOCK_SINCE_H

#include "base/clock.h"

struct clock_since {
    struct clock clock;
    struct clock *of;
    int64_t zero_ns;
};

void clock_since_init(struct clock_since *s, struct clock *of, int64_t zero_ns);

#endif
