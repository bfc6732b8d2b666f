/* SPDX-License-Identifier: Apache-2.0 */
/* Dialing: each outcome of a connect, and whose failure one is. */
#include "config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/dial.h"
#include "nodes/forwards.h"
#include "tests/lib/tap.h"

#define PORT 7100
#define QUICK_NS (200 * NS_PER_MS)

static struct forwards to_nodes;
static struct error err;

/* A socket bound to a free port of 127.0.0.1; listens with 'backlog' >= 0. */
static int
bound(int backlog, uint16_t *ret_port)
{
    struct sockaddr_in a = {.sin_family = AF_INET,
                            .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(a);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    CHECK_INT(bind(fd, (struct sockaddr *)&a, len), 0);
    CHECK_INT(getsockname(fd, (struct sockaddr *)&a, &len), 0);
    if (backlog >= 0)
        CHECK_INT(listen(fd, backlog), 0);
    *ret_port = ntohs(a.sin_port);
    return fd;
}

static void
test_a_listener_is_connected_to(void)
{
    struct dial_answer a;
    uint16_t port;
    int fd = bound(1, &port), peer;

    forwards_init(&to_nodes, true);
    forwards_add(&to_nodes, 2, PORT, port);
    CHECK_OK(
        dial(&to_nodes.dialer, 2, PORT, DIAL_FROM_DRIVER, NS_PER_S, &a, &err),
        &err);
    CHECK_INT(a.outcome, DIAL_CONNECTED);
    CHECK(a.trusted);
    CHECK_INT(fcntl(a.fd, F_GETFL) & O_NONBLOCK, 0);
    CHECK_INT(fcntl(a.fd, F_GETFD), FD_CLOEXEC);
    peer = accept(fd, NULL, NULL);
    CHECK(peer >= 0);
    CHECK_INT(dial_host_port(&to_nodes.dialer, 2, PORT), port);
    CHECK_INT(dial_host_port(&to_nodes.dialer, 2, PORT + 1), 0);
    CHECK_INT(dial_host_port(&to_nodes.dialer, 1, PORT), 0);
    close(peer);
    close(a.fd);
    close(fd);
}

static void
test_a_closed_port_refuses(void)
{
    struct dial_answer a;
    uint16_t port;
    int fd = bound(-1, &port); /* nobody else gets the port */

    forwards_init(&to_nodes, false);
    forwards_add(&to_nodes, 0, PORT, port);
    CHECK_OK(
        dial(&to_nodes.dialer, 0, PORT, DIAL_FROM_DRIVER, NS_PER_S, &a, &err),
        &err);
    CHECK_INT(a.outcome, DIAL_REFUSED);
    CHECK_INT(a.fd, -1);
    CHECK(!a.trusted);
    CHECK_OK(dial_check(&to_nodes.dialer, &err), &err);
    close(fd);
}

/* Connections beyond the backlog get no answer. */
static void
test_no_answer_is_silence_after_the_timeout(void)
{
    struct clock *clock = clock_monotonic();
    struct dial_answer a;
    int fds[8], count = 0;
    uint16_t port;
    int fd = bound(0, &port);
    int64_t start;

    forwards_init(&to_nodes, true);
    forwards_add(&to_nodes, 0, PORT, port);
    do {
        start = clock_now_ns(clock);
        CHECK_OK(dial(&to_nodes.dialer, 0, PORT, DIAL_FROM_DRIVER, QUICK_NS, &a,
                      &err),
                 &err);
        if (a.outcome == DIAL_CONNECTED)
            fds[count++] = a.fd;
    } while (a.outcome == DIAL_CONNECTED && count < 8);
    CHECK_INT(a.outcome, DIAL_SILENT);
    CHECK_INT(a.fd, -1);
    CHECK(clock_now_ns(clock) - start >= QUICK_NS);
    while (count > 0)
        close(fds[--count]);
    close(fd);
}

/* The first reason stays, and no outcome is made up. */
static void
test_what_the_harness_cannot_try_is_known_as_its_own(void)
{
    struct dial_answer a = {.outcome = DIAL_CONNECTED, .fd = 77};

    forwards_init(&to_nodes, true);
    CHECK_OK(dial_check(&to_nodes.dialer, &err), &err);
    CHECK(dial(&to_nodes.dialer, 0, PORT, DIAL_FROM_DRIVER, QUICK_NS, &a,
               &err) < 0);
    CHECK_INT(err.kind, ERROR_CONFIG);
    CHECK(dial(&to_nodes.dialer, 0, PORT, 3, QUICK_NS, &a, &err) < 0);
    CHECK_INT(err.kind, ERROR_ENVIRONMENT);
    CHECK_INT(a.fd, 77);
    CHECK(dial_check(&to_nodes.dialer, &err) < 0);
    CHECK_INT(err.kind, ERROR_CONFIG);
}

/* Another process reaches the same ports; damage is refused. */
static void
test_forwards_are_saved(void)
{
    static const char *const damaged[] = {
        "{}",         "[7]",           "[[7]]", "[[[1]]]", "[[[1, 65536]]]",
        "[[[0, 5]]]", "[[[\"1\", 5]]]"};
    struct forwards loaded;
    json_t *json;

    forwards_init(&to_nodes, true);
    forwards_add(&to_nodes, 0, 22, 1022);
    forwards_add(&to_nodes, 1, 22, 1122);
    forwards_add(&to_nodes, 1, PORT, 1123);
    json = forwards_to_json(&to_nodes);
    forwards_init(&loaded, true);
    CHECK(forwards_from_json(&loaded, json));
    CHECK(memcmp(&loaded, &to_nodes, sizeof(loaded)) == 0);
    json_decref(json);
    for (size_t i = 0; i < ARRAY_LEN(damaged); i++) {
        json = json_loads(damaged[i], 0, NULL);
        forwards_init(&loaded, true);
        CHECK(!forwards_from_json(&loaded, json));
        json_decref(json);
    }
}

int
main(void)
{
    RUN(test_a_listener_is_connected_to);
    RUN(test_a_closed_port_refuses);
    RUN(test_no_answer_is_silence_after_the_timeout);
    RUN(test_what_the_harness_cannot_try_is_known_as_its_own);
    RUN(test_forwards_are_saved);
    return tap_done();
}
