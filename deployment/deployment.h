/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A deployment is nodes, the system on them, and their logs. Any number of
 * trials (harness/trial/trial.h) can use it, one after the other.
 *
 *   fill spec -> (provision -> install -> ... )* -> close
 *
 * The first provision makes the nodes. Each later one resets them to first
 * data: a clean start with an empty /data.
 *
 * Threads: the owner's.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_DEPLOYMENT_H
#define ORDEAL_HARNESS_DEPLOYMENT_DEPLOYMENT_H

#include "systems/system.h"

/* Everything is borrowed until deployment_close(). */
struct deployment_spec {
    const struct provider_ops *provider;
    const struct system *system;
    const json_t *params; /* provider_open()'s; NULL: none */
    const char *id;       /* [a-z0-9-]: names machines and directories */
    const char *name;     /* for commands (clusters.h); NULL: none */
    unsigned node_count;
    unsigned client_count;   /* that get hosts, shared or not */
    bool clocks;             /* faults may change the nodes' wall clocks */
    bool no_client;          /* the client program will not run */
    bool (*cancelled)(void); /* true ends a wait with an error; may be NULL */
    /* Called once a new runtime directory exists, before its nodes; or NULL. */
    void (*placed)(void *ctx);
    void *placed_ctx;
};

struct deployment {
    struct deployment_spec spec;
    struct provider provider;
    char runtime_dir[64];                  /* "" until it is made */
    struct remote remotes[NODE_COUNT_MAX]; /* open while has_nodes */
    char *harm_path;                       /* of ordeal-harm on this host */
    struct monitor *monitor;               /* NULL: the logs are not followed */
    struct workers *workers; /* of the protocol's clients, or NULL */
    bool provider_opened, has_nodes;
    bool installs_previous; /* the release; the owner sets it */
    /* A fault is not healed: the next provision replaces the nodes. */
    bool dirty;
};

/* Returns whether the next provision is a reset. */
static inline bool
deployment_is_reusable(const struct deployment *d)
{
    return d->has_nodes && !d->dirty;
}

/* Leaves nodes without a system. Nodes that cannot be reset are replaced. */
int deployment_provision(struct deployment *d, struct error *err);

/* Installs and starts the system. 'bug' is a planted bug, or NULL. */
int deployment_install(struct deployment *d, const char *capability,
                       const char *bug, uint64_t seed, struct error *err);
/* The same without the start. */
int deployment_install_only(struct deployment *d, const char *capability,
                            const char *bug, uint64_t seed, struct error *err);

/* Waits until all nodes serve. A daemon that exits ends the wait. */
int deployment_wait_ready(struct deployment *d, int64_t timeout_ns,
                          struct error *err);

/* Returns the node of each shard that is primary in the highest term. */
node_set deployment_primaries(const struct deployment *d);

/* Saves the logs and consoles of the nodes as DIR/NODE/. */
int deployment_collect(struct deployment *d, const char *dir,
                       struct error *err);

/* Ends the nodes and removes the runtime directory, also after a failure.
 * Errors are logged. The spec stays. */
void deployment_close(struct deployment *d);

/* Returns $ORDEAL_PROVIDER, the default of --provider, or NULL. */
const char *deployment_provider_wanted(void);

#endif
