/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A frame is three big-endian words: kind, stream and a number.  MUX_DATA is
 * followed by that many bytes.  A frame for an unknown stream is dropped: it
 * crossed our MUX_CLOSE.
 */
#include "config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "base/array.h"
#include "remote/mux.h"

#define MUX_CHUNK_BYTES 32768u
#define MUX_WINDOW_BYTES (1u << 20)  /* 160 Mbit/s at a round trip of 50 ms */
#define MUX_BACKLOG_BYTES (1u << 17) /* above it no stream is read */

enum mux_kind {
    MUX_OPEN,   /* number: the port */
    MUX_ANSWER, /* number: enum mux_answer */
    MUX_DATA,
    MUX_CREDIT, /* number: bytes that the receiver has passed on */
    MUX_EOF,
    MUX_CLOSE,
    MUX_PING,
};

struct mux_frame {
    uint32_t kind, id, number;
};

struct mux_stream {
    uint32_t id;
    int fd;             /* -1: finished */
    struct buf pending; /* received, and not yet written to fd */
    uint32_t credit, passed_on;
    bool announce, connecting;
    bool sent_eof, got_eof, got_close, shut;
};

static void
mux_send(struct mux *m, enum mux_kind kind, uint32_t id, uint32_t number)
{
    const struct mux_frame f = {htonl(kind), htonl(id), htonl(number)};

    buf_append(&m->out, &f, sizeof(f));
}

static void
mux_consume(struct buf *b, size_t len)
{
    if (len > 0)
        memmove(b->data, b->data + len, b->len - len);
    b->len -= len;
}

static bool
mux_is_error(ssize_t n)
{
    return n < 0 && errno != EAGAIN && errno != EINTR;
}

static void
mux_set_nonblocking(int fd)
{
    if (fd >= 0)
        fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
}

/* ---- streams ---- */

static struct mux_stream *
mux_add(struct mux *m, uint32_t id, int fd)
{
    ARRAY_GROW(m->streams, m->count, m->capacity, 16);
    m->streams[m->count] = (struct mux_stream){.id = id,
                                               .fd = fd,
                                               .pending.max = MUX_WINDOW_BYTES,
                                               .credit = MUX_WINDOW_BYTES};
    return &m->streams[m->count++];
}

static void
mux_finish(struct mux *m, struct mux_stream *s)
{
    if (!s->got_close)
        mux_send(m, MUX_CLOSE, s->id, 0);
    if (s->fd >= 0)
        close(s->fd);
    s->fd = -1;
    buf_release(&s->pending);
}

/* 'code' is the result of connect(2). */
static void
mux_answer(struct mux *m, struct mux_stream *s, int code)
{
    s->connecting = false;
    mux_send(m, MUX_ANSWER, s->id,
             code == 0                                    ? MUX_CONNECTED
             : code == ECONNREFUSED || code == ECONNRESET ? MUX_REFUSED
                                                          : MUX_FAILED);
    if (code != 0)
        mux_finish(m, s);
}

/* Data for a socket that takes no more are dropped; it may still have a
 * response to read. */
static void
mux_write(struct mux *m, struct mux_stream *s)
{
    ssize_t n = s->pending.len == 0 ? 0
                                    : send(s->fd, s->pending.data,
                                           s->pending.len, MSG_NOSIGNAL);
    size_t done = mux_is_error(n) ? s->pending.len : (size_t)MAX(n, 0);

    mux_consume(&s->pending, done);
    s->passed_on += (uint32_t)done;
    if (s->passed_on >= MUX_WINDOW_BYTES / 8) {
        mux_send(m, MUX_CREDIT, s->id, s->passed_on);
        s->passed_on = 0;
    }
    if (s->pending.len == 0 && s->got_eof && !s->shut) {
        shutdown(s->fd, SHUT_WR);
        s->shut = true;
    }
}

static void
mux_read(struct mux *m, struct mux_stream *s, bool hung_up)
{
    char chunk[MUX_CHUNK_BYTES];
    ssize_t n = recv(s->fd, chunk, MIN(sizeof(chunk), s->credit), 0);

    if (n > 0) {
        mux_send(m, MUX_DATA, s->id, (uint32_t)n);
        buf_append(&m->out, chunk, (size_t)n);
        s->credit -= (uint32_t)n;
    } else if (mux_is_error(n) || (n == 0 && hung_up)) {
        mux_finish(m, s);
    } else if (n == 0) {
        mux_send(m, MUX_EOF, s->id, 0);
        s->sent_eof = true;
    }
}

static short
mux_events(const struct mux *m, const struct mux_stream *s)
{
    bool reads = !s->connecting && !s->sent_eof && !s->got_close &&
                 s->credit > 0 && m->out.len < MUX_BACKLOG_BYTES;

    return (short)((reads ? POLLIN : 0) |
                   (s->connecting || s->pending.len > 0 ? POLLOUT : 0));
}

static void
mux_serve(struct mux *m, struct mux_stream *s, short ready)
{
    if (s->fd >= 0 && s->connecting && ready != 0) {
        int code = 0;

        getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &code,
                   &(socklen_t){sizeof(code)});
        mux_answer(m, s, code);
    }
    if (s->fd >= 0 && !s->connecting)
        mux_write(m, s);
    if (s->fd >= 0 && (mux_events(m, s) & POLLIN) && (ready & ~POLLOUT))
        mux_read(m, s, (ready & POLLHUP) != 0);
    if (s->fd >= 0 &&
        ((s->got_close && (s->connecting || s->pending.len == 0)) ||
         (s->shut && s->sent_eof)))
        mux_finish(m, s);
}

/* ---- frames ---- */

static bool
mux_take_for_stream(struct mux_stream *s, const struct mux_frame *f,
                    const char *data)
{
    static const struct linger reset = {.l_onoff = 1};
    const char answer = (char)f->number;

    switch (f->kind) {
    case MUX_ANSWER:
        if (s->announce)
            send(s->fd, &answer, 1, MSG_NOSIGNAL);
        else if (f->number != MUX_CONNECTED)
            setsockopt(s->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
        return true;
    case MUX_DATA:
        buf_append(&s->pending, data, f->number);
        return !s->pending.truncated;
    case MUX_CREDIT:
        if (f->number > MUX_WINDOW_BYTES - s->credit)
            return false;
        s->credit += f->number;
        return true;
    default:
        s->got_eof |= f->kind == MUX_EOF;
        s->got_close |= f->kind == MUX_CLOSE;
        return true;
    }
}

static bool
mux_take(struct mux *m, const struct mux_frame *f, const char *data)
{
    struct mux_stream *s;

    if (f->kind != MUX_OPEN && f->kind != MUX_PING) {
        for (size_t i = 0; i < m->count; i++)
            if (m->streams[i].id == f->id && m->streams[i].fd >= 0)
                return mux_take_for_stream(&m->streams[i], f, data);
        return true;
    }
    if (m->server == NULL)
        return false;
    if (f->kind == MUX_PING) {
        m->server->ping(m->server->ctx);
        return true;
    }
    s = mux_add(m, f->id, -1);
    s->connecting = true;
    s->fd = m->server->connect(m->server->ctx, (uint16_t)f->number);
    if (s->fd < 0)
        mux_answer(m, s, errno);
    return true;
}

static bool
mux_receive(struct mux *m)
{
    char chunk[2 * MUX_CHUNK_BYTES];
    ssize_t n = read(m->in_fd, chunk, sizeof(chunk));
    struct mux_frame f;
    size_t at = 0;

    if (n <= 0)
        return n < 0 && !mux_is_error(n);
    buf_append(&m->in, chunk, (size_t)n);
    while (m->in.len - at >= sizeof(f)) {
        size_t len;

        memcpy(&f, m->in.data + at, sizeof(f));
        f.kind = ntohl(f.kind);
        f.id = ntohl(f.id);
        f.number = ntohl(f.number);
        len = f.kind == MUX_DATA ? f.number : 0;
        if (f.kind > MUX_PING || len > MUX_CHUNK_BYTES)
            return false;
        if (m->in.len - at - sizeof(f) < len)
            break;
        if (!mux_take(m, &f, m->in.data + at + sizeof(f)))
            return false;
        at += sizeof(f) + len;
    }
    mux_consume(&m->in, at);
    return true;
}

static bool
mux_flush(struct mux *m)
{
    ssize_t n = m->out.len == 0 ? 0 : write(m->out_fd, m->out.data, m->out.len);

    mux_consume(&m->out, (size_t)MAX(n, 0));
    return !mux_is_error(n);
}

/* ---- the interface ---- */

void
mux_init(struct mux *m, int in_fd, int out_fd, const struct mux_server *server)
{
    *m = (struct mux){.in_fd = in_fd,
                      .out_fd = out_fd,
                      .server = server,
                      .in.max = SIZE_MAX / 2,
                      .out.max = SIZE_MAX / 2};
    mux_set_nonblocking(in_fd);
    mux_set_nonblocking(out_fd);
}

void
mux_release(struct mux *m)
{
    for (size_t i = 0; i < m->count; i++)
        mux_finish(m, &m->streams[i]);
    free(m->streams);
    buf_release(&m->in);
    buf_release(&m->out);
    mux_init(m, -1, -1, m->server);
}

void
mux_open(struct mux *m, int fd, uint16_t port, bool announce)
{
    if (m->out_fd < 0) {
        close(fd);
        return;
    }
    mux_set_nonblocking(fd);
    mux_add(m, ++m->last_id, fd)->announce = announce;
    mux_send(m, MUX_OPEN, m->last_id, port);
}

void
mux_ping(struct mux *m)
{
    if (m->out_fd >= 0)
        mux_send(m, MUX_PING, 0, 0);
}

bool
mux_step(struct mux *m, struct pollfd *others, size_t other_count,
         int timeout_ms)
{
    size_t polled = m->count, first = 2 + other_count, kept = 0;
    CLEANUP_FREE struct pollfd *fds = xcalloc(first + polled, sizeof(*fds));
    bool alive = mux_flush(m);

    fds[0] = (struct pollfd){m->in_fd, POLLIN, 0};
    fds[1] = (struct pollfd){m->out.len > 0 ? m->out_fd : -1, POLLOUT, 0};
    for (size_t i = 0; i < other_count; i++)
        fds[2 + i] = (struct pollfd){others[i].fd, others[i].events, 0};
    for (size_t i = 0; i < polled; i++) {
        short events = mux_events(m, &m->streams[i]);

        fds[first + i] =
            (struct pollfd){events == 0 ? -1 : m->streams[i].fd, events, 0};
    }
    poll(fds, first + polled, alive ? timeout_ms : 0);
    for (size_t i = 0; i < other_count; i++)
        others[i].revents = fds[2 + i].revents;
    alive = alive && (fds[0].revents == 0 || mux_receive(m));
    /* The first stream changes, so that none starves behind a full backlog. */
    m->turn++;
    for (size_t k = 0; k < m->count; k++) {
        size_t i = (k + m->turn) % m->count;

        mux_serve(m, &m->streams[i], i < polled ? fds[first + i].revents : 0);
    }
    for (size_t i = 0; i < m->count; i++)
        if (m->streams[i].fd >= 0)
            m->streams[kept++] = m->streams[i];
    m->count = kept;
    return alive;
}
