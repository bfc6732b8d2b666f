/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads one of our own histories, once: each event goes into the table, and
 * that of a client into the model's calls as well.
 *
 *   load_open -> load_events -> (load_rewind -> load_open ...) -> load_release
 *
 * Threads: one.
 */
#ifndef ORDEAL_ANALYZER_TABLE_LOAD_H
#define ORDEAL_ANALYZER_TABLE_LOAD_H

#include "analyzer/calls/calls.h"
#include "analyzer/table/table.h"

struct load {
    struct history_reader *reader;
    const struct format_ops *format;
    struct read_limit *limit; /* set by the caller, or NULL */
    bool sure;                /* the table is known to understand the history */
    /* load_open makes a table for the history of a run or an allocator, and
     * with 'run' for any Ordeal history.  NULL: only a model judges it. */
    struct table *table;
    /* Set by the caller, empty, and then finished.  NULL afterwards: the model
     * has to read the file by itself, and says what is wrong with it. */
    struct calls *calls;
    /* After load_rewind(): what failed, and the time at which reading ends. */
    char *own_failure;
    int64_t until_ns;
};

/* Reads the meta, from which the table begins.  'l' comes zeroed but for its
 * limit. */
int load_open(struct load *l, const char *path, bool run, struct error *err);

/*
 * Finishes the table.  Histories that name no model are converted ones, as a
 * rule: they are the allocator's when they read as such, 'by_model' (an option
 * says what they are about, or asks for evidence) to the end.
 */
void load_events(struct load *l, bool by_model);

/*
 * Returns whether the history must be opened and read again, because a process
 * of Ordeal has failed. Table and calls then end where that may have begun. So
 * nothing that follows is held against the system, and a violation that was
 * complete by then stands.
 */
[[nodiscard]] bool load_rewind(struct load *l);

void load_release(struct load *l);

#endif
