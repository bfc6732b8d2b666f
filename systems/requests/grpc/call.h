/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One gRPC call over HTTP/2, with messages as bytes (PROTOCOL-HTTP2.md of
 * gRPC). It is sent at most once (channel.h).
 *
 * Only a status that the server has sent is a response. Other gRPC clients make
 * one up for a reset or for a proxy's HTTP error, and a description that lists
 * it under 'fail' would then be wrong.
 *
 * Threads: that of the channel.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_GRPC_CALL_H
#define ORDEAL_SYSTEMS_REQUESTS_GRPC_CALL_H

#include "systems/requests/grpc/channel.h"

enum grpc_flow : signed char {
    GRPC_TROUBLE = -1,
    GRPC_MORE,
    GRPC_ENOUGH, /* cancels the call, whose status is then OK */
};

struct grpc_receiver {
    enum grpc_flow (*receive)(struct grpc_receiver *r, struct span message,
                              struct trouble *t);
};

/* Appends a message to the body of a call. */
void grpc_put_message(struct buf *body, struct span message);

/* Sends the request's path, headers and body. Sets all of *ret but its body. */
[[nodiscard]] int grpc_call(struct channel *channel,
                            const struct transport_request *request,
                            struct grpc_receiver *receiver,
                            struct transport_response *ret, struct trouble *t);

/* Returns the last value of a header or trailer, or NULL. */
const char *grpc_metadata(const struct transport_response *r, const char *name);
/* Returns the message of the status. */
json_t *grpc_status_message(struct mempool *p,
                            const struct transport_response *r);

#endif
