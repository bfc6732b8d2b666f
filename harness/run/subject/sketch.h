/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A sketch is a scenario that is still being planned, as the document that
 * 'ordeal run' reads. Results are borrowed, and NULL if absent.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_RUN_SUBJECT_SKETCH_H
#define ORDEAL_HARNESS_RUN_SUBJECT_SKETCH_H

#include "harness/run/subject/subject.h"

#define SKETCH_RATE_MIN 10.0
#define SKETCH_RATE_MAX 2000.0

unsigned sketch_node_count(const json_t *scenario);
int64_t sketch_window_ms(const json_t *scenario);
json_t *sketch_workload(const json_t *scenario);
json_t *sketch_schedule(const json_t *scenario);
json_t *sketch_faults(const json_t *scenario); /* the schedule's entries */
json_t *sketch_knobs(const json_t *scenario);

/* Returns a new array of all its workloads. */
json_t *sketch_workloads(const json_t *scenario);

void sketch_set_window(json_t *scenario, int64_t ms);
void sketch_set_knob(json_t *scenario, const char *name, json_t *value);

/* Gives each knob its largest value up to 'limit', or else its least one. Of
 * values that are no numbers, the last counts as the least. */
void sketch_shrink_knobs(json_t *scenario, const struct subject *s,
                         double limit);

/* Gives each numeric knob its least value, so that snapshots and compactions
 * come often. It avoids 0, which mostly turns them off. */
void sketch_lower_thresholds(json_t *scenario, const struct subject *s);

/* Gives it an empty schedule whose faults are optional, and may overlap. */
void sketch_start_schedule(json_t *scenario, int64_t wait_ms);

/* Sets the rate of a workload that has one, within its family's limits. */
void sketch_set_rate(json_t *workload, const struct subject *s, double rate);

/* Returns a duration as a scenario has it, at least 1 ms. */
json_t *sketch_duration(int64_t ms);
/* Returns one that is rounded up to whole seconds. */
json_t *sketch_seconds(int64_t ns);

#endif
