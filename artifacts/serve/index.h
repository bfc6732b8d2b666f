/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The runs below a directory as tables of SQLite, so that thousands of them can
 * be listed, filtered and counted at once.  The bundles are the truth: the
 * index is a file in the user's cache, made anew from them whenever it is
 * missing, damaged or of another version, and brought up to date by each
 * refresh, which reads only what changed.
 *
 *   runs_index_open -> refresh -> prepare, sqlite3_step ... -> runs_index_free
 *
 * Threads: one at a time.  Several processes may share the file.
 */
#ifndef ORDEAL_ARTIFACTS_SERVE_INDEX_H
#define ORDEAL_ARTIFACTS_SERVE_INDEX_H

#include <sqlite3.h>

#include "base/error.h"

/*
 * Table 'run', one row for each bundle:
 *   path      below the directory: "SCENARIO/20260131T235959Z-5f0c"
 *   status    of the manifest; else 'running', 'abandoned' (its driver died:
 *             'ordeal recover' finishes it) or 'damaged' (no manifest of ours)
 *   scenario system workload provider bug seed reason phase fault
 *   started ended      "2026-01-31T23:59:59Z"
 *   ok failed unknown  attempts
 *   doubtful resolved  indeterminate operations that could be retried with
 *                      their id; those that got a response later
 *   rate               all successes, divided by the seconds of the load
 *   recovery           seconds that the run waited for its nodes at the end
 *   throughput outage  artifacts/page/figures.h, once 'measured'
 *   words     of its findings, each name or sentence on a line
 *   canary    NULL, or 'canary detected', 'canary missed', 'canary undecided'
 *   bytes files
 * Table 'checker': run (its id), checker, verdict, reason.
 * Table 'campaign', one row for each directory of a gate or a hunt:
 *   path system suite provider bug
 *   kind      'gate' or 'hunt'
 *   part      its number, or 0
 *   created   "20260131T235959Z"
 */
struct runs_index;

/* Bundles are looked for this far below the directory: HOST/NIGHT/SCENARIO/RUN.
 * Those of 'ordeal shrink' lie deeper, and are no part of a trend. */
#define RUNS_DEPTH_MAX 4u

struct runs_index *runs_index_open(const char *dir, struct error *err);
void runs_index_free(struct runs_index *x); /* NULL is fine */

/* The directory, without links in its name. */
const char *runs_index_dir(const struct runs_index *x);

int runs_index_refresh(struct runs_index *x, struct error *err);

/* Reads the histories of runs whose manifests have no figures, newest first,
 * for about so long. */
void runs_index_measure(struct runs_index *x, int64_t budget_ns);

/* A statement with its parameters ?1, ?2, ... bound to 'count' texts, NULL
 * among them; the caller finalizes it.  Asserts that the SQL is right. */
sqlite3_stmt *runs_index_prepare(struct runs_index *x, const char *sql,
                                 const char *const *texts, unsigned count);

/* The column's text, "" for NULL; until the next step. */
const char *runs_index_text(sqlite3_stmt *row, int column);

#endif
