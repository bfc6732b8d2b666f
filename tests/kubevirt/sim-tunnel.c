/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: bytes of a guest's port become binary frames, the client's frames
 * become bytes.  As virt-api does: a ping every second, the end a minute after
 * the last pong, frames of at most 10 KiB, a Close of 1000 when the guest ends.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include "base/buf.h"
#include "tests/kubevirt/sim.h"

#define TUNNEL_FRAME 10240
#define TUNNEL_BUFFER (256 << 10)
#define TUNNEL_PING_NS NS_PER_S
#define TUNNEL_PATIENCE_NS (60 * NS_PER_S)

struct tunnel {
    SSL *client;
    int port;
    struct buf taken, to_client, to_port;
    int64_t last_pong_ns;
    bool ended;
};

static void
tunnel_frame(struct tunnel *t, unsigned opcode, const void *data, size_t len)
{
    const unsigned char head[] = {
        (unsigned char)(0x80 | opcode), len < 126 ? (unsigned char)len : 126,
        (unsigned char)(len >> 8), (unsigned char)len};

    buf_append(&t->to_client, head, len < 126 ? 2 : 4);
    buf_append(&t->to_client, data, len);
}

static void
tunnel_drop(struct buf *b, size_t len)
{
    memmove(b->data, b->data + len, b->len - len);
    b->len -= len;
}

/* One masked frame off the front of what came; false when it is not whole. */
static bool
tunnel_take(struct tunnel *t)
{
    unsigned char *p = (unsigned char *)t->taken.data;
    size_t head = 2, len;

    if (t->taken.len < 2)
        return false;
    len = p[1] & 127;
    if (len >= 126)
        head = len == 126 ? 4 : 10;
    if (t->taken.len < head)
        return false;
    if (head > 2)
        len = 0;
    for (size_t i = 2; i < head; i++)
        len = len << 8 | p[i];
    if ((p[1] & 128) == 0 || len > TUNNEL_BUFFER)
        t->ended = true;
    if (t->ended || t->taken.len < head + 4 + len)
        return false;
    for (size_t i = 0; i < len; i++)
        p[head + 4 + i] ^= p[head + i % 4];
    if ((p[0] & 15) == 0 || (p[0] & 15) == 2)
        buf_append(&t->to_port, p + head + 4, len);
    else if ((p[0] & 15) == 8)
        t->ended = true;
    else if ((p[0] & 15) == 9)
        tunnel_frame(t, 10, p + head + 4, len);
    else if ((p[0] & 15) == 10)
        t->last_pong_ns = clock_now_ns(clock_monotonic());
    tunnel_drop(&t->taken, head + 4 + len);
    return true;
}

/* As much as the port will take soon; the rest waits in the client. */
static void
tunnel_read_client(struct tunnel *t)
{
    while (!t->ended && t->to_port.len < TUNNEL_BUFFER) {
        char data[16 << 10];
        int n = SSL_read(t->client, data, sizeof(data));

        if (n <= 0) {
            n = SSL_get_error(t->client, n);
            t->ended = n != SSL_ERROR_WANT_READ && n != SSL_ERROR_WANT_WRITE;
            return;
        }
        buf_append(&t->taken, data, (size_t)n);
        while (tunnel_take(t))
            ;
    }
}

static void
tunnel_read_port(struct tunnel *t)
{
    char data[TUNNEL_FRAME];
    ssize_t n = recv(t->port, data, sizeof(data), MSG_DONTWAIT);

    if (n > 0) {
        tunnel_frame(t, 2, data, (size_t)n);
    } else if (n == 0 || errno != EAGAIN) {
        tunnel_frame(t, 8, "\x03\xe8", 2);
        t->ended = true;
    }
}

static void
tunnel_flush(struct tunnel *t)
{
    while (t->to_client.len > 0) {
        int n =
            SSL_write(t->client, t->to_client.data,
                      (int)(t->to_client.len < TUNNEL_FRAME ? t->to_client.len
                                                            : TUNNEL_FRAME));

        if (n <= 0)
            break;
        tunnel_drop(&t->to_client, (size_t)n);
    }
    while (t->to_port.len > 0) {
        ssize_t n = send(t->port, t->to_port.data, t->to_port.len,
                         MSG_DONTWAIT | MSG_NOSIGNAL);

        if (n <= 0)
            break;
        tunnel_drop(&t->to_port, (size_t)n);
    }
}

void
tunnel_run(SSL *client, int port)
{
    struct tunnel t = {.client = client, .port = port};
    int64_t now_ns = clock_now_ns(clock_monotonic()), ping_ns = now_ns;
    int fd = SSL_get_fd(client);

    t.last_pong_ns = now_ns;
    buf_init(&t.taken, 2 * TUNNEL_BUFFER);
    buf_init(&t.to_client, 2 * TUNNEL_BUFFER);
    buf_init(&t.to_port, 2 * TUNNEL_BUFFER);
    fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
    SSL_set_mode(client, SSL_MODE_ENABLE_PARTIAL_WRITE |
                             SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    while (!t.ended && now_ns < t.last_pong_ns + TUNNEL_PATIENCE_NS) {
        struct pollfd fds[] = {
            {.fd = fd,
             .events = (short)((t.to_port.len < TUNNEL_BUFFER ? POLLIN : 0) |
                               (t.to_client.len > 0 ? POLLOUT : 0))},
            {.fd = port,
             .events = (short)((t.to_client.len < TUNNEL_BUFFER ? POLLIN : 0) |
                               (t.to_port.len > 0 ? POLLOUT : 0))}};

        if (now_ns >= ping_ns) {
            tunnel_frame(&t, 9, "keep alive", 10);
            ping_ns = now_ns + TUNNEL_PING_NS;
        }
        tunnel_flush(&t);
        poll(fds, 2, SSL_pending(client) > 0 ? 0 : 200);
        tunnel_read_client(&t);
        if (fds[1].revents != 0 && !t.ended)
            tunnel_read_port(&t);
        now_ns = clock_now_ns(clock_monotonic());
    }
    tunnel_flush(&t);
    buf_release(&t.taken);
    buf_release(&t.to_client);
    buf_release(&t.to_port);
}
