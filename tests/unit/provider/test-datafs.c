/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a power cut leaves of a local node's data: random operations, flushes
 * and cuts beside a small model of the rules (harness/devices/datafs/tree.h),
 * in which a file is an array and all names are one value.
 */
#include "config.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "base/rng.h"
#include "harness/devices/datafs/tree.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

#define DIRS 3 /* names of directories, of which one is free */
#define NAMES 3
#define BYTES 9000 /* a file's most: three pages */
#define TRIALS 120
#define STEPS 60
#define FILES (STEPS + 1)
#define STATES (STEPS + 2)

static const char *const dirs[DIRS] = {"x", "y", "z"};
static const char *const names[NAMES] = {"a", "b", "c"};

/* Where what stands; -1: nothing. */
struct names {
    int dir[DIRS];
    int file[DIRS][NAMES]; /* by the number of the directory, not its name */
};

struct model_file {
    char live[BYTES], stable[BYTES];
    int live_size, stable_size;
    int resizes[STEPS], resize_count; /* since the last flush of anything */
    bool dirty, ordered;
};

static struct {
    char dir[64], *live, *stable;
    struct tree tree;
    struct rng rng;
    struct names now, kept;
    struct names states[STATES]; /* since the last flush of anything */
    int state_count;
    struct model_file *files;
    int file_count;
} f;

/* ---- the rules ---- */

static void
model_resize(char *bytes, int *size, int to)
{
    if (to > *size)
        memset(bytes + *size, 0, (size_t)(to - *size));
    *size = to;
}

static void
model_flush_file(struct model_file *m)
{
    memcpy(m->stable, m->live, BYTES);
    m->stable_size = m->live_size;
    m->dirty = m->ordered = false;
}

static void
model_flush(struct model_file *which)
{
    f.kept = f.now;
    f.state_count = 0;
    for (int i = 0; i < f.file_count; i++) {
        struct model_file *m = &f.files[i];

        for (int k = 0; k < m->resize_count; k++)
            model_resize(m->stable, &m->stable_size, m->resizes[k]);
        m->resize_count = 0;
        if (m->ordered && m->dirty)
            model_flush_file(m);
        m->ordered = false;
    }
    if (which != NULL)
        model_flush_file(which);
}

/* ---- an operation on both ---- */

static struct tree_file *
find(struct tree_file *parent, const char *name)
{
    struct tree_file *found = NULL;

    CHECK_INT(tree_lookup(&f.tree, parent, name, &found), 0);
    return found;
}

static void
forget(struct tree_file *file)
{
    tree_forget(&f.tree, file, 1);
}

static int
pick(int count)
{
    return (int)rng_below(&f.rng, (uint64_t)count);
}

static void
do_make(int *at, struct tree_file *dir, const char *name)
{
    struct tree_file *file = NULL;

    CHECK_INT(tree_make(&f.tree, dir, name, S_IFREG | 0644, NULL, &file), 0);
    forget(file);
    *at = f.file_count++;
}

static void
do_write(struct model_file *m, struct tree_file *file)
{
    char data[5000];
    int offset = pick(BYTES - (int)sizeof(data));
    int size = 1 + pick(pick(2) == 0 ? 40 : (int)sizeof(data));

    memset(data, 'A' + pick(26), sizeof(data));
    CHECK_INT(tree_write(&f.tree, file, data, (size_t)size, offset), 0);
    if (offset + size > m->live_size)
        model_resize(m->live, &m->live_size, offset + size);
    memcpy(m->live + offset, data, (size_t)size);
    m->dirty = true;
}

static void
do_resize(struct model_file *m, struct tree_file *file)
{
    int size = pick(3) == 0 ? 0 : pick(BYTES);

    CHECK_INT(tree_resize(&f.tree, file, size), 0);
    m->ordered = m->ordered || (size == 0 && m->live_size > 0);
    model_resize(m->live, &m->live_size, size);
    m->resizes[m->resize_count++] = size;
}

static void
do_rename(int dir, int name, struct tree_file *from)
{
    int to_name = pick(NAMES), to_slot = pick(DIRS), to_dir, *at;
    struct tree_file *to;

    to_dir = f.now.dir[to_slot];
    if (to_dir < 0)
        return;
    at = &f.now.file[to_dir][to_name];
    to = find(f.tree.root, dirs[to_slot]);
    CHECK_INT(tree_rename(&f.tree, from, names[name], to, names[to_name], 0),
              0);
    forget(to);
    if (*at == f.now.file[dir][name]) /* two names of one file: both stay */
        return;
    if (*at >= 0 && f.files[f.now.file[dir][name]].dirty)
        f.files[f.now.file[dir][name]].ordered = true;
    *at = f.now.file[dir][name];
    f.now.file[dir][name] = -1;
}

static void
do_link(int id, struct tree_file *file)
{
    int slot = pick(DIRS), name = pick(NAMES), dir = f.now.dir[slot];
    struct tree_file *to;

    if (dir < 0 || f.now.file[dir][name] >= 0)
        return;
    to = find(f.tree.root, dirs[slot]);
    CHECK_INT(tree_link(&f.tree, file, to, names[name]), 0);
    forget(to);
    f.now.file[dir][name] = id;
}

static void
do_move_directory(int slot)
{
    int to = (slot + 1 + pick(DIRS - 1)) % DIRS;

    if (f.now.dir[to] >= 0)
        return;
    CHECK_INT(
        tree_rename(&f.tree, f.tree.root, dirs[slot], f.tree.root, dirs[to], 0),
        0);
    f.now.dir[to] = f.now.dir[slot];
    f.now.dir[slot] = -1;
}

static void
do_to_file(int dir, int name, struct tree_file *parent)
{
    struct tree_file *file = find(parent, names[name]);
    int id = f.now.file[dir][name];
    struct model_file *m = &f.files[id];

    switch (pick(9)) {
    case 0:
        do_resize(m, file);
        break;
    case 1:
        do_rename(dir, name, parent);
        break;
    case 2:
        do_link(id, file);
        break;
    case 3:
        CHECK_INT(tree_remove(&f.tree, parent, names[name], false), 0);
        f.now.file[dir][name] = -1;
        break;
    case 4:
        CHECK_INT(tree_sync(&f.tree, file), 0);
        model_flush(m);
        break;
    default:
        do_write(m, file);
    }
    forget(file);
}

static void
step(void)
{
    int slot = pick(DIRS), name = pick(NAMES), dir = f.now.dir[slot];
    struct tree_file *parent;

    if (dir < 0)
        return;
    f.states[f.state_count++] = f.now;
    parent = find(f.tree.root, dirs[slot]);
    if (f.now.file[dir][name] < 0)
        do_make(&f.now.file[dir][name], parent, names[name]);
    else if (pick(12) == 0)
        do_move_directory(slot);
    else
        do_to_file(dir, name, parent);
    forget(parent);
}

/* ---- what is left ---- */

static int
entry_count(const char *path)
{
    DIR *dir = opendir(path);
    int count = 0;

    while (dir != NULL && readdir(dir) != NULL)
        count++;
    if (dir != NULL)
        closedir(dir);
    return count - 2;
}

static char *
read_left(int slot, int name, size_t *ret_size)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/%s/%s", f.stable, dirs[slot], names[name]);
    struct error ignored = {0};

    *ret_size = 0;
    return file_read(path, BYTES, ret_size, &ignored);
}

static bool
has_names(const struct names *n)
{
    for (int slot = 0; slot < DIRS; slot++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", f.stable, dirs[slot]);
        int dir = n->dir[slot], count = 0;

        if (path_exists(path) != (dir >= 0))
            return false;
        for (int name = 0; dir >= 0 && name < NAMES; name++) {
            size_t size;
            CLEANUP_FREE char *data = read_left(slot, name, &size);

            if ((data != NULL) != (n->file[dir][name] >= 0))
                return false;
            count += data != NULL;
        }
        if (dir >= 0 && entry_count(path) != count)
            return false;
    }
    return true;
}

static void
check_contents(bool exact)
{
    for (int slot = 0; slot < DIRS; slot++)
        for (int name = 0; f.kept.dir[slot] >= 0 && name < NAMES; name++) {
            int id = f.kept.file[f.kept.dir[slot]][name];
            const struct model_file *m = &f.files[id];
            size_t size;
            CLEANUP_FREE char *data = read_left(slot, name, &size);

            if (id < 0)
                continue;
            CHECK(!exact || (int)size == m->stable_size);
            for (size_t i = 0; i < size; i++)
                CHECK(data[i] == m->stable[i] ||
                      (!exact && (data[i] == m->live[i] || data[i] == '\0')));
        }
}

static bool
names_stayed(void)
{
    for (int i = 0; i < f.state_count; i++)
        if (memcmp(&f.states[i], &f.kept, sizeof(f.kept)) != 0)
            return false;
    return true;
}

/* Some first changes may be there: the names are those of one moment. */
static void
check_survivors(enum cut_policy policy)
{
    f.states[f.state_count++] = f.now;
    if (policy == CUT_DROP) {
        CHECK(has_names(&f.kept));
        check_contents(true);
        return;
    }
    if (names_stayed()) {
        CHECK(has_names(&f.kept));
        check_contents(false);
        return;
    }
    while (f.state_count > 0 && !has_names(&f.states[f.state_count - 1]))
        f.state_count--;
    CHECK(f.state_count > 0);
}

/* ---- the test ---- */

static void
open_tree(void)
{
    f.live = xasprintf("%s/live", f.dir);
    f.stable = xasprintf("%s/stable", f.dir);
    for (int i = 0; i < 2; i++) {
        struct error err = {0};
        CLEANUP_FREE char *x = xasprintf("%s/x", i == 0 ? f.live : f.stable);
        CLEANUP_FREE char *y = xasprintf("%s/y", i == 0 ? f.live : f.stable);

        CHECK_OK(dir_make(x, 0755, &err), &err);
        CHECK_OK(dir_make(y, 0755, &err), &err);
    }
    CHECK_INT(tree_open(&f.tree, f.live, f.stable), 0);
    f.now = (struct names){.dir = {0, 1, -1}};
    memset(f.now.file, -1, sizeof(f.now.file));
    f.kept = f.now;
    f.state_count = f.file_count = 0;
    f.files = xcalloc(FILES, sizeof(*f.files));
}

static void
close_tree(void)
{
    struct error err = {0};

    tree_close(&f.tree);
    CHECK_OK(dir_remove(f.live, &err), &err);
    CHECK_OK(dir_remove(f.stable, &err), &err);
    free(f.live);
    free(f.stable);
    free(f.files);
}

static void
try_cut(enum cut_policy policy, uint64_t seed)
{
    const struct cut_spec spec = {
        .policy = policy, .seed = seed, .percent = 50, .unit_bytes = 512};
    struct cut_result result;

    rng_init(&f.rng, test_case_seed(seed));
    open_tree();
    for (int i = 0, steps = 1 + pick(STEPS - 1); i < steps; i++)
        step();
    CHECK_INT(tree_cut(&f.tree, &spec, NULL, &result), 0);
    if (policy == CUT_KEEP)
        model_flush(NULL);
    if (policy == CUT_KEEP)
        for (int i = 0; i < f.file_count; i++)
            model_flush_file(&f.files[i]);
    check_survivors(policy == CUT_KEEP ? CUT_DROP : policy);
    close_tree();
}

static void
test_cuts_leave_what_the_rules_say(void)
{
    static const enum cut_policy policies[] = {CUT_DROP, CUT_KEEP, CUT_SUBSET};

    for (uint64_t seed = 1; seed <= TRIALS; seed++)
        for (size_t i = 0; i < ARRAY_LEN(policies); i++)
            try_cut(policies[i], seed);
}

int
main(void)
{
    const char *tmp = getenv("TMPDIR");

    snprintf(f.dir, sizeof(f.dir), "%s/datafs-XXXXXX",
             tmp == NULL ? "/tmp" : tmp);
    if (mkdtemp(f.dir) == NULL)
        return 1;
    RUN(test_cuts_leave_what_the_rules_say);
    rmdir(f.dir);
    return tap_done();
}
