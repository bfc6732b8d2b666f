/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "remote/ssh-forward.h"
#include "remote/ssh-session.h"

#define FORWARD_BUFFER_BYTES 16384
#define FORWARD_CLOSE_NS (10 * NS_PER_S)

/* One direction of a connection. */
struct forward_flow {
    char bytes[FORWARD_BUFFER_BYTES];
    size_t sent, len;
    bool ended;
};

enum ssh_forward_result
ssh_forward_open(struct remote *r, const char *address, uint16_t port,
                 int64_t deadline_ns)
{
    struct ssh *s = r->state;
    char *why = NULL;

    s->forward = SSH_AWAIT_POINTER(
        s, deadline_ns,
        libssh2_channel_direct_tcpip(s->session, address, port));
    if (s->forward != NULL)
        return SSH_FORWARD_OPEN;
    if (libssh2_session_last_errno(s->session) == LIBSSH2_ERROR_EAGAIN)
        return SSH_FORWARD_PENDING;
    /* libssh2 gives the server's reason code only as text. */
    libssh2_session_last_error(s->session, &why, NULL, 0);
    if (strstr(why, "(connect failed)") != NULL)
        return SSH_FORWARD_REFUSED;
    return strstr(why, "prohibited)") != NULL ? SSH_FORWARD_PROHIBITED
                                              : SSH_FORWARD_BROKEN;
}

/* After half a packet, libssh2 accepts no other call than the same one. Waits
 * for the socket then, and returns whether the call must be repeated. */
static bool
forward_must_repeat(struct ssh *s, ssize_t result)
{
    return result == LIBSSH2_ERROR_EAGAIN &&
           (libssh2_session_block_directions(s->session) &
            LIBSSH2_SESSION_BLOCK_OUTBOUND) != 0 &&
           ssh_wait(s, INT64_MAX) == 0;
}

/* This and the next return 1 after progress, 0 without, and -1 on failure. */
static int
forward_request(struct ssh *s, int fd, struct forward_flow *f)
{
    ssize_t n;

    if (f->ended)
        return 0;
    if (f->sent == f->len) {
        n = recv(fd, f->bytes, sizeof(f->bytes), MSG_DONTWAIT);
        if (n < 0)
            return errno == EAGAIN || errno == EINTR ? 0 : -1;
        f->sent = 0;
        f->len = (size_t)n;
        f->ended = n == 0;
    }
    do
        n = f->ended ? libssh2_channel_send_eof(s->forward)
                     : libssh2_channel_write(s->forward, f->bytes + f->sent,
                                             f->len - f->sent);
    while (forward_must_repeat(s, n));
    if (n > 0)
        f->sent += (size_t)n;
    /* A server that takes no more may still have sent a response. */
    f->ended |= n < 0 && n != LIBSSH2_ERROR_EAGAIN;
    return n > 0 || f->ended;
}

static int
forward_response(struct ssh *s, int fd, struct forward_flow *f)
{
    ssize_t n;

    if (f->sent == f->len) {
        do
            n = libssh2_channel_read(s->forward, f->bytes, sizeof(f->bytes));
        while (forward_must_repeat(s, n));
        if (n == 0 || n == LIBSSH2_ERROR_EAGAIN) {
            f->ended = libssh2_channel_eof(s->forward) == 1;
            return f->ended;
        }
        if (n < 0)
            return -1;
        f->sent = 0;
        f->len = (size_t)n;
    }
    n = send(fd, f->bytes + f->sent, f->len - f->sent,
             MSG_DONTWAIT | MSG_NOSIGNAL);
    if (n < 0)
        return errno == EAGAIN || errno == EINTR ? 0 : -1;
    f->sent += (size_t)n;
    return 1;
}

/* Returns false when the caller has closed its socket and all is sent. */
static bool
forward_wait(struct ssh *s, int fd, const struct forward_flow *request,
             const struct forward_flow *response)
{
    bool sending = !request->ended && request->sent < request->len;
    bool delivering = response->sent < response->len;
    struct pollfd fds[] = {
        {.fd = sending && !delivering ? -1 : fd,
         .events = (short)((sending || request->ended ? 0 : POLLIN) |
                           (delivering ? POLLOUT : 0))},
        {.fd = sending || !delivering ? s->fd : -1, .events = POLLIN}};

    /* The last read may have taken a window adjustment from the socket. */
    if (sending && libssh2_channel_window_write(s->forward) > 0)
        return true;
    poll(fds, 2, SSH_LOOK_NS / NS_PER_MS);
    return !request->ended || (fds[0].revents & POLLHUP) == 0;
}

bool
ssh_forward_copy(struct remote *r, int fd)
{
    struct forward_flow request = {.len = 0}, response = {.len = 0};
    struct ssh *s = r->state;
    int64_t deadline_ns;

    while (!response.ended && (s->given_up == NULL || !s->given_up())) {
        int sent = forward_request(s, fd, &request);
        int received = forward_response(s, fd, &response);

        if (sent < 0 || received < 0 ||
            (sent + received == 0 && !forward_wait(s, fd, &request, &response)))
            break;
    }
    close(fd);
    deadline_ns = clock_now_ns(s->clock) + FORWARD_CLOSE_NS;
    return SSH_AWAIT(s, deadline_ns, libssh2_channel_free(s->forward)) == 0;
}
