/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A power cut: chooses which pending changes and which unflushed contents
 * become stable, lists each decision, and undoes the rest.
 *
 * Ordeal's own files are not part of the system's state. They survive whole and
 * are not counted.
 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/rng.h"
#include "devices/datafs/changes.h"
#include "devices/datafs/operation.h"
#include "devices/datafs/stable-file.h"

#define CUT_CHUNK_BYTES (64 << 10)
#define CUT_LINES_MAX 10000

struct cut {
    struct tree *tree;
    const struct cut_spec *spec;
    struct cut_result *result;
    struct rng rng;
    FILE *list; /* NULL: none */
    unsigned line_count;
};

static bool
cut_spares(const struct tree *t, const char *path)
{
    return file_is_own(path) && !(file_is_log(path) && t->log_is_data != NULL &&
                                  t->log_is_data(path));
}

/* ---- the list ---- */

/* Keeps a name one word of printable text. */
static void
cut_list_path(struct cut *c, const char *path)
{
    fputc(' ', c->list);
    for (; *path != '\0'; path++)
        fprintf(c->list,
                *path > ' ' && *path <= '~' && *path != '\\' ? "%c" : "\\x%02x",
                (unsigned char)*path);
}

static void
cut_list(struct cut *c, const char *fate, const char *operation,
         const char *path, const char *to, const char *rest)
{
    if (c->list == NULL || c->line_count++ >= CUT_LINES_MAX)
        return;
    fprintf(c->list, "%s %s", fate, operation);
    cut_list_path(c, path);
    if (to[0] != '\0')
        cut_list_path(c, to);
    fprintf(c->list, "%s\n%s", rest,
            c->line_count == CUT_LINES_MAX ? "...\n" : "");
}

static uint64_t
cut_sectors(struct range r)
{
    return (uint64_t)((r.end - 1) / TREE_SECTOR_BYTES -
                      r.start / TREE_SECTOR_BYTES + 1);
}

static void
cut_count_write(struct cut *c, struct range range, const char *path,
                uint64_t lost)
{
    struct cut_result *r = c->result;
    uint64_t sectors = cut_sectors(range);
    char rest[128];

    r->records++;
    r->bytes += (uint64_t)(range.end - range.start);
    r->unflushed_sectors += sectors;
    r->lost_sectors += lost;
    *(lost == 0 ? &r->kept : lost == sectors ? &r->lost : &r->torn) += 1;
    snprintf(rest, sizeof(rest),
             " offset=%" PRId64 " length=%" PRId64 " lost_sectors=%" PRIu64
             "/%" PRIu64,
             range.start, range.end - range.start, lost, sectors);
    cut_list(c,
             lost == 0         ? "kept"
             : lost == sectors ? "lost"
                               : "torn",
             "write", path, "", rest);
}

/* ---- names, sizes and modes ---- */

static void
cut_paths(const struct cut *c, const struct tree_change *change,
          char path[static PATH_MAX], char to[static PATH_MAX])
{
    tree_path(c->tree, change->parent != NULL ? change->parent : change->file,
              change->name, path);
    to[0] = '\0';
    if (change->to != NULL)
        tree_path(c->tree, change->to, change->to_name, to);
}

static const char *
cut_operation(const struct tree_change *change)
{
    switch (change->kind) {
    case CHANGE_MAKE:
        return S_ISDIR(change->mode) ? "mkdir" : "create";
    case CHANGE_LINK:
        return "link";
    case CHANGE_REMOVE:
        return change->flags != 0 ? "rmdir" : "unlink";
    case CHANGE_RENAME:
        return "rename";
    case CHANGE_RESIZE:
        return "truncate";
    case CHANGE_MODE:
        return "chmod";
    case CHANGE_ALLOCATE:
        return "fallocate";
    case CHANGE_CONTENTS:
    case CHANGE_GROW:
        return "write";
    }
    return "?";
}

/* Returns whether the live contents belong to a state that the file loses. */
static bool
cut_loses_contents(const struct tree *t, const struct tree_file *f)
{
    for (const struct tree_change *c = t->first; c != NULL; c = c->next)
        if (c->file == f && !c->wanted && !c->flushed &&
            (c->kind == CHANGE_MAKE || c->kind == CHANGE_RESIZE ||
             c->kind == CHANGE_ALLOCATE || c->kind == CHANGE_CONTENTS))
            return true;
    return false;
}

/* Half of the random cuts keep all names, so that contents get to tear. So does
 * an empty subset: a journal commit that precedes all writeback. */
static void
cut_choose_changes(struct cut *c)
{
    struct tree *t = c->tree;
    enum cut_policy policy = c->spec->policy;
    bool all = policy == CUT_KEEP || policy == CUT_TORN_TAIL ||
               (policy == CUT_SUBSET && c->spec->percent == 0) ||
               (policy != CUT_DROP && rng_chance(&c->rng, 0.5));
    bool any_order =
        t->model == DISK_POSIX && policy != CUT_DROP && policy != CUT_PREFIX;
    uint64_t prefix =
        policy == CUT_DROP ? 0 : rng_below(&c->rng, t->change_count + 1);
    uint64_t index = 0;
    char path[PATH_MAX], to[PATH_MAX];

    for (struct tree_change *k = t->first; k != NULL; k = k->next, index++) {
        cut_paths(c, k, path, to);
        k->own = cut_spares(t, path) && (to[0] == '\0' || cut_spares(t, to));
        k->wanted = all || k->own ||
                    (any_order ? rng_below(&c->rng, 100) < c->spec->percent
                               : index < prefix);
    }
    changes_want_dependencies(t);
}

/* An append that no commit has seen survives only as far as its data does. */
static void
cut_forget_growth(struct tree *t)
{
    for (struct tree_change **at = &t->first; *at != NULL;)
        if ((*at)->kind == CHANGE_GROW)
            changes_forget_at(t, at);
        else
            at = &(*at)->next;
}

/* A commit flushes the writes before it. Those after the last surviving change
 * are in the disk's cache, and are drawn like dirty pages. */
static void
cut_reopen_writes(struct tree *t)
{
    struct tree_change **at = &t->first;

    for (struct tree_change *k = t->first; k != NULL; k = k->next)
        if (k->wanted && !k->own && !k->may_tear)
            at = &k->next;
    while (*at != NULL) {
        const struct tree_change *k = *at;

        if (k->may_tear) {
            contents_mark_dirty(
                t, k->file, (struct range){k->offset, k->offset + k->length});
            changes_forget_at(t, at);
        } else {
            at = &(*at)->next;
        }
    }
}

/* Pending times survive up to the first lost change. */
static void
cut_choose_mtimes(struct cut *c)
{
    const struct tree_change *lost = c->tree->first;
    uint64_t before = 0;

    while (lost != NULL && lost->wanted)
        lost = lost->next;
    if (c->spec->policy != CUT_DROP)
        before = lost == NULL ? UINT64_MAX : lost->serial;
    for (size_t i = 0; i < TREE_BUCKETS; i++)
        for (struct tree_file *f = c->tree->buckets[i]; f != NULL;
             f = f->next) {
            mtime_commit(c->tree, f, before);
            f->mtime_count = MIN(f->mtime_count, 1);
        }
}

static int
cut_changes(struct cut *c)
{
    char path[PATH_MAX], to[PATH_MAX];

    cut_forget_growth(c->tree);
    cut_choose_changes(c);
    cut_reopen_writes(c->tree);
    cut_choose_mtimes(c);
    for (struct tree_change *k = c->tree->first; k != NULL; k = k->next) {
        if (k->own || k->flushed)
            continue;
        if (k->kind == CHANGE_CONTENTS) {
            struct range r = {k->offset, k->offset + k->length};

            cut_paths(c, k, path, to);
            cut_count_write(c, r, path, k->wanted ? 0 : cut_sectors(r));
            continue;
        }
        c->result->records++;
        c->result->kept += k->wanted;
        c->result->lost += !k->wanted;
        cut_paths(c, k, path, to);
        cut_list(c, k->wanted ? "kept" : "lost", cut_operation(k), path, to,
                 "");
    }
    return changes_commit_wanted(c->tree);
}

/* ---- contents ---- */

/* Returns how many sectors of a chunk differ from what was written. */
static uint64_t
cut_lost_sectors(const struct tree_file *f, int64_t offset, int64_t end)
{
    char live[CUT_CHUNK_BYTES], stable[CUT_CHUNK_BYTES];
    size_t size = (size_t)MIN(end - offset, CUT_CHUNK_BYTES);
    ssize_t written = pread(f->live, live, size, offset);
    ssize_t left = stable_file_read(f, stable, size, offset);
    uint64_t lost = 0;

    for (ssize_t at = 0; at < written; at += TREE_SECTOR_BYTES) {
        ssize_t n = MIN(written - at, TREE_SECTOR_BYTES);

        lost += left < at + n || memcmp(live + at, stable + at, (size_t)n) != 0;
    }
    return lost;
}

/* Returns how many of a file's first unflushed units survive; -1: each one is
 * drawn. */
static int64_t
cut_first_units(struct cut *c, const struct tree_file *f)
{
    enum cut_policy policy = c->spec->policy;
    uint64_t units = (uint64_t)ranges_units(&f->dirty, c->spec->unit_bytes);

    if (policy == CUT_DROP || cut_loses_contents(c->tree, f))
        return 0;
    if (policy == CUT_KEEP)
        return INT64_MAX;
    if (policy == CUT_TORN_TAIL && units > 1)
        return 1 + (int64_t)rng_below(&c->rng, units - 1);
    if (policy == CUT_TORN_TAIL || policy == CUT_PREFIX)
        return (int64_t)rng_below(&c->rng, units + 1);
    return -1;
}

/* The state of one file's draws. Ranges that share a unit share its fate. */
struct cut_draw {
    int64_t first_units, unit_index;
    bool keeps;
};

static void
cut_range(struct cut *c, struct tree_file *f, struct range r,
          struct cut_draw *d)
{
    int64_t unit = c->spec->unit_bytes, kept_from = r.start;

    for (int64_t at = r.start - r.start % unit; at < r.end; at += unit) {
        if (at / unit != d->unit_index) {
            d->keeps = d->first_units < 0
                           ? rng_below(&c->rng, 100) < c->spec->percent
                           : d->first_units > 0;
            d->first_units -= d->first_units > 0;
            d->unit_index = at / unit;
        }
        if (d->keeps)
            continue;
        stable_file_copy(f, (struct range){kept_from, at});
        kept_from = at + unit;
    }
    stable_file_copy(f, (struct range){kept_from, r.end});
}

static void
cut_count_range(struct cut *c, const struct tree_file *f, struct range range,
                const char *path)
{
    uint64_t lost = 0;

    for (int64_t at = range.start - range.start % TREE_SECTOR_BYTES;
         at < range.end; at += CUT_CHUNK_BYTES)
        lost += cut_lost_sectors(f, at, range.end);
    cut_count_write(c, range, path, lost);
}

static void
cut_file(struct cut *c, struct tree_file *f, const char *path)
{
    struct cut_draw draw = {cut_first_units(c, f), -1, false};
    int64_t size = contents_size(f->live);

    /* Without data=ordered the new size can reach the disk before the data. */
    if (draw.first_units < 0 && c->tree->model == DISK_POSIX &&
        rng_chance(&c->rng, 0.5) && size > f->stable.size) {
        cut_list(c, "kept", "size", path, "", "");
        stable_file_resize(f, size);
    }
    for (unsigned i = 0; i < f->dirty.count; i++)
        cut_range(c, f, f->dirty.list[i], &draw);
    for (unsigned i = 0; i < f->dirty.count; i++)
        cut_count_range(c, f, f->dirty.list[i], path);
}

static void
cut_own_file(struct tree_file *f)
{
    for (unsigned i = 0; i < f->dirty.count; i++)
        stable_file_copy(f, f->dirty.list[i]);
}

/* Each file draws by its path: inode numbers differ from replay to replay. */
static void
cut_files(struct cut *c)
{
    const struct rng seeded = c->rng;
    char path[PATH_MAX];

    for (size_t i = 0; i < TREE_BUCKETS; i++)
        for (struct tree_file *f = c->tree->buckets[i]; f != NULL;
             f = f->next) {
            if (f->dirty.count == 0 || file_is_gone(f))
                continue;
            tree_path(c->tree, f, NULL, path);
            c->rng = rng_fork(&seeded, path, 0);
            if (cut_spares(c->tree, path))
                cut_own_file(f);
            else
                cut_file(c, f, path);
        }
}

/* Undoing spoils the times of files, so those come last. */
static int
cut_undo(struct tree *t)
{
    if (undo_changes(t) < 0)
        return -1;
    for (size_t i = 0; i < TREE_BUCKETS; i++)
        for (struct tree_file *f = t->buckets[i]; f != NULL; f = f->next) {
            if (stable_file_restore(t, f) < 0)
                return -1;
            mtime_store(f);
        }
    return 0;
}

static int
cut_tree(struct cut *c)
{
    /* Each file stays until its stable state is restored. */
    for (size_t i = 0; i < TREE_BUCKETS; i++)
        for (struct tree_file *f = c->tree->buckets[i]; f != NULL; f = f->next)
            f->references++;
    if (cut_changes(c) < 0)
        return -1;
    cut_files(c);
    return cut_undo(c->tree);
}

int
tree_cut(struct tree *t, const struct cut_spec *spec, FILE *list,
         struct cut_result *ret)
{
    struct cut c = {.tree = t, .spec = spec, .result = ret, .list = list};
    int rc;

    rng_init(&c.rng, spec->seed);
    pthread_mutex_lock(&t->lock);
    *ret = (struct cut_result){0};
    rc = commit_result(t, t->broken != 0 ? -1 : cut_tree(&c));
    changes_forget(t);
    t->broken = EIO; /* for good: there is no power */
    t->off = true;
    pthread_mutex_unlock(&t->lock);
    return rc;
}
