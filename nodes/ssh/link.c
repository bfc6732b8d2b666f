/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The link's thread owns the multiplexer.  Other threads hand it descriptors
 * through a pipe: a new session, a stream or a listener.
 *
 * Failure modes: when the session breaks, all streams end, and the next
 * ssh_link_connect() logs in again.  Listeners keep their ports meanwhile.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "base/file.h"
#include "base/log.h"
#include "base/process.h"
#include "nodes/ssh/link.h"
#include "vm-images/host-wire.h"

#define LINK_PING_MS 1000
#define LINK_POLL_MS 200 /* between two calls of given_up */
#define LINK_LOCK_POLL_NS (5 * NS_PER_MS)
#define LINK_EXIT_NS (2 * NS_PER_S)
#define LINK_LOG_BYTES_MAX (1u << 20)
#define LINK_FORWARDS_MAX 64

enum link_verb { LINK_SESSION, LINK_STREAM, LINK_LISTENER, LINK_END };

struct link_order {
    enum link_verb verb;
    int fd; /* of LINK_SESSION, -1: only end the current one */
    unsigned port;
};

struct ssh_link {
    const struct ssh_hosts *hosts;
    unsigned node;
    int orders[2];
    pthread_t thread;
    atomic_int sessions;        /* handed to the thread, and not ended yet */
    pthread_mutex_t login_lock; /* guards: */
    pid_t ssh;
    pthread_mutex_t forward_lock; /* guards: */
    struct {
        uint16_t port, local_port;
    } forwards[LINK_FORWARDS_MAX];
    unsigned forward_count;
};

/* ---- the thread ---- */

struct link_loop {
    struct mux mux;
    struct pollfd fds[1 + LINK_FORWARDS_MAX]; /* the orders, then listeners */
    uint16_t ports[1 + LINK_FORWARDS_MAX];
    size_t count;
};

static void
link_replace_session(struct ssh_link *l, struct mux *m, int fd)
{
    if (m->in_fd >= 0) {
        close(m->in_fd);
        l->sessions--;
    }
    mux_release(m);
    mux_init(m, fd, fd, NULL);
}

/* Returns false when the link is being freed. */
static bool
link_obey(struct ssh_link *l, struct link_loop *loop)
{
    struct link_order o;

    if (read(l->orders[0], &o, sizeof(o)) != sizeof(o) || o.verb == LINK_END)
        return false;
    if (o.verb == LINK_SESSION) {
        link_replace_session(l, &loop->mux, o.fd);
    } else if (o.verb == LINK_STREAM) {
        mux_open(&loop->mux, o.fd, (uint16_t)o.port, true);
    } else {
        loop->ports[loop->count] = (uint16_t)o.port;
        loop->fds[loop->count++] = (struct pollfd){o.fd, POLLIN, 0};
    }
    return true;
}

static void *
link_main(void *arg)
{
    struct ssh_link *l = arg;
    struct link_loop loop = {.fds = {{l->orders[0], POLLIN, 0}}, .count = 1};
    int64_t ping_ns = 0;

    mux_init(&loop.mux, -1, -1, NULL);
    do {
        int64_t now_ns = clock_now_ns(clock_monotonic());

        if (now_ns >= ping_ns) {
            mux_ping(&loop.mux);
            ping_ns = now_ns + LINK_PING_MS * NS_PER_MS;
        }
        if (!mux_step(&loop.mux, loop.fds, loop.count, LINK_PING_MS)) {
            log_warning("ssh", "n%u: the SSH session was lost, continuing",
                        l->node + 1);
            link_replace_session(l, &loop.mux, -1);
        }
        for (size_t i = 1; i < loop.count; i++) {
            int fd = loop.fds[i].revents == 0
                         ? -1
                         : accept4(loop.fds[i].fd, NULL, NULL, SOCK_CLOEXEC);

            if (fd >= 0)
                mux_open(&loop.mux, fd, loop.ports[i], false);
        }
    } while (loop.fds[0].revents == 0 || link_obey(l, &loop));
    link_replace_session(l, &loop.mux, -1);
    for (size_t i = 0; i < loop.count; i++)
        close(loop.fds[i].fd);
    return NULL;
}

/* A write of this size to a pipe is atomic. */
static void
link_order(struct ssh_link *l, enum link_verb verb, int fd, uint16_t port)
{
    const struct link_order o = {verb, fd, port};

    file_write_all(l->orders[1], &o, sizeof(o));
}

/* ---- the session ---- */

bool
ssh_link_wait(int fd, short events, int64_t deadline_ns, bool (*given_up)(void))
{
    struct pollfd ready = {.fd = fd, .events = events};

    for (;;) {
        int64_t left_ns = deadline_ns - clock_now_ns(clock_monotonic());

        if (left_ns <= 0 || (given_up != NULL && given_up()))
            return false;
        if (poll(&ready, 1, (int)MIN(left_ns / NS_PER_MS + 1, LINK_POLL_MS)) >
            0)
            return true;
    }
}

static bool
link_has_exited(void *ctx)
{
    siginfo_t info = {0};

    return waitid(P_PID, (id_t) * (pid_t *)ctx, &info,
                  WEXITED | WNOHANG | WNOWAIT) < 0 ||
           info.si_pid != 0;
}

/* Ends ssh and its proxy after 'grace_ns'.  Returns its exit status, or that of
 * a failed connection. */
static int
link_reap(struct ssh_link *l, int64_t grace_ns)
{
    struct clock *clock = clock_monotonic();
    int status = 0;

    if (l->ssh == 0)
        return 0;
    clock_poll(clock, clock_now_ns(clock) + grace_ns, LINK_LOCK_POLL_NS,
               link_has_exited, &l->ssh);
    kill(-l->ssh, SIGKILL);
    waitpid(l->ssh, &status, 0);
    l->ssh = 0;
    return WIFEXITED(status) ? WEXITSTATUS(status) : SSH_FAILED;
}

/* Skips what the login shell prints.  The link sends nothing after its hello
 * until it is asked.  Returns 1, 0 at the end of the output, or -1 on timeout.
 */
static int
link_await_hello(int fd, int64_t deadline_ns, bool (*given_up)(void))
{
    CLEANUP(buf_release) struct buf text = {.max = LINK_LOG_BYTES_MAX};

    while (memmem(buf_text(&text), text.len, HOST_HELLO, strlen(HOST_HELLO)) ==
           NULL) {
        char chunk[4096];
        ssize_t n;

        if (!ssh_link_wait(fd, POLLIN, deadline_ns, given_up))
            return -1;
        n = read(fd, chunk, sizeof(chunk));
        if (n <= 0)
            return 0;
        buf_append(&text, chunk, (size_t)n);
    }
    return 1;
}

/* Returns the socket that is the standard input and output of ssh. */
static int
link_launch(struct ssh_link *l, int log_fd, struct error *err)
{
    const char *address = l->hosts->cluster->nodes[l->node].cluster_address;
    CLEANUP(arena_release) struct arena a = {0};
    posix_spawn_file_actions_t actions;
    int pair[2], code;

    if (log_fd < 0 ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno,
                           "descriptors for ssh");
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, pair[1], STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, pair[1], STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&actions, log_fd, STDERR_FILENO);
    code = process_launch(
        ssh_host_command(&a, l->hosts, l->node, "link", address, false), NULL,
        &actions, &l->ssh);
    posix_spawn_file_actions_destroy(&actions);
    close(pair[1]);
    if (code == 0)
        return pair[0];
    close(pair[0]);
    return error_errno(err, ERROR_ENVIRONMENT, code, "ssh");
}

static int
link_login(struct ssh_link *l, int64_t deadline_ns, bool (*given_up)(void),
           struct error *err)
{
    CLEANUP_CLOSE int log_fd = memfd_create("ssh", MFD_CLOEXEC);
    char log[4096] = "";
    int fd, hello, status;

    link_reap(l, 0);
    fd = link_launch(l, log_fd, err);
    if (fd < 0)
        return -1;
    hello = link_await_hello(fd, deadline_ns, given_up);
    if (hello > 0) {
        l->sessions++;
        link_order(l, LINK_SESSION, fd, 0);
        return 0;
    }
    close(fd);
    status = link_reap(l, hello == 0 ? LINK_EXIT_NS : 0);
    if (hello < 0 || pread(log_fd, log, sizeof(log) - 1, 0) < 0)
        return error_set(err, ERROR_TRANSIENT, "the login timed out");
    return ssh_host_explain(status, log, err);
}

bool
ssh_link_is_up(const struct ssh_link *l)
{
    return l->sessions > 0;
}

int
ssh_link_connect(struct ssh_link *l, int64_t deadline_ns,
                 bool (*given_up)(void), struct error *err)
{
    struct clock *clock = clock_monotonic();
    int result;

    if (ssh_link_is_up(l))
        return 0;
    while (pthread_mutex_trylock(&l->login_lock) != 0) {
        if (clock_now_ns(clock) >= deadline_ns ||
            (given_up != NULL && given_up()))
            return error_set(err, ERROR_TRANSIENT, "the login timed out");
        clock_sleep_ns(clock, LINK_LOCK_POLL_NS);
    }
    result = ssh_link_is_up(l) ? 0 : link_login(l, deadline_ns, given_up, err);
    pthread_mutex_unlock(&l->login_lock);
    return result;
}

static bool
link_is_down(void *l)
{
    return !ssh_link_is_up(l);
}

void
ssh_link_disconnect(struct ssh_link *l)
{
    struct clock *clock = clock_monotonic();

    link_order(l, LINK_SESSION, -1, 0);
    clock_poll(clock, clock_now_ns(clock) + LINK_EXIT_NS, LINK_LOCK_POLL_NS,
               link_is_down, l);
}

/* ---- streams ---- */

int
ssh_link_open(struct ssh_link *l, uint16_t port, struct error *err)
{
    int pair[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "socketpair");
    link_order(l, LINK_STREAM, pair[1], port);
    return pair[0];
}

static uint16_t
link_listen(struct ssh_link *l, uint16_t port)
{
    uint16_t local_port;
    int fd = dial_listen(&local_port);

    if (fd < 0)
        return 0;
    link_order(l, LINK_LISTENER, fd, port);
    l->forwards[l->forward_count].port = port;
    return l->forwards[l->forward_count++].local_port = local_port;
}

uint16_t
ssh_link_forward(struct ssh_link *l, uint16_t port)
{
    uint16_t local_port = 0;

    pthread_mutex_lock(&l->forward_lock);
    for (unsigned i = 0; i < l->forward_count; i++)
        if (l->forwards[i].port == port)
            local_port = l->forwards[i].local_port;
    if (local_port == 0 && port != HOST_EXEC_PORT &&
        l->forward_count < LINK_FORWARDS_MAX)
        local_port = link_listen(l, port);
    pthread_mutex_unlock(&l->forward_lock);
    return local_port;
}

/* ---- the link ---- */

struct ssh_link *
ssh_link_new(const struct ssh_hosts *hosts, unsigned node, struct error *err)
{
    struct ssh_link *l = xcalloc(1, sizeof(*l));
    int code = pipe2(l->orders, O_CLOEXEC) < 0 ? errno : 0;

    l->hosts = hosts;
    l->node = node;
    pthread_mutex_init(&l->login_lock, NULL);
    pthread_mutex_init(&l->forward_lock, NULL);
    if (code == 0) {
        code = pthread_create(&l->thread, NULL, link_main, l);
        if (code == 0)
            return l;
        close(l->orders[0]);
        close(l->orders[1]);
    }
    free(l);
    error_errno(err, ERROR_ENVIRONMENT, code, "a thread for ssh");
    return NULL;
}

void
ssh_link_free(struct ssh_link *l)
{
    if (l == NULL)
        return;
    link_order(l, LINK_END, -1, 0);
    pthread_join(l->thread, NULL);
    close(l->orders[1]);
    link_reap(l, 0);
    pthread_mutex_destroy(&l->login_lock);
    pthread_mutex_destroy(&l->forward_lock);
    free(l);
}
