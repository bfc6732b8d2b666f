/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Satisfies clauses of literals 'event a before event b' by conflict-driven
 * search (watched literals, first unique implication point): a true literal is
 * an arc between events, and a cycle of arcs is a conflict.  It decides only
 * clauses that the present order breaks, by the literal that moves least.
 */
#include "config.h"

#include <stdlib.h>

#include "analyzer/engines/txn/txn-solver.h"

#define SOLVE_PAUSE 100 /* conflicts before the first new beginning */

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

void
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

/* The lowest bit says that the variable has its ends the other way round. */
uint32_t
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
        .ends = {low, high}, .watch = {TXN_NONE, TXN_NONE}, .near = high};
    s->slots[at] = ++s->variable_count;
    return (s->variable_count - 1) << 1 | other;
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
                              .kept = s->lits.count > 0 ? s->lits.items[0] : 0,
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

void
solve_give(struct solver *s)
{
    solve_add(s, &s->given, solve_clause(s, SOLVE_GIVEN));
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

int64_t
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

int64_t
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
    return far >= 0 ? far + s->events.nodes
                    : llabs(solve_place(s, ends[0]) -
                            solve_place(s, s->variables[lit >> 1].near));
}

/* TXN_NONE: the order does not break it; else its literal that moves least. */
static uint32_t
solve_mend(struct solver *s, struct solve_clause *c)
{
    uint32_t best = TXN_NONE;
    int64_t least = 0;

    budget_spend(s->t->budget, 1);
    if (solve_distance(s, c->kept) < 0) {
        return TXN_NONE;
    }
    budget_spend(s->t->budget, c->count);
    for (uint32_t i = 0; i < c->count; i++) {
        uint32_t lit = s->words.items[c->first + i];
        int64_t far = solve_distance(s, lit);

        if (far < 0) {
            c->kept = lit;
            return TXN_NONE;
        }
        if (solve_truth(s, lit) == 0 && (best == TXN_NONE || far < least)) {
            c->kept = best = lit;
            least = far;
        }
    }
    return best;
}

/* The same of the next clause that the order breaks. */
static uint32_t
solve_choose(struct solver *s)
{
    for (uint32_t fine = 0; fine < s->given.count; fine++, s->at_given++) {
        if (s->at_given >= s->given.count) {
            s->at_given = 0;
        }
        uint32_t lit = solve_mend(s, &s->clauses[s->given.items[s->at_given]]);
        if (lit != TXN_NONE) {
            return lit;
        }
    }
    return TXN_NONE;
}

enum solve_result
solve_satisfy(struct solver *s)
{
    uint32_t conflicts = 0, pause = SOLVE_PAUSE;

    solve_undo(s, 0);
    while (s->attached < s->given.count) {
        if (!solve_attach(s, s->given.items[s->attached++])) {
            return SOLVE_NONE;
        }
    }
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

void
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
