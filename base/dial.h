/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The one way to a TCP port of a node: a connected socket, or why there is
 * none.  Providers implement it; SSH, HTTP, clients in other languages and
 * 'ordeal ssh' use it, and none of them knows an address.
 *
 *   dial(node, port, DIAL_FROM_DRIVER)   past the cluster network and all that
 *                                        faults do to it: how the driver asks
 *   dial(node, port, host)               from that host of clients, through
 *                                        the cluster network
 *
 * A node's address may change while it lives (a pod gets a new one at each
 * restart): it is looked up at each call.
 *
 * Threads: any.
 */
#ifndef ORDEAL_BASE_DIAL_H
#define ORDEAL_BASE_DIAL_H

#include <netinet/in.h>
#include <stdatomic.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/error.h"

#define DIAL_FROM_DRIVER (-1)

enum dial_outcome {
    DIAL_CONNECTED,
    DIAL_REFUSED, /* nothing listens there */
    DIAL_SILENT,  /* no answer before the timeout: cut off, stopped or off */
};

struct dial_answer {
    enum dial_outcome outcome;
    /*
     * The node's own kernel gave this answer.  False: something on the way
     * accepts before the node does, so that DIAL_CONNECTED proves nothing, and
     * a connection that then ends without a byte may have been refused.
     */
    bool trusted;
    int fd; /* of DIAL_CONNECTED: blocking, close-on-exec, the caller's */
};

/* For programs that connect by themselves, as clients in other languages do. */
struct dial_way {
    pid_t network; /* of this process it must be started in; 0: this host's */
    char address[64];
    uint16_t port;
};

struct dialer {
    /*
     * Waits at most timeout_ns.  -1 when the harness itself could not try, as
     * without descriptors: that says nothing about the node.  Called by dial().
     */
    int (*dial)(struct dialer *d, unsigned node, uint16_t port, int from,
                int64_t timeout_ns, struct dial_answer *ret, struct error *err);
    /*
     * The port of 127.0.0.1 on this host that leads there, for programs that
     * cannot dial, such as curl; 0: none.  NULL: never one.
     */
    uint16_t (*host_port)(struct dialer *d, unsigned node, uint16_t port);
    /* Where a program meets the port as dial() does; false: nowhere now.  NULL:
     * never. */
    bool (*way)(struct dialer *d, unsigned node, uint16_t port, int from,
                struct dial_way *ret);
    /* How much longer than in its own network a node may take to answer, since
     * others relay each connection. */
    int64_t detour_ns;
    atomic_int failed; /* dial()'s own, and so is: */
    struct error failure;
};

/* As struct dialer says; *ret is untouched on failure. */
int dial(struct dialer *d, unsigned node, uint16_t port, int from,
         int64_t timeout_ns, struct dial_answer *ret, struct error *err);

/* 0: none. */
uint16_t dial_host_port(struct dialer *d, unsigned node, uint16_t port);

/* False: there is none. */
bool dial_find_way(struct dialer *d, unsigned node, uint16_t port, int from,
                   struct dial_way *ret);

/*
 * -1 and the first reason when dial() could not try at any time since: what was
 * not reached then was not reached because of the harness.
 */
int dial_check(struct dialer *d, struct error *err);

/*
 * For implementations: connects a TCP socket, which it takes.  Fills all of
 * *ret but 'trusted', which it leaves false.
 */
int dial_connect(int fd, const struct sockaddr_in *to, int64_t timeout_ns,
                 struct dial_answer *ret, struct error *err);

/* For implementations of way(): returns a non-blocking socket that listens on a
 * free port of 127.0.0.1, or -1. Accepted sockets inherit TCP_NODELAY. */
int dial_listen(uint16_t *ret_port);

#endif
