/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a listener accepts, and the connection's thread dials the node
 * and moves the bytes.
 *
 * Failure modes: the thread whose dial finds the port down stops its listeners,
 * and probes until any dial connects. A dial that the harness could not make
 * resets that connection alone; dial_check() reports it.
 */
#include "config.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "devices/fabric/relay-internal.h"
#include "devices/fabric/switch.h"

#define RELAY_DIAL_NS (10 * NS_PER_S)
/* A probe may wait at an address that the node has left. */
#define RELAY_PROBE_NS (2 * NS_PER_S)
/* A pause between probes adds to the outage that clients see. */
#define RELAY_PAUSE_NS_MIN (10 * NS_PER_MS)
#define RELAY_PAUSE_NS_MAX (200 * NS_PER_MS)
/* Finds a client that has closed its socket, which at first looks like one that
 * has only finished sending. */
#define RELAY_KEEPALIVE_S 10

struct relay_listener {
    struct relay *relay;
    struct relay_port *port;
    int fd;
    uint16_t local_port; /* 0: there is no listener yet */
    bool ruled;
};

struct relay_port {
    struct relay_port *next;
    unsigned node;
    uint16_t port;
    bool down;   /* its listeners refuse */
    bool probed; /* a thread looks for its return */
    atomic_uint connect_count;
    struct relay_listener listeners[2]; /* by 'ruled' */
};

struct relay_job {
    struct relay_stream stream;
    struct relay_port *port; /* NULL: the node is dialled already */
};

/* ---- threads ---- */

/* The caller holds the lock. */
static bool
relay_start_thread(struct relay *r, void *(*run)(void *), void *arg)
{
    pthread_t thread;

    if (pthread_create(&thread, NULL, run, arg) != 0)
        return false;
    pthread_detach(thread);
    r->thread_count++;
    return true;
}

static void *
relay_end_thread(struct relay *r)
{
    pthread_mutex_lock(&r->lock);
    if (--r->thread_count == 0)
        pthread_cond_signal(&r->idle);
    pthread_mutex_unlock(&r->lock);
    return NULL;
}

/* ---- whether a port is down ---- */

/* The caller holds the lock. */
static struct relay_port *
relay_find_port(struct relay *r, unsigned node, uint16_t port)
{
    struct relay_port *p = r->ports;

    while (p != NULL && (p->node != node || p->port != port))
        p = p->next;
    if (p != NULL)
        return p;
    p = xcalloc(1, sizeof(*p));
    *p = (struct relay_port){.next = r->ports, .node = node, .port = port};
    return r->ports = p;
}

/* A listener keeps its number meanwhile, because it was bound to it by number.
 * Returns whether the caller must probe. 'connect_count' is from before the
 * dial that failed, which says nothing if another has connected since. */
static bool
relay_set_down(struct relay *r, struct relay_port *p, unsigned connect_count)
{
    bool probes = false;

    pthread_mutex_lock(&r->lock);
    if (!p->down && p->connect_count == connect_count) {
        for (size_t i = 0; i < ARRAY_LEN(p->listeners); i++)
            if (p->listeners[i].local_port != 0)
                shutdown(p->listeners[i].fd, SHUT_RDWR);
        probes = !p->probed;
        p->down = p->probed = true;
    }
    pthread_mutex_unlock(&r->lock);
    return probes;
}

/* A dial that connects opens the local ports before it returns, so programs are
 * not refused by a node that was seen to serve. */
static int
relay_dial_node(struct relay *r, unsigned node, uint16_t port,
                int64_t timeout_ns, struct dial_answer *ret, struct error *err)
{
    struct relay_port *p;
    bool down = false;

    if (dial(r->dialer, node, port, DIAL_FROM_DRIVER, timeout_ns, ret, err) < 0)
        return -1;
    if (ret->outcome != DIAL_CONNECTED)
        return 0;
    pthread_mutex_lock(&r->lock);
    p = relay_find_port(r, node, port);
    p->connect_count++;
    for (size_t i = 0; p->down && i < ARRAY_LEN(p->listeners); i++)
        if (p->listeners[i].local_port != 0)
            down |= listen(p->listeners[i].fd, SOMAXCONN) < 0;
    p->down = down;
    pthread_mutex_unlock(&r->lock);
    return 0;
}

static bool
relay_keeps_probing(struct relay *r, struct relay_port *p)
{
    bool keeps;

    pthread_mutex_lock(&r->lock);
    keeps = p->probed = p->down && !r->stopping;
    pthread_mutex_unlock(&r->lock);
    return keeps;
}

static void
relay_probe(struct relay *r, struct relay_port *p)
{
    int64_t pause_ns = RELAY_PAUSE_NS_MIN;

    while (relay_keeps_probing(r, p)) {
        struct dial_answer answer = {.fd = -1};
        struct error ignored = {0};

        relay_dial_node(r, p->node, p->port,
                        RELAY_PROBE_NS + r->dialer->detour_ns, &answer,
                        &ignored);
        if (answer.fd >= 0)
            close(answer.fd);
        clock_sleep_ns(clock_monotonic(), pause_ns);
        pause_ns = MIN(2 * pause_ns, RELAY_PAUSE_NS_MAX);
    }
}

/* ---- connections ---- */

static void
relay_close(int fd, bool reset)
{
    const struct linger linger = {.l_onoff = reset};

    if (fd < 0)
        return;
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof(linger));
    close(fd);
}

static void *
relay_serve(void *arg)
{
    CLEANUP_FREE struct relay_job *job = arg;
    struct relay_stream *s = &job->stream;
    struct relay *r = s->relay;
    struct dial_answer answer;
    struct error ignored = {0};
    bool probes = false, reset;

    if (job->port != NULL && relay_stream_open(s, INT64_MAX)) {
        unsigned connect_count = job->port->connect_count;

        if (relay_dial_node(r, s->node, s->port, RELAY_DIAL_NS, &answer,
                            &ignored) == 0) {
            s->node_fd = answer.fd;
            probes =
                answer.fd < 0 && relay_set_down(r, job->port, connect_count);
        }
    }
    reset = s->node_fd < 0 || !relay_stream_copy(s);
    relay_close(s->client_fd, reset);
    relay_close(s->node_fd, reset);
    if (probes)
        relay_probe(r, job->port);
    return relay_end_thread(r);
}

/* Takes the stream's sockets. */
static bool
relay_start_job(struct relay_stream s, struct relay_port *port)
{
    struct relay_job *job = xcalloc(1, sizeof(*job));
    bool started;

    *job = (struct relay_job){s, port};
    pthread_mutex_lock(&s.relay->lock);
    started = relay_start_thread(s.relay, relay_serve, job);
    pthread_mutex_unlock(&s.relay->lock);
    if (started)
        return true;
    relay_close(s.client_fd, true);
    relay_close(s.node_fd, true);
    free(job);
    return false;
}

int
relay_dial(struct relay *r, unsigned node, uint16_t port, int64_t timeout_ns,
           struct dial_answer *ret, struct error *err)
{
    struct relay_stream s = {
        .relay = r, .node = node, .port = port, .ruled = true, .client_fd = -1};
    int64_t deadline_ns = clock_now_ns(clock_monotonic()) + timeout_ns;
    struct dial_answer answer = {DIAL_SILENT, true, -1};
    int pair[2];

    if (relay_stream_open(&s, deadline_ns) &&
        relay_dial_node(r, node, port,
                        MAX(deadline_ns - clock_now_ns(clock_monotonic()), 1),
                        &answer, err) < 0)
        return -1;
    if (answer.outcome == DIAL_CONNECTED) {
        if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0) {
            error_errno(err, ERROR_ENVIRONMENT, errno, "relay: socketpair");
            close(answer.fd);
            return -1;
        }
        s.node_fd = answer.fd;
        s.client_fd = pair[0];
        answer.fd = pair[1];
        if (!relay_start_job(s, NULL)) {
            close(pair[1]);
            return error_set(err, ERROR_ENVIRONMENT, "relay: no thread");
        }
    }
    *ret = answer;
    return 0;
}

/* ---- local ports ---- */

static void *
relay_accept(void *arg)
{
    const struct relay_listener *l = arg;
    struct relay_stream s = {.relay = l->relay,
                             .node = l->port->node,
                             .port = l->port->port,
                             .ruled = l->ruled,
                             .node_fd = -1};

    while (!l->relay->stopping) {
        struct pollfd ready = {.fd = l->fd, .events = POLLIN};

        if (poll(&ready, 1, RELAY_POLL_MS) <= 0)
            continue;
        s.client_fd = accept4(l->fd, NULL, NULL, SOCK_CLOEXEC);
        if (s.client_fd >= 0)
            relay_start_job(s, l->port);
        else
            poll(NULL, 0, RELAY_POLL_MS);
    }
    return relay_end_thread(l->relay);
}

/* Returns a socket on a free port, or -1. Accepted ones inherit its options. */
static int
relay_bind(uint16_t *ret_port)
{
    static const int on = 1, idle_s = RELAY_KEEPALIVE_S;
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct error ignored = {0};
    uint16_t port = 0;
    CLEANUP_CLOSE int reserved = port_reserve(SOCK_STREAM, &port, &ignored);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    at.sin_port = htons(port);
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    if (reserved < 0 || bind(fd, (struct sockaddr *)&at, sizeof(at)) < 0) {
        relay_close(fd, false);
        return -1;
    }
    *ret_port = port;
    return fd;
}

bool
relay_way(struct relay *r, unsigned node, uint16_t port, int from,
          struct dial_way *ret)
{
    bool ruled = from != DIAL_FROM_DRIVER;
    struct relay_listener *l;
    struct relay_port *p;

    if (port == 0)
        return false;
    pthread_mutex_lock(&r->lock);
    p = relay_find_port(r, node, port);
    l = &p->listeners[ruled];
    if (l->local_port == 0) {
        *l = (struct relay_listener){.relay = r, .port = p, .ruled = ruled};
        l->fd = relay_bind(&l->local_port);
        if (l->fd >= 0 && ((!p->down && listen(l->fd, SOMAXCONN) < 0) ||
                           !relay_start_thread(r, relay_accept, l))) {
            close(l->fd);
            l->local_port = 0;
        }
    }
    *ret = (struct dial_way){.address = "127.0.0.1", .port = l->local_port};
    pthread_mutex_unlock(&r->lock);
    return ret->port != 0;
}

/* ---- the relay ---- */

struct relay *
relay_new(struct dialer *d)
{
    struct relay *r = xcalloc(1, sizeof(*r));

    r->dialer = d;
    pthread_mutex_init(&r->lock, NULL);
    pthread_cond_init(&r->idle, NULL);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        link_init(&r->links[i][RELAY_TO_NODE], 0, NODE_COUNT_MAX, i);
        link_init(&r->links[i][RELAY_TO_CLIENT], 0, i, NODE_COUNT_MAX);
    }
    return r;
}

void
relay_free(struct relay *r)
{
    r->stopping = true;
    pthread_mutex_lock(&r->lock);
    while (r->thread_count > 0)
        pthread_cond_wait(&r->idle, &r->lock);
    pthread_mutex_unlock(&r->lock);
    while (r->ports != NULL) {
        CLEANUP_FREE struct relay_port *p = r->ports;

        r->ports = p->next;
        for (size_t i = 0; i < ARRAY_LEN(p->listeners); i++)
            if (p->listeners[i].local_port != 0)
                close(p->listeners[i].fd);
    }
    pthread_mutex_destroy(&r->lock);
    pthread_cond_destroy(&r->idle);
    free(r);
}
