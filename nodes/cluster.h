/* SPDX-License-Identifier: Apache-2.0 */
/*
 * RUNTIME_DIR/cluster.json: how other processes (ssh, exec, logs, status,
 * recover) reach the nodes of a cluster.  Written before the first node
 * exists, replaced whole, mode 0600.
 */
#ifndef ORDEAL_PROVIDER_CLUSTER_H
#define ORDEAL_PROVIDER_CLUSTER_H

#include "nodes/provider.h"

struct cluster_file {
    struct cluster cluster; /* without a dialer: see provider_attach() */
    char provider[16];
    json_t *saved; /* an object, the provider's own */
};

/* 'saved' is what the provider's attach() gets; takes the reference. */
int cluster_save(const struct cluster *c, const char *provider, json_t *saved,
                 struct error *err);

/* 'path' is the runtime directory or the file.  cluster_file_release() frees.
 */
int cluster_load(const char *path, struct cluster_file *ret, struct error *err);
void cluster_file_release(struct cluster_file *f);

/* Frees the strings of the endpoints, and zeroes all.  Zeroed is fine. */
void cluster_release(struct cluster *c);

/*
 * What this process needs again and again while it works on the cluster, such
 * as programs that it asks: made by the first call, and ended by
 * provider_destroy() or provider_close().  NULL: this cluster has no provider,
 * which would end it.  Threads: any.
 */
void *cluster_keep(const struct cluster *c, void *(*make)(void),
                   void (*end)(void *));

/* For provider.c: as soon as there is a provider, and before its nodes end. */
void cluster_may_keep(struct cluster *c);
void cluster_end_kept(struct cluster *c);

/* A node by name, NULL when there is none. */
const struct node *cluster_node(const struct cluster *c, const char *name);

#endif
