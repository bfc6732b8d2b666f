/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "systems/requests/grpc/records.h"

bool
proto_next_bits(struct span *rest, enum proto_wire wire, uint64_t *ret)
{
    const uint8_t *at = (const uint8_t *)rest->text;
    bool varies = wire == PROTO_WIRE_VARINT;
    size_t size = varies ? 10 : wire == PROTO_WIRE_I64 ? 8 : 4;
    uint64_t bits = 0;

    for (size_t i = 0; i < size && i < rest->len; i++) {
        bits |= varies ? (uint64_t)(at[i] & 0x7f) << 7 * i
                       : (uint64_t)at[i] << 8 * i;
        if (varies ? at[i] < 0x80 : i + 1 == size) {
            *rest = (struct span){rest->text + i + 1, rest->len - i - 1};
            *ret = bits;
            return true;
        }
    }
    return false;
}

static bool proto_read(struct span *rest, unsigned depth,
                       struct proto_record *r);

static bool
proto_read_group(struct span *rest, unsigned depth, struct proto_record *r)
{
    struct proto_record inner;

    r->bytes = (struct span){rest->text, 0};
    while (depth < PROTO_DEPTH_MAX && proto_read(rest, depth + 1, &inner)) {
        if (inner.wire == PROTO_WIRE_GROUP_END)
            return inner.number == r->number;
        r->bytes.len = (size_t)(rest->text - r->bytes.text);
    }
    return false;
}

static bool
proto_read(struct span *rest, unsigned depth, struct proto_record *r)
{
    uint64_t tag, len;

    if (!proto_next_bits(rest, PROTO_WIRE_VARINT, &tag) || tag >> 3 == 0 ||
        tag >> 3 > PROTO_NUMBER_MAX)
        return false;
    *r = (struct proto_record){(uint32_t)(tag >> 3), tag & 7, 0, {"", 0}};
    switch (r->wire) {
    case PROTO_WIRE_VARINT:
    case PROTO_WIRE_I64:
    case PROTO_WIRE_I32:
        return proto_next_bits(rest, r->wire, &r->bits);
    case PROTO_WIRE_LEN:
        if (!proto_next_bits(rest, PROTO_WIRE_VARINT, &len) || len > rest->len)
            return false;
        r->bytes = (struct span){rest->text, len};
        *rest = (struct span){rest->text + len, rest->len - len};
        return true;
    case PROTO_WIRE_GROUP:
        return proto_read_group(rest, depth, r);
    case PROTO_WIRE_GROUP_END:
        return depth > 0;
    }
    return false;
}

bool
proto_next(struct span *rest, struct proto_record *ret)
{
    struct span after = *rest;

    if (!proto_read(&after, 0, ret))
        return false;
    *rest = after;
    return true;
}

struct proto_record
proto_find(struct span message, uint32_t number)
{
    struct proto_record last = {.bytes = {"", 0}};

    PROTO_EACH (one, message, number)
        last = one;
    return last;
}

void
proto_put_bits(struct buf *out, enum proto_wire wire, uint64_t bits)
{
    uint8_t bytes[10];
    size_t len = 0;

    if (wire == PROTO_WIRE_VARINT) {
        for (; bits >= 0x80; bits >>= 7)
            bytes[len++] = (uint8_t)(bits | 0x80);
        bytes[len++] = (uint8_t)bits;
    } else {
        for (; len < (wire == PROTO_WIRE_I64 ? 8 : 4); bits >>= 8)
            bytes[len++] = (uint8_t)bits;
    }
    buf_append(out, bytes, len);
}

void
proto_put(struct buf *out, struct proto_record r)
{
    uint64_t tag = (uint64_t)r.number << 3;

    proto_put_bits(out, PROTO_WIRE_VARINT, tag | r.wire);
    if (r.wire != PROTO_WIRE_LEN && r.wire != PROTO_WIRE_GROUP) {
        proto_put_bits(out, r.wire, r.bits);
        return;
    }
    if (r.wire == PROTO_WIRE_LEN)
        proto_put_bits(out, PROTO_WIRE_VARINT, r.bytes.len);
    buf_append(out, r.bytes.text, r.bytes.len);
    if (r.wire == PROTO_WIRE_GROUP)
        proto_put_bits(out, PROTO_WIRE_VARINT, tag | PROTO_WIRE_GROUP_END);
}

void
proto_put_bytes(struct buf *out, uint32_t number, struct span bytes)
{
    proto_put(out, (struct proto_record){number, PROTO_WIRE_LEN, 0, bytes});
}
