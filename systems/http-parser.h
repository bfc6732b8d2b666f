/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Incremental parser of one HTTP/1.x response (RFC 9112). Its input is
 * untrusted, and may be split anywhere.
 */
#ifndef ORDEAL_SYSTEMS_HTTP_PARSER_H
#define ORDEAL_SYSTEMS_HTTP_PARSER_H

#include <stdint.h>

#include "base/buf.h"

/* All header lines of a response together, interim (1xx) ones included. */
#define HTTP_HEADER_BYTES_MAX (16u << 10)

enum http_state {
    HTTP_AT_STATUS,
    HTTP_AT_HEADER,
    HTTP_AT_BODY, /* from here on the head is complete */
    HTTP_AT_CHUNK_SIZE,
    HTTP_AT_CHUNK,
    HTTP_AT_CHUNK_END,
    HTTP_AT_TRAILER,
    HTTP_AT_REST, /* the body ends with the connection */
    HTTP_AT_END,
    HTTP_AT_ERROR, /* not HTTP, or beyond the limits of head or body */
};

struct http_parser {
    enum http_state state;
    struct buf *body; /* borrowed; its 'max' is the limit */
    long status;
    bool keep_alive, chunked, has_length;
    uint64_t left; /* of the body or the chunk */
    size_t header_bytes, line_len;
    char line[128]; /* of a longer line only the beginning matters */
};

/* Empties the body. */
void http_parser_init(struct http_parser *p, struct buf *body);

/* Returns how many bytes belong to the response. */
size_t http_parse(struct http_parser *p, const char *data, size_t len);

#endif
