/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The inside of txn-solve.h.  txn-solve.c and txn-sight.c run the present order
 * and give a clause for each rule that it breaks; txn-clauses.c finds an order
 * that breaks none of those.
 *
 * Threads: one.
 */
#ifndef ORDEAL_ANALYZER_ENGINES_TXN_TXN_SOLVER_H
#define ORDEAL_ANALYZER_ENGINES_TXN_TXN_SOLVER_H

#include "analyzer/engines/txn/txn-events.h"

#define SOLVE_SAW (1u << 31) /* an end that is a version, not an event */

struct solve_list {
    uint32_t *items, count, cap;
};

struct solve_variable {
    uint32_t ends[2];  /* the first event is before the second; or a version
                          with SOLVE_SAW, and the start that saw it */
    uint32_t watch[2]; /* by literal: clauses that watch it */
    uint32_t depth, reason;
    uint32_t near; /* of several versions, try the nearest to this event */
    int8_t value;  /* 1, -1; 0: open */
    bool marked;
};

enum solve_kind { SOLVE_GIVEN, SOLVE_CYCLE, SOLVE_LEARNT };

struct solve_clause {
    enum solve_kind kind;
    uint32_t first, count; /* literals, in 'words'; the first two are watched */
    uint32_t why, why_count; /* of a learnt one clauses, else transactions */
    uint32_t next[2];
    uint32_t kept; /* the literal that the order obeyed last */
};

struct solver {
    struct txn_case *t;
    const struct txn_reads *reads;
    struct txn_events events;
    bool apart; /* two that write one key do not overlap */
    struct solve_variable *variables;
    uint32_t variable_count, variable_cap;
    uint32_t *slots, slot_count; /* variables by their ends, plus one */
    struct solve_clause *clauses;
    uint32_t clause_count, clause_cap;
    struct solve_list words, given, trail, marks, lits, why, touched;
    uint32_t head; /* of the trail: arcs up to here are added */
    uint32_t attached, at_given;
    uint32_t last; /* the clause that contradicts everything */
    /* Replaying: */
    uint32_t *current; /* per key: the version that is there */
    uint32_t *behind;  /* per version: what replaced it */
    uint32_t *prior;   /* and what it replaced */
    /* Per micro-operation, if values repeat: the true literal that says which
     * version it saw, or TXN_NONE. */
    uint32_t *saw;
    uint32_t round;
    const uint32_t *before; /* per transaction: what its process ran before */
    struct sight *sight;    /* at read atomic and causal; else NULL */
};

enum solve_result { SOLVE_FOUND, SOLVE_NONE, SOLVE_STOPPED };

/* ---- txn-clauses.c ---- */

void solve_add(struct solver *s, struct solve_list *l, uint32_t item);

/* "Event 'a' is before event 'b'"; or, of a version with SOLVE_SAW, "the start
 * 'b' saw it".  With the lowest bit turned it says the opposite. */
uint32_t solve_literal(struct solver *s, uint32_t a, uint32_t b);

/* 1, -1; 0: open. */
static inline int
solve_truth(const struct solver *s, uint32_t lit)
{
    int value = s->variables[lit >> 1].value;

    return (lit & 1) != 0 ? -value : value;
}

/* Makes a clause of 'lits', which rests on the transactions in 'why'. */
void solve_give(struct solver *s);

/* Of an event, or of the commit of a version with SOLVE_SAW; -1: it was there
 * first. */
int64_t solve_place(const struct solver *s, uint32_t end);

/* How far the order is from a literal; negative: it obeys. */
int64_t solve_distance(const struct solver *s, uint32_t lit);

/* FOUND: the order breaks no clause that was given. */
enum solve_result solve_satisfy(struct solver *s);

/* After SOLVE_NONE: marks the transactions that the contradiction rests on.
 * 'seen' has room for all clauses. */
void solve_blame(struct solver *s, bool *seen, bool *blamed);

/* ---- txn-solve.c ---- */

/* Adds to 'lits' that the reader saw this version, for each one with the value
 * that real time leaves it; and to 'why' who rules the others out.  The order
 * has been run at least up to the reader. */
void solve_sources(struct solver *s, uint32_t reader, uint32_t op);

/* ---- txn-sight.c ---- */

/* NULL at other levels, or without memory. */
struct sight *sight_new(struct solver *s);
void sight_free(struct sight *v);

/* For each transaction in its turn, while the order is run. */
void sight_look(struct sight *v, uint32_t reader);

/* After a run that broke nothing: fills ret->sources. */
void sight_sources(const struct sight *v, struct decision *ret);

/* ---- for both ---- */

static inline bool
solve_writes(const struct txn_case *t, uint32_t txn, uint32_t key)
{
    uint32_t i = t->first_write[txn];

    while (i < t->first_write[txn + 1] && t->writes[i].key != key) {
        i++;
    }
    return i < t->first_write[txn + 1];
}

/* Whether other versions have the value of this one. */
static inline bool
solve_repeats(const struct solver *s, uint32_t version)
{
    return version != TXN_NONE && s->reads->same != NULL &&
           s->reads->same[version] != version;
}

/* Whether the reader may have seen this one of the versions with its value. */
static inline bool
solve_is_source(const struct txn_case *t, uint32_t reader, uint32_t version)
{
    return version >= t->write_count ||
           (t->writes[version].txn != reader && t->writes[version].final);
}

static inline uint32_t
solve_value(const struct txn_case *t, uint32_t version)
{
    return version < t->write_count ? t->writes[version].value : VALUE_NIL;
}

#endif
