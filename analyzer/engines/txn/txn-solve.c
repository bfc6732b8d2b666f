/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An order that obeys the known arcs is a guess.  Replaying it shows which
 * reads and writes it breaks; each of these becomes a clause, and txn-clauses.c
 * finds an order that satisfies them.  Then that order is replayed.
 * Constraints that no order breaks are never made.
 *
 * Where several transactions wrote the value that a read saw, there is a
 * literal for each of them: 'the read saw this one'.
 *
 * Where the order of sessions does not count it still is the best guide: its
 * arcs are kept, but for those that a contradiction rests on, until there is an
 * order or a contradiction without them.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/engines/txn/txn-prune.h"
#include "analyzer/engines/txn/txn-solve.h"
#include "analyzer/engines/txn/txn-solver.h"
#include "base/arena.h"

#define SOLVE_OVERWRITES_MAX 4096
#define SOLVE_READERS_ROUND 3

/* ---- replaying ---- */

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

    for (uint32_t w = s->behind[version]; w != TXN_NONE && most > 0;
         w = s->behind[w]) {
        uint32_t other = t->writes[w].txn;

        if (other == reader || t->writes[w].value == solve_value(t, version)) {
            continue;
        }
        most--; /* only clauses count: a run without one passes as valid */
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

/* The last transaction that wrote the key and was answered before the reader
 * was invoked; TXN_NONE. */
static uint32_t
solve_settled(const struct solver *s, uint32_t reader, uint32_t key)
{
    const struct txn_case *t = s->t;
    uint32_t invoke = t->calls->invoke[txn_case_call(t, reader)];

    for (uint32_t w = s->current[key]; w < t->write_count; w = s->prior[w]) {
        if (t->calls->complete[txn_case_call(t, t->writes[w].txn)] < invoke) {
            return t->writes[w].txn;
        }
    }
    return TXN_NONE;
}

void
solve_sources(struct solver *s, uint32_t reader, uint32_t op)
{
    const struct txn_case *t = s->t;
    const struct calls *c = t->calls;
    uint32_t w = s->reads->versions[op], from = 0, until = CALL_OPEN;
    uint32_t settled = TXN_NONE;

    if (txn_level_info(t->level)->order == ORDER_REAL_TIME) {
        until = c->complete[txn_case_call(t, reader)];
        settled = solve_settled(s, reader, t->op_keys[op]);
    }
    if (settled != TXN_NONE) {
        from = c->invoke[txn_case_call(t, settled)];
        solve_add(s, &s->why, settled);
    }
    solve_add(s, &s->why, reader);
    do {
        uint32_t call =
            w < t->write_count ? txn_case_call(t, t->writes[w].txn) : TXN_NONE;

        if (call == TXN_NONE
                ? settled == TXN_NONE
                : solve_is_source(t, reader, w) && c->invoke[call] < until &&
                      c->complete[call] >= from) {
            solve_add(s, &s->lits,
                      solve_literal(s, w | SOLVE_SAW,
                                    events_start(&s->events, reader)));
        }
        w = s->reads->same[w];
    } while (w != s->reads->versions[op]);
}

/* A read that finds another version than it saw. */
static void
solve_broken(struct solver *s, uint32_t reader, uint32_t op)
{
    const struct txn_case *t = s->t;
    const struct txn_events *e = &s->events;
    uint32_t start = events_start(e, reader), key = t->op_keys[op];
    uint32_t saw = TXN_NONE, w = s->reads->versions[op];

    if (solve_repeats(s, w)) {
        saw = s->saw[op];
        if (saw == TXN_NONE) {
            solve_sources(s, reader, op);
            solve_give(s);
            return;
        }
        w = s->variables[saw >> 1].ends[0] & ~SOLVE_SAW;
    }
    if (saw == TXN_NONE ||
        solve_place(s, w | SOLVE_SAW) < (int64_t)e->place[start]) {
        solve_between(s, reader, key, w, saw);
        return;
    }
    solve_add(s, &s->lits, saw ^ 1);
    solve_add(s, &s->lits,
              solve_literal(s, events_commit(e, t->writes[w].txn), start));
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
        if (solve_is_source(t, reader, w) &&
            solve_place(s, w | SOLVE_SAW) < (int64_t)e->place[start]) {
            return;
        }
        w = s->reads->same[w];
    } while (w != version);
    do {
        if (solve_is_source(t, reader, w)) {
            solve_add(
                s, &s->lits,
                solve_literal(s, events_commit(e, t->writes[w].txn), start));
        }
        w = s->reads->same[w];
    } while (w != version);
    solve_give(s);
}

static void
solve_start(struct solver *s, uint32_t txn)
{
    const struct txn_case *t = s->t;
    bool committed = txn_level_info(t->level)->base == BASE_READ_COMMITTED;

    if (s->sight != NULL) {
        sight_look(s->sight, txn);
        return;
    }
    for (uint32_t i = t->first_op[txn];
         s->reads->versions != NULL && i < t->first_op[txn + 1]; i++) {
        uint32_t version = s->reads->versions[i], key = t->op_keys[i];

        if (version == TXN_NONE) {
            continue;
        }
        if (committed) {
            if (solve_repeats(s, version)) {
                solve_committed(s, txn, version);
            }
        } else if (solve_value(t, s->current[key]) != solve_value(t, version)) {
            solve_broken(s, txn, i);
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
        s->prior[w] = *current;
        *current = w;
    }
}

/* Notes for each read what the search has chosen as its version. */
static void
solve_chosen(struct solver *s)
{
    const struct txn_case *t = s->t;

    memset(s->saw, 0xff, (size_t)t->op_count * sizeof(*s->saw));
    for (uint32_t i = 0; i < s->trail.count; i++) {
        uint32_t lit = s->trail.items[i];
        const uint32_t *ends = s->variables[lit >> 1].ends;
        uint32_t w = ends[0] & ~SOLVE_SAW;

        if ((ends[0] & SOLVE_SAW) == 0 || (lit & 1) != 0) {
            continue;
        }
        uint32_t reader = events_txn(&s->events, ends[1]);
        uint32_t key =
            w < t->write_count ? t->writes[w].key : w - t->write_count;
        for (uint32_t op = t->first_op[reader]; op < t->first_op[reader + 1];
             op++) {
            if (t->op_keys[op] == key && s->reads->versions[op] != TXN_NONE) {
                s->saw[op] = lit;
            }
        }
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
    if (s->saw != NULL) {
        solve_chosen(s);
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
    if (s->t->prunes && (s->reads->versions == NULL || !txn_prune(s))) {
        return SOLVE_STOPPED;
    }
    while (result == SOLVE_FOUND) {
        solve_replay(s);
        if (s->t->pool.failed || budget_expired(s->t->budget)) {
            return SOLVE_STOPPED;
        }
        if (s->attached == s->given.count) {
            return SOLVE_FOUND;
        }
        result = solve_satisfy(s);
    }
    return s->t->prunes ? SOLVE_STOPPED : result;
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
        s->prior,       s->saw,
    };

    for (size_t i = 0; i < ARRAY_LEN(arrays); i++) {
        txn_pool_free(pool, arrays[i]);
    }
    sight_free(s->sight);
    if (s->events.t != NULL) {
        events_release(&s->events);
    }
}

static void
solve_valid(struct solver *s, struct decision *ret)
{
    uint32_t count = 0;

    if (s->sight != NULL) {
        sight_sources(s->sight, ret);
    }
    for (uint32_t i = 0; i < s->events.nodes; i++) {
        uint32_t txn = events_txn(&s->events, s->events.at[i]);

        if (txn != TXN_NONE) {
            s->events.at[count++] = txn;
        }
    }
    txn_case_valid(s->t, s->events.at, count, ret);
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
    s.prior = txn_pool_alloc(&t->pool, t->write_count, sizeof(*s.prior));
    if (reads->same != NULL) {
        s.saw = txn_pool_alloc(&t->pool, t->op_count, sizeof(*s.saw));
    }
    s.sight = sight_new(&s);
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
        solve_valid(&s, ret);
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
    ret->anomaly = FOUND_NO_ORDER;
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
