/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The outline of a history, for diagnoses and reports: a table with attempts,
 * times, faults and notes, but without operations and answers. It decodes no
 * arguments, so it takes a quarter of the memory, and a malformed event does
 * not cut it.
 *
 * Threads: calls are independent of each other.
 */
#ifndef ORDEAL_ANALYZER_TABLE_OUTLINE_H
#define ORDEAL_ANALYZER_TABLE_OUTLINE_H

#include "analyzer/table/table.h"

/* Returns a finished table, never NULL. If the history is missing or damaged,
 * the table has what could be read, and 'problem' is set. */
struct table *outline_read(const char *path, bool positions,
                           struct error *problem);

/* Returns for each event its attempt plus 1, or 0. The caller frees. */
uint32_t *outline_attempts_by_event(const struct table *t);

/* 'attempt' is the one that the event begins or ends, or TABLE_NONE. */
typedef void outline_visitor(void *arg, const struct event *e,
                             uint32_t attempt);

/* Reads the table's events again, for the arguments and results that no table
 * keeps. */
void outline_visit(const struct table *t, const char *path,
                   outline_visitor *visit, void *arg);

#endif
