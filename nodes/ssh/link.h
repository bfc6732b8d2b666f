/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A link is one SSH session to a host, which carries all programs and all TCP
 * connections of its node (vm-images/host-wire.h).  It needs no port forwarding
 * in sshd and no open port on the host.  While it is connected, it renews the
 * node's lease.
 *
 * Threads: any.  Each link has one of its own that moves the bytes.
 */
#ifndef ORDEAL_PROVIDER_SSH_LINK_H
#define ORDEAL_PROVIDER_SSH_LINK_H

#include "nodes/ssh/host.h"
#include "remote/mux.h"

struct ssh_link;

/* The dialer of the provider's clusters; its remotes find their links here. */
struct ssh_dialer {
    struct dialer dialer;
    struct ssh_hosts hosts;
    struct ssh_link *links[NODE_COUNT_MAX];
};

extern const struct remote_ops remote_link_ops;

/* Does not connect yet.  Borrows 'hosts'. */
struct ssh_link *ssh_link_new(const struct ssh_hosts *hosts, unsigned node,
                              struct error *err);
void ssh_link_free(struct ssh_link *l);

/* Logs in, unless the link is up.  'given_up' may be NULL. */
int ssh_link_connect(struct ssh_link *l, int64_t deadline_ns,
                     bool (*given_up)(void), struct error *err);
bool ssh_link_is_up(const struct ssh_link *l);

/* Ends the session and all of its streams. */
void ssh_link_disconnect(struct ssh_link *l);

/* Returns a socket that delivers an enum mux_answer and then is the connection
 * to the node's port.  It delivers nothing if the link is down. */
int ssh_link_open(struct ssh_link *l, uint16_t port, struct error *err);

/* Returns a port of 127.0.0.1 that leads to the node's, or 0. */
uint16_t ssh_link_forward(struct ssh_link *l, uint16_t port);

/* Returns whether 'events' came before the deadline or 'given_up' (or NULL). */
bool ssh_link_wait(int fd, short events, int64_t deadline_ns,
                   bool (*given_up)(void));

#endif
