/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The live directory, and the table of files that are in use.  Each change is
 * made there at once, and noted with all that a cut needs to undo it.
 *
 * A file that is not in the table is named by no change that waits, and has no
 * dirty pages: its stable state is the live one.
 */
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "devices/datafs/changes.h"
#include "devices/datafs/stable-file.h"

/* ---- files ---- */

/* Permissions do not bind a node's root, as in a guest. */
static int
entry_open_anyway(int dir, const char *name, mode_t mode)
{
    int fd;

    if (fchmodat(dir, name, mode | 0600, 0) < 0)
        return -errno;
    fd = openat(dir, name, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    fchmod(fd, mode);
    return fd;
}

/* Opens an entry of a directory, whatever its type and mode: a regular file to
 * read and write, a directory to read, anything else as a name. */
static int
entry_open(int dir, const char *name)
{
    struct stat st;
    int fd, flags = O_PATH;

    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return -errno;
    if (S_ISREG(st.st_mode))
        flags = O_RDWR;
    else if (S_ISDIR(st.st_mode))
        flags = O_RDONLY | O_DIRECTORY;
    fd = openat(dir, name, flags | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 && errno == EACCES && S_ISREG(st.st_mode))
        return entry_open_anyway(dir, name, st.st_mode & 07777);
    return fd < 0 ? -errno : fd;
}

/* Also of a socket or a pipe, whose descriptor is only a name. */
int
entry_chmod(int fd, mode_t mode)
{
    char path[32];

    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    return chmod(path, mode & 07777);
}

static struct tree_file **
file_bucket(struct tree *t, ino_t ino)
{
    return &t->buckets[ino % TREE_BUCKETS];
}

static struct tree_file *
file_find(struct tree *t, ino_t ino)
{
    struct tree_file *f = *file_bucket(t, ino);

    while (f != NULL && f->ino != ino)
        f = f->next;
    return f;
}

/* Takes the descriptor; with one reference. */
static struct tree_file *
file_add(struct tree *t, ino_t ino, int live)
{
    struct tree_file *f = xcalloc(1, sizeof(*f));
    struct tree_file **bucket = file_bucket(t, ino);

    *f = (struct tree_file){.next = *bucket,
                            .ino = ino,
                            .live = live,
                            .stable.scratch = -1,
                            .references = 1};
    *bucket = f;
    return f;
}

void
file_unref(struct tree *t, struct tree_file *f, uint64_t references)
{
    struct tree_file **at = file_bucket(t, f->ino);

    assert(f->references >= references);
    f->references -= references;
    if (f->references > 0)
        return;
    while (*at != f)
        at = &(*at)->next;
    *at = f->next;
    blocks_reset(&f->blocks, 0);
    if (f->mtime_unwritten)
        mtime_store(f);
    free(f->mtimes);
    free(f->path);
    close(f->live);
    stable_file_release(f);
    ranges_clear(&f->dirty);
    free(f);
}

bool
file_is_gone(const struct tree_file *f)
{
    struct stat st;

    return f->stable.links == 0 && fstat(f->live, &st) == 0 &&
           st.st_nlink == f->undo_links;
}

int
tree_stat(struct tree *t, const struct tree_file *f, struct stat *ret)
{
    int rc;

    pthread_mutex_lock(&t->lock);
    rc = undo_stat(f, ret);
    mtime_show(f, ret);
    pthread_mutex_unlock(&t->lock);
    return rc;
}

/* Returns the length of the absolute path. */
static size_t
file_path(const struct tree_file *f, char ret[static PATH_MAX])
{
    static const char deleted[] = " (deleted)";
    char link[32];
    ssize_t n;
    size_t len;

    snprintf(link, sizeof(link), "/proc/self/fd/%d", f->live);
    n = readlink(link, ret, PATH_MAX - 1);
    len = n < 0 ? 0 : (size_t)n;
    ret[len] = '\0';
    if (len > strlen(deleted) &&
        strcmp(ret + len - strlen(deleted), deleted) == 0)
        len -= strlen(deleted);
    return len;
}

void
tree_path(const struct tree *t, const struct tree_file *f, const char *name,
          char ret[static PATH_MAX])
{
    size_t len = file_path(f, ret);

    len = len > t->root_length ? len - t->root_length - 1 : 0;
    if (len > 0)
        memmove(ret, ret + t->root_length + 1, len);
    if (name == NULL)
        snprintf(ret + len, PATH_MAX - len, "%s", len == 0 ? "." : "");
    else
        snprintf(ret + len, PATH_MAX - len, "%s%s", len == 0 ? "" : "/", name);
}

void
tree_own_path(struct tree *t, struct tree_file *f, char ret[static PATH_MAX])
{
    pthread_mutex_lock(&t->lock);
    if (f->path == NULL || f->path_renames != t->renames) {
        tree_path(t, f, NULL, ret);
        free(f->path);
        f->path = xstrdup(ret);
        f->path_renames = t->renames;
    }
    memcpy(ret, f->path, strlen(f->path) + 1);
    pthread_mutex_unlock(&t->lock);
}

/* ---- open, close ---- */

int
tree_open(struct tree *t, const char *live, const char *undo)
{
    int fds[2] = {entry_open(AT_FDCWD, live), entry_open(AT_FDCWD, undo)};
    char path[PATH_MAX];
    struct stat st;

    *t = (struct tree){.transaction = 1, .undo = fds[1]};
    t->last = &t->first;
    if (fds[0] < 0 || fds[1] < 0 || fstat(fds[0], &st) < 0)
        return fds[0] < 0 ? fds[0] : fds[1] < 0 ? fds[1] : -errno;
    pthread_mutex_init(&t->lock, NULL);
    t->root = file_add(t, st.st_ino, fds[0]);
    mtime_add(t, t->root, st.st_mtim);
    t->root_length = file_path(t->root, path);
    return 0;
}

void
tree_set_model(struct tree *t, enum disk_model model)
{
    pthread_mutex_lock(&t->lock);
    t->model = model;
    pthread_mutex_unlock(&t->lock);
}

void
tree_close(struct tree *t)
{
    changes_forget(t);
    for (size_t i = 0; i < TREE_BUCKETS; i++)
        while (t->buckets[i] != NULL)
            file_unref(t, t->buckets[i], t->buckets[i]->references);
    close(t->undo);
    pthread_mutex_destroy(&t->lock);
}

/* ---- finding ---- */

static int
file_lookup(struct tree *t, struct tree_file *parent, const char *name,
            struct tree_file **ret)
{
    struct tree_file *f;
    struct stat st;
    int live;

    if (fstatat(parent->live, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return -errno;
    f = file_find(t, st.st_ino);
    if (f != NULL) {
        f->references++;
        *ret = f;
        return 0;
    }
    live = entry_open(parent->live, name);
    if (live < 0)
        return live;
    *ret = file_add(t, st.st_ino, live);
    (*ret)->stable.made = true;
    (*ret)->stable.links = st.st_nlink;
    (*ret)->stable.size = st.st_size;
    blocks_reset(&(*ret)->blocks, st.st_size);
    mtime_add(t, *ret, st.st_mtim);
    /* The kernel may have dropped a file whose times are not committed. */
    (*ret)->sync_transaction = t->transaction;
    return 0;
}

int
tree_lookup(struct tree *t, struct tree_file *parent, const char *name,
            struct tree_file **ret)
{
    int rc;

    pthread_mutex_lock(&t->lock);
    rc = file_lookup(t, parent, name, ret);
    pthread_mutex_unlock(&t->lock);
    return rc;
}

struct tree_file *
tree_find(struct tree *t, ino_t ino)
{
    struct tree_file *f;

    pthread_mutex_lock(&t->lock);
    f = file_find(t, ino);
    if (f != NULL)
        f->references++;
    pthread_mutex_unlock(&t->lock);
    return f;
}

void
tree_forget(struct tree *t, struct tree_file *f, uint64_t references)
{
    pthread_mutex_lock(&t->lock);
    file_unref(t, f, references);
    pthread_mutex_unlock(&t->lock);
}

/* ---- names ---- */

/* Makes it in the live directory, and opens it. */
static int
live_make(int dir, const char *name, mode_t mode, const char *target)
{
    int rc;

    if (S_ISREG(mode)) {
        rc = openat(dir, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC,
                    mode & 07777);
        return rc < 0 ? -errno : rc;
    }
    rc = S_ISDIR(mode)   ? mkdirat(dir, name, mode & 07777)
         : S_ISLNK(mode) ? symlinkat(target, dir, name)
                         : mknodat(dir, name, mode, 0);
    return rc < 0 ? -errno : entry_open(dir, name);
}

int
tree_make(struct tree *t, struct tree_file *parent, const char *name,
          mode_t mode, const char *target, struct tree_file **ret)
{
    struct stat st;
    int live;

    pthread_mutex_lock(&t->lock);
    live = t->off ? -EIO : live_make(parent->live, name, mode, target);
    if (live >= 0 && fstat(live, &st) == 0) {
        *ret = file_add(t, st.st_ino, live);
        changes_add(t, &(struct tree_change){.kind = CHANGE_MAKE,
                                             .file = *ret,
                                             .parent = parent,
                                             .name = name,
                                             .mode = mode});
    }
    pthread_mutex_unlock(&t->lock);
    return live < 0 ? live : 0;
}

int
tree_link(struct tree *t, struct tree_file *f, struct tree_file *parent,
          const char *name)
{
    char path[32];
    int rc;

    snprintf(path, sizeof(path), "/proc/self/fd/%d", f->live);
    pthread_mutex_lock(&t->lock);
    rc = t->off ? -EIO
         : linkat(AT_FDCWD, path, parent->live, name, AT_SYMLINK_FOLLOW) < 0
             ? -errno
             : 0;
    if (rc == 0)
        changes_add(t, &(struct tree_change){.kind = CHANGE_LINK,
                                             .file = f,
                                             .parent = parent,
                                             .name = name});
    pthread_mutex_unlock(&t->lock);
    return rc;
}

/* Sets c->old to the file that is about to lose this entry. */
static int
file_keep_old(struct tree *t, struct tree_change *c, struct tree_file *parent,
              const char *name)
{
    int rc = file_lookup(t, parent, name, &c->old);

    if (rc < 0)
        return rc;
    c->old->sync_transaction = t->transaction;
    commit_result(t, undo_keep(t, c, parent, name));
    return 0;
}

/* Adds the change if it was made, and ends the references of its lookups. */
static int
file_end_change(struct tree *t, const struct tree_change *c, int rc)
{
    if (rc == 0)
        changes_add(t, c);
    else
        undo_release(t, c);
    if (c->old != NULL)
        file_unref(t, c->old, 1);
    if (c->file != NULL)
        file_unref(t, c->file, 1);
    return rc;
}

int
tree_remove(struct tree *t, struct tree_file *parent, const char *name,
            bool directory)
{
    struct tree_change c = {.kind = CHANGE_REMOVE,
                            .parent = parent,
                            .name = name,
                            .flags = directory ? AT_REMOVEDIR : 0,
                            .barrier = directory};
    int rc;

    pthread_mutex_lock(&t->lock);
    rc = t->off ? -EIO : file_keep_old(t, &c, parent, name);
    if (rc == 0 && unlinkat(parent->live, name, (int)c.flags) < 0)
        rc = -errno;
    rc = file_end_change(t, &c, rc);
    pthread_mutex_unlock(&t->lock);
    return rc;
}

bool
file_is_directory(const struct tree_file *f)
{
    struct stat st;

    return fstat(f->live, &st) == 0 && S_ISDIR(st.st_mode);
}

/* An exchange takes no file's name, but changes both inodes. */
static int
file_find_target(struct tree *t, struct tree_change *c)
{
    struct tree_file *other;
    int rc;

    if ((c->flags & RENAME_EXCHANGE) == 0)
        return file_keep_old(t, c, c->to, c->to_name);
    rc = file_lookup(t, c->to, c->to_name, &other);
    if (rc == 0) {
        other->sync_transaction = t->transaction;
        file_unref(t, other, 1);
    }
    return rc;
}

static int
file_rename(struct tree *t, struct tree_change *c)
{
    int rc = file_find_target(t, c);
    bool replaces = c->flags == 0 && c->old != NULL;

    if (rc == 0 || rc == -ENOENT)
        rc = file_lookup(t, c->parent, c->name, &c->file);
    if (rc < 0)
        return rc;
    if (renameat2(c->parent->live, c->name, c->to->live, c->to_name, c->flags) <
        0)
        return -errno;
    t->renames++;
    c->barrier =
        (c->flags & RENAME_EXCHANGE) != 0 ||
        ((replaces || c->to != c->parent) && file_is_directory(c->file));
    if (replaces && c->old != c->file)
        commit_result(t, writeback_replacement(t, c->file));
    return 0;
}

int
tree_rename(struct tree *t, struct tree_file *from, const char *name,
            struct tree_file *to, const char *to_name, unsigned flags)
{
    struct tree_change c = {.kind = CHANGE_RENAME,
                            .parent = from,
                            .name = name,
                            .to = to,
                            .to_name = to_name,
                            .flags = flags};
    int rc;

    pthread_mutex_lock(&t->lock);
    rc = file_end_change(t, &c, t->off ? -EIO : file_rename(t, &c));
    pthread_mutex_unlock(&t->lock);
    return rc;
}

/* ---- contents ---- */

/* Comes before each change of these bytes. */
static int
file_prepare_change(struct tree *t, struct tree_file *f, struct range r)
{
    commit_result(t, stable_file_save(t, f, r));
    return t->off ? -EIO : 0;
}

int
tree_resize(struct tree *t, struct tree_file *f, int64_t size)
{
    struct tree_change c = {.kind = CHANGE_RESIZE, .file = f, .length = size};
    int rc;

    pthread_mutex_lock(&t->lock);
    c.flags = size <= contents_size(f->live) ? RESIZE_FREES : 0;
    rc = file_prepare_change(t, f, (struct range){size, INT64_MAX});
    if (rc == 0 && ftruncate(f->live, size) < 0)
        rc = -errno;
    if (rc == 0) {
        contents_mark_clean(t, f, (struct range){size, INT64_MAX});
        /* ext4 zeroes the rest of the last block. */
        if (t->model == DISK_EXT4 && c.flags == RESIZE_FREES &&
            size % BLOCK_BYTES != 0 &&
            stable_file_block_state(f, size) >= BLOCK_PENDING)
            writeback_order(f, (struct range){size, size + 1});
        changes_add(t, &c);
        if (size == 0)
            f->rewrite = REWRITE_OPEN;
    }
    pthread_mutex_unlock(&t->lock);
    return rc;
}

int
tree_chmod(struct tree *t, struct tree_file *f, mode_t mode)
{
    struct stat st;
    int rc = 0;

    pthread_mutex_lock(&t->lock);
    if (t->off)
        rc = -EIO;
    else if (fstat(f->live, &st) < 0 || entry_chmod(f->live, mode) < 0)
        rc = -errno;
    else
        changes_add(t, &(struct tree_change){.kind = CHANGE_MODE,
                                             .file = f,
                                             .mode = mode,
                                             .old_mode = st.st_mode,
                                             .barrier = S_ISDIR(st.st_mode)});
    pthread_mutex_unlock(&t->lock);
    return rc;
}

int
tree_allocate(struct tree *t, struct tree_file *f, int mode, int64_t offset,
              int64_t length)
{
    const struct range r = {offset, offset + length};
    bool zeroes = (mode & CONTENTS_ZEROING) != 0;
    int rc;

    pthread_mutex_lock(&t->lock);
    if (zeroes)
        commit_result(t, writeback_range(t, f, r, false));
    rc = file_prepare_change(t, f, zeroes ? r : (struct range){0});
    if (rc == 0 && contents_allocate(t, f->live, mode, offset, length) < 0)
        rc = -errno;
    if (rc == 0)
        changes_add(t, &(struct tree_change){.kind = CHANGE_ALLOCATE,
                                             .file = f,
                                             .flags = (unsigned)mode,
                                             .offset = offset,
                                             .length = length});
    pthread_mutex_unlock(&t->lock);
    return rc;
}

/* If the old last block is on the disk, an append to it changes the size in the
 * journal at once. A commit then leaves zeros in place of the data. */
static void
file_grow(struct tree *t, struct tree_file *f, struct range r, int64_t old_size)
{
    int64_t block_end = blocks_around((struct range){0, old_size}).end;

    if (old_size < block_end && r.start < block_end &&
        stable_file_block_state(f, old_size) >= BLOCK_PENDING)
        changes_add(t, &(struct tree_change){
                           .kind = CHANGE_GROW,
                           .file = f,
                           .length = r.end < block_end ? r.end : block_end});
}

static int
file_write(struct tree *t, struct tree_file *f, const char *data,
           struct range r)
{
    int64_t old_size = contents_size(f->live);
    int rc = file_prepare_change(t, f, r);

    if (rc < 0)
        return rc;
    if (contents_write(t, f->live, data, (size_t)(r.end - r.start), r.start) <
        0)
        return -errno;
    contents_mark_dirty(t, f, r);
    f->sync_transaction = t->transaction; /* for its mtime */
    if (t->model == DISK_EXT4 && r.end > old_size)
        file_grow(t, f, r, old_size);
    return 0;
}

int
tree_write(struct tree *t, struct tree_file *f, const char *data, size_t size,
           int64_t offset)
{
    int rc;

    if (size == 0)
        return 0;
    pthread_mutex_lock(&t->lock);
    rc = file_write(t, f, data, (struct range){offset, offset + (int64_t)size});
    pthread_mutex_unlock(&t->lock);
    return rc;
}

int64_t
tree_unflushed_sectors(struct tree *t, const struct tree_file *f)
{
    int64_t sectors;

    pthread_mutex_lock(&t->lock);
    sectors = ranges_units(&f->dirty, TREE_SECTOR_BYTES);
    pthread_mutex_unlock(&t->lock);
    return sectors;
}
