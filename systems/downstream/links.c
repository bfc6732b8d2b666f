/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a thread dials the relay, and then connects each stream of the
 * link to the node's HTTP server.
 *
 * Failure modes: a machine that is reset or migrated leaves a silent link, but
 * so does one that is only paused. So a silent link is kept until the relay
 * greets a new one. The history says when a link was down.
 */
#include "config.h"

#include <assert.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <string.h>

#include "agent/harm.h"
#include "agent/relay.h"
#include "base/file.h"
#include "base/rng.h"
#include "remote/mux.h"
#include "systems/downstream/http.h"
#include "systems/downstream/links.h"

#define LINK_PROGRAM HARM_DIR "/ordeal-harm"
#define LINK_NO_PROGRAM 127 /* as a shell exits */
#define LINK_POLL_MS 50
#define LINK_SILENCE_NS (6 * RELAY_PING_MS * NS_PER_MS)
#define LINK_DIAL_NS NS_PER_S
#define LINK_GREETING_NS (5 * NS_PER_S)
#define LINK_RETRY_NS NS_PER_S
#define LINK_START_NS (60 * NS_PER_S) /* emulated machines, busy host */

struct link {
    struct downstream_links *all;
    unsigned node;
    struct downstream_http *http; /* NULL: no thread runs */
    pthread_t thread;
    _Atomic int64_t dial_ns;     /* the earliest time for the next dial */
    atomic_uint count;           /* of the connections that have worked */
    const char *_Atomic address; /* the node's, when it was last dialled */

    /* The thread's own. */
    struct mux_server server;
    struct mux mux;
    int64_t heard_ns;
    bool is_new, noted_down;
};

struct downstream_links {
    const struct cluster *cluster;
    const char *program;
    struct relay_secret secret;
    atomic_bool stopping;
    struct link links[NODE_COUNT_MAX];
};

static int64_t
link_now_ns(void)
{
    return clock_now_ns(clock_monotonic());
}

static void
link_note(struct link *l, bool up)
{
    if (l->noted_down == up && !l->all->stopping)
        downstream_note_link(l->all->cluster->downstream, l->node, up);
    l->noted_down = !up;
}

static int
link_connect(void *ctx, uint16_t port)
{
    struct link *l = ctx;
    int fd = downstream_http_connect(l->http);

    if (fd < 0)
        link_note(l, false);
    return fd;
}

static void
link_hear(void *ctx)
{
    struct link *l = ctx;

    l->heard_ns = link_now_ns();
    link_note(l, true);
    l->count += l->is_new;
    l->is_new = false;
}

static void
link_close(struct link *l)
{
    if (l->mux.in_fd < 0)
        return;
    link_note(l, false);
    close(l->mux.in_fd);
    mux_release(&l->mux);
    l->heard_ns = 0;
}

/* Serves the link for a moment. Returns whether 'fd' is readable. */
static bool
link_step(struct link *l, int fd)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};

    if (!mux_step(&l->mux, &p, 1, LINK_POLL_MS))
        link_close(l);
    return p.revents != 0;
}

/* A connection to a node's former address would hang. */
static bool
link_has_moved(const struct link *l)
{
    return l->address != node_address(&l->all->cluster->nodes[l->node]);
}

static bool
link_is_silent(const struct link *l)
{
    return l->mux.in_fd < 0 || link_has_moved(l) ||
           link_now_ns() - l->heard_ns > LINK_SILENCE_NS;
}

static bool
link_await_greeting(struct link *l, int fd)
{
    int64_t deadline_ns =
        link_now_ns() + system_patience_ns(l->all->cluster, LINK_GREETING_NS);
    char greeting[RELAY_WORD_BYTES];

    for (size_t len = 0; len < sizeof(greeting);) {
        bool readable = link_step(l, fd);
        ssize_t n =
            readable ? read(fd, greeting + len, sizeof(greeting) - len) : 0;

        if ((readable && n <= 0) || l->all->stopping || !link_is_silent(l) ||
            link_now_ns() > deadline_ns)
            return false;
        len += (size_t)n;
    }
    return memcmp(greeting, l->all->secret.greeting, sizeof(greeting)) == 0;
}

static void
link_dial(struct link *l)
{
    const struct cluster *c = l->all->cluster;
    const char *address = node_address(&c->nodes[l->node]);
    struct dial_answer a;

    l->dial_ns = link_now_ns() + LINK_RETRY_NS;
    if (l->count > 0)
        link_note(l, false);
    if (dial(c->dialer, l->node, RELAY_LINK_PORT, DIAL_FROM_DRIVER,
             system_patience_ns(c, LINK_DIAL_NS), &a, &(struct error){0}) < 0 ||
        a.outcome != DIAL_CONNECTED)
        return;
    if (!link_await_greeting(l, a.fd) ||
        file_write_all(a.fd, l->all->secret.password, RELAY_WORD_BYTES) < 0) {
        close(a.fd);
        return;
    }
    link_close(l);
    setsockopt(a.fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    mux_init(&l->mux, a.fd, a.fd, &l->server);
    l->heard_ns = link_now_ns();
    l->is_new = true;
    l->address = address;
}

static void *
link_main(void *arg)
{
    struct link *l = arg;

    l->server = (struct mux_server){link_connect, link_hear, l};
    mux_init(&l->mux, -1, -1, &l->server);
    while (!l->all->stopping) {
        if (link_is_silent(l) && link_now_ns() >= l->dial_ns)
            link_dial(l);
        link_step(l, -1);
    }
    link_close(l);
    return NULL;
}

/* ---- the relay ---- */

/* The first start after a boot may have to install the program. */
static int
link_run_relay(const struct downstream_links *all, struct remote *r,
               struct exec_result *ret, struct error *err)
{
    static const char *const make[] = {"mkdir", "-p", HARM_DIR, NULL};
    static const char *const argv[] = {LINK_PROGRAM, "relay", NULL};
    const struct exec_options o = {.input = (const char *)&all->secret,
                                   .input_len = sizeof(all->secret)};

    if (remote_exec(r, argv, &o, ret, err) < 0)
        return -1;
    if (ret->status == LINK_NO_PROGRAM) {
        buf_reset(&ret->err);
        if (remote_run(r, make, err) < 0 ||
            remote_put(r, all->program, LINK_PROGRAM, 0755, err) < 0 ||
            remote_exec(r, argv, &o, ret, err) < 0)
            return -1;
    }
    return ret->status == 0 || ret->status == RELAY_EXIT_RUNS
               ? 0
               : error_set(err, ERROR_ENVIRONMENT, "exit status %d: %.200s",
                           ret->status, buf_text(&ret->err));
}

int
downstream_start_relay(const struct system_node *n, struct error *err)
{
    struct downstream_links *all = n->cluster->downstream_links;
    CLEANUP(exec_result_release) struct exec_result result;
    int64_t deadline_ns;
    unsigned stale;
    struct link *l;

    exec_result_init(&result);
    if (all == NULL)
        return 0;
    l = &all->links[n->index];
    stale = l->count;
    if (link_run_relay(all, n->remote, &result, err) < 0)
        return error_wrap(err, "the relay to the downstream service");
    if (result.status == RELAY_EXIT_RUNS)
        stale = 0;
    l->dial_ns = 0;
    deadline_ns = link_now_ns() + LINK_START_NS;
    while (l->count == stale || link_has_moved(l)) {
        if (link_now_ns() > deadline_ns ||
            (n->remote->given_up != NULL && n->remote->given_up()))
            return error_set(err, ERROR_ENVIRONMENT,
                             "the downstream service cannot reach its relay on "
                             "port %d of the node",
                             RELAY_LINK_PORT);
        clock_sleep_ns(clock_monotonic(), LINK_POLL_MS * NS_PER_MS / 5);
    }
    return 0;
}

/* ---- all links ---- */

unsigned
downstream_dialed_ports(const struct system *s,
                        uint16_t ret[static NODE_PORT_COUNT_MAX + 1])
{
    assert(s->port_count <= NODE_PORT_COUNT_MAX);
    for (unsigned i = 0; i < s->port_count; i++)
        ret[i] = s->ports[i];
    ret[s->port_count] = RELAY_LINK_PORT;
    return s->port_count + downstream_promises_of(s->params).declared;
}

static void
link_draw_word(char ret[static RELAY_WORD_BYTES])
{
    for (size_t i = 0; i < RELAY_WORD_BYTES; i++)
        ret[i] = (char)('a' + rng_fresh_seed() % 26);
}

int
downstream_open(struct cluster *c, const struct system *s, const char *program,
                struct error *err)
{
    const json_t *map = json_object_get(s->params, DOWNSTREAM_KEY);
    struct downstream_links *all;

    if (map == NULL)
        return 0;
    relay_allow_many_files();
    c->downstream = downstream_new(map, clock_monotonic());
    c->downstream_links = all = xcalloc(1, sizeof(*all));
    all->cluster = c;
    all->program = program;
    link_draw_word(all->secret.greeting);
    link_draw_word(all->secret.password);
    for (unsigned i = 0; i < c->node_count; i++) {
        struct link *l = &all->links[i];

        *l = (struct link){.all = all, .node = i, .dial_ns = INT64_MAX};
        l->http = downstream_http_new(c->downstream, map, i, err);
        if (l->http == NULL)
            return -1;
        if (pthread_create(&l->thread, NULL, link_main, l) != 0)
            assert(!"cannot start a thread");
    }
    return 0;
}

void
downstream_close(struct cluster *c)
{
    CLEANUP_FREE struct downstream_links *all = TAKE(c->downstream_links);

    if (all == NULL)
        return;
    all->stopping = true;
    for (unsigned i = 0; i < c->node_count && all->links[i].http != NULL; i++) {
        pthread_join(all->links[i].thread, NULL);
        downstream_http_free(all->links[i].http);
    }
    downstream_free(TAKE(c->downstream));
}
