/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ordeal-host runs one node on a machine that belongs to the user
 * (docs/MACHINES.md).  The node is a set of mount, network, pid, IPC and
 * UTS namespaces, so its rules, mounts and processes end with its first
 * process.
 *
 *   start NAME LEASE_S   starts the node and prints the pid of that process
 *   stop                 undoes the faults and ends the node, if it runs
 *   link ADDRESS         serves the driver (host-wire.h)
 *   enter COMMAND        runs a shell command in the node; "" is interactive
 *
 * Each works in the directory of the program, which holds:
 *
 *   owner                the token of the run, and a line for people
 *   svc, console, hosts  the node's svc, console and /etc/hosts
 *   disk.img or data/    its /data
 *   clock                present if the node may set the host's clock
 *   lock                 locked by the first process
 *
 * Threads: none.
 */
#ifndef ORDEAL_VM_IMAGES_HOST_H
#define ORDEAL_VM_IMAGES_HOST_H

#include <sched.h>
#include <signal.h>
#include <sys/types.h>

#define HOST_NAMESPACES                                                        \
    (CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWPID | CLONE_NEWIPC | CLONE_NEWUTS)
#define HOST_SIGNAL_RENEW                                                      \
    SIGUSR1 /* to the first process: a whole new lease                         \
             */

/* Exits with a message about 'what' and errno if 'result' is negative. */
int host_need(int result, const char *what);

/* Returns a pidfd of the node's first process, or -1 if it does not run. */
int host_find_node(void);

/* Sets the environment and the capabilities of the node's programs. */
void host_confine(void);

/* Moves this process into the node; its children get the node's pids.  Returns
 * -1 and errno on failure. */
int host_enter(void);

/* Replaces the root of a new mount namespace with the node's. */
void host_make_root(void);

int host_start(const char *name, unsigned lease_s);
int host_stop(void);
int host_link(const char *address);

#endif
