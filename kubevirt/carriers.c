/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/limits.h"
#include "base/log.h"
#include "kubevirt/carriers.h"
#include "remote/ssh-forward.h"

#define CARRIER_LOGIN_NS (30 * NS_PER_S)
#define CARRIER_RETRY_NS (5 * NS_PER_S) /* after a failed login */
/* Logins must not starve a slow guest. The pause after one is this multiple of
 * its duration. */
#define CARRIER_PAUSE_RATIO 4

struct carrier {
    struct dialer dialer; /* first: carrier_dial_ssh() casts it */
    struct dialer *port_forwards;
    struct carriers *all;
    struct carrier_pool *pool;
    unsigned generation;
    struct remote remote;
    char address[64]; /* at which port forwards arrive in the guest */
    uint16_t port;    /* of the current connection */
    int fd;           /* our end of the current connection */
};

struct carrier_pool {
    struct carrier *idle[CARRIERS_PER_NODE_MAX];
    unsigned idle_count, count; /* of this generation */
    unsigned generation;
    int64_t next_login_ns; /* INT64_MAX during a login */
    atomic_bool prohibited;
};

struct carriers {
    atomic_bool stopping;
    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t returned;
    unsigned busy_count;
    struct carrier_pool pools[NODE_COUNT_MAX];
};

/* A remote's given_up() takes no argument. */
static thread_local const struct carriers *carriers_of_thread;

static bool
carriers_are_stopping(void)
{
    return carriers_of_thread != NULL && carriers_of_thread->stopping;
}

static void
carrier_free(struct carrier *c)
{
    remote_close(&c->remote);
    free(c);
}

/* Makes a busy carrier idle, or frees it. */
static void
carrier_return(struct carrier *c, bool usable)
{
    struct carriers *all = c->all;
    struct carrier_pool *pool = c->pool;

    pthread_mutex_lock(&all->lock);
    if (usable && c->generation == pool->generation) {
        pool->idle[pool->idle_count++] = c;
    } else {
        pool->count -= c->generation == pool->generation;
        carrier_free(c);
    }
    all->busy_count--;
    pthread_cond_signal(&all->returned);
    pthread_mutex_unlock(&all->lock);
}

static bool
carrier_start_thread(struct carrier *c, void *(*run)(void *))
{
    pthread_t thread;

    if (pthread_create(&thread, NULL, run, c) != 0)
        return false;
    pthread_detach(thread);
    return true;
}

/* ---- logging in ---- */

/* Fails for a node that is down, which the remote would dial again and again.
 */
static int
carrier_dial_ssh(struct dialer *d, unsigned node, uint16_t port, int from,
                 int64_t timeout_ns, struct dial_answer *ret, struct error *err)
{
    const struct carrier *c = (const struct carrier *)d;

    if (!c->all->stopping &&
        dial(c->port_forwards, node, port, from, timeout_ns, ret, err) == 0 &&
        ret->outcome == DIAL_CONNECTED)
        return 0;
    return error_set(err, ERROR_ENVIRONMENT, "port %u is not open", port);
}

static void *
carrier_log_in(void *arg)
{
    static const char *const argv[] = {"sh", "-c", "echo $SSH_CONNECTION",
                                       NULL};
    const struct exec_options options = {.timeout_ns = CARRIER_LOGIN_NS};
    CLEANUP(exec_result_release) struct exec_result result;
    struct carrier *c = arg;
    struct error err = {0};
    int64_t start_ns = clock_now_ns(c->remote.clock), end_ns;
    bool usable = false;

    carriers_of_thread = c->all;
    exec_result_init(&result);
    if (remote_exec(&c->remote, argv, &options, &result, &err) < 0)
        log_debug("kubevirt", "carrier: %s, continuing", err.text);
    else if (sscanf(buf_text(&result.out), "%*s %*u %63[0-9a-f.:]",
                    c->address) == 1)
        usable = true;
    else
        c->pool->prohibited = true;
    pthread_mutex_lock(&c->all->lock);
    end_ns = clock_now_ns(c->remote.clock);
    c->pool->next_login_ns = end_ns +
                             CARRIER_PAUSE_RATIO * (end_ns - start_ns) +
                             (usable ? 0 : CARRIER_RETRY_NS);
    pthread_mutex_unlock(&c->all->lock);
    carrier_return(c, usable);
    return NULL;
}

void
carriers_add(struct carriers *all, const struct endpoint *ssh)
{
    struct carrier_pool *pool = &all->pools[ssh->index];

    pthread_mutex_lock(&all->lock);
    if (!pool->prohibited && pool->count < CARRIERS_PER_NODE_MAX &&
        clock_now_ns(clock_monotonic()) >= pool->next_login_ns) {
        struct carrier *c = xcalloc(1, sizeof(*c));

        c->dialer.dial = carrier_dial_ssh;
        c->dialer.detour_ns = ssh->dialer->detour_ns;
        c->port_forwards = ssh->dialer;
        c->all = all;
        c->pool = pool;
        c->generation = pool->generation;
        remote_init(&c->remote, &remote_ssh_ops, ssh, clock_monotonic());
        c->remote.endpoint.dialer = &c->dialer;
        c->remote.given_up = carriers_are_stopping;
        if (carrier_start_thread(c, carrier_log_in)) {
            pool->next_login_ns = INT64_MAX;
            pool->count++;
            all->busy_count++;
        } else {
            carrier_free(c);
        }
    }
    pthread_mutex_unlock(&all->lock);
}

/* ---- connections ---- */

static void *
carrier_copy(void *arg)
{
    struct carrier *c = arg;

    carriers_of_thread = c->all;
    carrier_return(c, ssh_forward_copy(&c->remote, c->fd));
    return NULL;
}

/* Returns the caller's socket, or -1. */
static int
carrier_start_copy(struct carrier *c)
{
    int pair[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
        return -1;
    c->fd = pair[0];
    if (carrier_start_thread(c, carrier_copy))
        return pair[1];
    close(pair[0]);
    close(pair[1]);
    return -1;
}

/* Awaits the answer that a dial gave up on, and closes that connection. A new
 * login would cost a slow guest far more. */
static void *
carrier_await_late_answer(void *arg)
{
    struct carrier *c = arg;
    enum ssh_forward_result result;
    CLEANUP_CLOSE int fd = -1;

    carriers_of_thread = c->all;
    result = ssh_forward_open(&c->remote, c->address, c->port,
                              clock_now_ns(c->remote.clock) + CARRIER_LOGIN_NS);
    if (result != SSH_FORWARD_OPEN || (fd = carrier_start_copy(c)) < 0)
        carrier_return(c, result == SSH_FORWARD_REFUSED);
    return NULL;
}

bool
carriers_dial(struct carriers *all, unsigned node, uint16_t port,
              int64_t timeout_ns, struct dial_answer *ret)
{
    struct carrier_pool *pool = &all->pools[node];
    enum ssh_forward_result result;
    struct carrier *c = NULL;
    int fd;

    pthread_mutex_lock(&all->lock);
    if (pool->idle_count > 0) {
        c = pool->idle[--pool->idle_count];
        all->busy_count++;
    }
    pthread_mutex_unlock(&all->lock);
    if (c == NULL)
        return false;
    result = ssh_forward_open(&c->remote, c->address, port,
                              clock_now_ns(c->remote.clock) + timeout_ns);
    c->port = port;
    if (result == SSH_FORWARD_PENDING &&
        carrier_start_thread(c, carrier_await_late_answer))
        return false;
    if (result == SSH_FORWARD_PROHIBITED)
        pool->prohibited = true;
    fd = result == SSH_FORWARD_OPEN ? carrier_start_copy(c) : -1;
    if (fd < 0)
        carrier_return(c, result == SSH_FORWARD_REFUSED);
    if (fd < 0 && result != SSH_FORWARD_REFUSED)
        return false;
    *ret =
        (struct dial_answer){.outcome = fd < 0 ? DIAL_REFUSED : DIAL_CONNECTED,
                             .trusted = true,
                             .fd = fd};
    return true;
}

/* ---- the pools ---- */

struct carriers *
carriers_new(void)
{
    struct carriers *all = xcalloc(1, sizeof(*all));

    pthread_mutex_init(&all->lock, NULL);
    pthread_cond_init(&all->returned, NULL);
    return all;
}

void
carriers_retire(struct carriers *all, unsigned node)
{
    struct carrier_pool *pool = &all->pools[node];

    pthread_mutex_lock(&all->lock);
    pool->generation++;
    pool->count = 0;
    while (pool->idle_count > 0)
        carrier_free(pool->idle[--pool->idle_count]);
    pthread_mutex_unlock(&all->lock);
}

void
carriers_free(struct carriers *all)
{
    all->stopping = true;
    pthread_mutex_lock(&all->lock);
    while (all->busy_count > 0)
        pthread_cond_wait(&all->returned, &all->lock);
    pthread_mutex_unlock(&all->lock);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        carriers_retire(all, i);
    pthread_cond_destroy(&all->returned);
    pthread_mutex_destroy(&all->lock);
    free(all);
}
