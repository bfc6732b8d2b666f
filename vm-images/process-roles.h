/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What each process of a service is there for. Names and runtimes play no part:
 * a role follows from the sockets, the parent and the age of a process.
 *
 *   sh                     long-lived
 *    +- gunicorn           server
 *    |   +- gunicorn       worker
 *    |       +- grep       command
 *    +- postgres           server
 *        +- postgres       part
 *
 * Threads: none.
 */
#ifndef ORDEAL_VM_IMAGES_PROCESS_ROLES_H
#define ORDEAL_VM_IMAGES_PROCESS_ROLES_H

#include "vm-images/process-sockets.h"
#include "vm-images/process-tree.h"

enum process_role : uint8_t {
    PROCESS_COMMAND,
    /* A fork that does one task for a server, such as a session or a snapshot.
     * Its status is its result. */
    PROCESS_PART,
    PROCESS_LONG_LIVED,
    /* It listens or has clients, below a server. */
    PROCESS_WORKER,
    /* It listens on TCP while none of its ancestors has a TCP socket. In a tree
     * without one, it is enough to keep a connection. */
    PROCESS_SERVER,
};

struct member {
    struct tree_process process;
    int pidfd;
    pid_t first_parent;

    /* family_assign_roles() sets these. */
    enum process_role role;
    int64_t age_ns, role_age_ns; /* now, and when it became a server */
    int64_t sampled_ns;
    int64_t connected_ns; /* since when it has had a connection, or 0 */
    struct process_sockets sockets; /* of the last sample */
    struct ports ports;             /* of all samples */
    bool has_clients;               /* in any sample */
    bool pooled;                    /* another server had one of its ports */

    /* The watch sets these. */
    unsigned absences; /* updates since it was last seen */
    bool ended;
    bool noticed; /* an update has found it ended */
    bool settled; /* its end was reported, or needs no report */
    int wait_status;
};

struct family {
    struct member *members;
    size_t count;
    pid_t main; /* it counts as the parent of orphans */
    struct ports served;
    int64_t assigned_ns;
};

/* Samples the sockets of the members whose role may still change. Call it
 * several times a second. */
void family_assign_roles(struct family *f);

#endif
