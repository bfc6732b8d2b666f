/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the histories among the files of a directory or an archive, by their
 * names: those that Jepsen, etcd's robustness tests and Ordeal write, and where
 * there is none, whatever ends like a history.  A run has one history; what
 * lies below a run (histories of single keys) is a part of it.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_ANALYZER_CLI_RUNS_H
#define ORDEAL_ANALYZER_CLI_RUNS_H

#include "analyzer/formats/format.h"

/* The files of a run, the best first; then the other kinds. */
enum rank {
    RANK_BUNDLE,
    RANK_EDN,
    RANK_JSON,
    RANK_JSONL,
    RANK_TEXT,
    RANK_LOG,
    RANK_TEST,
    RANK_OLD_TEST,
    RANK_BINCODE,
    RANK_CLIENT, /* client-N/operations.json: one part of a report */
    RANK_LOOSE,  /* it only ends like a history */
    RANK_NONE,
};

struct found {
    char *path;
    size_t run_len; /* of the run's directory in the path, with its slash */
    enum rank rank;
    bool empty;
    struct run_settings settings;
};

struct found_list {
    struct found *items;
    size_t count, cap;
};

enum rank runs_rank(const char *path);

/* Whether a file of this rank and size is a run without operations. */
bool runs_is_empty(enum rank rank, uint64_t size);

/* The result is valid until the next call. */
struct found *runs_add(struct found_list *l, const char *path, enum rank rank,
                       uint64_t size);
void runs_release(struct found_list *l);

/* Leaves one history for each run, with the settings of all its files, and the
 * parts of each report; sorted by path. */
void runs_choose(struct found_list *l);

/* In a list that was chosen; NULL: it is not there. */
struct found *runs_find(const struct found_list *l, const char *path);

/* Whether both are parts of one report. */
bool runs_same_report(const struct found *a, const struct found *b);

#endif
