/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sockets of a descendant process.
 *
 * Threads: none.
 */
#ifndef ORDEAL_VM_IMAGES_PROCESS_SOCKETS_H
#define ORDEAL_VM_IMAGES_PROCESS_SOCKETS_H

#include <stdint.h>
#include <sys/types.h>

#define PORTS_MAX 16

/* A set of TCP ports. It drops those beyond its size. */
struct ports {
    uint16_t items[PORTS_MAX];
    unsigned count;
};

[[nodiscard]] bool ports_have(const struct ports *p, uint16_t port);
[[nodiscard]] bool ports_overlap(const struct ports *a, const struct ports *b);
void ports_add_all(struct ports *p, const struct ports *more);

struct process_sockets {
    bool unreadable;
    bool listens;       /* on any kind of socket */
    struct ports ports; /* on which it listens */
    bool connected;     /* over TCP */
    bool accepted;      /* one of those connections is to a served port */
    /* A listener or an accepted connection is close-on-exec, so it is none that
     * a parent has leaked to a command. */
    bool owned;
};

/* 'served' has the ports on which the service listens. */
[[nodiscard]] struct process_sockets
process_sockets_read(pid_t pid, int pidfd, const struct ports *served);

#endif
