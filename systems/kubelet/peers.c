/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each kubelet keeps a connection to each other one, and hears of its state.
 *
 * Failure modes: a silent peer keeps its state, because a partition between
 * pods does not reach the API server. A peer that refuses the connection has
 * been killed or stopped: its pod exists, and is not ready. But when the
 * cluster first starts, it may not have begun yet.
 */
#include "config.h"

#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "systems/kubelet/kubelet.h"

constexpr int PEERS_ROUND_MS = 100;
constexpr int64_t PEERS_REDIAL_NS = 250 * NS_PER_MS;
constexpr int64_t PEERS_DIAL_NS = NS_PER_S;
/* A peer that has never answered is then taken to be cut off, and ready. */
constexpr int64_t PEERS_SILENCE_NS = 3 * NS_PER_S;
/* A peer that has booted resets the next keepalive. */
constexpr int PEERS_KEEPALIVE_S = 2;
constexpr size_t PEERS_HOSTS_BYTES_MAX = 32 << 20;

struct peer *
peers_get(struct peers *p, const char *role)
{
    for (unsigned i = 0; i < p->count; i++)
        if (strcmp(p->all[i].role, role) == 0)
            return &p->all[i];
    if (p->count == ARRAY_LEN(p->all))
        errx(1, "more than %u pods", p->count);
    p->all[p->count] = (struct peer){.role = role, .fd = -1};
    return &p->all[p->count++];
}

static int
peers_socket(void)
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int on = 1, seconds = PEERS_KEEPALIVE_S;

    if (fd < 0)
        err(1, "socket");
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof(seconds));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &seconds, sizeof(seconds));
    return fd;
}

static int
peers_listen(uint16_t port)
{
    const struct sockaddr_in at = {.sin_family = AF_INET,
                                   .sin_port = htons(port)};
    int fd = peers_socket();

    if (bind(fd, (const struct sockaddr *)&at, sizeof(at)) < 0 ||
        listen(fd, SOMAXCONN) < 0)
        err(1, "port %u", port);
    return fd;
}

void
peers_open(struct peers *p, int64_t now_ns)
{
    bool is_first = !path_exists(KUBELET_BEGUN);

    for (unsigned i = 0; i < p->count; i++)
        p->all[i].may_be_new = is_first;
    if (is_first)
        file_write_atomic(KUBELET_BEGUN, "", 0, 0644, &(struct error){});
    p->state_listener = peers_listen(KUBELET_STATE_PORT);
    p->ready_listener = -1;
    p->begun_ns = p->closed_ns = now_ns;
}

/* ---- the others ---- */

static void
peer_hang_up(struct peer *one)
{
    if (one->fd >= 0)
        close(one->fd);
    one->fd = -1;
    one->answered = false;
}

/* The node's own /etc/hosts follows each change of an address. Ordeal's lines
 * are its last. */
static void
peers_read_addresses(struct peers *p)
{
    CLEANUP_FREE char *text = file_read("/etc/hosts", PEERS_HOSTS_BYTES_MAX,
                                        nullptr, &(struct error){});
    const char *found[NODE_COUNT_MAX] = {};

    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != nullptr;) {
        const char *address = strsep(&line, " \t");

        for (const char *name; (name = strsep(&line, " \t")) != nullptr;)
            for (unsigned i = 0; i < p->count; i++)
                if (strcmp(name, p->all[i].role) == 0 &&
                    inet_pton(AF_INET, address, &(struct in_addr){}) == 1)
                    found[i] = address;
    }
    for (unsigned i = 0; i < p->count; i++) {
        struct peer *one = &p->all[i];

        if (found[i] == nullptr || strcmp(found[i], one->address) == 0)
            continue;
        snprintf(one->address, sizeof(one->address), "%s", found[i]);
        peer_hang_up(one);
    }
}

static void
peer_note_refusal(struct peer *one)
{
    if (one->state != POD_ABSENT)
        one->state = one->state == POD_UNKNOWN && one->may_be_new ? POD_ABSENT
                                                                  : POD_EXISTS;
}

static void
peer_dial(struct peer *one, int64_t now_ns)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons(KUBELET_STATE_PORT)};

    peer_hang_up(one);
    one->dialled_ns = now_ns;
    if (inet_pton(AF_INET, one->address, &to.sin_addr) != 1)
        return;
    one->fd = peers_socket();
    if (connect(one->fd, (const struct sockaddr *)&to, sizeof(to)) == 0 ||
        errno == EINPROGRESS)
        return;
    if (errno == ECONNREFUSED)
        peer_note_refusal(one);
    peer_hang_up(one);
}

static void
peer_follow(struct peer *one, int64_t now_ns)
{
    char states[64];
    ssize_t len = one->fd < 0 ? 0 : read(one->fd, states, sizeof(states));

    if (len > 0) {
        one->state = (enum pod_state)states[len - 1];
        one->answered = true;
    } else if (len == 0 || errno != EAGAIN) {
        if (len < 0 && errno == ECONNREFUSED)
            peer_note_refusal(one);
        peer_hang_up(one);
    }
    if (!one->answered && now_ns - one->dialled_ns >=
                              (one->fd < 0 ? PEERS_REDIAL_NS : PEERS_DIAL_NS))
        peer_dial(one, now_ns);
}

bool
peers_follow(struct peers *p, int64_t now_ns)
{
    bool known = true;

    if (now_ns >= p->addresses_ns) {
        peers_read_addresses(p);
        p->addresses_ns = now_ns + PEERS_REDIAL_NS;
    }
    for (struct peer *one = p->all + 1; one < p->all + p->count; one++) {
        peer_follow(one, now_ns);
        if (one->state == POD_UNKNOWN &&
            now_ns - p->begun_ns >= PEERS_SILENCE_NS)
            one->state = POD_READY;
        known &= one->state != POD_UNKNOWN;
    }
    return known;
}

/* ---- this pod ---- */

static bool
peers_send_state(int fd, enum pod_state state)
{
    return send(fd, &state, sizeof(state), MSG_NOSIGNAL | MSG_DONTWAIT) > 0;
}

static void
peers_update_watchers(struct peers *p, enum pod_state state)
{
    for (unsigned i = p->watcher_count; i-- > 0;) {
        char byte;

        if (recv(p->watchers[i], &byte, 1, MSG_DONTWAIT) < 0 &&
            errno == EAGAIN &&
            (state == p->all[0].state ||
             peers_send_state(p->watchers[i], state)))
            continue;
        close(p->watchers[i]);
        p->watchers[i] = p->watchers[--p->watcher_count];
    }
    for (int fd; (fd = accept4(p->state_listener, nullptr, nullptr,
                               SOCK_CLOEXEC)) >= 0;)
        if (p->watcher_count < PEERS_WATCHERS_MAX &&
            peers_send_state(fd, state))
            p->watchers[p->watcher_count++] = fd;
        else
            close(fd);
}

/* A client behind a forwarded port needs a byte to know that it was accepted.
 */
void
peers_announce(struct peers *p, enum pod_state state, bool gets_requests,
               int64_t now_ns)
{
    if (gets_requests && p->ready_listener < 0)
        p->ready_listener = peers_listen(KUBELET_READY_PORT);
    if (!gets_requests && p->ready_listener >= 0) {
        close(p->ready_listener);
        p->ready_listener = -1;
        p->closed_ns = now_ns;
    }
    for (int fd;
         p->ready_listener >= 0 &&
         (fd = accept4(p->ready_listener, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;
         close(fd))
        peers_send_state(fd, POD_READY);
    peers_update_watchers(p, state);
    p->all[0].state = state;
}

void
peers_wait(const struct peers *p)
{
    struct pollfd fds[2 + NODE_COUNT_MAX] = {{p->state_listener, POLLIN, 0},
                                             {p->ready_listener, POLLIN, 0}};

    for (unsigned i = 0; i < p->count; i++)
        fds[2 + i] = (struct pollfd){p->all[i].fd, POLLIN, 0};
    poll(fds, 2 + p->count, PEERS_ROUND_MS);
}
