/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lists the files of a directory or an archive, lets runs.h choose among them,
 * and delivers each history.  An archive is read twice: once for its names and
 * the settings of its runs, and once for the histories.
 *
 * Failure modes: links below a store lead to runs that are there anyway, and
 * are not followed.
 */
#include "config.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "analyzer/formats/archive.h"
#include "analyzer/formats/jepsen-run.h"
#include "analyzer/formats/sessions.h"
#include "base/cleanup.h"
#include "base/file.h"
#include "base/history.h"
#include "harness/check/join.h"
#include "harness/check/runs.h"
#include "harness/check/sources.h"

#define DEPTH_MAX 16
/* The beginning of a member tells its format, even if the member is packed. */
#define HEAD_BYTES RUN_SETTINGS_LOG_BYTES
/* A larger test.jepsen is not unpacked for its settings alone. */
#define TEST_BYTES_MAX ((uint64_t)32 << 20)

static int
nothing_found(const char *operand, struct error *err)
{
    return error_set(err, ERROR_CONFIG,
                     "%s: there is no history in it (" HISTORY_FILE_NAME
                     ", history.edn, history.json, history.txt, jepsen.log, "
                     "test.jepsen, client-N/operations.json)",
                     operand);
}

/* ---- reports ---- */

/* The parts of one report; an archive may have them in any order. */
struct report {
    struct join join;
    size_t added;
};

/* Adds a part to its report, and delivers the report with its last part.
 * 'reports' has a place for each file of the list; 'prefix' begins names. */
static int
report_add(const struct sources *all, const struct found_list *l,
           const struct found *f, const char *prefix, const char *path,
           struct report *reports, struct error *err)
{
    const struct found *first = f, *end = f;
    CLEANUP_FREE char *name = NULL;
    struct report *r;

    while (first > l->items && runs_same_report(first - 1, f))
        first--;
    while (end < l->items + l->count && runs_same_report(end, f))
        end++;
    r = &reports[first - l->items];
    if (join_add(&r->join, f->path + f->run_len, path, all->limit, err) < 0)
        return -1;
    if (++r->added < (size_t)(end - first))
        return 0;
    name = xasprintf("%s%.*sclient-*", prefix, (int)f->run_len, f->path);
    all->sink(all->arg, &(struct source){.name = name,
                                         .path = r->join.path,
                                         .lines = buf_text(&r->join.lines)});
    join_release(&r->join);
    return 0;
}

static void
reports_free(struct report *reports, size_t count)
{
    for (size_t i = 0; i < count; i++)
        join_release(&reports[i].join);
    free(reports);
}

/* ---- files and directories ---- */

void
sources_settings(const char *path, struct read_limit *limit,
                 struct run_settings *ret)
{
    static const char *const names[] = {"jepsen.log", "jepsen.log.gz",
                                        "jepsen.log.zst", "test.jepsen"};
    enum rank rank = runs_rank(path);
    CLEANUP_FREE char *dir =
        rank < RANK_EDN || rank > RANK_OLD_TEST ? NULL : realpath(path, NULL);
    char *keys;

    run_settings_from_file(ret, path, limit);
    if (dir == NULL)
        return;
    *strrchr(dir, '/') = '\0';
    /* RUN/independent/KEY/history.edn */
    keys = strstr(dir, "/independent/");
    if (keys != NULL && strchr(keys + strlen("/independent/"), '/') == NULL)
        *keys = '\0';
    for (size_t i = 0; i < ARRAY_LEN(names) && ret->workload[0] == '\0'; i++) {
        CLEANUP_FREE char *other = xasprintf("%s/%s", dir, names[i]);
        struct stat st;

        if (stat(other, &st) == 0 && S_ISREG(st.st_mode))
            run_settings_from_file(ret, other, limit);
    }
}

static void
deliver_file(const struct sources *all, const char *path)
{
    struct source s = {.name = path, .path = path};
    struct stat st;

    if (stat(path, &st) == 0 && S_ISREG(st.st_mode)) {
        s.empty = runs_is_empty(runs_rank(path), (uint64_t)st.st_size);
        sources_settings(path, all->limit, &s.run);
    }
    all->sink(all->arg, &s);
}

static void
walk(const char *dir, unsigned depth, struct found_list *ret)
{
    CLEANUP(runs_release) struct found_list below = {0};
    struct dirent *e;
    bool run = false;
    DIR *d = opendir(dir);

    while (d != NULL && (e = readdir(d)) != NULL) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", dir, e->d_name);
        enum rank rank = runs_rank(path);
        struct stat st;

        if (e->d_name[0] == '.' || lstat(path, &st) < 0)
            continue;
        /* One client's directory is only a part of a report. */
        if (rank == RANK_CLIENT && depth == 0)
            rank = RANK_LOOSE;
        /* Loose files are taken from the top alone. */
        if (S_ISDIR(st.st_mode))
            runs_add(&below, path, RANK_NONE, 0);
        else if (rank < RANK_LOOSE || (rank == RANK_LOOSE && depth == 0))
            runs_add(ret, path, rank, (uint64_t)st.st_size);
        run |= !S_ISDIR(st.st_mode) && rank < RANK_LOOSE;
    }
    if (d != NULL)
        closedir(d);
    for (size_t i = 0; !run && depth < DEPTH_MAX && i < below.count; i++)
        walk(below.items[i].path, depth + 1, ret);
}

static int
each_of_directory(const struct sources *all, const char *operand,
                  struct error *err)
{
    CLEANUP(runs_release) struct found_list l = {0};
    struct report *reports;
    bool cobra = false; /* each session stands for the whole history */
    int status = 0;

    walk(operand, 0, &l);
    runs_choose(&l);
    if (l.count == 0)
        return nothing_found(operand, err);
    reports = xcalloc(l.count, sizeof(*reports));
    for (struct found *f = l.items; status == 0 && f < l.items + l.count; f++) {
        bool session = f->rank == RANK_LOOSE && cobra_is_session(f->path);

        read_limit_start(all->limit);
        if (strcmp(f->path + f->run_len, HISTORY_FILE_NAME) == 0)
            f->path[f->run_len - 1] = '\0'; /* the bundle */
        if (f->rank == RANK_CLIENT)
            status = report_add(all, &l, f, "", f->path, reports, err);
        else if (!session || !cobra)
            deliver_file(all, f->path);
        cobra |= session;
    }
    reports_free(reports, l.count);
    return status;
}

/* ---- archives ---- */

/* The current member, unpacked to a file that has no name. */
struct unpacked {
    FILE *file;
    char path[32];
    bool formatless; /* the file has only its beginning */
};

static void
unpacked_release(struct unpacked *u)
{
    if (u->file != NULL)
        fclose(u->file);
}

/* Unpacks the beginning; with 'whole' also the rest, if it has a format. */
static int
unpack(const struct sources *all, struct members *a, bool whole,
       struct unpacked *u, struct error *err)
{
    CLEANUP(input_close_p) struct input *in = NULL;
    struct error ignored;

    u->file = tmpfile();
    if (u->file == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "a temporary file");
    snprintf(u->path, sizeof(u->path), "/proc/self/fd/%d", fileno(u->file));
    if (members_copy(a, fileno(u->file), HEAD_BYTES, err) < 0)
        return -1;
    if (members_size(a) > HEAD_BYTES && !all->any_format) {
        in = input_open(u->path, &ignored);
        u->formatless = in == NULL || format_guess(in, &ignored) == NULL;
    }
    return whole && !u->formatless
               ? members_copy(a, fileno(u->file), UINT64_MAX, err)
               : 0;
}

/* Even skipping a member means unpacking it, so a huge one that only has the
 * name of a history refuses the archive. */
static int
list_member(const struct sources *all, struct members *a, const char *operand,
            struct found *f, struct error *err)
{
    CLEANUP(unpacked_release) struct unpacked u = {0};
    uint64_t size = members_size(a);
    bool test = f->rank == RANK_TEST && size <= TEST_BYTES_MAX;
    bool huge = f->rank < RANK_LOOSE && size > INPUT_WINDOW_MAX;

    if (!test && !huge && f->rank != RANK_LOG)
        return 0;
    if (unpack(all, a, test, &u, err) < 0)
        return -1;
    if (huge && u.formatless)
        return error_set(err, ERROR_CONFIG,
                         "%s:%s: its %" PRIu64 " bytes look like no format "
                         "known here",
                         operand, f->path, size);
    run_settings_from_file(&f->settings, u.path, all->limit);
    return 0;
}

static int
list_archive(const struct sources *all, const char *operand,
             struct found_list *ret, struct error *err)
{
    CLEANUP(members_close_p)
    struct members *a = members_open(operand, all->limit, err);
    const char *name;
    int status = -1;

    while (a != NULL && (status = members_next(a, &name, err)) > 0) {
        enum rank rank = runs_rank(name);

        if (rank != RANK_NONE &&
            list_member(all, a, operand,
                        runs_add(ret, name, rank, members_size(a)), err) < 0)
            return -1;
    }
    runs_choose(ret);
    return status == 0 && ret->count == 0 ? nothing_found(operand, err)
                                          : status;
}

static int
deliver_member(const struct sources *all, struct members *a, const char *prefix,
               const struct found_list *l, const struct found *f,
               struct report *reports, struct error *err)
{
    CLEANUP(unpacked_release) struct unpacked u = {0};
    CLEANUP_FREE char *name = xasprintf("%s%s", prefix, f->path);
    struct source s = {
        .name = name, .path = u.path, .empty = f->empty, .run = f->settings};

    if (unpack(all, a, true, &u, err) < 0)
        return -1;
    if (f->rank == RANK_CLIENT)
        return report_add(all, l, f, prefix, u.path, reports, err);
    if (f->rank >= RANK_TEST)
        run_settings_from_file(&s.run, u.path, all->limit);
    all->sink(all->arg, &s);
    return 0;
}

static int
each_of_archive(const struct sources *all, const char *operand,
                struct error *err)
{
    CLEANUP(members_close_p) struct members *a = NULL;
    CLEANUP(runs_release) struct found_list l = {0};
    CLEANUP_FREE char *prefix = xasprintf("%s:", operand);
    struct report *reports;
    const char *name;
    int status = 0;

    if (list_archive(all, operand, &l, err) < 0 ||
        (a = members_open(operand, all->limit, err)) == NULL)
        return -1;
    reports = xcalloc(l.count, sizeof(*reports));
    do {
        const struct found *f;

        read_limit_start(all->limit);
        status = members_next(a, &name, err);
        f = status > 0 ? runs_find(&l, name) : NULL;
        if (f != NULL &&
            deliver_member(all, a, prefix, &l, f, reports, err) < 0)
            status = -1;
    } while (status > 0);
    reports_free(reports, l.count);
    return status;
}

/* The descriptor that a path stands for, as those of '<(command)' do; -1:
 * none. */
static int
sources_descriptor(const char *path)
{
    static const char *const directories[] = {"/dev/fd/", "/proc/self/fd/"};
    int fd;
    char end;

    if (strcmp(path, "/dev/stdin") == 0)
        return STDIN_FILENO;
    for (size_t i = 0; i < ARRAY_LEN(directories); i++) {
        size_t len = strlen(directories[i]);

        if (strncmp(path, directories[i], len) == 0 &&
            sscanf(path + len, "%d%c", &fd, &end) == 1)
            return fd;
    }
    return -1;
}

int
sources_spool(const char *path, struct read_limit *limit, struct error *err)
{
    int fd = sources_descriptor(path), status = -1;
    char bytes[1 << 16];
    struct stat st;
    ssize_t n;
    FILE *file;

    if (fd < 0 || fstat(fd, &st) < 0 ||
        (S_ISREG(st.st_mode) && lseek(fd, 0, SEEK_CUR) == 0))
        return 0;
    file = tmpfile();
    if (file != NULL) {
        while ((n = read(fd, bytes, sizeof(bytes))) != 0)
            if (n < 0 ? errno != EINTR
                      : read_limit_write(limit, fileno(file), bytes, (size_t)n,
                                         err) < 0)
                break;
        if (n == 0 && lseek(fileno(file), 0, SEEK_SET) == 0 &&
            dup2(fileno(file), fd) >= 0)
            status = 0;
    }
    if (status < 0)
        error_errno(err, ERROR_ENVIRONMENT, errno, "%s: copying it to a file",
                    path);
    if (file != NULL)
        fclose(file);
    return status;
}

int
sources_each(const struct sources *all, const char *operand, struct error *err)
{
    struct stat st = {0};

    read_limit_start(all->limit);
    if (stat(operand, &st) == 0 && S_ISDIR(st.st_mode))
        return each_of_directory(all, operand, err);
    if (S_ISREG(st.st_mode) && archive_kind(operand) != ARCHIVE_NONE)
        return each_of_archive(all, operand, err);
    deliver_file(all, operand);
    return 0;
}
