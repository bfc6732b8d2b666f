/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fault sequences: the orders of faults that replication protocols must
 * survive, and that independent draws rarely produce. The table is
 * scenarios/derived/sequences.yaml.
 */
#ifndef ORDEAL_HARNESS_RUN_DIRECTED_SEQUENCES_H
#define ORDEAL_HARNESS_RUN_DIRECTED_SEQUENCES_H

#include "harness/run/subject/kinds.h"

struct fault_sequence {
    const char *name;
    double length; /* in failover times */
    int64_t restarts, tries, min_nodes;
    bool last;
    json_t *steps;
};

struct fault_sequences {
    DICT_OF(struct fault_sequence);
};

void sequences_load(struct fault_sequences *all, const struct kinds *k);
void sequences_release(struct fault_sequences *all);

/* Appends the steps that are possible, and returns the kind of each. Their
 * labels end in "-AT_MS". */
struct strings sequence_add(const struct kinds *k, json_t *scenario,
                            const json_t *steps, int64_t at_ms,
                            struct rng *rng);

/* Returns the time until the next sequence may start. */
int64_t sequence_length_ms(const struct fault_sequence *s,
                           const struct kinds *k, struct rng *rng);

#endif
