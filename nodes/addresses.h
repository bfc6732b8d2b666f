/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Moves nodes to other addresses of the cluster network. A node keeps its name,
 * its MAC and its port of the switch. The provider must have NODE_MOVES.
 *
 *   addresses_renew or addresses_rotate -> addresses_configure, for each node
 *
 * The first step changes node_address(), the hosts of clients and later boots.
 * The second changes the running kernels, whose neighbours are permanent.
 *
 * Threads: one move at a time, and no power operation during it.
 */
#ifndef ORDEAL_PROVIDER_ADDRESSES_H
#define ORDEAL_PROVIDER_ADDRESSES_H

#include "nodes/provider.h"

/* Gives each of the nodes, a bit each, an address that no node has. */
int addresses_renew(struct provider *p, uint32_t nodes, struct error *err);

/* Gives each of the nodes the address of the next one among them. */
int addresses_rotate(struct provider *p, uint32_t nodes, struct error *err);

/* Gives all nodes their first address, from their next boot on. */
int addresses_restore(struct provider *p, struct error *err);

/* Sets the address and the neighbours of the node that 'r' reaches. */
int addresses_configure(const struct cluster *c, unsigned node,
                        struct remote *r, struct error *err);

#endif
