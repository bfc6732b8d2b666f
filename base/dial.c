/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Failure modes: an answer of the network (refused, unreachable, no answer) is
 * an outcome.  Any other error of connect() is the harness's own and is kept
 * for dial_check().
 */
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/dial.h"

/* The states of dialer.failed: the first failure is written once. */
enum { DIAL_NEVER_FAILED, DIAL_NOTING, DIAL_FAILED };

int
dial(struct dialer *d, unsigned node, uint16_t port, int from,
     int64_t timeout_ns, struct dial_answer *ret, struct error *err)
{
    int never = DIAL_NEVER_FAILED;

    assert(d != NULL && port != 0 && timeout_ns > 0);
    if (d->dial(d, node, port, from, timeout_ns, ret, err) == 0) {
        assert((ret->outcome == DIAL_CONNECTED) == (ret->fd >= 0));
        return 0;
    }
    if (atomic_compare_exchange_strong(&d->failed, &never, DIAL_NOTING)) {
        d->failure = *err;
        atomic_store(&d->failed, DIAL_FAILED);
    }
    return -1;
}

uint16_t
dial_host_port(struct dialer *d, unsigned node, uint16_t port)
{
    return d->host_port == NULL ? 0 : d->host_port(d, node, port);
}

bool
dial_find_way(struct dialer *d, unsigned node, uint16_t port, int from,
              struct dial_way *ret)
{
    return d->way != NULL && d->way(d, node, port, from, ret);
}

int
dial_check(struct dialer *d, struct error *err)
{
    if (atomic_load(&d->failed) != DIAL_FAILED)
        return 0;
    *err = d->failure;
    return -1;
}

/* What became of a connect() that was begun: an errno, 0 when it holds. */
static int
dial_wait(int fd, int64_t timeout_ns)
{
    struct clock *clock = clock_monotonic();
    int64_t deadline_ns = clock_now_ns(clock) + timeout_ns;
    struct pollfd pfd = {.fd = fd, .events = POLLOUT};
    int code = 0;
    socklen_t len = sizeof(code);

    for (;;) {
        int64_t left = deadline_ns - clock_now_ns(clock);
        struct timespec ts = {.tv_sec = left / NS_PER_S,
                              .tv_nsec = left % NS_PER_S};
        int n = left <= 0 ? 0 : ppoll(&pfd, 1, &ts, NULL);

        if (n > 0)
            break;
        if (n == 0)
            return ETIMEDOUT;
        if (errno != EINTR)
            return errno;
    }
    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &code, &len) < 0 ? errno : code;
}

static int
dial_begin(int fd, const struct sockaddr_in *to, int64_t timeout_ns)
{
    int flags = fcntl(fd, F_GETFL), one = 1, code;

    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
    if (flags < 0 || fcntl(fd, F_SETFL, flags | O_NONBLOCK) < 0)
        return errno;
    code =
        connect(fd, (const struct sockaddr *)to, sizeof(*to)) == 0 ? 0 : errno;
    if (code == EINPROGRESS)
        code = dial_wait(fd, timeout_ns);
    if (code == 0 && fcntl(fd, F_SETFL, flags & ~O_NONBLOCK) < 0)
        return errno;
    return code;
}

int
dial_connect(int fd, const struct sockaddr_in *to, int64_t timeout_ns,
             struct dial_answer *ret, struct error *err)
{
    int code = dial_begin(fd, to, timeout_ns);

    if (code == 0) {
        *ret = (struct dial_answer){.outcome = DIAL_CONNECTED, .fd = fd};
        return 0;
    }
    close(fd);
    switch (code) {
    case ECONNREFUSED:
    case ECONNRESET:
        *ret = (struct dial_answer){.outcome = DIAL_REFUSED, .fd = -1};
        return 0;
    case ETIMEDOUT:
    case EHOSTUNREACH:
    case ENETUNREACH:
        *ret = (struct dial_answer){.outcome = DIAL_SILENT, .fd = -1};
        return 0;
    default:
        return error_errno(err, ERROR_ENVIRONMENT, code, "connect");
    }
}

int
dial_listen(uint16_t *ret_port)
{
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    socklen_t len = sizeof(at);

    if (fd < 0)
        return -1;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (bind(fd, (struct sockaddr *)&at, len) < 0 ||
        listen(fd, SOMAXCONN) < 0 ||
        getsockname(fd, (struct sockaddr *)&at, &len) < 0) {
        close(fd);
        return -1;
    }
    *ret_port = ntohs(at.sin_port);
    return fd;
}
