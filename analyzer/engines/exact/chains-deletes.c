/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Matches empty reads with deletes, and ignores refusals. Each empty read has a
 * gap in which some delete must take effect: after all chains that precede the
 * read, and before the chain in which it ends. Going by the ends of the gaps,
 * one that has no delete yet takes the pending delete that is due first. Every
 * other delete takes effect at its response.
 *
 * If a gap finds none, then it and some earlier ones are disjoint, and overlap
 * fewer deletes than they need. That is the witness (Hall's condition).
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/engines/exact/chains.h"
#include "base/compare.h"

struct gap {
    uint32_t from, to;
    uint32_t read, delete;  /* calls */
    uint32_t before, after; /* the chains that bound it, or EXACT_NONE */
};

struct matching {
    const struct chains *s;
    /* The last invoked among the first n chains with a value. */
    uint32_t *latest;
    struct exact_list deletes; /* calls, by invocation */
    struct heap pending;       /* response and call */
    uint32_t begun;            /* deletes */
    uint32_t deleted;          /* when the last one took effect, or 0 */
    struct gap *gaps;          /* those that needed a delete */
    uint32_t gap_count, gap_cap;
    size_t bytes;
};

static bool
matching_init(struct matching *m)
{
    const struct chains *s = m->s;
    size_t bytes = (s->chain_count + 1ul) * sizeof(*m->latest) +
                   2ul * s->empty_count * (sizeof(*m->gaps) + 12);
    uint32_t best = EXACT_NONE;

    if (!exact_take(s->b, bytes, s->d))
        return false;
    m->bytes = bytes;
    m->latest = xcalloc(s->chain_count + 1ul, sizeof(*m->latest));
    for (uint32_t i = 0; i < s->chain_count; i++) {
        if (!chains_is_empty(s, s->chains[i].head) &&
            (best == EXACT_NONE ||
             s->chains[i].zone.last > s->chains[best].zone.last))
            best = i;
        m->latest[i + 1] = best;
    }
    for (uint32_t v = 1; v < s->version_count; v++)
        if (chains_is_empty(s, v))
            exact_list_add(&m->deletes, s->versions[v].writer);
    return true;
}

static void
matching_release(struct matching *m)
{
    exact_list_release(&m->deletes);
    free(m->latest);
    free(m->pending.items);
    free(m->gaps);
    budget_give(m->s->b, m->bytes);
}

/* Returns the latest chain that has a response before the time. */
static uint32_t
matching_latest(const struct matching *m, uint32_t time)
{
    return m->latest[LOWER_BOUND(m->s->chain_count, i,
                                 m->s->chains[i].zone.first < time)];
}

/* Returns whether a delete or the initial value explains the read. If not, its
 * gap is the last one. */
static bool
matching_explain(struct matching *m, uint32_t read)
{
    const struct chains *s = m->s;
    struct gap g = {.to = chains_ended(s, read),
                    .read = read,
                    .delete = EXACT_NONE,
                    .before = matching_latest(m, chains_began(s, read))};

    if (g.before == EXACT_NONE)
        return true;
    g.from = MAX(s->chains[g.before].zone.last, 1);
    g.after = matching_latest(m, g.to);
    if (s->chains[g.after].zone.last > g.to)
        g.to = s->chains[g.after].zone.first;
    else
        g.after = EXACT_NONE;
    while (m->begun < m->deletes.count &&
           chains_began(s, m->deletes.items[m->begun]) <= g.to) {
        uint32_t call = m->deletes.items[m->begun++];

        heap_push(&m->pending, heap_pair(chains_ended(s, call), call));
    }
    while (m->pending.count > 0 && m->pending.items[0] >> 32 <= g.to)
        m->deleted = (uint32_t)(heap_pop(&m->pending) >> 32);
    if (m->deleted >= g.from)
        return true;
    if (m->pending.count > 0 && g.from <= g.to)
        g.delete = (uint32_t)heap_pop(&m->pending);
    m->deleted = g.to;
    ARRAY_GROW(m->gaps, m->gap_count, m->gap_cap, 16);
    m->gaps[m->gap_count++] = g;
    return g.delete != EXACT_NONE;
}

/* ---- the witness ---- */

/* Moves the gaps that compete with the last one for deletes to the end, and
 * returns the first of them. */
static struct gap *
matching_rivals(struct matching *m)
{
    struct gap *first = &m->gaps[m->gap_count - 1];

    for (uint32_t i = m->gap_count - 1; i-- > 0 && first->from <= first->to;)
        if (chains_ended(m->s, m->gaps[i].delete) >= first->from)
            *--first = m->gaps[i];
    return first;
}

/* Returns one call that can replace the chain before a gap, or EXACT_NONE. It
 * began after 'floor', and after all deletes that ended before the gap. */
static uint32_t
matching_sight(const struct chains *s, const struct gap *g, uint32_t floor)
{
    uint32_t began = chains_began(s, g->read), best = EXACT_NONE;
    uint32_t first = LOWER_BOUND(
        s->applied, i, chains_ended(s, (uint32_t)s->responses[i]) <= floor);

    for (uint32_t i = first; i < s->applied && g->from <= g->to; i++) {
        uint32_t call = (uint32_t)s->responses[i], end = chains_ended(s, call);

        if (end >= MAX(began, g->from))
            break;
        if (chains_is_refusal(s->c, call) || chains_is_empty_read(s, call))
            continue;
        uint32_t v = chains_version_of(s, call);

        if (v == CHAINS_UNWRITTEN)
            continue;
        if (chains_is_empty(s, v)) {
            best = end < g->from ? EXACT_NONE : best;
            floor = end < g->from ? end : floor;
        } else if (end < began && chains_began(s, call) > floor &&
                   (best == EXACT_NONE ||
                    s->c->function[best] == REGISTER_READ ||
                    s->c->function[call] != REGISTER_READ)) {
            best = call;
        }
    }
    return best;
}

/* Adds the two calls that span the zone of a chain. */
static void
matching_add_zone(const struct chains *s, uint32_t chain,
                  struct exact_list *firm)
{
    exact_list_add(firm, s->versions[s->chains[chain].head].settler);
    exact_list_add(firm, s->chains[chain].last_call);
}

static void
matching_witness(struct matching *m, struct decision *d)
{
    const struct chains *s = m->s;
    const struct gap *first = matching_rivals(m), *end = m->gaps + m->gap_count;
    CLEANUP(exact_list_release) struct exact_list firm = {0}, context = {0};
    uint32_t culprit = (uint32_t)s->responses[s->applied - 1], floor = 0;

    exact_list_add(&firm, culprit);
    for (const struct gap *g = first; g < end; g++) {
        uint32_t sight = matching_sight(s, g, floor);
        uint32_t next = LOWER_BOUND(
            m->deletes.count, i, chains_began(s, m->deletes.items[i]) <= g->to);

        exact_list_add(&firm, g->read);
        exact_list_add(&context, g->delete);
        if (sight != EXACT_NONE)
            exact_list_add(&firm, sight);
        else
            matching_add_zone(s, g->before, &firm);
        /* Without the chain behind it, the gap ends with its read. */
        floor = chains_ended(s, g->read);
        if (g->after != EXACT_NONE &&
            ((g + 1 < end && g[1].from <= floor) ||
             (next < m->deletes.count &&
              chains_began(s, m->deletes.items[next]) <= floor)))
            matching_add_zone(s, g->after, &firm);
    }
    chains_witness_store(s, &firm, &context, d);
    if (s->c->function[culprit] == REGISTER_READ)
        d->anomaly = FOUND_STALE_READ;
    if (end - first == 1)
        return;
    d->former = FOUND_NON_LINEARIZABLE;
    anomaly_say(d->headline, sizeof(d->headline),
                "the register lost its value %td times up to '%s', but "
                "deletes can explain only %td of them",
                end - first, exact_call(s->c, culprit).text, end - first - 1);
}

enum verdict
chains_match_deletes(const struct chains *s, struct decision *witness,
                     uint32_t *ret_reached)
{
    CLEANUP(matching_release) struct matching m = {.s = s};

    if (!s->deletes)
        return VERDICT_VALID;
    if (!matching_init(&m))
        return VERDICT_UNKNOWN;
    for (uint32_t i = 0; i < s->applied; i++) {
        uint32_t call = (uint32_t)s->responses[i];

        if (i % EXACT_POLL_CALLS == 0 && exact_expired(s->b, s->d))
            return VERDICT_UNKNOWN;
        if (!chains_is_empty_read(s, call) || matching_explain(&m, call))
            continue;
        *ret_reached = chains_ended(s, call);
        if (witness != NULL)
            matching_witness(&m, witness);
        return VERDICT_INVALID;
    }
    return VERDICT_VALID;
}
