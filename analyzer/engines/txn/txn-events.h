/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The starts and commits of transactions, and an order of them that obeys all
 * arcs between them.  Known arcs come from the dependencies and stay; chosen
 * ones are added and taken back like a stack.
 *
 *   snapshot isolation   ww, wr: commit before start;  rw: start before commit
 *   prefix consistency   the same, but ww: commit before commit
 *   serializable         start and commit are one event
 *
 * An execution of the level exists exactly when these arcs have no cycle for
 * some order of the versions (Cerone and Gotsman, PODC 2016; Biswas and Enea,
 * OOPSLA 2019).  The order is kept while arcs come (Pearce and Kelly, JEA
 * 2006).
 *
 * Threads: one.
 */
#ifndef ORDEAL_ANALYZER_ENGINES_TXN_TXN_EVENTS_H
#define ORDEAL_ANALYZER_ENGINES_TXN_TXN_EVENTS_H

#include "analyzer/engines/txn/txn-case.h"

enum events_side { EVENTS_OUT, EVENTS_IN };

struct txn_events {
    struct txn_case *t;
    uint32_t two;   /* 1: start and commit are two events; 0: they are one */
    uint32_t count; /* events; helper nodes follow */
    uint32_t nodes;
    struct {
        uint32_t *first, *to; /* known arcs, by node */
        uint32_t *chosen;     /* per node: the last chosen arc, or TXN_NONE */
    } side[2];
    struct events_arc {
        uint32_t end[2], next[2]; /* by side */
        uint32_t name;
    } * arcs;
    uint32_t arc_count, arc_cap;
    uint32_t *place; /* per node: where it stands in the order */
    uint32_t *at;    /* and the other way round */
    /* The last cycle: its nodes, and the chosen arcs on it. */
    uint32_t *ring, ring_count, *names, name_count;
    /* Searches. */
    uint32_t *mark, round, *queue[2], *from, *via;
};

static inline uint32_t
events_start(const struct txn_events *e, uint32_t txn)
{
    return txn << e->two;
}

static inline uint32_t
events_commit(const struct txn_events *e, uint32_t txn)
{
    return txn << e->two | e->two;
}

/* The transaction of an event; of a helper node TXN_NONE. */
static inline uint32_t
events_txn(const struct txn_events *e, uint32_t node)
{
    return node < e->count ? node >> e->two : TXN_NONE;
}

/* From the finished graph of 't', with the edges of 'kinds'; 'before': per
 * transaction one more that it comes behind, or TXN_NONE.  False: no memory. */
bool events_init(struct txn_events *e, struct txn_case *t, unsigned kinds,
                 const uint32_t *before);
void events_release(struct txn_events *e);

/* Adds known arcs, each a pair of nodes. The order may then break them. False:
 * no memory. */
bool events_add_known(struct txn_events *e, const uint32_t *ends,
                      uint32_t count);

/* The first order: by time, and what must come before each first.  False: the
 * known arcs have a cycle, which is in 'ring'. */
bool events_sort(struct txn_events *e);

/* Adds a chosen arc.  False: it would close the cycle in 'ring', and in 'names'
 * are the chosen arcs of it, as few as can be. */
bool events_add(struct txn_events *e, uint32_t from, uint32_t to,
                uint32_t name);
/* Takes back all but the first 'count' chosen arcs. */
void events_undo(struct txn_events *e, uint32_t count);

#endif
