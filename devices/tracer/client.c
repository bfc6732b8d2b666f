/* SPDX-License-Identifier: Apache-2.0 */
/* Failure modes: the socket of a killed tracer is replaced. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "devices/tracer/internal.h"
#include "devices/wallclock/wallclock.h"

static const struct sockaddr_un tracer_address = {AF_UNIX, TRACER_SOCKET};

int
tracer_lock(void)
{
    int fd = open(TRACER_SOCKET_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    flock(fd, LOCK_EX);
    return fd;
}

static int
tracer_dial(void)
{
    CLEANUP_CLOSE int fd =
        socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (connect(fd, (const struct sockaddr *)&tracer_address,
                sizeof(tracer_address)) < 0)
        return -1;
    return fcntl(fd, F_DUPFD_CLOEXEC, 0);
}

/* The socket listens before the fork, so no client waits for the tracer. */
static void
tracer_start(void)
{
    CLEANUP_CLOSE int fd =
        socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    pid_t middle;

    unlink(TRACER_SOCKET);
    if (bind(fd, (const struct sockaddr *)&tracer_address,
             sizeof(tracer_address)) < 0 ||
        chmod(TRACER_SOCKET, 0600) < 0 || listen(fd, TRACER_CLIENTS_MAX) < 0 ||
        (middle = fork()) < 0)
        return;
    if (middle == 0 && fork() == 0)
        tracer_main(fd);
    if (middle == 0)
        _exit(0);
    waitpid(middle, NULL, 0);
}

int
tracer_connect(bool starts)
{
    CLEANUP_CLOSE int lock = -1;
    int fd;

    mkdir(TRACER_SOCKET_DIR, 0700);
    lock = tracer_lock();
    fd = tracer_dial();
    if (fd < 0 && starts && errno != EAGAIN) {
        tracer_start();
        fd = tracer_dial();
    }
    flock(lock, LOCK_UN); /* the tracer may still have a copy */
    return fd;
}

bool
tracer_send(int fd, const char *fmt, ...)
{
    char text[TRACER_MESSAGE_MAX];
    va_list args;
    int len;

    va_start(args, fmt);
    len = vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    return len < (int)sizeof(text) &&
           send(fd, text, (size_t)len, MSG_NOSIGNAL) == len;
}

ssize_t
tracer_receive(int fd, void *ret, size_t size, int64_t timeout_ns)
{
    ssize_t len;

    if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1,
             (int)(timeout_ns / NS_PER_MS)) <= 0)
        return -1;
    len = recv(fd, ret, size, 0);
    return len < 0 && errno == ECONNRESET ? 0 : len;
}

const char *
tracer_order_path(void)
{
    return access(TRACER_ORDER, F_OK) == 0           ? TRACER_ORDER
           : access(TRACER_ORDER_ON_DISK, F_OK) == 0 ? TRACER_ORDER_ON_DISK
                                                     : NULL;
}

bool
tracer_is_wanted(void)
{
    return tracer_order_path() != NULL ||
           (TRACER_HAS_BREAKPOINTS && access(WALLCLOCK_FILE, F_OK) == 0);
}
