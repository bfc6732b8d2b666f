/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A system that needs an operator: somebody who sees that it does not serve,
 * and then does what its makers tell people to do.  The driver has a thread for
 * that (deployment/keeper.h).
 */
#ifndef ORDEAL_SYSTEMS_KEEPER_H
#define ORDEAL_SYSTEMS_KEEPER_H

#include "systems/interlock.h"

/* The history has each as a note "operator". */
enum keeper_action {
    KEEPER_WATCH, /* the operator has begun its work */
    KEEPER_FENCE, /* before the first change to a node's files */
    KEEPER_PROMOTE,
    KEEPER_REJOIN,
    KEEPER_REPAIR, /* the replica did not recover by itself: a finding */
    KEEPER_FAILED,
};

#define KEEPER_NO_NODE NODE_COUNT_MAX

struct keeper_site {
    const struct system *system;
    const struct cluster *cluster;
    struct remote *remotes; /* remotes[i] leads to node i */
    void *memory;           /* zeroed at first, and kept between looks */
    void (*report)(const struct keeper_site *k, enum keeper_action action,
                   unsigned node, const char *why);
};

struct system_keeper_ops {
    int64_t interval_ns; /* between two looks */
    /* Its clients are at least as patient, whatever the workload says; and so
     * long more it may take to serve after the last heal. */
    int64_t attempt_timeout_ns, give_up_ns;
    /* Where evidence asks for more, this many do; 0: no such limit. */
    uint64_t operations_a_minute;
    size_t memory_size;
    /* Looks at all nodes, and intervenes under the interlock where it must.
     * ERROR_CONFIG: one of the user's commands failed. */
    int (*tend)(const struct keeper_site *k, struct error *err);
};

struct system_node keeper_node(const struct keeper_site *k, unsigned node);

/* Kills the node's services, and waits for their end. The history has these
 * exits as requested ones, so they are not suspects. */
int keeper_kill(const struct system_node *n, struct error *err);

#endif
