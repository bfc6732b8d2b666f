/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Any bytes may be a descriptor, and a message of any of its types. What is
 * decoded, encoded and decoded again has not changed. An input is the length of
 * a descriptor in one byte, that descriptor, and a message.
 *
 * With libFuzzer: tests/parsers/campaign DIRECTORY SECONDS protobuf
 * As a test:      random descriptors and messages, and their mutations.
 */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/rng.h"
#include "systems/requests/grpc/codec.h"
#include "tests/lib/seed.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static size_t fuzz_round_trips;

/* Returns NULL for JSON that has no encoding, such as an unknown Any. */
static json_t *
fuzz_recode(const struct proto_schema *s, const struct proto_type *type,
            const json_t *json)
{
    struct proto_decoder d = {.schema = s};
    SCOPED_BUF(bytes);
    json_t *again;

    if (json == NULL ||
        proto_encode(s, type, json, &bytes, &(struct error){0}) < 0)
        return NULL;
    again = proto_decode(&d, type, proto_span(&bytes));
    if (again == NULL && !d.is_over_limit)
        abort();
    return again;
}

/* The names of a mutated descriptor may collide, which protoc never allows. */
static void
fuzz_input(struct span input, bool has_sound_names)
{
    size_t cut = input.len == 0 ? 0 : (uint8_t)input.text[0];
    struct proto_schema *s;

    if (cut >= input.len)
        return;
    s = proto_schema_new();
    has_sound_names &=
        proto_schema_add_file(s, (struct span){input.text + 1, cut});
    proto_schema_finish(s);
    input = (struct span){input.text + 1 + cut, input.len - 1 - cut};
    for (size_t i = 0; i < s->type_count; i++) {
        const struct proto_type *type = proto_find_packed(s, s->types[i].name);
        struct proto_decoder d = {.schema = s};
        json_auto_t *first = type ? proto_decode(&d, type, input) : NULL;
        json_auto_t *second = fuzz_recode(s, type, first);
        json_auto_t *third = fuzz_recode(s, type, second);

        if (second != NULL && (has_sound_names || cut == 0) &&
            !json_equal(second, third))
            abort();
        fuzz_round_trips += third != NULL;
    }
    proto_schema_free(s);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    fuzz_input((struct span){(const char *)data, len}, false);
    return 0;
}

#ifndef FUZZ_LIBFUZZER

static void
fuzz_put_number(struct buf *out, uint32_t number, uint64_t bits)
{
    proto_put(out, (struct proto_record){.number = number, .bits = bits});
}

/* A file with the message M, whose fields are a to d. */
static void
fuzz_put_descriptor(struct rng *r, struct buf *out)
{
    static const char *const types[] = {".M", ".google.protobuf.Value",
                                        ".google.protobuf.Duration",
                                        ".google.protobuf.NullValue"};
    SCOPED_BUF(message);

    proto_put_bytes(&message, 1, text_span("M"));
    for (unsigned i = 0; i < 4; i++) {
        SCOPED_BUF(field);

        proto_put_bytes(&field, 1, (struct span){&"abcd"[i], 1});
        fuzz_put_number(&field, 3, i + 1);
        fuzz_put_number(&field, rng_chance(r, 0.7) ? 4 : 9,
                        1 + rng_below(r, 3));
        fuzz_put_number(&field, 5,
                        rng_chance(r, 0.3) ? PROTO_MESSAGE
                                           : 1 + rng_below(r, PROTO_SINT64));
        proto_put_bytes(&field, 6,
                        text_span(types[rng_below(r, ARRAY_LEN(types))]));
        proto_put_bytes(&message, 2, proto_span(&field));
    }
    proto_put_bytes(out, 4, proto_span(&message));
    proto_put_bytes(out, 12, text_span(rng_chance(r, 0.5) ? "proto3" : ""));
}

static void
fuzz_put_message(struct rng *r, unsigned depth, struct buf *out)
{
    static const enum proto_wire wires[] = {
        PROTO_WIRE_VARINT, PROTO_WIRE_I64, PROTO_WIRE_I32,
        PROTO_WIRE_LEN,    PROTO_WIRE_LEN, PROTO_WIRE_GROUP};

    for (uint64_t left = rng_below(r, 5 - depth); left > 0; left--) {
        struct proto_record one = {.number = 1 + (uint32_t)rng_below(r, 6)};
        SCOPED_BUF(inner);

        one.wire = wires[rng_below(r, ARRAY_LEN(wires))];
        one.bits = rng_u64(r);
        one.bits >>= rng_below(r, 64);
        fuzz_put_message(r, depth + 1, &inner);
        one.bytes = proto_span(&inner);
        proto_put(out, one);
    }
}

int
main(void)
{
    struct rng r;

    rng_init(&r, test_case_seed(50051));
    for (uint64_t left = test_trials(1000); left > 0; left--) {
        SCOPED_BUF(input);

        buf_append(&input, "", 1);
        fuzz_put_descriptor(&r, &input);
        input.data[0] = (char)(input.len - 1);
        fuzz_put_message(&r, 0, &input);
        fuzz_input(proto_span(&input), true);
        for (unsigned i = 0; i < 3; i++) {
            size_t at = rng_below(&r, input.len);

            input.data[at] = (char)rng_u64(&r);
            fuzz_input(proto_span(&input), false);
        }
    }
    printf("%sok 1 - %zu messages survive a round trip\n1..1\n",
           fuzz_round_trips > 0 ? "" : "not ", fuzz_round_trips);
    return 0;
}

#endif
