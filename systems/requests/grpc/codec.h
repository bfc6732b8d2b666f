/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Converts messages from and to their JSON form (protobuf.dev/programming-
 * guides/json), which differs from the canonical one for the sake of places:
 *
 *   - A field without presence is always there, with its default.
 *   - A 64-bit integer is a number, and text only from 2^63 on.
 *   - An Any of an unknown type has its bytes as "value".
 *   - A number may be given for a string, since arguments are numbers.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_GRPC_CODEC_H
#define ORDEAL_SYSTEMS_REQUESTS_GRPC_CODEC_H

#include "systems/requests/grpc/descriptors.h"

/* Two bytes can stand for a message with many defaults, so the size of a
 * response does not limit its JSON. */
constexpr size_t PROTO_VALUES_MAX = 4'000'000;
/* The years 1 to 9999, and 10,000 years. */
constexpr int64_t PROTO_TIME_MIN_S = -62'135'596'800;
constexpr int64_t PROTO_TIME_MAX_S = 253'402'300'799;
constexpr int64_t PROTO_DURATION_MAX_S = 315'576'000'000;

/* Appends the message. An error has the path to the value, and quotes no text,
 * which may be a secret. */
[[nodiscard]] int proto_encode(const struct proto_schema *s,
                               const struct proto_type *type,
                               const json_t *value, struct buf *out,
                               struct error *err);
/* Finds the same errors in a template, whose placeholders fit any type. */
[[nodiscard]] int proto_check_template(const struct proto_schema *s,
                                       const struct proto_type *type,
                                       const json_t *value, struct error *err);

/* One decoder serves all messages of a response, which share its limit. */
struct proto_decoder {
    const struct proto_schema *schema;
    /* Its keys are the fields that also appear under their names in the .proto
     * file. NULL is fine. */
    const json_t *spelled;
    size_t value_count;
    unsigned depth;
    bool is_over_limit;
};

/* Returns a new value, or NULL if the bytes are malformed or over a limit. */
[[nodiscard]] json_t *proto_decode(struct proto_decoder *d,
                                   const struct proto_type *type,
                                   struct span bytes);

/* Appends the bytes of base64 in either alphabet, with or without padding. */
[[nodiscard]] bool proto_put_from_base64(struct buf *out, struct span text);

#endif
