/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Another writer of a key comes before a version's writer or behind its reader.
 * Where a path excludes the one, the other is a new arc. Each round orders the
 * nodes and visits them from the last to the first, with a row of bits for
 * each: which of the next PRUNE_WINDOW nodes it reaches. Farther ones are
 * seldom in doubt, so a round takes linear time.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "analyzer/engines/txn/txn-prune.h"

#define PRUNE_WORDS 64
#define PRUNE_WINDOW (64 * PRUNE_WORDS)
#define PRUNE_ROUNDS_MAX 32
#define PRUNE_USES_MAX                                                         \
    32                  /* of a key after a write, that it is compared with    \
                         */
#define PRUNE_ENOUGH 16 /* with fewer than one new arc for so many nodes */

/* A read or a final write. */
struct prune_use {
    uint32_t txn, version;
    uint32_t writer;        /* of the version */
    uint32_t start, commit; /* the places of 'txn' */
};

struct prune {
    struct solver *s;
    struct txn_events *e;
    struct solve_list arcs; /* new ones, as pairs of nodes */
    /* A bitset per place, modulo the window. Bit 0 is its word's first. */
    uint64_t (*rows)[PRUNE_WORDS];
    /* Those of a key that were visited lie from next[key] to end[key]. */
    struct prune_use *uses;
    uint32_t *next, *end;
};

/* ---- the order ---- */

/* Sorts the nodes by the longest path to each, less the longest from it.
 * Returns false for a cycle. */
static bool
prune_order(struct txn_events *e)
{
    const uint32_t *first = e->side[EVENTS_OUT].first;
    const uint32_t *to = e->side[EVENTS_OUT].to;
    uint32_t *queue = e->queue[0], *waiting = e->queue[1];
    uint32_t *depth = e->from, *height = e->via, count = 0, most = 0;

    for (uint32_t i = 0; i < e->nodes; i++) {
        depth[i] = height[i] = 0;
        waiting[i] =
            e->side[EVENTS_IN].first[i + 1] - e->side[EVENTS_IN].first[i];
        if (waiting[i] == 0)
            queue[count++] = i;
    }
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t a = first[queue[i]]; a < first[queue[i] + 1]; a++) {
            depth[to[a]] = MAX(depth[to[a]], depth[queue[i]] + 1);
            if (--waiting[to[a]] == 0)
                queue[count++] = to[a];
        }
    }
    if (count < e->nodes)
        return false;
    for (uint32_t i = count; i-- > 0;) {
        for (uint32_t a = first[queue[i]]; a < first[queue[i] + 1]; a++)
            height[queue[i]] = MAX(height[queue[i]], height[to[a]] + 1);
        most = MAX(most, height[queue[i]]);
    }
    /* A counting sort; 'waiting' is all 0. */
    for (uint32_t i = 0; i < count; i++) {
        depth[i] = (depth[i] + most - height[i]) / 2;
        waiting[depth[i] + 1]++;
    }
    for (uint32_t i = 0; i < most; i++)
        waiting[i + 1] += waiting[i];
    for (uint32_t i = 0; i < count; i++) {
        e->place[i] = waiting[depth[i]]++;
        e->at[e->place[i]] = i;
    }
    return true;
}

/* ---- paths, between places ---- */

static bool
prune_is_near(uint32_t from, uint32_t to)
{
    return to > from && to / 64 - from / 64 < PRUNE_WORDS;
}

/* 'from' is the place that is visited, or near it. */
static bool
prune_reaches(const struct prune *p, uint32_t from, uint32_t to)
{
    return prune_is_near(from, to) &&
           (p->rows[from % PRUNE_WINDOW][to / 64 - from / 64] >> to % 64 & 1);
}

/* The place that is visited reaches 'to', and all that this reaches. */
static void
prune_extend(struct prune *p, uint32_t from, uint32_t to)
{
    uint32_t shift = to / 64 - from / 64;
    uint64_t *restrict row, *restrict more = p->rows[to % PRUNE_WINDOW];

    if (!prune_is_near(from, to) || prune_reaches(p, from, to))
        return;
    row = p->rows[from % PRUNE_WINDOW] + shift;
    row[0] |= UINT64_C(1) << to % 64;
    for (uint32_t i = 0; i + shift < PRUNE_WORDS; i++)
        row[i] |= more[i];
}

/* ---- new arcs ---- */

/* Adds the arc, unless it is far or a path is known. */
static void
prune_add(struct prune *p, uint32_t from, uint32_t to)
{
    if (from < to && (!prune_is_near(from, to) || prune_reaches(p, from, to)))
        return;
    solve_add(p->s, &p->arcs, p->e->at[from]);
    solve_add(p->s, &p->arcs, p->e->at[to]);
}

/* The write is visited. Whoever reads another version behind it, reads a later
 * one. Its own readers come before each write behind it. */
static void
prune_write(struct prune *p, uint32_t key, const struct prune_use *write)
{
    const struct txn_events *e = p->e;
    const struct prune_use *use = p->uses + p->next[key];
    const struct prune_use *end =
        p->uses + MIN(p->end[key], p->next[key] + PRUNE_USES_MAX);
    const struct prune_use *readers[PRUNE_USES_MAX], *writers[PRUNE_USES_MAX];
    uint32_t here = write->commit, reader_count = 0, writer_count = 0;

    for (; use < end && prune_is_near(here, use->commit); use++) {
        if (use->version == write->version) {
            readers[reader_count++] = use;
        } else if (use->writer == use->txn) {
            uint32_t k = 0; /* one behind another needs no arcs of its own */

            while (k < writer_count &&
                   !prune_reaches(p, writers[k]->commit, use->commit))
                k++;
            if (k == writer_count && prune_reaches(p, here, use->commit))
                writers[writer_count++] = use;
        } else if (use->writer != write->txn &&
                   prune_reaches(p, here, use->start)) {
            uint32_t to = e->place[p->s->apart ? events_start(e, use->writer)
                                               : events_commit(e, use->writer)];

            prune_add(p, here, to);
            prune_extend(p, here, to);
        }
    }
    for (uint32_t w = 0; w < writer_count; w++)
        for (uint32_t r = 0; r < reader_count; r++)
            if (readers[r]->txn != writers[w]->txn)
                prune_add(p, readers[r]->start, writers[w]->commit);
}

static void
prune_transaction(struct prune *p, uint32_t txn, uint32_t here)
{
    const struct txn_case *t = p->s->t;
    struct prune_use use = {.txn = txn,
                            .writer = txn,
                            .start = p->e->place[events_start(p->e, txn)],
                            .commit = p->e->place[events_commit(p->e, txn)]};

    for (use.version = t->first_write[txn];
         here == use.commit && use.version < t->first_write[txn + 1];
         use.version++) {
        const struct txn_write *w = &t->writes[use.version];

        if (w->final) {
            prune_write(p, w->key, &use);
            p->uses[--p->next[w->key]] = use;
        }
    }
    for (uint32_t i = t->first_op[txn];
         here == use.start && i < t->first_op[txn + 1]; i++) {
        use.version = p->s->reads->versions[i];
        if (use.version >= t->write_count || solve_repeats(p->s, use.version))
            continue;
        use.writer = t->writes[use.version].txn;
        if (use.writer != txn)
            p->uses[--p->next[t->op_keys[i]]] = use;
    }
}

static void
prune_visit(struct prune *p, uint32_t here)
{
    const struct txn_events *e = p->e;
    const uint32_t *first = e->side[EVENTS_OUT].first + e->at[here];
    uint32_t txn = events_txn(e, e->at[here]);

    memset(p->rows[here % PRUNE_WINDOW], 0, sizeof(*p->rows));
    for (uint32_t a = first[1]; a-- > first[0];)
        prune_extend(p, here, e->place[e->side[EVENTS_OUT].to[a]]);
    if (txn != TXN_NONE && txn_case_counts(p->s->t, txn))
        prune_transaction(p, txn, here);
}

static bool
prune_rounds(struct prune *p)
{
    struct txn_case *t = p->s->t;

    for (unsigned round = 0; prune_order(p->e); round++) {
        if (round == PRUNE_ROUNDS_MAX ||
            (round > 0 && p->arcs.count / 2 <= p->e->nodes / PRUNE_ENOUGH))
            return true;
        p->arcs.count = 0;
        memcpy(p->next, p->end, (size_t)t->key_count * sizeof(*p->next));
        for (uint32_t i = p->e->nodes; i-- > 0;)
            prune_visit(p, i);
        if (t->pool.failed || budget_expired(t->budget) ||
            !events_add_known(p->e, p->arcs.items, p->arcs.count / 2))
            break;
    }
    return false;
}

bool
txn_prune(struct solver *s)
{
    struct txn_case *t = s->t;
    struct prune p = {.s = s, .e = &s->events};
    bool done;

    p.rows = txn_pool_alloc(&t->pool, PRUNE_WINDOW, sizeof(*p.rows));
    p.uses = txn_pool_alloc(&t->pool, t->op_count, sizeof(*p.uses));
    p.next = txn_pool_alloc(&t->pool, t->key_count, sizeof(*p.next));
    p.end = txn_pool_alloc(&t->pool, t->key_count, sizeof(*p.end));
    for (uint32_t i = 0; !t->pool.failed && i < t->op_count; i++)
        p.end[t->op_keys[i]]++;
    for (uint32_t key = 1; !t->pool.failed && key < t->key_count; key++)
        p.end[key] += p.end[key - 1];
    done = !t->pool.failed && prune_rounds(&p);
    txn_pool_free(&t->pool, p.rows);
    txn_pool_free(&t->pool, p.uses);
    txn_pool_free(&t->pool, p.next);
    txn_pool_free(&t->pool, p.end);
    txn_pool_free(&t->pool, p.arcs.items);
    return done;
}
