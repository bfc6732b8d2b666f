/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: start the helper with one end of a socket pair, tell it what to
 * make, get the packet socket; later one message out and one in per socket.
 *
 * Failure modes: the helper cannot do a step: its answer says which.  It ends
 * or does not answer in time: the port is broken for good, every later call
 * says so.
 */
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/own-processes.h"
#include "base/process.h"
#include "devices/fabric/namespace-wire.h"

/* Making all of it takes 20 ms; a busy machine takes longer. */
#define NAMESPACE_REPLY_TIMEOUT_S 10
#define NAMESPACE_INTERFACE "cl0"
#define NAMESPACE_END_TIMEOUT_NS (2 * NS_PER_S)
#define NAMESPACE_END_INTERVAL_NS (2 * NS_PER_MS)
/* Above standard descriptors and NAMESPACE_WIRE_FD: dup2 must not be a no-op
 * that leaves close-on-exec set. */
#define NAMESPACE_FD_MIN 10

extern char **environ;

struct namespace_port {
    pid_t child;  /* 0: not started, or reaped */
    pid_t helper; /* the child, or what it started; 0: has not answered */
    int control, packet;
    pthread_mutex_t lock; /* one request at a time; protects 'broken' */
    bool broken;
};

/* ---- messages ---- */

/* What comes with a message: a descriptor or -1, and who sent it. */
static void
namespace_take_extras(struct msghdr *m, int *ret_fd, pid_t *ret_sender)
{
    struct ucred sender;

    for (struct cmsghdr *c = CMSG_FIRSTHDR(m); c != NULL;
         c = CMSG_NXTHDR(m, c)) {
        if (c->cmsg_type == SCM_RIGHTS &&
            c->cmsg_len == CMSG_LEN(sizeof(*ret_fd)))
            memcpy(ret_fd, CMSG_DATA(c), sizeof(*ret_fd));
        if (c->cmsg_type == SCM_CREDENTIALS &&
            c->cmsg_len == CMSG_LEN(sizeof(sender))) {
            memcpy(&sender, CMSG_DATA(c), sizeof(sender));
            *ret_sender = sender.pid;
        }
    }
}

/* A reply, and its descriptor or -1; false with errno on failure. */
static bool
namespace_receive(struct namespace_port *p, struct namespace_wire_reply *reply,
                  int *ret_fd)
{
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof(int)) + CMSG_SPACE(sizeof(struct ucred))];
    } control_data = {.bytes = {0}};
    struct iovec iov = {.iov_base = reply, .iov_len = sizeof(*reply)};
    struct msghdr m = {.msg_iov = &iov,
                       .msg_iovlen = 1,
                       .msg_control = &control_data,
                       .msg_controllen = sizeof(control_data)};
    ssize_t n;

    *ret_fd = -1;
    do
        n = recvmsg(p->control, &m, MSG_CMSG_CLOEXEC);
    while (n < 0 && errno == EINTR);
    if (n < 0)
        return false;
    namespace_take_extras(&m, ret_fd, &p->helper);
    if (n == (ssize_t)sizeof(*reply))
        return true;
    errno = n == 0 ? ECONNRESET : EPROTO;
    return false;
}

/* Sends and waits for the descriptor that answers. */
static int
namespace_ask(struct namespace_port *p, const void *message, size_t len,
              struct error *err)
{
    struct namespace_wire_reply reply;
    int fd = -1;

    if (p->broken)
        return error_set(err, ERROR_ENVIRONMENT,
                         "the program that holds the node's network has ended");
    if (send(p->control, message, len, MSG_NOSIGNAL) != (ssize_t)len ||
        !namespace_receive(p, &reply, &fd)) {
        p->broken = true;
        return error_errno(
            err, ERROR_ENVIRONMENT, errno,
            "the program that holds the node's network does not answer");
    }
    reply.step[sizeof(reply.step) - 1] = '\0';
    if (reply.code != 0)
        return error_errno(err, ERROR_ENVIRONMENT, reply.code, "%s",
                           reply.step);
    if (fd < 0)
        return error_set(
            err, ERROR_BUG,
            "the program that holds the node's network sent no socket");
    return fd;
}

/* ---- life ---- */

static int
namespace_spawn(struct namespace_port *p, const char *const argv[],
                const char *log, int extra, int theirs)
{
    posix_spawn_file_actions_t actions;
    int rc;

    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_addopen(&actions, 1,
                                     log == NULL ? "/dev/null" : log,
                                     O_WRONLY | O_CREAT | O_APPEND, 0600);
    posix_spawn_file_actions_adddup2(&actions, 1, 2);
    posix_spawn_file_actions_adddup2(&actions, theirs, NAMESPACE_WIRE_FD);
    if (extra != 0)
        posix_spawn_file_actions_adddup2(&actions, extra, NAMESPACE_EXTRA_FD);
    rc = process_launch(argv, NULL, &actions, &p->child);
    posix_spawn_file_actions_destroy(&actions);
    if (rc != 0)
        p->child = 0;
    return rc;
}

static int
namespace_start(struct namespace_port *p, const char *const argv[],
                const char *log, int extra, struct error *err)
{
    struct timeval timeout = {.tv_sec = NAMESPACE_REPLY_TIMEOUT_S};
    int pair[2], theirs, rc, one = 1;

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "socketpair");
    p->control = pair[0];
    setsockopt(p->control, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
    setsockopt(p->control, SOL_SOCKET, SO_PASSCRED, &one, sizeof(one));
    theirs = fcntl(pair[1], F_DUPFD_CLOEXEC, NAMESPACE_FD_MIN);
    close(pair[1]);
    if (theirs < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "descriptor");
    rc = namespace_spawn(p, argv, log, extra, theirs);
    close(theirs);
    if (rc != 0)
        return error_errno(err, ERROR_ENVIRONMENT, rc, "'%s'", argv[0]);
    return 0;
}

static void
namespace_fill(struct namespace_wire_setup *s,
               const struct namespace_port_config *config)
{
    assert(config->address_count > 0 &&
           config->address_count <= NAMESPACE_ADDRESS_COUNT_MAX);
    assert(config->neighbour_count <= NAMESPACE_NEIGHBOUR_COUNT_MAX);
    memset(s, 0, sizeof(*s));
    s->version = NAMESPACE_WIRE_VERSION;
    s->prefix_bits = config->prefix_bits;
    s->mtu = config->mtu;
    s->address_count = config->address_count;
    s->neighbour_count = config->neighbour_count;
    s->has_extra = config->extra != 0;
    memcpy(s->mac, config->mac, sizeof(s->mac));
    snprintf(s->interface, sizeof(s->interface), "%s",
             config->interface == NULL ? NAMESPACE_INTERFACE
                                       : config->interface);
    memcpy(s->addresses, config->addresses, sizeof(s->addresses));
    memcpy(s->neighbours, config->neighbours, sizeof(s->neighbours));
}

/* The helper's first answer comes with the packet socket, or with any. */
static struct namespace_port *
namespace_port_make(const char *const argv[], const char *log, int extra,
                    const struct namespace_wire_setup *setup, struct error *err)
{
    struct namespace_port *p = xcalloc(1, sizeof(*p));

    p->control = p->packet = -1;
    pthread_mutex_init(&p->lock, NULL);
    if (namespace_start(p, argv, log, extra, err) == 0)
        p->packet = namespace_ask(p, setup, sizeof(*setup), err);
    if (p->packet < 0) {
        error_wrap(err, "namespace port");
        namespace_port_free(p);
        return NULL;
    }
    return p;
}

struct namespace_port *
namespace_port_new(const struct namespace_port_config *config,
                   struct error *err)
{
    const char *const alone[] = {config->program, NULL};
    struct namespace_wire_setup setup;
    struct namespace_port *p;

    namespace_fill(&setup, config);
    p = namespace_port_make(config->command == NULL ? alone : config->command,
                            config->log, config->extra, &setup, err);
    if (p != NULL)
        own_process_add(p->helper, OWN_NEEDED, "%s",
                        config->owner ?: "the network of the clients");
    return p;
}

struct namespace_port *
namespace_port_join(const char *program, pid_t pid, struct error *err)
{
    const char *const argv[] = {program, NULL};
    const struct namespace_wire_setup setup = {
        .version = NAMESPACE_WIRE_VERSION, .join = pid};

    assert(pid > 0);
    return namespace_port_make(argv, NULL, 0, &setup, err);
}

static bool
namespace_reaped(void *ctx)
{
    pid_t *pid = ctx;
    pid_t got = waitpid(*pid, NULL, WNOHANG);

    if (got == 0 || (got < 0 && errno == EINTR))
        return false;
    *pid = 0; /* or another has reaped it */
    return true;
}

/* Its socket is closed, so that it ends; else it is ended. */
static void
namespace_end(pid_t pid)
{
    struct clock *clock = clock_monotonic();

    if (pid == 0 ||
        clock_poll(clock, clock_now_ns(clock) + NAMESPACE_END_TIMEOUT_NS,
                   NAMESPACE_END_INTERVAL_NS, namespace_reaped, &pid))
        return;
    kill(pid, SIGKILL);
    clock_poll(clock, clock_now_ns(clock) + NAMESPACE_END_TIMEOUT_NS,
               NAMESPACE_END_INTERVAL_NS, namespace_reaped, &pid);
}

void
namespace_port_free(struct namespace_port *p)
{
    if (p == NULL)
        return;
    own_process_release(p->helper);
    if (p->packet >= 0)
        close(p->packet);
    if (p->control >= 0)
        close(p->control);
    namespace_end(p->child);
    pthread_mutex_destroy(&p->lock);
    free(p);
}

int
namespace_port_fd(const struct namespace_port *p)
{
    return p->packet;
}

pid_t
namespace_port_pid(const struct namespace_port *p)
{
    return p->helper;
}

int
namespace_port_socket(struct namespace_port *p, int type, struct error *err)
{
    struct namespace_wire_request request = {.type = type};
    int fd;

    pthread_mutex_lock(&p->lock);
    fd = namespace_ask(p, &request, sizeof(request), err);
    pthread_mutex_unlock(&p->lock);
    return fd;
}
