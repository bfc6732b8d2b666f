/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gets the system onto the nodes and waits until it serves.
 *
 * Threads: each function uses one thread per node inside and returns when all
 * have ended.  remotes[i] is the caller's way to node i.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_DEPLOY_H
#define ORDEAL_HARNESS_DEPLOYMENT_DEPLOY_H

#include "systems/system.h"

/* Installs the system on every node and starts it in the order of its roles,
 * also after an earlier installation was stopped and /data emptied.  'given_up'
 * (NULL: never) is asked meanwhile: true ends it with an error. */
int deploy_start(const struct cluster *cluster, const struct system *system,
                 const struct system_options *options, struct remote *remotes,
                 bool (*given_up)(void), struct error *err);

/* The same without the start. */
int deploy_install(const struct cluster *cluster, const struct system *system,
                   const struct system_options *options, struct remote *remotes,
                   bool (*given_up)(void), struct error *err);

/* Calls system_resume_setup() on every node, and repeats an "init" that has not
 * succeeded. */
int deploy_resume_setup(const struct cluster *cluster,
                        const struct system *system, struct remote *remotes,
                        bool (*given_up)(void), struct error *err);

/* Starts a system that is installed, as after a power cut. */
int deploy_restart(const struct cluster *cluster, const struct system *system,
                   struct remote *remotes, bool (*given_up)(void),
                   struct error *err);

/* Makes durable what all nodes have written. */
int deploy_flush(const struct cluster *cluster, const struct system *system,
                 struct remote *remotes, bool (*given_up)(void),
                 struct error *err);

/* A new instance of what deploy_start() installed, for any process that knows
 * the cluster.  NULL and err: it is not known. */
struct system *deploy_system(const struct cluster *cluster, struct error *err);

/*
 * Waits until the system says that all nodes serve.  'given_up' (NULL: never)
 * is asked between looks: true ends the wait with an error.  So does a daemon
 * that exited, with the last line of its log, where 'remotes' (NULL: none)
 * reach it.
 */
int deploy_wait_ready(const struct cluster *cluster,
                      const struct system *system, struct remote *remotes,
                      struct clock *clock, int64_t timeout_ns,
                      bool (*given_up)(void), struct error *err);
/* The same after the last heal, without a wait for a daemon that has exited. */
int deploy_wait_recovered(const struct cluster *cluster,
                          const struct system *system, struct remote *remotes,
                          struct clock *clock, int64_t timeout_ns,
                          bool (*given_up)(void), struct error *err);
/* Starts the daemons again that exited during their start, and waits as above.
 * A starved host may explain one such exit, but not two in a row. */
void deploy_retry_starts(const struct cluster *cluster,
                         const struct system *system, struct remote *remotes,
                         int64_t timeout_ns, bool (*given_up)(void));

/* system->collect on these nodes into DIR/NODE/; failures become notes. */
void deploy_collect(const struct cluster *cluster, const struct system *system,
                    struct remote *remotes, node_set nodes, const char *dir);

/* Asks all nodes, and returns system_primaries(). */
node_set deploy_primaries(const struct cluster *cluster,
                          const struct system *system, int64_t timeout_ns);

/* Returns how long the first start may take, or that of each role. */
int64_t deploy_start_limit_ns(const struct system *system);

#endif
