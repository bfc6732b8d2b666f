/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The relay stands between clients and nodes whose network is not our switch:
 *
 *   program --> port of 127.0.0.1 --> rules --> dial(DIAL_FROM_DRIVER) --> node
 *   relay_dial() -------------------/
 *
 * A node's port keeps its local port for the life of the relay, wherever the
 * node moves. While the node's port does not answer, the local one refuses
 * connections, and one probe looks for its return. Only the connection that
 * finds it down is accepted and then reset.
 *
 * All clients share one host, so each node has two links: from the clients and
 * to them. Their rules are the switch's (link.h), and a frame is a
 * handshake or the bytes of one read. A frame that a rule takes is tried again
 * later, as TCP would retransmit it. Rules that delay or change frames have no
 * effect here, and no rule hits the driver's own connections.
 *
 * Threads: any. Each local port and each connection has its own.
 */
#ifndef ORDEAL_FABRIC_RELAY_H
#define ORDEAL_FABRIC_RELAY_H

#include "base/dial.h"
#include "devices/fabric/link-set.h"
#include "devices/fabric/link.h"

struct relay;

/* Borrows the dialer until relay_free(). */
struct relay *relay_new(struct dialer *d);

/* Closes all connections, and waits for dials that are under way. */
void relay_free(struct relay *r);

/* Implement struct dialer: its way(), and its dial() for clients. */
bool relay_way(struct relay *r, unsigned node, uint16_t port, int from,
               struct dial_way *ret);
int relay_dial(struct relay *r, unsigned node, uint16_t port,
               int64_t timeout_ns, struct dial_answer *ret, struct error *err);

/* These functions work like those of switch.h. A link's higher station stands
 * for the clients. */
int relay_rule_add(struct relay *r, const struct link_set *links,
                   const struct link_rule *rule, unsigned *ret_id,
                   struct error *err);
void relay_rule_remove(struct relay *r, unsigned id);
bool relay_rule_stats(struct relay *r, unsigned id, unsigned from, unsigned to,
                      struct link_rule_stats *ret);

#endif
