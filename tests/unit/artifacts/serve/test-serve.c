/* SPDX-License-Identifier: Apache-2.0 */
/* The index of runs, which of them run, and whose requests are answered. */
#include "config.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "artifacts/bundle.h"
#include "artifacts/serve/files.h"
#include "artifacts/serve/index.h"
#include "artifacts/serve/serve.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "tests/lib/sample-bundle.h"
#include "tests/lib/tap.h"

struct fixture {
    char top[64];
    char *runs;
    struct runs_index *index;
    struct error err;
};

static void
setup(struct fixture *f)
{
    CLEANUP_FREE char *cache = NULL;

    memset(f, 0, sizeof(*f));
    snprintf(f->top, sizeof(f->top), "test-serve.XXXXXX");
    CHECK(mkdtemp(f->top) != NULL);
    cache = xasprintf("%s/cache", f->top);
    CHECK(setenv("ORDEAL_CACHE_DIR", cache, 1) == 0);
    f->runs = xasprintf("%s/runs", f->top);
    CHECK_OK(dir_make(f->runs, 0755, &f->err), &f->err);
    f->index = runs_index_open(f->runs, &f->err);
    CHECK(f->index != NULL);
}

static void
teardown(struct fixture *f)
{
    struct error ignored;

    runs_index_free(f->index);
    free(f->runs);
    dir_remove(f->top, &ignored);
}

/* "STATUS STATUS", by path, after a refresh. */
static const char *
statuses(struct fixture *f)
{
    static char text[256];
    sqlite3_stmt *row;

    CHECK_OK(runs_index_refresh(f->index, &f->err), &f->err);
    row = runs_index_prepare(f->index,
                             "SELECT group_concat(status, ' ') FROM"
                             " (SELECT status FROM run ORDER BY path)",
                             NULL, 0);
    CHECK(sqlite3_step(row) == SQLITE_ROW);
    snprintf(text, sizeof(text), "%s", runs_index_text(row, 0));
    sqlite3_finalize(row);
    return text;
}

static void
test_index_follows_the_bundles(void)
{
    struct fixture f;
    CLEANUP_FREE char *dir = NULL, *manifest = NULL;

    setup(&f);
    CHECK_STR(statuses(&f), "");
    dir = sample_bundle(f.runs, 10, true, &f.err);
    CHECK(dir != NULL);
    CHECK_STR(statuses(&f), "violation");
    manifest = xasprintf("%s/" BUNDLE_MANIFEST, dir);
    CHECK_OK(file_write_atomic(manifest, "{", 1, 0644, &f.err), &f.err);
    CHECK_STR(statuses(&f), "damaged");
    CHECK_OK(dir_remove(dir, &f.err), &f.err);
    CHECK_STR(statuses(&f), "");
    teardown(&f);
}

/* status.json of a driver that is this process, or none. */
static void
test_index_tells_running_from_abandoned(void)
{
    struct fixture f;
    struct bundle *b;
    uint64_t ticks = 0;

    setup(&f);
    b = bundle_new(f.runs, "crash", NS_PER_S, &f.err);
    CHECK(b != NULL);
    CHECK(process_start_ticks(getpid(), &ticks));
    for (int dead = 0; dead < 2; dead++) {
        json_t *status = json_pack("{s:s, s:s, s:i, s:I}", "state", "running",
                                   "phase", "load", "pid", (int)getpid(),
                                   "start_ticks", (json_int_t)ticks + dead);

        CHECK_OK(bundle_set_status(b, status, &f.err), &f.err);
        json_decref(status);
        CHECK_STR(statuses(&f), dead ? "abandoned" : "running");
    }
    bundle_free(b);
    teardown(&f);
}

static void
test_files_stay_below_the_directory(void)
{
    struct fixture f;
    static const char *const refused[] = {
        "runs/../secret", "..",   ".",        "",      "/etc/hostname",
        "link",           "runs", "runs//x",  "x",     "runs/",
        "up/secret",      "./a",  "runs/./x", "a/../a"};
    CLEANUP_FREE char *inside = NULL, *file = NULL, *link = NULL, *up = NULL;
    int dir, fd;

    setup(&f);
    file = xasprintf("%s/runs/a", f.top);
    link = xasprintf("%s/link", f.top);
    up = xasprintf("%s/up", f.top);
    inside = xasprintf("%s/secret", f.top);
    CHECK_OK(file_write_atomic(file, "x", 1, 0644, &f.err), &f.err);
    CHECK_OK(file_write_atomic(inside, "x", 1, 0644, &f.err), &f.err);
    CHECK(symlink("runs/a", link) == 0 && symlink(".", up) == 0);
    dir = open(f.top, O_RDONLY | O_DIRECTORY);
    for (size_t i = 0; i < ARRAY_LEN(refused); i++)
        CHECK_INT(files_open(dir, refused[i]), -1);
    fd = files_open(dir, "runs/a");
    CHECK(fd >= 0);
    close(fd);
    close(dir);
    teardown(&f);
}

static void
test_other_hosts_are_not_us(void)
{
    static const char *const us[] = {
        "127.0.0.1", "127.0.0.1:7420", "localhost", "LocalHost:1",
        "[::1]:80",  "[fe80::1]",      "192.0.2.7", "ci.example:7420"};
    static const char *const others[] = {"",
                                         "example.org",
                                         "localhost.example.org",
                                         "[::1",
                                         "127.0.0.1.nip.io",
                                         "[::1]x",
                                         "x.ci.example",
                                         "[example.org]"};

    for (size_t i = 0; i < ARRAY_LEN(us); i++)
        CHECK(serve_is_called(us[i], "ci.example"));
    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        CHECK(!serve_is_called(others[i], "ci.example"));
    CHECK(!serve_is_called("ci.example", NULL));
    CHECK(!serve_is_called(NULL, NULL));
}

int
main(void)
{
    RUN(test_index_follows_the_bundles);
    RUN(test_index_tells_running_from_abandoned);
    RUN(test_files_stay_below_the_directory);
    RUN(test_other_hosts_are_not_us);
    return tap_done();
}
