/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Read atomic and causal: of the transactions that a reader sees, none may have
 * written a later version of a key than the one it read (Biswas and Enea,
 * OOPSLA 2019).  Each that has becomes a clause: it comes before the writer of
 * that version.
 *
 * Where several wrote the value, the read saw the one that the search has
 * chosen, or else a guess: the earliest that fits, for what a reader does not
 * see it cannot overlook.  A clause holds only under the choices that it rests
 * on, and asks the search to make them.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "analyzer/engines/txn/txn-solver.h"
#include "base/arena.h"

#define SIGHT_LANES 64      /* of a vector clock; more processes share them */
#define SIGHT_GUESS_MAX 256 /* versions that a guess goes back */

struct sight {
    struct solver *s;
    const struct txn_case *t;
    const struct txn_level_info *level;
    const uint32_t *versions; /* per micro-operation: what it saw */
    /* Per transaction: */
    uint32_t *seen; /* the last 'look' that came to it */
    uint32_t *via;  /* and through whom */
    bool *follow;   /* what it sees is seen as well */
    /* Causal: of each lane it sees nothing from this place of the order on. */
    int32_t (*horizon)[SIGHT_LANES];
    uint32_t look;
    /* Where values repeat, else NULL.  Per micro-operation: */
    uint32_t *chosen; /* 'versions' */
    bool *asked;      /* there is a clause that it saw one of them */
    uint32_t *kind;   /* per version: the first of those with its value */
};

/* ---- which version a read saw ---- */

static bool
sight_is_choice(const struct sight *v, uint32_t op)
{
    return solve_repeats(v->s, v->s->reads->versions[op]);
}

static uint32_t
sight_saw(const struct sight *v, uint32_t reader, uint32_t version)
{
    return solve_literal(v->s, version | SOLVE_SAW, reader);
}

/* The clause that the read saw one of the versions with its value. */
static void
sight_ask(struct sight *v, uint32_t reader, uint32_t op)
{
    struct solver *s = v->s;

    if (v->asked[op]) {
        return;
    }
    v->asked[op] = true;
    solve_sources(s, reader, op);
    for (uint32_t i = 0; v->chosen[op] < v->t->write_count &&
                         !s->t->pool.failed && i < s->lits.count;
         i++) {
        s->variables[s->lits.items[i] >> 1].near =
            v->t->writes[v->chosen[op]].txn;
    }
    solve_give(s);
}

/* The read by whose choice 'reader' sees 'writer'; TXN_NONE: it needs none. */
static uint32_t
sight_choice_of(const struct sight *v, uint32_t reader, uint32_t writer)
{
    const struct txn_case *t = v->t;
    uint32_t choice = TXN_NONE;

    for (uint32_t i = t->first_op[reader]; i < t->first_op[reader + 1]; i++) {
        if (v->versions[i] < t->write_count &&
            t->writes[v->versions[i]].txn == writer) {
            if (!sight_is_choice(v, i)) {
                return TXN_NONE;
            }
            choice = i;
        }
    }
    return choice;
}

/* Either has the search decide what the read saw, or adds the opposite of that
 * choice to the clause under way. */
static void
sight_rest_on(struct sight *v, uint32_t reader, uint32_t op, bool ask)
{
    if (op == TXN_NONE || !sight_is_choice(v, op)) {
        return;
    }
    if (ask) {
        sight_ask(v, reader, op);
    } else {
        solve_add(v->s, &v->s->lits, sight_saw(v, reader, v->chosen[op]) ^ 1);
    }
}

/* The same for the read and for each step on which its reader sees 'other'. */
static void
sight_rest_on_all(struct sight *v, uint32_t reader, uint32_t op, uint32_t other,
                  bool ask)
{
    sight_rest_on(v, reader, op, ask);
    for (uint32_t txn = other; txn != reader; txn = v->via[txn]) {
        sight_rest_on(v, v->via[txn], sight_choice_of(v, v->via[txn], txn),
                      ask);
    }
}

void
sight_sources(const struct sight *v, struct decision *ret)
{
    const struct txn_case *t = v->t;

    if (v->chosen == NULL) {
        return;
    }
    ret->sources = xcalloc((size_t)t->op_count + 1, sizeof(*ret->sources));
    for (uint32_t txn = 0; txn < t->txn_count; txn++) {
        for (uint32_t i = t->first_op[txn]; i < t->first_op[txn + 1]; i++) {
            if (sight_is_choice(v, i) && v->chosen[i] < t->write_count) {
                ret->sources[ret->source_count++] = (struct source_of_read){
                    txn_case_call(t, txn),
                    txn_case_call(t, t->writes[v->chosen[i]].txn)};
            }
        }
    }
}

/* ---- whom a transaction sees ---- */

static void
sight_see(struct sight *v, uint32_t txn, uint32_t via, bool follow)
{
    if (v->seen[txn] != v->look) {
        v->seen[txn] = v->look;
        v->via[txn] = via;
        v->follow[txn] = false;
    }
    v->follow[txn] = v->follow[txn] || follow;
}

/* 'txn' is seen: so are those that it read from, and those before it. */
static void
sight_see_behind(struct sight *v, uint32_t reader, uint32_t txn)
{
    const struct txn_case *t = v->t;
    bool causal = v->level->base == BASE_CAUSAL;

    if (v->level->order == ORDER_SESSION && v->s->before[txn] != TXN_NONE &&
        (txn == reader || v->follow[txn])) {
        sight_see(v, v->s->before[txn], txn, true);
    }
    for (uint32_t i = t->first_op[txn];
         (causal || txn == reader) && i < t->first_op[txn + 1]; i++) {
        if (v->versions[i] < t->write_count) {
            sight_see(v, t->writes[v->versions[i]].txn, txn, causal);
        }
    }
}

/* 'other' is seen and wrote what the reader read from somebody before it. */
static void
sight_overlooked(struct sight *v, uint32_t reader, uint32_t other)
{
    struct solver *s = v->s;
    const struct txn_case *t = v->t;

    for (uint32_t i = t->first_op[reader]; i < t->first_op[reader + 1]; i++) {
        uint32_t version = v->versions[i];
        bool first = version >= t->write_count;
        uint32_t writer = first ? TXN_NONE : t->writes[version].txn;

        if (version == TXN_NONE || writer == other ||
            !solve_writes(t, other, t->op_keys[i]) ||
            (!first && s->events.place[writer] > s->events.place[other])) {
            continue;
        }
        if (v->chosen != NULL) {
            sight_rest_on_all(v, reader, i, other, true);
            sight_rest_on_all(v, reader, i, other, false);
        }
        if (!first) {
            solve_add(s, &s->lits, solve_literal(s, other, writer));
        }
        for (uint32_t txn = other; txn != reader; txn = v->via[txn]) {
            solve_add(s, &s->why, txn);
        }
        solve_add(s, &s->why, reader);
        solve_give(s);
    }
}

static uint32_t
sight_process(const struct sight *v, uint32_t txn)
{
    return v->t->calls->process[txn_case_call(v->t, txn)];
}

static void
sight_widen(const struct sight *v, int32_t *restrict horizon, uint32_t seen)
{
    int32_t *lane = &horizon[sight_process(v, seen) % SIGHT_LANES];

    for (unsigned i = 0; i < SIGHT_LANES; i++) {
        horizon[i] = MAX(horizon[i], v->horizon[seen][i]);
    }
    *lane = MAX(*lane, (int32_t)v->s->events.place[seen] + 1);
}

static void
sight_horizon(struct sight *v, uint32_t reader)
{
    const struct txn_case *t = v->t;
    int32_t horizon[SIGHT_LANES] = {0};

    if (v->level->order == ORDER_SESSION && v->s->before[reader] != TXN_NONE) {
        sight_widen(v, horizon, v->s->before[reader]);
    }
    for (uint32_t i = t->first_op[reader]; i < t->first_op[reader + 1]; i++) {
        if (v->versions[i] < t->write_count) {
            sight_widen(v, horizon, t->writes[v->versions[i]].txn);
        }
    }
    memcpy(v->horizon[reader], horizon, sizeof(horizon));
}

static bool
sight_may_see(const struct sight *v, uint32_t txn, uint32_t other)
{
    return txn == other ||
           (int32_t)v->s->events.place[other] <
               v->horizon[txn][sight_process(v, other) % SIGHT_LANES];
}

/* Follows the clocks from the reader to the other, and notes the way.  False:
 * they lead astray, because a lane is no chain of transactions. */
static bool
sight_trace(struct sight *v, uint32_t reader, uint32_t other)
{
    const struct txn_case *t = v->t;
    const uint32_t *place = v->s->events.place;

    for (uint32_t txn = reader, next; txn != other; txn = next) {
        next = v->s->before[txn];
        if (v->level->order != ORDER_SESSION || next == TXN_NONE ||
            !sight_may_see(v, next, other)) {
            next = txn;
        }
        for (uint32_t i = t->first_op[txn]; i < t->first_op[txn + 1]; i++) {
            uint32_t w = v->versions[i];

            if (w < t->write_count && place[t->writes[w].txn] < place[next] &&
                sight_may_see(v, t->writes[w].txn, other)) {
                next = t->writes[w].txn;
            }
        }
        if (next == txn) {
            return false;
        }
        v->via[next] = txn;
    }
    return true;
}

/* The place of the first write behind the version of which it is not clear
 * whether the reader sees it; else its own.  Whom it read from is marked. */
static uint32_t
sight_suspect(struct sight *v, uint32_t reader, uint32_t version)
{
    const struct solver *s = v->s;
    enum txn_order order = v->level->order;

    for (uint32_t w = s->behind[version]; w != TXN_NONE; w = s->behind[w]) {
        uint32_t txn = v->t->writes[w].txn;
        bool may = v->horizon != NULL
                       ? sight_may_see(v, reader, txn)
                       : order == ORDER_SESSION &&
                             sight_process(v, txn) == sight_process(v, reader);

        if (v->seen[txn] == v->look ||
            (may && v->horizon != NULL && sight_trace(v, reader, txn))) {
            sight_overlooked(v, reader, txn);
        } else if (may || order == ORDER_REAL_TIME) {
            return s->events.place[txn];
        }
    }
    return s->events.place[reader];
}

/* Whether the reader sees it by what is chosen so far; a guess may be wrong. */
static bool
sight_knows(const struct sight *v, uint32_t reader, uint32_t txn)
{
    const struct txn_case *t = v->t;
    bool reads = false;

    if (v->level->order == ORDER_REAL_TIME &&
        t->calls->complete[txn_case_call(t, txn)] <
            t->calls->invoke[txn_case_call(t, reader)]) {
        return true;
    }
    if (v->horizon != NULL) {
        return sight_may_see(v, reader, txn);
    }
    for (uint32_t i = t->first_op[reader]; i < t->first_op[reader + 1]; i++) {
        reads |=
            v->chosen[i] < t->write_count && t->writes[v->chosen[i]].txn == txn;
    }
    return reads || (v->level->order == ORDER_SESSION &&
                     sight_process(v, txn) == sight_process(v, reader));
}

/* The earliest version with the read's value that nothing known has replaced;
 * without one the last before it.  TXN_NONE: there is none. */
static uint32_t
sight_guess(const struct sight *v, uint32_t reader, uint32_t op)
{
    const struct txn_case *t = v->t;
    uint32_t kind = v->kind[v->s->reads->versions[op]], guess = TXN_NONE;
    uint32_t w = v->s->current[t->op_keys[op]];
    bool known = false;

    for (uint32_t back = 0; !known || guess == TXN_NONE; back++) {
        guess = v->kind[w] == kind ? w : guess;
        if (w >= t->write_count) {
            break;
        }
        known = known || back == SIGHT_GUESS_MAX ||
                sight_knows(v, reader, t->writes[w].txn);
        w = v->s->prior[w];
    }
    return guess;
}

/* Each read gets a version that is before it.  One that finds none makes a
 * clause, and shows nothing in this run. */
static void
sight_choose(struct sight *v, uint32_t reader)
{
    struct solver *s = v->s;
    const struct txn_case *t = v->t;
    uint32_t first = t->first_op[reader], end = t->first_op[reader + 1];
    bool moved = true;

    for (uint32_t i = first; i < end; i++) {
        uint32_t saw = s->saw[i];
        uint32_t w = saw == TXN_NONE
                         ? TXN_NONE
                         : s->variables[saw >> 1].ends[0] & ~SOLVE_SAW;

        v->chosen[i] = sight_is_choice(v, i) ? w : s->reads->versions[i];
        if (saw != TXN_NONE &&
            solve_place(s, w | SOLVE_SAW) > solve_place(s, reader)) {
            solve_add(s, &s->lits, saw ^ 1);
            solve_add(s, &s->lits, solve_literal(s, t->writes[w].txn, reader));
            solve_give(s);
            v->chosen[i] = TXN_NONE;
        }
    }
    /* What one read shows may replace the guess of another. */
    for (unsigned round = 0; moved && round < SIGHT_GUESS_MAX; round++) {
        moved = false;
        if (v->horizon != NULL) {
            sight_horizon(v, reader);
        }
        for (uint32_t i = first; i < end; i++) {
            if (sight_is_choice(v, i) && !v->asked[i]) {
                uint32_t guess = sight_guess(v, reader, i);

                moved |= guess != v->chosen[i];
                v->chosen[i] = guess;
                if (guess == TXN_NONE) {
                    sight_ask(v, reader, i);
                }
            }
        }
    }
}

/* Goes back from the reader to the first write that it may have overlooked. */
void
sight_look(struct sight *v, uint32_t reader)
{
    const struct txn_case *t = v->t;
    const struct txn_events *e = &v->s->events;
    uint32_t oldest = e->place[reader];
    uint32_t call = txn_case_call(t, reader), limit = t->calls->invoke[call];
    uint32_t latest = reader; /* whose invocation 'limit' is */

    if (v->chosen != NULL) {
        sight_choose(v, reader);
    }
    v->look++;
    sight_see_behind(v, reader, reader);
    if (v->horizon != NULL) {
        sight_horizon(v, reader);
    }
    for (uint32_t i = t->first_op[reader]; i < t->first_op[reader + 1]; i++) {
        if (v->versions[i] != TXN_NONE) {
            uint32_t place = sight_suspect(v, reader, v->versions[i]);

            oldest = MIN(place, oldest);
        }
    }
    for (uint32_t i = e->place[reader]; i-- > oldest;) {
        uint32_t txn = events_txn(e, e->at[i]);

        if (txn == TXN_NONE || !txn_case_counts(t, txn)) {
            continue;
        }
        call = txn_case_call(t, txn);
        if (v->level->order == ORDER_REAL_TIME &&
            t->calls->complete[call] < limit) {
            sight_see(v, txn, latest, true);
        }
        if (v->seen[txn] != v->look) {
            continue;
        }
        sight_see_behind(v, reader, txn);
        sight_overlooked(v, reader, txn);
        if (v->level->base == BASE_CAUSAL && t->calls->invoke[call] > limit) {
            limit = t->calls->invoke[call];
            latest = txn;
        }
    }
}

/* ---- memory ---- */

static void
sight_prepare_choices(struct sight *v)
{
    struct txn_case *t = v->s->t;
    const uint32_t *same = v->s->reads->same;
    uint32_t versions = t->write_count + t->key_count;

    v->versions = v->chosen =
        txn_pool_alloc(&t->pool, t->op_count, sizeof(*v->chosen));
    v->asked = txn_pool_alloc(&t->pool, t->op_count, sizeof(*v->asked));
    v->kind = txn_pool_alloc(&t->pool, versions, sizeof(*v->kind));
    if (t->pool.failed) {
        return;
    }
    memset(v->chosen, 0xff, (size_t)t->op_count * sizeof(*v->chosen));
    memset(v->kind, 0xff, (size_t)versions * sizeof(*v->kind));
    for (uint32_t i = 0; i < versions; i++) {
        for (uint32_t w = i; v->kind[w] == TXN_NONE; w = same[w]) {
            v->kind[w] = i;
        }
    }
}

struct sight *
sight_new(struct solver *s)
{
    struct txn_case *t = s->t;
    const struct txn_level_info *level = txn_level_info(t->level);
    struct sight *v = NULL;

    if (level->base == BASE_READ_ATOMIC || level->base == BASE_CAUSAL) {
        v = txn_pool_alloc(&t->pool, 1, sizeof(*v));
    }
    if (v == NULL) {
        return NULL;
    }
    *v = (struct sight){
        .s = s, .t = t, .level = level, .versions = s->reads->versions};
    v->seen = txn_pool_alloc(&t->pool, t->txn_count, sizeof(*v->seen));
    v->via = txn_pool_alloc(&t->pool, t->txn_count, sizeof(*v->via));
    v->follow = txn_pool_alloc(&t->pool, t->txn_count, sizeof(*v->follow));
    if (level->base == BASE_CAUSAL) {
        v->horizon =
            txn_pool_alloc(&t->pool, t->txn_count, sizeof(*v->horizon));
    }
    if (s->reads->same != NULL) {
        sight_prepare_choices(v);
    }
    return v;
}

void
sight_free(struct sight *v)
{
    if (v == NULL) {
        return;
    }
    struct txn_pool *pool = &v->s->t->pool;
    void *const arrays[] = {v->seen,   v->via,   v->follow, v->horizon,
                            v->chosen, v->asked, v->kind,   v};

    for (size_t i = 0; i < ARRAY_LEN(arrays); i++) {
        txn_pool_free(pool, arrays[i]);
    }
}
