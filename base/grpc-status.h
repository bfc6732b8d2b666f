/* SPDX-License-Identifier: Apache-2.0 */
/* The status codes of gRPC, and the HTTP statuses with the same meanings. */
#ifndef ORDEAL_BASE_GRPC_STATUS_H
#define ORDEAL_BASE_GRPC_STATUS_H

#include <string.h>

enum : int { GRPC_OK = 0, GRPC_UNKNOWN = 2, GRPC_UNIMPLEMENTED = 12 };
constexpr int GRPC_STATUS_COUNT = 17;

struct grpc_status {
    const char *name;
    int http;
    const char *http_error;
};

/* As in google/rpc/code.proto, except that a cancelled call is no rejection,
 * and an unimplemented one is no outage. Other codes count as UNKNOWN. */
static inline const struct grpc_status *
grpc_status_of(int code)
{
#define ROW(name, http)                                                        \
    {                                                                          \
#name, http, "http_" #http                                             \
    }
    static const struct grpc_status all[GRPC_STATUS_COUNT] = {
        ROW(OK, 200),
        ROW(CANCELLED, 503),
        ROW(UNKNOWN, 500),
        ROW(INVALID_ARGUMENT, 400),
        ROW(DEADLINE_EXCEEDED, 504),
        ROW(NOT_FOUND, 404),
        ROW(ALREADY_EXISTS, 409),
        ROW(PERMISSION_DENIED, 403),
        ROW(RESOURCE_EXHAUSTED, 429),
        ROW(FAILED_PRECONDITION, 400),
        ROW(ABORTED, 409),
        ROW(OUT_OF_RANGE, 400),
        ROW(UNIMPLEMENTED, 405),
        ROW(INTERNAL, 500),
        ROW(UNAVAILABLE, 503),
        ROW(DATA_LOSS, 500),
        ROW(UNAUTHENTICATED, 401)};
#undef ROW

    return &all[code >= 0 && code < GRPC_STATUS_COUNT ? code : GRPC_UNKNOWN];
}

/* Returns "http_404" for an attempt's error "grpc_NOT_FOUND: ...", and any
 * other error as it is. */
static inline const char *
grpc_error_as_http(const char *error)
{
    if (strncmp(error, "grpc_", 5) != 0)
        return error;
    for (int code = 0; code < GRPC_STATUS_COUNT; code++) {
        const struct grpc_status *s = grpc_status_of(code);

        if (strncmp(error + 5, s->name, strlen(s->name)) == 0)
            return s->http_error;
    }
    return error;
}

#endif
