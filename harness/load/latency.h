/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How long operations took, in buckets of an eighth of a doubling.
 *
 * Threads: any number add, and look at the same time.
 */
#ifndef ORDEAL_HARNESS_LOAD_LATENCY_H
#define ORDEAL_HARNESS_LOAD_LATENCY_H

#include <stdatomic.h>
#include <stdint.h>

#define LATENCY_BUCKETS 512

struct latency {
    _Atomic uint64_t counts[LATENCY_BUCKETS];
};

void latency_add(struct latency *l, int64_t ns);

/* No more than this took 'percent' of them, but for the width of a bucket; 0:
 * there are none. */
int64_t latency_percentile(struct latency *l, unsigned percent);

#endif
