/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the swarm share. */
#ifndef ORDEAL_HARNESS_HUNT_SWARM_INTERNAL_H
#define ORDEAL_HARNESS_HUNT_SWARM_INTERNAL_H

#include "harness/suites/hunt/pairs.h"

/* Faults of a draw. Aimed faults add to them. */
#define SWARM_DRAWN_MAX 24
#define SWARM_WORKLOADS_MAX 16 /* of one trial */

/* Returns a draft without faults, for this many nodes. */
struct draft *swarm_empty_draft(const struct swarm *s, const char *family,
                                unsigned node_count);

/* Returns "NAME=VALUE". The caller frees. */
char *swarm_knob_text(const char *name, const json_t *value);
/* A knob that the setting lacks keeps its default. */
void swarm_set_knobs(const struct swarm *s, struct draft *draft,
                     const struct setting *set);

enum swarm_flags {
    SWARM_HEAVY = 1 << 0,    /* a high rate */
    SWARM_DEFAULTS = 1 << 1, /* the usual size, clients and knob values */
    SWARM_SHARED = 1 << 2,   /* with all workloads that can join */
    SWARM_QUORUM = 1 << 3,   /* no other size below three nodes */
    SWARM_EPISODES = 1 << 4, /* with the clients that episodes need */
};

void swarm_choose_size(const struct swarm *s, struct setting *set,
                       unsigned flags, struct rng *rng);
void swarm_add_first_workload(const struct swarm *s, struct setting *set);
/* Completes the setting, and returns its draft without faults and window. */
struct draft *swarm_draw_setting(const struct swarm *s, struct setting *set,
                                 unsigned flags, struct rng *rng);
/* Does the same, and adds the setting's kinds of fault one after the other.
 * Returns NULL if it has none. */
struct draft *swarm_draw_in_turn(const struct swarm *s, struct setting *set,
                                 unsigned flags, struct rng *rng);

const char *swarm_pick(const struct strings *names, struct rng *rng);

/* A weighted draw among features of one sort, which enter one by one. */
struct swarm_lottery {
    const char *sort;
    double sum;
    const char *winner; /* NULL until one has entered */
};

void swarm_enter(const struct swarm *s, struct swarm_lottery *l,
                 const char *name, double weight, struct rng *rng);

/* Calls kinds_add_fault(), and adds the kind to the features. */
bool swarm_add_fault(const struct swarm *s, struct draft *draft,
                     const char *kind, json_t *keys, struct rng *rng);

/* Calls sequence_add(), and returns whether any step was possible. */
bool swarm_add_steps(const struct swarm *s, struct draft *draft,
                     const json_t *steps, int64_t at_ms, struct rng *rng);

#define MOVES_FIRST_LABEL "move1"
/* Appends a sequence of moves, and returns its length. */
int64_t moves_add(const struct swarm *s, struct draft *draft, int64_t at_ms,
                  struct rng *rng);
/* Appends a follow-up to the fault with the label MOVES_FIRST_LABEL "-USE". */
void moves_follow_up(const struct swarm *s, struct draft *draft, int64_t use,
                     struct rng *rng);

/* Returns whether a sequence still waits for its first turn on that size. */
bool sequences_want_usual_size(const struct swarm *s);
/* Appends fault sequences until 'active_ms' is reached. Returns their end. */
int64_t sequences_add(const struct swarm *s, struct draft *draft,
                      int64_t active_ms, bool composed, struct rng *rng);

#endif
