/* SPDX-License-Identifier: Apache-2.0 */
/*
 * First in, first out, with values that may be put in again.
 *
 * A search over what is in the queue has as many states as there are orders of
 * its contents.  But what went k-th had come k-th, so an order is a line of
 * pairs, a put and a removal of one value, and the contents need not be known.
 * Such a line is an order if every call can be given a time in its interval so
 * that puts rise, removals rise, and each value goes no sooner than it came;
 * the earliest times are the best ones.  What is left to do after some pairs
 * depends on the calls used and on the times reached, that is on little more
 * than the calls that overlap there.  Hence a search that looks at
 * each place once.  A place goes on with
 *
 *   a pair   a removal and a put of its value, neither later than the answer of
 *            a call that is still to come.  Of two calls of one value the one
 *            that can begin as early and ends earlier is no worse
 *   open     puts may serve a removal: of one value the first.  Removals may
 *            have taken whatever is next: the first of them
 *   empty    removals that found nothing: what comes after is later.  The one
 *            that ends first is to be placed first
 *
 * The number of places grows with the calls, and exponentially only with how
 * many of them overlap.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/engines/exact/container.h"
#include "analyzer/engines/exact/places.h"

enum { PAIRS_PUT, PAIRS_TAKE, PAIRS_SIDES };

struct pairs_side {
    struct line line;
    uint32_t at; /* the time reached; nothing may come earlier */
};

/* What led to a place.  A removal that found nothing has no put. */
struct pairs_step {
    uint32_t put, take; /* calls */
};

/* The words of a place: how many empty removals are placed; of each side the
 * time, the first call and the number of used ones; the used calls of both. */
enum {
    PAIRS_WORD_EMPTY,
    PAIRS_WORD_PUTS,
    PAIRS_WORD_TAKES = PAIRS_WORD_PUTS + 3,
    PAIRS_WORDS = PAIRS_WORD_TAKES + 3,
};

struct pairs_visit {
    uint32_t parent;
    struct pairs_step step;
};

struct pairs_way {
    uint32_t put, take;       /* of the lines; EXACT_NONE: an open one */
    uint32_t put_at, take_at; /* times */
    uint32_t urgent;          /* tried in this order */
    uint32_t value;           /* of an open put */
    bool empty;
};

struct pairs {
    const struct problem *p;
    const struct calls *c;
    struct budget *b;
    struct decision *d;
    struct pairs_side sides[PAIRS_SIDES];
    struct exact_list empties; /* by answer */
    uint32_t empty;            /* the first one that is not placed */
    struct spare spare;
    struct exact_list key; /* the words of a place being made */
    struct pairs_way *ways;
    uint32_t way_count, way_cap;
    struct places places;
    struct pairs_visit *visits; /* of the places */
    uint32_t visit_cap;
};

/* ---- the calls ---- */

/* Removals that found nothing, by answer. */
static void
pairs_sort_empties(struct pairs *q)
{
    struct exact_list *l = &q->empties;

    for (uint32_t i = 1; i < l->count; i++) {
        uint32_t call = l->items[i], at = i;
        for (;
             at > 0 && q->c->complete[l->items[at - 1]] > q->c->complete[call];
             at--) {
            l->items[at] = l->items[at - 1];
        }
        l->items[at] = call;
    }
}

static void
pairs_add(struct pairs *q, uint32_t call, uint32_t end)
{
    const struct calls *c = q->c;
    uint32_t kind = c->function[call];
    bool open = c->complete[call] == CALL_OPEN || c->complete[call] > end;

    if (open) {
        exact_list_add(&q->spare.open, call);
    } else if (kind == PAIRS_TAKE && c->result[call] == VALUE_NIL) {
        exact_list_add(&q->empties, call);
    } else {
        struct line *l = &q->sides[kind].line;
        l->calls[l->count++] = (struct line_call){
            .call = call,
            .value = kind == PAIRS_PUT ? c->a[call] : c->result[call],
            .begin = c->invoke[call],
            .end = c->complete[call],
        };
    }
}

/* The calls as they were known at rank 'end'. */
static uint32_t
pairs_load(void *arg, uint32_t end)
{
    struct pairs *q = arg;

    for (uint32_t i = 0; i < PAIRS_SIDES; i++) {
        q->sides[i].line.count = 0;
    }
    q->empties.count = q->spare.open.count = 0;
    for (uint32_t i = 0; i < q->p->count; i++) {
        uint32_t call = problem_call(q->p, i);
        if (q->c->invoke[call] > end) {
            break;
        }
        pairs_add(q, call, end);
    }
    pairs_sort_empties(q);
    spare_sort(&q->spare);
    return q->sides[PAIRS_TAKE].line.count + q->empties.count;
}

/* ---- places ---- */

/* Returns how many of the words say what is used of the lines. */
static uint32_t
pairs_write(struct pairs *q)
{
    struct exact_list *k = &q->key;

    k->count = 0;
    exact_list_add(k, q->empty);
    for (uint32_t i = 0; i < PAIRS_SIDES; i++) {
        exact_list_add(k, q->sides[i].at);
        exact_list_add(k, q->sides[i].line.first);
        exact_list_add(k, q->sides[i].line.used.count);
    }
    for (uint32_t i = 0; i < PAIRS_SIDES; i++) {
        const struct exact_list *used = &q->sides[i].line.used;
        for (uint32_t j = 0; j < used->count; j++) {
            exact_list_add(k, used->items[j]);
        }
    }
    uint32_t ret = k->count;
    for (uint32_t i = 0; i < q->spare.used.count; i++) {
        exact_list_add(k, q->spare.used.items[i]);
    }
    return ret;
}

static void
pairs_read(struct pairs *q, uint32_t place)
{
    const uint32_t *w = places_words(&q->places, place);
    const uint32_t *end = w + q->places.items[place].count;
    const uint32_t *next = w + PAIRS_WORDS;

    q->empty = w[PAIRS_WORD_EMPTY];
    for (uint32_t i = 0; i < PAIRS_SIDES; i++) {
        struct pairs_side *s = &q->sides[i];
        s->at = w[PAIRS_WORD_PUTS + 3 * i];
        s->line.first = w[PAIRS_WORD_PUTS + 3 * i + 1];
        s->line.used.count = 0;
        for (uint32_t n = w[PAIRS_WORD_PUTS + 3 * i + 2]; n > 0; n--) {
            exact_list_add(&s->line.used, *next++);
        }
    }
    q->spare.used.count = 0;
    while (next < end) {
        exact_list_add(&q->spare.used, *next++);
    }
}

/* ---- ways to go on ---- */

static uint32_t
pairs_later(uint32_t x, uint32_t y)
{
    return x > y ? x : y;
}

/* The first answer of the removals that are not placed. */
static uint32_t
pairs_until(const struct pairs *q)
{
    uint32_t until = q->sides[PAIRS_TAKE].line.until;

    if (q->empty < q->empties.count) {
        uint32_t end = q->c->complete[q->empties.items[q->empty]];
        until = end < until ? end : until;
    }
    return until;
}

static bool
pairs_add_way(struct pairs *q, struct pairs_way way)
{
    if (way.take_at > pairs_until(q) ||
        way.put_at > q->sides[PAIRS_PUT].line.until) {
        return true;
    }
    if (!budget_grow(q->b, (void **)&q->ways, &q->way_cap, q->way_count + 1,
                     sizeof(*q->ways))) {
        return false;
    }
    uint32_t i = q->way_count++;
    for (; i > 0 && q->ways[i - 1].urgent > way.urgent; i--) {
        q->ways[i] = q->ways[i - 1];
    }
    q->ways[i] = way;
    return true;
}

/* Ways of one removal of the line, with each put that may serve it. */
static bool
pairs_ways_of(struct pairs *q, uint32_t take)
{
    const struct line *puts = &q->sides[PAIRS_PUT].line;
    const struct line_call *t = &q->sides[PAIRS_TAKE].line.calls[take];
    uint32_t from = q->sides[PAIRS_PUT].at, earliest = UINT32_MAX;
    uint32_t at = pairs_later(q->sides[PAIRS_TAKE].at, t->begin);

    for (uint32_t k = 0; k < puts->next.count; k++) {
        uint32_t put = puts->next.items[k];
        if (puts->calls[put].value != t->value ||
            line_is_worse(puts, put, from)) {
            continue;
        }
        uint32_t put_at = pairs_later(from, puts->calls[put].begin);
        earliest = put_at < earliest ? put_at : earliest;
        if (!pairs_add_way(
                q, (struct pairs_way){.put = put,
                                      .take = take,
                                      .put_at = put_at,
                                      .take_at = pairs_later(at, put_at),
                                      .urgent = puts->calls[put].end / 2 +
                                                t->end / 2})) {
            return false;
        }
    }
    uint32_t open = spare_next(&q->spare, t->value);
    if (open == EXACT_NONE) {
        return true;
    }
    uint32_t put_at = pairs_later(from, q->c->invoke[open]);
    return put_at >= earliest ||
           pairs_add_way(q,
                         (struct pairs_way){.put = EXACT_NONE,
                                            .take = take,
                                            .put_at = put_at,
                                            .take_at = pairs_later(at, put_at),
                                            .urgent = t->end,
                                            .value = t->value});
}

/* All that may follow here, the most urgent first. */
static bool
pairs_ways(struct pairs *q)
{
    struct line *puts = &q->sides[PAIRS_PUT].line;
    struct line *takes = &q->sides[PAIRS_TAKE].line;
    uint32_t from = q->sides[PAIRS_PUT].at, taken = q->sides[PAIRS_TAKE].at;

    q->way_count = 0;
    line_look(puts);
    line_look(takes);
    q->places.reached = pairs_later(q->places.reached, pairs_until(q) - 1);
    for (uint32_t k = 0; k < takes->next.count; k++) {
        uint32_t take = takes->next.items[k];
        if (!line_is_worse(takes, take, taken) && !pairs_ways_of(q, take)) {
            return false;
        }
    }
    if (q->empty < q->empties.count) {
        uint32_t call = q->empties.items[q->empty];
        uint32_t at = pairs_later(taken, q->c->invoke[call]);
        if (!pairs_add_way(q, (struct pairs_way){.put_at = at,
                                                 .take_at = at,
                                                 .urgent = q->c->complete[call],
                                                 .empty = true})) {
            return false;
        }
    }
    uint32_t open = spare_next(&q->spare, SPARE_REMOVAL);
    for (uint32_t k = 0; open != EXACT_NONE && k < puts->next.count; k++) {
        uint32_t put = puts->next.items[k];
        uint32_t put_at = pairs_later(from, puts->calls[put].begin);
        uint32_t at = pairs_later(taken, q->c->invoke[open]);
        if (!line_is_worse(puts, put, from) &&
            !pairs_add_way(
                q, (struct pairs_way){.put = put,
                                      .take = EXACT_NONE,
                                      .put_at = put_at,
                                      .take_at = pairs_later(at, put_at),
                                      .urgent = puts->calls[put].end})) {
            return false;
        }
    }
    return true;
}

/* ---- going ---- */

static struct pairs_step
pairs_go(struct pairs *q, const struct pairs_way *way)
{
    struct pairs_side *puts = &q->sides[PAIRS_PUT];
    struct pairs_side *takes = &q->sides[PAIRS_TAKE];
    struct pairs_step step = {EXACT_NONE, EXACT_NONE};

    puts->at = way->put_at;
    takes->at = way->take_at;
    if (way->empty) {
        while (q->empty < q->empties.count &&
               q->c->invoke[q->empties.items[q->empty]] <= way->take_at) {
            q->empty++;
        }
        return step;
    }
    if (way->put == EXACT_NONE) {
        step.put = spare_next(&q->spare, way->value);
        spare_use(&q->spare, way->value);
    } else {
        step.put = puts->line.calls[way->put].call;
        line_use(&puts->line, way->put);
    }
    if (way->take == EXACT_NONE) {
        step.take = spare_next(&q->spare, SPARE_REMOVAL);
        spare_use(&q->spare, SPARE_REMOVAL);
    } else {
        step.take = takes->line.calls[way->take].call;
        line_use(&takes->line, way->take);
    }
    return step;
}

/* How many answered removals are placed. */
static uint32_t
pairs_far(const struct pairs *q)
{
    const struct line *takes = &q->sides[PAIRS_TAKE].line;

    return takes->first + takes->used.count + q->empty;
}

/* The place that the sides are at, if the search was not there, is put off.
 * False: there is no room for it. */
static bool
pairs_enter(struct pairs *q, uint32_t parent, struct pairs_step step)
{
    bool fresh;
    uint32_t same = pairs_write(q);
    uint32_t place = places_enter(&q->places, &q->key, same, &fresh);

    if (place == EXACT_NONE ||
        !budget_grow(q->b, (void **)&q->visits, &q->visit_cap, q->places.count,
                     sizeof(*q->visits))) {
        return false;
    }
    if (fresh) {
        q->visits[place] = (struct pairs_visit){parent, step};
        places_put_off(&q->places, place, pairs_far(q),
                       q->sides[PAIRS_TAKE].at);
    }
    return true;
}

static bool
pairs_begin(void *arg)
{
    struct pairs *q = arg;

    for (uint32_t i = 0; i < PAIRS_SIDES; i++) {
        struct pairs_side *s = &q->sides[i];
        s->line.first = s->line.used.count = s->at = 0;
    }
    q->empty = q->spare.used.count = 0;
    return pairs_enter(q, EXACT_NONE,
                       (struct pairs_step){EXACT_NONE, EXACT_NONE});
}

static bool
pairs_go_on(void *arg, uint32_t place)
{
    struct pairs *q = arg;

    pairs_read(q, place);
    if (!pairs_ways(q)) {
        return false;
    }
    q->d->steps++;
    for (uint32_t i = 0; i < q->way_count; i++) {
        struct pairs_step step = pairs_go(q, &q->ways[i]);
        if (!pairs_enter(q, place, step)) {
            return false;
        }
        pairs_read(q, place);
    }
    return true;
}

/* ---- what comes of it ---- */

/* Puts that nobody took come last, as early as they can. */
static void
pairs_rest(struct pairs *q, struct exact_list *puts, struct exact_list *put_at)
{
    struct pairs_side *s = &q->sides[PAIRS_PUT];
    uint32_t used = 0;

    for (uint32_t i = s->line.first; i < s->line.count; i++) {
        if (used < s->line.used.count && s->line.used.items[used] == i) {
            used++;
            continue;
        }
        exact_list_add(puts, s->line.calls[i].call);
        exact_list_add(put_at, pairs_later(s->at, s->line.calls[i].begin));
    }
}

/* Merges both lines by time.  An empty removal stands in both, and comes when
 * all before it have; its number is that of empty ones placed by then. */
static void
pairs_merge(struct pairs *q, const uint32_t *line, uint32_t count,
            const struct exact_list *rest, const struct exact_list *rest_at)
{
    uint32_t *order =
        xrealloc(NULL, ((size_t)q->p->count + 1) * sizeof(*order));
    uint32_t n = 0, put = 0, take = 0, empty = 0;

    while (put < count + rest->count || take < count) {
        const uint32_t *p =
            put < count ? places_words(&q->places, line[put]) : NULL;
        const uint32_t *t =
            take < count ? places_words(&q->places, line[take]) : NULL;
        bool pause = p != NULL && q->visits[line[put]].step.put == EXACT_NONE;
        if (pause && put == take) {
            while (empty < p[PAIRS_WORD_EMPTY]) {
                order[n++] = q->empties.items[empty++];
            }
            put++;
            take++;
            continue;
        }
        uint32_t put_at = p != NULL ? p[PAIRS_WORD_PUTS]
                          : put - count < rest->count
                              ? rest_at->items[put - count]
                              : UINT32_MAX;
        if (take < put && t != NULL &&
            (pause || t[PAIRS_WORD_TAKES] < put_at)) {
            order[n++] = q->visits[line[take++]].step.take;
        } else {
            order[n++] = p != NULL ? q->visits[line[put]].step.put
                                   : rest->items[put - count];
            put++;
        }
    }
    exact_valid(q->d, order, n);
}

static void
pairs_order(void *arg, uint32_t last)
{
    struct pairs *q = arg;
    struct exact_list line = {0}, rest = {0}, rest_at = {0};

    for (uint32_t i = last; q->visits[i].parent != EXACT_NONE;
         i = q->visits[i].parent) {
        exact_list_add(&line, i);
    }
    for (uint32_t i = 0; i < line.count / 2; i++) {
        uint32_t swap = line.items[i];
        line.items[i] = line.items[line.count - 1 - i];
        line.items[line.count - 1 - i] = swap;
    }
    pairs_read(q, last);
    pairs_rest(q, &rest, &rest_at);
    pairs_merge(q, line.items, line.count, &rest, &rest_at);
    exact_list_release(&line);
    exact_list_release(&rest);
    exact_list_release(&rest_at);
}

static void
pairs_decide(const struct problem *p, struct budget *b, struct decision *ret)
{
    struct pairs q = {
        .p = p, .c = p->calls, .b = b, .d = ret, .places.budget = b};
    size_t bytes = ((size_t)p->count + 1) * sizeof(struct line_call);

    if (!exact_take(b, PAIRS_SIDES * bytes, ret)) {
        return;
    }
    for (uint32_t i = 0; i < PAIRS_SIDES; i++) {
        q.sides[i].line.calls = xrealloc(NULL, bytes);
    }
    q.spare.calls = p->calls;
    places_decide(p, &q.places, ret,
                  &(struct places_search){"queue", pairs_load, pairs_begin,
                                          pairs_go_on, pairs_order},
                  &q);
    for (uint32_t i = 0; i < PAIRS_SIDES; i++) {
        line_release(&q.sides[i].line);
    }
    budget_give(b, PAIRS_SIDES * bytes);
    exact_list_release(&q.empties);
    spare_release(&q.spare);
    exact_list_release(&q.key);
    budget_free(b, q.ways, q.way_cap, sizeof(*q.ways));
    budget_free(b, q.visits, q.visit_cap, sizeof(*q.visits));
    places_release(&q.places);
}

const struct engine_ops engine_queue_pairs = {
    .name = "queue-pairs",
    .description = "first in first out, values put in more than once",
    .applies = container_applies,
    .decide = pairs_decide,
};
