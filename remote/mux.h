/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A multiplexer carries many socket streams over one byte stream, such as the
 * standard input and output of ssh.  The client opens streams to numbered
 * ports, and the server connects each to a socket of its own.  Every stream has
 * its own window, so one that is not read stalls no other.
 *
 *   mux_init -> (mux_open | mux_ping | mux_step)* -> mux_release
 *
 * Threads: one.  The process must ignore SIGPIPE.
 */
#ifndef ORDEAL_REMOTE_MUX_H
#define ORDEAL_REMOTE_MUX_H

#include <poll.h>
#include <stdint.h>

#include "base/buf.h"

/* The first byte that an announced stream delivers. */
enum mux_answer { MUX_CONNECTED = 1, MUX_REFUSED, MUX_FAILED };

struct mux_server {
    /* Returns a non-blocking socket that is connected or connecting, or -1 and
     * errno. */
    int (*connect)(void *ctx, uint16_t port);
    void (*ping)(void *ctx);
    void *ctx;
};

struct mux {
    int in_fd, out_fd;               /* borrowed; -1: there is no peer */
    const struct mux_server *server; /* NULL: this is the client */
    struct buf in, out;
    struct mux_stream *streams;
    size_t count, capacity, turn;
    uint32_t last_id;
};

/* Makes both descriptors non-blocking. */
void mux_init(struct mux *m, int in_fd, int out_fd,
              const struct mux_server *server);

/* Closes all streams, and leaves a multiplexer without a peer. */
void mux_release(struct mux *m);

/* Takes the socket.  It is closed if the server cannot connect it, or if there
 * is no peer.  With 'announce' it first delivers an enum mux_answer. */
void mux_open(struct mux *m, int fd, uint16_t port, bool announce);

void mux_ping(struct mux *m);

/* Polls once, also the caller's descriptors, and moves what is ready.  Returns
 * false when the peer has closed the connection or broken the protocol. */
bool mux_step(struct mux *m, struct pollfd *others, size_t other_count,
              int timeout_ms);

#endif
