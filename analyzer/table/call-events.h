/* SPDX-License-Identifier: Apache-2.0 */
/* Joins a model's calls with the table or outline of the same history. */
#ifndef ORDEAL_ANALYZER_TABLE_CALL_EVENTS_H
#define ORDEAL_ANALYZER_TABLE_CALL_EVENTS_H

#include "analyzer/calls/calls.h"
#include "analyzer/table/table.h"

/* JSONL has the first event on line 2. */
static inline uint32_t
call_line_event(const struct calls *c, uint32_t line)
{
    return line - (c->binary ? 0 : 2);
}

static inline uint32_t
call_begin_event(const struct calls *c, uint32_t call)
{
    return call_line_event(c, c->line[call]);
}

/* Returns TABLE_NONE if the call is open. */
static inline uint32_t
call_end_event(const struct calls *c, uint32_t call)
{
    return c->complete[call] == CALL_OPEN
               ? TABLE_NONE
               : call_line_event(c, c->end_line[call]);
}

/* A model may keep a refused mutation as if it had succeeded. Returns for each
 * call whether it is one. The caller frees. */
bool *calls_refused(const struct calls *c, const struct table *t);

#endif
