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
json_t *swarm_empty_draft(const struct swarm *s, const char *family,
                          unsigned node_count);

/* Prefers the values that have led to new events. Without 'rng' it takes the
 * defaults. */
void swarm_draw_knobs(const struct swarm *s, json_t *draft, struct rng *rng);

/* Whether the system has this target, such as "primary". */
bool swarm_has_target(const struct swarm *s, const json_t *target);

/* Draws a key of the map by its "weight"; NULL if the map is empty. 'in_turn'
 * prefers those that have had less than their share of the trials. */
const char *swarm_choose(const struct swarm *s, const json_t *map,
                         const char *sort, bool in_turn, struct rng *rng);

/* Returns a kind of fault that the hunt may use, a change of load, or NULL. */
const json_t *swarm_kind(const struct swarm *s, const char *name);

/* Appends the steps of a sequence that are possible; false if none is. Its
 * labels end in "-AT_MS". */
bool sequence_add(const struct swarm *s, json_t *draft, const json_t *steps,
                  int64_t at_ms, struct rng *rng);

#define MOVES_FIRST_LABEL "move1"
/* Appends a sequence of moves, and returns its length. */
int64_t moves_add(const struct swarm *s, json_t *draft, int64_t at_ms,
                  struct rng *rng);
/* Appends a follow-up to the fault with the label MOVES_FIRST_LABEL "-USE". */
void moves_follow_up(const struct swarm *s, json_t *draft, int64_t use,
                     struct rng *rng);

/* Appends fault sequences until 'active_ms' is reached. Returns their end. */
int64_t sequences_add(const struct swarm *s, json_t *draft, int64_t active_ms,
                      bool composed, struct rng *rng);

#endif
