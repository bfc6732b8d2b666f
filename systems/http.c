/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A call takes the node's idle connection or dials, writes the request once,
 * and parses the response. A complete response leaves the connection idle.
 *
 * Failure modes: only a failed dial is "refused". Any failure after it is
 * doubt, and aborts the connection, so that the kernel does not retransmit an
 * abandoned request after a partition has healed.
 */
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include "base/arena.h"
#include "base/clock.h"
#include "systems/http.h"

/* Below the idle timeouts of servers: a request that crosses the server's close
 * has an unknown outcome. */
#define HTTP_IDLE_NS_MAX (4 * NS_PER_S)

struct http_connection {
    int fd; /* -1: none */
    uint16_t port;
    int from;
    bool reusable; /* no proxy on the way hides that the node has closed it */
    int64_t idle_since_ns;
};

struct http {
    struct http_connection connections[NODE_COUNT_MAX];
    struct http_connection *busy; /* its response has not ended; or NULL */
    struct http_parser parser;
    struct buf request, body;
};

struct http *
http_new(void)
{
    struct http *h = xcalloc(1, sizeof(*h));

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        h->connections[i].fd = -1;
    buf_init(&h->request, SIZE_MAX / 2);
    buf_init(&h->body, HTTP_BODY_BYTES_MAX);
    return h;
}

static void
http_close(struct http_connection *c)
{
    if (c->fd >= 0)
        close(c->fd);
    c->fd = -1;
}

static void
http_abort(struct http *h)
{
    const struct linger at_once = {.l_onoff = 1};

    if (h->busy == NULL)
        return;
    setsockopt(h->busy->fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
    http_close(TAKE(h->busy));
}

void
http_free(struct http *h)
{
    if (h == NULL)
        return;
    http_abort(h);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        http_close(&h->connections[i]);
    buf_release(&h->request);
    buf_release(&h->body);
    free(h);
}

static bool
http_is_usable(const struct http_connection *c, const struct http_request *r,
               int64_t now_ns)
{
    char byte;

    return c->fd >= 0 && c->port == r->port && c->from == r->from &&
           now_ns - c->idle_since_ns < HTTP_IDLE_NS_MAX &&
           recv(c->fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 &&
           errno == EAGAIN;
}

/* dial_check() reports a dial that the harness could not make. */
static enum http_outcome
http_connect(struct http *h, const struct http_request *r, int64_t now_ns)
{
    struct http_connection *c = &h->connections[r->node];
    struct dial_answer answer;
    struct error err;

    if (!http_is_usable(c, r, now_ns)) {
        http_close(c);
        if (dial(r->cluster->dialer, r->node, r->port, r->from, r->timeout_ns,
                 &answer, &err) < 0 ||
            answer.outcome == DIAL_REFUSED)
            return HTTP_REFUSED;
        if (answer.outcome == DIAL_SILENT)
            return HTTP_TIMEOUT;
        *c = (struct http_connection){.fd = answer.fd,
                                      .port = r->port,
                                      .from = r->from,
                                      .reusable = answer.trusted};
    }
    h->busy = c;
    return HTTP_ANSWERED;
}

/* Returns false at the deadline. */
static bool
http_wait(const struct http *h, short events, int64_t deadline_ns)
{
    struct pollfd p = {.fd = h->busy->fd, .events = events};

    for (;;) {
        int64_t ns = deadline_ns - clock_now_ns(clock_monotonic());
        struct timespec ts = {.tv_sec = ns / NS_PER_S,
                              .tv_nsec = ns % NS_PER_S};

        if (ns <= 0)
            return false;
        if (ppoll(&p, 1, &ts, NULL) > 0)
            return true;
    }
}

static enum http_outcome
http_send(struct http *h, const struct http_request *r, int64_t deadline_ns)
{
    struct buf *b = &h->request;

    buf_reset(b);
    buf_printf(b,
               "%s %s HTTP/1.1\r\nHost: 127.0.0.1:%u\r\n"
               "Content-Type: application/json\r\n%s",
               r->body == NULL ? "GET" : "POST", r->path, r->port,
               h->busy->reusable ? "" : "Connection: close\r\n");
    if (r->body != NULL)
        buf_printf(b, "Content-Length: %zu\r\n", strlen(r->body));
    buf_printf(b, "\r\n%s", r->body == NULL ? "" : r->body);
    for (size_t at = 0; at < b->len;) {
        ssize_t n = send(h->busy->fd, b->data + at, b->len - at,
                         MSG_DONTWAIT | MSG_NOSIGNAL);

        if (n >= 0)
            at += (size_t)n;
        else if (errno != EAGAIN && errno != EINTR)
            return HTTP_RESET;
        else if (!http_wait(h, POLLOUT, deadline_ns))
            return HTTP_TIMEOUT;
    }
    return HTTP_ANSWERED;
}

/* Parses what one read brings, and releases the connection at the end of the
 * response. */
static enum http_outcome
http_receive(struct http *h, int64_t deadline_ns)
{
    struct http_parser *p = &h->parser;
    char data[16384];
    bool keep = false;
    ssize_t n;

    if (!http_wait(h, POLLIN, deadline_ns))
        return HTTP_TIMEOUT;
    n = recv(h->busy->fd, data, sizeof(data), MSG_DONTWAIT);
    if (n > 0)
        keep = http_parse(p, data, (size_t)n) == (size_t)n;
    else if (n == 0 && p->state == HTTP_AT_REST)
        p->state = HTTP_AT_END;
    else if (n == 0 || (errno != EAGAIN && errno != EINTR))
        return HTTP_RESET;
    if (p->state == HTTP_AT_END) {
        h->busy->idle_since_ns = clock_now_ns(clock_monotonic());
        if (!keep || !p->keep_alive || !h->busy->reusable)
            http_close(h->busy);
        h->busy = NULL;
    }
    return p->state == HTTP_AT_ERROR ? HTTP_MALFORMED : HTTP_ANSWERED;
}

void
http_call(struct http *h, const struct http_request *request,
          struct http_reply *ret)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());
    int64_t deadline_ns = now_ns + request->timeout_ns;
    enum http_outcome outcome;

    assert(request->timeout_ns > 0 && request->path[0] == '/');
    assert(request->node < NODE_COUNT_MAX);
    http_abort(h);
    http_parser_init(&h->parser, &h->body);
    h->body.max =
        request->body_max > 0 ? request->body_max : HTTP_BODY_BYTES_MAX;
    outcome = http_connect(h, request, now_ns);
    if (outcome == HTTP_ANSWERED)
        outcome = http_send(h, request, deadline_ns);
    while (outcome == HTTP_ANSWERED && h->parser.state < HTTP_AT_END)
        outcome = http_receive(h, deadline_ns);
    if (outcome != HTTP_ANSWERED)
        http_abort(h);
    *ret = (struct http_reply){
        .outcome = outcome,
        .status = outcome == HTTP_ANSWERED ? h->parser.status : 0,
        .body = buf_text(&h->body),
        .body_len = h->body.len};
}

const char *
http_outcome_name(enum http_outcome outcome)
{
    switch (outcome) {
    case HTTP_ANSWERED:
        return "answered";
    case HTTP_REFUSED:
        return "refused";
    case HTTP_TIMEOUT:
        return "timeout";
    case HTTP_RESET:
        return "reset";
    case HTTP_MALFORMED:
        return "malformed_reply";
    }
    return "?";
}
