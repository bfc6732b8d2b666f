/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How dirty pages become stable: writeback, flushes, and age (tree.h has the
 * rules). Pages that were written back wait as a copy in the list of changes,
 * because the live file may change again before a flush.
 *
 * Failure modes: those of commit.c.
 */
#include "config.h"

#include <sys/param.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/clock.h"
#include "devices/datafs/changes.h"
#include "devices/datafs/stable-file.h"

#define WRITEBACK_PAGES_NS (30 * NS_PER_S)
/* A disk's cache is finite too. Above this size the journal commits. */
#define WRITEBACK_HELD_BYTES_MAX (32 << 20)
#define WRITEBACK_RUN_BYTES_MAX (1 << 20)
/* Each pending change keeps files open, so the POSIX model commits all of them
 * when there are more. */
#define WRITEBACK_POSIX_PENDING_MAX 1000

/* Returns the part of dirty range 'i' within 'r', which may be empty. */
static struct range
writeback_piece(const struct tree_file *f, unsigned i, struct range r)
{
    return (struct range){MAX(f->dirty.list[i].start, r.start),
                          MIN(f->dirty.list[i].end, r.end)};
}

/* Returns a bit for each state that a dirty block within 'r' has. */
static unsigned
writeback_states(const struct tree_file *f, struct range r)
{
    unsigned states = 0;

    for (unsigned i = 0; i < f->dirty.count; i++) {
        struct range piece = writeback_piece(f, i, r);

        for (int64_t at = piece.start; at < piece.end;
             at += BLOCK_BYTES - at % BLOCK_BYTES)
            states |= 1u << stable_file_block_state(f, at);
    }
    return states;
}

/* ---- writeback ---- */

/* Adds one change for the first blocks of 'r' that have the same state.
 * Returns their end, or -1. */
static int64_t
writeback_run(struct tree *t, struct tree_file *f, struct range r,
              bool may_tear)
{
    enum block_state state = stable_file_block_state(f, r.start);
    struct tree_change c = {.kind = CHANGE_CONTENTS,
                            .file = f,
                            .offset = r.start,
                            .in_place = state >= BLOCK_WRITTEN,
                            .may_tear = may_tear};
    int64_t end = blocks_around(r).start + BLOCK_BYTES;

    while (end < r.end && end - r.start < WRITEBACK_RUN_BYTES_MAX &&
           stable_file_block_state(f, end) == state)
        end += BLOCK_BYTES;
    end = MIN(end, r.end);
    c.data = xrealloc(NULL, (size_t)(end - r.start));
    c.length = pread(f->live, c.data, (size_t)(end - r.start), r.start);
    if (c.length <= 0) {
        free(c.data);
        return c.length < 0 ? -1 : end;
    }
    if (state != BLOCK_WRITTEN || c.offset + c.length > f->stable.size)
        f->sync_transaction = f->datasync_transaction = t->transaction;
    changes_add(t, &c);
    if (t->held_bytes > WRITEBACK_HELD_BYTES_MAX && changes_commit_all(t) < 0)
        return -1;
    return end;
}

/* ext4 writes whole pages, so a new block brings the size up to its end. */
static struct range
writeback_extend(const struct tree_file *f, struct range piece)
{
    if (piece.start < piece.end && piece.end % BLOCK_BYTES != 0 &&
        stable_file_block_state(f, piece.end) < BLOCK_PENDING)
        piece.end = blocks_around(piece).end;
    return piece;
}

int
writeback_range(struct tree *t, struct tree_file *f, struct range r,
                bool may_tear)
{
    if (t->model != DISK_EXT4 || t->broken != 0)
        return 0;
    r = blocks_around(r);
    for (unsigned i = 0; i < f->dirty.count; i++) {
        struct range piece = writeback_extend(f, writeback_piece(f, i, r));

        while (piece.start < piece.end)
            if ((piece.start = writeback_run(t, f, piece, may_tear)) < 0)
                return -1;
    }
    contents_mark_clean(t, f, r);
    return 0;
}

int
writeback_replacement(struct tree *t, struct tree_file *f)
{
    unsigned lacking = 1u << BLOCK_HOLE | 1u << BLOCK_UNKNOWN;

    return (writeback_states(f, RANGE_ALL) & lacking) == 0
               ? 0
               : writeback_range(t, f, RANGE_ALL, false);
}

int
tree_write_back(struct tree *t, struct tree_file *f, struct range r)
{
    int rc;

    pthread_mutex_lock(&t->lock);
    rc = commit_result(t, writeback_range(t, f, r, true));
    pthread_mutex_unlock(&t->lock);
    return rc;
}

void
writeback_order(struct tree_file *f, struct range r)
{
    r = blocks_around(r);
    if (f->ordered.end != 0)
        r = (struct range){MIN(r.start, f->ordered.start),
                           MAX(r.end, f->ordered.end)};
    f->ordered = r;
}

/* Blocks beyond the old size count as written as soon as ext4 allocates them,
 * so the journal waits for their pages. */
int
tree_write_direct(struct tree *t, struct tree_file *f, const char *data,
                  size_t size, int64_t offset)
{
    const struct range r = {offset, offset + (int64_t)size};
    int64_t old_end =
        blocks_around((struct range){0, contents_size(f->live)}).end;
    int rc = tree_write(t, f, data, size, offset);

    if (rc < 0)
        return rc;
    pthread_mutex_lock(&t->lock);
    if (t->model == DISK_EXT4 && r.end > old_end &&
        stable_file_block_state(f, r.end - 1) == BLOCK_HOLE)
        writeback_order(f, (struct range){MAX(r.start, old_end), r.end});
    rc = commit_result(t, writeback_range(t, f, r, true));
    pthread_mutex_unlock(&t->lock);
    return rc;
}

void
tree_note_open(struct tree *t, struct tree_file *f)
{
    pthread_mutex_lock(&t->lock);
    if (f->rewrite == REWRITE_CLOSED)
        f->rewrite = REWRITE_NONE;
    pthread_mutex_unlock(&t->lock);
}

int
tree_note_close(struct tree *t, struct tree_file *f)
{
    int rc = 0;

    pthread_mutex_lock(&t->lock);
    if (f->rewrite != REWRITE_NONE) {
        f->rewrite = REWRITE_CLOSED;
        rc = commit_result(t, writeback_replacement(t, f));
    }
    pthread_mutex_unlock(&t->lock);
    return rc;
}

/* ---- flushes ---- */

/* An overwrite stays in the journal too if that still changes the file's size
 * or blocks, which could otherwise undo it. */
static int
flush_disk_cache(struct tree *t)
{
    for (struct tree_change **at = &t->first;
         t->held_bytes > 0 && *at != NULL;) {
        struct tree_change *c = *at;

        if (c->in_place) {
            int64_t size = MIN(c->length, c->file->stable.size - c->offset);

            if (size > 0 && stable_file_write(t, c->file, c->data, (size_t)size,
                                              c->offset) < 0)
                return -1;
            c->flushed = size == c->length;
            c->in_place = c->may_tear = false;
            if (c->file->datasync_transaction != t->transaction) {
                changes_forget_at(t, at);
                continue;
            }
        }
        at = &c->next;
    }
    return 0;
}

static void
flush_pages(struct tree *t, struct tree_file *f, struct range r)
{
    if (f->dirty.count == 0)
        return;
    file_make_stable(f);
    for (unsigned i = 0, count = file_is_gone(f) ? 0 : f->dirty.count;
         i < count; i++) {
        struct range piece = writeback_extend(f, writeback_piece(f, i, r));

        if (piece.start >= piece.end)
            continue;
        stable_file_copy(f, piece);
        blocks_raise(&f->blocks, piece, BLOCK_WRITTEN);
    }
    contents_mark_clean(t, f, r);
}

/* A commit allocates nothing, so it writes only pages that have a block. */
static void
flush_ordered(struct tree *t, struct tree_file *f)
{
    const struct range r = f->ordered;

    f->ordered = (struct range){0};
    for (int64_t at = r.start; at < r.end && f->dirty.count > 0;
         at += BLOCK_BYTES)
        if (stable_file_block_state(f, at) >= BLOCK_WRITTEN)
            flush_pages(t, f, (struct range){at, at + BLOCK_BYTES});
}

static int
flush_journal(struct tree *t)
{
    CLEANUP_FREE struct tree_file **files =
        xcalloc(t->change_count + 1, sizeof(struct tree_file *));
    size_t count = 0;
    int rc;

    for (struct tree_change *c = t->first; c != NULL; c = c->next)
        if (c->file != NULL && c->file->ordered.end != 0) {
            c->file->references++;
            files[count++] = c->file;
        }
    rc = changes_commit_all(t);
    for (size_t i = 0; i < count; i++) {
        if (rc == 0)
            flush_ordered(t, files[i]);
        file_unref(t, files[i], 1);
    }
    return rc;
}

/* This may end the file's last reference. */
static int
flush_file(struct tree *t, struct tree_file *f, bool datasync, struct range r)
{
    uint64_t needs = datasync ? f->datasync_transaction : f->sync_transaction;
    int rc;

    r = blocks_around(r);
    f->references++;
    if (t->model == DISK_POSIX)
        rc = changes_commit_file(t, f);
    else if (needs == t->transaction || file_is_directory(f) ||
             (writeback_states(f, r) & ~(1u << BLOCK_WRITTEN)) != 0)
        rc = flush_journal(t);
    else
        rc = flush_disk_cache(t);
    if (rc == 0)
        flush_pages(t, f, r);
    if (rc == 0 && t->model == DISK_POSIX)
        mtime_commit(t, f, UINT64_MAX);
    file_unref(t, f, 1);
    return rc;
}

/* Flushes the files that are dirty since before this time, and forgets the
 * pages of those that are gone. */
static int
flush_older(struct tree *t, int64_t before_ns)
{
    for (size_t i = 0; i < TREE_BUCKETS; i++)
        for (struct tree_file *f = t->buckets[i]; f != NULL;) {
            bool gone = f->dirty.count > 0 && f->stable.made && file_is_gone(f);

            if (!gone &&
                (f->dirty.count == 0 || f->dirty_since_ns >= before_ns)) {
                f = f->next;
                continue;
            }
            if (gone)
                contents_mark_clean(t, f, RANGE_ALL);
            else if (flush_file(t, f, true, RANGE_ALL) < 0)
                return -1;
            f = t->buckets[i]; /* A commit may have closed any file. */
        }
    return 0;
}

int
tree_flush(struct tree *t, struct tree_file *f, bool datasync, struct range r)
{
    int rc;

    pthread_mutex_lock(&t->lock);
    rc = commit_result(t, t->broken != 0 ? -1 : flush_file(t, f, datasync, r));
    pthread_mutex_unlock(&t->lock);
    return rc;
}

int
tree_sync(struct tree *t, struct tree_file *f)
{
    int rc;

    if (f != NULL && f != t->root)
        return tree_flush(t, f, false, RANGE_ALL);
    pthread_mutex_lock(&t->lock);
    rc = t->broken != 0 ? -1 : flush_journal(t);
    if (rc == 0 && f != NULL)
        rc = flush_older(t, INT64_MAX);
    rc = commit_result(t, rc);
    pthread_mutex_unlock(&t->lock);
    return rc;
}

/* ---- age ---- */

/* Appends start no timer, or each log line would shorten the five seconds. */
static bool
age_journal_is_due(const struct tree *t)
{
    const struct tree_change *c = t->first;

    if (t->model == DISK_POSIX)
        return t->change_count > WRITEBACK_POSIX_PENDING_MAX;
    while (c != NULL && c->kind == CHANGE_GROW)
        c = c->next;
    return c != NULL && c->since_ns < t->now_ns - CHANGES_COMMIT_NS;
}

int
tree_age(struct tree *t, int64_t now_ns)
{
    int rc = -1;

    pthread_mutex_lock(&t->lock);
    t->now_ns = now_ns;
    if (t->broken == 0 && (!age_journal_is_due(t) || flush_journal(t) == 0))
        rc = flush_older(t, t->model == DISK_POSIX
                                ? INT64_MIN
                                : now_ns - WRITEBACK_PAGES_NS);
    rc = commit_result(t, rc);
    pthread_mutex_unlock(&t->lock);
    return rc;
}
