/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How long a chain can stay in the register, and the order of calls that a
 * sequence of chains stands for. A spare is a plain write or a delete that is
 * not settled; here it counts as a chain of one version.
 */
#ifndef ORDEAL_ANALYZER_ENGINES_EXACT_CHAINS_TRAIL_H
#define ORDEAL_ANALYZER_ENGINES_EXACT_CHAINS_TRAIL_H

#include "analyzer/engines/exact/chains.h"

/* A version takes effect at a time. */
struct trail_step {
    uint32_t version, time;
};

struct trail {
    const struct chains *s;
    struct trail_version *versions;
    uint32_t *next_refusal; /* by response */
    struct trail_step *steps;
    uint32_t step_count;
    bool too_deep; /* a lifetime may have come out too short */
    size_t bytes;
};

struct lifetime {
    uint32_t until;
    bool whole; /* false: at 'until', a refusal ends a version too soon */
    bool plain; /* no later refusal names its last version */
};

/* Indexes the applied responses. Returns false if the memory is used up. */
bool trail_init(struct trail *t, const struct chains *s);
void trail_release(struct trail *t);

/* Returns when the last refusal that names the version began, or 0. */
uint32_t trail_last_named(const struct trail *t, uint32_t version);

/* Returns how long a chain can last from its head's step, up to 'horizon'. */
struct lifetime trail_lifetime(struct trail *t, struct trail_step head,
                               uint32_t horizon);

/* Gives s->d the order in which each of the heads lasts until the next one.
 * Every other chain is hidden in front of the first head within its zone. */
void trail_conclude(struct trail *t, const struct trail_step *heads,
                    uint32_t count);

#endif
