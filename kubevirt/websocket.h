/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The client's side of RFC 6455: the upgrade's texts and the frames, as bytes
 * in and bytes out; tunnel.h moves them.
 */
#ifndef ORDEAL_KUBEVIRT_WEBSOCKET_H
#define ORDEAL_KUBEVIRT_WEBSOCKET_H

#include <stdint.h>
#include <sys/types.h>

#include "base/buf.h"
#include "base/error.h"

#define WEBSOCKET_KEY_SIZE 25 /* 16 bytes in base64, and NUL */

/* Of the server's answer, up to the empty line. */
#define WEBSOCKET_HEAD_BYTES_MAX (16u << 10)

void websocket_key(char ret[static WEBSOCKET_KEY_SIZE]);

/*
 * The status of the answer that begins so: 101, and the key was understood; or
 * why not.  0: the empty line is still to come.  -1: not HTTP, or another
 * protocol than was asked for.  *ret_body is the length of the head.
 */
int websocket_answer(const char *text, size_t len, const char *key,
                     const char *protocol, size_t *ret_body, struct error *err);

enum websocket_opcode {
    WEBSOCKET_MORE = 0,
    WEBSOCKET_TEXT = 1,
    WEBSOCKET_BINARY = 2,
    WEBSOCKET_CLOSE = 8,
    WEBSOCKET_PING = 9,
    WEBSOCKET_PONG = 10,
};

/* Appends one whole frame, masked by 'mask'. */
void websocket_put(struct buf *out, enum websocket_opcode opcode,
                   const void *data, size_t len, const uint8_t mask[static 4]);

#define WEBSOCKET_CONTROL_MAX 125

/* A stream of frames, zeroed before its first byte. */
struct websocket_reader {
    uint8_t head[10];
    unsigned head_len;
    uint64_t left; /* of the payload */
    uint8_t control[WEBSOCKET_CONTROL_MAX];
    unsigned control_len;
};

/* Payload that came: data of a message as far as it is there, or a whole
 * control frame. */
struct websocket_piece {
    enum websocket_opcode opcode; /* WEBSOCKET_BINARY for all data */
    const uint8_t *data;          /* valid until the next call */
    size_t len;
};

/*
 * Takes bytes off the front; returns how many, at least one, or -1 when they
 * are no frames of a server.  ret->opcode is WEBSOCKET_MORE when there is
 * nothing to hand on yet.
 */
ssize_t websocket_take(struct websocket_reader *r, const uint8_t *data,
                       size_t len, struct websocket_piece *ret);

#endif
