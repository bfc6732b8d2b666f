/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <endian.h>
#include <sys/param.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/grpc-status.h"
#include "systems/requests/grpc/call.h"
#include "systems/requests/response.h"

constexpr size_t CALL_PREFIX_SIZE = 5; /* a flag for compression; the length */
constexpr unsigned CALL_FIELDS_MAX = 200;
constexpr int64_t CALL_TIMEOUT_MAX_MS = 99'999'999; /* the header's 8 digits */
/* A description cannot set these: gRPC fixes them, or HTTP/2 forbids them. */
#define CALL_OWN_FIELDS                                                        \
    "content-type te connection keep-alive proxy-connection "                  \
    "transfer-encoding upgrade"

struct call {
    struct channel_reader reader; /* first: handed out */
    struct grpc_receiver *receiver;
    struct transport_response *response;
    struct trouble *trouble;
    enum grpc_flow flow;
    int http_status;
    bool is_foreign; /* its body is a page of a proxy or of another server */
    unsigned field_count;
    size_t body_size;
    struct buf pending; /* the beginning of the next message */
};

void
grpc_put_message(struct buf *body, struct span message)
{
    uint32_t len = htobe32((uint32_t)message.len);

    buf_append(body, "", 1);
    buf_append(body, &len, sizeof(len));
    buf_append(body, message.text, message.len);
}

const char *
grpc_metadata(const struct transport_response *r, const char *name)
{
    const json_t *values = json_object_get(r->headers, name);

    return json_string_value(
        json_array_get(values, json_array_size(values) - 1));
}

json_t *
grpc_status_message(struct mempool *p, const struct transport_response *r)
{
    struct span text =
        text_unquote(p, text_span(grpc_metadata(r, "grpc-message") ?: ""));

    return mempool_string(p, text.text, text.len);
}

/* ---- the response ---- */

static bool
call_refuse(struct call *c, unsigned kind, const char *why)
{
    c->flow = trouble_set(c->trouble, kind, "%s", why);
    return false;
}

static bool
call_on_field(struct channel_reader *reader, const char *name,
              struct span value)
{
    struct call *c = (struct call *)reader;
    SCOPED_BUF(text);

    if (++c->field_count > CALL_FIELDS_MAX + 1) /* with ":status" */
        return call_refuse(c, TROUBLE_OVER_LIMIT,
                           "a response has over 200 headers and trailers");
    if (strcmp(name, ":status") == 0) {
        c->http_status = (int)strtol(value.text, NULL, 10);
        return true;
    }
    value = text_trim(value);
    text_put_valid(&text, value.text, value.len);
    transport_add_header(c->response, name, buf_text(&text));
    return true;
}

/* A message is compressed as the body of HTTP is. */
static enum grpc_flow
call_receive_compressed(struct call *c, struct span message)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    const char *coding = grpc_metadata(c->response, "grpc-encoding") ?: "";
    struct response *plain = response_new(&p, NULL);

    if (!text_is_among(coding, "gzip deflate"))
        return trouble_set(c->trouble, TROUBLE_MISREAD,
                           "malformed_reply: a message is compressed with "
                           "'%s', not gzip or deflate",
                           text_one_line(&p, text_span(coding)));
    transport_add_header(&plain->got, "content-encoding", coding);
    buf_append(&plain->got.body, message.text, message.len);
    if (response_decode(plain, c->trouble) < 0)
        return GRPC_TROUBLE;
    if ((c->body_size += plain->got.body.len) > TRANSPORT_BODY_BYTES_MAX)
        return trouble_set(c->trouble, TROUBLE_OVER_LIMIT, TRANSPORT_TOO_LARGE);
    return c->receiver->receive(
        c->receiver,
        (struct span){buf_text(&plain->got.body), plain->got.body.len},
        c->trouble);
}

static bool
call_on_data(struct channel_reader *reader, struct span data)
{
    struct call *c = (struct call *)reader;
    size_t at = 0;

    c->is_foreign =
        c->http_status != 200 ||
        !text_begins(grpc_metadata(c->response, "content-type") ?: "",
                     "application/grpc");
    if (c->is_foreign)
        return false;
    /* Only trailers can end a response that has a body. */
    json_object_del(c->response->headers, "grpc-status");
    buf_append(&c->pending, data.text, data.len);
    while (c->flow == GRPC_MORE && c->pending.len - at >= CALL_PREFIX_SIZE) {
        const char *prefix = c->pending.data + at;
        struct span message = {prefix + CALL_PREFIX_SIZE, 0};
        uint32_t stated;

        memcpy(&stated, prefix + 1, sizeof(stated));
        message.len = be32toh(stated);
        if (c->body_size + message.len > TRANSPORT_BODY_BYTES_MAX)
            return call_refuse(c, TROUBLE_OVER_LIMIT, TRANSPORT_TOO_LARGE);
        if (c->pending.len - at - CALL_PREFIX_SIZE < message.len)
            break;
        at += CALL_PREFIX_SIZE + message.len;
        c->body_size += prefix[0] == 0 ? message.len : 0;
        c->flow = prefix[0] == 0
                      ? c->receiver->receive(c->receiver, message, c->trouble)
                      : call_receive_compressed(c, message);
    }
    if (at > 0)
        memmove(c->pending.data, c->pending.data + at, c->pending.len -= at);
    return c->flow == GRPC_MORE;
}

/* A status is final, also if the server then resets the stream. */
static int
call_conclude(struct call *c)
{
    const char *status = c->flow == GRPC_ENOUGH
                             ? "0"
                             : grpc_metadata(c->response, "grpc-status");
    long code;

    if (c->flow == GRPC_TROUBLE)
        return -1;
    if (c->http_status != 0 &&
        (c->http_status != 200 || (status == NULL && c->is_foreign)))
        return trouble_set(c->trouble, TROUBLE_UNKNOWN,
                           "http_%d: the response is not gRPC", c->http_status);
    if (status == NULL)
        return trouble_set(c->trouble, TROUBLE_UNKNOWN, "reset");
    code = strtol(status, NULL, 10);
    if (!text_is_digits(text_span(status)) ||
        (code == GRPC_OK && c->flow == GRPC_MORE && c->pending.len > 0))
        return trouble_set(c->trouble, TROUBLE_UNKNOWN, "malformed_reply");
    c->response->code = (int)MIN(code, GRPC_STATUS_COUNT);
    c->response->status = grpc_status_of(c->response->code)->http;
    return 0;
}

/* ---- the request ---- */

/* Sets the fields that are sent. A server learns nothing of a response that is
 * lost on purpose. Returns false for metadata that gRPC does not allow. */
static bool
call_list_fields(struct mempool *p, const struct transport_request *r,
                 struct transport_request *ret)
{
    const struct transport_header usual[] = {
        {":authority", mempool_printf(p, "%s:%u", r->server_name, r->to.port)},
        {"content-type", "application/grpc"},
        {"te", "trailers"},
        {"grpc-accept-encoding", "gzip,deflate"}};
    int64_t left_ms =
        (r->deadline_ns - clock_now_ns(clock_monotonic())) / NS_PER_MS + 1;
    size_t count = ARRAY_LEN(usual);
    struct transport_header *all =
        memcpy(mempool_alloc(p, count + 1 + r->header_count, sizeof(*all)),
               usual, sizeof(usual));

    if (r->hang_up_ns == 0)
        all[count++] = (struct transport_header){
            "grpc-timeout",
            mempool_printf(p, "%dm",
                           (int)MIN(MAX(left_ms, 1), CALL_TIMEOUT_MAX_MS))};
    for (size_t i = 0; i < r->header_count; i++) {
        const char *name = text_lower(p, text_span(r->headers[i].name));
        struct span value = text_trim(text_span(r->headers[i].value));

        if (text_is_among(name, CALL_OWN_FIELDS))
            continue;
        if (!pattern_finds(PATTERN("^[-.0-9_a-z]+\\z"), name) ||
            !pattern_finds(PATTERN("^[ -~]*\\z"), r->headers[i].value))
            return false;
        if (strcmp(name, "host") == 0)
            all[0].value = mempool_copy(p, value.text, value.len);
        else
            all[count++] = (struct transport_header){
                name, mempool_copy(p, value.text, value.len)};
    }
    ret->headers = all;
    ret->header_count = count;
    return true;
}

int
grpc_call(struct channel *channel, const struct transport_request *request,
          struct grpc_receiver *receiver, struct transport_response *ret,
          struct trouble *t)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    struct call c = {.reader = {call_on_field, call_on_data},
                     .receiver = receiver,
                     .response = ret,
                     .trouble = t,
                     .pending.max = SIZE_MAX / 2};
    struct transport_request sent = *request;
    int rc;

    if (!call_list_fields(&p, request, &sent))
        return trouble_set(t, TROUBLE_FAILED | TROUBLE_FINAL, "invalid_header");
    rc = channel_exchange(channel, &sent, &c.reader, t) < 0 ? -1
                                                            : call_conclude(&c);
    buf_release(&c.pending);
    return rc;
}
