/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The wire format of Protocol Buffers: a message is a sequence of records
 * (protobuf.dev/programming-guides/encoding).
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_GRPC_RECORDS_H
#define ORDEAL_SYSTEMS_REQUESTS_GRPC_RECORDS_H

#include "systems/requests/text.h"

/* Of messages in messages. Google's parsers have the same limit. */
constexpr unsigned PROTO_DEPTH_MAX = 100;
constexpr uint32_t PROTO_NUMBER_MAX = (1 << 29) - 1;

enum proto_wire : unsigned char {
    PROTO_WIRE_VARINT = 0,
    PROTO_WIRE_I64 = 1,
    PROTO_WIRE_LEN = 2,
    PROTO_WIRE_GROUP = 3,
    PROTO_WIRE_GROUP_END = 4,
    PROTO_WIRE_I32 = 5,
};

struct proto_record {
    uint32_t number;
    enum proto_wire wire;
    uint64_t bits;     /* of a number */
    struct span bytes; /* of LEN and GROUP; otherwise empty */
};

/* These read from the front of *rest. After false it has not moved, so it is
 * empty only if the message was well-formed. */
[[nodiscard]] bool proto_next(struct span *rest, struct proto_record *ret);
[[nodiscard]] bool proto_next_bits(struct span *rest, enum proto_wire wire,
                                   uint64_t *ret);

/* Returns the last record of that number. Without one, its 'number' is 0. */
struct proto_record proto_find(struct span message, uint32_t number);

#define PROTO_EACH(record, message, wanted)                                    \
    for (struct span record##_rest = (message); record##_rest.text != NULL;    \
         record##_rest.text = NULL)                                            \
        for (struct proto_record record; proto_next(&record##_rest, &record);) \
            if (record.number == (wanted))

void proto_put_bits(struct buf *out, enum proto_wire wire, uint64_t bits);
void proto_put(struct buf *out, struct proto_record record);
void proto_put_bytes(struct buf *out, uint32_t number, struct span bytes);

static inline struct span
proto_span(const struct buf *b)
{
    return (struct span){buf_text(b), b->len};
}

#endif
