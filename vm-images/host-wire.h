/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The protocol between the provider ssh and 'ordeal-host link'.  The link
 * prints HOST_HELLO, and then serves a multiplexer (remote/mux.h)
 * whose ports are the TCP ports of the node.  A stream to HOST_EXEC_PORT runs
 * one program: a request, its end of file, and a reply.  Both sides are of one
 * build, and all supported architectures are little-endian.
 */
#ifndef ORDEAL_VM_IMAGES_HOST_WIRE_H
#define ORDEAL_VM_IMAGES_HOST_WIRE_H

#include <stdint.h>

#define HOST_DIRECTORY "ordeal-node" /* all that is written on a host */
#define HOST_HELLO "ordeal-host link 1\n"
#define HOST_EXEC_PORT 0
#define HOST_MESSAGE_BYTES_MAX (1u << 30)

/* The arguments follow, each ended by NUL, and then the standard input. */
struct host_request {
    uint32_t argv_len, input_len, output_max, timeout_ms;
};

/* Standard output and standard error follow. */
struct host_reply {
    int32_t status, signo;
    uint32_t out_len, err_len;
    uint32_t failed; /* the program has no result; standard error says why */
};

#endif
