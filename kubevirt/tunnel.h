/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A port of a machine as a socket, through the API server alone:
 *
 *   program --socketpair--> thread --websocket over TLS--> API server
 *                                     --> virt-api --> the machine's port
 *
 * virt-api connects to the port before it answers, so that a refusal is the
 * machine's own.  Each tunnel has a thread, which answers pings while the
 * program does something else, and ends with the program's socket.
 *
 * Threads: any.
 */
#ifndef ORDEAL_KUBEVIRT_TUNNEL_H
#define ORDEAL_KUBEVIRT_TUNNEL_H

#include "base/dial.h"
#include "kubevirt/client.h"

/* What all tunnels of a client share.  Ended after the last dial. */
struct tunnels;

struct tunnels *tunnels_new(struct kube *k); /* which it borrows */
void tunnels_free(struct tunnels *t);        /* ends those that are open */

/*
 * 'path': ".../virtualmachineinstances/n1/portforward/22/tcp".  As struct
 * dialer says; a server that is away is asked until the time is up, at the
 * pace of backoff.h.
 */
int tunnels_dial(struct tunnels *t, const char *path, int64_t timeout_ns,
                 struct dial_answer *ret, struct error *err);

#endif
