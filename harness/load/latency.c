/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>

#include "harness/load/latency.h"

/* The first eight numbers have buckets of their own; then the place of the
 * highest bit and the three bits behind it. */
static unsigned
latency_bucket(uint64_t ns)
{
    unsigned high;

    if (ns < 8)
        return (unsigned)ns;
    high = 63 - (unsigned)__builtin_clzll(ns);
    return 8 * (high - 2) + (unsigned)(ns >> (high - 3) & 7);
}

/* The least number that is beyond the bucket. */
static int64_t
latency_end(unsigned bucket)
{
    return bucket < 8 ? (int64_t)bucket + 1
                      : (int64_t)(bucket % 8 + 9) << (bucket / 8 - 1);
}

void
latency_add(struct latency *l, int64_t ns)
{
    atomic_fetch_add(&l->counts[latency_bucket(ns < 0 ? 0 : (uint64_t)ns)], 1);
}

int64_t
latency_percentile(struct latency *l, unsigned percent)
{
    uint64_t total = 0, seen = 0;
    unsigned i;

    assert(percent <= 100);
    for (i = 0; i < LATENCY_BUCKETS; i++)
        total += atomic_load(&l->counts[i]);
    if (total == 0)
        return 0;
    for (i = 0; i < LATENCY_BUCKETS; i++) {
        seen += atomic_load(&l->counts[i]);
        if (seen * 100 >= total * percent && seen > 0)
            break;
    }
    return latency_end(i);
}
