/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The receive ring of a packet socket. Most kernels cap a socket's buffer at
 * 208 KiB (net.core.rmem_max), which one burst of TCP overruns. A ring has no
 * such cap, but it is allocated in full, so only a capped socket gets one.
 *
 *   in the namespace: ring_create    in the switch: ring_map -> ring_unmap
 *
 * Threads: one. A socket's ring is mapped only once.
 */
#ifndef ORDEAL_FABRIC_RING_H
#define ORDEAL_FABRIC_RING_H

#include <stdint.h>
#include <sys/socket.h>

/* As much as TCP has in flight on one connection (net.ipv4.tcp_wmem). */
#define FABRIC_SOCKET_BYTES (4 << 20)
#define RING_MTU_MAX 1900

/* Asks for buffers of that size. Returns whether the kernel has granted it. */
bool fabric_enlarge_socket(int fd);

struct ring {
    uint8_t *slots; /* NULL: the socket has no ring */
    unsigned next;
};

/* Returns 0 or an errno. */
int ring_create(int fd);

/* Any descriptor is fine, also -1. */
struct ring ring_map(int fd);
void ring_unmap(struct ring *r);

/* Like recvmmsg(2) without waiting. Each message has one vector. */
unsigned ring_receive(struct ring *r, struct mmsghdr *messages, unsigned max);

#endif
