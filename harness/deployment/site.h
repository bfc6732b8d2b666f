/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A site: the private runtime directory, the provider's cluster in it and a
 * remote to every node.  A run works on one, and so does 'ordeal up'.
 *
 *   site_open -> (use provider.cluster and remotes) -> site_close
 *
 * Threads: the owner's.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_SITE_H
#define ORDEAL_HARNESS_DEPLOYMENT_SITE_H

#include "systems/system.h"

struct site_options {
    const struct provider_ops *provider;
    const struct system *system; /* for its ports and packages */
    const json_t *params;        /* provider_open()'s, NULL: none */
    const char *run_id;
    const char *name; /* of a cluster for commands (clusters.h); NULL: none */
    unsigned node_count;
    unsigned client_count;  /* that are to have hosts, shared or not */
    bool clocks;            /* see struct cluster_spec */
    bool (*given_up)(void); /* see struct cluster_spec */
};

struct site {
    struct clock *clock;
    struct provider provider;
    char runtime_dir[64]; /* "" until made */
    bool provider_opened, cluster_made;
    struct remote remotes[NODE_COUNT_MAX]; /* open, once cluster_made */
};

/* After a failure site_close() still has to be called. */
int site_open(struct site *s, const struct site_options *options,
              struct clock *clock, struct error *err);

/* Ends machines, removes the directory; what fails is logged as a warning. */
void site_close(struct site *s);

/* $ORDEAL_PROVIDER: makes the nodes where no option names a provider; NULL: not
 * set. */
const char *site_provider_wanted(void);

#endif
