/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Names and modes are changed in the live directory at once, so a cut undoes
 * the changes that it loses, newest first. A change commits only after the
 * earlier ones of the same entry (commit.c), so an undo finds its entries as
 * the change left them.
 *
 * A file that loses a name keeps a link in the undo directory until that change
 * commits. A removed directory was empty, and is made anew.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/file.h"
#include "devices/datafs/changes.h"

#define UNDO_NAME_SIZE 24

static void
undo_name(uint64_t link, char ret[static UNDO_NAME_SIZE])
{
    snprintf(ret, UNDO_NAME_SIZE, "%" PRIu64, link);
}

int
undo_keep(struct tree *t, struct tree_change *c, const struct tree_file *parent,
          const char *name)
{
    char kept[UNDO_NAME_SIZE];

    if (t->broken != 0 || file_is_directory(c->old))
        return 0;
    undo_name(++t->undo_count, kept);
    if (linkat(parent->live, name, t->undo, kept, 0) < 0)
        return -1;
    c->undo_link = t->undo_count;
    c->old->undo_links++;
    return 0;
}

int
undo_stat(const struct tree_file *f, struct stat *ret)
{
    if (fstat(f->live, ret) < 0)
        return -errno;
    ret->st_nlink -= f->undo_links;
    if (ret->st_ctim.tv_sec == f->undo_ctime.tv_sec &&
        ret->st_ctim.tv_nsec == f->undo_ctime.tv_nsec)
        ret->st_ctim = f->ctime;
    return 0;
}

/* The file may have another name, under which tar would see it change. */
void
undo_release(const struct tree *t, const struct tree_change *c)
{
    char kept[UNDO_NAME_SIZE];
    struct stat before, after;
    bool named;

    if (c->undo_link == 0)
        return;
    undo_name(c->undo_link, kept);
    named = undo_stat(c->old, &before) == 0 && before.st_nlink > 0;
    if (unlinkat(t->undo, kept, 0) < 0)
        return;
    c->old->undo_links--;
    if (named && fstat(c->old->live, &after) == 0) {
        c->old->undo_ctime = after.st_ctim;
        c->old->ctime = before.st_ctim;
    }
}

static int
undo_removal(const struct tree *t, const struct tree_change *c,
             const struct tree_file *parent, const char *name)
{
    char kept[UNDO_NAME_SIZE];
    struct stat st;
    CLEANUP_CLOSE int fd = -1;

    if (c->undo_link != 0) {
        undo_name(c->undo_link, kept);
        return renameat(t->undo, kept, parent->live, name);
    }
    if (fstat(c->old->live, &st) < 0 || mkdirat(parent->live, name, 0700) < 0)
        return -1;
    fd = openat(parent->live, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || dup3(fd, c->old->live, O_CLOEXEC) < 0)
        return -1;
    return entry_chmod(fd, st.st_mode);
}

/* The POSIX model may have committed entries of a directory that is lost. */
static int
undo_creation(const struct tree_change *c)
{
    CLEANUP_FREE char *path = NULL;
    struct error err = {0};

    if (!S_ISDIR(c->mode))
        return unlinkat(c->parent->live, c->name, 0);
    path = xasprintf("/proc/self/fd/%d/%s", c->parent->live, c->name);
    if (dir_remove(path, &err) == 0)
        return 0;
    errno = err.code != 0 ? err.code : EIO;
    return -1;
}

/* A rename between two names of one file changed nothing. */
static int
undo_rename(const struct tree *t, const struct tree_change *c)
{
    if (c->old == c->file)
        return 0;
    if (renameat2(c->to->live, c->to_name, c->parent->live, c->name,
                  c->flags & RENAME_EXCHANGE) < 0)
        return -1;
    return c->old == NULL ? 0 : undo_removal(t, c, c->to, c->to_name);
}

static int
undo_change(const struct tree *t, const struct tree_change *c)
{
    switch (c->kind) {
    case CHANGE_MAKE:
    case CHANGE_LINK:
        return undo_creation(c);
    case CHANGE_REMOVE:
        return undo_removal(t, c, c->parent, c->name);
    case CHANGE_RENAME:
        return undo_rename(t, c);
    case CHANGE_MODE:
        return entry_chmod(c->file->live, c->old_mode);
    default:
        return 0; /* stable-file.h has the contents */
    }
}

int
undo_changes(const struct tree *t)
{
    CLEANUP_FREE const struct tree_change **all =
        xcalloc(t->change_count + 1, sizeof(const struct tree_change *));
    size_t count = 0;

    for (const struct tree_change *c = t->first; c != NULL; c = c->next)
        all[count++] = c;
    while (count > 0)
        if (undo_change(t, all[--count]) < 0)
            return -1;
    return 0;
}
