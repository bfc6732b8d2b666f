/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One HTTP/1.1 request to a port of a node (base/dial.h), and what is
 * certain about it.
 *
 * A call puts at most one request on the wire. HTTP libraries resend a request
 * when a reused connection turns out to be dead; this client never does, and it
 * knows no redirects, authentication or proxies.
 *
 * Threads: one handle, one thread.  A handle keeps one idle connection to each
 * node between calls, unless the dial is not trusted.
 */
#ifndef ORDEAL_SYSTEMS_HTTP_H
#define ORDEAL_SYSTEMS_HTTP_H

#include <stddef.h>
#include <stdint.h>

#include "nodes/provider.h"
#include "systems/http-parser.h"

/* The largest reply of a system's API: a tick with 64 expired bundles. */
#define HTTP_BODY_BYTES_MAX (256u << 10)

enum http_outcome {
    HTTP_ANSWERED,  /* a whole reply came back */
    HTTP_REFUSED,   /* no connection: not one byte of the request left */
    HTTP_TIMEOUT,   /* the deadline passed first */
    HTTP_RESET,     /* the connection ended before the whole reply */
    HTTP_MALFORMED, /* not HTTP/1.x, or beyond the limits above */
};

struct http_request {
    const struct cluster *cluster;
    unsigned node;
    uint16_t port;
    int from;           /* DIAL_FROM_DRIVER, or a host of clients */
    const char *path;   /* "/v1/status", query included */
    const char *body;   /* JSON: makes it a POST; NULL: a GET */
    int64_t timeout_ns; /* from dialing to the last byte */
    size_t body_max;    /* 0: HTTP_BODY_BYTES_MAX */
};

struct http_reply {
    enum http_outcome outcome;
    long status;      /* of HTTP_ANSWERED */
    const char *body; /* NUL-terminated, valid until the next call */
    size_t body_len;
};

struct http;

struct http *http_new(void);
void http_free(struct http *h); /* NULL is fine */

/* Always fills *ret. */
void http_call(struct http *h, const struct http_request *request,
               struct http_reply *ret);

const char *http_outcome_name(enum http_outcome outcome); /* "timeout", ... */

#endif
