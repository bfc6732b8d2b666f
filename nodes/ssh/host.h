/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One machine of the provider ssh, and the scripts that run on it as root.
 * Each call is one login through OpenSSH's ssh, which reads the user's
 * configuration and accepts only known host keys.
 *
 *   probe -> install -> (reset | resume)* -> remove
 *
 * Only install claims a host.  All later scripts first check that the host's
 * directory still has this cluster's token.
 *
 * Threads: one at a time for each host.
 */
#ifndef ORDEAL_PROVIDER_SSH_HOST_H
#define ORDEAL_PROVIDER_SSH_HOST_H

#include <netinet/in.h>

#include "base/arena.h"
#include "nodes/provider.h"
#include "nodes/ssh/settings.h"

#define SSH_TOKEN_SIZE 17
#define SSH_FAILED 255 /* the exit status of ssh for its own errors */

/* What all hosts of a cluster share. */
struct ssh_hosts {
    struct ssh_settings settings;
    const struct cluster *cluster;
    char token[SSH_TOKEN_SIZE];                       /* random, hexadecimal */
    char addresses[NODE_COUNT_MAX][INET6_ADDRSTRLEN]; /* between the hosts */
    char kernels[NODE_COUNT_MAX][80], libcs[NODE_COUNT_MAX][32];
    bool has_netem[NODE_COUNT_MAX];
    bool (*given_up)(void); /* may be NULL */
};

/* Changes nothing.  Fills the host's entries above, or names
 * what it lacks.  'packages' is as in struct cluster_spec. */
int ssh_host_probe(struct ssh_hosts *h, unsigned node,
                   const char *const *packages, struct error *err);

/* Claims the host and starts its node.  All hosts must have been probed. */
int ssh_host_install(const struct ssh_hosts *h, unsigned node,
                     struct error *err);

/* Starts the node anew with an empty /data. */
int ssh_host_reset(const struct ssh_hosts *h, unsigned node, struct error *err);

/* Starts the node with its data, unless it runs.  ERROR_TRANSIENT: the host
 * does not answer. */
int ssh_host_resume(const struct ssh_hosts *h, unsigned node,
                    struct error *err);

/* Ends the node and removes the directory, if that is this cluster's. */
int ssh_host_remove(const struct ssh_hosts *h, unsigned node,
                    struct error *err);

bool ssh_host_answers(const struct ssh_hosts *h, unsigned node,
                      int64_t timeout_ns);

/* Returns the command line that runs 'ordeal-host VERB ARGUMENT' there. */
const char **ssh_host_command(struct arena *a, const struct ssh_hosts *h,
                              unsigned node, const char *verb,
                              const char *argument, bool terminal);

/* Sets the error from what a failed ssh printed; ERROR_TRANSIENT if it could
 * not connect. */
int ssh_host_explain(int status, const char *text, struct error *err);

#endif
