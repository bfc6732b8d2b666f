/* SPDX-License-Identifier: Apache-2.0 */
/* The job pool, with real processes that stand in for runs. */
#include "config.h"

#include <signal.h>
#include <unistd.h>

#include "artifacts/bundle.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "harness/suites/jobs/pool.h"
#include "tests/lib/tap.h"

struct fixture {
    char dir[32];
    struct pool pool;
    int (*body)(void *ctx, int lines);
    unsigned left, finished, most_busy;
};

static void
setup(struct fixture *f, int (*body)(void *, int), unsigned count)
{
    struct error err = {0};

    *f = (struct fixture){
        .dir = "/tmp/ordeal-pool-XXXXXX", .body = body, .left = count};
    CHECK(mkdtemp(f->dir) != NULL);
    pool_init(&f->pool, runner_host());
    CHECK_OK(pool_open(&f->pool, f->dir, &err), &err);
}

static void
teardown(struct fixture *f)
{
    struct error err = {0};

    pool_release(&f->pool);
    CHECK_OK(dir_remove(f->dir, &err), &err);
}

/* Writes a bundle with this manifest, and names it as a run does. */
static void
write_bundle(const char *dir, const char *manifest, int lines)
{
    CLEANUP_FREE char *bundle = xasprintf("%s/bundle-%d", dir, (int)getpid());
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_MANIFEST, bundle);
    struct error err = {0};

    dir_make(bundle, 0755, &err);
    file_write_atomic(path, manifest, strlen(manifest), 0644, &err);
    dprintf(lines, "noise\n{\"event\":\"started\",\"bundle\":\"%s\"}\n",
            bundle);
}

static int
body_passes(void *ctx, int lines)
{
    write_bundle(((struct fixture *)ctx)->dir, "{\"status\":\"passed\"}",
                 lines);
    return 0;
}

static int
body_exits(void *ctx, int lines)
{
    (void)ctx, (void)lines;
    return 64;
}

static int
body_dies(void *ctx, int lines)
{
    (void)ctx, (void)lines;
    return raise(SIGKILL);
}

static bool
start(void *ctx)
{
    struct fixture *f = ctx;

    if (f->left == 0)
        return false;
    f->left--;
    CHECK(pool_start(&f->pool, &(struct job){.purpose = PURPOSE_ROW,
                                             .body = f->body,
                                             .ctx = f}) != NULL);
    f->most_busy =
        pool_busy(&f->pool) > f->most_busy ? pool_busy(&f->pool) : f->most_busy;
    return true;
}

/* The record is on disk before the pool's user hears of the trial. */
static void
finished(void *ctx, const struct lane *l, const struct manifest *manifest)
{
    CLEANUP(ledger_release) struct ledger disk = {0};
    struct fixture *f = ctx;
    struct error err = {0};

    CHECK_OK(ledger_join(&disk, f->pool.ledger.path, &err), &err);
    CHECK_INT(ledger_find(&disk, l->trial->id)->state, LEDGER_FINISHED);
    CHECK((manifest != NULL) == (f->body == body_passes));
    f->finished++;
}

static const struct pool_ops ops = {.start = start, .finished = finished};

static void
test_each_trial_is_recorded_from_its_bundle(void)
{
    struct fixture f;

    setup(&f, body_passes, 7);
    f.pool.lanes_wanted = 3;
    pool_run(&f.pool, &ops, &f);
    CHECK_INT(f.finished, 7);
    CHECK_INT(f.most_busy, 3);
    CHECK_INT(f.pool.ledger.count, 7);
    for (size_t i = 0; i < f.pool.ledger.count; i++) {
        CHECK_INT(f.pool.ledger.trials[i]->status, STATUS_PASSED);
        CHECK(path_exists(f.pool.ledger.trials[i]->bundle));
    }
    teardown(&f);
}

static int
body_needs_rest(void *ctx, int lines)
{
    static const char status[] = "{\"needs_rest\":true}";
    const struct fixture *f = ctx;
    CLEANUP_FREE char *bundle =
        xasprintf("%s/bundle-%d", f->dir, (int)getpid());
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_STATUS, bundle);

    dir_make(bundle, 0755, &(struct error){0});
    file_write_atomic(path, status, strlen(status), 0644, &(struct error){0});
    body_passes(ctx, lines);
    clock_sleep_ns(clock_monotonic(), NS_PER_S / 2);
    return 0;
}

/* The second lane opens when the first trial has named its bundle. */
static void
open_second_lane(void *ctx)
{
    struct pool *p = &((struct fixture *)ctx)->pool;

    if (p->lanes[0].bundle != NULL)
        p->allowed = 2;
}

static void
test_other_lanes_rest_for_a_trial_that_asks(void)
{
    struct fixture f;

    setup(&f, body_needs_rest, 2);
    pool_run(&f.pool,
             &(struct pool_ops){.start = start, .tick = open_second_lane}, &f);
    CHECK_INT(f.pool.ledger.count, 2);
    CHECK_INT(f.most_busy, 1);
    teardown(&f);
}

static void
check_problem(int (*body)(void *, int), enum run_status status,
              const char *text)
{
    struct fixture f;

    setup(&f, body, 1);
    pool_run(&f.pool, &ops, &f);
    CHECK_INT(f.pool.ledger.trials[0]->status, status);
    CHECK_STR(f.pool.ledger.trials[0]->reasons[0].text, text);
    teardown(&f);
}

static void
test_a_trial_without_a_bundle_says_why(void)
{
    check_problem(body_exits, STATUS_INFRA,
                  "exit status 64: the process wrote no message");
    check_problem(
        body_dies, STATUS_INTERNAL,
        "its driver was ended by signal 9: the process wrote no message");
}

static void
test_a_directory_has_one_pool(void)
{
    CLEANUP(pool_release) struct pool second;
    struct error err = {0};
    struct fixture f;

    setup(&f, NULL, 0);
    pool_init(&second, runner_host());
    CHECK_INT(pool_open(&second, f.dir, &err), -1);
    CHECK_INT(err.kind, ERROR_CONFIG);
    teardown(&f);
}

/* Returns a process that nobody has to wait for, as a killed pool leaves it. */
static struct ledger_trial
start_orphan(const char *id)
{
    uint64_t ticks = 0;
    pid_t pid;

    signal(SIGCHLD, SIG_IGN);
    signal(SIGTERM, SIG_DFL);
    pid = fork();
    if (pid == 0)
        _exit((int)sleep(600));
    CHECK(process_start_ticks(pid, &ticks));
    return (struct ledger_trial){
        .id = id, .stem = id, .pid = pid, .start_ticks = (int64_t)ticks};
}

static void
test_resume_ends_old_runs_and_keeps_their_findings(void)
{
    struct ledger_trial old = start_orphan("old"),
                        other = start_orphan("other");
    CLEANUP_FREE char *out = NULL;
    struct error err = {0};
    struct fixture f;
    uint64_t ticks;
    FILE *lines;

    setup(&f, NULL, 0);
    out = xasprintf("%s/old.out", f.dir);
    lines = fopen(out, "w");
    write_bundle(f.dir, "{\"status\":\"violation\"}", fileno(lines));
    fclose(lines);
    other.start_ticks++; /* another process has its number now */
    pool_record(&f.pool, &old);
    pool_record(&f.pool, &other);
    CHECK_OK(pool_resume(&f.pool, NULL, f.dir, &err), &err);
    CHECK(!process_start_ticks((int)old.pid, &ticks));
    CHECK(process_start_ticks((int)other.pid, &ticks));
    kill((pid_t)other.pid, SIGTERM);
    CHECK_INT(ledger_find(&f.pool.ledger, "old")->state, LEDGER_INTERRUPTED);
    CHECK(ledger_trial_violates(ledger_find(&f.pool.ledger, "old")));
    CHECK_INT(ledger_find(&f.pool.ledger, "other")->state, LEDGER_INTERRUPTED);
    CHECK(!ledger_trial_violates(ledger_find(&f.pool.ledger, "other")));
    teardown(&f);
}

int
main(void)
{
    RUN(test_each_trial_is_recorded_from_its_bundle);
    RUN(test_other_lanes_rest_for_a_trial_that_asks);
    RUN(test_a_trial_without_a_bundle_says_why);
    RUN(test_a_directory_has_one_pool);
    RUN(test_resume_ends_old_runs_and_keeps_their_findings);
    return tap_done();
}
