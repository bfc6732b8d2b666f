/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An exchange first reads what a kept connection has got meanwhile, and
 * replaces it after its end or a GOAWAY. Then it submits the stream, and writes
 * and reads until that ends.
 *
 * Failure modes: only the dial and the handshake fail definitely. A connection
 * is kept only after a stream that both sides have ended. Any other is closed,
 * without a frame that would cancel the request.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <nghttp2/nghttp2.h>
#include <openssl/err.h>
#include <poll.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "base/arena.h"
#include "base/array.h"
#include "base/clock.h"
#include "systems/requests/grpc/channel.h"
#include "systems/requests/tls.h"

/* A whole record of TLS fits, so OpenSSL keeps nothing that poll() misses. */
constexpr size_t CHANNEL_BLOCK_SIZE = SSL3_RT_MAX_PLAIN_LENGTH;
/* The reader takes all data at once, so flow control need not slow a server. */
constexpr int32_t CHANNEL_WINDOW_BYTES = 1 << 30;

struct channel_link {
    char *node, *host;
    uint16_t port;
    nghttp2_session *session; /* NULL while disconnected */
    int fd;
    SSL *tls; /* NULL: plain text */
    bool has_read, is_unwritable;
};

struct channel {
    const struct transport_setting *setting;
    nghttp2_session_callbacks *callbacks;
    struct channel_link *links;
    size_t link_count, link_cap;
    struct buf frames; /* which the socket has not taken yet */

    struct channel_exchange {
        struct channel_link *link;
        struct channel_reader *reader;
        int32_t stream;
        struct span unsent; /* the rest of the body */
        bool is_framed;     /* the request's last frame has been made */
        bool is_answered, is_closed, speaks_http1;
        const char *alert; /* of TLS */
    } now;
};

/* ---- nghttp2's callbacks ---- */

static ssize_t
channel_give_body(nghttp2_session *session, int32_t stream, uint8_t *out,
                  size_t len, uint32_t *flags, nghttp2_data_source *source,
                  void *channel)
{
    struct channel_exchange *x = &((struct channel *)channel)->now;

    len = MIN(len, x->unsent.len);
    memcpy(out, x->unsent.text, len);
    x->unsent = (struct span){x->unsent.text + len, x->unsent.len - len};
    if ((x->is_framed = x->unsent.len == 0))
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)len;
}

/* It also gets the fields that nghttp2 calls invalid, such as an error's
 * message that ends in a space. */
static int
channel_on_field(nghttp2_session *session, const nghttp2_frame *frame,
                 const uint8_t *name, size_t name_len, const uint8_t *value,
                 size_t value_len, uint8_t flags, void *channel)
{
    struct channel_exchange *x = &((struct channel *)channel)->now;

    if (frame->hd.stream_id != x->stream ||
        !nghttp2_check_header_name(name, name_len))
        return 0;
    return x->reader->on_field(x->reader, (const char *)name,
                               (struct span){(const char *)value, value_len})
               ? 0
               : NGHTTP2_ERR_CALLBACK_FAILURE;
}

static int
channel_on_data(nghttp2_session *session, uint8_t flags, int32_t stream,
                const uint8_t *data, size_t len, void *channel)
{
    struct channel_exchange *x = &((struct channel *)channel)->now;

    return stream != x->stream ||
                   x->reader->on_data(x->reader,
                                      (struct span){(const char *)data, len})
               ? 0
               : NGHTTP2_ERR_CALLBACK_FAILURE;
}

static int
channel_on_frame(nghttp2_session *session, const nghttp2_frame *frame,
                 void *channel)
{
    struct channel_exchange *x = &((struct channel *)channel)->now;

    x->is_answered |=
        frame->hd.stream_id == x->stream &&
        (frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
        frame->hd.flags & NGHTTP2_FLAG_END_STREAM;
    return 0;
}

static int
channel_on_close(nghttp2_session *session, int32_t stream, uint32_t code,
                 void *channel)
{
    struct channel_exchange *x = &((struct channel *)channel)->now;

    x->is_closed |= stream == x->stream;
    return 0;
}

/* ---- a connection ---- */

/* With unread bytes, close() would send a reset that may overtake the request.
 */
static void
channel_hang_up(struct channel_link *l)
{
    char unread[4096];

    if (l->session == NULL)
        return;
    nghttp2_session_del(TAKE(l->session));
    SSL_free(TAKE(l->tls));
    shutdown(l->fd, SHUT_RDWR);
    while (recv(l->fd, unread, sizeof(unread), 0) > 0)
        continue;
    close(l->fd);
}

static int
channel_connect(struct channel *c, const struct transport_request *r,
                struct trouble *t)
{
    static const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, CHANNEL_WINDOW_BYTES}};
    struct connector *connector = c->setting->connector;
    int64_t left_ns = r->deadline_ns - clock_now_ns(clock_monotonic());
    struct channel_link *l = c->now.link;

    l->fd = connector->connect(connector, &r->to, MAX(left_ns, NS_PER_MS), t);
    if (l->fd < 0)
        return -1;
    fcntl(l->fd, F_SETFL, fcntl(l->fd, F_GETFL) | O_NONBLOCK);
    if (c->setting->tls != NULL &&
        (l->tls = tls_connect_h2(c->setting->tls, l->fd, r, t)) == NULL) {
        close(l->fd);
        return -1;
    }
    l->has_read = l->is_unwritable = false;
    if (nghttp2_session_client_new(&l->session, c->callbacks, c) != 0 ||
        nghttp2_submit_settings(l->session, 0, settings, ARRAY_LEN(settings)) ||
        nghttp2_session_set_local_window_size(l->session, 0, 0,
                                              CHANNEL_WINDOW_BYTES) != 0)
        arena_out_of_memory(0);
    return 0;
}

/* Takes the result of a read or write. Returns the bytes that it moved, 0 if it
 * would block, or -1 at the end of the connection. */
static ssize_t
channel_count_bytes(struct channel_exchange *x, ssize_t result)
{
    int why;

    if (result > 0)
        return result;
    if (x->link->tls == NULL)
        return result < 0 && (errno == EAGAIN || errno == EINTR) ? 0 : -1;
    why = SSL_get_error(x->link->tls, (int)result);
    /* In TLS 1.3 a server rejects a client only after the handshake. */
    if (why == SSL_ERROR_SSL &&
        ERR_GET_REASON(ERR_peek_error()) >= SSL_AD_REASON_OFFSET)
        x->alert = ERR_reason_error_string(ERR_peek_error());
    ERR_clear_error();
    return why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE ? 0 : -1;
}

/* Passes one block to nghttp2. Returns as channel_count_bytes() does. */
static ssize_t
channel_read(struct channel_exchange *x)
{
    struct channel_link *l = x->link;
    uint8_t block[CHANNEL_BLOCK_SIZE];
    ssize_t len = channel_count_bytes(
        x, l->tls != NULL ? SSL_read(l->tls, block, sizeof(block))
                          : recv(l->fd, block, sizeof(block), 0));

    if (len <= 0)
        return len;
    x->speaks_http1 = !l->has_read && len >= 5 && !memcmp(block, "HTTP/", 5);
    l->has_read = true;
    return x->speaks_http1 ||
                   nghttp2_session_mem_recv(l->session, block, (size_t)len) < 0
               ? -1
               : len;
}

/* Writes until the socket is full. Small frames leave together. An error does
 * not end the exchange, because a response may still wait to be read. */
static void
channel_write(struct channel *c)
{
    struct channel_link *l = c->now.link;
    struct buf *out = &c->frames;

    while (!l->is_unwritable) {
        const uint8_t *frame;
        ssize_t len;

        while (out->len < CHANNEL_BLOCK_SIZE &&
               (len = nghttp2_session_mem_send(l->session, &frame)) > 0)
            buf_append(out, frame, (size_t)len);
        if (out->len == 0)
            return;
        len = channel_count_bytes(
            &c->now, l->tls != NULL
                         ? SSL_write(l->tls, out->data, (int)out->len)
                         : send(l->fd, out->data, out->len, 0));
        l->is_unwritable = len < 0;
        if (len <= 0)
            return;
        memmove(out->data, out->data + len, out->len -= (size_t)len);
    }
}

/* Reads what an idle connection has got, and returns whether it takes a stream.
 * After a GOAWAY, nghttp2 does not want to read. */
static bool
channel_is_usable(struct channel_exchange *x, int64_t deadline_ns)
{
    nghttp2_session *session = x->link->session;
    ssize_t len;

    if (session == NULL)
        return false;
    while ((len = channel_read(x)) > 0 &&
           clock_now_ns(clock_monotonic()) < deadline_ns)
        continue;
    return len == 0 && nghttp2_session_want_read(session) &&
           nghttp2_session_get_next_stream_id(session) < INT32_MAX;
}

/* ---- an exchange ---- */

static struct channel_link *
channel_find_link(struct channel *c, const struct transport_endpoint *to)
{
    for (size_t i = 0; i < c->link_count; i++)
        if (c->links[i].port == to->port &&
            strcmp(c->links[i].node, to->node) == 0 &&
            strcmp(c->links[i].host, to->host) == 0)
            return &c->links[i];
    ARRAY_GROW(c->links, c->link_count, c->link_cap, 4);
    c->links[c->link_count] = (struct channel_link){
        .node = xstrdup(to->node), .host = xstrdup(to->host), .port = to->port};
    return &c->links[c->link_count++];
}

static nghttp2_nv
channel_field(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, strlen(name),
                        strlen(value), NGHTTP2_NV_FLAG_NONE};
}

static void
channel_submit(struct channel *c, const struct transport_request *r,
               struct channel_reader *reader)
{
    CLEANUP_FREE nghttp2_nv *fields =
        xcalloc(3 + r->header_count, sizeof(*fields));
    struct channel_link *l = c->now.link;
    size_t count = 0;

    fields[count++] = channel_field(":method", "POST");
    fields[count++] = channel_field(":scheme", l->tls ? "https" : "http");
    fields[count++] = channel_field(":path", r->path);
    for (size_t i = 0; i < r->header_count; i++)
        fields[count++] =
            channel_field(r->headers[i].name, r->headers[i].value);
    c->now = (struct channel_exchange){
        .link = l,
        .reader = reader,
        .unsent = {r->body, r->body_len},
        .stream = nghttp2_submit_request(
            l->session, NULL, fields, count,
            &(nghttp2_data_provider){.read_callback = channel_give_body},
            NULL)};
    if (c->now.stream < 0)
        arena_out_of_memory(0);
}

/* Returns false at the deadline. */
static bool
channel_run(struct channel *c, const struct transport_request *r)
{
    struct channel_exchange *x = &c->now;
    struct channel_link *l = x->link;
    int64_t deadline_ns = r->deadline_ns;

    for (;;) {
        channel_write(c);
        if (x->is_answered || x->is_closed ||
            !nghttp2_session_want_read(l->session))
            return true;
        if (r->hang_up_ns > 0 && x->is_framed && c->frames.len == 0)
            deadline_ns = MIN(deadline_ns,
                              clock_now_ns(clock_monotonic()) + r->hang_up_ns);
        if (!transport_await(l->fd,
                             c->frames.len > 0 && !l->is_unwritable
                                 ? POLLIN | POLLOUT
                                 : POLLIN,
                             deadline_ns))
            return false;
        if (channel_read(x) < 0) {
            l->is_unwritable = true;
            return true;
        }
    }
}

int
channel_exchange(struct channel *c, const struct transport_request *request,
                 struct channel_reader *reader, struct trouble *t)
{
    struct channel_link *l = channel_find_link(c, &request->to);
    struct channel_exchange *x = &c->now;
    bool is_in_time;

    *x = (struct channel_exchange){.link = l, .stream = -1};
    if (l->tls != NULL) /* SSL_get_error() needs an empty queue */
        ERR_clear_error();
    if (!channel_is_usable(x, request->deadline_ns)) {
        channel_hang_up(l);
        if (channel_connect(c, request, t) < 0)
            return -1;
    }
    channel_submit(c, request, reader);
    is_in_time = channel_run(c, request);
    if (!x->is_answered || !x->is_closed || l->is_unwritable ||
        c->frames.len > 0)
        channel_hang_up(l);
    buf_reset(&c->frames);
    if (x->speaks_http1)
        return trouble_set(t, TROUBLE_MISREAD,
                           "malformed_reply: the server speaks HTTP/1, not "
                           "gRPC");
    if (x->alert != NULL && !x->is_answered)
        return trouble_set(t, TROUBLE_UNKNOWN, "tls: %s", x->alert);
    return is_in_time ? 0 : trouble_set(t, TROUBLE_UNKNOWN, "timeout");
}

struct channel *
channel_new(const struct transport_setting *setting)
{
    struct channel *c = xcalloc(1, sizeof(*c));
    nghttp2_session_callbacks *on;

    if (nghttp2_session_callbacks_new(&on) != 0)
        arena_out_of_memory(0);
    nghttp2_session_callbacks_set_on_header_callback(on, channel_on_field);
    nghttp2_session_callbacks_set_on_invalid_header_callback(on,
                                                             channel_on_field);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(on,
                                                              channel_on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(on, channel_on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(on,
                                                           channel_on_close);
    *c = (struct channel){
        .setting = setting, .callbacks = on, .frames.max = SIZE_MAX / 2};
    return c;
}

void
channel_free(struct channel *c)
{
    for (size_t i = 0; i < c->link_count; i++) {
        channel_hang_up(&c->links[i]);
        free(c->links[i].node);
        free(c->links[i].host);
    }
    nghttp2_session_callbacks_del(c->callbacks);
    buf_release(&c->frames);
    free(c->links);
    free(c);
}
