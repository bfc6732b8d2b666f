/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/formats/jepsen-run.h"
#include "analyzer/formats/values.h"
#include "base/array.h"
#include "base/history.h"
#include "base/map.h"
#include "harness/check/runs.h"

/* "[]" and a line end. */
#define RUNS_EMPTY_BYTES 4

static const char *const run_names[] = {
    [RANK_BUNDLE] = HISTORY_FILE_NAME,  [RANK_EDN] = "history.edn",
    [RANK_JSON] = "history.json",       [RANK_JSONL] = "history.jsonl",
    [RANK_TEXT] = "history.txt",        [RANK_LOG] = "jepsen.log",
    [RANK_TEST] = "test.jepsen",        [RANK_OLD_TEST] = "test.fressian",
    [RANK_BINCODE] = "history.bincode", [RANK_CLIENT] = "operations.json",
};
static const char *const packings[] = {".gz", ".zst"};
static const char *const endings[] = {
    ".edn",  ".json", ".jsonl",  ".txt",    ".log",
    ".hist", ".tsv",  ".ordeal", ".jepsen",
};

/* Returns where the last name in the first 'len' bytes begins. */
static size_t
runs_name_at(const char *path, size_t len)
{
    const char *slash = memrchr(path, '/', len);

    return slash == NULL ? 0 : (size_t)(slash + 1 - path);
}

static bool
runs_ends_with(const char *name, size_t len, const char *ending)
{
    size_t n = strlen(ending);

    return len > n && memcmp(name + len - n, ending, n) == 0;
}

enum rank
runs_rank(const char *path)
{
    size_t at = runs_name_at(path, strlen(path)), len = strlen(path + at);
    const char *name = path + at;
    bool client =
        at > 0 && strncmp(path + runs_name_at(path, at - 1), "client-", 7) == 0;

    for (size_t i = 0; i < ARRAY_LEN(packings); i++)
        if (runs_ends_with(name, strlen(name), packings[i]))
            len -= strlen(packings[i]);
    for (enum rank i = 0; i < ARRAY_LEN(run_names); i++)
        if (strlen(run_names[i]) == len &&
            memcmp(run_names[i], name, len) == 0 &&
            (i != RANK_CLIENT || client))
            return i;
    for (size_t i = 0; i < ARRAY_LEN(endings) && *name != '.'; i++)
        if (runs_ends_with(name, len, endings[i]))
            return RANK_LOOSE;
    return RANK_NONE;
}

bool
runs_is_empty(enum rank rank, uint64_t size)
{
    return rank >= RANK_EDN && rank <= RANK_LOG && size <= RUNS_EMPTY_BYTES;
}

struct found *
runs_add(struct found_list *l, const char *path, enum rank rank, uint64_t size)
{
    size_t run_len = runs_name_at(path, strlen(path));

    ARRAY_GROW(l->items, l->count, l->cap, 16);
    l->items[l->count] = (struct found){
        .path = xstrdup(path),
        .run_len =
            rank == RANK_CLIENT ? runs_name_at(path, run_len - 1) : run_len,
        .rank = rank,
        .empty = runs_is_empty(rank, size)};
    return &l->items[l->count++];
}

void
runs_release(struct found_list *l)
{
    for (size_t i = 0; i < l->count; i++)
        free(l->items[i].path);
    free(l->items);
}

static int
runs_compare(const void *a, const void *b)
{
    return strcmp(((const struct found *)a)->path,
                  ((const struct found *)b)->path);
}

static struct id128
runs_key(const char *path, size_t len)
{
    return (struct id128){bytes_hash(path, len, 1), bytes_hash(path, len, 2)};
}

/* A run that died may have an empty history.edn, and operations in its log. */
static bool
runs_is_better(const struct found *a, const struct found *b)
{
    return a->empty != b->empty ? b->empty : a->rank < b->rank;
}

/* 'best' has the place of each run's best file. */
static bool
runs_keeps(const struct found_list *l, const struct map *best, size_t i)
{
    const struct found *f = &l->items[i];
    uint32_t own;

    if (f->rank == RANK_LOOSE)
        return best->count == 0;
    for (size_t len = f->run_len; len > 0;) {
        len = runs_name_at(f->path, len - 1);
        if (map_get(best, runs_key(f->path, len)) != MAP_NONE)
            return false;
    }
    own = map_get(best, runs_key(f->path, f->run_len));
    return own == i ||
           (f->rank == RANK_CLIENT && l->items[own].rank == RANK_CLIENT);
}

void
runs_choose(struct found_list *l)
{
    struct found_list kept = {0};
    struct map best = {0};

    for (uint32_t i = 0; i < l->count; i++) {
        struct found *f = &l->items[i];
        uint32_t *cell;

        if (f->rank == RANK_LOOSE)
            continue;
        cell = map_put(&best, runs_key(f->path, f->run_len));
        if (*cell == MAP_NONE) {
            *cell = i;
        } else if (runs_is_better(f, &l->items[*cell])) {
            run_settings_merge(&f->settings, &l->items[*cell].settings);
            *cell = i;
        } else {
            run_settings_merge(&l->items[*cell].settings, &f->settings);
        }
    }
    for (size_t i = 0; i < l->count; i++)
        if (runs_keeps(l, &best, i)) {
            ARRAY_GROW(kept.items, kept.count, kept.cap, 16);
            kept.items[kept.count++] = l->items[i];
            l->items[i].path = NULL;
        }
    map_release(&best);
    runs_release(l);
    *l = kept;
    if (l->count > 0)
        qsort(l->items, l->count, sizeof(*l->items), runs_compare);
}

struct found *
runs_find(const struct found_list *l, const char *path)
{
    struct found key = {.path = (char *)(uintptr_t)path};

    return l->count == 0
               ? NULL
               : bsearch(&key, l->items, l->count, sizeof(key), runs_compare);
}

bool
runs_same_report(const struct found *a, const struct found *b)
{
    return a->rank == RANK_CLIENT && b->rank == RANK_CLIENT &&
           a->run_len == b->run_len &&
           memcmp(a->path, b->path, a->run_len) == 0;
}
