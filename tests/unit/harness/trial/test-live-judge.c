/* SPDX-License-Identifier: Apache-2.0 */
/* Judging a history while it grows: no begin of a valid one is invalid, and a
 * violation is seen when the answer that shows it is there. */
#include "config.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/file.h"
#include "harness/trial/live-judge.h"
#include "tests/lib/tap.h"

#define RECORDED "tests/released/59e6642"

struct fixture {
    char dir[32], path[64];
    struct history_reader *reader;
    struct history_writer *writer;
    struct live_judge *judge;
    struct live_violation violation;
    atomic_uint found;
    struct error err;
};

static void
note_violation(void *ctx, const struct live_violation *v)
{
    struct fixture *f = ctx;

    f->violation = *v;
    atomic_fetch_add(&f->found, 1);
}

static void
setup(struct fixture *f, const char *bundle)
{
    const char *top = getenv("ORDEAL_SRCDIR");
    CLEANUP_FREE char *from =
        xasprintf("%s/" RECORDED "/%s", top == NULL ? "." : top, bundle);

    *f = (struct fixture){.dir = "/tmp/ordeal-live.XXXXXX"};
    CHECK(mkdtemp(f->dir) != NULL);
    snprintf(f->path, sizeof(f->path), "%s/h", f->dir);
    f->reader = history_reader_open(from, &f->err);
    CHECK(f->reader != NULL);
    f->writer =
        history_writer_open(f->path, (json_t *)history_reader_meta(f->reader),
                            clock_monotonic(), &f->err);
    CHECK(f->writer != NULL);
    f->judge = live_judge_start(f->path, f->writer, note_violation, f);
}

static void
teardown(struct fixture *f)
{
    live_judge_stop(f->judge);
    history_reader_free(f->reader);
    CHECK(history_seal(f->writer, &f->err) == 0);
    dir_remove(f->dir, &f->err);
}

/* Up to the first violation; the number of events. */
static uint64_t
replay(struct fixture *f, unsigned every)
{
    struct event event;
    uint64_t count = 0;

    while (atomic_load(&f->found) == 0 &&
           history_next(f->reader, &event, &f->err) == 1) {
        CHECK(history_append(f->writer, &event, HISTORY_BUFFERED, &f->err) ==
              0);
        if (++count % every != 0)
            continue;
        CHECK(history_sync(f->writer, &f->err) == 0);
        clock_sleep_ns(clock_monotonic(), 20 * NS_PER_MS);
    }
    return count;
}

static void
test_no_begin_of_a_valid_history_is_invalid(void)
{
    struct fixture f;
    uint64_t count;

    setup(&f, "bundle-passed");
    count = replay(&f, 37);
    CHECK(count > 37 * 10);
    CHECK(!live_judge_found(f.judge));
    CHECK(atomic_load(&f.found) == 0);
    teardown(&f);
}

static void
test_the_first_violation_is_told_once(void)
{
    struct fixture f;
    uint64_t count;

    setup(&f, "bundle-violation");
    count = replay(&f, 5);
    for (int i = 0; i < 500 && !live_judge_found(f.judge); i++)
        clock_sleep_ns(clock_monotonic(), 10 * NS_PER_MS);
    CHECK(live_judge_found(f.judge));
    CHECK(atomic_load(&f.found) == 1);
    CHECK(f.violation.checker[0] != '\0' && f.violation.text[0] != '\0');
    CHECK(f.violation.event < count && f.violation.event_ns > 0);
    teardown(&f);
}

int
main(void)
{
    RUN(test_no_begin_of_a_valid_history_is_invalid);
    RUN(test_the_first_violation_is_told_once);
    return tap_done();
}
