/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Server reflection (grpc/reflection/v1/reflection.proto): one call lists the
 * services, the next gets their files, and further ones get missing imports.
 * A file that the server lacks is left out, since most only define options.
 */
#include "config.h"

#include "base/grpc-status.h"
#include "systems/requests/grpc/schemas.h"

/* The numbers of the fields of requests and responses. */
enum : uint32_t {
    ASK_FILE = 3,
    ASK_SYMBOL = 4,
    ASK_SERVICES = 7,
    ANSWER_FILES = 4,
    ANSWER_SERVICES = 6,
    ANSWER_ITEM = 1,
    SERVICE_NAME = 1,
};

static const char *const reflection_paths[] = {
    "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
    "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo"};

struct reflection {
    struct grpc_receiver receiver; /* first: handed out */
    struct proto_schema *schema;
    struct buf questions; /* of the next call */
    size_t version;
};

static void
reflection_ask(struct reflection *r, uint32_t number, struct span name)
{
    SCOPED_BUF(message);

    proto_put_bytes(&message, number, name);
    grpc_put_message(&r->questions, proto_span(&message));
}

static enum grpc_flow
reflection_receive(struct grpc_receiver *receiver, struct span message,
                   struct trouble *t)
{
    struct reflection *r = (struct reflection *)receiver;

    PROTO_EACH (one, proto_find(message, ANSWER_SERVICES).bytes, ANSWER_ITEM)
        reflection_ask(r, ASK_SYMBOL,
                       proto_find(one.bytes, SERVICE_NAME).bytes);
    PROTO_EACH (file, proto_find(message, ANSWER_FILES).bytes, ANSWER_ITEM)
        if (!proto_schema_add_file(r->schema, file.bytes))
            return trouble_set(t, TROUBLE_MISREAD, "a malformed descriptor");
    return GRPC_MORE;
}

static int
reflection_call(struct reflection *r, struct channel *channel,
                struct transport_request request, struct trouble *t)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    struct transport_response got = {.headers =
                                         mempool_json(&p, json_object())};

    request.body_len = r->questions.len;
    request.body = mempool_take(&p, &r->questions);
    request.hang_up_ns = 0;
    for (; r->version < ARRAY_LEN(reflection_paths); r->version++) {
        request.path = reflection_paths[r->version];
        json_object_clear(got.headers);
        if (grpc_call(channel, &request, &r->receiver, &got, t) < 0)
            return trouble_before_effect(t, "");
        if (got.code == GRPC_OK)
            return 0;
        if (got.code != GRPC_UNIMPLEMENTED)
            return trouble_set(
                t, TROUBLE_FAILED, "grpc_%s in server reflection: %s",
                grpc_status_of(got.code)->name,
                text_one_line(&p, text_of(&p, grpc_status_message(&p, &got))));
    }
    return trouble_set(t, TROUBLE_FAILED | TROUBLE_FINAL | TROUBLE_MISREAD,
                       "the server has no reflection; set the protocol's "
                       "'schema' to its .proto file or descriptor set");
}

struct proto_schema *
grpc_reflect(struct channel *channel, const struct transport_request *request,
             struct trouble *t)
{
    struct reflection r = {.receiver = {reflection_receive},
                           .schema = proto_schema_new(),
                           .questions.max = SIZE_MAX / 2};
    const char *name;
    json_t *is_read;

    reflection_ask(&r, ASK_SERVICES, text_span("*"));
    while (r.questions.len > 0) { /* the deadline ends it otherwise */
        if (reflection_call(&r, channel, *request, t) < 0) {
            buf_release(&r.questions);
            proto_schema_free(r.schema);
            return NULL;
        }
        json_object_foreach (r.schema->files, name, is_read) {
            if (json_is_false(is_read))
                reflection_ask(&r, ASK_FILE, text_span(name));
            json_object_iter_set(r.schema->files, json_object_key_to_iter(name),
                                 json_true());
        }
    }
    proto_schema_finish(r.schema);
    return r.schema;
}
