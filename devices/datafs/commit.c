/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The journal: changes become stable in their order. The tree's lock is held
 * for all of it, so that a cut finds it done or not begun.
 *
 * The POSIX model commits a change before earlier ones that it does not depend
 * on. A file that is flushed before its name is lost with that name.
 *
 * Failure modes: if the stable state cannot be kept (no space), the tree is
 * broken: this flush and all later ones fail, as on a disk that is broken.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/arena.h"
#include "devices/datafs/changes.h"
#include "devices/datafs/stable-file.h"

/* ---- the list of changes ---- */

/* This runs when a change is made and again when it commits, so the last change
 * of a block decides both times. */
static void
change_map_blocks(const struct tree_change *c, enum block_state written)
{
    const struct range r = {c->offset, c->offset + c->length};

    if (c->kind == CHANGE_CONTENTS)
        blocks_raise(&c->file->blocks, r, written);
    if (c->kind == CHANGE_RESIZE && c->flags == RESIZE_FREES)
        blocks_punch(&c->file->blocks, (struct range){c->length, INT64_MAX});
    if (c->kind != CHANGE_ALLOCATE)
        return;
    if ((c->flags & CONTENTS_ZEROING) != 0)
        blocks_punch(&c->file->blocks, r);
    if ((c->flags & FALLOC_FL_PUNCH_HOLE) == 0)
        blocks_raise(&c->file->blocks, r, BLOCK_UNWRITTEN);
}

/* Notes which flushes must commit the change. */
static void
change_join_transaction(const struct tree *t, const struct tree_change *c)
{
    if (c->file == NULL || c->kind == CHANGE_CONTENTS)
        return;
    c->file->sync_transaction = t->transaction;
    if (c->kind == CHANGE_RESIZE && c->length == c->file->stable.size)
        return;
    if (c->kind != CHANGE_LINK && c->kind != CHANGE_RENAME &&
        c->kind != CHANGE_MODE)
        c->file->datasync_transaction = t->transaction;
}

void
changes_add(struct tree *t, const struct tree_change *c)
{
    struct tree_change *new = xcalloc(1, sizeof(*new));
    struct tree_file *const files[] = {c->file, c->parent, c->to, c->old};

    *new = *c;
    new->name = xstrdup_or_null(c->name);
    new->to_name = xstrdup_or_null(c->to_name);
    for (size_t i = 0; i < ARRAY_LEN(files); i++)
        if (files[i] != NULL)
            files[i]->references++;
    new->serial = ++t->serial;
    new->since_ns = t->now_ns;
    t->held_bytes += c->data == NULL ? 0 : c->length;
    change_map_blocks(c, BLOCK_PENDING);
    change_join_transaction(t, c);
    *t->last = new;
    t->last = &new->next;
    t->change_count++;
}

void
changes_forget_at(struct tree *t, struct tree_change **at)
{
    struct tree_change *c = *at;
    struct tree_file *const files[] = {c->file, c->parent, c->to, c->old};

    *at = c->next;
    if (*at == NULL)
        t->last = at;
    t->change_count--;
    undo_release(t, c);
    for (size_t i = 0; i < ARRAY_LEN(files); i++)
        if (files[i] != NULL)
            file_unref(t, files[i], 1);
    t->held_bytes -= c->data == NULL ? 0 : c->length;
    free(c->data);
    free((char *)c->name);
    free((char *)c->to_name);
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

/* ---- making a change stable ---- */

void
file_make_stable(struct tree_file *f)
{
    f->stable.links += !f->stable.made;
    f->stable.made = true;
}

/* -1 with errno. */
static int
change_do(const struct tree *t, const struct tree_change *c)
{
    struct tree_file *f = c->file;

    if (c->kind == CHANGE_MAKE || c->parent == NULL)
        file_make_stable(f);
    if (c->old != NULL && c->old != f)
        c->old->stable.links--;
    change_map_blocks(c, BLOCK_WRITTEN);
    switch (c->kind) {
    case CHANGE_LINK:
        f->stable.links++;
        return 0;
    case CHANGE_RESIZE:
        stable_file_resize(f, c->length);
        return 0;
    case CHANGE_GROW:
        /* The parts of a large direct write can overtake each other. */
        stable_file_resize(f, MAX(c->length, f->stable.size));
        return 0;
    case CHANGE_ALLOCATE:
        stable_file_allocate(f, (int)c->flags,
                             (struct range){c->offset, c->offset + c->length});
        return 0;
    case CHANGE_CONTENTS:
        return stable_file_write(t, f, c->data, (size_t)c->length, c->offset);
    default:
        return 0; /* it is stable once no cut can undo it */
    }
}

/* ---- commit ---- */

int
commit_result(struct tree *t, int rc)
{
    if (rc < 0 && t->broken == 0) {
        t->broken = errno;
        fprintf(stderr, "the stable state cannot be kept up: %s\n",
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

int
changes_commit_all(struct tree *t)
{
    for (struct tree_change *c = t->first; c != NULL; c = c->next)
        c->wanted = true;
    t->transaction++;
    return changes_commit_wanted(t);
}

int
changes_commit_file(struct tree *t, const struct tree_file *f)
{
    for (struct tree_change *c = t->first; c != NULL; c = c->next)
        c->wanted =
            c->parent == NULL ? c->file == f : c->parent == f || c->to == f;
    changes_want_dependencies(t);
    return changes_commit_wanted(t);
}
