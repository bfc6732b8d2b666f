/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which nodes have which role (docs/SYSTEM.md). A layout is plain
 * data, which a plan copies. All zero is the layout of a system without roles.
 */
#ifndef ORDEAL_SYSTEMS_LAYOUT_H
#define ORDEAL_SYSTEMS_LAYOUT_H

#include <assert.h>
#include <jansson.h>
#include <stdint.h>

#include "base/limits.h"

/* Nodes as a bit set: bit i is node index i. */
typedef uint32_t node_set;

static inline unsigned
node_set_count(node_set s)
{
    return (unsigned)__builtin_popcount(s);
}

static inline node_set
node_set_all(unsigned node_count)
{
    static_assert(NODE_COUNT_MAX <= 32, "a node_set holds every node");
    assert(node_count <= NODE_COUNT_MAX);
    return (node_set)((UINT64_C(1) << node_count) - 1);
}

/* False for a station behind the nodes. */
static inline bool
node_set_has(node_set s, unsigned station)
{
    return station < NODE_COUNT_MAX && (s >> station & 1) != 0;
}

/* Returns member k of a set that is not empty; k wraps around. */
static inline unsigned
node_set_at(node_set s, uint64_t k)
{
    assert(s != 0);
    for (k %= node_set_count(s); k > 0; k--)
        s &= s - 1;
    return (unsigned)__builtin_ctz(s);
}

/* Returns the first member from 'node' on, wrapping around. */
static inline unsigned
node_set_from(node_set s, unsigned node)
{
    return node_set_at(s, node_set_count(s & node_set_all(node)));
}

#define ROLES_KEY "roles"
#define ROLE_NAME_MAX 32 /* svc's limit: it names the main service */

struct role {
    char name[ROLE_NAME_MAX + 1], group[ROLE_NAME_MAX + 1];
    node_set nodes;
    node_set after;           /* must serve before it starts; transitive */
    uint16_t port, peer_port; /* 0: none */
    bool helper, clients;
    bool job; /* a helper that runs once */
};

struct layout {
    struct role roles[NODE_COUNT_MAX];
    unsigned role_count, node_count;
};

/* 'keys' are those of a role. */
bool role_is_helper(const json_t *keys);

/* Reads ROLES_KEY of a description, which may be wrong: roles that do not fit
 * are left out. */
void layout_read(const json_t *description, struct layout *ret);

/* What a plan keeps of a layout, both ways. False: the list is malformed. */
json_t *layout_to_json(const struct layout *l);
bool layout_from_json(const json_t *list, struct layout *ret);

/* NULL: there are no roles, or no such role. */
const struct role *layout_role(const struct layout *l, unsigned node);
const struct role *layout_find(const struct layout *l, const char *name,
                               size_t len);

/* Returns the nodes of the role or group with that name, or 0. */
node_set layout_named(const struct layout *l, const char *name);

/* Returns the node that a host name such as "db-2" means, or -1. */
int layout_host(const struct layout *l, const char *name);

/* The node's number in its role, from 1. */
static inline unsigned
role_number(const struct role *r, unsigned node)
{
    return node - node_set_at(r->nodes, 0) + 1;
}

/* Of a cluster of 'count' nodes: those that faults may hit, those that get
 * operations, and those in the same group as 'node'. */
node_set layout_targets(const struct layout *l, unsigned count);
node_set layout_clients(const struct layout *l, unsigned count);
node_set layout_group(const struct layout *l, unsigned count, unsigned node);

#endif
