/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Names for nodes that mean the same in another run, in which other nodes win
 * the elections. A session turns nodes into aliases, and its replay turns them
 * back. Both follow the primaries by the same rules.
 *
 *   primary            the latest one, also while it is down
 *   former-primary     its predecessor; former-primary-2 is the one before
 *   backup-1, ...      another node, chosen at the first use. It keeps the
 *                      alias until it becomes the primary
 *
 * With roles or shards, " of GROUP" or " of shard NAME" follows. A node whose
 * group has never reported a primary keeps its own name.
 *
 * A change of the primary is a failover if an active fault hits just one of the
 * two nodes. Only then can a replay wait for it. A primary that is replaced
 * without any fault leaves no former primary, since no replay would have one.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_RUN_SESSION_ALIASES_H
#define ORDEAL_HARNESS_RUN_SESSION_ALIASES_H

#include "base/collections.h"
#include "systems/system.h"

#define ALIASES_FORMERS_MAX 8

/* The nodes that elect one primary. */
struct alias_group {
    const char *name; /* the end of its aliases: "" or " of db" */
    node_set members;
    unsigned primaries[1 + ALIASES_FORMERS_MAX]; /* the latest is first */
    unsigned primary_count;
    uint64_t term;
    bool hit;                         /* a fault has hit the latest primary */
    node_set backups[NODE_COUNT_MAX]; /* one node each; 0: not chosen */
};

/* Set the first two members, and zero the rest. */
struct aliases {
    const struct layout *layout;
    unsigned node_count;
    DICT_OF(struct alias_group) groups;
    node_set replicas; /* their role has had a primary or a backup */
};

/* The cluster at one moment. */
struct alias_view {
    struct system_status statuses[NODE_COUNT_MAX];
    node_set faults[NODE_COUNT_MAX]; /* the targets of each active fault */
    unsigned fault_count;
};

void aliases_release(struct aliases *a);

/* Follows the primaries, but a failover only of those in 'may_fail_over'.
 * Returns the nodes that have taken over in a failover. */
node_set aliases_follow(struct aliases *a, const struct alias_view *view,
                        node_set may_fail_over);
/* Notes that the node has become the primary since the last view. */
void aliases_appoint(struct aliases *a, unsigned node);
node_set aliases_primaries(const struct aliases *a);

/* Returns "primary", or "[primary,backup-1]" for several. The caller frees. */
char *aliases_name(struct aliases *a, node_set nodes);

/*
 * Replaces the aliases in a target by the names of nodes, and leaves all else.
 * Returns NULL if an alias has no node yet. The caller frees.
 */
char *aliases_resolve(struct aliases *a, const char *target);

/* The same before there is a cluster: an alias stands for any node that it can
 * mean. Sets *ret_any if the target has an alias. */
char *aliases_assume(const struct layout *l, unsigned node_count,
                     const char *target, bool *ret_any);

#endif
