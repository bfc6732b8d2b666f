/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Failure modes: a connection that does not know the password is closed, or
 * gives way to a later one. The relay exits when it has long been without a
 * driver, because a node may outlive its run.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>

#include "agent/harm.h"
#include "agent/relay.h"
#include "base/clock.h"
#include "base/file.h"
#include "remote/mux.h"

#define RELAY_SECRET_FILE HARM_DIR "/relay.secret"
#define RELAY_OWNER_FILE HARM_DIR "/relay.owner"
#define RELAY_ORPHAN_NS (1800 * NS_PER_S)
#define RELAY_CANDIDATES_MAX 8

struct relay_candidate {
    int fd;
    struct relay_secret secret;
    char password[RELAY_WORD_BYTES];
    size_t len;
};

struct relay {
    int calls, links; /* the listeners */
    struct mux mux;
    struct relay_candidate candidates[RELAY_CANDIDATES_MAX];
    unsigned turn;
};

/* Accepted sockets inherit TCP_NODELAY. */
static int
relay_listen(in_addr_t address, uint16_t port, struct error *err)
{
    const struct sockaddr_in at = {.sin_family = AF_INET,
                                   .sin_port = htons(port),
                                   .sin_addr.s_addr = htonl(address)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);

    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (bind(fd, (const struct sockaddr *)&at, sizeof(at)) == 0 &&
        listen(fd, SOMAXCONN) == 0)
        return fd;
    error_errno(err, ERROR_ENVIRONMENT, errno, "port %u", port);
    close(fd);
    return -1;
}

static void
relay_dismiss(struct relay_candidate *c)
{
    if (c->fd >= 0)
        close(c->fd);
    *c = (struct relay_candidate){.fd = -1};
}

static void
relay_greet(struct relay *r)
{
    struct relay_candidate *c =
        &r->candidates[r->turn++ % RELAY_CANDIDATES_MAX];
    CLEANUP_CLOSE int file = open(RELAY_SECRET_FILE, O_RDONLY);

    relay_dismiss(c);
    c->fd = accept4(r->links, NULL, NULL, SOCK_NONBLOCK);
    if (read(file, &c->secret, sizeof(c->secret)) != sizeof(c->secret) ||
        file_write_all(c->fd, c->secret.greeting, RELAY_WORD_BYTES) < 0)
        relay_dismiss(c);
}

/* Takes the socket, which may be -1. */
static void
relay_set_link(struct relay *r, int fd)
{
    if (r->mux.in_fd >= 0)
        close(r->mux.in_fd);
    mux_release(&r->mux);
    mux_init(&r->mux, fd, fd, NULL);
    mux_ping(&r->mux);
}

static void
relay_read_password(struct relay *r, struct relay_candidate *c)
{
    ssize_t n = read(c->fd, c->password + c->len, RELAY_WORD_BYTES - c->len);
    int difference = n <= 0;

    if (n > 0 && (c->len += (size_t)n) < RELAY_WORD_BYTES)
        return;
    for (size_t i = 0; i < RELAY_WORD_BYTES; i++)
        difference |= c->password[i] ^ c->secret.password[i];
    if (difference == 0) {
        relay_set_link(r, c->fd);
        c->fd = -1;
    }
    relay_dismiss(c);
}

static void
relay_step(struct relay *r)
{
    struct pollfd fds[2 + RELAY_CANDIDATES_MAX] = {
        {r->mux.in_fd < 0 ? -1 : r->calls, POLLIN, 0}, {r->links, POLLIN, 0}};
    int fd;

    for (size_t i = 0; i < RELAY_CANDIDATES_MAX; i++)
        fds[2 + i] = (struct pollfd){r->candidates[i].fd, POLLIN, 0};
    if (!mux_step(&r->mux, fds, ARRAY_LEN(fds), RELAY_PING_MS))
        relay_set_link(r, -1);
    else if (fds[0].revents != 0 && (fd = accept(r->calls, NULL, NULL)) >= 0)
        mux_open(&r->mux, fd, RELAY_CALL_PORT, false);
    for (size_t i = 0; i < RELAY_CANDIDATES_MAX; i++)
        if (fds[2 + i].revents != 0)
            relay_read_password(r, &r->candidates[i]);
    if (fds[1].revents != 0)
        relay_greet(r);
}

[[noreturn]] static void
relay_run(struct relay *r)
{
    int64_t pinged_ns = clock_now_ns(clock_monotonic()), now_ns = pinged_ns;

    harm_detach();
    signal(SIGPIPE, SIG_IGN);
    relay_allow_many_files();
    mux_init(&r->mux, -1, -1, NULL);
    for (size_t i = 0; i < RELAY_CANDIDATES_MAX; i++)
        r->candidates[i].fd = -1;
    while (now_ns - pinged_ns < RELAY_ORPHAN_NS) {
        relay_step(r);
        now_ns = clock_now_ns(clock_monotonic());
        if (r->mux.in_fd >= 0 &&
            now_ns - pinged_ns >= RELAY_PING_MS * NS_PER_MS) {
            mux_ping(&r->mux);
            pinged_ns = now_ns;
        }
    }
    _exit(0);
}

int
harm_relay(struct error *err)
{
    CLEANUP_CLOSE int owner = open(RELAY_OWNER_FILE, O_RDWR | O_CREAT, 0600);
    struct relay_secret secret;
    struct relay r = {0};
    pid_t pid;

    if (owner < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, RELAY_OWNER_FILE);
    if (fread(&secret, sizeof(secret), 1, stdin) != 1)
        return error_set(err, ERROR_CONFIG, "standard input has no secret");
    if (file_write_atomic(RELAY_SECRET_FILE, &secret, sizeof(secret), 0600,
                          err) < 0)
        return -1;
    if (flock(owner, LOCK_EX | LOCK_NB) < 0)
        return RELAY_EXIT_RUNS;
    if ((r.calls = relay_listen(INADDR_LOOPBACK, RELAY_CALL_PORT, err)) < 0 ||
        (r.links = relay_listen(INADDR_ANY, RELAY_LINK_PORT, err)) < 0)
        return -1;
    if ((pid = fork()) == 0)
        relay_run(&r);
    return pid < 0 ? error_errno(err, ERROR_ENVIRONMENT, errno, "fork") : 0;
}
