/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <math.h>

#include "harness/suites/jobs/share.h"

void
share_tick(struct share *s, const struct pool *p, double fraction,
           double running)
{
    s->debt += running;
    for (size_t i = 0; i < LANES_MAX; i++)
        if (p->lanes[i].trial != NULL)
            s->debt -= fraction;
}

unsigned
share_lanes(const struct share *s, const struct pool *p, double fraction)
{
    double lanes = fraction * p->allowed;

    return (unsigned)(s->debt > 0 ? floor(lanes) : ceil(lanes));
}
