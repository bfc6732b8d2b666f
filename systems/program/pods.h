/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A pod gets requests only while it is ready, which its kubelet shows by an
 * open port (systems/kubelet/README.md). A node without a kubelet is always
 * ready.
 *
 * Threads: any; one for each client.
 */
#ifndef ORDEAL_SYSTEMS_PROGRAM_PODS_H
#define ORDEAL_SYSTEMS_PROGRAM_PODS_H

#include "systems/system.h"

/* 'service' is one of those of 'part'. */
[[nodiscard]] bool pods_is_kubelet(const struct system *part,
                                   const struct service *service);

/* Returns the nodes that have a kubelet. */
[[nodiscard]] node_set pods_find(const struct system *s,
                                 const struct cluster *c);

/* Takes the client. In the one that it returns, an attempt at a pod that is not
 * ready fails with "not_ready". A pod that does not answer stays as it was. */
[[nodiscard]] struct client *pods_wrap_client(struct client *inner,
                                              const struct system *s,
                                              const struct cluster *c);

#endif
