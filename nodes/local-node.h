/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A local node: processes of this host in namespaces of their own (users,
 * network, files, processes, names).
 *
 *   this process                        the node
 *   switch port <-- packet socket ----- "cluster" 10.77.0.11
 *   local_node_socket() <-- sockets --- ordeal-node, its first process: svc
 *   remote (remote/local.c) --> programs
 *
 *   local_node_start -> ... -> local_node_kill
 *
 * Its /data is DIR/data, which outlives it, itself or served by datafs.h; /run,
 * /tmp and /root are new at each start; the rest is this host's, read-only.
 * /run/ordeal/kept is DIR/kept, which also outlives it and which no fault hits.
 * What its first process prints is added to DIR/console.log, as a machine's
 * console would be.
 *
 * No privilege is needed where users may make namespaces.  When this process
 * ends, however that happens, so does the node with every process in it.
 *
 * Threads: local_node_socket() any, the rest one per node.
 */
#ifndef ORDEAL_PROVIDER_LOCAL_NODE_H
#define ORDEAL_PROVIDER_LOCAL_NODE_H

#include "devices/fabric/namespace-port.h"

#define LOCAL_NODE_CONSOLE "console.log" /* in its directory */
#define LOCAL_NODE_CONSOLE_BYTES_MAX (16 << 20)

struct node; /* provider.h */

struct local_node_config {
    const char *name;         /* its host name */
    const char *dir;          /* exists, and is this node's alone */
    const char *shared_dir;   /* exists; the node sees it as NODE_SHARED_DIR */
    const struct node *nodes; /* all of its cluster */
    unsigned index, node_count, client_host_count;
    int data_socket; /* to datafs.h; 0: /data is DIR/data itself */
    bool clock; /* its daemons get a wall clock of their own (wallclock.h) */
};

/*
 * The port is the node's end of the cluster network, and a way to sockets in
 * the node.  ERROR_ENVIRONMENT says what this host lacks, and how to mend it.
 */
struct namespace_port *local_node_start(const struct local_node_config *c,
                                        struct error *err);

/* SIGKILL of the first process, and with it of all.  NULL is fine. */
void local_node_kill(struct namespace_port *node);

/* Returns the directory of Ordeal's installed libraries. The caller frees. */
char *local_node_libraries(void);

#endif
