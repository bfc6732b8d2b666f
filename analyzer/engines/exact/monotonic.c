/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Values that only grow leave no choice: who saw the smaller one came first,
 * and so did who was answered before another was invoked.  That is a graph; a
 * cycle in it is the contradiction.  Nodes between the groups of one value, and
 * one for each answer, keep the edges as few as the calls:
 *
 *   calls that saw 3 -> [3 is over] -> calls that saw 4 -> [4 is over] ...
 *   [answer 7] -> [answer 8] -> calls invoked after it
 *
 * A log is another matter (models/monotonic.c): its values must rise in the
 * order of its timestamps, and hold every row that was added before.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/calls/functions.h"
#include "analyzer/engines/exact.h"
#include "base/compare.h"

struct seen {
    uint32_t key, call;
    int64_t value;
    bool increment;
};

struct monotonic {
    const struct problem *p;
    const struct calls *c;
    struct budget *b;
    struct decision *d;
    struct seen *seen;
    uint32_t seen_count;
    /* Nodes: the calls of the problem by their place, then the others. */
    uint32_t node_count;
    uint32_t *from, *to, edge_count, edge_cap;
    uint32_t *first, *next; /* of the edges of a node */
};

static void
add_edge(struct monotonic *m, uint32_t from, uint32_t to)
{
    if (from == EXACT_NONE || to == EXACT_NONE) {
        return;
    }
    if (m->edge_count == m->edge_cap) {
        m->edge_cap = m->edge_cap == 0 ? 256 : m->edge_cap * 2;
        m->from = xrealloc(m->from, m->edge_cap * sizeof(*m->from));
        m->to = xrealloc(m->to, m->edge_cap * sizeof(*m->to));
    }
    m->from[m->edge_count] = from;
    m->to[m->edge_count++] = to;
}

COMPARATOR(seen_compare, struct seen,
           ASC(key) || ASC(value) || DESC(increment) || ASC(call));

/* What each call saw, or made.  'call' is its place in the problem. */
static void
collect(struct monotonic *m)
{
    uint32_t total = 0;

    for (int pass = 0; pass < 2; pass++) {
        for (uint32_t i = 0; i < m->p->count; i++) {
            uint32_t call = problem_call(m->p, i);
            uint32_t words = call_list_count(m->c, call);
            const uint32_t *list = call_list(m->c, call);
            if (m->c->function[call] > MONOTONIC_READ) {
                continue;
            }
            total += words / 2;
            for (uint32_t k = 0; pass > 0 && k + 1 < words; k += 2) {
                struct seen s = {list[k], i, INT64_MIN,
                                 m->c->function[call] == MONOTONIC_INCREMENT};
                value_to_int(m->c, list[k + 1], &s.value);
                m->seen[m->seen_count++] = s;
            }
        }
        if (pass == 0) {
            m->seen = xcalloc((size_t)total + 1, sizeof(*m->seen));
        }
    }
    qsort(m->seen, m->seen_count, sizeof(*m->seen), seen_compare);
}

/* One group: all that saw one value of one key, who made it first. */
static void
join_group(struct monotonic *m, uint32_t begin, uint32_t end, uint32_t before,
           uint32_t after)
{
    uint32_t maker =
        m->seen[begin].increment ? m->seen[begin].call : EXACT_NONE;

    add_edge(m, before, after);
    for (uint32_t i = begin; i < end; i++) {
        add_edge(m, before, m->seen[i].call);
        add_edge(m, m->seen[i].call, after);
        if (m->seen[i].call != maker) {
            add_edge(m, maker, m->seen[i].call);
        }
    }
}

static bool
join_values(struct monotonic *m)
{
    uint32_t before = EXACT_NONE, end;

    for (uint32_t i = 0; i < m->seen_count; i = end) {
        const struct seen *s = &m->seen[i];

        for (end = i + 1; end < m->seen_count && m->seen[end].key == s->key &&
                          m->seen[end].value == s->value;
             end++) {
        }
        if (end > i + 1 && s->increment && s[1].increment) {
            const uint32_t core[] = {problem_call(m->p, s->call),
                                     problem_call(m->p, s[1].call)};
            exact_invalid(exact_found(m->d, FOUND_DUPLICATE_VALUE), core, 2,
                          "%lld was given out twice", (long long)s->value);
            return false;
        }
        if (i > 0 && s->key != s[-1].key) {
            before = EXACT_NONE;
        }
        join_group(m, i, end, before, m->node_count);
        before = m->node_count++;
    }
    return true;
}

/* Answers in their order; who was invoked after one comes after it. */
static void
join_time(struct monotonic *m)
{
    CLEANUP_FREE uint64_t *events =
        xcalloc(2 * (size_t)m->p->count + 1, sizeof(*events));
    uint32_t count = 0, last = EXACT_NONE;

    for (uint32_t i = 0; i < m->p->count; i++) {
        uint32_t call = problem_call(m->p, i);
        if (m->c->complete[call] != CALL_OPEN &&
            m->c->function[call] <= MONOTONIC_READ) {
            events[count++] = (uint64_t)m->c->invoke[call] << 32 | i;
            events[count++] = (uint64_t)m->c->complete[call] << 32 | i;
        }
    }
    qsort(events, count, sizeof(*events), compare_u64);
    for (uint32_t e = 0; e < count; e++) {
        uint32_t i = (uint32_t)events[e];
        if (m->c->invoke[problem_call(m->p, i)] == events[e] >> 32) {
            add_edge(m, last, i);
            continue;
        }
        add_edge(m, last, m->node_count);
        last = m->node_count++;
        add_edge(m, i, last);
    }
}

/* ---- cycles ---- */

static void
index_edges(struct monotonic *m)
{
    m->first = xrealloc(NULL, ((size_t)m->node_count + 1) * sizeof(*m->first));
    m->next = xrealloc(NULL, ((size_t)m->edge_count + 1) * sizeof(*m->next));
    memset(m->first, 0xff, ((size_t)m->node_count + 1) * sizeof(*m->first));
    for (uint32_t e = m->edge_count; e-- > 0;) {
        m->next[e] = m->first[m->from[e]];
        m->first[m->from[e]] = e;
    }
}

/* The calls among the nodes of the cycle. */
static void
tell_cycle(struct monotonic *m, const uint32_t *nodes, uint32_t count)
{
    struct exact_list core = {0};

    for (uint32_t i = 0; i < count; i++) {
        if (nodes[i] < m->p->count) {
            exact_list_add(&core, problem_call(m->p, nodes[i]));
        }
    }
    struct decision *found = exact_found(m->d, FOUND_NONMONOTONIC);
    exact_invalid(found, core.items, core.count,
                  "a value went down: in no order of these calls do all values "
                  "only grow");
    for (uint32_t i = 0; i < core.count; i++) {
        uint32_t from = core.items[i], to = core.items[(i + 1) % core.count];
        exact_edge(found, from, to,
                   m->c->complete[from] < m->c->invoke[to] ? EDGE_REAL_TIME
                                                           : EDGE_OVERWRITE);
    }
    exact_list_release(&core);
}

/* Depth first; a node that is met on the way down closes a cycle. */
static bool
find_cycle(struct monotonic *m, uint32_t root, uint8_t *state, uint32_t *path)
{
    uint32_t depth = 0;

    path[depth++] = root;
    state[root] = 1;
    while (depth > 0) {
        uint32_t node = path[depth - 1], e = m->first[node];
        if (e == EXACT_NONE) {
            state[node] = 2;
            depth--;
            continue;
        }
        m->first[node] = m->next[e];
        uint32_t to = m->to[e];
        if (state[to] == 1) {
            uint32_t begin = depth - 1;
            while (path[begin] != to) {
                begin--;
            }
            tell_cycle(m, path + begin, depth - begin);
            return true;
        }
        if (state[to] == 0) {
            state[to] = 1;
            path[depth++] = to;
        }
    }
    return false;
}

static bool
has_cycle(struct monotonic *m)
{
    CLEANUP_FREE uint8_t *state = xcalloc((size_t)m->node_count + 1, 1);
    CLEANUP_FREE uint32_t *path =
        xcalloc((size_t)m->node_count + 1, sizeof(*path));

    index_edges(m);
    for (uint32_t node = 0; node < m->node_count; node++) {
        if (node % EXACT_POLL_CALLS == 0 && exact_expired(m->b, m->d)) {
            return true;
        }
        if (state[node] == 0 && find_cycle(m, node, state, path)) {
            return true;
        }
    }
    return false;
}

/* ---- logs ---- */

static bool
log_has(const struct calls *c, uint32_t scan, int64_t value)
{
    uint32_t low = 0, high = call_list_count(c, scan);

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        int64_t n = INT64_MIN;
        value_to_int(c, call_list(c, scan)[middle], &n);
        if (n == value) {
            return true;
        }
        if (n < value) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return false;
}

static bool
log_rises(struct monotonic *m, uint32_t scan)
{
    int64_t last = INT64_MIN, n = INT64_MIN;

    for (uint32_t i = 0; i < call_list_count(m->c, scan); i++, last = n) {
        value_to_int(m->c, call_list(m->c, scan)[i], &n);
        if (i > 0 && n <= last) {
            exact_invalid(exact_found(m->d, FOUND_OUT_OF_ORDER), &scan, 1,
                          "in the order of their timestamps %lld comes before "
                          "%lld",
                          (long long)last, (long long)n);
            return false;
        }
    }
    return true;
}

/* Every log rises, and holds what was added before it was read. Returns false
 * if the time is over. */
static bool
logs_check(struct monotonic *m)
{
    for (uint32_t i = 0; i < m->p->count; i++) {
        uint32_t scan = problem_call(m->p, i);
        if (m->c->function[scan] != MONOTONIC_SCAN) {
            continue;
        }
        if (exact_expired(m->b, m->d)) {
            return false;
        }
        if (!log_rises(m, scan)) {
            continue; /* log_has needs a sorted log */
        }
        for (uint32_t k = 0; k < i; k++) {
            uint32_t add = problem_call(m->p, k);
            int64_t n = INT64_MIN;
            value_to_int(m->c, m->c->a[add], &n);
            if (m->c->function[add] == MONOTONIC_ADD &&
                m->c->complete[add] < m->c->invoke[scan] &&
                !log_has(m->c, scan, n)) {
                const uint32_t core[] = {add, scan};
                exact_invalid(exact_found(m->d, FOUND_MISSING_ELEMENT), core, 2,
                              "row %lld was added, and a later read lacks it",
                              (long long)n);
                break;
            }
        }
    }
    return true;
}

static void
monotonic_decide(const struct problem *p, struct budget *b,
                 struct decision *ret)
{
    struct monotonic m = {
        .p = p, .c = p->calls, .b = b, .d = ret, .node_count = p->count};

    collect(&m);
    bool joined = join_values(&m);
    if (logs_check(&m) && joined) {
        join_time(&m);
        if (!has_cycle(&m)) {
            exact_valid(ret, NULL, 0);
        }
    }
    free(m.seen);
    free(m.from);
    free(m.to);
    free(m.first);
    free(m.next);
}

const struct engine_ops engine_monotonic = {
    .name = "monotonic",
    .description = "an order in which all values only grow",
    .decide = monotonic_decide,
};
