/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mkdir with mode 0700 either makes the directory or says that somebody was
 * there first; what is there must be a real directory, ours and closed to
 * others, or it is not used.
 *
 * Failure modes: the first place missing or prepared by somebody else: /tmp is
 * used, with a warning.  That prepared too: refused, with its name.  Each link
 * belongs to one directory, comes after it and goes after it, so a process that
 * is killed in between leaves nothing that a list cannot mend.
 */
#include "config.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/process.h"
#include "nodes/runtime-dir.h"
#include "nodes/runtime-lock.h"

/* "/var/tmp/ordeal-1000" fits; socket paths below it stay under 108. */
#define RUNTIME_BASE_MAX 32
#define RUNTIME_NAME_LEN 8
#define RUNTIME_MARK_S 3
#define RUNTIME_TRIES 16

int
runtime_dir_check(const char *path, struct error *err)
{
    struct stat st;

    if (lstat(path, &st) < 0)
        return error_errno(err, ERROR_CONFIG, errno, "runtime directory '%s'",
                           path);
    if (!S_ISDIR(st.st_mode) || st.st_uid != geteuid() ||
        (st.st_mode & 077) != 0)
        return error_set(err, ERROR_ENVIRONMENT,
                         "'%s' must be a directory of this user with mode "
                         "0700: remove it, or have its owner remove it",
                         path);
    return 0;
}

static int
runtime_dir_base(const char *base, struct error *err)
{
    if (mkdir(base, 0700) < 0 && errno != EEXIST)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "mkdir '%s'", base);
    return runtime_dir_check(base, err);
}

enum {
    PLACE_LASTING, /* a disk, which no logout empties: $TMPDIR or /var/tmp */
    PLACE_TMP,
    PLACE_COUNT
};

/* Returns false if the path is too long. */
static bool
runtime_dir_place(int which, char ret[static PATH_MAX])
{
    const char *dir = which == PLACE_TMP ? "/tmp" : getenv("TMPDIR");
    int n;

    if (dir == NULL || dir[0] != '/')
        dir = "/var/tmp";
    n = snprintf(ret, PATH_MAX, "%s/ordeal-%u", dir, (unsigned)geteuid());
    return n > 0 && n < PATH_MAX;
}

static void
runtime_dir_warn(const char *why, const char *instead)
{
    static atomic_flag warned = ATOMIC_FLAG_INIT;
    const char *tmpdir = getenv("TMPDIR");

    if (tmpdir != NULL && tmpdir[0] != '\0' &&
        !atomic_flag_test_and_set(&warned))
        log_warning("provider", "TMPDIR cannot be used (%s); nodes are in %s",
                    why, instead);
}

static int
runtime_dir_find_base(char ret[static PATH_MAX], struct error *err)
{
    struct error why = {.text = "it is too long"};

    if (runtime_dir_place(PLACE_LASTING, ret) &&
        runtime_dir_base(ret, &why) == 0) {
        if ((getenv("TMPDIR") ?: "")[0] != '/')
            runtime_dir_warn("it is not an absolute path", ret);
        return 0;
    }
    runtime_dir_place(PLACE_TMP, ret);
    runtime_dir_warn(why.text, ret);
    return runtime_dir_base(ret, err);
}

/* ---- short paths ---- */

static bool
runtime_dir_is_name(const char *name)
{
    return strlen(name) == RUNTIME_NAME_LEN &&
           strspn(name, "0123456789abcdef") == RUNTIME_NAME_LEN;
}

/* Returns the place of the link that the directory 'name' has if its base is
 * long. The caller frees. */
static char *
runtime_dir_link_path(const char *name)
{
    char tmp[PATH_MAX];

    runtime_dir_place(PLACE_TMP, tmp);
    return xasprintf("%s/%s", tmp, name);
}

/* Returns false if 'link' is none. */
static bool
runtime_dir_read_link(const char *link, char ret[static PATH_MAX])
{
    ssize_t len = readlink(link, ret, PATH_MAX - 1);

    ret[len < 0 ? 0 : len] = '\0';
    return len > 0;
}

static int
runtime_dir_make_link(const char *base, const char *link, struct error *err)
{
    char tmp[PATH_MAX];

    runtime_dir_place(PLACE_TMP, tmp);
    /* Another process may remove the empty directory meanwhile. */
    for (int try = 0; try < RUNTIME_TRIES; try++) {
        if (runtime_dir_base(tmp, err) == 0 &&
            (symlink(base, link) == 0 || errno == EEXIST))
            return 0;
        if (path_exists(tmp) && runtime_dir_check(tmp, err) < 0)
            return -1;
    }
    return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", link);
}

/* Returns the path by which the directory BASE/NAME goes. */
static int
runtime_dir_shorten(const char *base, const char *name,
                    char ret[static RUNTIME_DIR_SIZE], struct error *err)
{
    CLEANUP_FREE char *link =
        strlen(base) < RUNTIME_BASE_MAX ? NULL : runtime_dir_link_path(name);

    if (link != NULL && runtime_dir_make_link(base, link, err) < 0)
        return error_wrap(err, "a long TMPDIR needs a link in /tmp");
    snprintf(ret, RUNTIME_DIR_SIZE, "%.*s/%.*s", RUNTIME_BASE_MAX, link ?: base,
             RUNTIME_NAME_LEN, name);
    return 0;
}

/* ---- directories ---- */

static int
runtime_dir_mark(const char *path, const char *run_id, struct error *err)
{
    CLEANUP_FREE char *owner_path = xasprintf("%s/owner", path);
    CLEANUP_FREE char *owner = NULL;
    uint64_t ticks = 0;

    if (!process_start_ticks(getpid(), &ticks))
        return error_set(err, ERROR_ENVIRONMENT, "/proc/self/stat: unreadable");
    owner = xasprintf("%d %" PRIu64 " %s\n", (int)getpid(), ticks, run_id);
    runtime_lock_take(path);
    return file_write_atomic(owner_path, owner, strlen(owner), 0600, err);
}

static bool
runtime_dir_read_mark(const char *path, int *ret_pid, uint64_t *ret_ticks)
{
    CLEANUP_FREE char *owner_path = xasprintf("%s/owner", path);
    CLEANUP_FREE char *text =
        file_read(owner_path, 256, NULL, &(struct error){0});

    return text != NULL && sscanf(text, "%d %" SCNu64, ret_pid, ret_ticks) == 2;
}

bool
runtime_dir_is_foreign(const char *path)
{
    uint64_t noted;
    int pid = -1, holder;

    if (runtime_dir_read_mark(path, &pid, &noted) &&
        process_is_alive(pid, noted))
        return false;
    /* An owner that is dying here may still hold the lock. */
    holder = runtime_lock_holder(path);
    return holder >= 0 && holder != pid;
}

int
runtime_dir_create(const char *run_id, char ret[static RUNTIME_DIR_SIZE],
                   struct error *err)
{
    char base[PATH_MAX], name[RUNTIME_NAME_LEN + 1], path[RUNTIME_DIR_SIZE];

    if (runtime_dir_find_base(base, err) < 0)
        return -1;
    for (int try = 0; try < RUNTIME_TRIES; try++) {
        CLEANUP_FREE char *real = NULL;
        struct error ignored;
        uint32_t id = 0;

        if (getrandom(&id, sizeof(id), 0) != sizeof(id))
            return error_errno(err, ERROR_ENVIRONMENT, errno, "getrandom");
        snprintf(name, sizeof(name), "%08x", id);
        real = xasprintf("%s/%s", base, name);
        if (mkdir(real, 0700) < 0) {
            /* another process took the name, or removed an empty base */
            if (errno == EEXIST ||
                (errno == ENOENT && runtime_dir_base(base, &ignored) == 0))
                continue;
            return error_errno(err, ERROR_ENVIRONMENT, errno, "mkdir '%s'",
                               real);
        }
        if (runtime_dir_shorten(base, name, path, err) < 0) {
            runtime_dir_remove(real, &ignored);
            return -1;
        }
        if (runtime_dir_mark(path, run_id, err) < 0) {
            runtime_dir_remove(path, &ignored);
            return -1;
        }
        memcpy(ret, path, sizeof(path));
        return 0;
    }
    return error_set(err, ERROR_ENVIRONMENT, "no free name below '%s'", base);
}

int
runtime_dir_adopt(const char *path, const char *run_id, struct error *err)
{
    char base[PATH_MAX], again[RUNTIME_DIR_SIZE];
    CLEANUP_FREE char *real = NULL;

    if (runtime_dir_find_base(base, err) < 0)
        return -1;
    real = xasprintf("%s/%s", base, basename(path));
    if (runtime_dir_base(real, err) < 0 ||
        runtime_dir_shorten(base, basename(path), again, err) < 0)
        return -1;
    return runtime_dir_mark(path, run_id, err);
}

/* Returns the directory above 'path'. The caller frees. */
static char *
runtime_dir_parent(const char *path)
{
    return xasprintf("%.*s", (int)(basename(path) - path) - 1, path);
}

/* Each rmdir fails, rightly, while others are below it. */
int
runtime_dir_remove(const char *path, struct error *err)
{
    CLEANUP_FREE char *above = runtime_dir_parent(path);
    CLEANUP_FREE char *link = runtime_dir_link_path(basename(path));
    char base[PATH_MAX];

    runtime_lock_release(path);
    if (dir_remove(path, err) < 0)
        return -1;
    if (strcmp(above, link) == 0 && runtime_dir_read_link(link, base)) {
        rmdir(base);
        unlink(link);
        *strrchr(above, '/') = '\0';
    }
    rmdir(above);
    return 0;
}

struct runtime_list {
    char (*dirs)[RUNTIME_DIR_SIZE];
    size_t count, max;
};

/* A link in /tmp leads to a directory below a long $TMPDIR. One that leads
 * nowhere stays unless that is ours: a container may share only /tmp. */
static void
runtime_dir_list_entry(struct runtime_list *l, const char *base,
                       const char *name)
{
    CLEANUP_FREE char *entry = xasprintf("%s/%s", base, name);
    char target[PATH_MAX], own[PATH_MAX];
    bool linked = runtime_dir_read_link(entry, target);
    CLEANUP_FREE char *real = xasprintf("%s/%s", linked ? target : base, name);
    struct error ignored;

    if (linked && runtime_dir_place(PLACE_LASTING, own) &&
        strcmp(own, target) == 0 && !path_exists(real))
        unlink(entry);
    for (size_t i = 0; linked && i < l->count; i++)
        if (strcmp(basename(l->dirs[i]), name) == 0)
            return; /* its own base had it */
    if (runtime_dir_check(real, &ignored) == 0 &&
        !runtime_dir_is_foreign(real) &&
        runtime_dir_shorten(linked ? target : base, name, l->dirs[l->count],
                            &ignored) == 0)
        l->count++;
}

static void
runtime_dir_list_base(struct runtime_list *l, const char *base)
{
    DIR *dir = opendir(base);
    struct dirent *entry;

    while (dir != NULL && l->count < l->max && (entry = readdir(dir)) != NULL)
        if (runtime_dir_is_name(entry->d_name))
            runtime_dir_list_entry(l, base, entry->d_name);
    if (dir != NULL)
        closedir(dir);
}

size_t
runtime_dir_list(char (*ret)[RUNTIME_DIR_SIZE], size_t max)
{
    char first[PATH_MAX] = "", base[PATH_MAX];
    struct runtime_list l = {.dirs = ret, .max = max};

    for (int i = 0; i < PLACE_COUNT; i++) {
        struct error ignored;

        if (!runtime_dir_place(i, base) || strcmp(base, first) == 0)
            continue;
        if (i == PLACE_LASTING)
            memcpy(first, base, sizeof(first));
        if (runtime_dir_check(base, &ignored) == 0)
            runtime_dir_list_base(&l, base);
    }
    return l.count;
}

bool
runtime_dir_is_aside(const char *path)
{
    char own[PATH_MAX], tmp[PATH_MAX];
    const char *tmpdir = getenv("TMPDIR");
    CLEANUP_FREE char *here = NULL;
    struct error ignored;
    struct stat st;

    runtime_dir_place(PLACE_TMP, tmp);
    if (tmpdir == NULL || tmpdir[0] != '/' ||
        !runtime_dir_place(PLACE_LASTING, own) ||
        strncmp(path, tmp, strlen(tmp)) != 0 || path[strlen(tmp)] != '/')
        return false;
    here = xasprintf("%s/%s", own, basename(path));
    if (path_exists(here))
        return false;
    return lstat(own, &st) == 0 ? runtime_dir_check(own, &ignored) == 0
                                : access(tmpdir, W_OK | X_OK) == 0;
}

static bool
runtime_dir_owner_is_decided(void *pid)
{
    return !process_is_dying(*(int *)pid);
}

/* A directory that has just been made gets its owner in a moment. */
static bool
runtime_dir_is_made(void *path)
{
    CLEANUP_FREE char *owner_path = xasprintf("%s/owner", (char *)path);
    struct stat st;

    return path_exists(owner_path) || stat(path, &st) < 0 ||
           time(NULL) - st.st_mtime > RUNTIME_MARK_S;
}

bool
runtime_dir_owner(const char *path, int *ret_pid)
{
    struct clock *clock = clock_monotonic();
    uint64_t noted;
    int pid;

    clock_poll(clock, clock_now_ns(clock) + RUNTIME_MARK_S * NS_PER_S,
               5 * NS_PER_MS, runtime_dir_is_made, (void *)path);
    if (!runtime_dir_read_mark(path, &pid, &noted))
        return false;
    /* A busy host needs a moment to end a driver that was killed. */
    clock_poll(clock, clock_now_ns(clock) + 10 * NS_PER_S, 5 * NS_PER_MS,
               runtime_dir_owner_is_decided, &pid);
    if (!process_is_alive(pid, noted))
        return false;
    *ret_pid = pid;
    return true;
}

int
runtime_dir_is_left(const char *path, struct error *err)
{
    int pid;

    if (!path_exists(path))
        return 0;
    if (runtime_dir_check(path, err) < 0)
        return -1;
    if (runtime_dir_owner(path, &pid) && pid != getpid())
        return error_set(err, ERROR_CONFIG,
                         "'%s' is in use by process %d: end that first", path,
                         pid);
    if (runtime_dir_is_foreign(path))
        return error_set(err, ERROR_CONFIG,
                         "'%s' is in use by a process of another PID "
                         "namespace: end that first",
                         path);
    return 1;
}

static int
runtime_dir_copy_end(const char *from, off_t size, const char *to,
                     struct error *err)
{
    const size_t kept = COLLECT_FILE_BYTES_MAX / 2;
    CLEANUP_FREE char *text = xasprintf(
        "[ordeal: only the last %zu bytes of this log are kept]\n", kept);
    size_t len = strlen(text);
    CLEANUP_CLOSE int fd = open(from, O_RDONLY | O_CLOEXEC);
    ssize_t n;

    text = xrealloc(text, len + kept);
    n = fd < 0 ? -1 : pread(fd, text + len, kept, size - (off_t)kept);
    if (n < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", from);
    return file_write_atomic(to, text, len + (size_t)n, 0644, err);
}

int
runtime_dir_copy_out(const char *from, const char *to, struct error *err)
{
    CLEANUP_FREE char *text = NULL;
    struct stat st;
    size_t len;

    if (stat(from, &st) == 0 && st.st_size > COLLECT_FILE_BYTES_MAX)
        return runtime_dir_copy_end(from, st.st_size, to, err);
    text = file_read(from, COLLECT_FILE_BYTES_MAX, &len, err);
    return text == NULL ? -1 : file_write_atomic(to, text, len, 0644, err);
}

int
runtime_dir_copy_all(const char *from, const char *pattern, const char *dir,
                     struct error *err)
{
    glob_t found;
    int rc = 0;

    if (dir_glob(from, pattern, &found) != 0)
        return 0;
    for (size_t i = 0; i < found.gl_pathc && rc == 0; i++) {
        CLEANUP_FREE char *to =
            xasprintf("%s%s", dir, strrchr(found.gl_pathv[i], '/'));

        rc = runtime_dir_copy_out(found.gl_pathv[i], to, err);
    }
    globfree(&found);
    return rc;
}
