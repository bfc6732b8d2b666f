/* SPDX-License-Identifier: Apache-2.0 */
/* The scanner of crash reports on crash-reports.txt, and on damaged copies. */
#include "config.h"

#include "base/arena.h"
#include "base/buf.h"
#include "base/file.h"
#include "base/rng.h"
#include "base/text/word-set.h"
#include "deployment/logs/scan.h"
#include "deployment/logs/stream.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

static char *samples;
static struct buf found = {.max = 1 << 20};
static struct log_report last;

static void
take(void *ctx, const struct log_report *r)
{
    last = *r;
    if (r->finding || r->suspect)
        buf_printf(&found, ">>> %s%s%s%s | %s |%s%s\n",
                   r->excusable ? "excusable " : "",
                   r->suspect ? "suspect " : "",
                   r->ends_process ? "final " : "", r->kind, r->text,
                   r->frame[0] == '\0' ? "" : " ", r->frame);
}

/* Returns the findings and suspects in the format of crash-reports.txt. */
static const char *
scan(const char *params, const char *text)
{
    json_auto_t *json = json_loads(params, 0, NULL);
    struct error err = {0};
    struct crash_rules *rules = crash_rules_new(json, &err);
    CLEANUP_FREE char *lines = xstrdup(text);
    struct log_scan *s = log_scan_new(rules, take, NULL);

    CHECK(rules != NULL);
    buf_reset(&found);
    for (char *rest = lines; rest != NULL;)
        log_scan_line(s, strsep(&rest, "\n"), 0);
    log_scan_free(s);
    crash_rules_free(rules);
    return buf_text(&found);
}

static void
test_samples(void)
{
    unsigned count = 0, wrong = 0;

    for (const char *at = strstr(samples, "\n### "), *end; at != NULL;
         at = end) {
        const char *expected = strchr(at + 1, '\n') + 1, *log = expected;
        CLEANUP_FREE char *text = NULL;

        while (strncmp(log, ">>> ", 4) == 0)
            log = strchr(log, '\n') + 1;
        end = strstr(log, "\n### ");
        text = strndup(log, end == NULL ? strlen(log) : (size_t)(end - log));
        count++;
        if (strlen(scan("{}", text)) == (size_t)(log - expected) &&
            memcmp(buf_text(&found), expected, found.len) == 0)
            continue;
        wrong++;
        printf("#%.*s%s", (int)(expected - at - 1), at + 1, buf_text(&found));
    }
    CHECK(count > 30);
    CHECK_INT(wrong, 0);
}

#define TRACEBACK                                                              \
    "Traceback (most recent call last):\n  File \"a.py\", line 1, in f\n"

/* It is a finding of its own, which a known exception does not excuse. */
static void
test_a_fatal_line_inside_a_traceback(void)
{
    CHECK_STR(scan("{\"fatal\":[\"^BUG: \"]}",
                   TRACEBACK "BUG: page 17 is torn\nKeyError: 7\n"),
              ">>> fatal | BUG: page 17 is torn |\n"
              ">>> suspect exception | KeyError: 7 | f (a.py:1)\n");
}

static void
test_patterns_of_the_system(void)
{
    CHECK_STR(scan("{\"fatal\": \"(?i)digest mismatch\"}",
                   "ok\nDigest mismatch at 7"),
              ">>> fatal | Digest mismatch at 7 |\n");
    CHECK_STR(
        scan("{\"fatal\": [\"^BUG\"], \"ignore\": [\"known\"]}", "BUG known"),
        "");
    CHECK_STR(scan("{\"ignore\": [\"in f$\"]}", TRACEBACK "KeyError: 1"), "");
    CHECK_STR(scan("{\"fatal\": [\"Timeout\"]}", TRACEBACK "TimeoutError"),
              ">>> exception | TimeoutError | f (a.py:1)\n");
}

static void
test_wrong_rules_are_refused(void)
{
    static const char *const cases[][2] = {
        {"{\"fatal\": [\"term \\\\d+\"]}", "write [0-9]"},
        {"{\"ignore\": [\"a\", \"(\"]}", "'ignore': pattern 2"},
        {"{\"ignore\": [\"x*\"]}", "empty line"},
        {"{\"fatal\": [{\"panic\": \"x\"}]}", "quote one"},
        {"{\"exits\": [256]}", "0 to 255"},
        {"{\"exits\": [\"SIGKILL\"]}", "SIGABRT"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        json_auto_t *json = json_loads(cases[i][0], 0, NULL);
        struct error err = {0};

        CHECK(crash_rules_new(json, &err) == NULL);
        CHECK(strstr(err.text, cases[i][1]) != NULL);
    }
}

/* A slow node can pause in the middle of a traceback. */
static void
test_a_quiet_log_ends_only_a_whole_report(void)
{
    struct error err = {0};
    struct crash_rules *rules = crash_rules_new(NULL, &err);
    struct log_scan *s = log_scan_new(rules, take, NULL);

    buf_reset(&found);
    log_scan_line(s, "Traceback (most recent call last):", 0);
    log_scan_idle(s, 60 * NS_PER_S);
    for (int i = 0; i < 100; i++)
        log_scan_line(s, "  File \"a.py\", line 1, in f", 60 * NS_PER_S);
    log_scan_line(s, "RecursionError: too deep", 60 * NS_PER_S);
    log_scan_idle(s, 60 * NS_PER_S);
    CHECK_INT(found.len, 0);
    log_scan_idle(s, 60 * NS_PER_S + LOG_SCAN_QUIET_NS);
    CHECK(found.len > 0);
    CHECK_STR(last.quote[last.quote_count - 1], "RecursionError: too deep");
    log_scan_free(s);
    crash_rules_free(rules);
}

/* For the sanitizers: pieces of the samples, cut and changed anywhere. */
static void
test_damaged_logs(void)
{
    size_t len = strlen(samples);
    struct rng rng;

    rng_init(&rng, test_case_seed(1));
    for (unsigned trial = 0; trial < 1000; trial++) {
        char text[2001] = "";

        for (size_t at = 0; at < 2000; at += 250)
            memcpy(text + at, samples + rng_below(&rng, len - 250), 250);
        for (unsigned i = 0; i < 20; i++)
            text[rng_below(&rng, 2000)] =
                "\n\n\n \t\"(:|\033{\xff"[rng_below(&rng, 12)];
        scan("{}", text);
        CHECK(last.quote_count >= 1 && last.quote_count <= LOG_SCAN_QUOTE_MAX);
    }
}

static void
take_line(void *ctx, struct buf *line)
{
    buf_printf(ctx, "%s\n", buf_text(line));
}

static void
feed(struct log_stream *s, const struct buf *log, struct rng *rng,
     struct buf *out)
{
    for (size_t at = 0, len; at < log->len; at += len) {
        len = 1 + rng_below(rng, log->len - at);
        log_stream_take(s, log->data + at, len, take_line, out);
    }
}

/* A log loses its end, grows, and is read again from its start. */
static void
test_each_line_is_delivered_once(void)
{
    struct rng rng;

    rng_init(&rng, test_case_seed(1));
    for (unsigned trial = 0; trial < 200; trial++) {
        CLEANUP(buf_release) struct buf log = {.max = 1 << 20};
        CLEANUP(buf_release) struct buf all = {.max = 1 << 20};
        CLEANUP(buf_release) struct buf out = {.max = 1 << 20};
        CLEANUP(log_stream_release) struct log_stream s = {0};

        for (unsigned boot = 0; boot < 5; boot++) {
            for (uint64_t i = rng_below(&rng, 20); i > 0; i--) {
                buf_printf(&all, "%u %d\n", boot, (int)i);
                buf_append(&log, "\0\0", rng_below(&rng, 3));
                buf_printf(&log, "%u %d%s\n", boot, (int)i, i % 2 ? "\r" : "");
            }
            feed(&s, &log, &rng, &out);
            log_stream_rewind(&s, take_line, &out);
            log.len = rng_below(&rng, log.len + 1);
            while (log.len > 0 && log.data[log.len - 1] != '\n')
                log.len--;
        }
        CHECK_STR(buf_text(&out), buf_text(&all));
    }
}

/* '@' and '`' differ in the same bit as the cases. */
static void
draw_text(struct rng *rng, char *ret, size_t len)
{
    for (size_t i = 0; i < len; i++)
        ret[i] = "aAb@`\xc3"[rng_below(rng, 6)];
    ret[len] = '\0';
}

static void
test_a_word_set_finds_what_strcasestr_finds(void)
{
    struct rng rng;

    rng_init(&rng, test_case_seed(1));
    for (unsigned round = 0; round < 2000; round++) {
        struct word_set set = {0};
        char words[32][8], text[64];
        uint32_t expected = 0;

        draw_text(&rng, text, rng_below(&rng, sizeof(text)));
        for (unsigned i = 0; i < 32; i++) {
            draw_text(&rng, words[i], 3 + rng_below(&rng, 4));
            word_set_add(&set, (const char *const[]){words[i], NULL}, 1u << i);
            expected |= (uint32_t)(strcasestr(text, words[i]) != NULL) << i;
        }
        CHECK_INT(word_set_find(&set, text), expected);
    }
}

/* With arguments, prints the findings and suspects of these log files. */
int
main(int argc, char *argv[])
{
    CLEANUP_FREE char *path =
        xasprintf("%s/tests/unit/deployment/logs/crash-reports.txt",
                  getenv("ORDEAL_SRCDIR") ?: ".");
    struct error err = {0};

    for (int i = 1; i < argc; i++) {
        CLEANUP_FREE char *log = file_read(argv[i], 1 << 30, NULL, &err);

        fputs(log == NULL ? err.text : scan("{}", log), stdout);
    }
    if (argc > 1)
        return 0;
    samples = file_read(path, 1 << 20, NULL, &err);
    if (samples == NULL)
        return 1;
    RUN(test_samples);
    RUN(test_patterns_of_the_system);
    RUN(test_a_fatal_line_inside_a_traceback);
    RUN(test_wrong_rules_are_refused);
    RUN(test_a_quiet_log_ends_only_a_whole_report);
    RUN(test_damaged_logs);
    RUN(test_a_word_set_finds_what_strcasestr_finds);
    RUN(test_each_line_is_delivered_once);
    free(samples);
    buf_release(&found);
    return tap_done();
}
