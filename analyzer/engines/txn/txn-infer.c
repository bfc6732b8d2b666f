/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Why no order explains a few transactions, as cycles.  What one read T's write
 * of a key, and another transaction S wrote the same key, S comes before T or
 * behind the reader; where the known arcs exclude the one, the other is a new
 * arc (an inferred dependency).  If that closes no cycle, two writers of a key
 * are taken in both orders, and each closes one.
 *
 * Reachability is a matrix of bits, one word a row: hence the few transactions.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/engines/txn/txn-case.h"
#include "base/arena.h"

#define INFER_TXNS_MAX 32u
#define INFER_EVENTS_MAX (2 * INFER_TXNS_MAX)

struct infer {
    struct txn_case *t;
    const struct txn_reads *reads;
    unsigned two; /* as in txn-events.h */
    bool apart, changed;
    uint64_t reach[INFER_EVENTS_MAX];
    uint64_t sees[INFER_EVENTS_MAX]; /* by whom: below prefix consistency */
    /* 'via' is 0: there is none. */
    struct txn_hop arcs[INFER_EVENTS_MAX][INFER_EVENTS_MAX];
};

static unsigned
infer_start(const struct infer *f, uint32_t txn)
{
    return txn << f->two;
}

static unsigned
infer_commit(const struct infer *f, uint32_t txn)
{
    return txn << f->two | f->two;
}

static bool
infer_reaches(const struct infer *f, unsigned from, unsigned to)
{
    return (f->reach[from] >> to & 1) != 0;
}

static void
infer_arc(struct infer *f, unsigned from, unsigned to, struct txn_hop hop)
{
    uint64_t all = f->reach[to] | UINT64_C(1) << to;

    if (from == to) {
        return;
    }
    hop.from = from >> f->two;
    hop.to = to >> f->two;
    if (f->arcs[from][to].via == 0 || f->arcs[from][to].kind == TXN_WW) {
        f->arcs[from][to] = hop;
    }
    if (infer_reaches(f, from, to)) {
        return;
    }
    f->changed = true;
    for (unsigned i = 0; i < INFER_EVENTS_MAX; i++) {
        if (i == from || infer_reaches(f, i, from)) {
            f->reach[i] |= all;
        }
    }
}

/* ---- what is known ---- */

static void
infer_edge(struct infer *f, uint32_t from, uint32_t to, struct txn_hop hop)
{
    bool prefix = txn_level_info(f->t->level)->base == BASE_PREFIX;

    infer_arc(f,
              hop.kind == TXN_RW ? infer_start(f, from) : infer_commit(f, from),
              hop.kind == TXN_RW || (hop.kind == TXN_WW && prefix)
                  ? infer_commit(f, to)
                  : infer_start(f, to),
              hop);
}

static void
infer_known(struct infer *f, unsigned kinds)
{
    const struct txn_graph *g = &f->t->graph;

    for (uint32_t i = 0; i < g->txn_count; i++) {
        if (f->two == 1) {
            infer_arc(f, infer_start(f, i), infer_commit(f, i),
                      (struct txn_hop){.via = TXN_NONE});
        }
        for (uint32_t a = g->first[i]; a < g->first[i + 1]; a++) {
            struct txn_hop hop = {.kind = txn_arc_kind(g->out[a]),
                                  .via = txn_arc_node(g->out[a])};

            if ((kinds & TXN_BIT(hop.kind)) == 0) {
                continue;
            }
            if (hop.via < g->txn_count) {
                hop.via = TXN_NONE;
                infer_edge(f, i, txn_arc_node(g->out[a]), hop);
                continue;
            }
            for (uint32_t b = g->first[hop.via]; b < g->first[hop.via + 1];
                 b++) {
                infer_edge(f, i, txn_arc_node(g->out[b]), hop);
            }
        }
    }
}

static void
infer_real_time(struct infer *f)
{
    const struct txn_case *t = f->t;

    for (uint32_t i = 0; i < t->txn_count; i++) {
        for (uint32_t j = 0; j < t->txn_count; j++) {
            if (t->status[i] == STATUS_COMMITTED &&
                t->calls->complete[txn_case_call(t, i)] <
                    t->calls->invoke[txn_case_call(t, j)]) {
                infer_edge(
                    f, i, j,
                    (struct txn_hop){.kind = TXN_REAL_TIME, .via = TXN_NONE});
            }
        }
    }
}

/* Who sees whom without a snapshot: what it read from, and what came before in
 * the order that counts; if causal, what these saw as well. */
static void
infer_sight(struct infer *f)
{
    bool causal = txn_level_info(f->t->level)->base == BASE_CAUSAL;
    uint64_t read[INFER_EVENTS_MAX] = {0};

    for (unsigned i = 0; i < INFER_EVENTS_MAX; i++) {
        for (unsigned to = 0; to < INFER_EVENTS_MAX; to++) {
            const struct txn_hop *arc = &f->arcs[i][to];

            if (arc->via == 0 || arc->kind == TXN_WW) {
                continue;
            }
            if (causal || arc->kind != TXN_WR) {
                f->sees[i] |= UINT64_C(1) << to;
            } else {
                read[i] |= UINT64_C(1) << to;
            }
        }
    }
    for (unsigned k = 0; k < INFER_EVENTS_MAX; k++) {
        for (unsigned i = 0; i < INFER_EVENTS_MAX; i++) {
            if ((f->sees[i] >> k & 1) != 0) {
                f->sees[i] |= f->sees[k];
            }
        }
    }
    for (unsigned i = 0; i < INFER_EVENTS_MAX; i++) {
        f->sees[i] |= read[i];
    }
}

/* ---- what follows ---- */

/* 'reader' saw the version; 'other' wrote 'write' to the same key. */
static void
infer_read(struct infer *f, uint32_t reader, uint32_t version, uint32_t write)
{
    const struct txn_case *t = f->t;
    uint32_t other = t->writes[write].txn;
    unsigned start = infer_start(f, reader), commit = infer_commit(f, other);
    bool first = version >= t->write_count, behind = first;
    struct txn_hop hop = {.via = TXN_NONE, .version = version, .write = write};
    bool moment = txn_level_info(t->level)->base >= BASE_PREFIX;

    if (!moment && (f->sees[other] >> reader & 1) == 0) {
        return;
    }
    if (!first) {
        uint32_t writer = t->writes[version].txn;
        unsigned end =
            f->apart ? infer_start(f, writer) : infer_commit(f, writer);

        if (writer == other) {
            return;
        }
        behind = moment && infer_reaches(f, end, commit);
        if (!moment || infer_reaches(f, commit, start)) {
            hop.kind = TXN_INFERRED_WW;
            hop.reader = reader;
            infer_arc(f, commit, end, hop);
        }
    }
    if (behind) {
        hop.kind = TXN_INFERRED_RW;
        infer_arc(f, start, commit, hop);
    }
}

/* Two writers of a key do not overlap: who began before the other's commit was
 * first. */
static void
infer_apart(struct infer *f, uint32_t write, uint32_t other)
{
    const struct txn_case *t = f->t;
    uint32_t first = t->writes[write].txn, second = t->writes[other].txn;

    if (first != second &&
        infer_reaches(f, infer_start(f, first), infer_commit(f, second))) {
        infer_arc(f, infer_commit(f, first), infer_start(f, second),
                  (struct txn_hop){.kind = TXN_INFERRED_WW,
                                   .via = TXN_NONE,
                                   .version = other,
                                   .write = write,
                                   .reader = TXN_NONE});
    }
}

static bool
infer_is_write(const struct txn_case *t, uint32_t write, uint32_t key)
{
    return t->writes[write].final && t->writes[write].key == key &&
           txn_case_counts(t, t->writes[write].txn);
}

static void
infer_round(struct infer *f)
{
    const struct txn_case *t = f->t;

    for (uint32_t w = 0; w < t->write_count; w++) {
        uint32_t key = t->writes[w].key;

        if (!infer_is_write(t, w, key)) {
            continue;
        }
        for (uint32_t i = 0; f->apart && i < t->write_count; i++) {
            if (infer_is_write(t, i, key)) {
                infer_apart(f, w, i);
            }
        }
        for (uint32_t i = 0; i < t->txn_count && f->reads->versions != NULL;
             i++) {
            for (uint32_t o = t->first_op[i]; o < t->first_op[i + 1]; o++) {
                uint32_t version = f->reads->versions[o];

                if (version != TXN_NONE && t->op_keys[o] == key &&
                    t->writes[w].txn != i &&
                    (f->reads->same == NULL ||
                     f->reads->same[version] == version)) {
                    infer_read(f, i, version, w);
                }
            }
        }
    }
}

/* ---- cycles ---- */

/* The shortest cycle through an event; its hops are from last to first. */
static uint32_t
infer_cycle_from(const struct infer *f, unsigned event,
                 struct txn_hop hops[INFER_EVENTS_MAX])
{
    /* The event itself stands in the queue twice when a cycle comes back. */
    unsigned queue[INFER_EVENTS_MAX + 1], from[INFER_EVENTS_MAX] = {0};
    unsigned count = 1;
    uint64_t seen = 0;
    uint32_t length = 0;

    queue[0] = event;
    for (unsigned i = 0; i < count && (seen >> event & 1) == 0; i++) {
        for (unsigned to = 0; to < INFER_EVENTS_MAX; to++) {
            if (f->arcs[queue[i]][to].via != 0 && (seen >> to & 1) == 0) {
                seen |= UINT64_C(1) << to;
                from[to] = queue[i];
                queue[count++] = to;
            }
        }
    }
    if ((seen >> event & 1) == 0) {
        return 0;
    }
    unsigned at = event;
    do {
        const struct txn_hop *arc = &f->arcs[from[at]][at];

        if (arc->from != arc->to) {
            hops[length++] = *arc;
        }
        at = from[at];
    } while (at != event);
    return length;
}

/* Adds all that follows; *ret: the shortest cycle then, or none. */
static void
infer_cycle(struct infer *f, struct txn_cycle *ret)
{
    struct txn_hop hops[INFER_EVENTS_MAX];
    bool cyclic = false;

    do {
        f->changed = false;
        infer_round(f);
        for (unsigned i = 0; i < INFER_EVENTS_MAX; i++) {
            cyclic = cyclic || infer_reaches(f, i, i);
        }
    } while (f->changed && !cyclic);
    for (unsigned i = 0; cyclic && i < INFER_EVENTS_MAX; i++) {
        uint32_t count = infer_cycle_from(f, i, hops);

        if (count > 0 && (ret->count == 0 || count < ret->count)) {
            free(ret->hops);
            ret->hops = xcalloc(count, sizeof(*ret->hops));
            ret->count = count;
            for (uint32_t k = 0; k < count; k++) {
                ret->hops[k] = hops[count - 1 - k];
            }
        }
    }
}

/* Both orders of two writes; true: each closes a cycle, which is described. */
static bool
infer_cases(const struct infer *known, uint32_t a, uint32_t b)
{
    const struct txn_case *t = known->t;
    struct infer *f = xcalloc(1, sizeof(*f));
    struct txn_cycle cycles[2] = {{0}};

    for (unsigned i = 0; i < 2 && (i == 0 || cycles[0].count > 0); i++) {
        uint32_t first = i == 0 ? a : b, second = i == 0 ? b : a;

        *f = *known;
        infer_arc(f, infer_commit(f, t->writes[first].txn),
                  f->apart ? infer_start(f, t->writes[second].txn)
                           : infer_commit(f, t->writes[second].txn),
                  (struct txn_hop){.kind = TXN_ASSUMED_WW,
                                   .via = TXN_NONE,
                                   .version = second,
                                   .write = first});
        infer_cycle(f, &cycles[i]);
    }
    free(f);
    bool both = cycles[0].count > 0 && cycles[1].count > 0;
    if (both) {
        txn_case_cycle(known->t, &cycles[0], &cycles[1]);
    }
    free(cycles[0].hops);
    free(cycles[1].hops);
    return both;
}

void
txn_infer(struct txn_case *t, const struct txn_reads *reads, unsigned kinds)
{
    struct infer *f;
    struct txn_cycle cycle = {0};
    bool found = false;

    if (t->txn_count > INFER_TXNS_MAX ||
        txn_level_info(t->level)->base < BASE_READ_ATOMIC) {
        return;
    }
    f = xcalloc(1, sizeof(*f));
    f->t = t;
    f->reads = reads;
    f->two = txn_level_has_snapshots(t->level);
    f->apart = txn_level_info(t->level)->base == BASE_SNAPSHOT;
    infer_known(f, kinds);
    if ((kinds & TXN_BIT(TXN_REAL_TIME)) != 0) {
        infer_real_time(f);
    }
    infer_sight(f);
    infer_cycle(f, &cycle);
    if (cycle.count > 0) {
        txn_case_cycle(t, &cycle, NULL);
        found = true;
    }
    for (uint32_t a = 0; a < t->write_count && !found; a++) {
        for (uint32_t b = a + 1; b < t->write_count && !found; b++) {
            found = t->writes[a].txn != t->writes[b].txn &&
                    infer_is_write(t, a, t->writes[b].key) &&
                    infer_is_write(t, b, t->writes[a].key) &&
                    infer_cases(f, a, b);
        }
    }
    free(cycle.hops);
    free(f);
}
