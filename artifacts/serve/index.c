/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A refresh walks the directories, sorts what it found by path, and merges it
 * with the rows: a row whose manifest has another stamp (time, size, inode) is
 * read again, one without a bundle goes.  A run without a manifest is looked at
 * each time: its driver may have died without touching a file.
 *
 * Where no cache can be written the tables are in memory, and last as long as
 * the process.
 */
#include "config.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "artifacts/bundle.h"
#include "artifacts/page/page.h"
#include "artifacts/serve/index-row.h"
#include "artifacts/serve/index.h"
#include "base/arena.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/log.h"

static const char part_tables_sql[] = {
#embed "index-tables.sql"
    , 0};
static const char part_unfinished_sql[] = {
#embed "index-unfinished.sql"
    , 0};
static const char part_campaign_sql[] = {
#embed "index-campaign.sql"
    , 0};
static const char part_attempts_sql[] = {
#embed "index-attempts.sql"
    , 0};
static const char part_mark_sql[] = {
#embed "index-mark.sql"
    , 0};
#define INDEX_VERSION 6 /* of the tables; part of the file's name */
#define INDEX_BUSY_MS 30000
#define MANIFEST_BYTES_MAX (64u << 20)
/* A larger bundle would hold up a page while its history is read. */
#define MEASURE_BYTES_MAX "200000000"
/* Someone may name a directory that is not one of runs. */
#define INDEX_DIRS_MAX 1000000u

struct runs_index {
    char *dir, *file;
    sqlite3 *db;
};

struct found {
    char *path;
    char stamp[96];   /* "": it has no manifest */
    const char *kind; /* of a campaign; NULL: it is a run */
};

struct scan {
    struct found *items;
    size_t count, cap;
    unsigned dirs;
};

static const char index_add_damaged[] =
    "INSERT INTO run(path, stamp, status, reason) VALUES(?1, ?2, 'damaged',"
    " 'its manifest cannot be read')";

/* ?3 is a gate.json or hunt.json. An id outlives the campaign that names it. */
static const char index_add_findings[] =
    "INSERT OR IGNORE INTO finding SELECT json_extract(f.value, '$.id'),"
    " s.value FROM json_each(?3, '$.tracked') AS f,"
    " json_each(f.value, '$.signatures') AS s";

/* ---- statements ---- */

sqlite3_stmt *
runs_index_prepare(struct runs_index *x, const char *sql,
                   const char *const *texts, unsigned count)
{
    sqlite3_stmt *ret = NULL;
    int status = sqlite3_prepare_v2(x->db, sql, -1, &ret, NULL);

    if (status == SQLITE_NOMEM)
        arena_out_of_memory(strlen(sql));
    if (status != SQLITE_OK)
        log_error("index", "%s: %s", x->file, sqlite3_errmsg(x->db));
    for (unsigned i = 0; ret != NULL && i < count; i++)
        sqlite3_bind_text(ret, (int)i + 1, texts[i], -1, SQLITE_TRANSIENT);
    return ret;
}

const char *
runs_index_text(sqlite3_stmt *row, int column)
{
    const unsigned char *text = sqlite3_column_text(row, column);

    return text == NULL ? "" : (const char *)text;
}

static int
index_failed(struct runs_index *x, struct error *err)
{
    int code = sqlite3_errcode(x->db);

    error_set(err, ERROR_ENVIRONMENT, "%s: %s", x->file, sqlite3_errmsg(x->db));
    err->code = code;
    return -1;
}

/* A statement without rows. */
static int
index_do(struct runs_index *x, const char *sql, const char *const *texts,
         unsigned count, struct error *err)
{
    sqlite3_stmt *s = runs_index_prepare(x, sql, texts, count);
    int status = s == NULL ? SQLITE_ERROR : sqlite3_step(s);

    if (status != SQLITE_DONE)
        index_failed(x, err);
    sqlite3_finalize(s);
    return status == SQLITE_DONE ? 0 : -1;
}

/* ---- the file ---- */

/* The name tells the directory: one index for each. */
static char *
index_file(const char *dir)
{
    CLEANUP_FREE char *cache = cache_path("runs");
    struct error ignored = {0};

    if (dir_make(cache, 0700, &ignored) < 0)
        return xstrdup(":memory:");
    return xasprintf("%s/%.16s-%d.sqlite", cache,
                     digest_of(dir, strlen(dir)).hex, INDEX_VERSION);
}

static int
index_connect(struct runs_index *x)
{
    if (sqlite3_open(x->file, &x->db) != SQLITE_OK)
        return -1;
    sqlite3_busy_timeout(x->db, INDEX_BUSY_MS);
    return sqlite3_exec(x->db, part_tables_sql, NULL, NULL, NULL) == SQLITE_OK
               ? 0
               : -1;
}

/* Nothing is lost with the file; what cannot be a file is in memory. */
static int
index_renew(struct runs_index *x, struct error *err)
{
    sqlite3_close(x->db);
    unlink(x->file);
    if (index_connect(x) == 0)
        return 0;
    sqlite3_close(x->db);
    free(x->file);
    x->file = xstrdup(":memory:");
    return index_connect(x) == 0 ? 0 : index_failed(x, err);
}

struct runs_index *
runs_index_open(const char *dir, struct error *err)
{
    struct runs_index *x = xcalloc(1, sizeof(*x));
    struct stat st;

    x->dir = realpath(dir, NULL);
    if (x->dir == NULL || stat(x->dir, &st) < 0)
        error_errno(err, ERROR_CONFIG, errno, "'%s', where the runs should be",
                    dir);
    else if (!S_ISDIR(st.st_mode))
        error_set(err, ERROR_CONFIG, "%s: is no directory", dir);
    else {
        x->file = index_file(x->dir);
        if (index_connect(x) == 0 || index_renew(x, err) == 0)
            return x;
    }
    runs_index_free(x);
    return NULL;
}

void
runs_index_free(struct runs_index *x)
{
    if (x == NULL)
        return;
    sqlite3_close(x->db);
    free(x->file);
    free(x->dir);
    free(x);
}

const char *
runs_index_dir(const struct runs_index *x)
{
    return x->dir;
}

/* ---- looking for bundles ---- */

static void
scan_add(struct scan *s, const char *path, const char *stamp)
{
    ARRAY_GROW(s->items, s->count, s->cap, 256);
    s->items[s->count].path = xstrdup(path);
    snprintf(s->items[s->count].stamp, sizeof(s->items[0].stamp), "%s", stamp);
    s->items[s->count++].kind = NULL;
}

/* Adds the directory if it has that file, and returns whether it does. */
static bool
scan_file(struct scan *s, int fd, const char *path, const char *file,
          const char *kind)
{
    char stamp[96];
    struct stat st;

    if (*path == '\0' || fstatat(fd, file, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return false;
    snprintf(stamp, sizeof(stamp), "%lld.%09ld %lld %llu",
             (long long)st.st_mtim.tv_sec, st.st_mtim.tv_nsec,
             (long long)st.st_size, (unsigned long long)st.st_ino);
    scan_add(s, path, stamp);
    s->items[s->count - 1].kind = kind;
    return true;
}

/* Returns the depth from which the directory's content counts. The bundles of
 * a hunt's findings are found however deep the hunt lies. */
static unsigned
scan_campaign(struct scan *s, int fd, const char *path, unsigned depth)
{
    if (scan_file(s, fd, path, "hunt.json", "hunt"))
        return RUNS_DEPTH_MAX - 2;
    scan_file(s, fd, path, "gate.json", "gate");
    return depth;
}

/* Whether it is a bundle, which is then added. */
static bool
scan_bundle(struct scan *s, int fd, const char *path)
{
    struct stat st;

    if (*path == '\0')
        return false;
    if (scan_file(s, fd, path, BUNDLE_MANIFEST, NULL))
        return true;
    if (fstatat(fd, BUNDLE_STATUS, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return false;
    scan_add(s, path, "");
    return true;
}

/* Links are passed over, and names with a dot: what is being removed. */
static void
scan_dir(struct scan *s, int parent, const char *name, const char *path,
         unsigned depth)
{
    int fd =
        openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    const struct dirent *e;
    DIR *dir;

    if (fd < 0 || ++s->dirs > INDEX_DIRS_MAX || scan_bundle(s, fd, path) ||
        (depth = scan_campaign(s, fd, path, depth)) == RUNS_DEPTH_MAX ||
        (dir = fdopendir(fd)) == NULL) {
        if (fd >= 0)
            close(fd);
        return;
    }
    while ((e = readdir(dir)) != NULL) {
        CLEANUP_FREE char *below = NULL;

        if (e->d_name[0] == '.' ||
            (e->d_type != DT_DIR && e->d_type != DT_UNKNOWN))
            continue;
        below = xasprintf("%s%s%s", path, *path == '\0' ? "" : "/", e->d_name);
        scan_dir(s, fd, e->d_name, below, depth + 1);
    }
    closedir(dir);
}

static int
found_compare(const void *a, const void *b)
{
    const struct found *x = a, *y = b;

    return strcmp(x->path, y->path);
}

static void
scan_release(struct scan *s)
{
    for (size_t i = 0; i < s->count; i++)
        free(s->items[i].path);
    free(s->items);
}

/* ---- reading them ---- */

static int
index_add_manifest(struct runs_index *x, const struct found *f,
                   const char *text, struct error *err)
{
    CLEANUP(manifest_release) struct manifest m = manifest_from_text(text);
    const char *texts[] = {f->path, f->stamp};

    if (!m.found)
        return index_do(x, index_add_damaged, texts, 2, err);
    return index_row_add(x->db, f->path, f->stamp, &m) ? 0
                                                       : index_failed(x, err);
}

static int
index_add_status(struct runs_index *x, const struct found *f, const char *dir,
                 struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_STATUS, dir);
    CLEANUP_FREE char *phase = NULL;
    enum bundle_state state = bundle_state(dir, &phase);
    struct error ignored = {0};
    CLEANUP_FREE char *text =
        file_read(path, MANIFEST_BYTES_MAX, NULL, &ignored);
    const char *slash = strrchr(f->path, '/');
    const char *texts[] = {f->path,
                           state == BUNDLE_RUNNING ? "running" : "abandoned",
                           text, slash == NULL ? f->path : slash + 1};

    if (text == NULL || state == BUNDLE_FOREIGN)
        return 0;
    return index_do(x, part_unfinished_sql, texts, 4, err);
}

static int
index_remove(struct runs_index *x, const char *path, struct error *err)
{
    if (index_do(x, "DELETE FROM run WHERE path = ?1", &path, 1, err) < 0)
        return -1;
    return index_do(x, "DELETE FROM campaign WHERE path = ?1", &path, 1, err);
}

/* An unreadable campaign gets a row without a system, so that pages name it. */
static int
index_add_campaign(struct runs_index *x, const struct found *f,
                   struct error *err)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/%s/%s.json", x->dir, f->path, f->kind);
    CLEANUP_FREE char *text =
        file_read(path, MANIFEST_BYTES_MAX, NULL, &(struct error){0});
    const char *texts[] = {f->path, f->stamp, text, f->kind};
    struct error damaged = {0};

    if (index_do(x, part_campaign_sql, texts, 4, &damaged) == 0 &&
        index_do(x, part_attempts_sql, texts, 3, &damaged) == 0 &&
        index_do(x, index_add_findings, texts, 3, &damaged) == 0)
        return 0;
    texts[2] = NULL;
    if (index_remove(x, f->path, err) < 0)
        return -1;
    return index_do(x, part_campaign_sql, texts, 4, err);
}

static int
index_add(struct runs_index *x, const struct found *f, struct error *err)
{
    CLEANUP_FREE char *dir = xasprintf("%s/%s", x->dir, f->path);
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_MANIFEST, dir);
    CLEANUP_FREE char *manifest = NULL;
    const char *texts[] = {f->path, f->stamp};
    struct error unreadable = {0};

    if (f->kind != NULL)
        return index_add_campaign(x, f, err);
    if (f->stamp[0] == '\0')
        return index_add_status(x, f, dir, err);
    manifest = file_read(path, MANIFEST_BYTES_MAX, NULL, &unreadable);
    if (manifest != NULL)
        return index_add_manifest(x, f, manifest, err);
    if (unreadable.code == ENOENT) /* gone since */
        return 0;
    return index_do(x, index_add_damaged, texts, 2, err);
}

/*
 * Merges what was found with the rows.  Leaves in 's' what must be read, and in
 * 'gone' the rows that must go: those of what is read again, too.
 */
static void
index_compare(struct runs_index *x, struct scan *s, struct scan *gone)
{
    sqlite3_stmt *row =
        runs_index_prepare(x,
                           "SELECT path, stamp FROM run UNION ALL"
                           " SELECT path, stamp FROM campaign ORDER BY 1",
                           NULL, 0);
    bool more = row != NULL && sqlite3_step(row) == SQLITE_ROW;
    size_t kept = 0;

    for (size_t i = 0; i < s->count || more;) {
        int order = i == s->count ? 1
                    : !more       ? -1
                            : strcmp(s->items[i].path, runs_index_text(row, 0));
        bool same = order == 0 && s->items[i].stamp[0] != '\0' &&
                    strcmp(s->items[i].stamp, runs_index_text(row, 1)) == 0;

        if (order >= 0 && !same)
            scan_add(gone, runs_index_text(row, 0), "");
        if (order <= 0 && same)
            free(s->items[i].path);
        else if (order <= 0)
            s->items[kept++] = s->items[i];
        i += order <= 0;
        if (order >= 0)
            more = sqlite3_step(row) == SQLITE_ROW;
    }
    s->count = kept;
    sqlite3_finalize(row);
}

static int
index_apply(struct runs_index *x, const struct scan *s, const struct scan *gone,
            struct error *err)
{
    if (index_do(x, "BEGIN IMMEDIATE", NULL, 0, err) < 0)
        return -1;
    for (size_t i = 0; i < gone->count; i++) {
        const char *path = gone->items[i].path;

        if (index_remove(x, path, err) < 0)
            return -1;
    }
    for (size_t i = 0; i < s->count; i++) {
        const char *path = s->items[i].path;

        /* Another process may have been faster. */
        if (index_remove(x, path, err) < 0 ||
            index_add(x, &s->items[i], err) < 0)
            return -1;
    }
    if (index_do(x, part_mark_sql, NULL, 0, err) < 0)
        return -1;
    return index_do(x, "COMMIT", NULL, 0, err);
}

static int
index_refresh_once(struct runs_index *x, struct error *err)
{
    struct scan s = {0}, gone = {0};
    struct error ignored = {0};
    int status = 0;

    scan_dir(&s, AT_FDCWD, x->dir, "", 0);
    if (s.count > 0)
        qsort(s.items, s.count, sizeof(*s.items), found_compare);
    index_compare(x, &s, &gone);
    if (s.count + gone.count > 0)
        status = index_apply(x, &s, &gone, err);
    if (status < 0)
        index_do(x, "ROLLBACK", NULL, 0, &ignored);
    scan_release(&s);
    scan_release(&gone);
    return status;
}

int
runs_index_refresh(struct runs_index *x, struct error *err)
{
    struct error first = {0};

    if (index_refresh_once(x, &first) == 0)
        return 0;
    log_debug("index", "%s, made anew", first.text);
    return index_renew(x, err) < 0 ? -1 : index_refresh_once(x, err);
}

static void
index_measure_run(struct runs_index *x, const char *path)
{
    CLEANUP_FREE char *dir = xasprintf("%s/%s", x->dir, path);
    CLEANUP(manifest_release) struct manifest manifest = manifest_load(dir);
    struct run_figures f = page_measure(dir, &manifest);
    sqlite3_stmt *s = runs_index_prepare(
        x,
        "UPDATE run SET measured = 1, throughput = nullif(?2, -1),"
        " outage = nullif(?3, -1) WHERE path = ?1",
        &path, 1);

    sqlite3_bind_double(s, 2, f.throughput);
    sqlite3_bind_double(s, 3, f.outage_s);
    sqlite3_step(s);
    sqlite3_finalize(s);
}

void
runs_index_measure(struct runs_index *x, int64_t budget_ns)
{
    int64_t deadline_ns = clock_now_ns(clock_monotonic()) + budget_ns;
    sqlite3_stmt *row = runs_index_prepare(
        x,
        "SELECT path FROM run WHERE measured = 0 AND status != 'foreign'"
        " AND bytes < " MEASURE_BYTES_MAX " ORDER BY started DESC",
        NULL, 0);

    sqlite3_exec(x->db, "BEGIN", NULL, NULL, NULL);
    while (sqlite3_step(row) == SQLITE_ROW) {
        index_measure_run(x, runs_index_text(row, 0));
        if (clock_now_ns(clock_monotonic()) > deadline_ns)
            break;
    }
    sqlite3_finalize(row);
    if (sqlite3_exec(x->db, "COMMIT", NULL, NULL, NULL) != SQLITE_OK)
        sqlite3_exec(x->db, "ROLLBACK", NULL, NULL, NULL);
}
