/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The export of a run: its clients' operations, with the meta, faults and notes
 * that their verdict depends on. As JSONL it is a history like the run's. As op
 * maps, each line has what other tools read, and that line of JSONL as text.
 *
 * Threads: calls are independent of each other.
 */
#ifndef ORDEAL_ANALYZER_FORMATS_ORDEAL_EXPORT_H
#define ORDEAL_ANALYZER_FORMATS_ORDEAL_EXPORT_H

#include "analyzer/formats/format.h"
#include "base/history.h"

/* Writes the history of a run as "jsonl", "edn" or "json". */
int export_write(struct history_reader *run, FILE *out, const char *format,
                 struct error *err);

/* The JSONL that op maps carry. */
struct run_export {
    FILE *file;    /* temporary; NULL: the op maps are not an export */
    char path[32]; /* of that file */
    char *model;   /* of the run */
    /* The first op map that differs from its event, or 0. The JSONL does not
     * stand for a file that has been edited. */
    uint64_t edited_line;
};

/* 'x' comes zeroed, and is released even after an error. */
int export_restore(struct run_export *x, const char *path,
                   struct read_limit *limit, struct error *err);
void export_release(struct run_export *x);

#endif
