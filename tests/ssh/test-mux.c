/* SPDX-License-Identifier: Apache-2.0 */
/* A client and a server in one thread, with seeded random traffic. */
#include "config.h"

#include <errno.h>
#include <signal.h>
#include <sys/socket.h>

#include "base/rng.h"
#include "remote/mux.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

#define PORT_COUNT 8 /* higher ports refuse */
#define STEPS_MAX 200000

static int accepted[PORT_COUNT]; /* the far end of each port's last stream */

struct fixture {
    struct mux client, server;
    int wire[2];
};

static int
server_connect(void *ctx, uint16_t port)
{
    int pair[2];

    errno = ECONNREFUSED;
    if (port >= PORT_COUNT ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair) < 0)
        return -1;
    if (accepted[port] >= 0)
        close(accepted[port]);
    accepted[port] = pair[1];
    return pair[0];
}

static void
server_ping(void *ctx)
{
}

static void
setup(struct fixture *f)
{
    static const struct mux_server server = {server_connect, server_ping, NULL};

    memset(accepted, -1, sizeof(accepted));
    CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, f->wire) == 0);
    mux_init(&f->client, f->wire[0], f->wire[0], NULL);
    mux_init(&f->server, f->wire[1], f->wire[1], &server);
}

static void
teardown(struct fixture *f)
{
    mux_release(&f->client);
    mux_release(&f->server);
    close(f->wire[0]);
    close(f->wire[1]);
    for (int i = 0; i < PORT_COUNT; i++)
        if (accepted[i] >= 0)
            close(accepted[i]);
}

static void
step(struct fixture *f, int count)
{
    while (count-- > 0) {
        CHECK(mux_step(&f->client, NULL, 0, 0));
        CHECK(mux_step(&f->server, NULL, 0, 0));
    }
}

static int
open_stream(struct fixture *f, uint16_t port, enum mux_answer expected)
{
    char answer = 0;
    int pair[2];

    CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair) == 0);
    mux_open(&f->client, pair[1], port, true);
    step(f, 5);
    CHECK_INT(read(pair[0], &answer, 1), 1);
    CHECK_INT(answer, expected);
    return pair[0];
}

/* One direction of a stream; byte i is (i + salt) % 251. */
struct flow {
    int from, to;
    size_t size, sent, received, salt;
    bool ended;
};

static void
flow_move(struct flow *w, struct rng *rng, bool reads)
{
    static unsigned char pattern[65536 + 251];
    unsigned char chunk[65536];
    size_t len = 1 + rng_below(rng, sizeof(chunk));
    ssize_t n;

    for (size_t i = pattern[1] == 1 ? SIZE_MAX : 0; i < sizeof(pattern); i++)
        pattern[i] = (unsigned char)(i % 251);
    n = write(w->from, pattern + (w->sent + w->salt) % 251,
              len < w->size - w->sent ? len : w->size - w->sent);
    w->sent += n > 0 ? (size_t)n : 0;
    if (w->sent == w->size)
        shutdown(w->from, SHUT_WR);
    n = reads ? read(w->to, chunk, len) : -1;
    w->ended |= n == 0;
    if (n <= 0)
        return;
    CHECK(memcmp(chunk, pattern + (w->received + w->salt) % 251, (size_t)n) ==
          0);
    w->received += (size_t)n;
}

/* Flow 0 is read only when all others have ended. */
static void
test_streams_are_intact_and_independent(void)
{
    struct flow flows[2 * PORT_COUNT];
    struct fixture f;
    struct rng rng;
    size_t ended = 0;

    rng_init(&rng, test_case_seed(7));
    setup(&f);
    for (size_t i = 0; i < ARRAY_LEN(flows); i += 2) {
        int near = open_stream(&f, (uint16_t)(i / 2), MUX_CONNECTED);

        flows[i] = (struct flow){.from = near, .to = accepted[i / 2]};
        flows[i + 1] = (struct flow){.from = accepted[i / 2], .to = near};
    }
    for (size_t i = 0; i < ARRAY_LEN(flows); i++) {
        flows[i].size = i == 0 ? 4u << 20 : rng_below(&rng, 2u << 20);
        flows[i].salt = i;
    }
    for (int n = 0; n < STEPS_MAX && ended < ARRAY_LEN(flows); n++) {
        size_t i = rng_below(&rng, ARRAY_LEN(flows));
        bool last = ended == ARRAY_LEN(flows) - 1;

        CHECK(last || flows[0].sent < flows[0].size);
        if (!flows[i].ended) {
            flow_move(&flows[i], &rng, i > 0 || last);
            ended += flows[i].ended;
        }
        step(&f, 1);
    }
    for (size_t i = 0; i < ARRAY_LEN(flows); i++) {
        CHECK(flows[i].ended);
        CHECK_INT(flows[i].received, flows[i].size);
        if (i % 2 == 0)
            close(flows[i].from);
    }
    step(&f, 5);
    CHECK_INT(f.client.count + f.server.count, 0);
    teardown(&f);
}

static void
test_refusal_and_close(void)
{
    struct fixture f;
    char text[8];
    int fd;

    setup(&f);
    fd = open_stream(&f, PORT_COUNT, MUX_REFUSED);
    CHECK_INT(read(fd, text, 1), 0);
    close(fd);
    /* The last response of a server that exits still arrives. */
    fd = open_stream(&f, 0, MUX_CONNECTED);
    CHECK_INT(write(accepted[0], "bye", 3), 3);
    close(accepted[0]);
    accepted[0] = -1;
    CHECK_INT(write(fd, "more", 4), 4);
    step(&f, 5);
    CHECK_INT(read(fd, text, sizeof(text)), 3);
    CHECK_INT(read(fd, text, sizeof(text)), 0);
    CHECK_INT(f.client.count + f.server.count, 0);
    close(fd);
    shutdown(f.wire[1], SHUT_RDWR);
    CHECK(!mux_step(&f.client, NULL, 0, 0));
    teardown(&f);
}

/* Mostly small words, so that many frames are nearly valid. */
static void
test_random_frames(void)
{
    unsigned rejected = 0;

    for (uint64_t seed = 0; seed < 400; seed++) {
        struct fixture f = {0};
        struct mux *victim = seed % 2 == 0 ? &f.client : &f.server;
        struct rng rng;
        bool alive = true;

        rng_init(&rng, test_case_seed(seed));
        setup(&f);
        close(open_stream(&f, 0, MUX_CONNECTED));
        for (int i = 0; i < 200 && alive; i++) {
            unsigned char word[4] = {0, 0, 0,
                                     (unsigned char)rng_below(&rng, 7)};

            if (rng_chance(&rng, 0.03))
                word[rng_below(&rng, 4)] = (unsigned char)rng_u64(&rng);
            CHECK_INT(write(f.wire[1 - seed % 2], word, 4), 4);
            alive = mux_step(victim, NULL, 0, 0);
        }
        rejected += !alive;
        teardown(&f);
    }
    CHECK(rejected > 200);
}

int
main(void)
{
    signal(SIGPIPE, SIG_IGN);
    RUN(test_streams_are_intact_and_independent);
    RUN(test_refusal_and_close);
    RUN(test_random_frames);
    return tap_done();
}
