/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One gRPC health check over HTTP/2 (RFC 9113). Nodes have no libcurl. Headers
 * are sent as literals, and those of the response are skipped: a server sends a
 * message only if the call succeeds.
 */
#include "config.h"

#include <string.h>
#include <sys/socket.h>

#include "systems/kubelet/kubelet.h"

enum grpc_frame : uint8_t {
    GRPC_DATA = 0,
    GRPC_HEADERS = 1,
    GRPC_RESET = 3,
    GRPC_SETTINGS = 4,
};

enum grpc_flag : uint8_t {
    GRPC_END_STREAM = 1,
    GRPC_ACK = 1,
    GRPC_END_HEADERS = 4,
    GRPC_PADDED = 8,
};

constexpr size_t GRPC_FRAME_MAX = 16384; /* the default, which we keep */
constexpr size_t GRPC_TEXT_MAX = 126;    /* its length is one byte */

static bool
grpc_send(int fd, enum grpc_frame type, uint8_t flags, const struct buf *body)
{
    const uint8_t head[9] = {
        0,     (uint8_t)(body->len >> 8),  (uint8_t)body->len, type,
        flags, [8] = type != GRPC_SETTINGS};

    return send(fd, head, sizeof(head), MSG_NOSIGNAL | MSG_MORE * !!body->len) >
               0 &&
           (body->len == 0 ||
            send(fd, body->data, body->len, MSG_NOSIGNAL) > 0);
}

static void
grpc_put_text(struct buf *out, const char *text)
{
    buf_append(out, &(uint8_t){(uint8_t)strlen(text)}, 1);
    buf_puts(out, text);
}

static bool
grpc_send_request(int fd, const char *authority, const char *service)
{
    static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    const char *const fields[][2] = {{":method", "POST"},
                                     {":scheme", "http"},
                                     {":path", "/grpc.health.v1.Health/Check"},
                                     {":authority", authority},
                                     {"content-type", "application/grpc"},
                                     {"te", "trailers"}};
    CLEANUP(buf_release) struct buf headers = {.max = GRPC_FRAME_MAX};
    CLEANUP(buf_release) struct buf message = {.max = GRPC_FRAME_MAX};

    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        buf_append(&headers, "", 1);
        grpc_put_text(&headers, fields[i][0]);
        grpc_put_text(&headers, fields[i][1]);
    }
    /* Its length, and field 1. */
    buf_append(&message,
               (uint8_t[]){0, 0, 0, 0, (uint8_t)(strlen(service) + 2), 0x0a},
               6);
    grpc_put_text(&message, service);
    return send(fd, preface, strlen(preface), MSG_NOSIGNAL) > 0 &&
           grpc_send(fd, GRPC_SETTINGS, 0, &(struct buf){}) &&
           grpc_send(fd, GRPC_HEADERS, GRPC_END_HEADERS, &headers) &&
           grpc_send(fd, GRPC_DATA, GRPC_END_STREAM, &message);
}

static bool
grpc_receive(int fd, uint8_t *into, size_t len)
{
    return len == 0 || recv(fd, into, len, MSG_WAITALL) == (ssize_t)len;
}

const char *
grpc_check_health(int fd, const char *authority, const char *service)
{
    static const uint8_t serving[] = {0, 0, 0, 0, 2, 0x08, 1};
    CLEANUP(buf_release) struct buf message = {.max = GRPC_FRAME_MAX};
    uint8_t head[9], body[GRPC_FRAME_MAX];

    if (strlen(authority) > GRPC_TEXT_MAX || strlen(service) > GRPC_TEXT_MAX)
        return "the name of the service is too long";
    if (!grpc_send_request(fd, authority, service))
        return "the connection was closed";
    do {
        size_t len, padding = 0;

        if (!grpc_receive(fd, head, sizeof(head)))
            return "the connection was closed";
        len = (size_t)head[0] << 16 | (size_t)head[1] << 8 | head[2];
        if (len > sizeof(body) || !grpc_receive(fd, body, len))
            return "the server does not speak HTTP/2 without TLS";
        if (head[3] == GRPC_SETTINGS && !(head[4] & GRPC_ACK))
            grpc_send(fd, GRPC_SETTINGS, GRPC_ACK, &(struct buf){});
        if (len > 0 && head[4] & GRPC_PADDED)
            padding = body[0] + 1u;
        if (head[3] == GRPC_DATA && padding <= len)
            buf_append(&message, body + (padding > 0), len - padding);
    } while (head[3] != GRPC_RESET &&
             !(head[3] <= GRPC_HEADERS && head[4] & GRPC_END_STREAM));
    if (message.len == sizeof(serving) &&
        memcmp(message.data, serving, sizeof(serving)) == 0)
        return nullptr;
    return message.len == 0 ? "the health check has failed"
                            : "its status is not SERVING";
}
