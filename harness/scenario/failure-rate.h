/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How often a scenario failed on a build with the bug:
 *
 *   failure_rate: {failed: 7, runs: 10, faults: {kill: 2}}
 *
 * Each run that failed had at least these faults. A pass with fewer says
 * nothing about a fix.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_SCENARIO_FAILURE_RATE_H
#define ORDEAL_HARNESS_SCENARIO_FAILURE_RATE_H

#include <jansson.h>

#include "base/error.h"

#define FAILURE_RATE_KEY "failure_rate"

struct failure_rate {
    unsigned failed, runs;
    json_t *faults; /* {KIND: COUNT}, or NULL */
};

/* Parses the value of the key. NULL gives a rate without runs. CONFIG errors.
 */
int failure_rate_from_json(const json_t *json, struct failure_rate *ret,
                           struct error *err);
/* Returns a new reference, or NULL if no run failed. */
json_t *failure_rate_to_json(const struct failure_rate *rate);
void failure_rate_release(struct failure_rate *rate);

#define FAILURE_RATE_TRIES_MAX 30

/* Returns how many runs all miss the failure at most once in 1,000 times, up to
 * FAILURE_RATE_TRIES_MAX. Returns 1 for a rate without runs. */
unsigned failure_rate_tries(const struct failure_rate *rate);

/* Returns the rate of a scenario file; it has no runs if there is none. */
struct failure_rate failure_rate_load(const char *path);

#endif
