/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A transport carries the requests of the engine (engine.h) in one protocol.
 * The engine owns templates, places, conditions, logins, captures, pages and
 * polling. A transport gets a request whose placeholders are filled, puts it on
 * the wire at most once, and returns the response as a status, headers and a
 * body, into which places point.
 *
 *   translate, parse_status    a description is read; no server is needed
 *   open -> check ... -> send ... -> close           one client
 *
 * The engine reads requests in the keys of HTTP. Another protocol translates
 * its own into them, and converts a JSON body to and from its encoding.
 *
 * Threads: one open transport, one thread.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_TRANSPORT_H
#define ORDEAL_SYSTEMS_REQUESTS_TRANSPORT_H

#include <jansson.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/dial.h"
#include "base/error.h"
#include "systems/requests/trouble.h"

/* The largest body of a response, before and after it is decoded. */
constexpr size_t TRANSPORT_BODY_BYTES_MAX = 64 << 20;
#define TRANSPORT_TOO_LARGE "a response has more than 64 MiB"

/* A port of a node, as clients know it. */
struct transport_endpoint {
    const char *node;
    const char *role; /* NULL: the system has none */
    const char *host;
    uint16_t port;
};

/* The only way to a server. */
struct connector {
    /* Returns a connected, blocking stream socket, which the caller closes. It
     * need not be TCP. After -1, the trouble is TROUBLE_FAILED. */
    int (*connect)(struct connector *c, const struct transport_endpoint *to,
                   int64_t timeout_ns, struct trouble *t);
};

/* The option 'tls'. Certificates are always verified. The files were readable
 * when the client began, and their paths do not depend on the directory. */
struct transport_tls {
    const char *ca;         /* NULL: the host's authorities */
    const char *cert, *key; /* NULL: none; the key may be in 'cert' */
};

/* All of it outlives the transport. */
struct transport_setting {
    const json_t *options;           /* of 'protocol', with secrets revealed */
    const char *directory;           /* to which their paths are relative */
    const struct transport_tls *tls; /* NULL: plain text */
    struct connector *connector;
};

struct transport_header {
    const char *name, *value; /* UTF-8 */
};

struct transport_request {
    struct transport_endpoint to;
    /* The name that the certificate must have; without TLS, to.host. */
    const char *server_name;
    const char *method, *path;
    const struct transport_header *headers; /* gRPC's metadata */
    size_t header_count;
    const char *body; /* NULL: none */
    size_t body_len;
    /* The request after translate(), and the values of its placeholders: for
     * keys of the transport's own, such as the end of a stream. */
    const json_t *declared, *values;
    int64_t deadline_ns; /* of the monotonic clock, for all of send() */
    /* Above 0, Ordeal loses the response on purpose: send() waits only this
     * long once the whole request has left. The server must not be told. */
    int64_t hang_up_ns;
};

struct transport_response {
    /* The status in the protocol's own terms, which conditions compare. */
    int code;
    /* The HTTP status with the same meaning, from which the engine and the
     * driver tell successes, rejections and outages apart. */
    int status;
    /* Headers and trailers, as lists of values by their lowercase names. */
    json_t *headers;
    /* Text or JSON. A stream is the list of its messages, and an error has its
     * message and details. Its limit is TRANSPORT_BODY_BYTES_MAX. */
    struct buf body;
};

struct transport_ops {
    const char *name; /* of the protocol; errors begin with it: "http_404" */
    /* The key that a single request has, and a map of requests does not. */
    const char *target_key;
    /* For messages: "HTTP statuses such as 404, or conditions such as ...". */
    const char *conditions_hint;
    /* The defaults of 'expired', and of a login's 'ok', as JSON. */
    const char *expired, *logged_in;

    /* Reads a status of a condition as a response's 'code'. */
    bool (*parse_status)(const json_t *given, int *ret_code);
    /* Returns the state of one client. It connects to nothing yet. */
    void *(*open)(const struct transport_setting *setting, struct error *err);
    /*
     * Sends the request at most once, whatever happens to the connection, and
     * follows no redirect. Any status is a response. *ret comes empty. After -1
     * the trouble is TROUBLE_FAILED only if the server provably got no request.
     */
    int (*send)(void *state, const struct transport_request *request,
                struct transport_response *ret, struct trouble *t);
    void (*close)(void *state);

    /* The rest is optional. */

    /* Returns a new map with 'method', 'path', 'headers' and 'json' for a
     * declared request, such as a health check. Other keys stay, and it must
     * accept its own result. NULL: requests have those keys already. */
    json_t *(*translate)(const json_t *declared, struct error *err);
    /* Compares a translated request with the server's schema, before any is
     * sent. A schema that only the server has is checked in send(), whose
     * trouble is then FAILED, FINAL and MISREAD. NULL: there is no schema. */
    int (*check)(void *state, const json_t *declared, struct error *err);
    /* Returns a code's name, such as "NOT_FOUND". NULL: its number. */
    const char *(*status_name)(int code);
    /* Returns the HTTP status with a code's meaning. NULL: the code itself. */
    int (*http_status)(int code);
};

/* Returns the transport of a protocol, or NULL if it declares no requests. */
const struct transport_ops *transport_find(const char *protocol);

/* Appends a value of a header. Both are UTF-8. */
void transport_add_header(struct transport_response *r, const char *name,
                          const char *value);

/* For connectors: returns the socket of a dial, or why there is none. */
int transport_take_socket(const struct dial_answer *answer, struct trouble *t);
/* Waits for events of poll() on a socket. Returns false at the deadline. */
[[nodiscard]] bool transport_await(int fd, short events, int64_t deadline_ns);

extern const struct transport_ops transport_http_ops, transport_grpc_ops;

#endif
