/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stable directory: changes are done there again in their order, then the
 * contents that go with them are copied.  The tree's lock is held for all of
 * it, so that a cut finds it done or not begun.
 *
 * The POSIX model commits a change before earlier ones that it does not depend
 * on. A file that is flushed before its name waits in the directory
 * COMMIT_LIMBO, which a cut removes.
 *
 * Failure modes: a change that cannot be done again (no space) breaks the tree:
 * this flush and all later ones fail, as on a disk that is broken.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "harness/devices/datafs/changes.h"

#define COMMIT_CHANGES_NS (5 * NS_PER_S)
#define COMMIT_CONTENTS_NS (30 * NS_PER_S)
#define COMMIT_CHUNK_BYTES (128 << 10)
/* Each pending change keeps files open, so the POSIX model commits all of them
 * when there are more. */
#define COMMIT_PENDING_MAX 1000
#define COMMIT_LIMBO ".ordeal-limbo" /* in the stable root */

/* ---- the list of changes ---- */

void
changes_add(struct tree *t, const struct tree_change *c)
{
    struct tree_change *new = xcalloc(1, sizeof(*new));
    struct tree_file *const files[] = {c->file, c->parent, c->to};

    *new = *c;
    new->name = xstrdup_or_null(c->name);
    new->to_name = xstrdup_or_null(c->to_name);
    new->target = xstrdup_or_null(c->target);
    for (size_t i = 0; i < ARRAY_LEN(files); i++)
        if (files[i] != NULL)
            files[i]->references++;
    if (t->first == NULL)
        t->changed_ns = clock_now_ns(clock_monotonic());
    *t->last = new;
    t->last = &new->next;
    t->change_count++;
}

static void
changes_forget_at(struct tree *t, struct tree_change **at)
{
    struct tree_change *c = *at;
    struct tree_file *const files[] = {c->file, c->parent, c->to};

    *at = c->next;
    if (*at == NULL)
        t->last = at;
    t->change_count--;
    for (size_t i = 0; i < ARRAY_LEN(files); i++)
        if (files[i] != NULL)
            file_unref(t, files[i], 1);
    free((char *)c->name);
    free((char *)c->to_name);
    free((char *)c->target);
    free(c);
}

void
changes_forget(struct tree *t)
{
    while (t->first != NULL)
        changes_forget_at(t, &t->first);
}

/* ---- dependencies ---- */

static bool
change_names(const struct tree_change *c, const struct tree_file *directory,
             const char *name)
{
    return directory != NULL &&
           ((c->parent == directory && strcmp(c->name, name) == 0) ||
            (c->to == directory && strcmp(c->to_name, name) == 0));
}

static bool
change_needs(const struct tree *t, const struct tree_change *later,
             const struct tree_change *earlier)
{
    if (later->barrier || (t->model == DISK_EXT4 && !later->own))
        return true;
    /* A file that lost its last name cannot be linked, and a directory's old
     * mode may forbid the later change. */
    if (earlier->kind == CHANGE_LINK ||
        (earlier->kind == CHANGE_MODE && earlier->barrier))
        return earlier->own || !later->own;
    if (later->parent == NULL)
        return earlier->parent == NULL && earlier->file == later->file;
    return change_names(earlier, later->parent, later->name) ||
           change_names(earlier, later->to, later->to_name) ||
           (later->kind == CHANGE_LINK && earlier->kind == CHANGE_MAKE &&
            earlier->file == later->file);
}

void
changes_want_dependencies(struct tree *t)
{
    CLEANUP_FREE struct tree_change **all =
        xcalloc(2 * t->change_count + 1, sizeof(struct tree_change *));
    struct tree_change **wanted = all + t->change_count;
    size_t count = 0, wanted_count = 0;

    for (struct tree_change *c = t->first; c != NULL; c = c->next)
        all[count++] = c;
    while (count > 0) {
        struct tree_change *c = all[--count];

        for (size_t i = 0; i < wanted_count && !c->wanted; i++)
            c->wanted = change_needs(t, wanted[i], c);
        if (c->wanted)
            wanted[wanted_count++] = c;
    }
}

/* ---- doing a change again ---- */

static int
change_make_at(const struct tree_change *c, int dir, const char *name)
{
    int rc = 0;

    if (S_ISREG(c->mode)) {
        c->file->stable = openat(
            dir, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, c->mode & 07777);
        return c->file->stable < 0 ? -1 : 0;
    }
    if (S_ISDIR(c->mode))
        rc = mkdirat(dir, name, c->mode & 07777);
    else if (S_ISLNK(c->mode))
        rc = symlinkat(c->target, dir, name);
    else
        rc = mknodat(dir, name, c->mode, 0);
    if (rc == 0)
        c->file->stable = entry_open(dir, name);
    return rc < 0 || c->file->stable < 0 ? -1 : 0;
}

static void
limbo_path(const struct tree_file *f, char ret[static 64])
{
    snprintf(ret, 64, COMMIT_LIMBO "/%llu", (unsigned long long)f->ino);
}

/* Gives a file whose creation is pending a stable inode. NULL is fine. */
static int
limbo_add(struct tree *t, struct tree_file *f)
{
    const struct tree_change *c = t->first;
    char path[64];

    if (f == NULL || f->stable >= 0)
        return 0;
    while (c->kind != CHANGE_MAKE || c->file != f)
        c = c->next;
    if (mkdirat(t->root->stable, COMMIT_LIMBO, 0700) < 0 && errno != EEXIST)
        return -1;
    limbo_path(f, path);
    return change_make_at(c, t->root->stable, path);
}

int
limbo_remove(struct tree *t)
{
    CLEANUP_FREE char *path =
        xasprintf("/proc/self/fd/%d/" COMMIT_LIMBO, t->root->stable);
    struct error err = {0};

    if (dir_remove(path, &err) == 0)
        return 0;
    errno = err.code != 0 ? err.code : EIO;
    return -1;
}

static int
change_make(const struct tree *t, const struct tree_change *c)
{
    char path[64];

    if (c->file->stable < 0)
        return change_make_at(c, c->parent->stable, c->name);
    limbo_path(c->file, path);
    return renameat(t->root->stable, path, c->parent->stable, c->name);
}

static int
change_link(const struct tree_change *c)
{
    char path[32];

    snprintf(path, sizeof(path), "/proc/self/fd/%d", c->file->stable);
    return linkat(AT_FDCWD, path, c->parent->stable, c->name,
                  AT_SYMLINK_FOLLOW);
}

/* -1 with errno. */
static int
change_do(struct tree *t, const struct tree_change *c)
{
    if (limbo_add(t, c->parent != NULL ? c->parent : c->file) < 0 ||
        limbo_add(t, c->to) < 0)
        return -1;
    switch (c->kind) {
    case CHANGE_MAKE:
        return change_make(t, c);
    case CHANGE_LINK:
        return change_link(c);
    case CHANGE_REMOVE:
        return unlinkat(c->parent->stable, c->name, (int)c->flags);
    case CHANGE_RENAME:
        return renameat2(c->parent->stable, c->name, c->to->stable, c->to_name,
                         c->flags);
    case CHANGE_RESIZE:
        return ftruncate(c->file->stable, c->length);
    case CHANGE_MODE:
        return entry_chmod(c->file->stable, c->mode);
    case CHANGE_ALLOCATE:
        return fallocate(c->file->stable, (int)c->flags, c->offset, c->length);
    }
    errno = EINVAL;
    return -1;
}

/* ---- contents ---- */

int
contents_copy(const struct tree_file *f, struct range r)
{
    char chunk[COMMIT_CHUNK_BYTES];

    while (r.start < r.end) {
        int64_t left = r.end - r.start;
        ssize_t n = pread(
            f->live, chunk,
            left < COMMIT_CHUNK_BYTES ? (size_t)left : sizeof(chunk), r.start);

        if (n == 0) /* it was cut short since */
            return 0;
        if (n > 0)
            n = pwrite(f->stable, chunk, (size_t)n, r.start);
        if (n < 0)
            return -1;
        r.start += n;
    }
    return 0;
}

/* The file may be gone with this. */
static void
contents_clean(struct tree *t, struct tree_file *f)
{
    t->ordered_count -= f->ordered ? 1 : 0;
    f->ordered = false;
    ranges_clear(&f->dirty);
    file_unref(t, f, 1);
}

static int
contents_flush(struct tree *t, struct tree_file *f)
{
    if (f->dirty.count == 0)
        return 0;
    if (limbo_add(t, f) < 0)
        return -1;
    if (!file_is_gone(f))
        for (unsigned i = 0; i < f->dirty.count; i++)
            if (contents_copy(f, f->dirty.list[i]) < 0)
                return -1;
    contents_clean(t, f);
    return 0;
}

/* Of files with a place in the stable directory: what goes with the changes
 * there, what is older, and what is gone. */
static int
contents_flush_each(struct tree *t, int64_t dirty_before_ns)
{
    for (size_t i = 0; i < TREE_BUCKETS; i++) {
        struct tree_file *next;

        for (struct tree_file *f = t->buckets[i]; f != NULL; f = next) {
            next = f->next;
            if (f->stable >= 0 && f->dirty.count > 0 &&
                (f->ordered || f->dirty_since_ns < dirty_before_ns ||
                 file_is_gone(f)) &&
                contents_flush(t, f) < 0)
                return -1;
        }
    }
    return 0;
}

/* ---- commit ---- */

int
commit_result(struct tree *t, int rc)
{
    if (rc < 0 && t->broken == 0) {
        t->broken = errno;
        fprintf(stderr, "the stable directory cannot be kept up: %s\n",
                strerror(errno));
    }
    return t->broken != 0 ? -EIO : 0;
}

int
changes_commit_wanted(struct tree *t)
{
    for (struct tree_change **at = &t->first; *at != NULL;) {
        if (!(*at)->wanted)
            at = &(*at)->next;
        else if (change_do(t, *at) < 0)
            return -1;
        else
            changes_forget_at(t, at);
    }
    return 0;
}

/* All changes, and the contents that go with them. */
static int
commit_changes(struct tree *t)
{
    if (t->first == NULL)
        return 0;
    for (struct tree_change *c = t->first; c != NULL; c = c->next)
        c->wanted = true;
    if (changes_commit_wanted(t) < 0)
        return -1;
    return t->ordered_count == 0 ? 0 : contents_flush_each(t, INT64_MIN);
}

/* Commits the file's size and mode, and a directory's entries. */
static int
commit_file(struct tree *t, const struct tree_file *f)
{
    for (struct tree_change *c = t->first; c != NULL; c = c->next)
        c->wanted =
            c->parent == NULL ? c->file == f : c->parent == f || c->to == f;
    changes_want_dependencies(t);
    return changes_commit_wanted(t);
}

int
tree_sync(struct tree *t, struct tree_file *f)
{
    int rc = -1;

    pthread_mutex_lock(&t->lock);
    if (t->broken == 0)
        rc = t->model == DISK_POSIX && f != NULL && f != t->root
                 ? commit_file(t, f)
                 : commit_changes(t);
    if (rc == 0 && f == t->root)
        rc = contents_flush_each(t, INT64_MAX);
    else if (rc == 0 && f != NULL)
        rc = contents_flush(t, f);
    rc = commit_result(t, rc);
    pthread_mutex_unlock(&t->lock);
    return rc;
}

static int
commit_aged(struct tree *t, int64_t now_ns)
{
    bool posix = t->model == DISK_POSIX;

    if ((posix ? t->change_count > COMMIT_PENDING_MAX
               : t->changed_ns <= now_ns - COMMIT_CHANGES_NS) &&
        commit_changes(t) < 0)
        return -1;
    if (posix)
        return contents_flush_each(t, INT64_MIN);
    return t->first != NULL
               ? 0
               : contents_flush_each(t, now_ns - COMMIT_CONTENTS_NS);
}

int
tree_age(struct tree *t, int64_t now_ns)
{
    int rc;

    pthread_mutex_lock(&t->lock);
    rc = commit_result(t, t->broken != 0 ? -1 : commit_aged(t, now_ns));
    pthread_mutex_unlock(&t->lock);
    return rc;
}
