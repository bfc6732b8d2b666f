/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Targets in a system with roles or shards (docs/SCENARIOS.md): "one of
 * volume", "primary of any shard", "volume-2". Roles are known when a plan is
 * made, shards only when a fault is due. All functions are pure.
 */
#ifndef ORDEAL_NEMESIS_FAULT_SCOPE_H
#define ORDEAL_NEMESIS_FAULT_SCOPE_H

#include "nemesis/fault/target.h"

/* target_parse() with "of", and with the names of roles. */
int scope_parse(const char *text, const struct layout *l, unsigned node_count,
                struct target_spec *ret, struct error *err);

/* What a target may be resolved to. */
struct scope_choice {
    const struct target_view *view;
    unsigned node_count;
    node_set exclude;
    unsigned limit; /* of random-subset */
    node_set turn;  /* the node that "one" prefers */
    /* Whether the budgets allow these nodes. Draws prefer sets that fit. */
    bool (*fits)(const void *ctx, node_set nodes);
    const void *ctx;
    struct rng *rng;
};

/* False: the target means no nodes now. Without "of", a target that needs a
 * status means one shard. */
bool scope_resolve(const struct target_spec *spec, const struct scope_choice *c,
                   node_set *ret);

#endif
