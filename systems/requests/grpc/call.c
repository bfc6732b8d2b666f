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

struct call {
    struct grpc_receiver *receiver;
    struct transport_response *response;
    struct trouble *trouble;
    enum grpc_flow flow;
    int http_status;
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

/* Returns what makes libcurl end the transfer. */
static size_t
call_refuse(struct call *c, unsigned kind, const char *why)
{
    c->flow = trouble_set(c->trouble, kind, "%s", why);
    return 0;
}

static size_t
call_on_line(char *data, size_t one, size_t len, void *call)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    const char *colon = memchr(data, ':', len);
    struct call *c = call;
    struct span value;
    SCOPED_BUF(text);

    if (c->http_status < 200 && len > 10 && memcmp(data, "HTTP/", 5) == 0) {
        if (data[5] != '2')
            return call_refuse(c, TROUBLE_MISREAD,
                               "malformed_reply: the server speaks HTTP/1, "
                               "not gRPC");
        c->http_status = (int)strtol(mempool_copy(&p, data + 7, 3), NULL, 10);
        return len;
    }
    if (colon == NULL)
        return len;
    if (++c->field_count > CALL_FIELDS_MAX)
        return call_refuse(c, TROUBLE_OVER_LIMIT,
                           "a response has over 200 headers and trailers");
    value =
        text_trim((struct span){colon + 1, len - (size_t)(colon - data) - 1});
    text_put_valid(&text, value.text, value.len);
    transport_add_header(c->response,
                         mempool_copy(&p, data, (size_t)(colon - data)),
                         buf_text(&text));
    return len;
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

static size_t
call_on_body(char *data, size_t one, size_t len, void *call)
{
    struct call *c = call;
    size_t at = 0;

    if (c->http_status != 200 ||
        !text_begins(grpc_metadata(c->response, "content-type") ?: "",
                     "application/grpc"))
        return 0; /* a page of a proxy or of another server */
    /* Only trailers can end a response that has a body. */
    json_object_del(c->response->headers, "grpc-status");
    buf_append(&c->pending, data, len);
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
    return c->flow == GRPC_MORE ? len : 0;
}

/* A status is final, also if the server then resets the stream. */
static int
call_conclude(struct call *c, CURLcode result)
{
    const char *status = c->flow == GRPC_ENOUGH
                             ? "0"
                             : grpc_metadata(c->response, "grpc-status");
    long code;

    if (c->flow == GRPC_TROUBLE)
        return -1;
    if (c->http_status != 0 &&
        (c->http_status != 200 ||
         (status == NULL && result == CURLE_WRITE_ERROR)))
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

static void
call_free_lines(void *lines)
{
    curl_slist_free_all(lines);
}

static struct curl_slist *
call_append(struct curl_slist *lines, const char *line)
{
    if ((lines = curl_slist_append(lines, line)) == NULL)
        arena_out_of_memory(strlen(line));
    return lines;
}

/* A server learns nothing of a response that is lost on purpose. Returns NULL
 * for metadata that gRPC does not allow. */
static struct curl_slist *
call_list_headers(struct mempool *p, const struct transport_request *r)
{
    static const char *const usual[] = {"te: trailers",
                                        "grpc-accept-encoding: gzip,deflate",
                                        "Accept:", "Expect:"};
    int64_t left_ms =
        (r->deadline_ns - clock_now_ns(clock_monotonic())) / NS_PER_MS + 1;
    struct curl_slist *lines =
        mempool_add(p, call_append(NULL, "content-type: application/grpc"),
                    call_free_lines);
    const char *host = NULL;

    for (size_t i = 0; i < ARRAY_LEN(usual); i++)
        call_append(lines, usual[i]);
    if (r->hang_up_ns == 0)
        call_append(lines, mempool_printf(
                               p, "grpc-timeout: %dm",
                               (int)MIN(MAX(left_ms, 1), CALL_TIMEOUT_MAX_MS)));
    for (size_t i = 0; i < r->header_count; i++) {
        const char *name = r->headers[i].name, *value = r->headers[i].value;

        if (strcasecmp(name, "content-type") == 0) /* that of JSON */
            continue;
        if (!pattern_finds(PATTERN("^[-.0-9A-Z_a-z]+\\z"), name) ||
            !pattern_finds(PATTERN("^[ -~]*\\z"), value))
            return NULL;
        if (strcasecmp(name, "host") == 0)
            host = value;
        else if (text_trim(text_span(value)).len == 0)
            call_append(lines, mempool_printf(p, "%s;", name));
        else
            call_append(lines, mempool_printf(p, "%s: %s", name, value));
    }
    return call_append(lines, host != NULL
                                  ? mempool_printf(p, "Host: %s", host)
                                  : mempool_printf(p, "Host: %s:%u",
                                                   r->server_name, r->to.port));
}

int
grpc_call(struct wire *w, const struct transport_request *request,
          struct grpc_receiver *receiver, struct transport_response *ret,
          struct trouble *t)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    struct call c = {.receiver = receiver,
                     .response = ret,
                     .trouble = t,
                     .pending.max = SIZE_MAX / 2};
    struct curl_slist *lines = call_list_headers(&p, request);
    CURL *easy = wire_handle(w);
    CURLcode result;
    int rc;

    if (lines == NULL)
        return trouble_set(t, TROUBLE_FAILED | TROUBLE_FINAL, "invalid_header");
    curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE,
                     (curl_off_t)request->body_len);
    curl_easy_setopt(easy, CURLOPT_POSTFIELDS, request->body);
    curl_easy_setopt(easy, CURLOPT_REQUEST_TARGET, request->path);
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, lines);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, call_on_line);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, &c);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, call_on_body);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, &c);
    rc = wire_transfer(w, request, &result, t) < 0 ? -1
                                                   : call_conclude(&c, result);
    buf_release(&c.pending);
    return rc;
}
