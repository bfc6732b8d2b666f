/* SPDX-License-Identifier: Apache-2.0 */
/* What a pod's gRPC probe makes of a server's frames. */
#include "config.h"

#include <string.h>
#include <sys/socket.h>

#include "base/rng.h"
#include "systems/kubelet/kubelet.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

#define SETTINGS "\0\0\0\4\0\0\0\0\0"
#define HEADERS "\0\0\1\1\4\0\0\0\1\x88"
#define TRAILERS "\0\0\0\1\5\0\0\0\1"
#define MESSAGE(status) "\0\0\7\0\0\0\0\0\1\0\0\0\0\2\x08" status

static const char *
answer(const char *bytes, size_t len)
{
    const char *wrong;
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0 ||
        write(ends[1], bytes, len) < 0)
        exit(99);
    shutdown(ends[1], SHUT_WR);
    wrong = grpc_check_health(ends[0], "10.77.0.11:7000", "leases");
    close(ends[0]);
    close(ends[1]);
    return wrong ?: "serving";
}

#define ANSWER(bytes) answer(bytes, sizeof(bytes) - 1)

static void
statuses(void)
{
    CHECK_STR(ANSWER(SETTINGS HEADERS MESSAGE("\1") TRAILERS), "serving");
    CHECK_STR(ANSWER(SETTINGS HEADERS MESSAGE("\2") TRAILERS),
              "its status is not SERVING");
    CHECK_STR(ANSWER(SETTINGS TRAILERS), "the health check has failed");
    CHECK_STR(ANSWER(SETTINGS HEADERS MESSAGE("\1")),
              "the connection was closed");
    CHECK_STR(ANSWER("HTTP/1.1 400 Bad Request\r\n\r\n"),
              "the server does not speak HTTP/2 without TLS");
}

static void
split_and_padded(void)
{
    CHECK_STR(ANSWER(SETTINGS HEADERS
                     "\0\0\5\0\0\0\0\0\1\0\0\0\0\2"
                     "\0\0\5\0\x08\0\0\0\1\2\x08\1xx" TRAILERS),
              "serving");
}

/* No damage makes a server that does not serve pass, unless it hits the status.
 */
static void
mutations(void)
{
    static const char whole[] = SETTINGS HEADERS MESSAGE("\2") TRAILERS;
    struct rng rng;

    rng_init(&rng, test_seed());
    for (uint64_t i = test_trials(2000); i > 0; i--) {
        char bytes[sizeof(whole)];

        memcpy(bytes, whole, sizeof(whole));
        for (uint64_t n = 1 + rng_below(&rng, 3); n > 0; n--)
            bytes[rng_below(&rng, sizeof(whole))] = (char)rng_below(&rng, 256);
        if (memmem(bytes, sizeof(bytes), "\x08\1", 2) == nullptr)
            CHECK(strcmp(answer(bytes, sizeof(bytes) - 1), "serving") != 0);
    }
}

int
main(void)
{
    RUN(statuses);
    RUN(split_and_padded);
    RUN(mutations);
    return tap_done();
}
