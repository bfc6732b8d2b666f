/* SPDX-License-Identifier: Apache-2.0 */
/* What belongs to a build, and how a change is named. */
#include "config.h"

#include <fcntl.h>
#include <libgen.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/output.h"
#include "base/yaml.h"
#include "deployment/hash-cache.h"
#include "harness/suites/ledger/ledger.h"
#include "tests/lib/tap.h"

static char dir[] = "/tmp/ordeal-test-build-XXXXXX";
static struct arena arena;

static void
put(const char *path, const char *text)
{
    CLEANUP_CLOSE int fd = -1;
    struct error err = {0};

    CHECK_OK(dir_make(dirname(arena_strdup(&arena, path)), 0700, &err), &err);
    fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    CHECK_INT(file_write_all(fd, text, strlen(text)), 0);
}

static struct build
build_of(const char *yaml)
{
    json_auto_t *params =
        yaml_load_text("", yaml, strlen(yaml), &(struct error){0});

    CHECK(params != NULL);
    return build_of_checkout(params, &arena);
}

static void
check_change(struct build a, struct build b, const char *expected)
{
    CLEANUP_FREE char *named = build_name_change(&a, &b);

    CHECK_STR(named ?: "", expected);
    CHECK_INT(build_differs(&a, &b), expected[0] != '\0');
}

static void
test_inputs_count_and_outputs_do_not(void)
{
    static const struct {
        const char *definition, *file;
        bool counts;
    } cases[] = {
        {"{files: {/a: a.json}, start: serve a.json}", "a.json", true},
        {"roles: {db: {binary: release/}}", "release/lib/a b.so", true},
        {"uses: [python3, vendor]", "vendor/x/y.txt", true},
        {"uses: [vendor]", "vendor/.git/index", false},
        {"uses: [.]", "build/runs/a/manifest.json", false},
        {"uses: [.]", "earlier/gates/ci/gate.json", false},
        {"uses: [.]", "gate.log", false},
        {"client: main.py routes.json", "routes.json", true},
        {"client: main.py --log-file a.json", "a.json", false},
        {"client: main.py 2> errors", "errors", false},
        {"client: main.py", "rules.py", true},
        {"client: main.py", "package/__init__.py", true},
        {"client: main.py", "other/tool.py", false},
        {"uses: [vendor]", "vendor/a.out", true},
        {"uses: [vendor]", "vendor/nohup.out", false},
        {"uses: [vendor]", "vendor/page.html", true},
        {"uses: [vendor]", "vendor/htmlcov/index.html", false},
        {"client: ./a.out", "a.out", true},
        {"uses: [.]", "build/store.so", true},
        {"client: main.py", "lib/deep/y.py", true},
        {"client: main.py login.json", "login.json", true},
        {"client: main.py --rules=a.json", "a.json", true},
        {"client: main.py --report=a.json", "a.json", false},
        {"client: env A='a.json' main.py", "a.json", true},
        {"client: main.py cfg", "cfg/a.json", true},
        {"client: main.py --output dump", "dump/a.yaml", false},
        {"workloads: {w: {command: t tests/}}", "tests/a.py", true},
        {"workloads: {w: {command: t tests/}}", "tests/state.db", false},
        {"client: main.py", "notes.md", false},
        {"workloads: {w: {command: t --config a.json}}", "a.json", true},
        {"workloads: {w: {command: t a.xml}}", "a.xml", false},
        {"{uses: [.], workloads: {w: {command: t a.xml}}}", "a.xml", false},
    };

    put("main.py", "");
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct build before;

        put(cases[i].file, "1");
        before = build_of(cases[i].definition);
        put(cases[i].file, "2");
        check_change(before, build_of(cases[i].definition),
                     cases[i].counts ? cases[i].file : "");
    }
}

static void
test_the_path_of_a_checkout_does_not_matter(void)
{
    const char *one = arena_printf(&arena, "binary: %s/one/dist", dir);
    const char *two = arena_printf(&arena, "binary: %s/two/dist", dir);

    put("one/dist/server", "1");
    put("two/dist/server", "1");
    check_change(build_of(one), build_of(two), "");
    put("two/dist/\xff\n", "");
    check_change(build_of(one), build_of(two), "dist/\\xff\\x0a");
    put("one/dist/added", "");
    check_change(build_of(one), build_of(two), "dist/added and 1 more file");
    check_change(build_of("start: a"), build_of("start: b"), "the definition");
}

/* The trial lasts ten seconds. */
static struct build
build_with_version(const char *text, int64_t started_s)
{
    struct build b = {0};

    put("bundle/nodes/n1/version.txt", text);
    build_load_reported(&b, "bundle", started_s * NS_PER_S,
                        (started_s + 10) * NS_PER_S, &arena);
    return b;
}

static void
test_the_current_time_is_no_version(void)
{
    check_change(build_with_version("ts=1800000005.25 1.0", 1800000000),
                 build_with_version("ts=1800000107123 1.0", 1800000100), "");
    check_change(build_with_version("1.0-1799999990", 1800000000),
                 build_with_version("1.0-1800000090", 1800000100),
                 "the output of 'version', or a package");
}

static void
test_a_ledger_has_the_hashes_once(void)
{
    CLEANUP(ledger_release) struct ledger written = {0}, scanned = {0};
    struct ledger_trial t = {.state = LEDGER_FINISHED, .build = build_of("{}")};
    CLEANUP_FREE char *text = NULL;
    struct error err = {0};
    size_t len;

    CHECK_OK(ledger_open(&written, ".", &err), &err);
    t.id = "first";
    CHECK_OK(ledger_append(&written, &t, NULL, &err), &err);
    t.id = "second";
    CHECK_OK(ledger_append(&written, &t, NULL, &err), &err);
    text = file_read(LEDGER_FILE, 1 << 20, &len, &err);
    CHECK(strstr(strchr(text, '\n'), "hashes") == NULL);
    ledger_scan(&scanned, text, len);
    CHECK_STR(ledger_find(&written, "second")->build.hashes, t.build.hashes);
    CHECK_STR(ledger_find(&scanned, "second")->build.hashes, t.build.hashes);
}

/* Returns the bytes that it had to hash. */
static int64_t
check_cached_digest(const char *path)
{
    CLEANUP(hash_cache_close) struct hash_cache cache;
    struct digest cached, fresh = digest_of_file(path);

    hash_cache_open(&cache, "test");
    cached = hash_cache_digest(&cache, path);
    CHECK_STR(cached.hex, fresh.hex);
    return cache.missed_bytes;
}

static void
test_only_a_changed_file_is_hashed_again(void)
{
    const struct timespec epoch[2] = {{0}};

    /* Both versions have the same inode, size and mtime. */
    for (int version = 0; version < 2; version++) {
        put("large", version == 0 ? "a" : "b");
        CHECK_INT(truncate("large", 1 << 20), 0);
        CHECK_INT(utimensat(AT_FDCWD, "large", epoch, 0), 0);
        CHECK_INT(check_cached_digest("large"), 1 << 20);
        /* As a trial on local nodes does. */
        CHECK_INT(link("large", "shared"), 0);
        CHECK_INT(unlink("shared"), 0);
        CHECK_INT(check_cached_digest("large"), 0);
    }
}

int
main(void)
{
    if (mkdtemp(dir) == NULL || chdir(dir) < 0)
        return 1;
    setenv("ORDEAL_CACHE_DIR", arena_printf(&arena, "%s/.cache", dir), 1);
    output_choose("build/runs");
    RUN(test_inputs_count_and_outputs_do_not);
    RUN(test_the_path_of_a_checkout_does_not_matter);
    RUN(test_the_current_time_is_no_version);
    RUN(test_a_ledger_has_the_hashes_once);
    RUN(test_only_a_changed_file_is_hashed_again);
    dir_remove(dir, &(struct error){0});
    arena_release(&arena);
    return tap_done();
}
