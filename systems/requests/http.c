/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The transport of "protocol: http". A request has only the declared headers,
 * with Host, Accept-Encoding and Content-Length.
 *
 * Failure modes: libcurl accepts a head that was cut short, and the last of
 * several lengths. Both are checked here, and are indeterminate.
 */
#include "config.h"

#include "base/arena.h"
#include "base/json-get.h"
#include "systems/requests/text.h"
#include "systems/requests/wire.h"

constexpr unsigned HTTP_FIELDS_MAX = 100;
constexpr size_t HTTP_FIELD_BYTES_MAX = 64 << 10;
#define HTTP_TOO_MANY "a response has over 100 headers, or one of 64 KiB"
#define HTTP_MALFORMED "malformed_reply"
#define HTTP_BLANKS " \t\r\n"

/* A response, while it arrives. */
struct http_reader {
    struct transport_response *response;
    struct trouble *trouble;
    bool has_trouble, wants_body;
    enum { HTTP_AT_STATUS, HTTP_AT_FIELD, HTTP_AT_BODY } at;
    bool is_old; /* HTTP/1.0 */
    unsigned field_count;
    struct buf name, value; /* of the last field, which may be continued */
};

/* ---- the response ---- */

/* Returns what makes libcurl end the transfer. */
static size_t
http_refuse(struct http_reader *r, unsigned kind, const char *why)
{
    trouble_set(r->trouble, kind, "%s", why);
    r->has_trouble = true;
    return 0;
}

/* A length may be repeated, but no other may stand beside it (RFC 9112, 6.3).
 */
static bool
http_read_length(const json_t *lines, unsigned long long *ret)
{
    bool is_first = true;
    json_t *line;
    size_t i;

    json_array_foreach (lines, i, line) {
        for (const char *at = json_string_value(line);; at++) {
            struct span one = text_trim((struct span){at, strcspn(at, ",")});

            if (!text_is_digits(one) ||
                (!is_first && strtoull(one.text, NULL, 10) != *ret))
                return false;
            *ret = strtoull(one.text, NULL, 10);
            is_first = false;
            if ((at = strchr(at, ',')) == NULL)
                break;
        }
    }
    return true;
}

static bool
http_end_head(struct http_reader *r)
{
    const json_t *headers = r->response->headers;
    const json_t *codings = json_object_get(headers, "transfer-encoding");
    const char *last = json_string_value(
        json_array_get(codings, json_array_size(codings) - 1));
    int status = r->response->status;
    unsigned long long length = 0;

    r->at = status < 200 ? HTTP_AT_STATUS : HTTP_AT_BODY;
    if (status < 200 || status == 204 || status == 304 || !r->wants_body ||
        strcasestr(last ?: "", "chunked") != NULL)
        return true;
    if (!http_read_length(json_object_get(headers, "content-length"), &length))
        return http_refuse(r, TROUBLE_UNKNOWN, HTTP_MALFORMED);
    return length <= TRANSPORT_BODY_BYTES_MAX ||
           http_refuse(r, TROUBLE_OVER_LIMIT, TRANSPORT_TOO_LARGE);
}

static bool
http_begin_head(struct http_reader *r, struct span line)
{
    struct span code = line;

    while (code.len > 0 && *code.text != ' ' && *code.text != '\t')
        code = (struct span){code.text + 1, code.len - 1};
    code = text_trim(code);
    if (code.len < 3 || !text_is_digits((struct span){code.text, 3}) ||
        code.text[0] == '0' || (code.len > 3 && !strchr(" \t", code.text[3])))
        return http_refuse(r, TROUBLE_UNKNOWN, HTTP_MALFORMED);
    r->response->code = r->response->status = (code.text[0] - '0') * 100 +
                                              (code.text[1] - '0') * 10 +
                                              (code.text[2] - '0');
    r->is_old = line.len > 8 && memcmp(line.text, "HTTP/1.0", 8) == 0;
    r->at = HTTP_AT_FIELD;
    r->field_count = 0;
    json_object_clear(r->response->headers); /* of an interim response */
    return true;
}

static void
http_add_line(struct http_reader *r, struct span whole, struct span line)
{
    const char *colon = memchr(line.text, ':', line.len);

    if (line.len > 0 && line.text != whole.text && r->name.len > 0) {
        buf_puts(&r->value, " "); /* an obsolete continuation */
        text_put_from_latin1(&r->value, line.text, line.len);
        return;
    }
    if (r->name.len > 0)
        transport_add_header(r->response, r->name.data, buf_text(&r->value));
    buf_reset(&r->name);
    buf_reset(&r->value);
    if (colon != NULL) {
        size_t len = (size_t)(colon - line.text);
        struct span name = text_trim((struct span){line.text, len});
        struct span value = text_trim_set(
            (struct span){colon + 1, line.len - len - 1}, HTTP_BLANKS);

        text_put_from_latin1(&r->name, name.text, name.len);
        text_put_from_latin1(&r->value, value.text, value.len);
    }
}

static size_t
http_on_line(char *data, size_t one, size_t len, void *reader)
{
    struct http_reader *r = reader;
    struct span whole = {data, len}, line = text_trim_set(whole, HTTP_BLANKS);

    if (r->at == HTTP_AT_BODY) /* a trailer */
        return len;
    if (r->at == HTTP_AT_STATUS)
        return http_begin_head(r, line) ? len : 0;
    if (line.len > HTTP_FIELD_BYTES_MAX ||
        (line.len > 0 && ++r->field_count > HTTP_FIELDS_MAX))
        return http_refuse(r, TROUBLE_OVER_LIMIT, HTTP_TOO_MANY);
    http_add_line(r, whole, line);
    return (data[0] != '\r' && data[0] != '\n') || http_end_head(r) ? len : 0;
}

/* libcurl passes on what is not HTTP/1 as a body without a head. */
static size_t
http_on_body(char *data, size_t one, size_t len, void *reader)
{
    static const char settings[] = {4, 0, 0, 0, 0, 0}; /* type, flags, stream */
    struct http_reader *r = reader;

    buf_append(&r->response->body, data, len);
    if (r->at != HTTP_AT_BODY && r->response->body.len >= 3 + sizeof(settings))
        return memcmp(r->response->body.data + 3, settings, sizeof(settings)) ==
                       0
                   ? http_refuse(r, TROUBLE_MISREAD,
                                 "the server speaks HTTP/2; set 'http2: true'")
                   : http_refuse(r, TROUBLE_UNKNOWN, HTTP_MALFORMED);
    return r->response->body.truncated
               ? http_refuse(r, TROUBLE_OVER_LIMIT, TRANSPORT_TOO_LARGE)
               : len;
}

static int
http_conclude(const struct http_reader *r, CURLcode result)
{
    constexpr int too_large = 100; /* CURLE_TOO_LARGE, from libcurl 8.6 on */

    if (r->has_trouble)
        return -1;
    if (result == CURLE_OK && r->at == HTTP_AT_BODY)
        return 0;
    if (result == CURLE_OUT_OF_MEMORY || (int)result == too_large)
        return trouble_set(r->trouble, TROUBLE_OVER_LIMIT, HTTP_TOO_MANY);
    return trouble_set(r->trouble, TROUBLE_UNKNOWN, "%s",
                       result == CURLE_WEIRD_SERVER_REPLY ||
                               result == CURLE_UNSUPPORTED_PROTOCOL
                           ? HTTP_MALFORMED
                           : "reset");
}

/* ---- the request ---- */

static bool
http_is_visible(const char *text, char except)
{
    for (const char *c = text; *c != '\0'; c++)
        if (*c < '!' || *c > '~' || *c == except)
            return false;
    return text[0] != '\0';
}

static void
http_free_lines(struct curl_slist **lines)
{
    curl_slist_free_all(*lines);
}

static void
http_append(struct curl_slist **lines, const char *line)
{
    if ((*lines = curl_slist_append(*lines, line)) == NULL)
        arena_out_of_memory(strlen(line));
}

static bool
http_declares(const struct transport_request *r, const char *name)
{
    for (size_t i = 0; i < r->header_count; i++)
        if (strcasecmp(r->headers[i].name, name) == 0)
            return true;
    return false;
}

/* For libcurl, "Name:" removes a header of its own, and "Name;" is empty. */
static bool
http_list_headers(const struct transport_request *r, struct curl_slist **lines)
{
    static const char *const usual[][2] = {
        {"Accept-Encoding", "Accept-Encoding: identity"},
        {"Accept", "Accept:"},
        {"Content-Type", "Content-Type:"},
        {"Expect", "Expect:"}};
    SCOPED_BUF(line);

    buf_printf(&line, r->to.port == 80 ? "Host: %s" : "Host: %s:%u",
               r->server_name, r->to.port);
    if (!http_declares(r, "Host"))
        http_append(lines, line.data);
    for (size_t i = 0; i < ARRAY_LEN(usual); i++)
        if (!http_declares(r, usual[i][0]))
            http_append(lines, usual[i][1]);
    for (size_t i = 0; i < r->header_count; i++) {
        const char *name = r->headers[i].name, *value = r->headers[i].value;
        bool is_blank = text_trim(text_span(value)).len == 0;

        buf_reset(&line);
        buf_puts(&line, name);
        buf_puts(&line, is_blank ? ";" : ": ");
        if (!http_is_visible(name, ':') ||
            !text_put_latin1(&line, is_blank ? "" : value) ||
            (strpbrk(value, "\r\n") != NULL &&
             pattern_finds(PATTERN("\r(?!\n)|\n(?![ \t]+\\S)"), value)))
            return false;
        http_append(lines, line.data);
    }
    return true;
}

static void
http_set_request(CURL *easy, const struct transport_request *r,
                 const struct curl_slist *lines)
{
    curl_easy_setopt(easy, CURLOPT_HTTPGET, 1L);
    if (strcmp(r->method, "HEAD") == 0) {
        curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
    } else if (r->body != NULL || text_is_among(r->method, "PUT POST PATCH")) {
        curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE,
                         (curl_off_t)r->body_len);
        curl_easy_setopt(easy, CURLOPT_POSTFIELDS, r->body ?: "");
    }
    curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, r->method);
    curl_easy_setopt(easy, CURLOPT_REQUEST_TARGET, r->path);
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, lines);
}

/* ---- the contract ---- */

static int
http_send(void *state, const struct transport_request *request,
          struct transport_response *ret, struct trouble *t)
{
    CLEANUP(http_free_lines) struct curl_slist *lines = NULL;
    struct http_reader reader = {.response = ret,
                                 .trouble = t,
                                 .wants_body = strcmp(request->method, "HEAD"),
                                 .name.max = SIZE_MAX / 2,
                                 .value.max = SIZE_MAX / 2};
    struct wire *wire = state;
    CURLcode result;
    int rc;

    if (!http_is_visible(request->path, '\0') ||
        !http_list_headers(request, &lines))
        return trouble_set(t, TROUBLE_FAILED | TROUBLE_FINAL, "invalid_header");
    http_set_request(wire_handle(wire), request, lines);
    curl_easy_setopt(wire_handle(wire), CURLOPT_HEADERDATA, &reader);
    curl_easy_setopt(wire_handle(wire), CURLOPT_WRITEDATA, &reader);
    rc = wire_transfer(wire, request, &result, t) < 0
             ? -1
             : http_conclude(&reader, result);
    /* libcurl would send HTTP/1.0 on the connection of such a response. */
    if (rc < 0 || reader.is_old)
        wire_hang_up(wire);
    buf_release(&reader.name);
    buf_release(&reader.value);
    return rc;
}

static void *
http_open(const struct transport_setting *setting, struct error *err)
{
    struct wire *wire =
        wire_new(setting, json_get_bool(setting->options, "http2"), err);
    CURL *easy = wire == NULL ? NULL : wire_handle(wire);

    if (wire == NULL)
        return NULL;
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, http_on_line);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, http_on_body);
    curl_easy_setopt(easy, CURLOPT_HTTP09_ALLOWED, 1L);
    curl_easy_setopt(easy, CURLOPT_HTTP_CONTENT_DECODING, 0L);
    curl_easy_setopt(easy, CURLOPT_EXPECT_100_TIMEOUT_MS, 1L);
    return wire;
}

static void
http_close(void *state)
{
    wire_free(state);
}

static bool
http_parse_status(const json_t *given, int *ret_code)
{
    const char *text = json_string_value(given);
    json_int_t code =
        json_string_length(given) == 3 && text_is_digits(text_span(text))
            ? strtol(text, NULL, 10)
            : json_integer_value(given);

    if (code < 100 || code > 599)
        return false;
    *ret_code = (int)code;
    return true;
}

const struct transport_ops transport_http_ops = {
    .name = "http",
    .target_key = "path",
    .conditions_hint = "HTTP statuses such as 404, or conditions such as "
                       "{status: 409, /error: busy}",
    .expired = "401",
    .logged_in = "[200, 201, 202, 204, 302, 303]", /* a form redirects */
    .parse_status = http_parse_status,
    .open = http_open,
    .send = http_send,
    .close = http_close,
};
