/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Data is handed on as it comes, so no frame is too long.  Failure modes: a
 * masked frame, reserved bits, an unknown opcode, or a control frame that is
 * long or split are errors of the server, which RFC 6455 says end the
 * connection.
 */
#include "config.h"

#include <assert.h>
#include <ctype.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <string.h>
#include <strings.h>

#include "base/arena.h"
#include "kubevirt/websocket.h"

#define WEBSOCKET_GUID "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"

/* ---- the upgrade ---- */

void
websocket_key(char ret[static WEBSOCKET_KEY_SIZE])
{
    unsigned char random[16];

    if (RAND_bytes(random, sizeof(random)) != 1)
        abort();
    EVP_EncodeBlock((unsigned char *)ret, random, sizeof(random));
}

static void
websocket_accept(const char *key, char ret[static 29])
{
    CLEANUP_FREE char *text = xasprintf("%s" WEBSOCKET_GUID, key);
    unsigned char digest[SHA_DIGEST_LENGTH];

    SHA1((unsigned char *)text, strlen(text), digest);
    EVP_EncodeBlock((unsigned char *)ret, digest, sizeof(digest));
}

/* The value of a header field between 'head' and its empty line. */
static bool
websocket_field_is(const char *head, size_t len, const char *name,
                   const char *value)
{
    const char *end = head + len;
    size_t name_len = strlen(name), value_len = strlen(value);

    for (const char *line = memchr(head, '\n', len); line != NULL;
         line = memchr(line, '\n', (size_t)(end - line))) {
        const char *p = ++line, *last;

        if ((size_t)(end - p) <= name_len || p[name_len] != ':' ||
            strncasecmp(p, name, name_len) != 0)
            continue;
        last = memchr(p, '\n', (size_t)(end - p));
        if (last == NULL)
            last = end;
        for (p += name_len + 1; p < last && isspace((unsigned char)*p); p++)
            ;
        while (last > p && isspace((unsigned char)last[-1]))
            last--;
        if ((size_t)(last - p) == value_len && memcmp(p, value, value_len) == 0)
            return true;
    }
    return false;
}

int
websocket_answer(const char *text, size_t len, const char *key,
                 const char *protocol, size_t *ret_body, struct error *err)
{
    static const char version[] = "HTTP/1.";
    const char *end = memmem(text, len, "\r\n\r\n", 4);
    size_t head = end == NULL ? 0 : (size_t)(end + 4 - text);
    char accept[29];
    int status = 0;

    if (len < 12 && end == NULL)
        return 0;
    if (len < 12 || memcmp(text, version, sizeof(version) - 1) != 0 ||
        text[8] != ' ')
        return error_set(err, ERROR_ENVIRONMENT,
                         "the answer to an upgrade is not HTTP/1.1");
    if (end == NULL && len >= WEBSOCKET_HEAD_BYTES_MAX)
        return error_set(err, ERROR_ENVIRONMENT,
                         "the answer to an upgrade has a header without end");
    if (end == NULL)
        return 0;
    for (int i = 9; i < 12; i++)
        status = isdigit((unsigned char)text[i]) ? status * 10 + text[i] - '0'
                                                 : -1000;
    if (status < 100)
        return error_set(err, ERROR_ENVIRONMENT,
                         "the answer to an upgrade has no status");
    websocket_accept(key, accept);
    if (status == 101 &&
        (!websocket_field_is(text, head, "Sec-WebSocket-Accept", accept) ||
         !websocket_field_is(text, head, "Sec-WebSocket-Protocol", protocol)))
        return error_set(err, ERROR_ENVIRONMENT,
                         "the server does not upgrade to '%s'", protocol);
    *ret_body = head;
    return status;
}

/* ---- frames ---- */

void
websocket_put(struct buf *out, enum websocket_opcode opcode, const void *data,
              size_t len, const uint8_t mask[static 4])
{
    const uint8_t *bytes = data;
    uint8_t head[14] = {(uint8_t)(0x80 | opcode)}, piece[1024];
    size_t head_len = 2, at = 0;

    if (len < 126) {
        head[1] = (uint8_t)(0x80 | len);
    } else if (len <= UINT16_MAX) {
        head[1] = 0x80 | 126;
        head[head_len++] = (uint8_t)(len >> 8);
        head[head_len++] = (uint8_t)len;
    } else {
        head[1] = 0x80 | 127;
        for (int shift = 56; shift >= 0; shift -= 8)
            head[head_len++] = (uint8_t)((uint64_t)len >> shift);
    }
    memcpy(head + head_len, mask, 4);
    buf_append(out, head, head_len + 4);
    while (at < len) {
        size_t n = 0;

        for (; n < sizeof(piece) && at < len; n++, at++)
            piece[n] = bytes[at] ^ mask[at % 4];
        buf_append(out, piece, n);
    }
}

/* 0: a header that no server sends. */
static unsigned
websocket_head_size(const struct websocket_reader *r)
{
    unsigned opcode = r->head[0] & 0x0f, size = r->head[1] & 0x7f;

    if (r->head_len < 2)
        return 2;
    if ((r->head[0] & 0x70) != 0 || (r->head[1] & 0x80) != 0)
        return 0;
    if (opcode >= WEBSOCKET_CLOSE
            ? (opcode > WEBSOCKET_PONG || size > WEBSOCKET_CONTROL_MAX ||
               (r->head[0] & 0x80) == 0)
            : opcode > WEBSOCKET_BINARY)
        return 0;
    return size == 127 ? 10 : size == 126 ? 4 : 2;
}

static ssize_t
websocket_take_head(struct websocket_reader *r, const uint8_t *data, size_t len,
                    struct websocket_piece *ret)
{
    size_t used = 0;
    unsigned size = websocket_head_size(r);

    while (r->head_len < size && used < len) {
        r->head[r->head_len++] = data[used++];
        size = websocket_head_size(r);
    }
    if (size == 0)
        return -1;
    if (r->head_len < size)
        return (ssize_t)used;
    r->left = r->head[1] & 0x7f;
    if (size > 2)
        r->left = 0;
    for (unsigned i = 2; i < size; i++)
        r->left = r->left << 8 | r->head[i];
    r->control_len = 0;
    if (r->left == 0) {
        r->head_len = 0;
        if ((r->head[0] & 0x0f) >= WEBSOCKET_CLOSE)
            ret->opcode = r->head[0] & 0x0f;
    }
    return (ssize_t)used;
}

ssize_t
websocket_take(struct websocket_reader *r, const uint8_t *data, size_t len,
               struct websocket_piece *ret)
{
    size_t n;

    assert(len > 0);
    *ret = (struct websocket_piece){.opcode = WEBSOCKET_MORE, .data = data};
    if (r->left == 0)
        return websocket_take_head(r, data, len, ret);
    n = r->left < len ? (size_t)r->left : len;
    r->left -= n;
    if (r->left == 0)
        r->head_len = 0;
    if ((r->head[0] & 0x0f) < WEBSOCKET_CLOSE) {
        ret->opcode = WEBSOCKET_BINARY;
        ret->len = n;
        return (ssize_t)n;
    }
    memcpy(r->control + r->control_len, data, n);
    r->control_len += (unsigned)n;
    if (r->left == 0) {
        ret->opcode = r->head[0] & 0x0f;
        ret->data = r->control;
        ret->len = r->control_len;
    }
    return (ssize_t)n;
}
