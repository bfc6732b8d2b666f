/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The two releases of a system (docs/SYSTEM.md). A description is that
 * of the candidate, and its key "previous" has what differs in the previous
 * release.
 *
 * Each node records which release it has, so that any process can ask.
 *
 * Threads: as systems/system.h.
 */
#ifndef ORDEAL_SYSTEMS_RELEASE_H
#define ORDEAL_SYSTEMS_RELEASE_H

#include "systems/system.h"

#define RELEASE_KEY "previous"
#define RELEASE_CLASS_UPGRADE "upgrade"
#define RELEASE_CLASS_ROLLBACK "rollback"

enum release { RELEASE_CANDIDATE, RELEASE_PREVIOUS };

struct system_release_ops {
    /* Makes the release the one that the node's next start runs. */
    int (*choose)(const struct system_node *n, enum release r,
                  struct error *err);
    /* Returns whether the node's processes use the program of that release, or
     * -1. */
    int (*runs)(const struct system_node *n, enum release r, struct error *err);
};

enum release_rollback {
    ROLLBACK_NEVER,
    ROLLBACK_MIXED, /* until the last node is upgraded */
    ROLLBACK_ALWAYS,
};

struct release_promises {
    bool rolling; /* the releases can run side by side */
    enum release_rollback rollback;
};

/* Returns what all roles with a previous release promise. */
struct release_promises release_promises(const struct system *s);

/* Returns whether "previous" decides about the fault class, not "tolerates". */
bool release_declares(const struct system *s, const char *class);

/* Returns the nodes that have a previous release. */
node_set release_nodes(const struct system *s, unsigned node_count);

/* The node's daemons must be down. The choice survives a power cut. */
int release_choose(const struct system_node *n, enum release r,
                   struct error *err);
int release_get_chosen(const struct system_node *n, enum release *ret,
                       struct error *err);

/* Fails unless the node's processes run the release. */
int release_verify(const struct system_node *n, enum release r,
                   struct error *err);

/* Returns whether the shell command succeeds on the node, or -1. */
int release_test(const struct system_node *n, const char *script,
                 const char *argument, struct error *err);

#endif
