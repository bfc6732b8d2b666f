/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A dialer for nodes whose ports are ports of 127.0.0.1 on this host.
 *
 *   forwards_init -> forwards_add ... -> &forwards.dialer
 *
 * Threads: dial from any, once the last forward is added.
 */
#ifndef ORDEAL_PROVIDER_FORWARDS_H
#define ORDEAL_PROVIDER_FORWARDS_H

#include <jansson.h>

#include "base/dial.h"
#include "base/limits.h"

/* SSH, and the ports of a system: clients, peers, metrics. */
#define NODE_FORWARD_COUNT_MAX 32

struct forward {
    uint16_t port;      /* of the node */
    uint16_t host_port; /* of 127.0.0.1 */
};

struct client_hosts; /* nodes/client-hosts.h */

struct forwards {
    struct dialer dialer;
    bool trusted;                 /* nothing accepts before the node does */
    struct client_hosts *clients; /* borrowed; NULL: dials from the driver */
    struct forward forwards[NODE_COUNT_MAX][NODE_FORWARD_COUNT_MAX];
    unsigned counts[NODE_COUNT_MAX];
};

void forwards_init(struct forwards *f, bool trusted);
void forwards_add(struct forwards *f, unsigned node, uint16_t port,
                  uint16_t host_port);

/* For other processes.  From JSON: after forwards_init(); false: damaged. */
json_t *forwards_to_json(const struct forwards *f);
bool forwards_from_json(struct forwards *f, const json_t *json);

#endif
