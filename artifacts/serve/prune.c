/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/serve/prune.h"
#include "base/arena.h"
#include "base/file.h"

/* Names with a dot are no runs. */
#define PRUNE_REMOVED ".removed"

/*
 * ?1 what 'latest' points to, ?2 how many passes to keep.  'turn': 0 goes in
 * any case, 1 to 3 when there is too much; what is not there stays.
 */
static const char prune_rows[] =
    "WITH results AS (SELECT *, CASE WHEN canary = '" PRUNE_CANARY "'"
    "  THEN canary ELSE status END AS result"
    "  FROM run WHERE status IN ('passed', 'insufficient', 'unknown', 'infra',"
    "   'dirty', 'internal', 'violation')),"
    " ranked AS (SELECT path, result, started, bytes,"
    "  row_number() OVER (PARTITION BY scenario, system, result"
    "   ORDER BY started DESC, path DESC) AS age,"
    "  row_number() OVER (PARTITION BY scenario, system, result,"
    "   strftime('%Y %W', started) ORDER BY started DESC, path DESC) AS of_week"
    "  FROM results)"
    " SELECT path, result, started, bytes, CASE result"
    "  WHEN '" PRUNE_CANARY "' THEN age <= CAST(?2 AS INTEGER)"
    "  WHEN 'passed' THEN 2 * (age <= CAST(?2 AS INTEGER) OR of_week = 1)"
    "  ELSE 3 END AS turn"
    " FROM ranked WHERE path IS NOT ?1 AND (result != 'passed' OR age > 1)"
    " ORDER BY turn, started, path";

static int64_t
prune_bytes(struct runs_index *x)
{
    sqlite3_stmt *row =
        runs_index_prepare(x, "SELECT sum(bytes) FROM run", NULL, 0);
    int64_t ret =
        sqlite3_step(row) == SQLITE_ROW ? sqlite3_column_int64(row, 0) : 0;

    sqlite3_finalize(row);
    return ret;
}

/* A run that has passed may have exceeded a limit of its gate. */
static bool
prune_must_keep(struct runs_index *x, const struct prune_options *o,
                sqlite3_stmt *row)
{
    CLEANUP_FREE char *bundle =
        xasprintf("%s/%s", runs_index_dir(x), runs_index_text(row, 0));

    return strcmp(runs_index_text(row, 1), PRUNE_CANARY) != 0 &&
           o->shows_open_finding(o->ctx, bundle);
}

json_t *
prune_plan(struct runs_index *x, const struct prune_options *o,
           int64_t *ret_bytes_left, unsigned *ret_open)
{
    CLEANUP_FREE char *link = xasprintf("%s/latest", runs_index_dir(x));
    char latest[PATH_MAX] = "", keep[24];
    ssize_t len = readlink(link, latest, sizeof(latest) - 1);
    const char *texts[] = {len < 0 ? NULL : latest, keep};
    json_t *ret = json_array();
    int64_t left = prune_bytes(x);
    sqlite3_stmt *row;

    *ret_open = 0;
    snprintf(keep, sizeof(keep), "%llu", (unsigned long long)o->keep);
    row = runs_index_prepare(x, prune_rows, texts, 2);
    while (sqlite3_step(row) == SQLITE_ROW) {
        int turn = sqlite3_column_int(row, 4);
        bool too_much = o->bytes_max > 0 && left > o->bytes_max;

        if (turn > 0 && (!too_much || (turn == 3 && !o->failures)))
            continue;
        if (prune_must_keep(x, o, row)) {
            ++*ret_open;
            continue;
        }
        left -= sqlite3_column_int64(row, 3);
        json_array_append_new(
            ret,
            json_pack("{s:s, s:s, s:s, s:I}", "path", runs_index_text(row, 0),
                      "status", runs_index_text(row, 1), "started",
                      runs_index_text(row, 2), "bytes",
                      (json_int_t)sqlite3_column_int64(row, 3)));
    }
    sqlite3_finalize(row);
    *ret_bytes_left = left;
    return ret;
}

int
prune_clean(struct runs_index *x, struct error *err)
{
    CLEANUP_FREE char *top = xasprintf("%s/" PRUNE_REMOVED, runs_index_dir(x));

    return dir_remove(top, err);
}

int
prune_remove(struct runs_index *x, const char *path, struct error *err)
{
    CLEANUP_FREE char *top = xasprintf("%s/" PRUNE_REMOVED, runs_index_dir(x));
    CLEANUP_FREE char *from = xasprintf("%s/%s", runs_index_dir(x), path);
    CLEANUP_FREE char *to = xasprintf("%s/%s", top, strrchr(from, '/') + 1);

    if (prune_clean(x, err) < 0 || dir_make(top, 0700, err) < 0)
        return -1;
    if (rename(from, to) < 0 && errno != ENOENT)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", from);
    return prune_clean(x, err);
}
