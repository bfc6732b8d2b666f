/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The hosts from which clients dial: namespace ports of this machine
 * (devices/fabric/namespace-port.h), one each, behind the nodes in the
 * switch's ports.  A connection made from there says the truth about the
 * network between: refused when no process listens, and silent when the link is
 * cut.
 *
 *   client_hosts_new -> client_hosts_ports -> switch ... -> client_hosts_free
 *
 * Threads: client_hosts_dial from any, all else from one.
 */
#ifndef ORDEAL_PROVIDER_CLIENT_HOSTS_H
#define ORDEAL_PROVIDER_CLIENT_HOSTS_H

#include "devices/fabric/switch.h"
#include "nodes/provider.h"

struct client_hosts;

/* ERROR_ENVIRONMENT names the step that this machine does not allow. */
struct client_hosts *client_hosts_new(const char *program, unsigned count,
                                      unsigned node_count, struct error *err);

/* Their number and addresses, for whom clients ask. They borrow the cluster
 * from now on, for the addresses of its nodes. */
void client_hosts_describe(struct client_hosts *h, struct cluster *ret);

/* Maps each node's current address to its MAC. 'h' may be NULL. */
int client_hosts_update_neighbours(struct client_hosts *h, struct error *err);

/* One switch port each, into ret[0] and on. */
void client_hosts_ports(const struct client_hosts *h,
                        struct switch_port_config *ret);

/* As dial() does from that host to a node with a guest's address. */
int client_hosts_dial(struct client_hosts *h, unsigned host, unsigned node,
                      uint16_t port, int64_t timeout_ns,
                      struct dial_answer *ret, struct error *err);

/* The same for programs: in that host's network. */
void client_hosts_way(const struct client_hosts *h, unsigned host,
                      unsigned node, uint16_t port, struct dial_way *ret);

/* The helper process of a host. */
pid_t client_hosts_pid(const struct client_hosts *h, unsigned host);

/* After the switch.  NULL is fine. */
void client_hosts_free(struct client_hosts *h);

#endif
