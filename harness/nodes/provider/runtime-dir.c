/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mkdir with mode 0700 either makes the directory or says that somebody was
 * there first; what is there must be a real directory, ours and closed to
 * others, or it is not used.
 *
 * Failure modes: the first place too long, missing or prepared by somebody
 * else: /tmp is used.  That prepared too: refused, with its name.
 */
#include "config.h"

#include <dirent.h>
#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/limits.h"
#include "base/process.h"
#include "harness/nodes/provider/runtime-dir.h"
#include "harness/nodes/provider/runtime-lock.h"

/* "/var/tmp/ordeal-1000" fits; socket paths below it stay under 108. */
#define RUNTIME_BASE_MAX 32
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
    PLACE_SESSION, /* of earlier releases: only looked at */
    PLACE_COUNT
};

/* False when there is no such place. */
static bool
runtime_dir_place(int which, char ret[static RUNTIME_BASE_MAX])
{
    const char *variable = which == PLACE_SESSION ? "XDG_RUNTIME_DIR"
                           : which == PLACE_TMP   ? NULL
                                                  : "TMPDIR";
    const char *dir = variable == NULL ? "/tmp" : getenv(variable);
    int n;

    if (which == PLACE_LASTING && (dir == NULL || dir[0] != '/'))
        dir = "/var/tmp";
    if (dir == NULL || dir[0] != '/')
        return false;
    if (which == PLACE_SESSION)
        n = snprintf(ret, RUNTIME_BASE_MAX, "%s/ordeal", dir);
    else
        n = snprintf(ret, RUNTIME_BASE_MAX, "%s/ordeal-%u", dir,
                     (unsigned)geteuid());
    return n > 0 && n < RUNTIME_BASE_MAX;
}

static int
runtime_dir_find_base(char ret[static RUNTIME_BASE_MAX], struct error *err)
{
    struct error ignored;

    if (runtime_dir_place(PLACE_LASTING, ret) &&
        runtime_dir_base(ret, &ignored) == 0)
        return 0;
    runtime_dir_place(PLACE_TMP, ret);
    return runtime_dir_base(ret, err);
}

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
    char base[RUNTIME_BASE_MAX], path[RUNTIME_DIR_SIZE];

    if (runtime_dir_find_base(base, err) < 0)
        return -1;
    for (int try = 0; try < RUNTIME_TRIES; try++) {
        struct error ignored;
        uint32_t id = 0;

        if (getrandom(&id, sizeof(id), 0) != sizeof(id))
            return error_errno(err, ERROR_ENVIRONMENT, errno, "getrandom");
        snprintf(path, sizeof(path), "%s/%08x", base, id);
        if (mkdir(path, 0700) < 0) {
            /* another process took the name, or removed an empty base */
            if (errno == EEXIST ||
                (errno == ENOENT && runtime_dir_base(base, &ignored) == 0))
                continue;
            return error_errno(err, ERROR_ENVIRONMENT, errno, "mkdir '%s'",
                               path);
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
    char base[RUNTIME_BASE_MAX];

    if (runtime_dir_find_base(base, err) < 0 || runtime_dir_base(path, err) < 0)
        return -1;
    return runtime_dir_mark(path, run_id, err);
}

int
runtime_dir_remove(const char *path, struct error *err)
{
    char base[RUNTIME_DIR_SIZE];
    char *slash;

    runtime_lock_release(path);
    if (dir_remove(path, err) < 0)
        return -1;
    snprintf(base, sizeof(base), "%s", path);
    slash = strrchr(base, '/');
    if (slash != NULL && slash != base) {
        *slash = '\0';
        rmdir(base); /* fails, rightly, while others are below it */
    }
    return 0;
}

static size_t
runtime_dir_list_base(const char *base, char (*ret)[RUNTIME_DIR_SIZE],
                      size_t max)
{
    DIR *dir = opendir(base);
    struct dirent *entry;
    size_t count = 0;

    while (dir != NULL && count < max && (entry = readdir(dir)) != NULL) {
        struct error ignored;
        char path[RUNTIME_DIR_SIZE];

        if (strlen(entry->d_name) != 8 ||
            strspn(entry->d_name, "0123456789abcdef") != 8)
            continue;
        snprintf(path, sizeof(path), "%s/%.8s", base, entry->d_name);
        if (runtime_dir_check(path, &ignored) == 0 &&
            !runtime_dir_is_foreign(path))
            memcpy(ret[count++], path, sizeof(path));
    }
    if (dir != NULL)
        closedir(dir);
    return count;
}

size_t
runtime_dir_list(char (*ret)[RUNTIME_DIR_SIZE], size_t max)
{
    char first[RUNTIME_BASE_MAX] = "", base[RUNTIME_BASE_MAX];
    size_t count = 0;

    for (int i = 0; i < PLACE_COUNT; i++) {
        struct error ignored;

        if (!runtime_dir_place(i, base) || strcmp(base, first) == 0)
            continue;
        if (i == PLACE_LASTING)
            memcpy(first, base, sizeof(first));
        if (runtime_dir_check(base, &ignored) == 0)
            count += runtime_dir_list_base(base, ret + count, max - count);
    }
    return count;
}

bool
runtime_dir_is_aside(const char *path)
{
    char own[RUNTIME_BASE_MAX], tmp[RUNTIME_BASE_MAX];
    const char *tmpdir = getenv("TMPDIR");
    struct error ignored;
    struct stat st;

    runtime_dir_place(PLACE_TMP, tmp);
    if (tmpdir == NULL || tmpdir[0] != '/' ||
        !runtime_dir_place(PLACE_LASTING, own) || strcmp(own, tmp) == 0 ||
        strncmp(path, tmp, strlen(tmp)) != 0 || path[strlen(tmp)] != '/')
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

int
runtime_dir_copy_out(const char *from, const char *to, struct error *err)
{
    size_t len;
    CLEANUP_FREE char *text =
        file_read(from, COLLECT_FILE_BYTES_MAX, &len, err);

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
