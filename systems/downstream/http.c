/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libmicrohttpd parses requests and forms. A connection's thread stays in the
 * handler while its call waits, and watches the socket for a hang-up.
 *
 * Failure modes: an incomplete request is not a call, and has no effect.
 */
#include "config.h"

#include <microhttpd.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "base/log.h"
#include "systems/downstream/http.h"

#define HTTP_POLL_MS 20
#define HTTP_FORM_BUFFER_BYTES 65536

struct downstream_http {
    struct downstream *service;
    const json_t *map;
    unsigned node;
    struct MHD_Daemon *daemon;
    atomic_bool warned_of_read, warned_of_size;
};

static enum MHD_Result
http_add_value(void *object, enum MHD_ValueKind kind, const char *name,
               const char *value)
{
    json_object_set_new(object, name, json_string_nocheck(value ?: ""));
    return MHD_YES;
}

/* A long value comes in parts. */
struct http_form {
    json_t *fields;
    struct buf name, value; /* of the last field */
};

static void
http_end_field(struct http_form *f)
{
    if (f->value.len > 0)
        http_add_value(f->fields, MHD_POSTDATA_KIND, buf_text(&f->name),
                       buf_text(&f->value));
    buf_release(&f->name);
    buf_release(&f->value);
    f->name = f->value = (struct buf){.max = DOWNSTREAM_BODY_BYTES_MAX};
}

static enum MHD_Result
http_add_field(void *form, enum MHD_ValueKind kind, const char *name,
               const char *file, const char *type, const char *encoding,
               const char *data, uint64_t offset, size_t len)
{
    struct http_form *f = form;

    if (name == NULL || file != NULL || len == 0)
        return MHD_YES;
    if (offset == 0) {
        http_end_field(f);
        buf_puts(&f->name, name);
    }
    buf_append(&f->value, data, len);
    return MHD_YES;
}

/* Adds the headers, the query and the form. */
static void
http_read(struct MHD_Connection *c, struct downstream_request *r)
{
    struct http_form form = {.fields = r->form = json_object()};
    struct MHD_PostProcessor *p =
        r->body.truncated ? NULL
                          : MHD_create_post_processor(c, HTTP_FORM_BUFFER_BYTES,
                                                      http_add_field, &form);

    if (p != NULL) {
        MHD_post_process(p, buf_text(&r->body), r->body.len);
        MHD_destroy_post_processor(p);
    }
    http_end_field(&form);
    r->headers = json_object();
    r->query = json_object();
    MHD_get_connection_values(c, MHD_HEADER_KIND, http_add_value, r->headers);
    MHD_get_connection_values(c, MHD_GET_ARGUMENT_KIND, http_add_value,
                              r->query);
}

static enum downstream_end
http_wait(const struct downstream_http *h, struct MHD_Connection *c,
          const struct downstream_call *call)
{
    struct pollfd p = {
        .fd = MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)
                  ->connect_fd,
        .events = POLLRDHUP};
    int64_t ms;

    do {
        ms = howmany(downstream_wait_ns(h->service, call), NS_PER_MS);
        if (poll(&p, 1, (int)MIN(ms, HTTP_POLL_MS)) > 0)
            return DOWNSTREAM_HUNG_UP;
    } while (ms > 0);
    return call->drop ? DOWNSTREAM_DROPPED : DOWNSTREAM_ANSWERED;
}

static enum MHD_Result
http_respond(const struct downstream_http *h, struct MHD_Connection *c,
             const struct downstream_call *call)
{
    CLEANUP(buf_release) struct buf body = {.max = DOWNSTREAM_BODY_BYTES_MAX};
    const char *type = "application/json";
    struct MHD_Response *r;
    enum MHD_Result result;

    if (call->status >= MHD_HTTP_BAD_REQUEST)
        buf_printf(&body, "{\"error\":{\"code\":\"%s\",\"message\":\"%s\"}}",
                   call->status == MHD_HTTP_NOT_FOUND
                       ? "not_found"
                       : downstream_results[call->result],
                   MHD_get_reason_phrase_for(call->status));
    else if (call->status != MHD_HTTP_NO_CONTENT)
        type = downstream_write_response(h->map, call->effect, call->fields.job,
                                         &body);
    r = MHD_create_response_from_buffer(body.len, body.data,
                                        MHD_RESPMEM_MUST_COPY);
    if (r == NULL)
        arena_out_of_memory(body.len);
    MHD_add_response_header(r, "Content-Type", type);
    if (call->result == DOWNSTREAM_REPLAYED)
        MHD_add_response_header(r, "Idempotent-Replayed", "true");
    if (call->status == MHD_HTTP_TOO_MANY_REQUESTS)
        MHD_add_response_header(r, "Retry-After", "1");
    result = MHD_queue_response(c, call->status, r);
    MHD_destroy_response(r);
    return result;
}

/* A caller that has only shut down its sending side looks like one that has
 * left, so it still gets its response. */
static enum MHD_Result
http_serve(struct downstream_http *h, struct MHD_Connection *c,
           const struct downstream_request *r)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct downstream_call call = {.node = h->node,
                                   .fields = downstream_read(h->map, r, &a),
                                   .too_large = r->body.truncated};

    if (strcmp(r->method, "OPTIONS") == 0) {
        call.status = MHD_HTTP_OK;
        return http_respond(h, c, &call);
    }
    if (strcmp(r->method, "GET") == 0 || strcmp(r->method, "HEAD") == 0) {
        struct downstream_lookup lookup = downstream_read_lookup(h->map, r, &a);

        if (lookup.may_ask && !atomic_exchange(&h->warned_of_read, true))
            log_warning(
                "downstream",
                "n%u sent '%s', and gets 'response'; if it asks whether "
                "a job has taken effect, declare it in 'lookups'",
                h->node + 1, call.fields.step);
        downstream_look_up(h->service, &call, &lookup);
        return http_respond(h, c, &call);
    }
    if (call.too_large && !atomic_exchange(&h->warned_of_size, true))
        log_warning("downstream", "n%u sent a body above %u MiB, and gets 413",
                    h->node + 1, DOWNSTREAM_BODY_BYTES_MAX >> 20);
    downstream_begin(h->service, &call);
    downstream_end(h->service, &call, http_wait(h, c, &call));
    return call.drop ? MHD_NO : http_respond(h, c, &call);
}

static enum MHD_Result
http_handle(void *ctx, struct MHD_Connection *c, const char *path,
            const char *method, const char *version, const char *data,
            size_t *len, void **state)
{
    struct downstream_request *r = *state;

    if (r == NULL) {
        *state = r = xcalloc(1, sizeof(*r));
        r->body.max = DOWNSTREAM_BODY_BYTES_MAX;
        return MHD_YES;
    }
    if (*len > 0) {
        buf_append(&r->body, data, *len);
        *len = 0;
        return MHD_YES;
    }
    r->method = method;
    r->path = path;
    http_read(c, r);
    return http_serve(ctx, c, r);
}

static void
http_complete(void *ctx, struct MHD_Connection *c, void **state,
              enum MHD_RequestTerminationCode code)
{
    CLEANUP_FREE struct downstream_request *r = TAKE(*state);

    if (r == NULL)
        return;
    buf_release(&r->body);
    json_decref(r->headers);
    json_decref(r->query);
    json_decref(r->form);
}

struct downstream_http *
downstream_http_new(struct downstream *d, const json_t *map, unsigned node,
                    struct error *err)
{
    CLEANUP_FREE struct downstream_http *h = xcalloc(1, sizeof(*h));

    *h = (struct downstream_http){.service = d, .map = map, .node = node};
    h->daemon = MHD_start_daemon(
        MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_THREAD_PER_CONNECTION |
            MHD_USE_NO_LISTEN_SOCKET | MHD_USE_ITC,
        0, NULL, NULL, http_handle, h, MHD_OPTION_CONNECTION_LIMIT,
        (unsigned)DOWNSTREAM_CONNECTIONS_MAX, MHD_OPTION_NOTIFY_COMPLETED,
        http_complete, NULL, MHD_OPTION_END);
    if (h->daemon != NULL)
        return TAKE(h);
    error_set(err, ERROR_ENVIRONMENT, "cannot start the downstream service");
    return NULL;
}

void
downstream_http_free(struct downstream_http *h)
{
    if (h != NULL)
        MHD_stop_daemon(h->daemon);
    free(h);
}

int
downstream_http_connect(struct downstream_http *h)
{
    const struct sockaddr_in none = {.sin_family = AF_INET};
    int pair[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0,
                   pair) == 0) {
        if (MHD_add_connection(h->daemon, pair[1],
                               (const struct sockaddr *)&none,
                               sizeof(none)) == MHD_YES)
            return pair[0];
        close(pair[0]);
    }
    downstream_note_obstacle(h->service, h->node, DOWNSTREAM_NO_CONNECTION,
                             NULL, NULL);
    return -1;
}
