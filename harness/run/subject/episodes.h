/* SPDX-License-Identifier: Apache-2.0 */
/* The episodes of the crash walk that a subject can have, and their plans. */
#ifndef ORDEAL_HARNESS_RUN_SUBJECT_EPISODES_H
#define ORDEAL_HARNESS_RUN_SUBJECT_EPISODES_H

#include "harness/run/subject/kinds.h"
#include "harness/run/walk.h"

/* An episode of the crash walk (scenarios/derived/walk.yaml). */
struct episode {
    const char *name;
    json_t *steps;
    int64_t min_nodes, max_nodes; /* 0: no limit */
    int64_t length, patience_ms;
    bool opt_in, follow_up, each_knob, maintains, idle;
    json_t *workload; /* a change to one that deletes, or NULL */
    char
        *absence; /* the kind of fault that keeps a living node away, or NULL */
    char *extends; /* the next shorter episode, for a further length */
};

struct episodes {
    DICT_OF(struct episode);
};

/* Returns false if the system cannot have a walk. */
bool episodes_load(struct episodes *e, const struct walk_spec *spec);
void episodes_release(struct episodes *e);

/* Returns the spec of a walk with the scenario's nodes and workload. */
struct walk_spec episodes_spec(const struct kinds *k, const json_t *scenario);

/* Chooses knob values that an episode of this length crosses several times. */
void episode_shrink_knobs(json_t *scenario, const struct subject *s,
                          int64_t length);

/* Gives the scenario the knob values, the window and the faults of an episode.
 */
void episode_plan(const struct episode *e, const struct kinds *k,
                  const struct walk_spec *spec, bool small_knobs,
                  json_t *scenario, struct rng *rng);

/* Returns a window for a few crashes, each with its aftermath. */
int64_t episode_short_window_ms(const struct episode *e,
                                const struct calibration *c);

#endif
