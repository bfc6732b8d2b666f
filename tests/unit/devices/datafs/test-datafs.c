/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a power cut leaves of random operations, under each kind of policy: the
 * names of one moment, and no byte that is older than its file's last flush.
 * tests/disk/test-ext4.c checks what exactly is lost.
 */
#include "config.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "base/rng.h"
#include "devices/datafs/tree.h"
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
    char live[BYTES];
    int live_size, least_size;
    /* A bit for each value that a byte has had since the last flush. */
    uint32_t values[BYTES];
};

static struct {
    char dir[64], *live, *undo;
    struct tree tree;
    struct rng rng;
    struct names now;
    struct names states[STATES]; /* since the last commit */
    int state_count;
    struct model_file *files;
    int file_count;
} f;

/* ---- the rules ---- */

static uint32_t
value_bit(char value)
{
    return 1u << value % 32;
}

static void
model_set(struct model_file *m, int start, int end, char value)
{
    for (int i = start; i < end; i++) {
        m->live[i] = value;
        m->values[i] |= value_bit(value);
    }
}

static void
model_resize(struct model_file *m, int size)
{
    model_set(m, m->live_size, size, 0);
    m->live_size = size;
    m->least_size = size < m->least_size ? size : m->least_size;
}

static void
model_flush(struct model_file *m)
{
    for (int i = 0; i < BYTES; i++)
        m->values[i] = i < m->live_size ? value_bit(m->live[i]) : 0;
    m->least_size = m->live_size;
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
        model_resize(m, offset + size);
    model_set(m, offset, offset + size, data[0]);
    if (pick(3) == 0)
        CHECK_INT(tree_write_back(&f.tree, file,
                                  (struct range){offset, offset + size}),
                  0);
}

static void
do_resize(struct model_file *m, struct tree_file *file)
{
    int size = pick(3) == 0 ? 0 : pick(BYTES);

    CHECK_INT(tree_resize(&f.tree, file, size), 0);
    model_resize(m, size);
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

    switch (pick(12)) {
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
        CHECK_INT(tree_flush(&f.tree, file, pick(2), RANGE_ALL), 0);
        model_flush(m);
        break;
    case 5:
        CHECK_INT(tree_note_close(&f.tree, file), 0);
        break;
    case 6:
        CHECK_INT(tree_sync(&f.tree, NULL), 0);
        f.state_count = 0;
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
        xasprintf("%s/%s/%s", f.live, dirs[slot], names[name]);
    struct error ignored = {0};

    *ret_size = 0;
    return file_read(path, BYTES, ret_size, &ignored);
}

static bool
has_names(const struct names *n)
{
    for (int slot = 0; slot < DIRS; slot++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", f.live, dirs[slot]);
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

static bool
has_contents(const struct names *n)
{
    bool allowed = true;

    for (int slot = 0; slot < DIRS; slot++)
        for (int name = 0; n->dir[slot] >= 0 && name < NAMES; name++) {
            int id = n->file[n->dir[slot]][name];
            size_t size;
            CLEANUP_FREE char *data = read_left(slot, name, &size);

            if (id < 0)
                continue;
            allowed &= (int)size >= f.files[id].least_size;
            for (size_t i = 0; i < size; i++)
                allowed &= (f.files[id].values[i] & value_bit(data[i])) != 0;
        }
    return allowed;
}

static void
check_survivors(void)
{
    bool found = false;

    f.states[f.state_count++] = f.now;
    for (int i = 0; i < f.state_count && !found; i++)
        found = has_names(&f.states[i]) && has_contents(&f.states[i]);
    CHECK(found);
}

/* ---- the test ---- */

static void
open_tree(void)
{
    CLEANUP_FREE char *x = xasprintf("%s/live/x", f.dir);
    CLEANUP_FREE char *y = xasprintf("%s/live/y", f.dir);
    struct error err = {0};

    f.live = xasprintf("%s/live", f.dir);
    f.undo = xasprintf("%s/undo", f.dir);
    CHECK_OK(dir_make(x, 0755, &err), &err);
    CHECK_OK(dir_make(y, 0755, &err), &err);
    CHECK_OK(dir_make(f.undo, 0700, &err), &err);
    CHECK_INT(tree_open(&f.tree, f.live, f.undo), 0);
    f.now = (struct names){.dir = {0, 1, -1}};
    memset(f.now.file, -1, sizeof(f.now.file));
    f.state_count = f.file_count = 0;
    f.files = xcalloc(FILES, sizeof(*f.files));
}

static void
close_tree(void)
{
    struct error err = {0};

    tree_close(&f.tree);
    CHECK_OK(dir_remove(f.live, &err), &err);
    CHECK_OK(dir_remove(f.undo, &err), &err);
    free(f.live);
    free(f.undo);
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
    if (policy == CUT_KEEP) {
        f.state_count = 0;
        for (int i = 0; i < f.file_count; i++)
            model_flush(&f.files[i]);
    }
    check_survivors();
    close_tree();
}

static void
test_cuts_leave_what_the_rules_say(void)
{
    static const enum cut_policy policies[] = {CUT_DROP, CUT_KEEP, CUT_SUBSET,
                                               CUT_TORN_TAIL};

    for (uint64_t seed = 1; seed <= TRIALS; seed++)
        for (size_t i = 0; i < ARRAY_LEN(policies); i++)
            try_cut(policies[i], seed);
}

/* PostgreSQL 13 renames its WAL segments in this way. */
static void
test_a_commit_changes_no_ctime(void)
{
    struct tree_file *file = NULL;
    struct stat before, after;
    struct timespec now;

    open_tree();
    CHECK_INT(
        tree_make(&f.tree, f.tree.root, "old", S_IFREG | 0600, NULL, &file), 0);
    CHECK_INT(tree_link(&f.tree, file, f.tree.root, "new"), 0);
    CHECK_INT(tree_remove(&f.tree, f.tree.root, "old", false), 0);
    CHECK_INT(tree_stat(&f.tree, file, &before), 0);
    do
        clock_gettime(CLOCK_REALTIME_COARSE, &now);
    while (now.tv_sec == before.st_ctim.tv_sec
               ? now.tv_nsec <= before.st_ctim.tv_nsec
               : now.tv_sec < before.st_ctim.tv_sec);
    CHECK_INT(tree_sync(&f.tree, NULL), 0);
    CHECK_INT(tree_stat(&f.tree, file, &after), 0);
    CHECK_INT(after.st_nlink, 1);
    CHECK_INT(after.st_ctim.tv_nsec, before.st_ctim.tv_nsec);
    tree_forget(&f.tree, file, 1);
    close_tree();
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
    RUN(test_a_commit_changes_no_ctime);
    rmdir(f.dir);
    return tap_done();
}
