/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The driver's links to the relays of a cluster (agent/relay.h). They
 * need only dial() and a remote, so every provider has them.
 *
 *   open -> (start_relay, before each start of a daemon)* -> close
 *
 * Threads: one opens and closes. Each link has its own.
 */
#ifndef ORDEAL_SYSTEMS_DOWNSTREAM_LINKS_H
#define ORDEAL_SYSTEMS_DOWNSTREAM_LINKS_H

#include "systems/system.h"

/* Lists the system's ports, and that of its relays. Returns their number. */
unsigned downstream_dialed_ports(const struct system *s,
                                 uint16_t ret[static NODE_PORT_COUNT_MAX + 1]);

/* Sets c->downstream and c->downstream_links, if the system declares the
 * service. Borrows all; 'program' is ordeal-harm on this host. */
int downstream_open(struct cluster *c, const struct system *s,
                    const char *program, struct error *err);
void downstream_close(struct cluster *c); /* also after a failure */

/* Starts the node's relay unless it runs, and waits for its link. It does
 * nothing if this process does not play the service. */
int downstream_start_relay(const struct system_node *n, struct error *err);

#endif
