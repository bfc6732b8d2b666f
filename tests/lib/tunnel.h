/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A dialer whose connections are no TCP sockets: one end of a socket pair, and
 * a thread that passes bytes on to a port of 127.0.0.1, as a provider does that
 * reaches its nodes through the API of a cluster manager.
 *
 * The threads end with their connections.
 */
#ifndef ORDEAL_TESTS_TUNNEL_H
#define ORDEAL_TESTS_TUNNEL_H

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/dial.h"

struct tunnel {
    struct dialer dialer;
    uint16_t port;
    unsigned dials;
};

struct tunnel_ends {
    int fds[2];
};

static inline void *
tunnel_main(void *arg)
{
    struct tunnel_ends *ends = arg;
    bool open[2] = {true, true};

    while (open[0] || open[1]) {
        struct pollfd p[2] = {
            {.fd = open[0] ? ends->fds[0] : -1, .events = POLLIN},
            {.fd = open[1] ? ends->fds[1] : -1, .events = POLLIN}};

        if (poll(p, 2, -1) < 0)
            break;
        for (int i = 0; i < 2; i++) {
            char bytes[4096];
            ssize_t n = p[i].revents == 0
                            ? -2
                            : read(ends->fds[i], bytes, sizeof(bytes));

            if (n == -2)
                continue;
            if (n <= 0 ||
                send(ends->fds[!i], bytes, (size_t)n, MSG_NOSIGNAL) != n) {
                open[i] = false;
                shutdown(ends->fds[!i], SHUT_WR);
            }
        }
    }
    close(ends->fds[0]);
    close(ends->fds[1]);
    free(ends);
    return NULL;
}

static inline int
tunnel_dial(struct dialer *d, unsigned node, uint16_t port, int from,
            int64_t timeout_ns, struct dial_answer *ret, struct error *err)
{
    struct tunnel *t = (struct tunnel *)d;
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons(t->port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct tunnel_ends *ends;
    struct dial_answer there;
    pthread_t thread;
    int pair[2];

    t->dials++;
    if (dial_connect(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), &to,
                     timeout_ns, &there, err) < 0)
        return -1;
    if (there.outcome != DIAL_CONNECTED) {
        *ret = there;
        return 0;
    }
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
        abort();
    ends = malloc(sizeof(*ends));
    ends->fds[0] = pair[1];
    ends->fds[1] = there.fd;
    if (pthread_create(&thread, NULL, tunnel_main, ends) != 0)
        abort();
    pthread_detach(thread);
    *ret = (struct dial_answer){.outcome = DIAL_CONNECTED, .fd = pair[0]};
    return 0;
}

#define TUNNEL_TO(to_port)                                                     \
    (struct tunnel)                                                            \
    {                                                                          \
        .dialer.dial = tunnel_dial, .port = (to_port)                          \
    }

#endif
