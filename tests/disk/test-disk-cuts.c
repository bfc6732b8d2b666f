/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A recording, a policy and a seed name one crash state in every release. So
 * cuts of random operations must leave what they left in release d3447020:
 * names, modes, links, mtimes, bytes, and the list of what was lost.
 */
#include "config.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "base/file.h"
#include "base/rng.h"
#include "devices/datafs/tree.h"
#include "tests/lib/tap.h"

#define TRIALS 200
#define STEPS 150
#define SPAN_BYTES 20000
#define LARGE_BYTES (1 << 20)

static const char *const paths[] = {
    "a",   "b",   "d",     "e",   "d/a",   "d/b",       "e/a",
    "e/b", "d/d", "d/d/a", "e/d", "e/d/a", "log/a.log", "log/b.log"};

static struct {
    char dir[PATH_MAX], *live, *undo;
    struct tree tree;
    struct rng rng;
    time_t now_s;
} f;

static int64_t
pick(int64_t count)
{
    return (int64_t)rng_below(&f.rng, (uint64_t)count);
}

/* ---- operations; many are impossible, and change nothing ---- */

struct place {
    struct tree_file *parent, *file; /* NULL: there is none */
    char name[8];
};

/* The references last until the tree is closed. */
static struct place
find(const char *path)
{
    struct place p = {.file = f.tree.root};

    while (*path != '\0') {
        size_t len = strcspn(path, "/");

        p.parent = p.file;
        snprintf(p.name, sizeof(p.name), "%.*s", (int)len, path);
        if (p.parent != NULL &&
            tree_lookup(&f.tree, p.parent, p.name, &p.file) < 0)
            p.file = NULL;
        path += len + (path[len] == '/');
    }
    return p;
}

static mode_t
type_of(const struct tree_file *file)
{
    struct stat st;

    CHECK(fstat(file->live, &st) == 0);
    return st.st_mode & S_IFMT;
}

static void
stamp(int rc, struct tree_file *file)
{
    if (rc == 0)
        CHECK_INT(
            tree_set_mtime(&f.tree, file, (struct timespec){++f.now_s, 0}), 0);
}

static struct range
pick_range(void)
{
    int64_t unit = pick(2) == 0 ? 1 : BLOCK_BYTES;
    int64_t span = pick(30) == 0 ? 15 * SPAN_BYTES : SPAN_BYTES;
    int64_t start = pick(span / unit) * unit;

    return (struct range){start, start + (1 + pick(9000 / unit)) * unit};
}

static void
change_contents(struct tree_file *file)
{
    static const int modes[] = {0, FALLOC_FL_KEEP_SIZE,
                                FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE};
    const struct range r = pick_range();
    size_t size = (size_t)(r.end - r.start);
    int64_t kind = pick(12);
    char data[9000];

    memset(data, (int)pick(16), sizeof(data));
    if (kind < 4)
        stamp(tree_write(&f.tree, file, data, size, r.start), file);
    else if (kind < 6)
        stamp(tree_write_direct(&f.tree, file, data, size, r.start), file);
    else if (kind == 6)
        stamp(tree_resize(&f.tree, file, pick(3) == 0 ? 0 : r.start), file);
    else if (kind == 7)
        stamp(tree_allocate(&f.tree, file, modes[pick(3)], r.start,
                            (int64_t)size),
              file);
    else if (kind == 8)
        tree_write_back(&f.tree, file, r);
    else if (kind == 9)
        tree_note_close(&f.tree, file);
    else if (kind == 10)
        stamp(tree_write(&f.tree, file, data, size / 8 + 1,
                         lseek(file->live, 0, SEEK_END)),
              file);
    else
        tree_flush(&f.tree, file, size % 3 == 0, pick(2) == 0 ? r : RANGE_ALL);
}

static void
make(struct place p)
{
    mode_t type = strchr("de", p.name[0]) != NULL ? S_IFDIR
                  : pick(10) == 0                 ? S_IFLNK
                                                  : S_IFREG;
    int rc = tree_make(&f.tree, p.parent, p.name, type | 0755, "to", &p.file);

    stamp(rc, p.parent);
    stamp(rc, p.file);
}

static void
change_name(struct place p)
{
    const struct place to = find(paths[pick(ARRAY_LEN(paths))]);
    int64_t kind = pick(6);
    int rc;

    if (kind < 2) {
        rc = tree_remove(&f.tree, p.parent, p.name, type_of(p.file) == S_IFDIR);
        stamp(rc, p.parent);
    } else if (to.parent != NULL && kind == 2) {
        stamp(tree_link(&f.tree, p.file, to.parent, to.name), to.parent);
    } else if (to.parent != NULL) {
        rc = tree_rename(&f.tree, p.parent, p.name, to.parent, to.name,
                         pick(8) == 0 ? RENAME_EXCHANGE : 0);
        stamp(rc, p.parent);
        stamp(rc, to.parent);
    }
}

static void
step(void)
{
    const struct place p = find(paths[pick(ARRAY_LEN(paths))]);
    int64_t kind = pick(100);

    if (p.parent == NULL)
        return;
    if (p.file == NULL)
        make(p);
    else if (kind < 25)
        change_name(p);
    else if (kind < 28 && type_of(p.file) != S_IFLNK)
        tree_chmod(&f.tree, p.file, pick(2) == 0 ? 0700 : 0750);
    else if (kind < 31)
        tree_flush(&f.tree, p.parent, false, RANGE_ALL);
    else if (kind < 33)
        tree_age(&f.tree, f.tree.now_ns + pick(20) * NS_PER_S);
    else if (type_of(p.file) == S_IFREG)
        change_contents(p.file);
}

/* ---- what is left ---- */

static void
describe(FILE *out, const char *path, size_t root_length)
{
    struct dirent **entries = NULL;
    struct error err = {0};
    size_t size = 0;
    struct stat st;
    CLEANUP_FREE char *data = NULL;
    int count = 0;

    CHECK(lstat(path, &st) == 0);
    if (S_ISREG(st.st_mode))
        data = file_read(path, LARGE_BYTES, &size, &err);
    if (S_ISDIR(st.st_mode))
        count = scandir(path, &entries, NULL, alphasort);
    fprintf(out, ".%s %o %ld %ld %zu %x\n", path + root_length, st.st_mode,
            S_ISDIR(st.st_mode) ? 0 : (long)st.st_nlink, (long)st.st_mtime,
            size, data == NULL ? 0 : crc32c(0, data, size));
    for (int i = 0; i < count; i++) {
        CLEANUP_FREE char *below = xasprintf("%s/%s", path, entries[i]->d_name);

        if (entries[i]->d_name[0] != '.')
            describe(out, below, root_length);
        free(entries[i]);
    }
    free(entries);
}

/* An earlier boot has left these. */
static void
populate(const char *dir, size_t size)
{
    static const struct timespec times[2] = {{1, 0}, {1, 0}};
    static const char *const names[] = {"a", "d/a", "d", "log", "."};
    CLEANUP_FREE char *data = xcalloc(1, size);
    struct error err = {0};
    CLEANUP_CLOSE int root = -1;

    memset(data, 'x', size - SPAN_BYTES / 2);
    CHECK_OK(dir_make(dir, 0755, &err), &err);
    root = open(dir, O_RDONLY | O_CLOEXEC);
    CHECK(mkdirat(root, "d", 0755) == 0 && mkdirat(root, "log", 0755) == 0);
    for (size_t i = 0; i < 2; i++) {
        CLEANUP_CLOSE int fd =
            openat(root, names[i], O_WRONLY | O_CREAT | O_CLOEXEC, 0644);

        CHECK(file_write_all(fd, data, size) == 0);
    }
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        CHECK(utimensat(root, names[i], times, 0) == 0);
}

static void
open_tree(size_t size)
{
    struct error err = {0};

    populate(f.live, size);
    CHECK_OK(dir_make(f.undo, 0700, &err), &err);
    CHECK_INT(tree_open(&f.tree, f.live, f.undo), 0);
    f.now_s = 1;
}

static void
close_tree(void)
{
    struct error err = {0};

    tree_close(&f.tree);
    CHECK(rmdir(f.undo) == 0);
    CHECK_OK(dir_remove(f.live, &err), &err);
}

/* The list is in the order of inode numbers, so the lines' digests are added.
 */
static uint32_t
digest_trial(enum disk_model model, uint64_t seed)
{
    static const enum cut_policy policies[] = {
        CUT_DROP, CUT_KEEP, CUT_SUBSET, CUT_TEAR, CUT_PREFIX, CUT_TORN_TAIL};
    const struct cut_spec spec = {.policy =
                                      policies[seed % ARRAY_LEN(policies)],
                                  .seed = seed,
                                  .percent = 50,
                                  .unit_bytes = 512};
    CLEANUP_FREE char *text = NULL;
    struct cut_result result;
    uint32_t digest = 0;
    size_t size;
    FILE *out = open_memstream(&text, &size);

    rng_init(&f.rng, seed);
    open_tree(SPAN_BYTES);
    tree_set_model(&f.tree, model);
    for (int64_t left = pick(STEPS); left > 0; left--)
        step();
    CHECK_INT(tree_cut(&f.tree, &spec, out, &result), 0);
    describe(out, f.live, strlen(f.live));
    close_tree();
    fclose(out);
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;)
        digest += crc32c(0, line, strlen(line));
    return digest;
}

/* ---- the tests ---- */

static void
test_cuts_leave_what_was_recorded(void)
{
    static const uint32_t recorded[] = {
        [DISK_EXT4] = 188980116, [DISK_POSIX] = 1661701742};

    for (int model = DISK_EXT4; model <= DISK_POSIX; model++) {
        uint32_t digest = 0;

        for (uint64_t seed = 1; seed <= TRIALS; seed++)
            digest += digest_trial((enum disk_model)model, seed);
        CHECK_INT(digest, recorded[model]);
    }
}

static int64_t
scratch_bytes(const struct tree_file *file)
{
    struct stat st;

    return fstat(file->stable.scratch, &st) < 0 ? 0 : st.st_blocks * 512;
}

static void
test_only_what_is_unflushed_is_kept_twice(void)
{
    static const char data[BLOCK_BYTES] = "new";
    struct tree_file *file;

    open_tree(LARGE_BYTES);
    file = find("a").file;
    CHECK_INT(tree_write(&f.tree, file, data, sizeof(data), LARGE_BYTES), 0);
    CHECK_INT(scratch_bytes(file), 0);
    CHECK_INT(tree_write(&f.tree, file, data, sizeof(data), 0), 0);
    CHECK_INT(file->stable.saved.count, 1);
    CHECK(scratch_bytes(file) < LARGE_BYTES / 4);
    CHECK_INT(tree_flush(&f.tree, file, false, RANGE_ALL), 0);
    CHECK_INT(scratch_bytes(file), 0);
    CHECK_INT(tree_write_direct(&f.tree, file, data, sizeof(data), 8192), 0);
    CHECK_INT(tree_flush(&f.tree, file, true, RANGE_ALL), 0);
    CHECK_INT(scratch_bytes(file), 0);
    close_tree();
}

static void
test_a_removed_file_has_no_links(void)
{
    struct tree_file *file;
    struct stat st;

    open_tree(SPAN_BYTES);
    file = find("a").file;
    CHECK_INT(tree_remove(&f.tree, f.tree.root, "a", false), 0);
    CHECK_INT(tree_stat(&f.tree, file, &st), 0);
    CHECK_INT(st.st_nlink, 0);
    close_tree();
}

/* A call that was under way at the cut may arrive after it. */
static void
test_nothing_changes_after_the_cut(void)
{
    const struct cut_spec drop = {.policy = CUT_DROP, .unit_bytes = 512};
    char *states[2];
    struct cut_result result;

    rng_init(&f.rng, 1);
    open_tree(SPAN_BYTES);
    CHECK_INT(tree_cut(&f.tree, &drop, NULL, &result), 0);
    for (int i = 0; i < 2; i++) {
        size_t size;
        FILE *out = open_memstream(&states[i], &size);

        describe(out, f.live, strlen(f.live));
        fclose(out);
        for (int k = 0; k < 10 * STEPS; k++)
            step();
    }
    CHECK_STR(states[1], states[0]);
    free(states[0]);
    free(states[1]);
    close_tree();
}

int
main(void)
{
    snprintf(f.dir, sizeof(f.dir), "%s/cuts-XXXXXX",
             getenv("TMPDIR") ?: "/tmp");
    if (mkdtemp(f.dir) == NULL)
        return 1;
    umask(0);
    f.live = xasprintf("%s/live", f.dir);
    f.undo = xasprintf("%s/undo", f.dir);
    RUN(test_cuts_leave_what_was_recorded);
    RUN(test_only_what_is_unflushed_is_kept_twice);
    RUN(test_a_removed_file_has_no_links);
    RUN(test_nothing_changes_after_the_cut);
    free(f.live);
    free(f.undo);
    rmdir(f.dir);
    return tap_done();
}
