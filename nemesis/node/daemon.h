/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the faults of the daemon's process (kill, stop, pause) share: which
 * process it was before, looks at it, and bringing it back.
 *
 * f->state is a struct daemon_fault.  Threads: as the fault.
 */
#ifndef ORDEAL_NEMESIS_NODE_DAEMON_H
#define ORDEAL_NEMESIS_NODE_DAEMON_H

#include "nemesis/fault/fault.h"
#include "nemesis/fault/target.h"

struct daemon_fault {
    /* By node and service; pid 0: not looked up. */
    struct process_id before[NODE_COUNT_MAX][SYSTEM_SERVICES_MAX];
    service_set acted[NODE_COUNT_MAX]; /* the act was reported done */
    bool started_late[NODE_COUNT_MAX]; /* it ended after its undo */
    int64_t look_ns[NODE_COUNT_MAX][SYSTEM_SERVICES_MAX]; /* the next look */
    bool whole_node; /* it hits all services */
};

/* One service on one node that a fault hits. */
struct daemon {
    struct system_node n;
    unsigned number; /* among the system's services */
    char label[64];  /* "n1" for the main service, else "n1/sentinel" */
};

/* Every node's system can be asked for its process. */
bool daemon_available(const struct fault_world *w);

struct system_node world_node(const struct fault_world *w, unsigned index);

/* Returns the services that the fault hits on the node. */
service_set daemon_services(const struct fault *f, unsigned node);

/* Fills 'ret' with those of the set that run on the node, the main service
 * first, and returns their count. */
unsigned daemon_list(const struct fault_world *w, unsigned node,
                     service_set set,
                     struct daemon ret[static SYSTEM_SERVICES_MAX]);

struct process_id *daemon_before(const struct fault *f, const struct daemon *d);
int daemon_look(const struct daemon *d, struct process_id *ret,
                struct error *err);

struct guest_process; /* guest.h */

/* The same, and in that round trip what /proc says of 'pid'. */
int daemon_look_with_proc(const struct daemon *d, int32_t pid,
                          struct guest_process *ret_process,
                          struct process_id *ret, struct error *err);
bool daemon_is_gone(void *ctx); /* for a poll; 'ctx' is the daemon */

/* fault_look_each() for each service that the fault hits on each target. */
int daemon_look_each(struct fault *f,
                     int (*look)(struct fault *f, const struct daemon *d,
                                 enum proof *ret, struct error *err),
                     enum proof *ret, struct error *err);

/* Fills 'before' of all services of the node, whether or not they run. */
int daemon_remember_node(struct fault *f, unsigned node, struct error *err);

/* Fills 'before' of each target.  Fails where no daemon runs, or a stopped one.
 */
int daemon_remember(struct fault *f, struct error *err);

/* Signals each target's daemon, all at once, and marks 'acted'. */
int daemon_signal(struct fault *f, int signo, struct error *err);

/* Gives the targets the fault's "knobs", if any, for their later starts. */
int daemon_change_knobs(struct fault *f, struct error *err);

/* Confirmed: the process remembered is gone from /proc, and so are all other
 * processes of its service. */
int daemon_prove_down(struct fault *f, enum proof *ret, struct error *err);

/*
 * Waits until each target runs a process (another one, where the act was
 * done) that is not stopped, and the system there answers.  One that was
 * started again and then hangs or ends is restored too: that is no dirt of
 * ours but what the system does, and the evidence says so.  So is one that
 * still recovers when the next fault is due on its node.  Where another fault
 * hides the daemon, only what this one did to it is asked for.
 */
int daemon_prove_up(struct fault *f, enum proof *ret, struct error *err);
/* The first for the effect, the second for the heal. */
int daemon_prove_outage(struct fault *f, enum fault_phase phase,
                        enum proof *ret, struct error *err);

/* Starts each service that does not run, on all nodes at once but in the order
 * of their roles; for undos. */
int daemon_restart(const struct fault_world *w, node_set nodes,
                   struct error *err);
/* The same for heals: where another fault keeps it down, that one starts it. */
int daemon_bring_back(const struct fault *f, node_set nodes, struct error *err);
/* The same from an undo record. */
int daemon_undo_restart(const struct fault_world *w, const json_t *record,
                        node_set nodes, struct error *err);

#endif
