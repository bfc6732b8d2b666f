/* SPDX-License-Identifier: Apache-2.0 */
/*
 * TCP forwarding over an open SSH remote (RFC 4254, section 7.2), for one
 * connection at a time.
 *
 *   remote_open -> (ssh_forward_open -> ssh_forward_copy)* -> remote_close
 */
#ifndef ORDEAL_REMOTE_SSH_FORWARD_H
#define ORDEAL_REMOTE_SSH_FORWARD_H

#include "remote/remote.h"

enum ssh_forward_result {
    SSH_FORWARD_OPEN,
    SSH_FORWARD_REFUSED,    /* the node could not connect to the port */
    SSH_FORWARD_PROHIBITED, /* its SSH server does not forward */
    SSH_FORWARD_PENDING,    /* no answer yet: repeat the call, or close */
    SSH_FORWARD_BROKEN,     /* the caller must close the remote */
};

/* Asks the node to connect to the address. It never reconnects the remote. */
enum ssh_forward_result ssh_forward_open(struct remote *r, const char *address,
                                         uint16_t port, int64_t deadline_ns);

/* Copies between the socket, which it takes, and the connection until they end.
 * Returns whether the remote can forward another one. */
bool ssh_forward_copy(struct remote *r, int fd);

#endif
