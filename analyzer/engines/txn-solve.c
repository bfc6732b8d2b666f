/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An order that obeys the known arcs is a guess.  Replaying it shows which
 * reads and writes it breaks; each of these becomes a clause of literals 'event
 * a before event b'.  Conflict-driven search (watched literals, first unique
 * implication point) satisfies the clauses: a true literal is an arc between
 * events, and a cycle of arcs is a conflict.  It decides only clauses that the
 * present order breaks, by the literal that moves least.  Then the order is
 * replayed again.  Constraints that no order breaks are never made.
 *
 * Where several transactions wrote the value that a read saw, there is a
 * literal for each of them: 'the read saw this one'.
 *
 * Where the order of sessions does not count it still is the best guide: its
 * arcs are kept, but for those that a contradiction rests on, until there is an
 * order or a contradiction without them.
 */
#include "config.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "analyzer/engines/txn-events.h"
#include "analyzer/engines/txn-solve.h"
#include "harness/base/arena.h"

#define SOLVE_SAW (1u << 31) /* an end that is a version, not an event */
#define SOLVE_PAUSE 100      /* conflicts before the first new beginning */
#define SOLVE_OVERWRITES_MAX 4096
#define SOLVE_READERS_ROUND 3
#define SOLVE_LANES 64 /* of a vector clock; more processes share them */

struct solve_list {
    uint32_t *items, count, cap;
};

struct solve_variable {
    uint32_t ends[2];  /* the first event is before the second; or a version
                          with SOLVE_SAW, and the start that saw it */
    uint32_t watch[2]; /* by literal: clauses that watch it */
    uint32_t depth, reason;
    int8_t value; /* 1, -1; 0: open */
    bool marked;
};

enum solve_kind { SOLVE_GIVEN, SOLVE_CYCLE, SOLVE_LEARNT };

struct solve_clause {
    enum solve_kind kind;
    uint32_t first, count; /* literals, in 'words'; the first two are watched */
    uint32_t why, why_count; /* of a learnt one clauses, else transactions */
    uint32_t next[2];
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
    uint32_t round;
    const uint32_t *before; /* per transaction: what its process ran before */
    /* Below prefix consistency, per transaction: */
    uint32_t *seen; /* the last round of 'sight' that came to it */
    uint32_t *via;  /* and through whom */
    bool *follow;   /* what it sees is seen as well */
    /* Causal: of each lane it sees nothing from this place of the order on. */
    int32_t (*horizon)[SOLVE_LANES];
    uint32_t sight;
    bool doubt; /* several wrote what was read: the order may not replay */
};

/* ---- memory: after a failure nothing is added, and the search stops ---- */

static bool
solve_room(struct solver *s, void **array, uint32_t *cap, uint32_t count,
           size_t size)
{
    if (count < *cap) {
        return true;
    }
    uint32_t more = *cap == 0 ? 256 : *cap + *cap / 2;
    void *grown = more >= SOLVE_SAW
                      ? NULL
                      : txn_pool_grow(&s->t->pool, *array, (size_t)more * size);
    if (grown == NULL) {
        s->t->pool.failed = true;
        return false;
    }
    *array = grown;
    *cap = more;
    return true;
}

static void
solve_add(struct solver *s, struct solve_list *l, uint32_t item)
{
    void *items = l->items;

    if (solve_room(s, &items, &l->cap, l->count, sizeof(item))) {
        l->items = items;
        l->items[l->count++] = item;
    }
}

/* ---- literals ---- */

static uint32_t
solve_hash(const struct solver *s, uint32_t a, uint32_t b)
{
    uint64_t x = ((uint64_t)a << 32 | b) * UINT64_C(0x9e3779b97f4a7c15);

    return (uint32_t)(x >> 32 ^ x >> 47) & (s->slot_count - 1);
}

static bool
solve_rehash(struct solver *s)
{
    uint32_t count = s->slot_count == 0 ? 1024 : s->slot_count * 2;

    txn_pool_free(&s->t->pool, s->slots);
    s->slots = txn_pool_alloc(&s->t->pool, count, sizeof(*s->slots));
    s->slot_count = s->slots == NULL ? 0 : count;
    for (uint32_t i = 0; s->slots != NULL && i < s->variable_count; i++) {
        const uint32_t *ends = s->variables[i].ends;
        uint32_t at = solve_hash(s, ends[0], ends[1]);

        while (s->slots[at] != 0) {
            at = (at + 1) & (count - 1);
        }
        s->slots[at] = i + 1;
    }
    return s->slots != NULL;
}

/* 'a' is before 'b'; the lowest bit says that the variable has them the other
 * way round. */
static uint32_t
solve_literal(struct solver *s, uint32_t a, uint32_t b)
{
    bool other = a > b && (a & SOLVE_SAW) == 0;
    uint32_t low = other ? b : a, high = other ? a : b;
    void *variables = s->variables;

    if ((2 * s->variable_count >= s->slot_count && !solve_rehash(s)) ||
        !solve_room(s, &variables, &s->variable_cap, s->variable_count,
                    sizeof(*s->variables))) {
        return 0;
    }
    s->variables = variables;
    uint32_t at = solve_hash(s, low, high);
    for (; s->slots[at] != 0; at = (at + 1) & (s->slot_count - 1)) {
        const uint32_t *ends = s->variables[s->slots[at] - 1].ends;

        if (ends[0] == low && ends[1] == high) {
            return (s->slots[at] - 1) << 1 | other;
        }
    }
    s->variables[s->variable_count] = (struct solve_variable){
        .ends = {low, high}, .watch = {TXN_NONE, TXN_NONE}};
    s->slots[at] = ++s->variable_count;
    return (s->variable_count - 1) << 1 | other;
}

static inline int
solve_truth(const struct solver *s, uint32_t lit)
{
    int value = s->variables[lit >> 1].value;

    return (lit & 1) != 0 ? -value : value;
}

static void
solve_assign(struct solver *s, uint32_t lit, uint32_t reason)
{
    struct solve_variable *v = &s->variables[lit >> 1];

    v->value = (lit & 1) != 0 ? -1 : 1;
    v->depth = s->marks.count;
    v->reason = reason;
    solve_add(s, &s->trail, lit);
}

static void
solve_undo(struct solver *s, uint32_t depth)
{
    if (s->marks.count <= depth) {
        return;
    }
    s->head = s->marks.items[depth];
    for (uint32_t i = s->head; i < s->trail.count; i++) {
        s->variables[s->trail.items[i] >> 1].value = 0;
    }
    s->trail.count = s->head;
    s->marks.count = depth;
    while (s->events.arc_count > 0 &&
           solve_truth(s, s->events.arcs[s->events.arc_count - 1].name) == 0) {
        events_undo(&s->events, s->events.arc_count - 1);
    }
}

/* ---- clauses ---- */

/* From the literals in 'lits' and the reasons in 'why'. */
static uint32_t
solve_clause(struct solver *s, enum solve_kind kind)
{
    void *clauses = s->clauses;

    if (!solve_room(s, &clauses, &s->clause_cap, s->clause_count,
                    sizeof(*s->clauses))) {
        return 0;
    }
    s->clauses = clauses;
    s->clauses[s->clause_count] =
        (struct solve_clause){.kind = kind,
                              .first = s->words.count,
                              .count = s->lits.count,
                              .why = s->words.count + s->lits.count,
                              .why_count = s->why.count,
                              .next = {TXN_NONE, TXN_NONE}};
    for (uint32_t i = 0; i < s->lits.count; i++) {
        solve_add(s, &s->words, s->lits.items[i]);
    }
    for (uint32_t i = 0; i < s->why.count; i++) {
        solve_add(s, &s->words, s->why.items[i]);
    }
    s->lits.count = s->why.count = 0;
    return s->clause_count++;
}

static void
solve_watch(struct solver *s, uint32_t clause)
{
    struct solve_clause *c = &s->clauses[clause];

    for (unsigned i = 0; i < 2; i++) {
        uint32_t lit = s->words.items[c->first + i];
        uint32_t *watch = &s->variables[lit >> 1].watch[lit & 1];

        c->next[i] = *watch;
        *watch = clause;
    }
}

/* Takes a new clause in, where nothing is decided.  False: a contradiction. */
static bool
solve_attach(struct solver *s, uint32_t clause)
{
    const struct solve_clause *c = &s->clauses[clause];
    uint32_t *lits = s->words.items + c->first;

    for (uint32_t i = 0; i < 2 && i < c->count; i++) {
        for (uint32_t j = i + 1; j < c->count; j++) {
            if (solve_truth(s, lits[j]) > solve_truth(s, lits[i])) {
                uint32_t lit = lits[i];

                lits[i] = lits[j];
                lits[j] = lit;
            }
        }
    }
    if (c->count > 1) {
        solve_watch(s, clause);
    }
    if (c->count == 0 || solve_truth(s, lits[0]) < 0) {
        s->last = clause;
        return false;
    }
    if (solve_truth(s, lits[0]) == 0 &&
        (c->count == 1 || solve_truth(s, lits[1]) < 0)) {
        solve_assign(s, lits[0], clause);
    }
    return true;
}

/* Looks through the clauses that watch a literal which is false now.  Returns
 * one of which nothing is left, or TXN_NONE. */
static uint32_t
solve_visit(struct solver *s, uint32_t no)
{
    uint32_t *link = &s->variables[no >> 1].watch[no & 1];

    while (*link != TXN_NONE) {
        uint32_t clause = *link, i = 2;
        struct solve_clause *c = &s->clauses[clause];
        uint32_t *lits = s->words.items + c->first;

        if (lits[0] == no) {
            uint32_t next = c->next[0];

            lits[0] = lits[1];
            lits[1] = no;
            c->next[0] = c->next[1];
            c->next[1] = next;
        }
        while (i < c->count && solve_truth(s, lits[i]) < 0) {
            i++;
        }
        if (solve_truth(s, lits[0]) <= 0 && i < c->count) {
            uint32_t *watch = &s->variables[lits[i] >> 1].watch[lits[i] & 1];

            *link = c->next[1];
            lits[1] = lits[i];
            lits[i] = no;
            c->next[1] = *watch;
            *watch = clause;
            continue;
        }
        if (solve_truth(s, lits[0]) < 0) {
            return clause;
        }
        if (solve_truth(s, lits[0]) == 0) {
            solve_assign(s, lits[0], clause);
        }
        link = &c->next[1];
    }
    return TXN_NONE;
}

/* Adds the arc of a literal.  A cycle becomes a clause: not all of these arcs.
 */
static uint32_t
solve_arc(struct solver *s, uint32_t lit)
{
    struct txn_events *e = &s->events;
    const uint32_t *ends = s->variables[lit >> 1].ends;
    void *arcs = e->arcs;

    if ((ends[0] & SOLVE_SAW) != 0 ||
        !solve_room(s, &arcs, &e->arc_cap, e->arc_count, sizeof(*e->arcs))) {
        return TXN_NONE;
    }
    e->arcs = arcs;
    if (events_add(e, ends[lit & 1], ends[1 - (lit & 1)], lit)) {
        return TXN_NONE;
    }
    solve_add(s, &s->lits, lit ^ 1);
    for (uint32_t i = 0; i < e->name_count; i++) {
        solve_add(s, &s->lits, e->names[i] ^ 1);
    }
    for (uint32_t i = 0; i < e->ring_count; i++) {
        if (events_txn(e, e->ring[i]) != TXN_NONE) {
            solve_add(s, &s->why, events_txn(e, e->ring[i]));
        }
    }
    return solve_clause(s, SOLVE_CYCLE);
}

/* All that follows from the trail.  Returns a clause that is contradicted, or
 * TXN_NONE. */
static uint32_t
solve_propagate(struct solver *s)
{
    uint32_t conflict = TXN_NONE;

    while (conflict == TXN_NONE && s->head < s->trail.count) {
        uint32_t lit = s->trail.items[s->head++];

        conflict = solve_arc(s, lit);
        if (conflict == TXN_NONE) {
            conflict = solve_visit(s, lit ^ 1);
        }
    }
    return conflict;
}

/* ---- learning ---- */

/* Takes the literals of a clause up; returns how many are of this depth. */
static uint32_t
solve_resolve(struct solver *s, uint32_t clause)
{
    const struct solve_clause *c = &s->clauses[clause];
    uint32_t open = 0;

    solve_add(s, &s->why, clause);
    for (uint32_t i = 0; i < c->count; i++) {
        uint32_t lit = s->words.items[c->first + i];
        struct solve_variable *v = &s->variables[lit >> 1];

        if (v->marked || solve_truth(s, lit) > 0) {
            continue;
        }
        v->marked = true;
        solve_add(s, &s->touched, lit >> 1);
        if (v->depth == 0) {
            solve_add(s, &s->why, v->reason);
        } else if (v->depth == s->marks.count) {
            open++;
        } else {
            solve_add(s, &s->lits, lit);
        }
    }
    return open;
}

/* What the conflict teaches: one literal follows, as of an earlier depth. */
static void
solve_learn(struct solver *s, uint32_t conflict)
{
    uint32_t open = 0, at = s->trail.count, lit, back = 0;

    solve_add(s, &s->lits, 0);
    do {
        open += solve_resolve(s, conflict);
        do {
            lit = s->trail.items[--at];
        } while (!s->variables[lit >> 1].marked ||
                 s->variables[lit >> 1].depth != s->marks.count);
        conflict = s->variables[lit >> 1].reason;
    } while (--open > 0 && !s->t->pool.failed);
    while (s->touched.count > 0) {
        s->variables[s->touched.items[--s->touched.count]].marked = false;
    }
    if (s->t->pool.failed) {
        return;
    }
    s->lits.items[0] = lit ^ 1;
    for (uint32_t i = 1; i < s->lits.count; i++) {
        uint32_t other = s->lits.items[i];

        if (s->variables[other >> 1].depth > back) {
            back = s->variables[other >> 1].depth;
            s->lits.items[i] = s->lits.items[1];
            s->lits.items[1] = other;
        }
    }
    solve_undo(s, back);
    uint32_t clause = solve_clause(s, SOLVE_LEARNT);
    if (s->t->pool.failed) {
        return;
    }
    if (s->clauses[clause].count > 1) {
        solve_watch(s, clause);
    }
    solve_assign(s, lit ^ 1, clause);
}

/* ---- deciding ---- */

static int64_t
solve_place(const struct solver *s, uint32_t end)
{
    const struct txn_case *t = s->t;
    uint32_t version = end & ~SOLVE_SAW;

    if ((end & SOLVE_SAW) == 0) {
        return s->events.place[end];
    }
    return version >= t->write_count
               ? INT64_C(-1)
               : (int64_t)s->events
                     .place[events_commit(&s->events, t->writes[version].txn)];
}

/* How far the order is from a literal; negative: it obeys. */
static int64_t
solve_distance(const struct solver *s, uint32_t lit)
{
    const uint32_t *ends = s->variables[lit >> 1].ends;
    int64_t far = solve_place(s, ends[0]) - solve_place(s, ends[1]);

    if ((ends[0] & SOLVE_SAW) == 0) {
        return (lit & 1) != 0 ? -far : far;
    }
    if ((lit & 1) != 0 || s->variables[lit >> 1].value > 0) {
        return solve_truth(s, lit) >= 0 ? -1 : 1;
    }
    /* The last one before the reader is the best guess. */
    return far < 0 ? -far : far + s->events.nodes;
}

/* Of the next clause that the order breaks the literal that moves least;
 * TXN_NONE: it breaks none. */
static uint32_t
solve_choose(struct solver *s)
{
    for (uint32_t fine = 0; fine < s->given.count; fine++, s->at_given++) {
        uint32_t best = TXN_NONE;
        int64_t least = 0;

        if (s->events.moved) {
            s->events.moved = false;
            fine = 0;
        }
        if (s->at_given >= s->given.count) {
            s->at_given = 0;
        }
        const struct solve_clause *c = &s->clauses[s->given.items[s->at_given]];
        for (uint32_t i = 0; i < c->count; i++) {
            uint32_t lit = s->words.items[c->first + i];
            int64_t far = solve_distance(s, lit);

            if (far < 0) {
                best = TXN_NONE;
                break;
            }
            if (solve_truth(s, lit) == 0 && (best == TXN_NONE || far < least)) {
                best = lit;
                least = far;
            }
        }
        if (best != TXN_NONE) {
            return best;
        }
    }
    return TXN_NONE;
}

enum solve_result { SOLVE_FOUND, SOLVE_NONE, SOLVE_STOPPED };

/* FOUND: the order breaks no clause that there is. */
static enum solve_result
solve_satisfy(struct solver *s)
{
    uint32_t conflicts = 0, pause = SOLVE_PAUSE;

    s->events.moved = true;
    while (!s->t->pool.failed && !budget_expired(s->t->budget)) {
        uint32_t conflict = solve_propagate(s), lit;

        if (conflict != TXN_NONE && s->marks.count == 0) {
            s->last = conflict;
            return s->t->pool.failed ? SOLVE_STOPPED : SOLVE_NONE;
        }
        if (conflict != TXN_NONE) {
            solve_learn(s, conflict);
            conflicts++;
            continue;
        }
        if (conflicts > pause) {
            solve_undo(s, 0);
            conflicts = 0;
            pause += pause / 4;
            continue;
        }
        lit = solve_choose(s);
        if (lit == TXN_NONE) {
            return SOLVE_FOUND;
        }
        solve_add(s, &s->marks, s->trail.count);
        solve_assign(s, lit, TXN_NONE);
    }
    return SOLVE_STOPPED;
}

/* ---- replaying ---- */

static void
solve_give(struct solver *s)
{
    solve_add(s, &s->given, solve_clause(s, SOLVE_GIVEN));
}

static bool
solve_writes(const struct txn_case *t, uint32_t txn, uint32_t key)
{
    uint32_t i = t->first_write[txn];

    while (i < t->first_write[txn + 1] && t->writes[i].key != key) {
        i++;
    }
    return i < t->first_write[txn + 1];
}

static uint32_t
solve_value(const struct txn_case *t, uint32_t version)
{
    return version < t->write_count ? t->writes[version].value : VALUE_NIL;
}

/* Others wrote between the version and its reader: each of them must come
 * before the one or behind the other.  'saw', unless TXN_NONE: only if the
 * read saw this version. */
static void
solve_between(struct solver *s, uint32_t reader, uint32_t key, uint32_t version,
              uint32_t saw)
{
    const struct txn_case *t = s->t;
    const struct txn_events *e = &s->events;
    bool updates = s->apart && solve_writes(t, reader, key);
    uint32_t most = s->round < 12 ? 1u << s->round : SOLVE_OVERWRITES_MAX;

    for (uint32_t w = s->behind[version]; w != TXN_NONE && most-- > 0;
         w = s->behind[w]) {
        uint32_t other = t->writes[w].txn;

        if (other == reader || t->writes[w].value == solve_value(t, version)) {
            continue;
        }
        if (saw != TXN_NONE) {
            solve_add(s, &s->lits, saw ^ 1);
        }
        if (version < t->write_count) {
            uint32_t writer = t->writes[version].txn;

            solve_add(s, &s->lits,
                      solve_literal(s, events_commit(e, other),
                                    s->apart ? events_start(e, writer)
                                             : events_commit(e, writer)));
        }
        solve_add(s, &s->lits,
                  updates ? solve_literal(s, events_commit(e, reader),
                                          events_start(e, other))
                          : solve_literal(s, events_start(e, reader),
                                          events_commit(e, other)));
        solve_give(s);
    }
}

/* A read that finds another version than it saw. */
static void
solve_broken(struct solver *s, uint32_t reader, uint32_t key, uint32_t version)
{
    const struct txn_case *t = s->t;
    const struct txn_events *e = &s->events;
    uint32_t start = events_start(e, reader), w = version;

    if (s->reads->same == NULL || s->reads->same[version] == version) {
        solve_between(s, reader, key, version, TXN_NONE);
        return;
    }
    do {
        if (w >= t->write_count ||
            (t->writes[w].txn != reader && t->writes[w].final)) {
            uint32_t saw = solve_literal(s, w | SOLVE_SAW, start);

            if (solve_truth(s, saw) > 0) {
                s->lits.count = 0;
                if (solve_place(s, w | SOLVE_SAW) < (int64_t)e->place[start]) {
                    solve_between(s, reader, key, w, saw);
                    return;
                }
                solve_add(s, &s->lits, saw ^ 1);
                solve_add(s, &s->lits,
                          solve_literal(s, events_commit(e, t->writes[w].txn),
                                        start));
                break;
            }
            solve_add(s, &s->lits, saw);
        }
        w = s->reads->same[w];
    } while (w != version);
    solve_give(s);
}

/* At read committed any version will do whose writer committed before. */
static void
solve_committed(struct solver *s, uint32_t reader, uint32_t version)
{
    const struct txn_case *t = s->t;
    const struct txn_events *e = &s->events;
    uint32_t start = events_start(e, reader), w = version;

    do {
        if (solve_place(s, w | SOLVE_SAW) < 0) {
            s->lits.count = 0;
            return;
        }
        if (t->writes[w].txn != reader && t->writes[w].final) {
            solve_add(
                s, &s->lits,
                solve_literal(s, events_commit(e, t->writes[w].txn), start));
        }
        w = s->reads->same[w];
    } while (w != version);
    for (uint32_t i = 0; i < s->lits.count; i++) {
        if (solve_distance(s, s->lits.items[i]) < 0) {
            s->lits.count = 0;
            return;
        }
    }
    solve_give(s);
}

/* ---- what a transaction sees (read atomic, causal) ---- */

static void
solve_see(struct solver *s, uint32_t txn, uint32_t via, bool follow)
{
    if (s->seen[txn] != s->sight) {
        s->seen[txn] = s->sight;
        s->via[txn] = via;
        s->follow[txn] = false;
    }
    s->follow[txn] = s->follow[txn] || follow;
}

/* 'txn' is seen: so are those that it read from, and those before it. */
static void
solve_see_behind(struct solver *s, uint32_t reader, uint32_t txn)
{
    const struct txn_case *t = s->t;
    const struct txn_level_info *level = txn_level_info(t->level);
    bool causal = level->base == BASE_CAUSAL;

    if (level->order == ORDER_SESSION && s->before[txn] != TXN_NONE &&
        (txn == reader || s->follow[txn])) {
        solve_see(s, s->before[txn], txn, true);
    }
    for (uint32_t i = t->first_op[txn];
         (causal || txn == reader) && i < t->first_op[txn + 1]; i++) {
        uint32_t version = s->reads->versions[i];

        if (version < t->write_count &&
            (s->reads->same == NULL || s->reads->same[version] == version)) {
            solve_see(s, t->writes[version].txn, txn, causal);
        }
    }
}

/* 'other' is seen and wrote what the reader read from somebody before it. */
static void
solve_overlooked(struct solver *s, uint32_t reader, uint32_t other)
{
    const struct txn_case *t = s->t;
    const struct txn_events *e = &s->events;

    for (uint32_t i = t->first_op[reader]; i < t->first_op[reader + 1]; i++) {
        uint32_t version = s->reads->versions[i];
        bool first = version >= t->write_count;
        uint32_t writer = first ? TXN_NONE : t->writes[version].txn;

        if (version == TXN_NONE || writer == other ||
            !solve_writes(t, other, t->op_keys[i]) ||
            (s->reads->same != NULL && s->reads->same[version] != version) ||
            (!first && e->place[writer] > e->place[other])) {
            continue;
        }
        if (!first) {
            solve_add(s, &s->lits, solve_literal(s, other, writer));
        }
        for (uint32_t txn = other; txn != reader; txn = s->via[txn]) {
            solve_add(s, &s->why, txn);
        }
        solve_add(s, &s->why, reader);
        solve_give(s);
    }
}

static uint32_t
solve_process(const struct solver *s, uint32_t txn)
{
    return s->t->calls->process[txn_case_call(s->t, txn)];
}

static void
solve_widen(const struct solver *s, int32_t *restrict horizon, uint32_t seen)
{
    int32_t *lane = &horizon[solve_process(s, seen) % SOLVE_LANES];

    for (unsigned i = 0; i < SOLVE_LANES; i++) {
        horizon[i] = MAX(horizon[i], s->horizon[seen][i]);
    }
    *lane = MAX(*lane, (int32_t)s->events.place[seen] + 1);
}

static void
solve_horizon(struct solver *s, uint32_t reader, enum txn_order order)
{
    const struct txn_case *t = s->t;
    int32_t horizon[SOLVE_LANES] = {0};

    if (order == ORDER_SESSION && s->before[reader] != TXN_NONE) {
        solve_widen(s, horizon, s->before[reader]);
    }
    for (uint32_t i = t->first_op[reader]; i < t->first_op[reader + 1]; i++) {
        if (s->reads->versions[i] < t->write_count) {
            solve_widen(s, horizon, t->writes[s->reads->versions[i]].txn);
        }
    }
    memcpy(s->horizon[reader], horizon, sizeof(horizon));
}

static bool
solve_may_see(const struct solver *s, uint32_t txn, uint32_t other)
{
    return txn == other ||
           (int32_t)s->events.place[other] <
               s->horizon[txn][solve_process(s, other) % SOLVE_LANES];
}

/* Follows the clocks from the reader to the other, and notes the way.  False:
 * they lead astray, because a lane is no chain of transactions. */
static bool
solve_trace(struct solver *s, uint32_t reader, uint32_t other,
            enum txn_order order)
{
    const struct txn_case *t = s->t;
    const uint32_t *place = s->events.place, *same = s->reads->same;

    for (uint32_t txn = reader, next; txn != other; txn = next) {
        next = s->before[txn];
        if (order != ORDER_SESSION || next == TXN_NONE ||
            !solve_may_see(s, next, other)) {
            next = txn;
        }
        for (uint32_t i = t->first_op[txn]; i < t->first_op[txn + 1]; i++) {
            uint32_t w = s->reads->versions[i];

            if (w < t->write_count && (same == NULL || same[w] == w) &&
                place[t->writes[w].txn] < place[next] &&
                solve_may_see(s, t->writes[w].txn, other)) {
                next = t->writes[w].txn;
            }
        }
        if (next == txn) {
            return false;
        }
        s->via[next] = txn;
    }
    return true;
}

/* The place of the first write behind the version of which it is not clear
 * whether the reader sees it; else its own.  Whom it read from is marked. */
static uint32_t
solve_suspect(struct solver *s, uint32_t reader, uint32_t version,
              enum txn_order order)
{
    for (uint32_t w = s->behind[version]; w != TXN_NONE; w = s->behind[w]) {
        uint32_t txn = s->t->writes[w].txn;
        bool may = s->horizon != NULL
                       ? solve_may_see(s, reader, txn)
                       : order == ORDER_SESSION &&
                             solve_process(s, txn) == solve_process(s, reader);

        if (s->seen[txn] == s->sight ||
            (may && s->horizon != NULL && solve_trace(s, reader, txn, order))) {
            solve_overlooked(s, reader, txn);
        } else if (may || order == ORDER_REAL_TIME) {
            return s->events.place[txn];
        }
    }
    return s->events.place[reader];
}

/* Goes back from the reader to the first write that it may have overlooked. */
static void
solve_sight(struct solver *s, uint32_t reader)
{
    const struct txn_case *t = s->t;
    const struct txn_level_info *level = txn_level_info(t->level);
    const struct txn_events *e = &s->events;
    uint32_t oldest = e->place[reader];
    uint32_t call = txn_case_call(t, reader), limit = t->calls->invoke[call];
    uint32_t latest = reader; /* whose invocation 'limit' is */

    s->sight++;
    solve_see_behind(s, reader, reader);
    if (s->horizon != NULL) {
        solve_horizon(s, reader, level->order);
    }
    for (uint32_t i = t->first_op[reader]; i < t->first_op[reader + 1]; i++) {
        uint32_t version = s->reads->versions[i];

        if (version != TXN_NONE && s->reads->same != NULL &&
            s->reads->same[version] != version) {
            s->doubt = true;
            solve_committed(s, reader, version);
            continue;
        }
        if (version != TXN_NONE) {
            uint32_t place = solve_suspect(s, reader, version, level->order);

            oldest = MIN(place, oldest);
        }
    }
    for (uint32_t i = e->place[reader]; i-- > oldest;) {
        uint32_t txn = events_txn(e, e->at[i]);

        if (txn == TXN_NONE || !txn_case_counts(t, txn)) {
            continue;
        }
        call = txn_case_call(t, txn);
        if (level->order == ORDER_REAL_TIME &&
            t->calls->complete[call] < limit) {
            solve_see(s, txn, latest, true);
        }
        if (s->seen[txn] != s->sight) {
            continue;
        }
        solve_see_behind(s, reader, txn);
        solve_overlooked(s, reader, txn);
        if (level->base == BASE_CAUSAL && t->calls->invoke[call] > limit) {
            limit = t->calls->invoke[call];
            latest = txn;
        }
    }
}

static void
solve_start(struct solver *s, uint32_t txn)
{
    const struct txn_case *t = s->t;
    bool committed = txn_level_info(t->level)->base == BASE_READ_COMMITTED;

    if (s->seen != NULL) {
        solve_sight(s, txn);
        return;
    }

    for (uint32_t i = t->first_op[txn];
         s->reads->versions != NULL && i < t->first_op[txn + 1]; i++) {
        uint32_t version = s->reads->versions[i], key = t->op_keys[i];

        if (version == TXN_NONE) {
            continue;
        }
        if (committed) {
            if (s->reads->same != NULL && s->reads->same[version] != version) {
                solve_committed(s, txn, version);
            }
        } else if (solve_value(t, s->current[key]) != solve_value(t, version)) {
            solve_broken(s, txn, key, version);
        }
    }
}

static void
solve_commit(struct solver *s, uint32_t txn)
{
    const struct txn_case *t = s->t;
    const struct txn_events *e = &s->events;
    uint32_t start = events_start(e, txn);

    for (uint32_t w = t->first_write[txn]; w < t->first_write[txn + 1]; w++) {
        uint32_t *current = &s->current[t->writes[w].key];

        if (!t->writes[w].final) {
            continue;
        }
        if (s->apart && *current < t->write_count) {
            uint32_t last = t->writes[*current].txn;

            if (e->place[events_commit(e, last)] > e->place[start]) {
                solve_add(s, &s->lits,
                          solve_literal(s, events_commit(e, last), start));
                solve_add(s, &s->lits,
                          solve_literal(s, events_commit(e, txn),
                                        events_start(e, last)));
                solve_give(s);
            }
        }
        s->behind[*current] = w;
        *current = w;
    }
}

/* Runs the present order and makes a clause of all that it breaks. */
static void
solve_replay(struct solver *s)
{
    const struct txn_case *t = s->t;
    const struct txn_events *e = &s->events;
    size_t versions = (size_t)t->write_count + t->key_count;

    memset(s->behind, 0xff, versions * sizeof(*s->behind));
    for (uint32_t i = 0; i < t->key_count; i++) {
        s->current[i] = t->write_count + i;
    }
    for (uint32_t i = 0;
         i < e->nodes && !t->pool.failed && !budget_expired(t->budget); i++) {
        uint32_t node = e->at[i], txn = events_txn(e, node);

        if (txn == TXN_NONE || !txn_case_counts(t, txn)) {
            continue;
        }
        if (node == events_start(e, txn)) {
            solve_start(s, txn);
        }
        if (node == events_commit(e, txn)) {
            solve_commit(s, txn);
        }
    }
    s->round++;
}

static enum solve_result
solve_run(struct solver *s)
{
    enum solve_result result = SOLVE_FOUND;

    if (!events_sort(&s->events)) {
        return s->events.ring_count > 0 ? SOLVE_NONE : SOLVE_STOPPED;
    }
    if (txn_level_info(s->t->level)->base == BASE_READ_COMMITTED &&
        s->reads->same == NULL) {
        return SOLVE_FOUND; /* the known arcs are all that it asks for */
    }
    while (result == SOLVE_FOUND) {
        solve_replay(s);
        if (s->t->pool.failed || budget_expired(s->t->budget)) {
            return SOLVE_STOPPED;
        }
        if (s->attached == s->given.count) {
            return SOLVE_FOUND;
        }
        solve_undo(s, 0);
        while (s->attached < s->given.count) {
            if (!solve_attach(s, s->given.items[s->attached++])) {
                return SOLVE_NONE;
            }
        }
        result = solve_satisfy(s);
    }
    return result;
}

/* ---- what a contradiction rests on ---- */

static void
solve_blame_end(const struct solver *s, uint32_t end, bool *blamed)
{
    uint32_t version = end & ~SOLVE_SAW;

    if ((end & SOLVE_SAW) == 0) {
        blamed[events_txn(&s->events, end)] = true;
    } else if (version < s->t->write_count) {
        blamed[s->t->writes[version].txn] = true;
    }
}

/* Marks the transactions; 'seen' has room for all clauses. */
static void
solve_blame(struct solver *s, bool *seen, bool *blamed)
{
    for (uint32_t i = 0; i < s->events.ring_count && s->last == TXN_NONE; i++) {
        uint32_t txn = events_txn(&s->events, s->events.ring[i]);

        if (txn != TXN_NONE) {
            blamed[txn] = true;
        }
    }
    s->why.count = 0;
    if (s->last != TXN_NONE) {
        solve_add(s, &s->why, s->last);
    }
    while (s->why.count > 0) {
        uint32_t clause = s->why.items[--s->why.count];
        const struct solve_clause *c = &s->clauses[clause];

        if (seen[clause]) {
            continue;
        }
        seen[clause] = true;
        for (uint32_t i = 0; i < c->count; i++) {
            uint32_t lit = s->words.items[c->first + i];
            const struct solve_variable *v = &s->variables[lit >> 1];

            if (c->kind == SOLVE_GIVEN) {
                solve_blame_end(s, v->ends[0], blamed);
                solve_blame_end(s, v->ends[1], blamed);
            }
            if (v->value != 0 && v->depth == 0) {
                solve_add(s, &s->why, v->reason);
            }
        }
        for (uint32_t i = 0; i < c->why_count; i++) {
            uint32_t item = s->words.items[c->why + i];

            if (c->kind == SOLVE_LEARNT) {
                solve_add(s, &s->why, item);
            } else {
                blamed[item] = true;
            }
        }
    }
}

/* ---- the decision ---- */

static void
solve_release(struct solver *s)
{
    struct txn_pool *pool = &s->t->pool;
    void *const arrays[] = {
        s->variables,   s->slots,         s->clauses,     s->words.items,
        s->given.items, s->trail.items,   s->marks.items, s->lits.items,
        s->why.items,   s->touched.items, s->current,     s->behind,
        s->seen,        s->via,           s->follow,      s->horizon,
    };

    for (size_t i = 0; i < ARRAY_LEN(arrays); i++) {
        txn_pool_free(pool, arrays[i]);
    }
    if (s->events.t != NULL) {
        events_release(&s->events);
    }
}

/* What is needed below prefix consistency. */
static void
solve_sight_init(struct solver *s)
{
    struct txn_case *t = s->t;
    enum txn_base base = txn_level_info(t->level)->base;

    if (base != BASE_READ_ATOMIC && base != BASE_CAUSAL) {
        return;
    }
    s->seen = txn_pool_alloc(&t->pool, t->txn_count, sizeof(uint32_t));
    s->via = txn_pool_alloc(&t->pool, t->txn_count, sizeof(uint32_t));
    s->follow = txn_pool_alloc(&t->pool, t->txn_count, sizeof(bool));
    if (base == BASE_CAUSAL) {
        s->horizon =
            txn_pool_alloc(&t->pool, t->txn_count, sizeof(*s->horizon));
    }
}

/* One search; INVALID marks 'blamed', VALID fills the order. */
static enum solve_result
solve_once(struct txn_case *t, const struct txn_reads *reads, unsigned kinds,
           const uint32_t *before, bool *blamed, struct decision *ret)
{
    struct solver s = {.t = t,
                       .reads = reads,
                       .before = before,
                       .apart = txn_level_info(t->level)->base == BASE_SNAPSHOT,
                       .last = TXN_NONE};
    size_t versions = (size_t)t->write_count + t->key_count;
    enum solve_result result = SOLVE_STOPPED;

    s.current = txn_pool_alloc(&t->pool, t->key_count, sizeof(*s.current));
    s.behind = txn_pool_alloc(&t->pool, versions, sizeof(*s.behind));
    solve_sight_init(&s);
    if (events_init(&s.events, t, kinds, before) && !t->pool.failed) {
        result = solve_run(&s);
    }
    if (result == SOLVE_NONE) {
        bool *seen = txn_pool_alloc(&t->pool, (size_t)s.clause_count + 1, 1);

        memset(blamed, 0, t->txn_count);
        if (seen != NULL) {
            solve_blame(&s, seen, blamed);
        }
        txn_pool_free(&t->pool, seen);
        result = t->pool.failed ? SOLVE_STOPPED : SOLVE_NONE;
    } else if (result == SOLVE_FOUND) {
        uint32_t count = 0;

        for (uint32_t i = 0; i < s.events.nodes; i++) {
            uint32_t txn = events_txn(&s.events, s.events.at[i]);

            if (txn != TXN_NONE) {
                s.events.at[count++] = txn;
            }
        }
        txn_case_valid(t, s.events.at, count, ret);
        if (ret->verdict == VERDICT_UNKNOWN && s.doubt) {
            snprintf(ret->reason, sizeof(ret->reason),
                     "several transactions wrote a value that was read, and "
                     "this level does not decide which one it came from");
        }
    }
    solve_release(&s);
    return result;
}

/* What each process ran before, where the graph says so. */
static void
solve_sessions(const struct txn_case *t, uint32_t *before)
{
    const struct txn_graph *g = &t->graph;

    memset(before, 0xff, (size_t)t->txn_count * sizeof(*before));
    for (uint32_t i = 0; i < g->txn_count; i++) {
        for (uint32_t a = g->first[i]; a < g->first[i + 1]; a++) {
            if (txn_arc_kind(g->out[a]) == TXN_SESSION) {
                before[txn_arc_node(g->out[a])] = i;
            }
        }
    }
}

/* Where sessions do not count: leaves out their order between transactions to
 * blame; after some rounds that of all that only read, as readers may ask
 * replicas that lag.  False: there was none. */
static bool
solve_cut(const struct txn_case *t, const bool *blamed, uint32_t *before,
          uint32_t round)
{
    bool more = false;

    for (uint32_t i = 0; i < t->txn_count; i++) {
        if (blamed[i] && before[i] != TXN_NONE && blamed[before[i]]) {
            before[i] = TXN_NONE;
            more = true;
        }
        while (round == SOLVE_READERS_ROUND && before[i] != TXN_NONE &&
               t->first_write[before[i]] == t->first_write[before[i] + 1]) {
            before[i] = before[before[i]];
            more = true;
        }
    }
    for (uint32_t i = 0; round == SOLVE_READERS_ROUND && i < t->txn_count;
         i++) {
        if (t->first_write[i] == t->first_write[i + 1]) {
            more = more || before[i] != TXN_NONE;
            before[i] = TXN_NONE;
        }
    }
    return more;
}

/* Those to blame, and who wrote what they read. */
static void
solve_core(const struct txn_case *t, const struct txn_reads *reads,
           bool *blamed, struct decision *ret)
{
    uint32_t *core = xcalloc((size_t)t->txn_count + 1, sizeof(*core));

    if (memchr(blamed, 1, t->txn_count) == NULL) {
        memset(blamed, true, t->txn_count); /* any of them may be the cause */
    }
    for (uint32_t i = 0; i < t->txn_count; i++) {
        if (blamed[i]) {
            core[ret->core_count++] = i;
        }
    }
    for (uint32_t k = reads->versions == NULL ? 0 : ret->core_count; k-- > 0;) {
        for (uint32_t i = t->first_op[core[k]]; i < t->first_op[core[k] + 1];
             i++) {
            if (reads->versions[i] < t->write_count) {
                blamed[t->writes[reads->versions[i]].txn] = true;
            }
        }
    }
    ret->core_count = 0;
    for (uint32_t i = 0; i < t->txn_count; i++) {
        if (blamed[i]) {
            core[ret->core_count++] = txn_case_call(t, i);
        }
    }
    ret->core = core;
    ret->verdict = VERDICT_INVALID;
    snprintf(ret->headline, sizeof(ret->headline),
             "no order of %u transactions explains all that they read, so not "
             "%s",
             ret->core_count, txn_level_info(t->level)->name);
}

bool
txn_solve(struct txn_case *t, const struct txn_reads *reads,
          struct decision *ret)
{
    const struct txn_level_info *level = txn_level_info(t->level);
    bool *blamed = txn_pool_alloc(&t->pool, t->txn_count, sizeof(bool));
    uint32_t *before = txn_pool_alloc(&t->pool, t->txn_count, sizeof(*before));
    uint32_t round = 0;
    unsigned kinds = TXN_DATA;
    enum solve_result result = SOLVE_STOPPED;

    if (t->pool.failed) {
        return false;
    }
    if (level->base < BASE_PREFIX) {
        kinds &= ~TXN_BIT(TXN_RW);
    } else if (level->base >= BASE_SNAPSHOT) {
        kinds |= TXN_BIT(TXN_UPDATE);
    }
    if (level->order == ORDER_REAL_TIME) {
        kinds |= TXN_BIT(TXN_REAL_TIME);
    }
    solve_sessions(t, before);
    do {
        result = solve_once(t, reads, kinds, before, blamed, ret);
    } while (result == SOLVE_NONE && level->order == ORDER_NONE &&
             solve_cut(t, blamed, before, ++round));
    if (result == SOLVE_NONE) {
        solve_core(t, reads, blamed, ret);
    }
    return result != SOLVE_STOPPED;
}
