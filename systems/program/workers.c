/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Descriptors travel over UNIX sockets:
 *
 *   to the fork server   a network's pid, with a new worker's link
 *   from it, as a line   {"worker": PID, "shares": BOOL}
 *   over a link          a client's channel and its standard error
 *   over a channel       the lines of docs/CLIENTS.md
 *
 * A worker's last client ends with the worker. For any other, we shut down our
 * half of its channel. The worker shuts down the client's connections, and then
 * its own half.
 *
 * Failure modes: a worker that does not do so in time is killed, and each of
 * its clients loses one attempt as unknown. A fork server that has ended is
 * started again. Its leash kills all workers when it ends, or when we do.
 */
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/socket.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/own-processes.h"
#include "systems/program/workers.h"

#define WORKERS_FORK_TIMEOUT_NS (60 * NS_PER_S) /* with Python's start */
#define WORKERS_END_TIMEOUT_NS (5 * NS_PER_S)
#define WORKERS_FILES_MAX 2 /* of one message */

struct worker {
    LIST_ENTRY(worker) entry;
    pid_t pid, network;
    int link; /* hangs up when the process has ended */
    unsigned client_count;
    bool shares;
};

struct workers {
    LIST_ENTRY(workers) entry;
    char *command, *directory;
    unsigned references;
    pthread_mutex_t lock; /* guards what follows, and each worker */
    struct talk server;
    int requests; /* the server's standard input */
    LIST_HEAD(worker_list, worker) list;
};

/* The load and the status queries make their clients independently. */
static LIST_HEAD(workers_list, workers) workers_known;
static pthread_mutex_t workers_known_lock = PTHREAD_MUTEX_INITIALIZER;

static bool
workers_hangs_up(int fd, int64_t timeout_ns)
{
    int64_t deadline_ns = clock_now_ns(clock_monotonic()) + timeout_ns;
    struct pollfd p = {.fd = fd};

    while (timeout_ns >= 0 && poll(&p, 1, (int)(timeout_ns / NS_PER_MS)) < 0)
        timeout_ns = deadline_ns - clock_now_ns(clock_monotonic());
    return p.revents != 0;
}

/* Takes the descriptors. If the receiver has ended, their other ends hang up.
 */
static void
workers_send(int to, const char *text, const int files[], size_t count)
{
    union {
        char bytes[CMSG_SPACE(WORKERS_FILES_MAX * sizeof(int))];
        struct cmsghdr header;
    } control = {0};
    struct iovec data = {(char *)text, strlen(text)};
    struct msghdr message = {.msg_iov = &data,
                             .msg_iovlen = 1,
                             .msg_control = control.bytes,
                             .msg_controllen = CMSG_SPACE(count * sizeof(int))};

    control.header.cmsg_level = SOL_SOCKET;
    control.header.cmsg_type = SCM_RIGHTS;
    control.header.cmsg_len = CMSG_LEN(count * sizeof(int));
    memcpy(control.bytes + CMSG_LEN(0), files, count * sizeof(int));
    sendmsg(to, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
    for (size_t i = 0; i < count; i++)
        close(files[i]);
}

static int
workers_pair(int type, int ret[2], struct error *err)
{
    if (socketpair(AF_UNIX, type | SOCK_CLOEXEC, 0, ret) == 0)
        return 0;
    return error_errno(err, ERROR_ENVIRONMENT, errno, "a socket for a client");
}

/* ---- the fork server ---- */

static void
workers_end_server(struct workers *all)
{
    own_process_release(all->server.pid);
    talk_end(&all->server);
    if (all->requests >= 0)
        close(all->requests);
    all->requests = -1;
}

static int
workers_need_server(struct workers *all, struct error *err)
{
    int ends[2], rc;

    if (all->requests >= 0 && !workers_hangs_up(all->requests, 0))
        return 0;
    workers_end_server(all);
    if (workers_pair(SOCK_SEQPACKET, ends, err) < 0)
        return -1;
    all->requests = ends[0];
    all->server.input = ends[1];
    rc = talk_start(&all->server,
                    (const char *const[]){"sh", "-c", all->command, NULL},
                    all->directory[0] == '\0' ? NULL : all->directory, 0, err);
    close(ends[1]);
    if (rc == 0)
        own_process_add(all->server.pid, OWN_REPLACED,
                        "the fork server of the clients");
    return rc;
}

static struct worker *
workers_fork(struct workers *all, pid_t network, bool alone, struct error *err)
{
    int64_t deadline_ns =
        clock_now_ns(clock_monotonic()) + WORKERS_FORK_TIMEOUT_NS;
    CLEANUP(buf_release) struct buf line = {.max = TALK_LINE_BYTES_MAX};
    CLEANUP_FREE char *request = xasprintf("%d", (int)network);
    int ends[2];

    if (workers_need_server(all, err) < 0 ||
        workers_pair(SOCK_SEQPACKET, ends, err) < 0)
        return NULL;
    workers_send(all->requests, request, &ends[1], 1);
    while (talk_ask(&all->server, "", deadline_ns, &line) == TALK_ANSWERED) {
        json_auto_t *reply = json_loads(buf_text(&line), 0, NULL);
        struct worker *w;

        if (json_get_int(reply, "worker") <= 0) /* a library's notice */
            continue;
        w = xcalloc(1, sizeof(*w));
        w->pid = (pid_t)json_get_int(reply, "worker");
        w->network = network;
        w->link = ends[0];
        w->shares = !alone && json_get_bool(reply, "shares");
        LIST_INSERT_HEAD(&all->list, w, entry);
        return w;
    }
    close(ends[0]);
    workers_end_server(all);
    error_set(err, ERROR_ENVIRONMENT, "the protocol's client did not start%s%s",
              talk_last_line(&all->server)[0] == '\0' ? "" : ": ",
              talk_last_line(&all->server));
    return NULL;
}

struct workers *
workers_get(const char *command, const char *directory)
{
    struct error unused = {0};
    struct workers *all;

    directory = directory == NULL ? "" : directory;
    pthread_mutex_lock(&workers_known_lock);
    all = LIST_FIRST(&workers_known);
    while (all != NULL && (strcmp(all->command, command) != 0 ||
                           strcmp(all->directory, directory) != 0))
        all = LIST_NEXT(all, entry);
    if (all == NULL) {
        all = xcalloc(1, sizeof(*all));
        all->command = xstrdup(command);
        all->directory = xstrdup(directory);
        all->requests = -1;
        pthread_mutex_init(&all->lock, NULL);
        talk_init(&all->server, NULL, &unused);
        LIST_INSERT_HEAD(&workers_known, all, entry);
    }
    all->references++;
    pthread_mutex_unlock(&workers_known_lock);
    return all;
}

void
workers_put(struct workers *all)
{
    bool last;

    if (all == NULL)
        return;
    pthread_mutex_lock(&workers_known_lock);
    last = --all->references == 0;
    if (last)
        LIST_REMOVE(all, entry);
    pthread_mutex_unlock(&workers_known_lock);
    if (!last)
        return;
    workers_end_server(all);
    talk_release(&all->server);
    pthread_mutex_destroy(&all->lock);
    free(all->command);
    free(all->directory);
    free(all);
}

/* ---- clients ---- */

/* Returns NULL if a new client gets a new worker. */
static struct worker *
workers_choose(const struct workers *all, pid_t network)
{
    struct worker *best = NULL;
    unsigned count = 0;

    for (struct worker *w = LIST_FIRST(&all->list); w != NULL;
         w = LIST_NEXT(w, entry)) {
        if (!w->shares || workers_hangs_up(w->link, 0))
            continue;
        count++;
        if (w->network == network &&
            (best == NULL || w->client_count < best->client_count))
            best = w;
    }
    return count < WORKERS_PLENTY ? NULL : best;
}

/* While its link is open, the pid cannot be that of another process. */
static void
workers_kill(const struct worker *w)
{
    if (!workers_hangs_up(w->link, 0) && kill(w->pid, SIGKILL) == 0)
        workers_hangs_up(w->link, WORKERS_END_TIMEOUT_NS);
}

struct worker *
workers_start_client(struct workers *all, pid_t network, bool alone,
                     struct talk *t, struct error *err)
{
    struct worker *w;
    int theirs[2];

    pthread_mutex_lock(&all->lock);
    w = alone ? NULL : workers_choose(all, network);
    if (w == NULL)
        w = workers_fork(all, network, alone, err);
    if (w != NULL)
        w->client_count++;
    pthread_mutex_unlock(&all->lock);
    if (w == NULL)
        return NULL;
    if (talk_attach(t, w->pid, theirs, err) < 0) {
        workers_end_client(all, w, t);
        return NULL;
    }
    workers_send(w->link, "client", theirs, 2);
    return w;
}

void
workers_end_client(struct workers *all, struct worker *w, struct talk *t)
{
    bool last;

    pthread_mutex_lock(&all->lock);
    if (w->client_count > 1 && shutdown(t->in, SHUT_WR) == 0) {
        pthread_mutex_unlock(&all->lock);
        if (!workers_hangs_up(t->in, WORKERS_END_TIMEOUT_NS))
            workers_kill(w);
        pthread_mutex_lock(&all->lock);
    }
    last = --w->client_count == 0;
    if (last)
        LIST_REMOVE(w, entry);
    pthread_mutex_unlock(&all->lock);
    if (last) {
        workers_kill(w);
        close(w->link);
        free(w);
    }
    talk_detach(t);
}
