/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A port forward carries one TCP connection, and costs a TLS handshake and
 * requests to the API server. Clients that connect for each operation would
 * need thousands. A carrier is a port forward with an SSH session, which
 * forwards one connection after the other inside the guest.
 *
 * No dial waits for a login. If a node has no idle carrier, or that one fails,
 * the connection gets a port forward of its own, and a further carrier logs in
 * meanwhile. A guest that prohibits TCP forwarding gets no more carriers.
 *
 * Threads: any. Each login and each connection has its own.
 */
#ifndef ORDEAL_KUBEVIRT_CARRIERS_H
#define ORDEAL_KUBEVIRT_CARRIERS_H

#include "remote/remote.h"

#define CARRIERS_PER_NODE_MAX 8 /* each is a process in a small guest */

struct carriers;

struct carriers *carriers_new(void);
/* Ends all connections. No other call may be under way. */
void carriers_free(struct carriers *all);

/* Returns false if no carrier got an answer. No data reach the port then. */
bool carriers_dial(struct carriers *all, unsigned node, uint16_t port,
                   int64_t timeout_ns, struct dial_answer *ret);

/* Starts a login, unless the node has enough carriers or one is logging in.
 * Borrows the endpoint's strings and dialer until carriers_free(). */
void carriers_add(struct carriers *all, const struct endpoint *ssh);

/* Retires a node's carriers when its pod or its boot ends, for their sessions
 * may only fall silent. */
void carriers_retire(struct carriers *all, unsigned node);

#endif
