/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the opportunities among a model's calls, in linear time. The scans
 * read accesses (calls/access.h), so that a few of them serve all models.
 * count-calls.c says which scans apply to which model.
 *
 * Threads: one.
 */
#ifndef ORDEAL_ANALYZER_OPPORTUNITIES_SCAN_H
#define ORDEAL_ANALYZER_OPPORTUNITIES_SCAN_H

#include <sys/param.h>

#include "analyzer/calls/access.h"
#include "analyzer/opportunities/opportunities.h"
#include "analyzer/table/call-events.h"

#define SCAN_NONE UINT32_MAX

/* A table of this size stays in the processor's cache. */
#define SCAN_CELLS (1u << 18)

struct scan {
    struct opportunities *out;
    const struct calls *calls;
    uint32_t end;        /* only the calls before it count */
    const bool *refused; /* by call: it changed nothing; or NULL */
    bool untimed;
    bool fresh;               /* a stale read would be a violation */
    uint32_t last_read;       /* that was counted as such */
    bool refused_missing_key; /* a compare-and-set */
};

/* Hashes a value of a key. Scans use cells so that a collision can only lower
 * their count. */
static inline uint32_t
scan_cell(uint32_t key, uint32_t value)
{
    return ((key * UINT32_C(0x9e3779b1) >> 14) + (value >> 18) * 40503u +
            value) %
           SCAN_CELLS;
}

/* Returns the event on a call's line. */
static inline uint32_t
scan_event(const struct scan *s, uint32_t line)
{
    const struct table *t = s->out->table;

    return t == NULL ? 0
                     : MIN(call_line_event(s->calls, line), t->event_count - 1);
}

/* Gets the next access of a call that has a response. */
static inline bool
scan_next(const struct scan *s, uint32_t call, uint32_t *at, struct access *ret)
{
    return s->calls->complete[call] != CALL_OPEN &&
           (s->refused == NULL || !s->refused[call]) &&
           access_next(s->calls, call, at, ret);
}

void scan_count(struct scan *s, struct opportunity one);

/* Stale reads and lost writes: of values that replace each other, of a state
 * that only grows, and of messages that are read one by one. */
void scan_versions(struct scan *s);
void scan_additions(struct scan *s);
void scan_messages(struct scan *s);

/* Requests that contended (scan-rivals.c). */
void scan_conflicts(struct scan *s);
void scan_forks(struct scan *s);
void scan_waiters(struct scan *s);
void scan_refusals(struct scan *s);
bool scan_has_late_holder(const struct scan *s); /* needs a table */
void scan_survivors(struct scan *s);
void scan_grants(struct scan *s);
void scan_repeats(struct scan *s, enum property p);

#endif
