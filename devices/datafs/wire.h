/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the driver and the process that serves a node's data say to each other
 * over their socket (SOCK_SEQPACKET), in the layout of this build.
 *
 *   node   -> the descriptor of its mount, once (SCM_RIGHTS), with a byte that
 *             says whether it forwards sync calls
 *   driver -> request     <- reply
 *
 * The node has the driver's end of the socket until it has sent that.
 */
#ifndef ORDEAL_DATAFS_WIRE_H
#define ORDEAL_DATAFS_WIRE_H

#include "devices/platter/cut.h"

#define DATAFS_WIRE_FD 3 /* of the process */

enum datafs_order { DATAFS_LATENCY, DATAFS_CUT };

struct datafs_request {
    int32_t order;
    int64_t latency_ns; /* of each flush, from here on */
    int32_t policy;     /* of the cut, and the rest of struct cut_spec */
    uint64_t seed;
    uint32_t percent, unit_bytes;
    char list[256]; /* the file to which the cut appends its decisions */
};

struct datafs_reply {
    int32_t code; /* errno, or 0 */
    struct cut_result cut;
};

#endif
