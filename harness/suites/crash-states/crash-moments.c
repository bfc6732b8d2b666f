/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <search.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/arena.h"
#include "base/compare.h"
#include "base/log.h"
#include "harness/devices/datafs/disk-log.h"
#include "harness/devices/datafs/operation.h"
#include "harness/devices/datafs/ranges.h"
#include "harness/suites/crash-states/crash-moments.h"

#define MOMENTS_SECTOR_BYTES 512
#define MOMENTS_PATH_MAX 4096
#define MOMENTS_DEPTH_MAX 64

/* ---- the paths of a log's inodes ---- */

struct inode {
    uint64_t number, parent;
    char *name;
    struct ranges unflushed;
    int64_t written; /* bytes, in all */
};

struct names {
    void *inodes;    /* of search.h */
    json_t *entries; /* "PARENT/NAME": the inode's number */
};

COMPARATOR(inode_compare, struct inode, ASC(number));

static void
inode_free(void *p)
{
    struct inode *i = p;

    ranges_clear(&i->unflushed);
    free(i->name);
    free(i);
}

/* An inode without a name is the root. */
static struct inode *
names_inode(struct names *n, uint64_t number)
{
    struct inode **found =
        tfind(&(struct inode){.number = number}, &n->inodes, inode_compare);
    struct inode *i;

    if (found != NULL)
        return *found;
    i = xcalloc(1, sizeof(*i));
    i->number = number;
    tsearch(i, &n->inodes, inode_compare);
    return i;
}

static void
names_set(struct names *n, struct inode *i, uint64_t parent, const char *name)
{
    CLEANUP_FREE char *key = xasprintf("%" PRIu64 "/%s", parent, name);

    free(i->name);
    i->name = xstrdup(name);
    i->parent = parent;
    json_object_set_new_nocheck(n->entries, key,
                                json_integer((json_int_t)i->number));
}

static struct inode *
names_lookup(struct names *n, uint64_t parent, const char *name)
{
    CLEANUP_FREE char *key = xasprintf("%" PRIu64 "/%s", parent, name);

    return names_inode(
        n, (uint64_t)json_integer_value(json_object_get(n->entries, key)));
}

/* Returns the path, which lies at the end of 'buffer'. */
static const char *
names_path(struct names *n, const struct inode *i,
           char buffer[static MOMENTS_PATH_MAX])
{
    size_t at = MOMENTS_PATH_MAX - 1;

    buffer[at] = '\0';
    for (int depth = 0; i->name != NULL && depth < MOMENTS_DEPTH_MAX; depth++) {
        size_t len = strlen(i->name);

        if (len >= at)
            break;
        at -= len + 1;
        buffer[at] = '/';
        memcpy(buffer + at + 1, i->name, len);
        i = names_inode(n, i->parent);
    }
    return at == MOMENTS_PATH_MAX - 1 ? "." : buffer + at + 1;
}

/* ---- the moments of each class ---- */

struct moment {
    int64_t at_ns;
    int64_t at_risk, written; /* the file's unflushed sectors, and bytes */
    const char *node;
    const struct moment_class *of;
};

struct moment_class {
    enum file_operation operation;
    char file[FILE_PATTERN_MAX];
    struct moment *moments;
    size_t count, quota;
    int rank; /* the lowest get their turn first */
};

struct search {
    int64_t from_ns, to_ns;
    json_t *index; /* "OPERATION FILE": the place in 'classes' */
    struct moment_class *classes;
    size_t count;
};

/* Makes space for item 'count' of an array that doubles. */
static void *
moments_grow(void *items, size_t count, size_t size)
{
    return (count & (count - 1)) == 0 ? xrealloc(items, (2 * count + 1) * size)
                                      : items;
}

static void
moments_add(struct search *s, enum file_operation operation, const char *path,
            struct moment m)
{
    struct moment_class new = {.operation = operation, .rank = 2}, *c;
    char key[FILE_PATTERN_MAX + 16];

    file_mask(path, new.file);
    snprintf(key, sizeof(key), "%d %s", (int)operation, new.file);
    if (json_object_get(s->index, key) == NULL) {
        s->classes = moments_grow(s->classes, s->count, sizeof(new));
        s->classes[s->count] = new;
        json_object_set_new(s->index, key,
                            json_integer((json_int_t)s->count++));
    }
    c = &s->classes[json_integer_value(json_object_get(s->index, key))];
    c->moments = moments_grow(c->moments, c->count, sizeof(m));
    c->moments[c->count++] = m;
    /* What tears or destroys data comes first, what only adds a name last. */
    if (operation == FILE_RENAME || operation == FILE_TRUNCATE ||
        (operation == FILE_FSYNC && m.at_risk > 1))
        c->rank = 0;
    else if (c->rank > 1 &&
             (operation == FILE_UNLINK || operation == FILE_FSYNC))
        c->rank = 1;
}

/* Returns FILE_OPERATION_COUNT for an event that is no class of operation. */
static enum file_operation
moments_operation(const struct disk_event *e)
{
    switch (e->kind) {
    case DISK_MAKE:
        return S_ISDIR(e->mode) ? FILE_MKDIR : FILE_CREATE;
    case DISK_LINK:
        return FILE_LINK;
    case DISK_REMOVE:
        return e->flags != 0 ? FILE_RMDIR : FILE_UNLINK;
    case DISK_RENAME:
        return FILE_RENAME;
    case DISK_RESIZE:
        return FILE_TRUNCATE;
    case DISK_ALLOCATE:
        return FILE_FALLOCATE;
    case DISK_WRITE:
        return FILE_WRITE;
    case DISK_SYNC:
        return e->file == 0 ? FILE_OPERATION_COUNT : FILE_FSYNC;
    default:
        return FILE_OPERATION_COUNT;
    }
}

/* 'is_call' is false for the events that describe the files found at a boot. */
static void
moments_note(struct search *s, struct names *n, const struct disk_event *e,
             const char *node, bool is_call)
{
    enum file_operation operation = moments_operation(e);
    bool by_name = e->kind == DISK_REMOVE || e->kind == DISK_RENAME;
    const char *name = e->name == NULL ? "" : e->name, *path;
    struct inode *i =
        by_name ? names_lookup(n, e->parent, name) : names_inode(n, e->file);
    char buffer[MOMENTS_PATH_MAX];

    if (e->kind == DISK_BOOT)
        free(TAKE(i->name));
    if (e->kind == DISK_MAKE)
        ranges_clear(&i->unflushed);
    i->written = e->kind == DISK_MAKE ? 0 : i->written + (int64_t)e->size;
    if (e->name != NULL)
        names_set(n, i, e->parent, name);
    if (e->kind == DISK_WRITE && e->size > 0 && e->offset >= 0 &&
        e->offset < INT64_MAX / 2)
        ranges_add(&i->unflushed, e->offset, e->offset + (int64_t)e->size);
    path = names_path(n, i, buffer);
    if (is_call && operation != FILE_OPERATION_COUNT && !file_is_own(path) &&
        e->time_ns > s->from_ns && e->time_ns <= s->to_ns)
        moments_add(
            s, operation, path,
            (struct moment){
                .at_ns = e->time_ns - (operation == FILE_FSYNC),
                .at_risk = ranges_units(&i->unflushed, MOMENTS_SECTOR_BYTES),
                .written = i->written,
                .node = node});
    if (e->kind == DISK_SYNC)
        ranges_clear(&i->unflushed);
    if (e->kind == DISK_RENAME && e->target != NULL)
        names_set(n, i, e->to, e->target);
}

static int
moments_read(struct search *s, const char *bundle, const char *node,
             struct error *err)
{
    CLEANUP_FREE char *log = xasprintf("%s/nodes/%s/disk.log", bundle, node);
    struct disk_reader *r = disk_reader_open(log);
    struct names names = {0};
    struct disk_event e;
    bool booting = false;

    if (r == NULL)
        return error_errno(err, ERROR_CONFIG, errno,
                           "%s: no record of a disk ('ordeal run "
                           "--record-disks --provider local' makes one)",
                           log);
    names.entries = json_object();
    while (disk_reader_next(r, &e)) {
        booting |= e.kind == DISK_BOOT;
        moments_note(s, &names, &e, node, !booting);
        booting &= e.kind != DISK_SYNC || e.file != 0;
    }
    tdestroy(names.inodes, inode_free);
    json_decref(names.entries);
    disk_reader_close(r);
    return 0;
}

/* ---- choosing ---- */

COMPARATOR(moments_by_time, struct moment, ASC(at_ns));
COMPARATOR(moments_by_risk, struct moment, ASC(at_risk) || ASC(written));
COMPARATOR(classes_by_turn, struct moment_class, ASC(rank) || ASC(count));

/* Deals 'count' moments to the classes in turn. */
static void
moments_deal(struct search *s, size_t count)
{
    size_t dealt = 0, before;

    do {
        before = dealt;
        for (size_t i = 0; i < s->count && dealt < count; i++)
            if (s->classes[i].quota < s->classes[i].count) {
                s->classes[i].quota++;
                dealt++;
            }
    } while (dealt > before);
}

/* Returns the moment of this stretch with most to lose; of equals the last. */
static struct moment
moments_worst(const struct moment_class *c, size_t stretch)
{
    struct moment worst = {.at_risk = -1};

    for (size_t i = stretch * c->count / c->quota;
         i < (stretch + 1) * c->count / c->quota; i++)
        if (moments_by_risk(&c->moments[i], &worst) >= 0)
            worst = c->moments[i];
    worst.of = c;
    return worst;
}

static json_t *
moments_choose(struct search *s, size_t count)
{
    CLEANUP_FREE struct moment *chosen = xcalloc(count + 1, sizeof(*chosen));
    json_t *list = json_array();
    size_t used = 0;

    if (s->count == 0)
        return list;
    if (count < s->count)
        log_warning("crash-states",
                    "%zu moments leave out %zu classes of file operations; "
                    "--each-class tries all",
                    count, s->count - count);
    qsort(s->classes, s->count, sizeof(*s->classes), classes_by_turn);
    moments_deal(s, count);
    for (struct moment_class *c = s->classes; c < s->classes + s->count; c++) {
        qsort(c->moments, c->count, sizeof(*c->moments), moments_by_time);
        for (size_t i = 0; i < c->quota; i++)
            chosen[used++] = moments_worst(c, i);
    }
    qsort(chosen, used, sizeof(*chosen), moments_by_time);
    for (const struct moment *m = chosen; m < chosen + used; m++)
        json_array_append_new(
            list, json_pack("{s:I, s:s, s:s, s:s}", "at_ns",
                            (json_int_t)m->at_ns, "node", m->node, "operation",
                            file_operation_names[m->of->operation], "file",
                            m->of->file));
    return list;
}

json_t *
crash_moments(const char *bundle, const json_t *nodes, int64_t from_ns,
              int64_t to_ns, size_t count, struct error *err)
{
    json_auto_t *index = json_object();
    struct search s = {.from_ns = from_ns, .to_ns = to_ns, .index = index};
    json_t *list = NULL;
    int result = 0;

    for (size_t i = 0; result == 0 && i < json_array_size(nodes); i++)
        result = moments_read(&s, bundle,
                              json_string_value(json_array_get(nodes, i)), err);
    if (result == 0)
        list = moments_choose(&s, count == 0 ? s.count : count);
    for (size_t i = 0; i < s.count; i++)
        free(s.classes[i].moments);
    free(s.classes);
    return list;
}
