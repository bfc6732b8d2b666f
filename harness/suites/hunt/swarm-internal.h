/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the swarm share. */
#ifndef ORDEAL_HARNESS_HUNT_SWARM_INTERNAL_H
#define ORDEAL_HARNESS_HUNT_SWARM_INTERNAL_H

#include "harness/suites/hunt/swarm.h"

/* Faults of a draw. Aimed faults add to them. */
#define SWARM_DRAWN_MAX 24

/* Returns a new value with every choice of the template made. */
json_t *swarm_fill(const struct swarm *s, const json_t *template,
                   struct rng *rng);

/* Returns a draft without faults, for this many nodes. */
struct draft *swarm_empty_draft(const struct swarm *s, const char *family,
                                unsigned node_count);

/* Prefers the values that have led to new events. Without 'rng' it takes the
 * defaults. */
void swarm_draw_knobs(const struct swarm *s, struct draft *draft,
                      struct rng *rng);

/* Returns a duration from 'low' to 'high' failover times, log-uniform. */
int64_t swarm_time_ms(const struct swarm *s, struct rng *rng, double low,
                      double high);

const char *swarm_pick(const struct strings *names, struct rng *rng);

/* A weighted draw among features of one sort, which enter one by one. */
struct swarm_lottery {
    const char *sort;
    bool in_turn; /* prefer those that have had less than their share */
    double sum;
    const char *winner; /* NULL until one has entered */
};

void swarm_enter(const struct swarm *s, struct swarm_lottery *l,
                 const char *name, double weight, struct rng *rng);

void yields_add(struct yields *y, const char *name, bool fruitful);
/* Returns zeros for an absent name. */
struct yield yields_get(const struct yields *y, const char *name);

/* Returns a kind of fault that the hunt may use, a change of load, or NULL. */
const struct swarm_kind *swarm_kind(const struct swarm *s, const char *name);

/*
 * Appends a fault of this kind to the draft, unless it is not possible there.
 * 'keys' (taken) has its "at" or "on", and a default for "target".
 */
bool swarm_add_fault(const struct swarm *s, struct draft *draft,
                     const char *kind, json_t *keys, struct rng *rng);

/* Appends the steps of a sequence that are possible; false if none is. Its
 * labels end in "-AT_MS". */
bool sequence_add(const struct swarm *s, struct draft *draft,
                  const json_t *steps, int64_t at_ms, struct rng *rng);

#define MOVES_FIRST_LABEL "move1"
/* Appends a sequence of moves, and returns its length. */
int64_t moves_add(const struct swarm *s, struct draft *draft, int64_t at_ms,
                  struct rng *rng);
/* Appends a follow-up to the fault with the label MOVES_FIRST_LABEL "-USE". */
void moves_follow_up(const struct swarm *s, struct draft *draft, int64_t use,
                     struct rng *rng);

/* Appends fault sequences until 'active_ms' is reached. Returns their end. */
int64_t sequences_add(const struct swarm *s, struct draft *draft,
                      int64_t active_ms, bool composed, struct rng *rng);

#endif
