/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Modification times. Each file in use remembers its durable time, and the
 * later ones with their places in the journal. A cut gives it the last one that
 * survives.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "devices/datafs/changes.h"

struct tree_mtime {
    struct timespec time;
    uint64_t transaction;
    uint64_t after; /* the serial number of the last change before it */
    int64_t since_ns;
};

/* The descriptor of a symbolic link, a socket or a pipe is only a name. */
static int
mtime_write(int fd, struct timespec time)
{
    const struct timespec times[] = {{.tv_nsec = UTIME_OMIT}, time};
    char path[32];

    if (futimens(fd, times) == 0)
        return 0;
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    return utimensat(AT_FDCWD, path, times, 0) < 0 ? -errno : 0;
}

static bool
mtime_is_durable(const struct tree *t, const struct tree_mtime *m)
{
    return m->transaction != t->transaction ||
           (t->model == DISK_EXT4 &&
            m->since_ns < t->now_ns - CHANGES_COMMIT_NS);
}

void
mtime_commit(const struct tree *t, struct tree_file *f, uint64_t before)
{
    size_t last = 0;

    while (last + 1 < f->mtime_count &&
           (f->mtimes[last + 1].after < before ||
            mtime_is_durable(t, &f->mtimes[last + 1])))
        last++;
    if (last == 0)
        return;
    f->mtime_count -= last;
    memmove(f->mtimes, f->mtimes + last, f->mtime_count * sizeof(*f->mtimes));
}

void
mtime_add(const struct tree *t, struct tree_file *f, struct timespec time)
{
    const struct tree_mtime *last;

    mtime_commit(t, f, 0);
    last = f->mtime_count < 2 ? NULL : &f->mtimes[f->mtime_count - 1];
    /* A pending time is replaced unless the journal orders the two. */
    if (last == NULL ||
        (t->model == DISK_EXT4 &&
         (last->after != t->serial || last->since_ns != t->now_ns)))
        f->mtimes = xrealloc(f->mtimes, ++f->mtime_count * sizeof(*f->mtimes));
    f->mtimes[f->mtime_count - 1] =
        (struct tree_mtime){time, t->transaction, t->serial, t->now_ns};
}

void
mtime_store(const struct tree_file *f)
{
    if (f->mtime_count > 0)
        mtime_write(f->live, f->mtimes[f->mtime_count - 1].time);
}

void
mtime_show(const struct tree_file *f, struct stat *st)
{
    if (!f->mtime_unwritten)
        return;
    st->st_mtim = f->mtimes[f->mtime_count - 1].time;
    if (st->st_ctim.tv_sec < st->st_mtim.tv_sec ||
        (st->st_ctim.tv_sec == st->st_mtim.tv_sec &&
         st->st_ctim.tv_nsec < st->st_mtim.tv_nsec))
        st->st_ctim = st->st_mtim;
}

static int
mtime_set(struct tree *t, struct tree_file *f, struct timespec time, bool defer)
{
    int rc;

    pthread_mutex_lock(&t->lock);
    defer &= t->broken == 0;
    rc = t->off ? -EIO : defer ? 0 : mtime_write(f->live, time);
    if (rc == 0)
        f->mtime_unwritten = defer;
    if (rc == 0 && t->broken == 0) {
        mtime_add(t, f, time);
        f->sync_transaction = t->transaction;
    }
    pthread_mutex_unlock(&t->lock);
    return rc;
}

int
tree_set_mtime(struct tree *t, struct tree_file *f, struct timespec time)
{
    return mtime_set(t, f, time, false);
}

/* The host would journal the inode for each write. */
int
tree_note_mtime(struct tree *t, struct tree_file *f, struct timespec time)
{
    return mtime_set(t, f, time, true);
}
