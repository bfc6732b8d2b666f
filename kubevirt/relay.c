/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/map.h"
#include "kubevirt/relay.h"

#define RELAY_DIAL_TIMEOUT_NS (10 * NS_PER_S)
#define RELAY_RETRY_NS (50 * NS_PER_MS)
#define RELAY_BUFFER_BYTES 16384

struct relay {
    struct dialer *dialer;
    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t idle;
    int stop_fd; /* readable: all threads end. -1 until the first port */
    unsigned thread_count;
    struct map ports; /* node and port -> local port */
};

/* A listening or an accepted socket, and where it leads. */
struct relay_job {
    struct relay *relay;
    int fd;
    unsigned node;
    uint16_t port;
};

/* One direction of a connection. */
struct relay_flow {
    char bytes[RELAY_BUFFER_BYTES];
    size_t sent, len;
    bool ended;
};

/* Takes the job's socket. The caller holds the lock. */
static bool
relay_start(struct relay_job job, void *(*run)(void *))
{
    struct relay_job *own = xcalloc(1, sizeof(*own));
    pthread_t thread;

    *own = job;
    if (pthread_create(&thread, NULL, run, own) != 0) {
        close(job.fd);
        free(own);
        return false;
    }
    pthread_detach(thread);
    job.relay->thread_count++;
    return true;
}

static void *
relay_finish(struct relay_job *job)
{
    struct relay *r = job->relay;

    close(job->fd);
    free(job);
    pthread_mutex_lock(&r->lock);
    if (--r->thread_count == 0)
        pthread_cond_signal(&r->idle);
    pthread_mutex_unlock(&r->lock);
    return NULL;
}

/* Moves what it can without waiting, and adds what it waits for to the events.
 * Returns false if the connection is broken. */
static bool
relay_move(struct relay_flow *f, struct pollfd *from, struct pollfd *to)
{
    ssize_t n = 0;

    if (f->sent == f->len && !f->ended) {
        n = recv(from->fd, f->bytes, sizeof(f->bytes), MSG_DONTWAIT);
        f->sent = 0;
        f->len = n > 0 ? (size_t)n : 0;
        f->ended = n == 0;
        if (f->ended)
            shutdown(to->fd, SHUT_WR);
    }
    if (f->sent < f->len) {
        n = send(to->fd, f->bytes + f->sent, f->len - f->sent,
                 MSG_DONTWAIT | MSG_NOSIGNAL);
        f->sent += n > 0 ? (size_t)n : 0;
    }
    if (f->sent < f->len)
        to->events |= POLLOUT;
    else if (!f->ended)
        from->events |= POLLIN;
    return n >= 0 || errno == EAGAIN || errno == EINTR;
}

static void
relay_copy(int client, int server, int stop_fd)
{
    struct relay_flow request = {.len = 0}, response = {.len = 0};

    for (;;) {
        struct pollfd fds[] = {
            {.fd = client}, {.fd = server}, {.fd = stop_fd, .events = POLLIN}};

        if (!relay_move(&request, &fds[0], &fds[1]) ||
            !relay_move(&response, &fds[1], &fds[0]) ||
            (request.ended && response.ended))
            return;
        /* poll() would report a hangup even without events. */
        for (unsigned i = 0; i < 2; i++)
            fds[i].fd = fds[i].events == 0 ? -1 : fds[i].fd;
        if (poll(fds, 3, -1) > 0 && fds[2].revents != 0)
            return;
    }
}

static void *
relay_connection(void *arg)
{
    struct relay_job *job = arg;
    struct dial_answer answer;
    struct error ignored = {0}; /* dial_check() has it */

    if (dial(job->relay->dialer, job->node, job->port, DIAL_FROM_DRIVER,
             RELAY_DIAL_TIMEOUT_NS, &answer, &ignored) == 0 &&
        answer.outcome == DIAL_CONNECTED) {
        relay_copy(job->fd, answer.fd, job->relay->stop_fd);
        close(answer.fd);
    }
    return relay_finish(job);
}

static void *
relay_accept(void *arg)
{
    struct relay_job *job = arg, next = *job;
    struct pollfd fds[] = {{.fd = job->fd, .events = POLLIN},
                           {.fd = job->relay->stop_fd, .events = POLLIN}};

    while (poll(fds, 2, -1) < 0 || fds[1].revents == 0) {
        next.fd = accept4(job->fd, NULL, NULL, SOCK_CLOEXEC);
        if (next.fd < 0) {
            clock_sleep_ns(clock_monotonic(), RELAY_RETRY_NS);
            continue;
        }
        pthread_mutex_lock(&job->relay->lock);
        relay_start(next, relay_connection);
        pthread_mutex_unlock(&job->relay->lock);
    }
    return relay_finish(job);
}

static uint16_t
relay_listen(struct relay *r, unsigned node, uint16_t port)
{
    uint16_t local = 0;
    int fd;

    if (r->stop_fd < 0)
        r->stop_fd = eventfd(0, EFD_CLOEXEC);
    fd = r->stop_fd < 0 ? -1 : dial_listen(&local);
    if (fd < 0 ||
        !relay_start((struct relay_job){r, fd, node, port}, relay_accept))
        return 0;
    return local;
}

struct relay *
relay_new(struct dialer *d)
{
    struct relay *r = xcalloc(1, sizeof(*r));

    r->dialer = d;
    r->stop_fd = -1;
    pthread_mutex_init(&r->lock, NULL);
    pthread_cond_init(&r->idle, NULL);
    return r;
}

uint16_t
relay_port(struct relay *r, unsigned node, uint16_t port)
{
    uint32_t *known;
    uint16_t local;

    pthread_mutex_lock(&r->lock);
    known = map_put(&r->ports, map_key((uint64_t)node << 16 | port));
    if (*known == MAP_NONE || *known == 0)
        *known = relay_listen(r, node, port);
    local = (uint16_t)*known;
    pthread_mutex_unlock(&r->lock);
    return local;
}

void
relay_free(struct relay *r)
{
    pthread_mutex_lock(&r->lock);
    if (r->stop_fd >= 0)
        eventfd_write(r->stop_fd, 1);
    while (r->thread_count > 0)
        pthread_cond_wait(&r->idle, &r->lock);
    pthread_mutex_unlock(&r->lock);
    if (r->stop_fd >= 0)
        close(r->stop_fd);
    pthread_mutex_destroy(&r->lock);
    pthread_cond_destroy(&r->idle);
    map_release(&r->ports);
    free(r);
}
