/* SPDX-License-Identifier: Apache-2.0 */
/*
 * HTTP/2 by nghttp2 on the sockets of a connector, with one kept connection to
 * each endpoint and one stream at a time. Nothing here repeats a request.
 *
 * libcurl does not serve gRPC: version 7.88 drops the response to a call in
 * flight during a graceful GOAWAY, and one that comes before the whole request
 * has left.
 *
 * Threads: one channel, one thread. SIGPIPE must be ignored.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_GRPC_CHANNEL_H
#define ORDEAL_SYSTEMS_REQUESTS_GRPC_CHANNEL_H

#include "systems/requests/text.h"
#include "systems/requests/transport.h"

struct channel;

/* Gets a response while it arrives. False ends the exchange. */
struct channel_reader {
    /* A header or a trailer. ":status" comes first. */
    bool (*on_field)(struct channel_reader *r, const char *name,
                     struct span value);
    bool (*on_data)(struct channel_reader *r, struct span data);
};

struct channel *channel_new(const struct transport_setting *setting);
void channel_free(struct channel *c);

/*
 * Posts the request's body to its path. Its first header is ":authority".
 * Returns 0 when the stream or its connection has ended, in whatever way:
 * only the reader knows whether the response is whole. After -1, the trouble is
 * a failure if no byte of the request has left.
 */
[[nodiscard]] int channel_exchange(struct channel *c,
                                   const struct transport_request *request,
                                   struct channel_reader *reader,
                                   struct trouble *t);

#endif
