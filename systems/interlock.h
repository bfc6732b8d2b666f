/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps a system's operator (systems/keeper.h) and the nemesis out of each
 * other's way.
 *
 *   operator: survey -> look at the nodes -> begin -> intervene -> end
 *
 * An intervention begins only if no fault was injected or healed since the
 * survey. Until it ends, faults neither begin nor end, and file operations are
 * no crash points and fire no triggers. A fenced node stays down beyond that:
 * only the operator starts it again.
 *
 * Threads: any. The queries also work on a cluster without an operator.
 */
#ifndef ORDEAL_SYSTEMS_INTERLOCK_H
#define ORDEAL_SYSTEMS_INTERLOCK_H

#include <pthread.h>
#include <stdatomic.h>

#include "systems/system.h"

/* What the active faults do to the nodes. */
struct fault_survey {
    uint64_t changes;     /* counts injections and heals */
    bool changing;        /* one is under way, or about to begin */
    node_set impaired;    /* killed, paused, without a working disk, or: */
    node_set unreachable; /* no command runs there */
    node_set off; /* of those, the ones that are proven to be powered off */
    node_set cut[NODE_COUNT_MAX]; /* its peers behind a partition */
};

typedef void fault_survey_fn(void *ctx, struct fault_survey *ret);

struct interlock {
    atomic_bool intervening;
    _Atomic node_set fenced;
    _Atomic node_set joining; /* released, and their role is not known yet */
    _Atomic node_set guarded; /* are fenced when a fault destroys their data */
    pthread_mutex_t lock;     /* guards: */
    fault_survey_fn *survey;
    void *ctx;
};

bool interlock_is_taken(const struct cluster *c);
node_set interlock_fenced(const struct cluster *c);
/* Whether the operator has nothing left to do for any node. */
bool interlock_is_settled(const struct cluster *c);

/* ---- the nemesis ---- */

/* 'survey' must exclude its own callers of interlock_is_taken(). NULL: there
 * are no faults any more. */
void interlock_set_survey(const struct cluster *c, fault_survey_fn *survey,
                          void *ctx);
/* Before the heal of a fault that has destroyed the data of these nodes. */
void interlock_note_damage(const struct cluster *c, node_set nodes);

/* ---- the operator ---- */

struct fault_survey interlock_survey(const struct cluster *c);
/* Returns false if the faults have changed since 'seen'. */
bool interlock_begin(const struct cluster *c, const struct fault_survey *seen);
void interlock_end(const struct cluster *c);

#endif
