/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: each read is a frame, which passes the rules of its link and is
 * written to the other side.
 *
 * Failure modes: a frame that a rule takes holds up its direction. If the
 * client leaves meanwhile, the frame is never delivered. A node that takes no
 * more bytes may still have a response to read.
 */
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "devices/fabric/relay-internal.h"

#define RELAY_FRAME_BYTES 16384
/* Linux's first retransmission timeout. The last bounds the delay of a heal. */
#define RELAY_RETRY_NS_MIN (200 * NS_PER_MS)
#define RELAY_RETRY_NS_MAX (800 * NS_PER_MS)

/* ---- rules ---- */

static struct link *
relay_link(struct relay *r, unsigned from, unsigned to)
{
    assert(MIN(from, to) < NODE_COUNT_MAX);
    return &r->links[MIN(from, to)]
                    [from < to ? RELAY_TO_CLIENT : RELAY_TO_NODE];
}

int
relay_rule_add(struct relay *r, const struct link_set *links,
               const struct link_rule *rule, unsigned *ret_id,
               struct error *err)
{
    bool full = false;
    unsigned id;

    if (link_rule_check(rule, err) < 0)
        return -1;
    pthread_mutex_lock(&r->lock);
    id = ++r->last_rule_id;
    for (unsigned from = 0; from < SWITCH_PORT_COUNT_MAX; from++)
        for (unsigned to = 0; to < SWITCH_PORT_COUNT_MAX; to++) {
            if (!link_set_has(links, from, to))
                continue;
            full |= !link_has_room(relay_link(r, from, to));
            if (!full)
                link_add(relay_link(r, from, to), id, rule);
        }
    pthread_mutex_unlock(&r->lock);
    if (full) {
        relay_rule_remove(r, id);
        return error_set(err, ERROR_CONFIG, "a link has %d rules already",
                         LINK_RULE_COUNT_MAX);
    }
    *ret_id = id;
    return 0;
}

void
relay_rule_remove(struct relay *r, unsigned id)
{
    pthread_mutex_lock(&r->lock);
    for (unsigned node = 0; node < NODE_COUNT_MAX; node++)
        for (unsigned i = 0; i < RELAY_DIRECTIONS; i++)
            link_remove(&r->links[node][i], id);
    pthread_mutex_unlock(&r->lock);
}

bool
relay_rule_stats(struct relay *r, unsigned id, unsigned from, unsigned to,
                 struct link_rule_stats *ret)
{
    const struct link_rule_slot *slot;

    pthread_mutex_lock(&r->lock);
    slot = link_find(relay_link(r, from, to), id);
    if (slot != NULL)
        *ret = slot->stats;
    pthread_mutex_unlock(&r->lock);
    return slot != NULL;
}

/* Returns whether a rule that is newer than the connection resets it. */
static bool
relay_is_reset(const struct relay_stream *s)
{
    struct link *l = &s->relay->links[s->node][RELAY_TO_CLIENT];
    bool reset = false;

    pthread_mutex_lock(&s->relay->lock);
    for (unsigned i = 0; s->ruled && !reset && i < l->rule_count; i++) {
        struct link_rule_slot *slot = &l->rules[i];

        reset = slot->rule.reset_open && slot->id > s->last_rule_id;
        slot->stats.reset += reset;
        slot->stats.hit += reset;
    }
    pthread_mutex_unlock(&s->relay->lock);
    return reset;
}

/* ---- frames ---- */

enum relay_fate { RELAY_PASSES, RELAY_WAITS, RELAY_RESETS };

struct relay_frame {
    enum relay_direction direction;
    size_t len;    /* 0: of the handshake */
    bool response; /* the node's first bytes after some of the client */
    enum relay_fate fate;
    unsigned silenced_by;       /* it waits until this rule is removed */
    int64_t retry_ns, pause_ns; /* or else until then */
};

static void
relay_apply_rules(const struct relay_stream *s, struct link *l,
                  struct relay_frame *f, int64_t now_ns)
{
    const struct frame_info info = {.transport = FRAME_TCP,
                                    .destination_port = s->port,
                                    .payload_bytes = f->len,
                                    .response = f->response};
    struct link_rule_slot *slot;
    struct link_verdict verdict;

    link_decide(l, &info, f->len, now_ns, &verdict);
    if (verdict.copies > 0) {
        f->fate = RELAY_PASSES;
        return;
    }
    slot = link_find(l, verdict.taken_by);
    if (slot->rule.sever == LINK_SEVER_RESET) {
        f->fate = RELAY_RESETS;
        slot->stats.reset++;
    } else if (slot->rule.sever == LINK_SEVER_SILENCE) {
        f->silenced_by = slot->id;
    } else {
        f->pause_ns =
            MIN(MAX(2 * f->pause_ns, RELAY_RETRY_NS_MIN), RELAY_RETRY_NS_MAX);
        f->retry_ns = now_ns + f->pause_ns;
    }
}

/* Decides the fate of a waiting frame, if its time has come. */
static void
relay_decide(const struct relay_stream *s, struct relay_frame *f)
{
    struct link *l = &s->relay->links[s->node][f->direction];
    int64_t now_ns = clock_now_ns(clock_monotonic());

    if (!s->ruled)
        f->fate = RELAY_PASSES;
    if (f->fate != RELAY_WAITS || now_ns < f->retry_ns)
        return;
    pthread_mutex_lock(&s->relay->lock);
    if (link_find(l, f->silenced_by) == NULL)
        relay_apply_rules(s, l, f, now_ns);
    pthread_mutex_unlock(&s->relay->lock);
}

bool
relay_stream_open(struct relay_stream *s, int64_t deadline_ns)
{
    for (unsigned direction = 0; direction < RELAY_DIRECTIONS; direction++) {
        struct relay_frame f = {.direction = direction, .fate = RELAY_WAITS};

        for (relay_decide(s, &f); f.fate != RELAY_PASSES; relay_decide(s, &f)) {
            struct pollfd left = {.fd = s->client_fd, .events = POLLRDHUP};

            if (poll(&left, 1, RELAY_POLL_MS) > 0 || s->relay->stopping ||
                clock_now_ns(clock_monotonic()) >= deadline_ns)
                return false;
        }
    }
    pthread_mutex_lock(&s->relay->lock);
    s->last_rule_id = s->relay->last_rule_id;
    pthread_mutex_unlock(&s->relay->lock);
    return true;
}

/* ---- bytes ---- */

/* One direction of a connection. */
struct relay_flow {
    struct relay_frame frame;
    char bytes[RELAY_FRAME_BYTES];
    size_t sent;
    bool ended;
};

static bool
relay_has_failed(ssize_t n)
{
    return n < 0 && errno != EAGAIN && errno != EINTR;
}

/* Reads the next frame, if the last is gone. *asked says whether the client has
 * spoken last. Returns false if the socket is broken. */
static bool
relay_read(struct relay_flow *f, int from, int to, bool *asked)
{
    enum relay_direction direction = f->frame.direction;
    ssize_t n;

    if (f->sent < f->frame.len || f->ended)
        return true;
    n = recv(from, f->bytes, sizeof(f->bytes), MSG_DONTWAIT);
    f->ended = n == 0;
    if (f->ended)
        shutdown(to, SHUT_WR);
    if (n <= 0)
        return !relay_has_failed(n);
    f->sent = 0;
    f->frame =
        (struct relay_frame){.direction = direction,
                             .len = (size_t)n,
                             .response = direction == RELAY_TO_CLIENT && *asked,
                             .fate = RELAY_WAITS};
    *asked = direction == RELAY_TO_NODE;
    return true;
}

/* Moves what it can without waiting, and adds what it waits for to the events.
 * Returns false if the connection must be reset. */
static bool
relay_move(const struct relay_stream *s, struct relay_flow *f,
           struct pollfd *from, struct pollfd *to, bool *asked)
{
    if (!relay_read(f, from->fd, to->fd, asked))
        return false;
    relay_decide(s, &f->frame);
    if (f->frame.fate == RELAY_PASSES && f->sent < f->frame.len) {
        ssize_t n = send(to->fd, f->bytes + f->sent, f->frame.len - f->sent,
                         MSG_DONTWAIT | MSG_NOSIGNAL);

        if (relay_has_failed(n) && f->frame.direction == RELAY_TO_CLIENT)
            return false;
        f->sent = relay_has_failed(n) ? f->frame.len : f->sent + MAX(n, 0);
    }
    if (f->frame.fate == RELAY_PASSES && f->sent < f->frame.len)
        to->events |= POLLOUT;
    else if (f->frame.fate == RELAY_PASSES && !f->ended)
        from->events |= POLLIN;
    return f->frame.fate != RELAY_RESETS;
}

bool
relay_stream_copy(const struct relay_stream *s)
{
    struct relay_flow request = {.frame.direction = RELAY_TO_NODE};
    struct relay_flow response = {.frame.direction = RELAY_TO_CLIENT};
    bool asked = false, gone = false;

    while (!s->relay->stopping) {
        struct pollfd client = {.fd = s->client_fd}, node = {.fd = s->node_fd};
        struct pollfd fds[2];

        if (relay_is_reset(s) ||
            !relay_move(s, &request, &client, &node, &asked) ||
            !relay_move(s, &response, &node, &client, &asked))
            return false;
        if (request.ended && (response.ended || gone))
            return true;
        if (request.frame.fate == RELAY_WAITS)
            client.events |= POLLRDHUP;
        /* poll() reports a hangup even without events. */
        if (gone && client.events == 0)
            client.fd = -1;
        if (node.events == 0)
            node.fd = -1;
        fds[0] = client;
        fds[1] = node;
        poll(fds, 2, RELAY_POLL_MS);
        gone |= (fds[0].revents & (POLLHUP | POLLERR)) != 0;
        if (request.frame.fate == RELAY_WAITS &&
            (gone || (fds[0].revents & POLLRDHUP) != 0))
            return false;
    }
    return true;
}
