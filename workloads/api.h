/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The workload "api" (docs/API.md). In a trial its clients only read, and the
 * driver sends all mutations, since it must know when the system rests
 * (harness/trial/api/api.h).
 */
#ifndef ORDEAL_WORKLOADS_API_H
#define ORDEAL_WORKLOADS_API_H

#include "systems/api/api.h"
#include "workloads/workload.h"

/* The calls of an episode, a bit for each. */
static_assert(API_MIX_CALLS < 64);
constexpr uint64_t API_ALL_CALLS = (UINT64_C(1) << API_MIX_CALLS) - 1;
constexpr int64_t API_SEED_MAX = INT64_C(1) << 48;
/* The restarts after the window take this part of its length. */
constexpr int64_t API_WINDOW_PARTS = 3;

struct api_workload {
    struct workload base;
    struct api *api; /* NULL until the first client is made */
    bool conducted;  /* set by the driver that sends the mutations */

    /* The parameters. */
    int64_t calls_per_s;
    int64_t restarts_ms; /* -1: a part of the window */
    int64_t shrink_ms;
    int64_t part_percent;
    int64_t episode; /* "sequence": the seed of all; -1: each has its own */
    uint64_t calls;

    struct rng rng;
    struct api_memory *memory;
    json_t *reads; /* of objects that no episode has */
    struct api_mix *mix;
    unsigned mixes, drawn;
};

extern const struct workload_ops workload_api_ops;

/* Returns NULL for any other workload. */
static inline struct api_workload *
workload_as_api(struct workload *w)
{
    return w->ops == &workload_api_ops ? (struct api_workload *)w : nullptr;
}

#endif
