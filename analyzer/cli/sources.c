/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Names of files say which of them are histories: those that Jepsen and our own
 * runs write, and where there is none, whatever ends like a history.  A run has
 * one: the first by 'run_names'; what lies below a run (histories of single
 * keys) is a part of it.
 *
 * Failure modes: links below a store lead to runs that are there anyway, and
 * are not followed.
 */
#include "config.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "analyzer/cli/sources.h"
#include "analyzer/formats/archive.h"
#include "analyzer/formats/sessions.h"
#include "harness/base/array.h"
#include "harness/base/cleanup.h"
#include "harness/base/file.h"
#include "harness/base/history.h"

#define DEPTH_MAX 16

/* The best first. */
static const char *const run_names[] = {
    HISTORY_FILE_NAME, "history.edn",   "history.json",
    "history.jsonl",   "history.txt",   "jepsen.log",
    "test.jepsen",     "test.fressian", "history.bincode",
};
static const char *const packings[] = {"", ".gz", ".zst"};
static const char *const endings[] = {
    ".edn",  ".json", ".jsonl",  ".txt",    ".log",
    ".hist", ".tsv",  ".ordeal", ".jepsen",
};

struct found {
    char *path;
    unsigned rank; /* in run_names; their number: it only ends like one */
};

struct list {
    struct found *items;
    size_t count, cap;
};

static void
list_add(struct list *l, const char *path, unsigned rank)
{
    ARRAY_GROW(l->items, l->count, l->cap, 16);
    l->items[l->count++] = (struct found){xstrdup(path), rank};
}

static void
list_release(struct list *l)
{
    for (size_t i = 0; i < l->count; i++)
        free(l->items[i].path);
    free(l->items);
}

static int
list_compare(const void *a, const void *b)
{
    return strcmp(((const struct found *)a)->path,
                  ((const struct found *)b)->path);
}

/* "a/b/c": "c". */
static const char *
last_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash == NULL ? path : slash + 1;
}

/* False: it is no history by its name. */
static bool
name_rank(const char *path, unsigned *ret)
{
    const char *name = last_name(path);
    size_t len = strlen(name);

    for (size_t p = 0; p < ARRAY_LEN(packings); p++) {
        size_t rest = strlen(packings[p]);

        if (len <= rest || strcmp(name + len - rest, packings[p]) != 0)
            continue;
        rest = len - rest;
        for (unsigned i = 0; i < ARRAY_LEN(run_names); i++)
            if (strlen(run_names[i]) == rest &&
                memcmp(run_names[i], name, rest) == 0) {
                *ret = i;
                return true;
            }
        for (size_t i = 0; i < ARRAY_LEN(endings); i++) {
            size_t n = strlen(endings[i]);

            if (rest > n && memcmp(name + rest - n, endings[i], n) == 0) {
                *ret = ARRAY_LEN(run_names);
                return *name != '.';
            }
        }
    }
    return false;
}

/* Whether 'path' lies in the directory of 'other', or below it. */
static bool
is_beside_or_below(const char *path, const char *other)
{
    size_t len = (size_t)(last_name(other) - other);

    return strncmp(path, other, len) == 0;
}

/* Cobra's sessions are one history, which each of them stands for. */
static void
list_join_sessions(struct list *l)
{
    bool told = false;
    size_t kept = 0;

    for (size_t i = 0; i < l->count; i++) {
        bool session = cobra_is_session(l->items[i].path);

        if (session && told)
            free(l->items[i].path);
        else
            l->items[kept++] = l->items[i];
        told |= session;
    }
    l->count = kept;
}

/* Leaves one history for each run; others only where there is no run. */
static void
list_choose(struct list *l)
{
    const unsigned loose = ARRAY_LEN(run_names);
    struct list kept = {0};
    bool runs = false;

    for (size_t i = 0; i < l->count; i++)
        runs |= l->items[i].rank < loose;
    for (size_t i = 0; i < l->count; i++) {
        const struct found *f = &l->items[i];
        bool best = !runs || f->rank < loose;

        for (size_t k = 0; runs && best && k < l->count; k++) {
            const struct found *o = &l->items[k];
            bool beside = is_beside_or_below(f->path, o->path);

            if (o->rank < loose && beside &&
                (!is_beside_or_below(o->path, f->path) || o->rank < f->rank))
                best = false;
        }
        if (best)
            list_add(&kept, f->path, f->rank);
    }
    list_release(l);
    *l = kept;
    if (l->count > 0)
        qsort(l->items, l->count, sizeof(*l->items), list_compare);
    if (!runs)
        list_join_sessions(l);
}

/* ---- directories ---- */

static void
walk(const char *dir, unsigned depth, struct list *ret)
{
    struct list below = {0};
    size_t before = ret->count;
    struct dirent *e;
    bool run = false;
    DIR *d = opendir(dir);

    while (d != NULL && (e = readdir(d)) != NULL) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", dir, e->d_name);
        struct stat st;
        unsigned rank;

        if (e->d_name[0] == '.' || lstat(path, &st) < 0)
            continue;
        if (S_ISDIR(st.st_mode)) {
            list_add(&below, path, 0);
        } else if (name_rank(path, &rank)) {
            run |= rank < ARRAY_LEN(run_names);
            list_add(ret, path, rank);
        }
    }
    if (d != NULL)
        closedir(d);
    /* A run is whole; and loose files are taken from the top alone. */
    for (size_t i = 0; !run && depth < DEPTH_MAX && i < below.count; i++)
        walk(below.items[i].path, depth + 1, ret);
    if (depth > 0 && !run)
        for (size_t i = before; i < ret->count;) {
            if (ret->items[i].rank < ARRAY_LEN(run_names)) {
                i++;
                continue;
            }
            free(ret->items[i].path);
            ret->items[i] = ret->items[--ret->count];
        }
    list_release(&below);
}

static int
nothing_found(const char *operand, struct error *err)
{
    return error_set(err, ERROR_CONFIG,
                     "%s: there is no history in it (" HISTORY_FILE_NAME
                     ", history.edn, history.json, history.txt, jepsen.log, "
                     "test.jepsen)",
                     operand);
}

static int
each_of_directory(const char *operand, source_sink *sink, void *arg,
                  struct error *err)
{
    struct list all = {0};
    int status = 0;

    walk(operand, 0, &all);
    list_choose(&all);
    for (size_t i = 0; i < all.count; i++) {
        char *path = all.items[i].path;
        struct source s = {.name = path, .path = path};

        if (strcmp(last_name(path), HISTORY_FILE_NAME) == 0)
            path[last_name(path) - path - 1] = '\0'; /* the bundle */
        sink(arg, &s);
    }
    if (all.count == 0)
        status = nothing_found(operand, err);
    list_release(&all);
    return status;
}

/* ---- archives ---- */

static int
list_archive(const char *path, struct list *ret, struct error *err)
{
    CLEANUP(members_close_p) struct members *a = members_open(path, err);
    const char *name;
    unsigned rank;
    int status = a == NULL ? -1 : 1;

    while (status > 0 && (status = members_next(a, &name, err)) > 0)
        if (name_rank(name, &rank))
            list_add(ret, name, rank);
    return status;
}

/* The current member, unpacked to a file that has no name. */
static int
judge_unpacked(struct members *a, struct source *s, source_sink *sink,
               void *arg, struct error *err)
{
    FILE *file = tmpfile();
    char path[64];
    int status;

    if (file == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno,
                           "%s: a temporary file", s->name);
    status = members_copy(a, fileno(file), err);
    if (status == 0) {
        snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
        s->path = path;
        sink(arg, s);
    }
    fclose(file);
    return status;
}

static int
each_of_archive(const char *operand, source_sink *sink, void *arg,
                struct error *err)
{
    CLEANUP(members_close_p) struct members *a = NULL;
    struct list all = {0};
    const char *name;
    int status = list_archive(operand, &all, err);

    list_choose(&all);
    if (status == 0 && all.count == 0)
        status = nothing_found(operand, err);
    if (status == 0)
        a = members_open(operand, err);
    if (a == NULL)
        status = -1;
    while (status >= 0 && (status = members_next(a, &name, err)) > 0)
        for (size_t i = 0; i < all.count; i++)
            if (strcmp(all.items[i].path, name) == 0) {
                CLEANUP_FREE char *shown = xasprintf("%s:%s", operand, name);
                struct source s = {.name = shown};

                status = judge_unpacked(a, &s, sink, arg, err);
                break;
            }
    list_release(&all);
    return status;
}

int
sources_each(const char *operand, source_sink *sink, void *arg,
             struct error *err)
{
    struct stat st = {0};

    if (stat(operand, &st) == 0 && S_ISDIR(st.st_mode))
        return each_of_directory(operand, sink, arg, err);
    if (S_ISREG(st.st_mode) && archive_kind(operand) != ARCHIVE_NONE)
        return each_of_archive(operand, sink, arg, err);
    sink(arg, &(struct source){.name = operand, .path = operand});
    return 0;
}
