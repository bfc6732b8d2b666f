/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What passes between a namespace port and its helper over their socket
 * (SOCK_SEQPACKET), in the byte order and layout of this build: both are made
 * together, and the version says whether they were.
 *
 *   -> setup            <- reply with the packet socket, or, of a program that
 *                          joined a namespace, with any socket
 *   -> socket request   <- reply with that socket     (again and again)
 */
#ifndef ORDEAL_FABRIC_NAMESPACE_WIRE_H
#define ORDEAL_FABRIC_NAMESPACE_WIRE_H

#include "devices/fabric/namespace-port.h"

#define NAMESPACE_WIRE_VERSION UINT32_C(0x4f4e5033) /* ONP3 */
#define NAMESPACE_WIRE_FD 3  /* of the helper: its end of the socket */
#define NAMESPACE_EXTRA_FD 4 /* of the helper: the caller's, if any */
#define NAMESPACE_WIRE_STEP_MAX 100

struct namespace_wire_setup {
    uint32_t version;
    int32_t join; /* pid of a process whose namespaces to join; 0: new ones */
    uint32_t prefix_bits, mtu, address_count, neighbour_count;
    uint32_t has_extra; /* NAMESPACE_EXTRA_FD is open */
    char interface[NAMESPACE_INTERFACE_SIZE];
    uint8_t mac[FRAME_MAC_BYTES];
    struct in_addr addresses[NAMESPACE_ADDRESS_COUNT_MAX];
    struct namespace_neighbour neighbours[NAMESPACE_NEIGHBOUR_COUNT_MAX];
};

struct namespace_wire_request {
    int32_t type; /* of socket(2) */
};

/* With a descriptor when code is 0. */
struct namespace_wire_reply {
    int32_t code; /* errno, or 0 */
    char step[NAMESPACE_WIRE_STEP_MAX];
};

#endif
