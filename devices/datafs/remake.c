/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <search.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/compare.h"
#include "base/file.h"
#include "devices/datafs/disk-log.h"
#include "devices/datafs/remake.h"
#include "devices/datafs/tree.h"

struct remake_file {
    uint64_t number; /* in the log */
    struct tree_file *file;
};

struct remake {
    struct tree tree;
    void *files;  /* of search.h */
    bool booting; /* the events describe what the node found */
};

COMPARATOR(remake_compare, struct remake_file, ASC(number));

static struct remake_file *
remake_find(struct remake *r, uint64_t number)
{
    const struct remake_file wanted = {.number = number};
    struct remake_file **found = tfind(&wanted, &r->files, remake_compare);

    return found == NULL ? NULL : *found;
}

static struct tree_file *
remake_file(struct remake *r, uint64_t number)
{
    const struct remake_file *f = remake_find(r, number);

    return f == NULL ? NULL : f->file;
}

/* A number comes again when its file is gone. */
static void
remake_name(struct remake *r, uint64_t number, struct tree_file *file)
{
    struct remake_file *f = remake_find(r, number);

    if (f == NULL) {
        f = xcalloc(1, sizeof(*f));
        f->number = number;
        tsearch(f, &r->files, remake_compare);
    } else if (f->file != r->tree.root) {
        tree_forget(&r->tree, f->file, 1);
    }
    f->file = file;
}

/* ---- doing it again ---- */

/* A boot lists a file once for each of its names. */
static int
remake_make(struct remake *r, const struct disk_event *e)
{
    struct tree_file *parent = remake_file(r, e->parent);
    struct tree_file *f = remake_file(r, e->file);
    int rc;

    if (parent == NULL || e->name == NULL ||
        (S_ISLNK(e->mode) && e->target == NULL))
        return -EINVAL;
    if (r->booting && f != NULL)
        return tree_link(&r->tree, f, parent, e->name);
    rc = tree_make(&r->tree, parent, e->name, e->mode, e->target, &f);
    if (rc == 0)
        remake_name(r, e->file, f);
    return rc;
}

static int
remake_names(struct remake *r, const struct disk_event *e)
{
    struct tree_file *parent = remake_file(r, e->parent);
    struct tree_file *to = remake_file(r, e->to), *f = remake_file(r, e->file);

    if (parent == NULL || e->name == NULL)
        return -EINVAL;
    if (e->kind == DISK_REMOVE)
        return tree_remove(&r->tree, parent, e->name, e->flags != 0);
    if (e->kind == DISK_LINK)
        return f == NULL ? -EINVAL : tree_link(&r->tree, f, parent, e->name);
    return to == NULL || e->target == NULL
               ? -EINVAL
               : tree_rename(&r->tree, parent, e->name, to, e->target,
                             e->flags);
}

int
disk_apply(struct tree *t, struct tree_file *f, const struct disk_event *e)
{
    struct range r = RANGE_ALL;
    int64_t length = e->kind == DISK_WRITE ? (int64_t)e->size : e->length;
    int rc;

    if (e->offset < 0 || length < 0 || length > INT64_MAX - e->offset)
        return -EINVAL;
    r.start = e->offset;
    if (length > 0)
        r.end = e->offset + length;
    switch (e->kind) {
    case DISK_WRITE:
        if ((e->flags & DISK_WRITE_DIRECT) != 0)
            return tree_write_direct(t, f, e->data, e->size, e->offset);
        rc = tree_write(t, f, e->data, e->size, e->offset);
        return rc == 0 && (e->flags & DISK_WRITE_CLOSES) != 0
                   ? tree_note_close(t, f)
                   : rc;
    case DISK_SYNC:
        return (e->flags & DISK_SYNC_ONE) == 0
                   ? tree_sync(t, f)
                   : tree_flush(t, f, (e->flags & DISK_SYNC_DATA) != 0, r);
    case DISK_WRITE_BACK:
        return tree_write_back(t, f, r);
    case DISK_OPEN:
        tree_note_open(t, f);
        return 0;
    case DISK_CLOSE:
        return tree_note_close(t, f);
    case DISK_RESIZE:
        return tree_resize(t, f, e->length);
    case DISK_MTIME:
        return tree_set_mtime(t, f, e->mtime);
    case DISK_MODE:
        return tree_chmod(t, f, e->mode);
    case DISK_ALLOCATE:
        return tree_allocate(t, f, (int)e->flags, e->offset, e->length);
    default:
        return -EINVAL;
    }
}

static int
remake_contents(struct remake *r, const struct disk_event *e)
{
    struct tree_file *f = remake_file(r, e->file);
    int rc = f == NULL ? -EINVAL : disk_apply(&r->tree, f, e);
    struct stat st;

    /* The node knew nothing of the past of the files that it found. */
    if (rc == 0 && r->booting && e->kind == DISK_SYNC &&
        fstat(f->live, &st) == 0) {
        blocks_reset(&f->blocks, st.st_size);
        f->rewrite = REWRITE_NONE;
    }
    return rc;
}

static int
remake_event(struct remake *r, const struct disk_event *e)
{
    if (e->time_ns > r->tree.now_ns && e->time_ns - r->tree.now_ns >= NS_PER_S)
        tree_age(&r->tree, e->time_ns);
    if (e->kind == DISK_BOOT) {
        r->booting = true;
        remake_name(r, e->file, r->tree.root);
        return 0;
    }
    if (e->kind == DISK_SYNC && e->file == 0) {
        r->booting = false;
        return tree_sync(&r->tree, NULL);
    }
    if (e->kind == DISK_MAKE)
        return remake_make(r, e);
    return e->kind == DISK_LINK || e->kind == DISK_REMOVE ||
                   e->kind == DISK_RENAME
               ? remake_names(r, e)
               : remake_contents(r, e);
}

size_t
disk_modified_files(const struct disk_event *e,
                    uint64_t ret[static DISK_MODIFIED_MAX])
{
    switch (e->kind) {
    case DISK_MAKE:
    case DISK_RENAME:
        ret[0] = e->parent;
        ret[1] = e->kind == DISK_MAKE ? e->file : e->to;
        return 2;
    case DISK_LINK:
    case DISK_REMOVE:
        ret[0] = e->parent;
        return 1;
    case DISK_RESIZE:
    case DISK_ALLOCATE:
    case DISK_WRITE:
        ret[0] = e->file;
        return 1;
    default:
        return 0;
    }
}

/* The event has been applied, so its files are known. */
static int
remake_mtimes(struct remake *r, const struct disk_event *e)
{
    uint64_t files[DISK_MODIFIED_MAX];
    size_t count = e->mtime.tv_sec == 0 ? 0 : disk_modified_files(e, files);
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < count; i++)
        rc = tree_set_mtime(&r->tree, remake_file(r, files[i]), e->mtime);
    return rc;
}

static int
remake_all(struct remake *r, struct disk_reader *in, int64_t at_ns)
{
    struct disk_event e;
    int rc = 0;

    while (rc == 0 && disk_reader_next(in, &e) && e.time_ns <= at_ns)
        rc = remake_event(r, &e) ?: remake_mtimes(r, &e);
    return rc < 0 || at_ns == INT64_MAX ? rc : tree_age(&r->tree, at_ns);
}

int
disk_remake(const char *log, int64_t at_ns, enum disk_model model,
            const struct cut_spec *spec, const char *dir, FILE *list,
            struct cut_result *ret)
{
    CLEANUP_FREE char *undo = xasprintf("%s.undo", dir);
    struct disk_reader *in = disk_reader_open(log);
    struct remake r = {0};
    struct error ignored = {0};
    int rc;

    if (in == NULL)
        return -errno;
    rc = disk_reader_end_ns(in) != INT64_MAX && at_ns >= disk_reader_end_ns(in)
             ? -ENODATA
         : !disk_reader_seek_boot(in, at_ns) ? -ENOENT
         : dir_make(undo, 0700, &ignored) < 0 ||
                 dir_make(dir, 0755, &ignored) < 0
             ? -EIO
             : tree_open(&r.tree, dir, undo);
    if (rc == 0) {
        r.tree.sparse = true;
        tree_set_model(&r.tree, model);
        rc = remake_all(&r, in, at_ns);
        if (rc == 0)
            rc = tree_cut(&r.tree, spec, list, ret);
        tree_close(&r.tree);
    }
    tdestroy(r.files, free);
    disk_reader_close(in);
    dir_remove(undo, &ignored);
    return rc;
}
