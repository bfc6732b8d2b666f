/* SPDX-License-Identifier: Apache-2.0 */
/* Makes an operation of each method of a gRPC schema. */
#include "config.h"

#include "systems/api/json-schema.h"

static int
grpc_read_method(struct schema_reader *r, const char *name,
                 const json_t *method, struct error *err)
{
    struct grammar_operation *op = grammar_add(r->api, name, err);
    struct mempool *p = &r->api->pool;
    const char *service;

    if (op == NULL)
        return -1;
    json_object_set_new(op->fixed, "method", json_string(name));
    shape_add(r->api, op->request, "json",
              schemas_shape(r, json_object_get(method, "input")));
    if (schemas_finish(r, err) < 0)
        return error_wrap(err, "%.160s", name);
    op->is.family = mempool_copy(p, name, strcspn(name, "/"));
    /* Only the last word says what it serves: "kv" for RaftKvServer. */
    service =
        names_last_noun(p, names_split(p, op->is.family), "service server api");
    if (text_begins(name, "grpc."))
        op->is.left_out = "it is about one node";
    guess_operation(
        r->api, op,
        &(struct guess_clues){.path = mempool_printf(p, "%s%s", service,
                                                     name + strcspn(name, "/")),
                              .id = ""});
    /* The stream of a listing ends by itself. */
    if (json_get_bool(method, "streams") && op->is.mutation)
        op->is.left_out = op->is.left_out ?: "its response is a stream";
    return 0;
}

int
grpc_read_methods(struct api *api, json_t *described, struct error *err)
{
    CLEANUP(schemas_release) struct schema_reader r;
    const char *name;
    json_t *method;

    api->families_are_guessed = true;
    schemas_begin(&r, api, described, NULL);
    json_object_foreach (json_object_get(described, "methods"), name, method)
        if (grpc_read_method(&r, name, method, err) < 0)
            return -1;
    return 0;
}
