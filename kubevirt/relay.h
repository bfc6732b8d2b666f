/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Ports of 127.0.0.1 that lead through a dialer to ports of nodes. Client
 * programs need them where a node has no address that the driver can reach.
 * A connection that cannot be dialled is accepted and then closed.
 *
 * Threads: any. Each port and each connection has its own.
 */
#ifndef ORDEAL_KUBEVIRT_RELAY_H
#define ORDEAL_KUBEVIRT_RELAY_H

#include "base/dial.h"

struct relay;

/* Borrows the dialer until relay_free(). */
struct relay *relay_new(struct dialer *d);

/* Returns the local port for the node's port, always the same; 0 on failure. */
uint16_t relay_port(struct relay *r, unsigned node, uint16_t port);

/* Closes all connections, and waits for dials that are under way. */
void relay_free(struct relay *r);

#endif
