/* SPDX-License-Identifier: Apache-2.0 */
/* The static functions return -1 with errno set. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "devices/datafs/copy.h"

static int
copy_range(int in, int out, off_t at, off_t end)
{
    if (end < 0 || lseek(out, at, SEEK_SET) < 0)
        return -1;
    while (at < end) {
        size_t size = (size_t)(end - at);

        /* The first call can share blocks, but only within a file system. */
        if (copy_file_range(in, &at, out, NULL, size, 0) <= 0 &&
            sendfile(out, in, &at, size) <= 0)
            return -1;
    }
    return 0;
}

static int
copy_contents(const char *from, const char *to, off_t size)
{
    CLEANUP_CLOSE int in = open(from, O_RDONLY | O_CLOEXEC);
    CLEANUP_CLOSE int out =
        in < 0 ? -1 : open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    off_t start, end = 0;

    if (out < 0)
        return -1;
    while ((start = lseek(in, end, SEEK_DATA)) >= 0) {
        end = lseek(in, start, SEEK_HOLE);
        if (copy_range(in, out, start, end) < 0)
            return -1;
    }
    return errno == ENXIO ? ftruncate(out, size) : -1;
}

/* 'copies' maps the inodes that have several names to their first copy. */
static int
copy_file(const char *from, const char *to, const struct stat *st,
          json_t *copies)
{
    CLEANUP_FREE char *inode = xasprintf("%ju", (uintmax_t)st->st_ino);
    const char *first = json_get_string(copies, inode);
    char target[PATH_MAX + 1] = "";

    if (first != NULL)
        return link(first, to);
    if (st->st_nlink > 1)
        json_object_set_new(copies, inode, json_string_nocheck(to));
    if (S_ISREG(st->st_mode))
        return copy_contents(from, to, st->st_size);
    if (!S_ISLNK(st->st_mode))
        return mknod(to, st->st_mode, st->st_rdev);
    return readlink(from, target, PATH_MAX) < 0 ? -1 : symlink(target, to);
}

static int
copy_attributes(const char *to, const struct stat *st)
{
    const struct timespec times[] = {st->st_atim, st->st_mtim};

    if (!S_ISLNK(st->st_mode) && chmod(to, st->st_mode & ALLPERMS) < 0)
        return -1;
    return utimensat(AT_FDCWD, to, times, AT_SYMLINK_NOFOLLOW);
}

static int
copy_entry(const FTSENT *e, const char *to, json_t *copies)
{
    errno = e->fts_errno;
    if (errno != 0)
        return -1;
    if (e->fts_info == FTS_D)
        return mkdir(to, 0700);
    if (e->fts_info != FTS_DP &&
        copy_file(e->fts_path, to, e->fts_statp, copies) < 0)
        return -1;
    return copy_attributes(to, e->fts_statp);
}

int
datafs_copy_tree(const char *from, const char *to, struct error *err)
{
    char *const roots[] = {(char *)from, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    json_auto_t *copies = json_object();
    const FTSENT *e;
    int result = 0;

    if (walk == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", from);
    while (result == 0 && (e = fts_read(walk)) != NULL) {
        CLEANUP_FREE char *path =
            e->fts_level == FTS_ROOTLEVEL
                ? xstrdup(to)
                : xasprintf("%s/%s", to, e->fts_path + strlen(from));

        if (copy_entry(e, path, copies) < 0)
            result = error_errno(err, ERROR_ENVIRONMENT, errno, "copying '%s'",
                                 e->fts_path);
    }
    if (result == 0 && errno != 0)
        result = error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", from);
    fts_close(walk);
    return result;
}
