/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: wait for a stop of a thread, a request or a deadline. Without an
 * order, the tracer ends with its last client and thread.
 *
 * Failure modes: if it is killed, the kernel resumes a borrowed thread, and
 * kills each followed process, so no breakpoint survives. Their shims notice
 * that their connection has closed.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "base/file.h"
#include "devices/tracer/internal.h"

constexpr size_t TRACER_ORDER_BYTES_MAX = 64 << 20;
/* Requests and deadlines get a turn after so many stops. */
constexpr int TRACER_STOPS_IN_TURN = 64;
constexpr int TRACER_LISTENER_FD = STDERR_FILENO + 1;

void
tracer_log(struct tracer *tr, const char *fmt, ...)
{
    va_list args;

    va_start(args, fmt);
    if (tr->log >= 0)
        vdprintf(tr->log, fmt, args);
    va_end(args);
}

static void
tracer_read_order(struct tracer *tr)
{
    const char *path = tr->order == NULL ? tracer_order_path() : NULL;
    CLEANUP_FREE char *words = NULL;

    if (path == NULL ||
        (tr->order = file_read(path, TRACER_ORDER_BYTES_MAX, NULL,
                               &(struct error){0})) == NULL)
        return;
    words = xasprintf("%.*s", (int)strcspn(tr->order, "\n"), tr->order);
    tr->measures = strstr(words, TRACER_ORDER_MEASURE) != NULL;
    tr->catches = strstr(words, TRACER_ORDER_CATCH) != NULL;
    mkdir(TRACER_DIR, 0755);
    tr->log = open(TRACER_LOG, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    tracer_log(tr, "boot\n");
}

static void
tracer_follow(struct tracer *tr, int client, pid_t pid)
{
    int code;

    tracer_read_order(tr);
    code = TRACER_HAS_BREAKPOINTS ? threads_follow(tr, pid) : ENOSYS;
    if (code != 0)
        tracer_log(tr, "forbidden %d\n", code);
    send(client, &code, sizeof(code), MSG_NOSIGNAL);
}

static void
tracer_arm_again(struct tracer *tr, struct thread *t)
{
    breakpoints_arm(tr, t, tr->phase);
}

static void
tracer_begin_serving(struct tracer *tr, int client, const char *flag)
{
    tr->phase = (enum function_flag)strtol(flag, NULL, 10);
    tracer_log(tr, "serving %" PRId64 "\n", (int64_t)(tr->now_ns / NS_PER_MS));
    threads_each_process(tr, tracer_arm_again);
    tracer_send(client, "{}");
}

static void
tracer_serve(struct tracer *tr, int *client)
{
    char text[TRACER_MESSAGE_MAX], *rest = text;
    ssize_t len = recv(*client, text, sizeof(text) - 1, 0);
    const char *verb;

    if (len < 0 && errno == EAGAIN)
        return;
    text[MAX(len, 0)] = '\0';
    verb = strsep(&rest, " ");
    if (strcmp(verb, "stalled") == 0) {
        tracer_send(*client, "{\"thread\":%d}",
                    tr->stall.stage == STALLED ? (int)tr->stall.thread : 0);
    } else if (rest != NULL && strcmp(verb, "follow") == 0) {
        tracer_follow(tr, *client, (pid_t)strtol(rest, NULL, 10));
    } else if (rest != NULL && strcmp(verb, "serving") == 0) {
        tracer_begin_serving(tr, *client, rest);
    } else if (rest != NULL && strcmp(verb, "catch") == 0) {
        holds_catch(tr, *client, rest);
    } else if (rest != NULL && strcmp(verb, "holding") == 0) {
        holds_describe(tr, *client, rest);
    } else if (rest != NULL && strcmp(verb, "release") == 0) {
        holds_release(tr, rest);
        tracer_send(*client, "{}");
    } else if (rest != NULL && strcmp(verb, "stall") == 0) {
        stalls_begin(tr, *client, rest);
    } else {
        holds_forget_client(tr, *client);
        stalls_forget_client(tr, *client);
        close(*client);
        *client = -1;
    }
}

/* Returns whether there is any client. */
static bool
tracer_accept(struct tracer *tr, bool waiting)
{
    bool any = false;

    for (int *c = tr->clients; c < tr->clients + TRACER_CLIENTS_MAX; c++) {
        if (*c < 0 && waiting) {
            *c =
                accept4(tr->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
            waiting = *c >= 0;
        }
        any |= *c >= 0;
    }
    return any;
}

static void
tracer_end_if_idle(struct tracer *tr)
{
    CLEANUP_CLOSE int lock = -1;

    if (tr->order != NULL || tr->threads != NULL || tracer_accept(tr, false))
        return;
    lock = tracer_lock();
    if (tracer_accept(tr, true))
        return;
    unlink(TRACER_SOCKET);
    _exit(0);
}

/* Returns whether more threads may have stopped. */
static bool
tracer_reap(struct tracer *tr)
{
    struct signalfd_siginfo ignored;
    int status;

    (void)!read(tr->signals, &ignored, sizeof(ignored));
    for (int i = 0; i < TRACER_STOPS_IN_TURN; i++) {
        pid_t id = waitpid(-1, &status, WNOHANG | __WALL);

        if (id <= 0)
            return false;
        tr->now_ns = clock_now_ns(clock_monotonic());
        threads_observe(tr, id, status);
    }
    return true;
}

static void
tracer_turn(struct tracer *tr)
{
    struct pollfd fds[2 + TRACER_CLIENTS_MAX] = {{tr->signals, POLLIN, 0},
                                                 {tr->listener, POLLIN, 0}};
    bool busy = tracer_reap(tr);
    int64_t due_ns, next_ns, wait_ns;
    nfds_t count = 2;

    tr->now_ns = clock_now_ns(clock_monotonic());
    due_ns = holds_tick(tr);
    next_ns = stalls_tick(tr);
    due_ns = MIN(due_ns, next_ns);
    next_ns = threads_tick(tr);
    wait_ns = busy ? 0 : MAX(MIN(due_ns, next_ns) - tr->now_ns, 0);
    for (int i = 0; i < TRACER_CLIENTS_MAX; i++) {
        fds[2 + i] = (struct pollfd){tr->clients[i], POLLIN, 0};
        count = tr->clients[i] < 0 ? count : (nfds_t)i + 3;
    }
    ppoll(fds, count,
          &(struct timespec){MIN(wait_ns / NS_PER_S, 60), wait_ns % NS_PER_S},
          NULL);
    tr->now_ns = clock_now_ns(clock_monotonic());
    for (nfds_t i = 2; i < count; i++)
        if (fds[i].revents != 0)
            tracer_serve(tr, &tr->clients[i - 2]);
    tracer_accept(tr, fds[1].revents != 0);
}

/* The process keeps nothing of the client that has started it. */
static void
tracer_detach(int listener)
{
    int null = open("/dev/null", O_RDWR), oom;
    sigset_t all;

    setsid();
    prctl(PR_SET_NAME, "ordeal-tracer");
    (void)!chdir("/");
    listener = fcntl(listener, F_DUPFD, TRACER_LISTENER_FD);
    for (int fd = 0; fd < TRACER_LISTENER_FD; fd++)
        dup2(null, fd);
    dup2(listener, TRACER_LISTENER_FD);
    closefrom(TRACER_LISTENER_FD + 1);
    oom = open("/proc/self/oom_score_adj", O_WRONLY);
    (void)!write(oom, "-1000", 5);
    close(oom);
    signal(SIGCHLD, SIG_DFL);
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
}

void
tracer_main(int listener)
{
    struct tracer *tr = xcalloc(1, sizeof(*tr));
    sigset_t child;

    tracer_detach(listener);
    sigemptyset(&child);
    sigaddset(&child, SIGCHLD);
    tr->listener = TRACER_LISTENER_FD;
    tr->signals = signalfd(-1, &child, SFD_NONBLOCK);
    tr->log = -1;
    tr->phase = FUNCTION_AT_START;
    for (int i = 0; i < TRACER_CLIENTS_MAX; i++)
        tr->clients[i] = -1;
    for (;;) {
        tracer_end_if_idle(tr);
        tracer_turn(tr);
    }
}
