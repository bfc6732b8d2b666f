/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The transport of "protocol: grpc". It finds the method in a schema, encodes
 * the request's JSON, makes the call, and returns JSON: the message, the list
 * of a stream's messages, or an error as google.rpc.Status.
 *
 * Failure modes: all that goes wrong before the call, such as reflection, is a
 * failure. Once the call has begun, only a declared status is.
 */
#include "config.h"

#include "base/arena.h"
#include "base/array.h"
#include "base/grpc-status.h"
#include "base/json-get.h"
#include "systems/requests/grpc/codec.h"
#include "systems/requests/grpc/declaration.h"
#include "systems/requests/grpc/describe.h"
#include "systems/requests/grpc/schemas.h"
#include "systems/requests/request.h"

constexpr unsigned GRPC_MISTAKE =
    TROUBLE_FAILED | TROUBLE_FINAL | TROUBLE_MISREAD;

constexpr size_t GRPC_CHECKED_MAX = 32;

struct grpc_client {
    struct channel *channel;
    const struct proto_schema *given; /* without files, the standard types */
    bool reflects;
    json_t *shared_steps; /* of the conditions for all requests */
    /* Each role may have other services. */
    struct grpc_reflected {
        char *role;
        struct proto_schema *schema; /* NULL: the next call asks for it */
    } * reflected;
    size_t reflected_count, reflected_cap;
    json_t *checked; /* the last requests that have fitted such a schema */
};

/* The messages of a response, while they arrive. */
struct grpc_reader {
    struct grpc_receiver receiver; /* first: handed out */
    const struct proto_method *method;
    struct proto_decoder decoder;
    struct buf *body;
    size_t count, count_max; /* 0: no limit */
    struct rules until;
    const char *item; /* of grpc_place_of_item() */
};

/* ---- the schema ---- */

static struct proto_schema **
grpc_reflected_of(struct grpc_client *c, const char *role)
{
    for (size_t i = 0; i < c->reflected_count; i++)
        if (strcmp(c->reflected[i].role, role) == 0)
            return &c->reflected[i].schema;
    ARRAY_GROW(c->reflected, c->reflected_count, c->reflected_cap, 2);
    c->reflected[c->reflected_count] =
        (struct grpc_reflected){xstrdup(role), NULL};
    return &c->reflected[c->reflected_count++].schema;
}

/* The health check needs no reflection. */
static bool
grpc_needs_reflection(const struct grpc_client *c, const json_t *declared)
{
    const char *name = json_get_text(declared, "path") + 1;

    return c->reflects &&
           !(strstr(name, "Health") != NULL &&
             proto_find_method(c->given, name, &(struct error){0}) != NULL);
}

static const struct proto_method *
grpc_check_once(struct grpc_client *c, const struct proto_schema *s,
                const struct transport_request *r, struct error *err)
{
    const struct proto_method *m;

    for (size_t i = 0; i < json_array_size(c->checked); i++)
        if (json_array_get(c->checked, i) == r->declared)
            return proto_find_method(s, r->path + 1, err);
    if ((m = grpc_check(s, r->declared, err)) != NULL)
        json_array_insert(c->checked, 0, (json_t *)r->declared);
    json_array_remove(c->checked, GRPC_CHECKED_MAX);
    return m;
}

static const struct proto_method *
grpc_find_method(struct grpc_client *c, const struct transport_request *r,
                 const struct proto_schema **ret_schema, struct trouble *t)
{
    const struct proto_method *m;
    struct error err = {0};
    const char *hint = "";

    if (grpc_needs_reflection(c, r->declared)) {
        struct proto_schema **s = grpc_reflected_of(c, r->to.role ?: "");

        if (*s == NULL && (*s = grpc_reflect(c->channel, r, t)) == NULL)
            return NULL;
        /* Another node, or a later version, may have what this one lacks. */
        if ((m = grpc_check_once(c, *s, r, &err)) == NULL)
            proto_schema_free(TAKE(*s));
        *ret_schema = *s;
        if (m == NULL && strcmp(err.path, "method") == 0)
            hint =
                " (by server reflection; if that is incomplete, set 'schema')";
    } else {
        m = proto_find_method(*ret_schema = c->given, r->path + 1, &err);
    }
    if (m == NULL)
        trouble_set(t, GRPC_MISTAKE, "%s%s", err.text, hint);
    return m;
}

/* ---- the request ---- */

static int
grpc_encode(struct mempool *p, const struct grpc_reader *reader,
            const struct transport_request *r, struct buf *body,
            struct trouble *t)
{
    const json_t *json =
        text_parse_json(p, (struct span){r->body, r->body_len});
    bool is_list = grpc_sends_list(reader->method, json);
    struct error err = {0};

    if (json == NULL)
        return trouble_set(t, GRPC_MISTAKE, "json: the message is not JSON");
    for (size_t i = 0; i < (is_list ? json_array_size(json) : 1); i++) {
        SCOPED_BUF(message);

        if (proto_encode(reader->decoder.schema, reader->method->input,
                         is_list ? json_array_get(json, i) : json, &message,
                         &err) < 0)
            return trouble_set(t, GRPC_MISTAKE, "json: %s", err.text);
        grpc_put_message(body, proto_span(&message));
    }
    return body->len <= TRANSPORT_BODY_BYTES_MAX
               ? 0
               : trouble_set(
                     t, TROUBLE_FAILED | TROUBLE_FINAL | TROUBLE_OVER_LIMIT,
                     "a request has more than 64 MiB");
}

static int
grpc_parse_until(struct mempool *p, const json_t *given, struct rules *ret,
                 struct error *err)
{
    bool is_list = json_is_array(given);

    ret->count = is_list ? json_array_size(given) : given != NULL;
    ret->at = mempool_alloc(p, ret->count, sizeof(*ret->at));
    for (size_t i = 0; i < ret->count; i++) {
        ret->at[i].meaning = MEANING_UNTIL;
        if (condition_parse(p, &transport_grpc_ops, "until",
                            is_list ? json_array_get(given, i) : given,
                            &ret->at[i].when, err) < 0)
            return -1;
    }
    return 0;
}

/* The conditions that end a stream may have placeholders. */
static int
grpc_fill_until(struct mempool *p, const struct transport_request *r,
                struct rules *ret, struct trouble *t)
{
    const json_t *given = json_object_get(r->declared, "until");
    struct text_template *template;
    struct error err = {0};
    SCOPED_BUF(text);

    if (given == NULL)
        return 0;
    template = template_new(p, NULL);
    if (template_add(template, TEMPLATE_JSON, given, &err) < 0)
        return trouble_set(t, GRPC_MISTAKE, "until: %s", err.text);
    if (template_put(template, r->values, &text, t) < 0)
        return -1;
    if (grpc_parse_until(p, text_parse_json(p, proto_span(&text)), ret, &err) <
        0)
        return trouble_set(t, GRPC_MISTAKE, "%s", err.text);
    return 0;
}

/* ---- the response ---- */

/* Takes the message that begins at 'at' in the body. A heartbeat, or a marker
 * that ends the stream, has no value, and is taken out again. */
static enum grpc_flow
grpc_sort_message(struct grpc_reader *r, size_t at)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    size_t comma = r->body->data[at] == ',';
    struct response *message;
    const json_t *value;
    bool ends;

    if (r->until.count == 0 && r->item == NULL)
        return r->count == r->count_max ? GRPC_ENOUGH : GRPC_MORE;
    message = response_new(&p, &transport_grpc_ops);
    buf_append(&message->got.body, r->body->data + at + comma,
               r->body->len - at - comma);
    ends = rules_hold(&r->until, MEANING_UNTIL, message);
    value = r->item == NULL ? NULL : place_find(message, r->item);
    if (r->item != NULL && (value == NULL || (ends && place_is_empty(value))))
        r->body->data[r->body->len = at] = '\0';
    return ends || r->count == r->count_max ? GRPC_ENOUGH : GRPC_MORE;
}

/* Returns where each message of a stream has its value, if the request reads
 * nothing else of them; or NULL. */
static const char *
grpc_place_of_item(const struct proto_method *m, const json_t *declared)
{
    const char *value = json_get_text(declared, "value");

    return m->server_streams && text_begins(value, "/*/") &&
                   !names_has(declared, "result") &&
                   !names_has(declared, "position") &&
                   !names_has(declared, "captures")
               ? value + 2
               : NULL;
}

static enum grpc_flow
grpc_receive(struct grpc_receiver *receiver, struct span message,
             struct trouble *t)
{
    struct grpc_reader *r = (struct grpc_reader *)receiver;
    json_auto_t *json = proto_decode(&r->decoder, r->method->output, message);
    size_t at;

    if (r->decoder.is_over_limit)
        return trouble_set(t, TROUBLE_OVER_LIMIT,
                           "a response has more than %zu values, or messages "
                           "that nest more than %u deep",
                           PROTO_VALUES_MAX, PROTO_DEPTH_MAX);
    if (json == NULL)
        return trouble_set(t, TROUBLE_MISREAD,
                           "malformed_reply: the message is no %s",
                           r->method->output->name);
    at = r->body->len;
    r->count++;
    buf_puts(r->body, at > 1 ? "," : "");
    text_put_json(r->body, json);
    if (r->body->truncated)
        return trouble_set(t, TROUBLE_OVER_LIMIT, TRANSPORT_TOO_LARGE);
    return grpc_sort_message(r, at);
}

/* Details that cannot be read are left out, because the status still holds. */
static void
grpc_put_error(struct mempool *p, struct grpc_reader *r,
               struct transport_response *got)
{
    const char *encoded = grpc_metadata(got, "grpc-status-details-bin") ?: "";
    const json_t *status = NULL;
    SCOPED_BUF(bytes);

    if (proto_put_from_base64(&bytes, text_span(encoded)))
        status = mempool_json(
            p,
            proto_decode(&r->decoder,
                         proto_find_packed(r->decoder.schema, PROTO_ERROR_TYPE),
                         proto_span(&bytes)));
    buf_reset(&got->body);
    text_put_json(
        &got->body,
        mempool_json(p,
                     json_pack("{s:i, s:O, s:O}", "code", got->code, "message",
                               grpc_status_message(p, got), "details",
                               json_object_get(status, "details")
                                   ?: mempool_json(p, json_array()))));
}

static int
grpc_describe(struct grpc_client *c, const struct transport_request *request,
              struct transport_response *ret, struct trouble *t)
{
    struct proto_schema *s = grpc_reflect(c->channel, request, t);
    json_auto_t *described = s == NULL ? NULL : proto_describe(s);

    if (s == NULL)
        return -1;
    proto_schema_free(s);
    ret->status = grpc_status_of(ret->code = GRPC_OK)->http;
    text_put_json(&ret->body, described);
    return 0;
}

/* ---- the contract ---- */

static int
grpc_send(void *state, const struct transport_request *request,
          struct transport_response *ret, struct trouble *t)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    struct grpc_client *c = state;
    struct transport_request call = *request;
    struct grpc_reader r = {
        .receiver = {grpc_receive},
        .decoder.spelled = json_object_get(request->declared, GRPC_STEPS_KEY),
        .body = &ret->body,
        .count_max = (size_t)json_get_int(request->declared, "messages")};
    SCOPED_BUF(body);

    if (json_get_bool(request->declared, GRPC_DESCRIBE_KEY))
        return grpc_describe(c, request, ret, t);
    if (json_object_size(c->shared_steps) > 0)
        r.decoder.spelled =
            mempool_merge(&p, r.decoder.spelled, c->shared_steps);
    r.method = grpc_find_method(c, request, &r.decoder.schema, t);
    if (r.method == NULL || grpc_encode(&p, &r, request, &body, t) < 0 ||
        grpc_fill_until(&p, request, &r.until, t) < 0)
        return -1;
    r.item = grpc_place_of_item(r.method, request->declared);
    call.path = mempool_printf(&p, "/%s", r.method->name);
    call.body = buf_text(&body);
    call.body_len = body.len;
    buf_puts(&ret->body, r.method->server_streams ? "[" : "");
    if (grpc_call(c->channel, &call, &r.receiver, ret, t) < 0)
        return -1;
    if (ret->code != GRPC_OK)
        grpc_put_error(&p, &r, ret);
    else if (r.method->server_streams)
        buf_puts(&ret->body, "]");
    else if (r.count != 1)
        return trouble_set(t, TROUBLE_MISREAD,
                           "malformed_reply: %zu messages instead of one",
                           r.count);
    return 0;
}

static int
grpc_check_declared(void *state, const json_t *declared, struct error *err)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    const struct grpc_client *c = state;

    if (grpc_parse_until(&p, json_object_get(declared, "until"),
                         &(struct rules){0}, err) < 0)
        return -1;
    return grpc_needs_reflection(c, declared) ||
                   grpc_check(c->given, declared, err) != NULL
               ? 0
               : -1;
}

static void *
grpc_open(const struct transport_setting *setting, struct error *err)
{
    const struct proto_schema *given = grpc_load_schema(setting, err);
    struct grpc_client *c;

    if (given == NULL)
        return NULL;
    c = xcalloc(1, sizeof(*c));
    *c = (struct grpc_client){.channel = channel_new(setting),
                              .given = given,
                              .reflects = json_object_size(given->files) == 0,
                              .shared_steps = json_object(),
                              .checked = json_array()};
    grpc_list_steps(setting->options, c->shared_steps);
    return c;
}

static void
grpc_close(void *state)
{
    struct grpc_client *c = state;

    for (size_t i = 0; i < c->reflected_count; i++) {
        free(c->reflected[i].role);
        proto_schema_free(c->reflected[i].schema);
    }
    free(c->reflected);
    json_decref(c->shared_steps);
    json_decref(c->checked);
    channel_free(c->channel);
    free(c);
}

static const char *
grpc_status_name(int code)
{
    return grpc_status_of(code)->name;
}

static int
grpc_http_status(int code)
{
    return grpc_status_of(code)->http;
}

const struct transport_ops transport_grpc_ops = {
    .name = "grpc",
    .target_key = "method",
    .conditions_hint = "gRPC statuses such as NOT_FOUND, or conditions such as "
                       "{status: ABORTED, /message: busy}",
    .expired = "\"UNAUTHENTICATED\"",
    .logged_in = "[\"OK\"]",
    .parse_status = grpc_parse_status,
    .open = grpc_open,
    .send = grpc_send,
    .close = grpc_close,
    .translate = grpc_translate,
    .check = grpc_check_declared,
    .status_name = grpc_status_name,
    .http_status = grpc_http_status,
};
