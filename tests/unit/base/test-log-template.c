/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/cleanup.h"
#include "base/log-template.h"
#include "base/parse.h"
#include "base/rng.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

static const char *const samples[][2] = {
    {"2026-01-31 23:59:59.120 INFO n2 became leader at term 7",
     "INFO # became leader at term #"},
    {"{\"level\":\"info\",\"ts\":\"2026-01-31T23:59:59Z\",\"msg\":\"saved "
     "\\\"snap\\\"\\nat 12\",\"index\":9}",
     "saved \"snap\" at #"},
    {"{\"t\": 1, \"message\": \"cut off in the mid", "cut off in the mid"},
    {"time=\"2026-01-31\" level=warn msg=\"peer 3 is slow\" peer=abc",
     "peer # is slow"},
    {"41:M 26 Dec 2026 16:32:06.123 * Ready", "M # * Ready"},
    {"Sat Dec  6 16:32:06 UTC 2026 May retry", "May retry"},
    {"[12] 2026/01/31 23:59:59.1 [INF] peers [n1, n3]", "[INF] peers [#]"},
    {"\033[31mERROR\033[0m  vote\t-1 added", "ERROR vote # added"},
    {"id 1b4e28ba-abcd-11d2-883f-0016d3cca427 of deadbeefcafe", "id # of #"},
    {"dial 10.0.0.2:2380: refusé \xff", "dial #: refusé"},
    {"1234 5678", ""},
    {"", ""},
};

static void
test_samples(void)
{
    char text[LOG_TEMPLATE_MAX];

    for (size_t i = 0; i < ARRAY_LEN(samples); i++)
        CHECK_STR(log_template(samples[i][0], strlen(samples[i][0]), text),
                  samples[i][1]);
}

static void
test_an_event_keeps_the_numbers_of_states(void)
{
    static const char *const rows[][2] = {
        {"n2 state 2->3 in term 7", "state 2->3 in term #"},
        {"Role changed from 1 to 2 at 17", "Role changed from 1 to 2 at #"},
        {"peerState=4, 17 entries", "peerState=4, # entries"},
        {"status 10.0.0.2 is down", "status # is down"},
        {"mode 12:30:01 up", "mode # up"},
        {"status 404 from n1", "status # from #"},
        {"moved from 1 to 2", "moved from # to #"},
    };
    char text[LOG_TEMPLATE_MAX];

    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        size_t len = strlen(rows[i][0]);

        CHECK_STR(log_event_template(rows[i][0], len, text), rows[i][1]);
        CHECK(log_line_matches(text, rows[i][0], len));
        CHECK(log_line_matches(log_template(rows[i][0], len, text), rows[i][0],
                               len));
    }
    CHECK(!log_line_matches("state 2->4 in term #", rows[0][0],
                            strlen(rows[0][0])));
}

/* Mutated samples, in a block of their exact size for the sanitizer. */
static void
test_any_bytes_give_bounded_text(void)
{
    char text[LOG_TEMPLATE_MAX];
    struct rng rng;

    rng_init(&rng, test_case_seed(1));
    for (unsigned trial = 0; trial < 20000; trial++) {
        const char *seed = samples[rng_below(&rng, 10)][0];
        size_t len = 1 + rng_below(&rng, 600);
        char *line = malloc(len);

        for (size_t i = 0; i < len; i++)
            line[i] = rng_chance(&rng, 0.05) ? (char)rng_u64(&rng)
                                             : seed[i % strlen(seed)];
        log_event_template(line, len, text);
        CHECK(utf8_valid(text, strlen(text)));
        log_template(line, len, text);
        free(line);
        CHECK(utf8_valid(text, strlen(text)));
        for (const char *c = text; *c != '\0'; c++)
            CHECK((unsigned char)*c >= ' ' && (*c < '0' || *c > '9'));
    }
}

int
main(void)
{
    RUN(test_samples);
    RUN(test_an_event_keeps_the_numbers_of_states);
    RUN(test_any_bytes_give_bounded_text);
    return tap_done();
}
