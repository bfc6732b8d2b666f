/* SPDX-License-Identifier: Apache-2.0 */
/* The relay for client programs, with a dialer whose far end the test holds. */
#include "config.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "kubevirt/relay.h"
#include "tests/lib/tap.h"

#define OPEN_PORT 7000
#define LARGE_BYTES (4 << 20)

static int pair[2];

static int
pair_dial(struct dialer *d, unsigned node, uint16_t port, int from,
          int64_t timeout_ns, struct dial_answer *ret, struct error *err)
{
    *ret = node == 1 && port == OPEN_PORT
               ? (struct dial_answer){.outcome = DIAL_CONNECTED, .fd = pair[0]}
               : (struct dial_answer){.outcome = DIAL_REFUSED, .fd = -1};
    return 0;
}

static int
connect_to(struct relay *r, unsigned node)
{
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port =
                                       htons(relay_port(r, node, OPEN_PORT)),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);

    return connect(fd, (const struct sockaddr *)&to, sizeof(to)) < 0 ? -1 : fd;
}

static void
test_a_full_direction_does_not_block_the_other(void)
{
    static char sent[LARGE_BYTES], got[LARGE_BYTES];
    struct dialer dialer = {.dial = pair_dial};
    struct relay *r = relay_new(&dialer);
    ssize_t count;
    int fd;

    for (size_t i = 0; i < sizeof(sent); i++)
        sent[i] = (char)(i % 101);
    CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0);
    fd = connect_to(r, 1);
    count = send(fd, sent, sizeof(sent), MSG_DONTWAIT);
    CHECK(count > 0 && shutdown(fd, SHUT_WR) == 0);
    CHECK_INT(write(pair[1], "ok", 2), 2);
    CHECK_INT(recv(fd, got, 2, MSG_WAITALL), 2);
    CHECK_INT(recv(pair[1], got, sizeof(got), MSG_WAITALL), count);
    CHECK(memcmp(sent, got, (size_t)count) == 0);
    relay_free(r); /* while the response is still open */
    CHECK_INT(read(fd, got, 1), 0);
    close(fd);
    close(pair[1]);
}

static void
test_a_refused_connection_is_closed(void)
{
    struct dialer dialer = {.dial = pair_dial};
    struct relay *r = relay_new(&dialer);
    int fd = connect_to(r, 0);
    char byte;

    CHECK_INT(read(fd, &byte, 1), 0);
    CHECK_INT(relay_port(r, 0, OPEN_PORT), relay_port(r, 0, OPEN_PORT));
    CHECK(relay_port(r, 0, OPEN_PORT) != relay_port(r, 1, OPEN_PORT));
    close(fd);
    relay_free(r);
}

int
main(void)
{
    RUN(test_a_full_direction_does_not_block_the_other);
    RUN(test_a_refused_connection_is_closed);
    return tap_done();
}
