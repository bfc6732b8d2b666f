/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Faults mostly ask a node's svc and read its /proc, and each trial ends with a
 * touch. Entering a local node's namespaces for that takes milliseconds, so the
 * driver does it itself, through the root of the node's first process.
 *
 * Failure modes: where that root cannot be opened, the caller runs the program.
 * No link in the node is followed, because it could lead out of the node.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>

#include "remote/local.h"

/* As in vm-images/svc-wire.h. */
#define DIRECT_SVC_SOCKET "/run/ordeal/init.sock"
#define DIRECT_SVC_REQUEST_MAX 65536
#define DIRECT_BYTES_MAX 16384
#define DIRECT_POLL_MS 200 /* between two calls of given_up */

static int
direct_open(int root, const char *path, uint64_t flags)
{
    const struct open_how how = {.flags = flags | O_CLOEXEC,
                                 .resolve =
                                     RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS};

    return (int)syscall(SYS_openat2, root, path, &how, sizeof(how));
}

/* These verbs do not wait for a service to end. */
static bool
direct_is_svc(const char *const argv[])
{
    return strcmp(argv[0], "svc") == 0 && argv[1] != NULL &&
           (strcmp(argv[1], "status") == 0 || strcmp(argv[1], "signal") == 0 ||
            strcmp(argv[1], "branch") == 0 || strcmp(argv[1], "start") == 0);
}

/* Returns a socket on which the request was sent, or -1. */
static int
direct_svc_send(int root, const char *const argv[])
{
    CLEANUP(buf_release) struct buf request = {.max = DIRECT_SVC_REQUEST_MAX};
    CLEANUP_CLOSE int path = direct_open(root, DIRECT_SVC_SOCKET, O_PATH);
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    for (size_t i = 1; argv[i] != NULL; i++)
        buf_append(&request, argv[i], strlen(argv[i]) + 1);
    snprintf(address.sun_path, sizeof(address.sun_path), "/proc/self/fd/%d",
             path);
    if (fd < 0 ||
        (path >= 0 && !request.truncated &&
         connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
         send(fd, request.data, request.len, MSG_NOSIGNAL) >= 0))
        return fd;
    close(fd);
    return -1;
}

static int
direct_svc(const struct remote *r, int root, const char *const argv[],
           int64_t deadline_ns, struct exec_result *ret, struct error *err)
{
    CLEANUP_CLOSE int fd = direct_svc_send(root, argv);
    struct pollfd ready = {.fd = fd, .events = POLLIN};
    char reply[DIRECT_BYTES_MAX];
    ssize_t n;

    if (fd < 0)
        return 0;
    while ((n = recv(fd, reply, sizeof(reply), 0)) < 0 && errno == EAGAIN) {
        int64_t left_ms = (deadline_ns - clock_now_ns(r->clock)) / NS_PER_MS;

        if (left_ms < 0 || (r->given_up != NULL && r->given_up()))
            return error_set(err, ERROR_TRANSIENT, "timed out");
        poll(&ready, 1,
             left_ms < DIRECT_POLL_MS ? (int)left_ms + 1 : DIRECT_POLL_MS);
    }
    if (n <= 0)
        return error_set(err, ERROR_TRANSIENT,
                         "the node was powered off meanwhile");
    ret->status = (unsigned char)reply[0];
    if (ret->status != 0)
        buf_puts(&ret->err, "svc: ");
    buf_append(ret->status == 0 ? &ret->out : &ret->err, reply + 1,
               (size_t)n - 1);
    return 1;
}

/* "cat BOOT_ID /proc/PID/stat", which is the same for every reader. */
static bool
direct_is_process_look(const char *const argv[])
{
    int end = 0;

    if (strcmp(argv[0], "cat") != 0 || argv[1] == NULL || argv[2] == NULL ||
        argv[3] != NULL ||
        strcmp(argv[1], "/proc/sys/kernel/random/boot_id") != 0)
        return false;
    sscanf(argv[2], "/proc/%*u/stat%n", &end);
    return end > 0 && argv[2][end] == '\0';
}

static bool
direct_cat(int root, const char *path, struct buf *out)
{
    CLEANUP_CLOSE int fd = direct_open(root, path, O_RDONLY | O_NONBLOCK);
    char text[DIRECT_BYTES_MAX];
    ssize_t n = fd < 0 ? -1 : read(fd, text, sizeof(text));

    if (n > 0)
        buf_append(out, text, (size_t)n);
    return n > 0;
}

/* "touch -c PATH" */
static bool
direct_is_touch(const char *const argv[])
{
    return strcmp(argv[0], "touch") == 0 && argv[1] != NULL &&
           strcmp(argv[1], "-c") == 0 && argv[2] != NULL && argv[3] == NULL;
}

static int
direct_touch(int root, const char *path, struct exec_result *ret)
{
    CLEANUP_CLOSE int fd = direct_open(root, path, O_RDONLY | O_NONBLOCK);

    if (fd < 0 || futimens(fd, NULL) < 0)
        return 0;
    ret->status = 0;
    return 1;
}

int
local_exec_direct(const struct remote *r, pid_t first, const char *const argv[],
                  int64_t deadline_ns, struct exec_result *ret,
                  struct error *err)
{
    CLEANUP_CLOSE int root = -1;
    bool svc = direct_is_svc(argv), touch = direct_is_touch(argv);
    char path[32];

    if (!svc && !touch && !direct_is_process_look(argv))
        return 0;
    snprintf(path, sizeof(path), "/proc/%d/root", (int)first);
    root = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (root < 0)
        return 0;
    if (svc)
        return direct_svc(r, root, argv, deadline_ns, ret, err);
    if (touch)
        return direct_touch(root, argv[2], ret);
    if (!direct_cat(root, argv[1], &ret->out))
        return 0;
    ret->status = direct_cat(root, argv[2], &ret->out) ? 0 : 1;
    if (ret->status != 0)
        buf_printf(&ret->err, "cat: %s: No such file or directory\n", argv[2]);
    return 1;
}
