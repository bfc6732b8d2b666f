/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The remote of the provider ssh: each program is one stream of the node's
 * link.  A program whose stream breaks is never sent twice; the call fails with
 * ERROR_TRANSIENT.
 */
#include "config.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "nodes/ssh/link.h"
#include "remote/copy.h"
#include "vm-images/host-wire.h"

#define REMOTE_RETRY_NS (500 * NS_PER_MS)

static struct ssh_dialer *
remote_link_dialer(const struct remote *r)
{
    return (struct ssh_dialer *)r->endpoint.dialer;
}

static int
remote_link_open(struct remote *r, int64_t deadline_ns, struct error *err)
{
    struct ssh_link *l = remote_link_dialer(r)->links[r->endpoint.index];
    struct error last = {0};

    while (ssh_link_connect(l, deadline_ns, r->given_up, &last) < 0) {
        if (last.kind != ERROR_TRANSIENT ||
            clock_now_ns(r->clock) + REMOTE_RETRY_NS >= deadline_ns ||
            (r->given_up != NULL && r->given_up())) {
            *err = last;
            return -1;
        }
        clock_sleep_ns(r->clock, REMOTE_RETRY_NS);
    }
    return 0;
}

/* A send that fails shows as a missing reply. */
static bool
remote_link_send(struct remote *r, int fd, const char *data, size_t len,
                 int64_t deadline_ns)
{
    while (len > 0 && ssh_link_wait(fd, POLLOUT, deadline_ns, r->given_up)) {
        ssize_t n = send(fd, data, len, MSG_DONTWAIT | MSG_NOSIGNAL);

        if (n < 0 && errno != EAGAIN && errno != EINTR)
            return false;
        data += MAX(n, 0);
        len -= (size_t)MAX(n, 0);
    }
    return len == 0;
}

static void
remote_link_request(struct remote *r, int fd, const char *const argv[],
                    const struct exec_options *o, int64_t deadline_ns)
{
    CLEANUP(buf_release) struct buf head = {.max = HOST_MESSAGE_BYTES_MAX};
    /* One byte more shows that the output was cut. */
    struct host_request request = {
        .input_len = (uint32_t)o->input_len,
        .output_max = (uint32_t)MIN(o->output_max, UINT32_MAX - 1) + 1,
        .timeout_ms = (uint32_t)MIN(o->timeout_ns / NS_PER_MS, UINT32_MAX)};

    for (size_t i = 0; argv[i] != NULL; i++)
        request.argv_len += (uint32_t)strlen(argv[i]) + 1;
    buf_append(&head, &request, sizeof(request));
    for (size_t i = 0; argv[i] != NULL; i++)
        buf_append(&head, argv[i], strlen(argv[i]) + 1);
    if (remote_link_send(r, fd, head.data, head.len, deadline_ns))
        remote_link_send(r, fd, o->input, o->input_len, deadline_ns);
    shutdown(fd, SHUT_WR);
}

/* 'message' begins with the multiplexer's answer. */
static int
remote_link_take(const struct buf *message, struct exec_result *ret,
                 struct error *err)
{
    struct host_reply reply = {0};
    size_t head = 1 + sizeof(reply);
    const char *out, *name;

    if (message->len >= head)
        memcpy(&reply, message->data + 1, sizeof(reply));
    if (message->len != head + reply.out_len + reply.err_len)
        return error_set(err, ERROR_TRANSIENT,
                         "connection lost while the program ran");
    out = message->data + head;
    if (reply.failed != 0)
        return error_set(err, ERROR_TRANSIENT, "%s", out + reply.out_len);
    ret->status = reply.status;
    name = sigabbrev_np(reply.signo);
    if (reply.signo != 0)
        snprintf(ret->signal, sizeof(ret->signal), "%s",
                 name == NULL ? "?" : name);
    buf_append(&ret->out, out, reply.out_len);
    buf_append(&ret->err, out + reply.out_len, reply.err_len);
    return 0;
}

static int
remote_link_exec(struct remote *r, const char *const argv[],
                 const struct exec_options *o, struct exec_result *ret,
                 struct error *err)
{
    CLEANUP(buf_release) struct buf message = {.max = HOST_MESSAGE_BYTES_MAX};
    int64_t deadline_ns = clock_now_ns(r->clock) + o->timeout_ns;
    CLEANUP_CLOSE int fd = -1;

    if (remote_link_open(r, deadline_ns, err) < 0)
        return -1;
    fd = ssh_link_open(remote_link_dialer(r)->links[r->endpoint.index],
                       HOST_EXEC_PORT, err);
    if (fd < 0)
        return -1;
    remote_link_request(r, fd, argv, o, deadline_ns);
    while (ssh_link_wait(fd, POLLIN, deadline_ns, r->given_up)) {
        char chunk[65536];
        ssize_t n = read(fd, chunk, sizeof(chunk));

        if (n <= 0)
            return remote_link_take(&message, ret, err);
        buf_append(&message, chunk, (size_t)n);
    }
    return error_set(err, ERROR_TRANSIENT, "timed out");
}

static int
remote_link_become(struct remote *r, const char *command, struct error *err)
{
    CLEANUP(arena_release) struct arena a = {0};
    const char **argv = ssh_host_command(
        &a, &remote_link_dialer(r)->hosts, r->endpoint.index, "enter", command,
        command[0] == '\0' && isatty(STDIN_FILENO));

    signal(SIGPIPE, SIG_DFL);
    signal(SIGXFSZ, SIG_DFL);
    execvp(argv[0], (char *const *)argv);
    return error_errno(err, ERROR_ENVIRONMENT, errno, "ssh");
}

/* A remote has no state: the link belongs to the provider. */
const struct remote_ops remote_link_ops = {
    .name = "ssh",
    .distant = true,
    .open = remote_link_open,
    .exec = remote_link_exec,
    .put = copy_put,
    .get = copy_get,
    .become = remote_link_become,
};
