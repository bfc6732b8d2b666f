/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends a request to one of the system's own nodes, and records it with its
 * response. The driver masks secrets in that record, and then shortens it.
 */
#include "config.h"

#include <curl/curl.h>
#include <sys/param.h>
#define ZLIB_CONST
#include <zlib.h>

#include "base/arena.h"
#include "systems/requests/cookies.h"
#include "systems/requests/engine-internal.h"
#include "systems/requests/url.h"

/* Well above the driver's cut, so that this one splits no secret there. */
constexpr size_t TRANSMIT_RECORDED_BYTES_MAX = 300;
/* The requests of an attempt: the first two, and the last ones. */
constexpr size_t TRANSMIT_RECORDED_MAX = 5;
/* Many servers send a fixed Retry-After that is far longer than their outage,
 * and a client that slept so long would report no progress. Each 429 in a row
 * doubles this limit. */
constexpr double TRANSMIT_PAUSE_FIRST_MAX_S = 5;

#define TRANSMIT_CREDENTIAL_FIELD                                              \
    PATTERN("(?i)\"(?:(?:access|refresh|id|auth|session)_?token|api_?key|jwt|" \
            "password|(?:client_?)?secret|token(?=\" ?: ?\"[^\"]{16}))"        \
            "\" ?: ?\"([^\"]+)")

/* ---- where it goes ---- */

static struct transport_endpoint
transmit_endpoint(const json_t *node)
{
    return (struct transport_endpoint){
        .node = json_get_text(node, "node"),
        .role = json_get_string(node, "role"),
        .host = json_get_text(node, "host"),
        .port = (uint16_t)json_get_int(node, "port")};
}

static const char *
transmit_server_name(struct engine *e, const struct transport_endpoint *to)
{
    const char *role = to->role ?: to->node;
    const char *name =
        json_get_text(json_object_get(e->options, "tls"), "name");
    SCOPED_BUF(partly);
    SCOPED_BUF(filled);

    if (e->setting.tls == NULL)
        return to->host;
    if (name[0] == '\0')
        return role;
    pattern_replace(&partly, PATTERN("\\{node\\}"), name, strlen(name),
                    to->node);
    pattern_replace(&filled, PATTERN("\\{role\\}"), partly.data, partly.len,
                    role);
    return mempool_take(&e->now.pool, &filled);
}

static const char *
transmit_authority(struct engine *e)
{
    struct transport_endpoint asked = transmit_endpoint(e->now.question);

    return mempool_printf(&e->now.pool, "%s:%u",
                          transmit_server_name(e, &asked), asked.port);
}

/* Returns a host's name, and its addresses in the greeting's /etc/hosts. */
static json_t *
transmit_names_of(struct engine *e, const char *host)
{
    struct mempool *p = &e->now.pool;
    char *lines = mempool_printf(p, "%s", json_get_text(e->greeting, "hosts"));
    json_t *names = mempool_json(p, json_object());

    if (host[0] == '\0')
        return names;
    names_add(names, host);
    for (char *line; (line = strsep(&lines, "\n")) != NULL;)
        if (text_is_among(host, line))
            names_add(names, strsep(&line, " "));
    return names;
}

static bool
transmit_has_port(const json_t *node, long port)
{
    json_t *ports = json_object_get(node, "ports"), *one;
    size_t i;

    json_array_foreach (ports, i, one)
        if (json_integer_value(one) == port)
            return true;
    return json_get_int(node, "port") == port;
}

/* Finds the node of an absolute URL, and returns its path. Only a node's own
 * address and ports are ever dialled, whatever the URL says. */
static const char *
transmit_locate(struct engine *e, const char *url,
                struct transport_endpoint *ret)
{
    struct mempool *p = &e->now.pool;
    const json_t *nodes = json_object_get(e->greeting, "nodes"), *first = NULL;
    struct url u = url_split(p, url);
    json_t *names = transmit_names_of(e, u.host);

    for (size_t i = 0; i <= json_array_size(nodes); i++) {
        const json_t *node =
            i == 0 ? e->now.question : json_array_get(nodes, i - 1);
        struct transport_endpoint one = transmit_endpoint(node);

        if (!names_has(names, one.host) && !names_has(names, one.node) &&
            !names_has(names, one.role ?: ""))
            continue;
        if (u.port == URL_BAD_PORT)
            return ENGINE_STOP(e, TROUBLE_UNKNOWN, "malformed_reply");
        first = first ?: node;
        if (transmit_has_port(node, u.port)) {
            *ret = one;
            ret->port = (uint16_t)u.port;
            return url_target(p, &u);
        }
    }
    if (first == NULL &&
        !text_is_among(u.host, "localhost 127.0.0.1 0.0.0.0 ::1") &&
        strcmp(u.authority, transmit_authority(e)) != 0 &&
        !json_get_is(e->context.headers, "Host", u.authority))
        return ENGINE_STOP(
            e, TROUBLE_MISREAD,
            "not followed, because it is not a node's address: %s",
            text_one_line(p, text_span(u.authority)));
    *ret = transmit_endpoint(first ?: e->now.question);
    return url_target(p, &u);
}

const char *
transmit_resolve(struct engine *e, const char *link)
{
    struct mempool *p = &e->now.pool;
    const char *origin = mempool_printf(p, "http://%s", transmit_authority(e));

    return url_join(p, url_join(p, origin, e->now.url ?: ""), link);
}

json_t *
transmit_resolve_captured(struct engine *e, const char *link)
{
    struct transport_endpoint asked = transmit_endpoint(e->now.question), to;
    const char *url = transmit_resolve(e, link);
    const char *path = transmit_locate(e, url, &to);

    if (path == NULL)
        return NULL;
    if (strcmp(to.node, asked.node) == 0 && to.port == asked.port)
        url = path;
    return mempool_string(&e->now.pool, url, strlen(url));
}

/* Sets the endpoint and the path. Returns the URL to which links in the
 * response are relative. */
static const char *
transmit_aim(struct engine *e, const struct request *r, const char *url,
             struct transport_request *out)
{
    struct mempool *p = &e->now.pool;
    SCOPED_BUF(filled);
    char *text, *mark;

    if (url == NULL) {
        if (template_put(r->path, out->values, &filled, &e->trouble) < 0)
            return NULL;
        url = text = mempool_take(p, &filled);
        if (!r->begins_with_url) {
            out->to = transmit_endpoint(e->now.question);
            return out->path = url;
        }
        /* The link and the request may each have a query. */
        if (names_has(r->declared, "query") && (mark = strchr(text, '?')) &&
            (mark = strchr(mark + 1, '?')))
            *mark = '&';
        url = url_join(
            p, mempool_printf(p, "http://%s/", transmit_authority(e)), text);
    }
    out->path = transmit_locate(e, url, &out->to);
    return out->path == NULL ? NULL : url;
}

/* ---- Retry-After ---- */

/* Sends nothing unless half of the attempt's time is left after the pause. */
static int
transmit_await_pause(struct engine *e, const char *node)
{
    const json_t *pause = json_object_get(e->pauses, node);
    int64_t left_ns, wait_ns;

    if (pause == NULL)
        return 0;
    left_ns = engine_left_ns(e);
    wait_ns = json_get_int(pause, "until_ns") - clock_now_ns(clock_monotonic());
    if (wait_ns > 0)
        clock_sleep_ns(clock_monotonic(), MIN(wait_ns, left_ns));
    if (wait_ns <= left_ns / 2)
        return 0;
    json_object_set(e->now.facts, "http_status",
                    json_object_get(pause, "status"));
    /* The analyzer knows this prefix. */
    return trouble_set(&e->trouble, TROUBLE_FAILED,
                       "http_%d_not_sent: the node gave a Retry-After",
                       (int)json_get_int(pause, "status"));
}

/* Returns 0 without a valid Retry-After. A date counts from the server's clock.
 */
static double
transmit_retry_after_s(const struct response *r)
{
    const char *asked = response_header(r, "retry-after") ?: "";
    const char *date = response_header(r, "date") ?: "";
    char *end;
    double wait_s = strtod(asked, &end);
    time_t until, now;

    if (*end == '\0')
        return wait_s > 0 ? wait_s : 0;
    until = curl_getdate(asked, NULL);
    now = date[0] == '\0' ? time(NULL) : curl_getdate(date, NULL);
    return until == -1 || now == -1 ? 0 : difftime(until, now);
}

static void
transmit_note_pause(struct engine *e, const char *node,
                    const struct response *r)
{
    const json_t *last = json_object_get(e->pauses, node);
    int status = r->got.status;
    double longest_s = status == 429 && json_get_int(last, "status") == 429
                           ? MIN(2 * json_get_number(last, "longest_s"), 1e9)
                           : TRANSMIT_PAUSE_FIRST_MAX_S;
    double wait_s;

    json_object_del(e->pauses, node);
    if ((status != 429 && status != 503) || e->capability == NULL ||
        (wait_s = transmit_retry_after_s(r)) <= 0)
        return;
    json_object_set_new(
        e->pauses, node,
        json_pack("{s:I, s:f, s:i}", "until_ns",
                  (json_int_t)(clock_now_ns(clock_monotonic()) +
                               (int64_t)(MIN(wait_s, longest_s) * NS_PER_S)),
                  "longest_s", longest_s, "status", status));
}

/* ---- headers ---- */

/* A header that is sent: a template with its values, or else a text. */
struct transmit_header {
    const char *name;
    const struct header_template *declared;
    const json_t *values;
    const char *text;
    bool is_shown;
};

struct transmit_headers {
    struct transmit_header *at;
    size_t count;
};

/* Returns the header of that name in any case, or a new one at the end. */
static struct transmit_header *
transmit_header(struct transmit_headers *all, const char *name)
{
    REQUEST_EACH (h, *all)
        if (strcasecmp(h->name, name) == 0)
            return h;
    all->at[all->count].name = name;
    return &all->at[all->count++];
}

/* A read gets no idempotency key, and a login no token. Braces around anything
 * but an argument are text. The other requests of a list get keys of their own.
 */
static void
transmit_choose_shared(struct engine *e, const struct transmission *t,
                       const struct header_template *h,
                       struct transmit_headers *all)
{
    struct transmit_header chosen = {h->name, h, t->values, NULL, true};
    bool is_known = true, comes_later = false;
    const char *name;
    json_t *unused;

    json_object_foreach (h->value->names, name, unused) {
        if (names_has(t->values, name))
            continue;
        is_known = false;
        comes_later |=
            strcmp(name, "operation") == 0 || names_has(e->captured, name);
    }
    if (t->request->is_side_step && names_has(h->value->names, "operation") &&
        names_has(t->values, "operation")) {
        if (!is_known || strcmp(t->request->method, "GET") == 0)
            return;
        chosen.values = mempool_with(&e->now.pool, t->values, "operation",
                                     engine_random_id(e));
        chosen.is_shown = false;
    } else if (comes_later) {
        return;
    } else if (!is_known) {
        chosen = (struct transmit_header){
            .name = h->name,
            .text = text_word_of(&e->now.pool, h->source).text};
    }
    *transmit_header(all, h->name) = chosen;
}

static struct transmit_headers
transmit_choose_headers(struct engine *e, const struct transmission *t,
                        const json_t *values)
{
    struct mempool *p = &e->now.pool;
    struct transmit_headers all = {
        .at = mempool_alloc(
            p, e->shared.headers.count + t->request->headers.count + 2,
            sizeof(*all.at))};

    REQUEST_EACH (h, e->shared.headers)
        transmit_choose_shared(e, t, h, &all);
    if (t->basic != NULL) {
        struct transmit_header *h = transmit_header(&all, "Authorization");

        if (h->declared == NULL ||
            !names_meet(h->declared->value->names, e->captured))
            *h = (struct transmit_header){
                .name = "Authorization",
                .text = mempool_printf(p, "Basic %s", t->basic)};
    }
    REQUEST_EACH (h, t->request->headers)
        *transmit_header(&all, h->name) =
            (struct transmit_header){h->name, h, values, NULL, true};
    return all;
}

static void
transmit_add_cookies(struct engine *e, const struct transmission *t,
                     const char *path, struct transmit_headers *all)
{
    struct transmit_header *h;
    SCOPED_BUF(cookies);

    for (size_t i = 0; i < ARRAY_LEN(t->jars); i++)
        if (json_object_size(t->jars[i]) > 0)
            cookies_put(&cookies, t->jars[i], path);
    if (cookies.len == 0)
        return;
    h = transmit_header(all, "Cookie");
    h->text = mempool_printf(&e->now.pool, "%s%s%s", h->text ?: "",
                             h->text && h->text[0] ? "; " : "", cookies.data);
}

/* The record shows the headers with arguments, unless they may be credentials.
 */
static int
transmit_fill_headers(struct engine *e, const struct transmission *t,
                      struct transport_request *out, struct buf *shown)
{
    struct transmit_headers all = transmit_choose_headers(e, t, out->values);
    struct transport_header *filled;

    REQUEST_EACH (h, all) {
        const struct text_template *value =
            h->declared ? h->declared->value : NULL;
        SCOPED_BUF(text);

        if (value == NULL)
            continue;
        if (template_put(value, h->values, &text, &e->trouble) < 0)
            return -1;
        if (strlen(buf_text(&text)) != text.len)
            return trouble_set(&e->trouble, TROUBLE_FAILED | TROUBLE_FINAL,
                               "invalid_header");
        h->text = mempool_take(&e->now.pool, &text);
        if (h->is_shown && value->slot_count > 0 && !t->is_private &&
            !h->declared->is_credential &&
            !names_meet(value->names, e->captured))
            buf_printf(shown, " [%s: %s]", h->name, h->text);
    }
    transmit_add_cookies(e, t, out->path, &all);
    out->headers = filled =
        mempool_alloc(&e->now.pool, all.count, sizeof(*filled));
    REQUEST_EACH (h, all)
        filled[out->header_count++] =
            (struct transport_header){h->name, h->text};
    return 0;
}

/* ---- the body ---- */

/* It has no time in it, so a retry has the same bytes. */
static void
transmit_compress(struct mempool *p, struct transport_request *out)
{
    constexpr int os_unix = 3;
    z_stream z = {.next_in = (const Bytef *)out->body,
                  .avail_in = (uInt)out->body_len};
    gz_header header = {.os = os_unix};

    if (deflateInit2(&z, Z_BEST_COMPRESSION, Z_DEFLATED, MAX_WBITS + 16, 8,
                     Z_DEFAULT_STRATEGY) != Z_OK)
        arena_out_of_memory(out->body_len);
    deflateSetHeader(&z, &header);
    z.avail_out = (uInt)deflateBound(&z, z.avail_in);
    z.next_out = mempool_alloc(p, z.avail_out, 1);
    out->body = (const char *)z.next_out;
    deflate(&z, Z_FINISH);
    out->body_len = z.total_out;
    deflateEnd(&z);
}

static int
transmit_fill_body(struct engine *e, const struct transmission *t,
                   struct transport_request *out, struct buf *shown)
{
    SCOPED_BUF(text);

    if (t->request->body == NULL)
        return 0;
    if (template_put(t->request->body, out->values, &text, &e->trouble) < 0)
        return -1;
    out->body_len = text.len;
    out->body = mempool_take(&e->now.pool, &text);
    if (!t->is_private) {
        buf_puts(shown, " ");
        buf_append(shown, out->body, out->body_len);
    }
    if (t->request->compressed)
        transmit_compress(&e->now.pool, out);
    return 0;
}

/* ---- the record ---- */

/* Appends one line of the record. A padded value loses its filler
 * (systems/program/padding.h), which no history needs. */
static void
transmit_record(struct engine *e, json_t *record, struct buf *text)
{
    size_t len = text_trim((struct span){text->data, text->len}).len;
    const char *line = text->data;
    SCOPED_BUF(unpadded);

    for (char *c = text->data; (c = memchr(c, '\0', len - (size_t)(c - line)));)
        *c = ' ';
    if (json_get_bool(e->now.question, "padded")) {
        pattern_replace(&unpadded, PATTERN("(:[0-9]+:)[a-pA-P]+"), line, len,
                        "...");
        line = unpadded.data;
        len = unpadded.len;
    }
    json_array_append_new(record, json_stringn_nocheck(line, len));
}

static json_t *
transmit_record_request(struct engine *e, struct buf *shown)
{
    json_t *records = engine_fact_list(e, "exchange"), *record = json_array();

    if (json_array_size(records) == TRANSMIT_RECORDED_MAX) {
        json_array_set_new(records, 2, json_pack("[s]", "..."));
        json_array_remove(records, 3);
    }
    json_array_append_new(records, record);
    transmit_record(e, record, shown);
    return record;
}

static void
transmit_mask_credentials(char *text, size_t len)
{
    /* These are faster to find than the field. */
    static const char *const words[] = {"token", "api", "jwt", "password",
                                        "secret"};
    bool may_have = false;

    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        may_have |= strcasestr(text, words[i]) != NULL;
    for (struct match m = {0};
         may_have && pattern_next(TRANSMIT_CREDENTIAL_FIELD, text, len, &m);)
        memset(text + (m.group[1].text - text), '*', m.group[1].len);
}

static void
transmit_record_response(struct engine *e, const struct transmission *t,
                         struct response *r, json_t *record)
{
    SCOPED_BUF(text);
    json_t *name;
    size_t i;

    buf_puts(&text, response_status(r));
    if (!t->is_private || r->got.status >= 400) {
        json_array_foreach (t->request->read_headers, i, name) {
            const char *value = response_header(r, json_string_value(name));

            if (value != NULL && value[0] != '\0')
                buf_printf(&text, " [%s: %s]", json_string_value(name), value);
        }
        buf_puts(&text, " ");
        i = text.len;
        text_put_valid(&text, buf_text(&r->got.body),
                       MIN(r->got.body.len, TRANSMIT_RECORDED_BYTES_MAX));
        for (size_t at = i; at < text.len; at++)
            text.data[at] = text.data[at] ?: ' ';
        transmit_mask_credentials(text.data + i, text.len - i);
    }
    transmit_record(e, record, &text);
}

struct response *
transmit(struct engine *e, const struct transmission *t)
{
    const struct request *r = t->request;
    bool mutation = names_has(t->values, "operation");
    struct mempool *p = &e->now.pool;
    struct transport_request out = {
        .method = r->method,
        .declared = r->declared,
        .values = mutation || !names_has(r->names, "operation")
                      ? t->values
                      : mempool_with(p, t->values, "operation",
                                     mempool_string(p, "", 0)),
        .hang_up_ns = mutation && !r->preparatory ? e->now.hang_up_ns : 0};
    const char *url = transmit_aim(e, r, t->url, &out);
    struct response *response;
    SCOPED_BUF(shown);
    json_t *record;

    if (url == NULL || transmit_await_pause(e, out.to.node) < 0)
        return NULL;
    buf_printf(&shown, "%s %s", r->method, out.path);
    if (transmit_fill_headers(e, t, &out, &shown) < 0 ||
        transmit_fill_body(e, t, &out, &shown) < 0)
        return NULL;
    record = transmit_record_request(e, &shown);
    json_object_del(e->now.facts, "http_status");
    e->now.url = url;
    out.server_name = transmit_server_name(e, &out.to);
    out.deadline_ns = clock_now_ns(clock_monotonic()) + engine_left_ns(e);
    response = response_new(p, e->context.transport);
    if (e->context.transport->send(e->transport, &out, &response->got,
                                   &e->trouble) < 0 ||
        response_decode(response, &e->trouble) < 0)
        return NULL;
    json_object_set_new_nocheck(e->now.facts, "http_status",
                                json_integer(response->got.status));
    transmit_note_pause(e, out.to.node, response);
    transmit_record_response(e, t, response, record);
    return response;
}
