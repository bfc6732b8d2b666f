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
#include "harness/devices/datafs/disk-log.h"
#include "harness/devices/datafs/remake.h"
#include "harness/devices/datafs/tree.h"

/* As in commit.c, on the clock of the log. */
#define REMAKE_CHANGES_NS (5 * NS_PER_S)
#define REMAKE_CONTENTS_NS (30 * NS_PER_S)

struct remake_file {
    uint64_t number; /* in the log */
    struct tree_file *file;
    int64_t written_ns; /* since its last flush; -1: not */
};

struct remake {
    struct tree tree;
    void *files;        /* of search.h */
    int64_t changed_ns; /* the first change that no flush took along; -1 */
    int64_t now_ns;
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
    }
    f->file = file;
    f->written_ns = -1;
}

/* ---- what the kernel did unasked ---- */

static struct remake *remake_ageing; /* twalk() hands nothing on */

static void
remake_age_file(const void *node, VISIT visit, int depth)
{
    struct remake_file *f = *(struct remake_file *const *)node;
    struct remake *r = remake_ageing;

    (void)depth;
    if ((visit == postorder || visit == leaf) && f->written_ns >= 0 &&
        r->now_ns - f->written_ns > REMAKE_CONTENTS_NS) {
        tree_sync(&r->tree, f->file);
        f->written_ns = -1;
    }
}

static void
remake_age(struct remake *r)
{
    if (r->tree.model != DISK_EXT4)
        return;
    if (r->changed_ns >= 0 && r->now_ns - r->changed_ns > REMAKE_CHANGES_NS) {
        tree_sync(&r->tree, NULL);
        r->changed_ns = -1;
    }
    remake_ageing = r;
    twalk(r->files, remake_age_file);
}

/* ---- doing it again ---- */

static int
remake_make(struct remake *r, const struct disk_event *e)
{
    struct tree_file *parent = remake_file(r, e->parent), *made = NULL;
    int rc =
        parent == NULL || e->name == NULL
            ? -EINVAL
            : tree_make(&r->tree, parent, e->name, e->mode, e->target, &made);

    if (rc == 0)
        remake_name(r, e->file, made);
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

static int
remake_contents(struct remake *r, const struct disk_event *e)
{
    struct remake_file *f = remake_find(r, e->file);

    if (f == NULL)
        return -EINVAL;
    switch (e->kind) {
    case DISK_WRITE:
        if (f->written_ns < 0)
            f->written_ns = e->time_ns;
        return tree_write(&r->tree, f->file, e->data, e->size, e->offset);
    case DISK_RESIZE:
        return tree_resize(&r->tree, f->file, e->length);
    case DISK_MODE:
        return tree_chmod(&r->tree, f->file, e->mode);
    case DISK_ALLOCATE:
        return tree_allocate(&r->tree, f->file, (int)e->flags, e->offset,
                             e->length);
    default:
        return -EINVAL;
    }
}

static int
remake_sync(struct remake *r, const struct disk_event *e)
{
    struct remake_file *f = e->file == 0 ? NULL : remake_find(r, e->file);

    r->changed_ns = -1;
    if (f != NULL)
        f->written_ns = -1;
    return tree_sync(&r->tree, f == NULL ? NULL : f->file);
}

static int
remake_event(struct remake *r, const struct disk_event *e)
{
    /* Once a second is enough for what takes five. */
    if (e->time_ns - r->now_ns > NS_PER_S) {
        r->now_ns = e->time_ns;
        remake_age(r);
    }
    if (e->kind == DISK_BOOT) {
        remake_name(r, e->file, r->tree.root);
        return 0;
    }
    if (e->kind == DISK_SYNC)
        return remake_sync(r, e);
    if (r->changed_ns < 0 && e->kind != DISK_WRITE)
        r->changed_ns = e->time_ns;
    if (e->kind == DISK_MAKE)
        return remake_make(r, e);
    return e->kind == DISK_LINK || e->kind == DISK_REMOVE ||
                   e->kind == DISK_RENAME
               ? remake_names(r, e)
               : remake_contents(r, e);
}

static int
remake_all(struct remake *r, struct disk_reader *in, int64_t at_ns)
{
    struct disk_event e;
    int rc = 0;

    while (rc == 0 && disk_reader_next(in, &e) && e.time_ns <= at_ns)
        rc = remake_event(r, &e);
    return rc;
}

int
disk_remake(const char *log, int64_t at_ns, enum disk_model model,
            const struct cut_spec *spec, const char *dir, FILE *list,
            struct cut_result *ret)
{
    CLEANUP_FREE char *live = xasprintf("%s.live", dir);
    struct disk_reader *in = disk_reader_open(log);
    struct remake r = {.changed_ns = -1};
    struct error ignored = {0};
    int rc;

    if (in == NULL)
        return -errno;
    rc = !disk_reader_seek_boot(in, at_ns) ? -ENOENT
         : dir_make(live, 0755, &ignored) < 0 ||
                 dir_make(dir, 0755, &ignored) < 0
             ? -EIO
             : tree_open(&r.tree, live, dir);
    if (rc == 0) {
        tree_set_model(&r.tree, model);
        rc = remake_all(&r, in, at_ns);
        if (rc == 0)
            rc = tree_cut(&r.tree, spec, list, ret);
        tree_close(&r.tree);
    }
    tdestroy(r.files, free);
    disk_reader_close(in);
    dir_remove(live, &ignored);
    return rc;
}
