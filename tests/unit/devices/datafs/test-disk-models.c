/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What each disk model keeps of short scripts, under every policy and many
 * seeds; and that random operations keep POSIX's promises.
 */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/rng.h"
#include "devices/datafs/tree.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

#define SEEDS 60
#define RANDOM_TRIALS 150
#define RANDOM_STEPS 80
#define FILE_BYTES_MAX 4096

static struct {
    char dir[64], live[80], undo[80];
    struct tree tree;
    struct cut_result result;
    char *list;
} f;

static void
open_tree(enum disk_model model)
{
    struct error err = {0};

    for (int i = 0; i < 2; i++) {
        const char *dir = i == 0 ? f.live : f.undo;

        CHECK_OK(dir_remove(dir, &err), &err);
        CHECK_OK(dir_make(dir, 0755, &err), &err);
    }
    CHECK_INT(tree_open(&f.tree, f.live, f.undo), 0);
    tree_set_model(&f.tree, model);
}

static void
cut(enum cut_policy policy, uint64_t seed)
{
    const struct cut_spec spec = {
        .policy = policy, .seed = seed, .percent = 50, .unit_bytes = 512};
    size_t size;
    FILE *list;

    free(f.list);
    list = open_memstream(&f.list, &size);
    CHECK_INT(tree_cut(&f.tree, &spec, list, &f.result), 0);
    fclose(list);
    tree_close(&f.tree);
}

/* Returns the file, or with 'ret_name' its directory; NULL: there is none. The
 * references last until the tree is closed. */
static struct tree_file *
walk(const char *path, const char **ret_name)
{
    struct tree_file *at = f.tree.root;

    while (at != NULL && (ret_name == NULL || strchr(path, '/') != NULL) &&
           path[0] != '\0') {
        char name[16];
        size_t len = strcspn(path, "/");

        snprintf(name, sizeof(name), "%.*s", (int)len, path);
        if (tree_lookup(&f.tree, at, name, &at) < 0)
            at = NULL;
        path += len + (path[len] == '/');
    }
    if (ret_name != NULL)
        *ret_name = path;
    return at;
}

static int
append(struct tree_file *file, const char *text)
{
    char data[FILE_BYTES_MAX];
    size_t size = text[0] == '*' ? strtoul(text + 1, NULL, 10) : strlen(text);
    struct stat st;

    for (size_t i = 0; i < size; i++)
        data[i] = text[0] == '*' ? 'x' : text[i];
    CHECK(fstat(file->live, &st) == 0);
    return tree_write(&f.tree, file, data, size, st.st_size);
}

/* "mv a b", "append a TEXT" or "append a *LENGTH". Returns 0 or less. */
static int
step(const char *command)
{
    char verb[16], a[32], b[32] = "";
    struct tree_file *file, *parent, *to;
    const char *name, *to_name;

    CHECK(sscanf(command, "%15s %31s %31s", verb, a, b) >= 2);
    file = walk(a, NULL);
    parent = walk(a, &name);
    to = walk(b, &to_name);
    if (parent != NULL && strcmp(verb, "create") == 0)
        return tree_make(&f.tree, parent, name, S_IFREG | 0644, NULL, &file);
    if (parent != NULL && strcmp(verb, "mkdir") == 0)
        return tree_make(&f.tree, parent, name, S_IFDIR | 0755, NULL, &file);
    if (file == NULL || to == NULL)
        return -1;
    if (strcmp(verb, "mv") == 0)
        return tree_rename(&f.tree, parent, name, to, to_name, 0);
    if (strcmp(verb, "ln") == 0)
        return tree_link(&f.tree, file, to, to_name);
    if (strcmp(verb, "rm") == 0 || strcmp(verb, "rmdir") == 0)
        return tree_remove(&f.tree, parent, name, verb[2] == 'd');
    if (strcmp(verb, "chmod") == 0)
        return tree_chmod(&f.tree, file, 0700);
    if (strcmp(verb, "truncate") == 0)
        return tree_resize(&f.tree, file, 0);
    if (strcmp(verb, "append") == 0)
        return append(file, b);
    if (strcmp(verb, "submit") == 0)
        return tree_write_back(&f.tree, file, RANGE_ALL);
    if (strcmp(verb, "pad") == 0)
        return tree_write(&f.tree, file, "", 1, 4096);
    return tree_sync(&f.tree, file);
}

/* The script starts with the durable directories d and e. */
static void
play(enum disk_model model, const char *script)
{
    CLEANUP_FREE char *copy = xstrdup(script);
    char *rest = copy, *command;

    open_tree(model);
    CHECK(step("mkdir d") == 0 && step("mkdir e") == 0);
    CHECK_INT(tree_sync(&f.tree, f.tree.root), 0);
    while ((command = strsep(&rest, ";")) != NULL)
        CHECK_INT(step(command), 0);
}

/* Returns the contents below 'root', or "-" if there is no such file. */
static const char *
contents(const char *root, const char *path)
{
    static char text[FILE_BYTES_MAX];
    CLEANUP_FREE char *full = xasprintf("%s/%s", root, path);
    struct error ignored = {0};
    size_t size = 0;
    CLEANUP_FREE char *data =
        file_read(full, sizeof(text) - 1, &size, &ignored);

    for (size_t i = 0; data != NULL && i < size; i++)
        data[i] = data[i] == '\0' ? '0' : data[i];
    snprintf(text, sizeof(text), "%s", data == NULL ? "-" : data);
    return text;
}

/* ---- scripts ---- */

#define OLD "create d/f;append d/f old;fsync d/f;fsync d;"

/* 'drop' is what that policy leaves; 'some' is all that 'tear' can leave. */
static const struct {
    enum disk_model model;
    const char *script, *path, *drop, *some;
} rows[] = {
    {DISK_EXT4, "create d/f;append d/f a;fsync d/f", "d/f", "a", "|a|"},
    {DISK_POSIX, "create d/f;append d/f a;fsync d/f", "d/f", "-", "|-|a|"},
    {DISK_POSIX, "create d/f;append d/f a;fsync d/f;fsync d", "d/f", "a",
     "|a|"},
    {DISK_POSIX, "create d/f;append d/f a;fsync d", "d/f", "", "||0|a|"},
    {DISK_POSIX, "create d/f;append d/f a;fsync d/f;fsync e", "d/f", "-",
     "|-|a|"},
    {DISK_POSIX, "mkdir d/s;create d/s/f;append d/s/f a;fsync d/s/f;fsync d/s",
     "d/s/f", "-", "|-|a|"},
    {DISK_POSIX,
     "mkdir d/s;create d/s/f;append d/s/f a;fsync d/s/f;fsync d/s;fsync d",
     "d/s/f", "a", "|a|"},
    {DISK_POSIX, OLD "create d/t;append d/t new;fsync d/t;mv d/t d/f", "d/f",
     "old", "|old|new|"},
    {DISK_POSIX, OLD "create d/t;append d/t new;mv d/t d/f;fsync d", "d/f", "",
     "||000|new|"},
    {DISK_EXT4, OLD "create d/t;append d/t new;mv d/t d/f;fsync d", "d/f",
     "new", "|new|"},
    {DISK_POSIX, OLD "ln d/f e/g;rm d/f;fsync d;fsync e", "e/g", "old",
     "|old|"},
    /* ext4 never leaves a replaced file empty, however many replace it. */
    {DISK_EXT4,
     OLD "create d/t;append d/t two;mv d/t d/f;"
         "create d/t;append d/t three;mv d/t d/f",
     "d/f", "old", "|old|two|three|"},
    {DISK_EXT4, OLD "create d/t;append d/t two;mv d/t d/f;chmod d/f", "d/f",
     "old", "|old|two|"},
    {DISK_EXT4,
     OLD "create d/t;append d/t two;mv d/t d/f;truncate d/f;append d/f three",
     "d/f", "old", "|old|two||three|"},
};

static void
test_scripts_leave_what_their_model_allows(void)
{
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        CLEANUP_FREE char *unseen = xstrdup(rows[i].some);

        printf("# %s: %s\n", DISK_MODEL_NAMES[rows[i].model], rows[i].script);
        play(rows[i].model, rows[i].script);
        cut(CUT_DROP, 1);
        CHECK_STR(contents(f.live, rows[i].path), rows[i].drop);
        for (uint64_t seed = 1; seed <= SEEDS; seed++) {
            CLEANUP_FREE char *left = NULL;
            const char *at;

            play(rows[i].model, rows[i].script);
            cut(CUT_TEAR, seed);
            left = xasprintf("|%s|", contents(f.live, rows[i].path));
            at = strstr(rows[i].some, left);
            CHECK_STR(at == NULL ? left : "allowed", "allowed");
            memset(unseen + (at - rows[i].some), '|', strlen(left));
        }
        CHECK_STR(unseen + strspn(unseen, "|"), "");
    }
}

static void
test_a_torn_tail_always_tears(void)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        play(DISK_EXT4, "create d/f;append d/f *500;fsync d/f;append d/f *30;"
                        "mv d/f d/g");
        cut(CUT_TORN_TAIL, seed);
        CHECK_INT(strlen(contents(f.live, "d/g")), 512);
        CHECK_STR(f.list, "kept rename d/f d/g\n"
                          "torn write d/g offset=500 length=30 "
                          "lost_sectors=1/2\n");
    }
}

static void
test_a_write_before_lost_padding_is_kept(void)
{
    play(DISK_EXT4, "create d/f;append d/f head;pad d/f");
    cut(CUT_TORN_TAIL, 1);
    CHECK_STR(contents(f.live, "d/f"), "head");
    CHECK_STR(f.list, "kept create d/f\n"
                      "kept write d/f offset=0 length=4 lost_sectors=0/1\n"
                      "lost write d/f offset=4096 length=1 lost_sectors=1/1\n");
}

static void
test_direct_writes_tear_unless_a_commit_follows(void)
{
    play(DISK_EXT4, "create d/f;append d/f *1024;submit d/f");
    cut(CUT_TORN_TAIL, 1);
    CHECK_INT(strlen(contents(f.live, "d/f")), 512);
    play(DISK_EXT4, "create d/f;append d/f *1024;submit d/f;mv d/f d/g");
    cut(CUT_TORN_TAIL, 1);
    CHECK_INT(strlen(contents(f.live, "d/g")), 1024);
}

static void
test_pages_age_while_names_are_pending(void)
{
    play(DISK_EXT4, "create d/f;append d/f a");
    CHECK_INT(tree_age(&f.tree, 29 * NS_PER_S), 0);
    cut(CUT_DROP, 1);
    CHECK_STR(contents(f.live, "d/f"), "");
    play(DISK_EXT4, "create d/f;append d/f a");
    CHECK_INT(tree_age(&f.tree, 29 * NS_PER_S), 0);
    CHECK_INT(step("create d/journal"), 0);
    CHECK_INT(tree_age(&f.tree, 31 * NS_PER_S), 0);
    cut(CUT_DROP, 1);
    CHECK_STR(contents(f.live, "d/f"), "a");
}

static void
test_own_files_survive_and_do_not_count(void)
{
    for (int model = DISK_EXT4; model <= DISK_POSIX; model++) {
        play((enum disk_model)model,
             "create d/f;mkdir log;create log/a.log;append log/a.log line");
        cut(CUT_DROP, 1);
        CHECK_STR(contents(f.live, "log/a.log"), "line");
        CHECK_STR(f.list, "lost create d/f\n");
        CHECK_INT(f.result.records, 1);
        CHECK_INT(f.result.lost_sectors, 0);
    }
}

/* ---- random operations ---- */

static const char *const paths[] = {"d/a",   "d/b",   "e/a",   "e/b",
                                    "d/a/a", "d/b/a", "e/a/b", "d/a/a/b"};

static void
random_step(struct rng *rng)
{
    static const char *const verbs[] = {
        "create",   "create", "mkdir",  "mkdir", "mv",
        "mv",       "ln",     "rm",     "rmdir", "chmod",
        "truncate", "append", "append", "fsync", "fsync"};
    const char *verb = verbs[rng_below(rng, ARRAY_LEN(verbs))];
    const char *path = paths[rng_below(rng, ARRAY_LEN(paths))];
    const char *other = paths[rng_below(rng, ARRAY_LEN(paths))];
    CLEANUP_FREE char *command = xasprintf(
        "%s %.*s %s", verb, verb[0] == 'f' && rng_chance(rng, 0.3) ? 1 : 16,
        path, verb[0] == 'a' ? other + strlen(other) - 1 : other);

    step(command); /* many are impossible, and change nothing */
    CHECK_INT(f.tree.broken, 0);
}

/* Flushes the file and each directory above it, in a random order. */
static void
make_durable(struct rng *rng, const char *path)
{
    size_t depth = strlen(path) / 2 + 1, first = rng_below(rng, depth);

    for (size_t i = 0; i < depth; i++) {
        CLEANUP_FREE char *command =
            xasprintf("fsync %.*s", (int)(2 * ((first + i) % depth) + 1), path);

        step(command);
    }
}

/* Changes commit in any order, and each order must be possible to replay. */
static void
test_posix_keeps_what_was_made_durable(void)
{
    static const enum cut_policy policies[] = {CUT_DROP, CUT_SUBSET, CUT_KEEP};

    for (uint64_t seed = 1; seed <= RANDOM_TRIALS; seed++) {
        enum cut_policy policy = policies[seed % ARRAY_LEN(policies)];
        size_t durable = seed % ARRAY_LEN(paths);
        char *live[ARRAY_LEN(paths)];
        struct rng rng;

        rng_init(&rng, test_case_seed(seed));
        play(DISK_POSIX, "fsync d");
        for (int i = 0; i < RANDOM_STEPS; i++)
            random_step(&rng);
        make_durable(&rng, paths[durable]);
        for (size_t i = 0; i < ARRAY_LEN(paths); i++)
            live[i] = xstrdup(contents(f.live, paths[i]));
        cut(policy, seed);
        for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
            if (i == durable || policy == CUT_KEEP)
                CHECK_STR(contents(f.live, paths[i]), live[i]);
            free(live[i]);
        }
    }
}

int
main(void)
{
    const char *tmp = getenv("TMPDIR");
    struct error err = {0};

    snprintf(f.dir, sizeof(f.dir), "%s/models-XXXXXX",
             tmp == NULL ? "/tmp" : tmp);
    if (mkdtemp(f.dir) == NULL)
        return 1;
    snprintf(f.live, sizeof(f.live), "%s/live", f.dir);
    snprintf(f.undo, sizeof(f.undo), "%s/undo", f.dir);
    RUN(test_scripts_leave_what_their_model_allows);
    RUN(test_a_torn_tail_always_tears);
    RUN(test_a_write_before_lost_padding_is_kept);
    RUN(test_direct_writes_tear_unless_a_commit_follows);
    RUN(test_pages_age_while_names_are_pending);
    RUN(test_own_files_survive_and_do_not_count);
    RUN(test_posix_keeps_what_was_made_durable);
    free(f.list);
    dir_remove(f.dir, &err);
    return tap_done();
}
