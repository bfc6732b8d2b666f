/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the swarm share. */
#ifndef ORDEAL_HARNESS_HUNT_SWARM_INTERNAL_H
#define ORDEAL_HARNESS_HUNT_SWARM_INTERNAL_H

#include "harness/hunt/swarm.h"

/* Faults of a draw. Aimed faults add to them. */
#define SWARM_DRAWN_MAX 24

/* Returns a new value with every choice of the template made. */
json_t *swarm_fill(const struct swarm *s, const json_t *template,
                   struct rng *rng);

/* Returns a draft without faults, for this many nodes. */
json_t *swarm_empty_draft(const struct swarm *s, const char *family,
                          unsigned node_count);

/* Whether the system has this target, such as "primary". */
bool swarm_has_target(const struct swarm *s, const json_t *target);

/* Appends fault sequences until 'active_ms' is reached. Returns their end. */
int64_t sequences_add(const struct swarm *s, json_t *draft, int64_t active_ms,
                      struct rng *rng);

#endif
