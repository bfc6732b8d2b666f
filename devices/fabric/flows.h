/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Connection tracking for TCP over IPv4: when a connection was opened, which
 * side accepted it, and the sequence numbers that a reset needs.
 *
 * The table is a cache of FLOWS_COUNT_MAX connections. One that was evicted is
 * tracked again at its next data, as an old connection whose lower port is the
 * server's.
 *
 * Threads: none; the switch's thread owns it.
 */
#ifndef ORDEAL_FABRIC_FLOWS_H
#define ORDEAL_FABRIC_FLOWS_H

#include "base/clock.h"
#include "devices/fabric/frame.h"
#include "devices/fabric/link-set.h"

/* A thousand clients with a connection to each of nine nodes, and spare. */
#define FLOWS_COUNT_MAX 16384
#define FLOWS_BURST_NS (100 * NS_PER_MS)

struct flow_end {
    uint8_t station, address[4];
    uint16_t port;
    uint32_t next_sequence, acknowledged; /* the highest that it sent */
    bool spoke, finished;                 /* it sent a segment; a FIN or RST */
    uint32_t burst_bytes;
    int64_t burst_ns;
};

struct flow {
    struct flow_end ends[2]; /* the client, the server */
    int64_t opened_ns, seen_ns;
    bool used, has_data, asked;
    /* Ids of the rules that reset it, and that drop what its server sends. */
    unsigned reset_by, silenced_by;
    unsigned probes;
};

/* What one segment means for its connection. */
struct flow_sight {
    struct flow *flow; /* NULL: not tracked; valid until the next call */
    bool from_server;
    bool first_data;  /* of a connection whose handshake was seen */
    bool reset_taken; /* an end confirms that the reset has closed it */
    /* New bytes in this direction within FLOWS_BURST_NS, without this segment
     * and with it. */
    uint32_t burst_before, burst_after;
};

/* Sends a forged segment to a station, as if it came from the other. */
typedef void flows_send(void *ctx, unsigned from, unsigned to,
                        const struct frame_segment *segment);

struct flows {
    struct flow *table;
    flows_send *send;
    void *ctx;
};

void flows_init(struct flows *t, flows_send *send, void *ctx);
void flows_release(struct flows *t);

/*
 * Tracks a parsed frame, and sets info->opened_ns and info->response. A segment
 * of a connection that was reset is answered with a reset; the caller drops it.
 */
void flows_see(struct flows *t, unsigned from, unsigned to,
               const uint8_t *frame, struct frame_info *info, int64_t now_ns,
               struct flow_sight *ret);

/* Resets both ends, then probes them: a closed end answers with a reset. */
void flows_reset(struct flows *t, struct flow *f, unsigned rule_id);

/* Returns the next open connection with a direction on one of the links, or
 * NULL. The cursor starts at 0. */
struct flow *flows_next(struct flows *t, const struct link_set *links,
                        unsigned *cursor);

#endif
