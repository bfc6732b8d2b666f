/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the rate of a scenario with 'adaptive_rate'.
 *
 * The base rate is the scenario's, moved towards the usual one as far as the
 * system's latency calls for. It needs no free CPU. The peak rate is for the
 * moments around a fault, and a quarter of it for the rest. It doubles while
 * the host has CPU time to spare, and falls when it has none. Few requests are
 * in flight on average, so no queue builds in the system. Errors without a
 * fault halve the peak, and a rate limit or a backlog of jobs ends it.
 *
 * A run has a budget of operations and of history, so that the time and the
 * memory of its check are bounded on any host.
 *
 *   governor_init -> governor_step*
 *
 * Threads: one. It reads no clock and no file.
 */
#ifndef ORDEAL_HARNESS_LOAD_GOVERNOR_H
#define ORDEAL_HARNESS_LOAD_GOVERNOR_H

#include <stdint.h>

/* A measurement needs so long, because the kernel counts CPU time coarsely. */
constexpr int64_t GOVERNOR_SAMPLE_NS = 300'000'000;
constexpr double GOVERNOR_PEAK_MAX = 2000;
/* What a run may send beyond its base rate: in all, and in a second. */
constexpr double GOVERNOR_EXTRA_OPERATIONS = 60'000;
constexpr double GOVERNOR_EXTRA_RATE = 1000;
constexpr uint64_t GOVERNOR_HISTORY_BYTES = 24 << 20;

/* Rates are operations per second, of all workloads together. */
struct governor_spec {
    double rate;  /* the scenario's; above 0 */
    double usual; /* what any host can afford */
    double peak_max;
    unsigned clients;
    int64_t window_ns;
    double busy_max; /* the share of the CPUs up to which the rate rises */
};

/* What the clients have seen so far. A calm attempt met no fault or burst. */
struct governor_counts {
    uint64_t attempts, strained, rate_limited;
    uint64_t calm_served, calm_strained;
    int64_t calm_served_ns; /* the latencies of those */
};

struct governor_input {
    int64_t elapsed_ns; /* of the window */
    struct governor_counts counts;
    uint64_t history_bytes;
    double busy; /* share of the CPUs; negative: no new measurement */
    bool near_fault, has_backlog;
};

struct governor {
    struct governor_spec spec;
    double base, peak;
    double latency_s; /* a running mean; 0: not measured */
    double busy;      /* the same */
    struct governor_counts stepped, measured; /* when that was last done */
};

void governor_init(struct governor *g, const struct governor_spec *spec);

/* Returns the rate until the next step. */
[[nodiscard]] double governor_step(struct governor *g,
                                   const struct governor_input *in);

/* Returns whether the host has CPU time for further faults. */
[[nodiscard]] bool governor_has_spare_cpu(const struct governor *g);

#endif
