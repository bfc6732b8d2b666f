/* SPDX-License-Identifier: Apache-2.0 */
/* The last error and the shape of a failed start. */
#include "config.h"

#include "base/file.h"
#include "deployment/deploy.h"
#include "deployment/starts.h"
#include "tests/lib/tap.h"
#include "tests/lib/virtual-clock.h"

static char error[LOG_SCAN_LINE_MAX];

static void
test_last_error(void)
{
    static const char *const cases[][2] = {
        {"", ""},
        {"loading\nlog has a gap at 5\nexiting\n", "log has a gap at 5"},
        {"cannot read the header\nclosing files\n", "cannot read the header"},
        {"ERROR short record\nWARN close failed\nINFO done\n", "short record"},
        {"INFO 0 failures so far\n", ""},
        {"{\"level\":\"error\",\"msg\":\"open\",\"error\":\"short read\"}\n",
         "open: short read"},
        {"panic: no snapshot\n\ngoroutine 1 [running]:\nmain.load()\n"
         "\t/src/main.go:7 +0x1d\n",
         "panic: no snapshot"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        last_error_of_log(cases[i][0], error);
        CHECK_STR(error, cases[i][1]);
    }
}

/* The error may arrive before the console reports the kill and the start. */
static void
test_lines_of_one_start(void)
{
    static const struct node node = {.name = "n1"};
    static struct starts s = {.node = &node};

    last_lines_add(&s.lines, "ERROR of the previous process");
    starts_end_batch(&s, 1);
    last_lines_add(&s.lines, "bad header");
    starts_end(&s, 0, 2);
    starts_begin(&s, 3);
    last_error_of(&s.lines, error);
    CHECK_STR(error, "bad header");
    starts_end(&s, 0, 4);
    starts_end_batch(&s, 5);
    starts_begin(&s, 6);
    last_error_of(&s.lines, error);
    CHECK_STR(error, "");
}

static void
test_shape(void)
{
    static const char *const steps[][3] = {
        {"LOCK", "", ""},
        {"wal.8", "x", ""},
        {"wal.9", "", "empty newest wal.*"},
        {"wal.10", "x", "empty older wal.*"}};
    char dir[] = "/tmp/ordeal-starts-XXXXXX";
    struct error err = {0};

    CHECK(mkdtemp(dir) != NULL);
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", dir, steps[i][0]);
        CLEANUP_FREE char *shape = NULL;

        CHECK(file_write_atomic(path, steps[i][1], strlen(steps[i][1]), 0600,
                                &err) == 0);
        shape = starts_shape_of(dir);
        CHECK_STR(shape, steps[i][2]);
    }
    dir_remove(dir, &err);
}

static bool
never_ready(const struct system *s, const struct cluster *c, int64_t timeout_ns,
            char missing[static SYSTEM_MISSING_MAX])
{
    snprintf(missing, SYSTEM_MISSING_MAX, "n1 does not listen");
    return false;
}

static void
test_a_missed_limit_names_its_key(void)
{
    static const struct system_ops ops = {.ready = never_ready};
    static const struct system system = {
        .name = "db", .ops = &ops, .recovery_ns = 45 * NS_PER_S};
    static const struct cluster cluster = {.node_count = 1};
    struct clock_virtual clock;
    struct error err = {0};

    clock_virtual_init(&clock, 0);
    CHECK_INT(deploy_wait_ready(&cluster, &system, NULL, &clock.clock,
                                deploy_start_limit_ns(&system), NULL, &err),
              -1);
    CHECK_STR(err.text, "db does not serve after 120 s (a larger 'recovery_s' "
                        "allows more): n1 does not listen");
}

int
main(void)
{
    RUN(test_a_missed_limit_names_its_key);
    RUN(test_last_error);
    RUN(test_lines_of_one_start);
    RUN(test_shape);
    return tap_done();
}
