/* SPDX-License-Identifier: Apache-2.0 */
/* The relay and its rules, with a dialer whose far ends the test holds. */
#include "config.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "devices/fabric/relay.h"
#include "tests/lib/tap.h"

#define NODE 1
#define CLIENTS 3 /* their station */
#define PORT 7000
#define LARGE_BYTES (4 << 20)
#define PATIENCE_NS (120 * NS_PER_S)

static struct error err;
static struct relay *relay;
static int arrivals[2]; /* a pipe for the node's ends of connections */
static atomic_bool down;
static _Atomic int64_t latency_ns; /* a dial with less time gets no answer */

static int
pair_dial(struct dialer *d, unsigned node, uint16_t port, int from,
          int64_t timeout_ns, struct dial_answer *ret, struct error *e)
{
    int pair[2];

    *ret = (struct dial_answer){.outcome = DIAL_SILENT, .fd = -1};
    if (down || timeout_ns < latency_ns ||
        socketpair(AF_UNIX, SOCK_STREAM, 0, pair) < 0)
        return 0;
    *ret = (struct dial_answer){.outcome = DIAL_CONNECTED, .fd = pair[0]};
    return write(arrivals[1], &pair[1], sizeof(int)) < 0 ? -1 : 0;
}

static void
setup(void)
{
    static struct dialer dialer = {.dial = pair_dial};

    CHECK_INT(pipe(arrivals), 0);
    down = false;
    latency_ns = 0;
    relay = relay_new(&dialer);
}

static void
teardown(void)
{
    relay_free(relay);
    close(arrivals[0]);
    close(arrivals[1]);
}

static uint16_t
local_port(unsigned node, int from)
{
    struct dial_way way = {0};

    CHECK(relay_way(relay, node, PORT, from, &way));
    return way.port;
}

/* Returns -1 if it is refused. */
static int
connect_from(int from)
{
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons(local_port(NODE, from)),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct dial_answer answer = {.fd = -1};

    CHECK_OK(dial_connect(socket(AF_INET, SOCK_STREAM, 0), &to, PATIENCE_NS,
                          &answer, &err),
             &err);
    return answer.fd;
}

static int
arrival(void)
{
    int fd = -1;

    CHECK_INT(read(arrivals[0], &fd, sizeof(fd)), sizeof(fd));
    return fd;
}

static void
say(int fd, char byte)
{
    CHECK_INT(send(fd, &byte, 1, MSG_NOSIGNAL), 1);
}

/* Returns a byte, 0 at the end, or -errno. */
static int
hear(int fd, int flags)
{
    char byte = 0;

    return recv(fd, &byte, 1, flags) < 0 ? -errno : byte;
}

static void
check_exchange(int client, int server)
{
    say(client, 'q');
    CHECK_INT(hear(server, 0), 'q');
    say(server, 'r');
    CHECK_INT(hear(client, 0), 'r');
}

static bool
eventually(bool (*is_so)(void *), void *ctx)
{
    struct clock *clock = clock_monotonic();

    return clock_poll(clock, clock_now_ns(clock) + PATIENCE_NS, NS_PER_MS,
                      is_so, ctx);
}

static void
test_a_full_direction_does_not_block_the_other(void)
{
    static char sent[LARGE_BYTES], got[LARGE_BYTES];
    CLEANUP_CLOSE int client = -1, server = -1;
    ssize_t count;

    for (size_t i = 0; i < sizeof(sent); i++)
        sent[i] = (char)(i % 101);
    setup();
    client = connect_from(0);
    server = arrival();
    count = send(client, sent, sizeof(sent), MSG_DONTWAIT);
    CHECK(count > 0 && shutdown(client, SHUT_WR) == 0);
    say(server, 'r');
    CHECK_INT(hear(client, 0), 'r');
    CHECK_INT(recv(server, got, sizeof(got), MSG_WAITALL), count);
    CHECK(memcmp(sent, got, (size_t)count) == 0);
    teardown(); /* while the response is still open */
    CHECK_INT(hear(client, 0), 0);
}

static bool
connects(void *ret_fd)
{
    return (*(int *)ret_fd = connect_from(0)) >= 0;
}

static void
test_a_port_that_is_down_refuses_and_returns(void)
{
    CLEANUP_CLOSE int first = -1, client = -1, probe = -1, server = -1;
    uint16_t port;

    setup();
    port = local_port(NODE, 0);
    CHECK(port != local_port(NODE + 1, 0));
    down = true;
    first = connect_from(0);
    CHECK(first < 0 || hear(first, 0) == -ECONNRESET);
    CHECK_INT(connect_from(0), -1);
    CHECK_INT(connect_from(DIAL_FROM_DRIVER), -1);
    down = false;
    probe = arrival();
    CHECK_INT(hear(probe, 0), 0);
    CHECK(eventually(connects, &client));
    server = arrival();
    check_exchange(client, server);
    CHECK_INT(local_port(NODE, 0), port);
    teardown();
}

static void
test_a_node_that_was_seen_to_serve_refuses_nobody(void)
{
    CLEANUP_CLOSE int first = -1, looked = -1, client = -1, server = -1;
    struct dial_answer answer = {.fd = -1};

    setup();
    latency_ns = 5 * NS_PER_S; /* too slow for probes */
    down = true;
    first = connect_from(0);
    CHECK(first < 0 || hear(first, 0) == -ECONNRESET);
    down = false;
    CHECK_OK(relay_dial(relay, NODE, PORT, PATIENCE_NS, &answer, &err), &err);
    close(answer.fd);
    looked = arrival();
    client = connect_from(0);
    CHECK(client >= 0);
    if (client >= 0) {
        server = arrival();
        check_exchange(client, server);
    }
    teardown();
}

/* ---- rules ---- */

struct placed {
    unsigned from, to, id;
    uint64_t hits; /* that has_hit() waits for */
};

static struct placed
place(unsigned from, unsigned to, struct link_rule rule)
{
    struct placed p = {.from = from, .to = to, .hits = 1};
    struct link_set links = {{0}};

    link_set_add(&links, from, to);
    CHECK_OK(relay_rule_add(relay, &links, &rule, &p.id, &err), &err);
    return p;
}

static uint64_t
hits(const struct placed *p)
{
    struct link_rule_stats stats = {0};

    CHECK(relay_rule_stats(relay, p->id, p->from, p->to, &stats));
    return stats.hit;
}

static bool
has_hit(void *placed)
{
    return hits(placed) >= ((const struct placed *)placed)->hits;
}

static struct placed
drop_a_response(enum link_sever how)
{
    return place(
        NODE, CLIENTS,
        (struct link_rule){
            .content = LINK_RESPONSE, .loss = 1, .hits_max = 1, .sever = how});
}

static void
test_a_dropped_response_had_its_request(void)
{
    CLEANUP_CLOSE int driver = -1, asked = -1, client = -1, server = -1;
    struct placed rule;

    setup();
    rule = drop_a_response(LINK_SEVER_RESET);
    driver = connect_from(DIAL_FROM_DRIVER);
    asked = arrival();
    check_exchange(driver, asked);
    client = connect_from(0);
    server = arrival();
    say(server, 'g'); /* a greeting is no response */
    CHECK_INT(hear(client, 0), 'g');
    CHECK_INT(hits(&rule), 0);
    say(client, 'q');
    CHECK_INT(hear(server, 0), 'q');
    say(server, 'r');
    CHECK_INT(hear(client, 0), -ECONNRESET);
    CHECK_INT(hear(server, 0), 0);
    CHECK_INT(hits(&rule), 1);
    teardown();
}

static void
test_a_silenced_response_waits_for_the_heal(void)
{
    CLEANUP_CLOSE int client = -1, server = -1, next = -1, its_server = -1;
    struct placed rule;

    setup();
    rule = drop_a_response(LINK_SEVER_SILENCE);
    client = connect_from(0);
    server = arrival();
    say(client, 'q');
    CHECK_INT(hear(server, 0), 'q');
    say(server, 'r');
    CHECK(eventually(has_hit, &rule));
    next = connect_from(0);
    its_server = arrival();
    check_exchange(next, its_server);
    CHECK_INT(hear(client, MSG_DONTWAIT), -EAGAIN);
    relay_rule_remove(relay, rule.id);
    CHECK_INT(hear(client, 0), 'r');
    teardown();
}

static void
test_a_reset_hits_only_open_connections(void)
{
    CLEANUP_CLOSE int old = -1, server = -1, young = -1, its_server = -1;
    struct placed rule;

    setup();
    old = connect_from(0);
    server = arrival();
    rule = place(NODE, CLIENTS, (struct link_rule){.reset_open = true});
    CHECK_INT(hear(old, 0), -ECONNRESET);
    CHECK_INT(hear(server, 0), 0);
    young = connect_from(0);
    its_server = arrival();
    check_exchange(young, its_server);
    CHECK_INT(hits(&rule), 1);
    teardown();
}

static void
test_a_cut_delivers_only_to_those_who_wait(void)
{
    CLEANUP_CLOSE int patient = -1, server = -1, abandoned = -1;
    struct dial_answer answer = {.fd = -1};
    struct placed rule;
    int leaving;

    setup();
    patient = connect_from(0);
    server = arrival();
    leaving = connect_from(0);
    abandoned = arrival();
    rule = place(CLIENTS, NODE, (struct link_rule){.drop = true});
    say(leaving, 'x');
    close(leaving);
    CHECK_INT(hear(abandoned, 0), 0);
    say(patient, 'q');
    rule.hits = 3; /* with a retransmission */
    CHECK(eventually(has_hit, &rule));
    CHECK_INT(hear(server, MSG_DONTWAIT), -EAGAIN);
    CHECK_OK(relay_dial(relay, NODE, PORT, NS_PER_MS, &answer, &err), &err);
    CHECK_INT(answer.outcome, DIAL_SILENT);
    relay_rule_remove(relay, rule.id);
    CHECK_INT(hear(server, 0), 'q');
    teardown();
}

static void
test_loss_loses_no_byte(void)
{
    CLEANUP_CLOSE int client = -1, server = -1;
    struct dial_answer answer = {.fd = -1};
    struct placed rule;

    setup();
    CHECK_OK(relay_dial(relay, NODE, PORT, PATIENCE_NS, &answer, &err), &err);
    client = answer.fd;
    server = arrival();
    rule = place(NODE, CLIENTS, (struct link_rule){.loss = 0.3, .seed = 1});
    for (int i = 0; i < 10; i++)
        check_exchange(client, server);
    CHECK(hits(&rule) > 0);
    close(client);
    client = -1;
    CHECK_INT(hear(server, 0), 0);
    teardown();
}

int
main(void)
{
    RUN(test_a_full_direction_does_not_block_the_other);
    RUN(test_a_port_that_is_down_refuses_and_returns);
    RUN(test_a_node_that_was_seen_to_serve_refuses_nobody);
    RUN(test_a_dropped_response_had_its_request);
    RUN(test_a_silenced_response_waits_for_the_heal);
    RUN(test_a_reset_hits_only_open_connections);
    RUN(test_a_cut_delivers_only_to_those_who_wait);
    RUN(test_loss_loses_no_byte);
    return tap_done();
}
