/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Nodes are events, then the virtual nodes and barriers of the graph.  What a
 * new arc contradicts in the order is moved: all that comes behind its end, and
 * all before its beginning, share out the places that they had together.
 */
#include "config.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "analyzer/engines/exact.h"
#include "analyzer/engines/txn/txn-events.h"
#include "base/compare.h"

/* A move of more nodes counts as so many steps for each. */
#define EVENTS_NEAR 256
#define EVENTS_MOVE_STEPS UINT64_C(16)

/* ---- known arcs ---- */

/* Where an edge of the graph begins and ends among the events. */
static uint32_t
events_tail(const struct txn_events *e, uint32_t node, enum txn_edge kind)
{
    if (node >= e->t->txn_count) {
        return e->count + node - e->t->txn_count;
    }
    return kind == TXN_RW ? events_start(e, node) : events_commit(e, node);
}

static uint32_t
events_head(const struct txn_events *e, uint32_t node, enum txn_edge kind)
{
    bool prefix = txn_level_info(e->t->level)->base == BASE_PREFIX;

    if (node >= e->t->txn_count) {
        return e->count + node - e->t->txn_count;
    }
    return kind == TXN_RW || kind == TXN_VIA || (kind == TXN_WW && prefix)
               ? events_commit(e, node)
               : events_start(e, node);
}

/* Counts an arc in the first pass, puts it down in the second. */
static void
events_known(struct txn_events *e, bool counting, uint32_t from, uint32_t to)
{
    const uint32_t ends[2] = {from, to};

    for (unsigned s = 0; s < 2; s++) {
        uint32_t *first = e->side[s].first + ends[s];

        if (counting) {
            first[2]++;
        } else {
            e->side[s].to[first[1]++] = ends[1 - s];
        }
    }
}

static void
events_real_time(struct txn_events *e, bool counting)
{
    const struct txn_graph *g = &e->t->graph;
    uint32_t base = e->count + g->virtual_count;

    for (uint32_t i = 0; i < g->txn_count; i++) {
        if (g->behind[i] != TXN_NONE) {
            events_known(e, counting, events_commit(e, i), base + g->behind[i]);
        }
    }
    for (uint32_t b = 0; b < g->barrier_count; b++) {
        if (b + 1 < g->barrier_count) {
            events_known(e, counting, base + b, base + b + 1);
        }
        for (uint32_t i = g->released[b]; i < g->released[b + 1]; i++) {
            events_known(e, counting, base + b, events_start(e, i));
        }
    }
}

static void
events_dependencies(struct txn_events *e, unsigned kinds,
                    const uint32_t *before, bool counting)
{
    const struct txn_graph *g = &e->t->graph;

    for (uint32_t i = 0; i < g->txn_count + g->virtual_count; i++) {
        for (uint32_t a = g->first[i]; a < g->first[i + 1]; a++) {
            enum txn_edge kind = txn_arc_kind(g->out[a]);
            uint32_t to = txn_arc_node(g->out[a]);

            if (((kinds | TXN_BIT(TXN_VIA)) & TXN_BIT(kind)) != 0) {
                events_known(e, counting, events_tail(e, i, kind),
                             events_head(e, to, kind));
            }
        }
    }
    for (uint32_t i = 0; i < g->txn_count; i++) {
        if (e->two == 1) {
            events_known(e, counting, events_start(e, i), events_commit(e, i));
        }
        if (before[i] != TXN_NONE) {
            events_known(e, counting, events_commit(e, before[i]),
                         events_start(e, i));
        }
    }
    if ((kinds & TXN_BIT(TXN_REAL_TIME)) != 0) {
        events_real_time(e, counting);
    }
}

static bool
events_alloc(struct txn_events *e)
{
    struct txn_pool *pool = &e->t->pool;
    uint32_t **const arrays[] = {&e->place,
                                 &e->at,
                                 &e->ring,
                                 &e->names,
                                 &e->mark,
                                 &e->queue[0],
                                 &e->queue[1],
                                 &e->from,
                                 &e->via,
                                 &e->side[0].chosen,
                                 &e->side[1].chosen,
                                 &e->side[0].first,
                                 &e->side[1].first};

    for (size_t i = 0; i < ARRAY_LEN(arrays); i++) {
        *arrays[i] =
            txn_pool_alloc(pool, (size_t)e->nodes + 2, sizeof(uint32_t));
    }
    return !pool->failed;
}

bool
events_init(struct txn_events *e, struct txn_case *t, unsigned kinds,
            const uint32_t *before)
{
    const struct txn_graph *g = &t->graph;

    memset(e, 0, sizeof(*e));
    e->t = t;
    e->two = txn_level_has_snapshots(t->level);
    e->count = g->txn_count << e->two;
    e->nodes = e->count + g->virtual_count + g->barrier_count;
    if (!events_alloc(e)) {
        return false;
    }
    events_dependencies(e, kinds, before, true);
    for (unsigned s = 0; s < 2; s++) {
        uint32_t *first = e->side[s].first;

        for (uint32_t i = 2; i < e->nodes + 2; i++) {
            first[i] += first[i - 1];
        }
        e->side[s].to =
            txn_pool_alloc(&t->pool, first[e->nodes + 1], sizeof(uint32_t));
        memset(e->side[s].chosen, 0xff, (size_t)e->nodes * sizeof(uint32_t));
    }
    if (t->pool.failed) {
        return false;
    }
    events_dependencies(e, kinds, before, false);
    return true;
}

bool
events_add_known(struct txn_events *e, const uint32_t *ends, uint32_t count)
{
    for (unsigned s = 0; s < 2; s++) {
        uint32_t *first = e->side[s].first, *next = e->from, total = 0;
        uint32_t *to = txn_pool_alloc(
            &e->t->pool, (size_t)first[e->nodes] + count, sizeof(*to));

        if (to == NULL) {
            return false;
        }
        memset(next, 0, (size_t)e->nodes * sizeof(*next));
        for (size_t i = 0; i < count; i++) {
            next[ends[2 * i + s]]++;
        }
        for (uint32_t i = 0; i < e->nodes; i++) {
            uint32_t old = first[i + 1] - first[i], added = next[i];

            memcpy(to + total, e->side[s].to + first[i], old * sizeof(*to));
            first[i] = total;
            next[i] = total + old;
            total += old + added;
        }
        first[e->nodes] = total;
        for (size_t i = 0; i < count; i++) {
            to[next[ends[2 * i + s]]++] = ends[2 * i + 1 - s];
        }
        txn_pool_free(&e->t->pool, e->side[s].to);
        e->side[s].to = to;
    }
    return true;
}

void
events_release(struct txn_events *e)
{
    void *const arrays[] = {
        e->place,          e->at,         e->ring,
        e->names,          e->mark,       e->queue[0],
        e->queue[1],       e->from,       e->via,
        e->side[0].chosen, e->side[0].to, e->side[0].first,
        e->side[1].chosen, e->side[1].to, e->side[1].first,
        e->arcs,
    };

    for (size_t i = 0; i < ARRAY_LEN(arrays); i++) {
        txn_pool_free(&e->t->pool, arrays[i]);
    }
    memset(e, 0, sizeof(*e));
}

/* ---- walking ---- */

struct events_walk {
    uint32_t known, end, chosen;
};

static struct events_walk
events_walk(const struct txn_events *e, enum events_side side, uint32_t node)
{
    return (struct events_walk){e->side[side].first[node],
                                e->side[side].first[node + 1],
                                e->side[side].chosen[node]};
}

/* The next node on this side; *ret_name: of the arc, known ones have none. */
static inline bool
events_next(const struct txn_events *e, enum events_side side,
            struct events_walk *w, uint32_t *ret, uint32_t *ret_name)
{
    if (w->known < w->end) {
        *ret = e->side[side].to[w->known++];
        *ret_name = TXN_NONE;
        return true;
    }
    if (w->chosen == TXN_NONE) {
        return false;
    }
    const struct events_arc *arc = &e->arcs[w->chosen];
    *ret = arc->end[1 - side];
    *ret_name = arc->name;
    w->chosen = arc->next[side];
    return true;
}

/* ---- the first order ---- */

/* Events by time: an open transaction commits when somebody needs it. */
static uint64_t *
events_times(struct txn_events *e)
{
    const struct calls *c = e->t->calls;
    uint64_t *times = txn_pool_alloc(&e->t->pool, e->count, sizeof(*times));

    for (uint32_t i = 0; times != NULL && i < e->t->txn_count; i++) {
        uint32_t call = txn_case_call(e->t, i);
        uint32_t start = events_start(e, i), commit = events_commit(e, i);

        times[commit] = (uint64_t)c->complete[call] << 32 | commit;
        if (start != commit) {
            uint32_t rank =
                c->complete[call] == CALL_OPEN ? CALL_OPEN : c->invoke[call];

            times[start] = (uint64_t)rank << 32 | start;
        }
    }
    return times;
}

/* Puts down 'node' behind all that must come before it.  False: a cycle. */
static bool
events_visit(struct txn_events *e, uint32_t node, uint32_t *done)
{
    uint32_t depth = 0, *stack = e->queue[0], *cursor = e->queue[1];

    stack[depth] = node;
    cursor[depth++] = e->side[EVENTS_IN].first[node];
    e->mark[node] = 1;
    while (depth > 0) {
        node = stack[depth - 1];
        if (cursor[depth - 1] == e->side[EVENTS_IN].first[node + 1]) {
            e->mark[node] = 2;
            e->place[node] = *done;
            e->at[(*done)++] = node;
            depth--;
            continue;
        }
        uint32_t before = e->side[EVENTS_IN].to[cursor[depth - 1]++];
        if (e->mark[before] == 1) {
            do {
                e->ring[e->ring_count++] = stack[--depth];
            } while (stack[depth] != before);
            return false;
        }
        if (e->mark[before] == 0) {
            e->mark[before] = 1;
            stack[depth] = before;
            cursor[depth++] = e->side[EVENTS_IN].first[before];
        }
    }
    return true;
}

bool
events_sort(struct txn_events *e)
{
    struct decision ignored = {0};
    uint64_t *times = events_times(e);
    uint32_t done = 0;
    bool whole =
        times != NULL && exact_sort(times, e->count, e->t->budget, &ignored);

    e->ring_count = 0;
    for (uint32_t i = 0; whole && i < e->nodes; i++) {
        uint32_t node = i < e->count ? (uint32_t)times[i] : i;

        whole = e->mark[node] != 0 || events_visit(e, node, &done);
    }
    txn_pool_free(&e->t->pool, times);
    e->round = 2;
    return whole;
}

/* ---- a new arc ---- */

/* What arcs of one kind, known or chosen, add to 'list' from its nodes on. */
static uint32_t
events_spread(struct txn_events *e, const uint32_t *nodes, uint32_t *count,
              bool chosen, uint32_t most, uint32_t *list)
{
    uint32_t added = chosen ? 0 : *count;

    for (uint32_t i = 0; i < *count; i++) {
        struct events_walk w = events_walk(e, EVENTS_OUT, nodes[i]);
        uint32_t node, name;

        if (chosen) {
            w.known = w.end;
        } else {
            w.chosen = TXN_NONE;
        }
        while (events_next(e, EVENTS_OUT, &w, &node, &name)) {
            if (e->place[node] <= most && e->mark[node] != e->round) {
                e->mark[node] = e->round;
                e->from[node] = nodes[i];
                e->via[node] = name;
                list[added++] = node;
            }
        }
        if (!chosen) {
            *count = added;
        }
    }
    return added;
}

/* The way with the fewest chosen arcs. */
static void
events_ring(struct txn_events *e, uint32_t from, uint32_t to)
{
    uint32_t *now = e->queue[0], *next = e->queue[1];
    uint32_t count = 1, most = e->place[to];

    e->round++;
    now[0] = from;
    e->mark[from] = e->round;
    events_spread(e, now, &count, false, most, now);
    while (e->mark[to] != e->round) {
        uint32_t *level = now;

        count = events_spread(e, now, &count, true, most, next);
        assert(count > 0);
        now = next;
        next = level;
        events_spread(e, now, &count, false, most, now);
    }
    e->ring_count = e->name_count = 0;
    for (uint32_t node = to;; node = e->from[node]) {
        e->ring[e->ring_count++] = node;
        if (node == from) {
            break;
        }
        if (e->via[node] != TXN_NONE) {
            e->names[e->name_count++] = e->via[node];
        }
    }
}

/* Collects what is behind (or before) 'node' up to a place; false: 'goal' is
 * among it. */
static bool
events_reach(struct txn_events *e, enum events_side side, uint32_t node,
             uint32_t goal, uint32_t *ret_count)
{
    uint32_t *queue = e->queue[side], count = 1, limit = e->place[goal];

    queue[0] = node;
    e->mark[node] = e->round;
    for (uint32_t i = 0; i < count; i++) {
        struct events_walk w = events_walk(e, side, queue[i]);
        uint32_t next, name;

        while (events_next(e, side, &w, &next, &name)) {
            if (next == goal) {
                return false;
            }
            if (e->mark[next] != e->round &&
                (side == EVENTS_OUT ? e->place[next] < limit
                                    : e->place[next] > limit)) {
                e->mark[next] = e->round;
                queue[count++] = next;
            }
        }
    }
    *ret_count = count;
    return true;
}

/* Sorts nodes by their place: these come first into 'places'. */
static void
events_places(const struct txn_events *e, uint32_t *nodes, uint32_t count,
              uint32_t *places)
{
    for (uint32_t i = 0; i < count; i++) {
        places[i] = e->place[nodes[i]];
    }
    qsort(places, count, sizeof(*places), compare_u32);
    for (uint32_t i = 0; i < count; i++) {
        nodes[i] = e->at[places[i]];
    }
}

/* All before the arc, then all behind it, on the places of both. */
static void
events_move(struct txn_events *e, uint32_t before, uint32_t behind)
{
    uint32_t *first = e->queue[EVENTS_IN], *second = e->queue[EVENTS_OUT];
    uint32_t *x = e->from, *y = e->via, i = 0, j = 0;

    events_places(e, first, before, x);
    events_places(e, second, behind, y);
    for (uint32_t k = 0; k < before + behind; k++) {
        uint32_t node = k < before ? first[k] : second[k - before];
        uint32_t place =
            j == behind || (i < before && x[i] < y[j]) ? x[i++] : y[j++];

        e->place[node] = place;
        e->at[place] = node;
    }
}

bool
events_add(struct txn_events *e, uint32_t from, uint32_t to, uint32_t name)
{
    uint32_t before, behind;

    if (e->place[from] > e->place[to]) {
        e->round++;
        if (!events_reach(e, EVENTS_OUT, to, from, &behind)) {
            events_ring(e, to, from);
            return false;
        }
        events_reach(e, EVENTS_IN, from, to, &before);
        events_move(e, before, behind);
        if (before + behind > EVENTS_NEAR)
            budget_spend(e->t->budget, EVENTS_MOVE_STEPS * (before + behind));
    }
    assert(e->arc_count < e->arc_cap);
    e->arcs[e->arc_count] =
        (struct events_arc){.end = {from, to},
                            .next = {e->side[EVENTS_OUT].chosen[from],
                                     e->side[EVENTS_IN].chosen[to]},
                            .name = name};
    e->side[EVENTS_OUT].chosen[from] = e->arc_count;
    e->side[EVENTS_IN].chosen[to] = e->arc_count++;
    return true;
}

void
events_undo(struct txn_events *e, uint32_t count)
{
    while (e->arc_count > count) {
        const struct events_arc *arc = &e->arcs[--e->arc_count];

        e->side[EVENTS_OUT].chosen[arc->end[0]] = arc->next[0];
        e->side[EVENTS_IN].chosen[arc->end[1]] = arc->next[1];
    }
}
