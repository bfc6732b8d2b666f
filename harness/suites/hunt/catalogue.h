/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a hunt has learned about a system: the events that its trials produced
 * (log templates, classes of file operations), each with a plan that reached
 * it. Aimed trials take pairs of event and fault in turn, rare events first,
 * and append them to that plan.
 *
 *   {"trials": N, "plans": {ID: draft},
 *    "events": {KEY: {"on": trigger, "seen": in so many trials, "plan": ID,
 *                     "count": in that plan's trial, "tries": N, "hits": N,
 *                     "routine": it also came without a fault,
 *                     "echo": it answers polls, and gets no fault}},
 *    "yields": swarm.h, "walk": walk-rounds.c}
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_HUNT_CATALOGUE_H
#define ORDEAL_HARNESS_HUNT_CATALOGUE_H

#include "harness/suites/hunt/swarm.h"

#define CATALOGUE_EVENTS_MAX 2000

/* Returns 'old' (taken; may be NULL) or a new catalogue, with the events that
 * every system has. */
json_t *catalogue_open(json_t *old, const struct swarm *s);

/* Adds the log events between these times of a trial to 'seen'. */
void catalogue_read_logs(json_t *seen, const char *bundle,
                         const json_t *manifest, double from_s, double to_s);

/* Returns the events of a trial's window up to that time: {KEY: event}. */
json_t *catalogue_read(const char *bundle, const json_t *manifest,
                       const json_t *draft, bool first_start, double until_s);

/* Counts the hits of a trial's aimed faults, and returns their number. */
unsigned catalogue_count_hits(json_t *catalogue, const json_t *draft,
                              const char *bundle, const json_t *manifest);

/* Adds the events of a finished trial's window. Returns the number of new
 * events. */
unsigned catalogue_learn(json_t *catalogue, json_t *draft, const char *bundle,
                         const json_t *manifest, struct rng *rng);

/* Returns a checked draft, or NULL if the catalogue offers none now. */
json_t *catalogue_aim(json_t *catalogue, const struct swarm *s,
                      struct rng *rng);

/* Sets "seen", "hit" and "never_hit" of the report. */
void catalogue_summarize(const json_t *catalogue, json_t *report);

#endif
