/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Targets are specs; which nodes they mean is decided when the fault is due,
 * from the seed and from what the system says then.
 *
 *   one            a node                 nK, [n1,n3]    exactly these
 *   minority       (n-1)/2 nodes          random-subset  1 to as many as the
 *   majority       n/2+1 nodes                           budget has left
 *   all            every node
 *   primary        who says so, in the highest term
 *   one-backup, backups                   nodes that say they are backups
 *   event          the node of the event that set the fault off
 *   others, other-backup, other-primary   as above, but not that node
 *   former-primary, last-returned, furthest-behind docs/reference/FAULTS.md
 *
 * nemesis/fault/scope.h limits them to a role or a shard.
 *
 * Threads: target_look() asks the nodes one after the other; the rest is pure.
 */
#ifndef ORDEAL_NEMESIS_FAULT_TARGET_H
#define ORDEAL_NEMESIS_FAULT_TARGET_H

#include "nemesis/fault/fault.h"

#define TARGET_SPEC_MAX 256
/* One node's status: a live one answers in milliseconds, a stopped one never.
 */
#define TARGET_STATUS_TIMEOUT_NS (500 * NS_PER_MS)

enum target_kind {
    TARGET_ONE,
    TARGET_MINORITY,
    TARGET_MAJORITY,
    TARGET_ALL,
    TARGET_PRIMARY,
    TARGET_ONE_BACKUP,
    TARGET_BACKUPS,
    TARGET_RANDOM_SUBSET,
    TARGET_NODES,
    TARGET_EVENT, /* resolved by who knows the event */
    TARGET_FORMER_PRIMARY,
    TARGET_LAST_RETURNED,
    TARGET_FURTHEST_BEHIND,
    TARGET_OTHERS, /* these three leave out the node of the event */
    TARGET_OTHER_BACKUP,
    TARGET_OTHER_PRIMARY,
};

enum target_shards { SHARDS_ALL, SHARDS_ANY, SHARDS_EACH, SHARDS_NAMED };

struct target_spec {
    enum target_kind kind;
    node_set nodes; /* TARGET_NODES only */
    node_set scope; /* the nodes that it counts and draws from; 0: all */
    enum target_shards shards;
    char shard[SYSTEM_SHARD_SIZE]; /* SHARDS_NAMED only */
};

/* What the system says of itself right now. */
struct target_view {
    node_set primaries; /* one for each shard that has one */
    int primary;        /* the first of them; -1: unknown */
    uint64_t term;      /* its term */
    node_set backups;
    node_set silent;                 /* do not answer */
    uint64_t commit[NODE_COUNT_MAX]; /* of those that answer */
    node_set shards[NODE_COUNT_MAX]; /* system_shard() of each node */
    char shard_names[NODE_COUNT_MAX][SYSTEM_SHARD_SIZE];
    node_set named; /* have reported a shard */
    /* From the run's past, which target_look() does not know; 0: none. */
    node_set former_primary, last_returned, event;
};

static inline node_set
target_scope(const struct target_spec *spec, unsigned node_count)
{
    return spec->scope != 0 ? spec->scope : node_set_all(node_count);
}

/* Names of the nodes, a new array. */
json_t *node_set_to_json(const struct cluster *c, node_set s);
int node_set_from_json(const struct cluster *c, const json_t *names,
                       node_set *ret, struct error *err);

/* Nodes are n1..nN.  ERROR_CONFIG says which word is not understood. */
int target_parse(const char *spec, unsigned node_count, struct target_spec *ret,
                 struct error *err);

/* Copies the target under 'key', a string or a list of nodes, as text.  Leaves
 * 'ret' as it is when the key is absent. */
int target_read(const json_t *object, const char *key,
                char ret[static TARGET_SPEC_MAX], struct error *err);

/* Whether it means nodes by what they say of themselves. */
bool target_needs_roles(enum target_kind kind);
bool target_needs_event(enum target_kind kind);

/* The parameter 'peers' of faults of links, "n1" or "[n1,n3]": only those with
 * these nodes.  Left as it is when absent. */
int target_peers(const json_t *params, node_set *ret, struct error *err);

/* The most nodes it can mean; 'limit' is the budget (random-subset). A target
 * of shards counts as one: their sizes are not known before it is due. */
unsigned target_count_max(const struct target_spec *spec, unsigned node_count,
                          unsigned limit);

/* One node's status; ROLE_UNKNOWN if it does not respond in time. */
struct system_status target_ask(const struct fault_world *w, unsigned node);
void target_view_fill(const struct fault_world *w,
                      const struct system_status statuses[],
                      struct target_view *ret);
void target_look(const struct fault_world *w, struct target_view *ret);

/*
 * False when the spec means no nodes now: no primary, or a node it needs is in
 * 'exclude'.  'limit' bounds random-subset.  Draws from 'rng' only what the
 * spec needs.
 */
bool target_resolve(const struct target_spec *spec, unsigned node_count,
                    const struct target_view *view, node_set exclude,
                    unsigned limit, struct rng *rng, node_set *ret);

#endif
