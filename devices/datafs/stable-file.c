/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The scratch file has the saved bytes at their own offsets. It is emptied when
 * none is left. Punching single holes would make the host write its pages.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/arena.h"
#include "devices/datafs/changes.h"
#include "devices/datafs/stable-file.h"

#define STABLE_CHUNK_BYTES (128 << 10)
#define STABLE_SCRATCH "scratch" /* in the undo directory, for a moment */

enum stable_source { SOURCE_SHARED, SOURCE_SAVED, SOURCE_ZERO };

/* Shortens 'r' to the bytes that have the source of its first. */
static enum stable_source
stable_source(const struct stable_file *s, struct range *r)
{
    const struct range saved = ranges_next(&s->saved, r->start);
    const struct range zeros = ranges_next(&s->zeros, r->start);
    const struct range next = saved.start < zeros.start ? saved : zeros;

    if (next.start > r->start) {
        r->end = MIN(r->end, next.start);
        return SOURCE_SHARED;
    }
    r->end = MIN(r->end, next.end);
    return saved.start < zeros.start ? SOURCE_SAVED : SOURCE_ZERO;
}

static void
stable_set_source(struct stable_file *s, struct range r,
                  enum stable_source source)
{
    bool had_saved = s->saved.count > 0;

    if (r.start >= r.end)
        return;
    ranges_remove(&s->saved, r);
    ranges_remove(&s->zeros, r);
    if (source != SOURCE_SHARED)
        ranges_add_exact(source == SOURCE_SAVED ? &s->saved : &s->zeros, r);
    if (had_saved && s->saved.count == 0)
        (void)!ftruncate(s->scratch, 0);
}

/* Reads zeros beyond the file's end. */
static int
stable_pread(int fd, char *data, struct range r)
{
    size_t size = (size_t)(r.end - r.start);
    ssize_t n = pread(fd, data, size, r.start);

    if (n < 0)
        return -1;
    memset(data + n, 0, size - (size_t)n);
    return 0;
}

static int
stable_store(const struct tree *t, struct stable_file *s, const char *data,
             struct range r)
{
    size_t size = (size_t)(r.end - r.start);

    if (blocks_are_zero(data, size)) {
        stable_set_source(s, r, SOURCE_ZERO);
        return 0;
    }
    if (s->scratch < 0) {
        s->scratch = openat(t->undo, STABLE_SCRATCH,
                            O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (s->scratch < 0 || unlinkat(t->undo, STABLE_SCRATCH, 0) < 0)
            return -1;
    }
    if (contents_write(t, s->scratch, data, size, r.start) < 0)
        return -1;
    stable_set_source(s, r, SOURCE_SAVED);
    return 0;
}

void
stable_file_release(struct tree_file *f)
{
    ranges_clear(&f->stable.saved);
    ranges_clear(&f->stable.zeros);
    if (f->stable.scratch >= 0)
        close(f->stable.scratch);
}

/* ---- changes of the live file ---- */

/* Returns the first offset in 'r' that lies in no hole, else the end of 'r'. */
static int64_t
stable_skip_holes(int fd, struct range r)
{
    off_t data = lseek(fd, r.start, SEEK_DATA);

    return data >= 0 ? MIN(data, r.end) : errno == ENXIO ? r.end : r.start;
}

/* Saves the first bytes of a shared range, and shortens it to those. */
static int
stable_save_first(const struct tree *t, struct tree_file *f, struct range *r)
{
    char chunk[STABLE_CHUNK_BYTES];

    if (r->end - r->start > STABLE_CHUNK_BYTES) {
        int64_t data = stable_skip_holes(f->live, *r);

        if (data > r->start) {
            r->end = data;
            stable_set_source(&f->stable, *r, SOURCE_ZERO);
            return 0;
        }
        r->end = r->start + STABLE_CHUNK_BYTES;
    }
    return stable_pread(f->live, chunk, *r) < 0
               ? -1
               : stable_store(t, &f->stable, chunk, *r);
}

int
stable_file_save(const struct tree *t, struct tree_file *f, struct range r)
{
    r.end = MIN(r.end, f->stable.size);
    while (t->broken == 0 && r.start < r.end) {
        struct range piece = r;

        if (stable_source(&f->stable, &piece) == SOURCE_SHARED &&
            stable_save_first(t, f, &piece) < 0)
            return -1;
        r.start = piece.end;
    }
    return 0;
}

/* ---- changes of the stable contents ---- */

void
stable_file_resize(struct tree_file *f, int64_t size)
{
    struct stable_file *s = &f->stable;

    stable_set_source(s, (struct range){s->size, size}, SOURCE_ZERO);
    stable_set_source(s, (struct range){size, s->size}, SOURCE_SHARED);
    s->size = size;
}

void
stable_file_copy(struct tree_file *f, struct range r)
{
    r.end = MIN(r.end, contents_size(f->live));
    if (r.start >= r.end)
        return;
    stable_file_resize(f, MAX(f->stable.size, r.end));
    stable_set_source(&f->stable, r, SOURCE_SHARED);
}

void
stable_file_allocate(struct tree_file *f, int mode, struct range r)
{
    if ((mode & FALLOC_FL_KEEP_SIZE) == 0)
        stable_file_resize(f, MAX(f->stable.size, r.end));
    r.end = MIN(r.end, f->stable.size);
    if ((mode & CONTENTS_ZEROING) != 0)
        stable_set_source(&f->stable, r, SOURCE_ZERO);
}

/* Most of what was written back is still in the live file, and needs no copy.
 */
int
stable_file_write(const struct tree *t, struct tree_file *f, const char *data,
                  size_t size, int64_t offset)
{
    const struct range all = {offset, offset + (int64_t)size};
    CLEANUP_FREE char *live = xrealloc(NULL, size);

    if (stable_pread(f->live, live, all) < 0)
        return -1;
    stable_file_resize(f, MAX(f->stable.size, all.end));
    for (size_t at = 0; at < size; at += BLOCK_BYTES) {
        size_t count = MIN(size - at, BLOCK_BYTES);
        const struct range r = {offset + (int64_t)at,
                                offset + (int64_t)(at + count)};

        if (memcmp(live + at, data + at, count) == 0)
            stable_set_source(&f->stable, r, SOURCE_SHARED);
        else if (stable_store(t, &f->stable, data + at, r) < 0)
            return -1;
    }
    return 0;
}

/* ---- reading ---- */

ssize_t
stable_file_read(const struct tree_file *f, char *data, size_t size,
                 int64_t offset)
{
    struct range r = {offset, MIN(offset + (int64_t)size, f->stable.size)};

    while (r.start < r.end) {
        struct range piece = r;
        enum stable_source source = stable_source(&f->stable, &piece);
        char *to = data + (r.start - offset);

        if (source == SOURCE_ZERO)
            memset(to, 0, (size_t)(piece.end - piece.start));
        else if (stable_pread(source == SOURCE_SAVED ? f->stable.scratch
                                                     : f->live,
                              to, piece) < 0)
            return -1;
        r.start = piece.end;
    }
    return (ssize_t)(r.start - offset);
}

enum block_state
stable_file_block_state(const struct tree_file *f, int64_t offset)
{
    enum block_state state = blocks_state(&f->blocks, offset);
    char data[BLOCK_BYTES];
    ssize_t size;

    if (state != BLOCK_INHERITED)
        return state;
    size =
        stable_file_read(f, data, sizeof(data), offset - offset % BLOCK_BYTES);
    return size < 0 || blocks_are_zero(data, (size_t)size) ? BLOCK_UNKNOWN
                                                           : BLOCK_WRITTEN;
}

/* ---- the cut ---- */

static int
stable_restore_range(const struct tree *t, const struct tree_file *f,
                     struct range r)
{
    char chunk[STABLE_CHUNK_BYTES];

    while (r.start < r.end) {
        size_t size = (size_t)MIN(r.end - r.start, STABLE_CHUNK_BYTES);

        if (stable_file_read(f, chunk, size, r.start) < 0 ||
            contents_write(t, f->live, chunk, size, r.start) < 0)
            return -1;
        r.start += (int64_t)size;
    }
    return 0;
}

/* A host that cannot punch holes gets zeros written. */
static int
stable_restore_zeros(const struct tree *t, const struct tree_file *f,
                     struct range r)
{
    r.start = stable_skip_holes(f->live, r);
    if (r.start == r.end ||
        fallocate(f->live, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, r.start,
                  r.end - r.start) == 0)
        return 0;
    return stable_restore_range(t, f, r);
}

int
stable_file_restore(const struct tree *t, struct tree_file *f)
{
    const struct stable_file *s = &f->stable;
    struct stat st;

    if (fstat(f->live, &st) < 0)
        return -1;
    if (!S_ISREG(st.st_mode) || st.st_nlink == 0)
        return 0;
    if (st.st_size != s->size && ftruncate(f->live, s->size) < 0)
        return -1;
    for (unsigned i = 0; i < s->zeros.count; i++)
        if (stable_restore_zeros(t, f, s->zeros.list[i]) < 0)
            return -1;
    for (unsigned i = 0; i < s->saved.count; i++)
        if (stable_restore_range(t, f, s->saved.list[i]) < 0)
            return -1;
    return 0;
}
