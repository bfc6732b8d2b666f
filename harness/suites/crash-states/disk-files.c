/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/map.h"
#include "devices/datafs/disk-log.h"
#include "harness/suites/crash-states/disk-files.h"

#define FILES_SECTOR_BYTES 512
#define FILES_PATH_MAX 4096
#define FILES_DEPTH_MAX 64
/* Random names have no order that is worth a longer search. */
#define FILES_SORT_STEPS_MAX 64
/* Offsets and lengths of a damaged log must not overflow a sum. */
#define FILES_BYTES_MAX (INT64_MAX / 4)

struct disk_entry {
    const char *name; /* "PARENT/NAME" */
    struct disk_file *file;
};

struct disk_files {
    struct disk_reader *reader;
    LIST_OF(struct disk_file) all;
    struct map inodes; /* to the place in 'all' */
    DICT_OF(struct disk_entry) entries;
    DICT_OF(struct disk_family) families;
    struct disk_file *dirty[DISK_DIRTY_MAX + 1];
    struct disk_file *flushing; /* by the last event */
    bool booting, booted;
    struct disk_call call;
};

int64_t
disk_file_unflushed_sectors(const struct disk_file *f)
{
    return ranges_units(&f->unflushed, FILES_SECTOR_BYTES);
}

struct disk_file *const *
disk_files_dirty(const struct disk_files *d)
{
    return d->dirty;
}

/* ---- contents ---- */

static void
files_mark_clean(struct disk_files *d, const struct disk_file *f)
{
    size_t kept = 0;

    for (size_t i = 0; d->dirty[i] != NULL; i++)
        if (d->dirty[i] != f)
            d->dirty[kept++] = d->dirty[i];
    d->dirty[kept] = NULL;
}

static void
files_write(struct disk_files *d, struct disk_file *f,
            const struct disk_event *e)
{
    int64_t used = (int64_t)e->size, end = e->offset + used;

    if (e->size == 0)
        return;
    while (used > 0 && ((const char *)e->data)[used - 1] == 0)
        used--;
    f->now.size = MAX(f->now.size, end);
    f->now.extent = MAX(f->now.extent, used == 0 ? 0 : e->offset + used);
    f->written += (int64_t)e->size;
    ranges_add(&f->unflushed, e->offset, end);
    if (f->removed)
        return;
    files_mark_clean(d, f);
    memmove(d->dirty + 1, d->dirty, (DISK_DIRTY_MAX - 1) * sizeof(*d->dirty));
    d->dirty[0] = f;
}

static void
files_flush(struct disk_files *d, struct disk_file *f)
{
    f->flushed = f->now;
    ranges_clear(&f->unflushed);
    files_mark_clean(d, f);
}

/* ---- names ---- */

/* A number comes again when its file is gone. */
static struct disk_file *
files_inode(struct disk_files *d, uint64_t number, bool is_new)
{
    uint32_t *place = map_put(&d->inodes, map_key(number));

    if (is_new || *place == MAP_NONE) {
        *place = (uint32_t)d->all.count;
        LIST_NEW(d->all);
    }
    return d->all.items[*place];
}

static struct disk_file **
files_entry(struct disk_files *d, uint64_t parent, const char *name)
{
    CLEANUP_FREE char *key = xasprintf("%" PRIu64 "/%s", parent, name);

    return &DICT_PUT(d->entries, key)->file;
}

/* Returns the path, which lies at the end of 'buffer'. */
static const char *
files_path(struct disk_files *d, const struct disk_file *f,
           char buffer[static FILES_PATH_MAX])
{
    size_t at = FILES_PATH_MAX - 1;

    buffer[at] = '\0';
    for (int depth = 0; f->name != NULL && depth < FILES_DEPTH_MAX; depth++) {
        size_t len = strlen(f->name);

        if (len >= at)
            break;
        at -= len + 1;
        buffer[at] = '/';
        memcpy(buffer + at + 1, f->name, len);
        f = files_inode(d, f->parent, false);
    }
    return at == FILES_PATH_MAX - 1 ? "." : buffer + at + 1;
}

static void
files_leave_family(struct disk_file *f)
{
    if (f->family == NULL || f->removed)
        return;
    if (f->older != NULL)
        f->older->newer = f->newer;
    *(f->newer == NULL ? &f->family->newest : &f->newer->older) = f->older;
    f->older = f->newer = NULL;
    f->family->count--;
}

static bool
files_is_older(const struct disk_file *a, const struct disk_file *b)
{
    size_t a_len = strlen(a->path), b_len = strlen(b->path);

    return a_len != b_len ? a_len < b_len : strcmp(a->path, b->path) < 0;
}

static void
files_join_family(struct disk_file *f)
{
    struct disk_file **link = &f->family->newest;

    for (unsigned i = 0;
         i < FILES_SORT_STEPS_MAX && *link != NULL && files_is_older(f, *link);
         i++) {
        f->newer = *link;
        link = &f->newer->older;
    }
    f->older = *link;
    if (f->older != NULL)
        f->older->newer = f;
    *link = f;
    f->family->count++;
}

/* Updates path and family. A directory above the file may have been renamed. */
static void
files_locate(struct disk_files *d, struct disk_file *f)
{
    char buffer[FILES_PATH_MAX], masked[FILE_PATTERN_MAX];
    const char *path = files_path(d, f, buffer);

    if (string_is(f->path, path))
        return;
    files_leave_family(f);
    string_set(&f->path, path);
    file_mask(path, masked);
    f->family = DICT_PUT(d->families, masked);
    f->removed = false;
    files_join_family(f);
}

static void
files_remove(struct disk_files *d, struct disk_file *f)
{
    files_leave_family(f);
    files_mark_clean(d, f);
    f->removed = true;
}

static void
files_name(struct disk_files *d, struct disk_file *f, uint64_t parent,
           const char *name)
{
    struct disk_file **entry = files_entry(d, parent, name);

    if (*entry != NULL && *entry != f)
        files_remove(d, *entry);
    *entry = f;
    f->parent = parent;
    string_set(&f->name, name);
}

static void
files_forget(struct disk_files *d)
{
    FOR_EACH (f, d->all) {
        ranges_clear(&f->unflushed);
        free(f->name);
        free(f->path);
        free(f);
    }
    list_release(&d->all.list);
    map_release(&d->inodes);
    dict_release(&d->entries.dict);
    dict_release(&d->families.dict);
    *d = (struct disk_files){.reader = d->reader};
}

/* ---- events ---- */

/* Returns FILE_OPERATION_COUNT for an event without a class of operation. */
static enum file_operation
files_operation(const struct disk_event *e)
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

static void
files_copy_path(char to[static CRASH_PATH_MAX], const char *path)
{
    size_t len = strlen(path), kept = MIN(len, CRASH_PATH_MAX - 1);

    memcpy(to, path + len - kept, kept + 1);
}

static struct disk_file *
files_subject(struct disk_files *d, const struct disk_event *e)
{
    bool by_name = e->kind == DISK_REMOVE || e->kind == DISK_RENAME;
    const char *name = e->name == NULL ? "" : e->name;
    struct disk_file *f = by_name
                              ? *files_entry(d, e->parent, name)
                              : files_inode(d, e->file, e->kind == DISK_MAKE);

    if (f == NULL)
        f = LIST_NEW(d->all);
    if (e->name != NULL)
        files_name(d, f, e->parent, name);
    if (by_name)
        *files_entry(d, e->parent, name) = NULL;
    f->directory |= e->kind == DISK_MAKE ? S_ISDIR(e->mode) : f->name == NULL;
    files_locate(d, f);
    return f;
}

/* Returns whether the event concerns the system's data, and is now d->call. */
static bool
files_apply(struct disk_files *d, const struct disk_event *e)
{
    struct disk_file *f = files_subject(d, e);
    bool own = file_is_own(f->path);

    d->call = (struct disk_call){
        .is = {.operation = files_operation(e),
               .time_ns = e->time_ns,
               .offset = e->offset,
               .length = e->kind == DISK_WRITE ? (int64_t)e->size : e->length},
        .file = f,
        .family = f->family};
    files_copy_path(d->call.is.path, f->path);
    if (e->kind == DISK_RENAME && e->target != NULL) {
        files_name(d, f, e->to, e->target);
        files_locate(d, f);
        files_copy_path(d->call.is.to, f->path);
    } else if (e->kind == DISK_REMOVE) {
        files_remove(d, f);
    } else if (e->kind == DISK_WRITE && !own) {
        files_write(d, f, e);
    } else if (e->kind == DISK_RESIZE) {
        f->now = (struct disk_sizes){e->length, MIN(f->now.extent, e->length)};
    } else if (e->kind == DISK_ALLOCATE) {
        f->now.size = MAX(f->now.size, e->offset + e->length);
    } else if (e->kind == DISK_SYNC) {
        d->flushing = f;
        f->family->flushed |= !d->booting;
    }
    return !own;
}

const struct disk_call *
disk_files_next(struct disk_files *d, int64_t until_ns)
{
    struct disk_event e;

    for (;;) {
        if (d->flushing != NULL)
            files_flush(d, TAKE(d->flushing));
        if (!disk_reader_next(d->reader, &e) || e.time_ns > until_ns)
            return NULL;
        if (e.kind == DISK_BOOT) {
            files_forget(d);
            d->booting = d->booted = true;
        }
        d->booting &= e.kind != DISK_SYNC || e.file != 0;
        if (files_operation(&e) == FILE_OPERATION_COUNT ||
            (uint64_t)e.offset > FILES_BYTES_MAX ||
            (uint64_t)e.length > FILES_BYTES_MAX || !files_apply(d, &e) ||
            d->booting)
            continue;
        d->call.first = d->booted;
        d->booted = false;
        return &d->call;
    }
}

struct disk_files *
disk_files_open(const char *log, struct error *err)
{
    struct disk_reader *reader = disk_reader_open(log);
    struct disk_files *d;

    if (reader == NULL) {
        error_errno(err, ERROR_CONFIG, errno, "%s: " RECORDING_MISSING, log);
        return NULL;
    }
    d = xcalloc(1, sizeof(*d));
    d->reader = reader;
    return d;
}

void
disk_files_close_p(struct disk_files **d)
{
    if (*d == NULL)
        return;
    files_forget(*d);
    disk_reader_close((*d)->reader);
    free(*d);
}
