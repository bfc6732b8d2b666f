/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The host's end of the driver's SSH session (host-wire.h).  It finds the node
 * anew for each stream, so it outlasts a reset.  A child process runs each
 * program, and lets it finish if the session ends: it may be a heal.
 */
#include "config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "remote/mux.h"
#include "vm-images/host-wire.h"
#include "vm-images/host.h"

#define LINK_NO_PROGRAM 127 /* as a shell exits */

static struct in_addr link_address;

static int
link_run(const struct buf *message, struct process_result *ret,
         struct error *err)
{
    CLEANUP_FREE const char **argv = NULL;
    struct process_options o = {0};
    struct host_request r = {0};
    const char *words;
    size_t count = 0;

    if (message->len >= sizeof(r))
        memcpy(&r, message->data, sizeof(r));
    if (r.argv_len == 0 || message->len != sizeof(r) + r.argv_len + r.input_len)
        return error_set(err, ERROR_TRANSIENT, "the request is incomplete");
    words = message->data + sizeof(r);
    argv = xcalloc((size_t)r.argv_len + 1, sizeof(*argv));
    for (size_t at = 0; at < r.argv_len; at += strlen(words + at) + 1)
        argv[count++] = words + at;
    o.input = words + r.argv_len;
    o.input_len = r.input_len;
    o.output_max = r.output_max;
    if (host_enter() < 0)
        return error_errno(err, ERROR_TRANSIENT, errno,
                           "the node does not run");
    if (process_run(argv, &o,
                    clock_now_ns(clock_monotonic()) + r.timeout_ms * NS_PER_MS,
                    ret, err) == 0)
        return 0;
    if (err->kind == ERROR_TRANSIENT)
        return -1;
    ret->status = err->code == ENOENT ? LINK_NO_PROGRAM : LINK_NO_PROGRAM - 1;
    buf_printf(&ret->err, "%s\n", err->text);
    return 0;
}

[[noreturn]] static void
link_serve_exec(int fd)
{
    struct buf message = {.max = HOST_MESSAGE_BYTES_MAX};
    struct host_reply reply = {0};
    struct process_result result;
    struct error err = {0};
    char chunk[65536];
    ssize_t n;

    for (int i = 0; i <= STDERR_FILENO; i++)
        dup2(fd, i);
    close_range(STDERR_FILENO + 1, ~0u, 0);
    signal(SIGCHLD, SIG_DFL);
    while ((n = read(STDIN_FILENO, chunk, sizeof(chunk))) > 0)
        buf_append(&message, chunk, (size_t)n);
    process_result_init(&result);
    if (link_run(&message, &result, &err) < 0) {
        reply.failed = 1;
        result.err = (struct buf){.data = err.text, .len = strlen(err.text)};
    }
    reply.status = result.status;
    reply.signo = result.signo;
    reply.out_len = (uint32_t)result.out.len;
    reply.err_len = (uint32_t)result.err.len;
    file_write_all(STDOUT_FILENO, &reply, sizeof(reply));
    file_write_all(STDOUT_FILENO, buf_text(&result.out), result.out.len);
    file_write_all(STDOUT_FILENO, buf_text(&result.err), result.err.len);
    _exit(0);
}

static int
link_connect_exec(void)
{
    int pair[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
        return -1;
    if (fork() == 0)
        link_serve_exec(pair[1]);
    close(pair[1]);
    fcntl(pair[0], F_SETFL, O_NONBLOCK);
    return pair[0];
}

/* The connection comes through the node's loopback, which no fault cuts. */
static int
link_connect(void *ctx, uint16_t port)
{
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons(port),
                                   .sin_addr = link_address};
    CLEANUP_CLOSE int node = -1;
    int fd;

    if (port == HOST_EXEC_PORT)
        return link_connect_exec();
    node = host_find_node();
    if (node < 0 || setns(node, CLONE_NEWNET) < 0)
        return -1;
    fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -1;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (connect(fd, (const struct sockaddr *)&to, sizeof(to)) == 0 ||
        errno == EINPROGRESS)
        return fd;
    close(fd);
    return -1;
}

static void
link_renew(void *ctx)
{
    CLEANUP_CLOSE int node = host_find_node();

    if (node >= 0)
        syscall(SYS_pidfd_send_signal, node, HOST_SIGNAL_RENEW, NULL, 0);
}

int
host_link(const char *address)
{
    static const struct mux_server server = {link_connect, link_renew, NULL};
    struct mux m;

    inet_pton(AF_INET, address, &link_address);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGCHLD, SIG_IGN);
    link_renew(NULL);
    host_need(file_write_all(STDOUT_FILENO, HOST_HELLO, strlen(HOST_HELLO)),
              "standard output");
    mux_init(&m, STDIN_FILENO, STDOUT_FILENO, &server);
    while (mux_step(&m, NULL, 0, -1))
        ;
    mux_release(&m);
    return 0;
}
