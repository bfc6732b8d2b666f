/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A template is a piece of a scenario with choices: of a list one item is
 * drawn, and {T: [a, b]} is a scaled time (scenarios/derived/presets.yaml).
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_RUN_SUBJECT_TEMPLATE_H
#define ORDEAL_HARNESS_RUN_SUBJECT_TEMPLATE_H

#include "harness/run/subject/kinds.h"

struct workload;

/* Both draws are log-uniform. The bounds of a time are in failover times. */
double template_between(struct rng *rng, double low, double high);
int64_t template_time_ms(const struct kinds *k, struct rng *rng, double low,
                         double high);

/* Returns the new value of a scaled time in which T is 'unit_ns', or NULL if
 * the template is none. Only a range needs the generator. */
[[nodiscard]] json_t *template_scale_time(const json_t *template,
                                          int64_t unit_ns, struct rng *rng);

/* Returns a new value with every choice of the template made. */
json_t *template_fill(const struct kinds *k, const json_t *template,
                      struct rng *rng);

/* Applies the template and returns true, if the workload has its parameters. */
bool template_change_workload(const struct kinds *k, json_t *workload,
                              const json_t *template, struct rng *rng);
/* Applies each of a list of templates with this chance. */
void template_vary_workload(const struct kinds *k, json_t *workload,
                            const json_t *changes, double chance,
                            struct rng *rng);

/* Returns the workload of a scenario's map; NULL if it refuses the parameters.
 */
struct workload *template_new_workload(const struct kinds *k,
                                       const json_t *workload);

#endif
