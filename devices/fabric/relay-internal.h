/* SPDX-License-Identifier: Apache-2.0 */
/* What relay.c (ports and threads) and relay-stream.c (bytes and rules) share.
 */
#ifndef ORDEAL_FABRIC_RELAY_INTERNAL_H
#define ORDEAL_FABRIC_RELAY_INTERNAL_H

#include <pthread.h>

#include "base/limits.h"
#include "devices/fabric/relay.h"

/* How soon a waiting thread sees a change of the rules, or the relay's end. */
#define RELAY_POLL_MS 50

enum relay_direction { RELAY_TO_NODE, RELAY_TO_CLIENT, RELAY_DIRECTIONS };

struct relay {
    struct dialer *dialer;
    atomic_bool stopping;
    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t idle;
    unsigned thread_count;
    struct relay_port *ports;
    unsigned last_rule_id;
    struct link links[NODE_COUNT_MAX][RELAY_DIRECTIONS];
};

/* One connection. Its owner closes the sockets; -1: there is none yet. */
struct relay_stream {
    struct relay *relay;
    unsigned node;
    uint16_t port;
    bool ruled;            /* it is a client's, and not the driver's */
    unsigned last_rule_id; /* when it was opened */
    int client_fd, node_fd;
};

/* Passes the handshake through the rules. Returns false at the deadline, and
 * if the client leaves while it has to wait. */
bool relay_stream_open(struct relay_stream *s, int64_t deadline_ns);

/* Moves bytes until the connection ends. Returns false if it must be reset. */
bool relay_stream_copy(const struct relay_stream *s);

#endif
