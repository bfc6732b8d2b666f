/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/clock-since.h"

static int64_t
since_now_ns(struct clock *c)
{
    struct clock_since *s = (struct clock_since *)c;

    return s->of->now_ns(s->of) - s->zero_ns;
}

static void
since_sleep_until_ns(struct clock *c, int64_t until_ns)
{
    struct clock_since *s = (struct clock_since *)c;

    s->of->sleep_until_ns(s->of, until_ns + s->zero_ns);
}

void
clock_since_init(struct clock_since *s, struct clock *of, int64_t zero_ns)
{
    s->clock.now_ns = since_now_ns;
    s->clock.sleep_until_ns = since_sleep_until_ns;
    s->of = of;
    s->zero_ns = zero_ns;
}
