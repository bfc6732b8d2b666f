/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The notes of a run by their names (docs/dev/FORMATS.md), for a checker
 * whose subject they are. What may explain a finding is in disturbances.h.
 */
#ifndef ORDEAL_ANALYZER_TABLE_NOTES_H
#define ORDEAL_ANALYZER_TABLE_NOTES_H

#include "analyzer/table/table.h"

/* Returns the next note with one of the names, which a NULL ends. 'after' is
 * NULL for the first. */
const struct remark *notes_next(const struct table *t, const char *const *names,
                                const struct remark *after);

#define NOTES_NEXT(t, after, ...)                                              \
    notes_next(t, (const char *const[]){__VA_ARGS__, NULL}, after)
#define FOR_EACH_NOTE(r, t, ...)                                               \
    for (const struct remark *r = NULL;                                        \
         (r = NOTES_NEXT(t, r, __VA_ARGS__)) != NULL;)

/* Returns the note or the stage of a fault that the event is, or NULL. */
const struct remark *notes_at(const struct table *t, int64_t event);

/* Returns the event at which the load began, or 0. */
uint32_t notes_load_event(const struct table *t);

#endif
