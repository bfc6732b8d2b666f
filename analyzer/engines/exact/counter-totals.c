/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A counter that moves one way passes each number once.  A call that tells the
 * number thus has its stretch of that way, from the number before it to the
 * number after it, and the stretches fix the order.  No history can be
 * explained in which
 *
 *   two stretches overlap,
 *   a call was answered before one of an earlier stretch was invoked, or
 *   the additions that may come before a stretch do not reach it.
 *
 * If every addition tells its number, any other history can.  Else the general
 * engines choose which of the other additions fill the gaps.
 */
#include "config.h"

#include <stdlib.h>

#include "analyzer/calls/functions.h"
#include "analyzer/engines/exact.h"
#include "analyzer/engines/exact/counter-totals.h"
#include "base/compare.h"

/* Measured from the initial value, in the direction of the additions. */
struct stretch {
    __int128 from, to;
    uint32_t call;
};

struct totals {
    const struct problem *p;
    const struct calls *c;
    struct decision *d;
    int64_t initial;
    int sign;
    struct stretch *stretches;
    uint32_t count;
    bool untold; /* some addition has no stretch */
};

static int64_t
totals_amount(const struct calls *c, uint32_t call)
{
    int64_t n = 0;

    if (c->function[call] != COUNTER_READ) {
        (void)value_to_int(c, c->a[call], &n);
    }
    return n;
}

static bool
totals_tells(const struct calls *c, uint32_t call)
{
    return c->complete[call] != CALL_OPEN && c->result[call] != VALUE_ABSENT;
}

/* False: the counter goes both ways, or may wrap around. */
static bool
totals_direction(struct totals *t)
{
    __int128 end = t->initial;
    bool up = false, down = false;

    for (uint32_t i = 0; i < t->p->count; i++) {
        int64_t n = totals_amount(t->c, problem_call(t->p, i));

        up |= n > 0;
        down |= n < 0;
        end += n;
    }
    t->sign = down ? -1 : 1;
    return !(up && down) && end >= INT64_MIN && end <= INT64_MAX;
}

COMPARATOR(stretch_compare, struct stretch, ASC(from) || ASC(to) || ASC(call));

static void
totals_collect(struct totals *t)
{
    for (uint32_t i = 0; i < t->p->count; i++) {
        uint32_t call = problem_call(t->p, i);
        int64_t after = 0;

        if (!totals_tells(t->c, call)) {
            t->untold |= t->c->function[call] != COUNTER_READ;
            continue;
        }
        (void)value_to_int(t->c, t->c->result[call], &after);
        __int128 to = t->sign * ((__int128)after - t->initial);
        t->stretches[t->count++] = (struct stretch){
            to - t->sign * (__int128)totals_amount(t->c, call), to, call};
    }
    qsort(t->stretches, t->count, sizeof(*t->stretches), stretch_compare);
}

/* These calls contradict whatever the others did.  'x' may be EXACT_NONE. */
static void
totals_invalid(struct totals *t, uint32_t x, uint32_t y, const char *why)
{
    const uint32_t core[] = {x, y};

    if (x == EXACT_NONE) {
        exact_invalid(t->d, core, 2, "'%s' %s", exact_call(t->c, y).text, why);
    } else {
        exact_invalid(t->d, core, 2, "'%s' and '%s' %s",
                      exact_call(t->c, x).text, exact_call(t->c, y).text, why);
    }
    t->d->core_firm = xcalloc(2, sizeof(*t->d->core_firm));
    t->d->core_firm[0] = t->d->core_firm[1] = true;
}

/* False: INVALID. */
static bool
totals_walk(struct totals *t)
{
    const struct calls *c = t->c;
    uint32_t latest = EXACT_NONE, begun = 0;
    __int128 reach = 0;

    for (uint32_t i = 0; i < t->count; i++) {
        const struct stretch *s = &t->stretches[i];

        for (; begun < t->p->count &&
               c->invoke[problem_call(t->p, begun)] < c->complete[s->call];
             begun++) {
            uint32_t call = problem_call(t->p, begun);

            if (!totals_tells(c, call)) {
                reach += t->sign * (__int128)totals_amount(c, call);
            }
        }
        if (s->from < 0 || s->from > reach) {
            totals_invalid(t, EXACT_NONE, s->call,
                           "found a number that the additions before it "
                           "cannot make");
            return false;
        }
        if (i > 0 && s->from < s[-1].to) {
            totals_invalid(t, s[-1].call, s->call,
                           "overlap: the counter moves one way, and neither "
                           "can come after the other");
            return false;
        }
        if (latest != EXACT_NONE && c->complete[s->call] < c->invoke[latest]) {
            totals_invalid(t, s->call, latest,
                           "came in this order, but the counter went back");
            exact_edge(t->d, s->call, latest, EDGE_REAL_TIME);
            return false;
        }
        latest = latest == EXACT_NONE || s->call > latest ? s->call : latest;
        reach += s->to - s->from;
    }
    return true;
}

static void
totals_conclude(const struct totals *t)
{
    if (t->untold) {
        exact_unknown(t->d, "some additions do not tell the number");
        return;
    }
    uint32_t *order = xcalloc((size_t)t->count + 1, sizeof(*order));

    for (uint32_t i = 0; i < t->count; i++) {
        order[i] = t->stretches[i].call;
    }
    exact_valid(t->d, order, t->count);
}

void
counter_totals_decide(const struct problem *p, int64_t initial,
                      struct budget *b, struct decision *ret)
{
    struct totals t = {.p = p, .c = p->calls, .d = ret, .initial = initial};
    /* As much again for sorting. */
    size_t bytes = 2 * (size_t)p->count * sizeof(*t.stretches);

    if (!totals_direction(&t)) {
        exact_unknown(ret, "the counter goes both ways, or passes 64 bits");
        return;
    }
    if (exact_expired(b, ret) || !exact_take(b, bytes, ret)) {
        return;
    }
    t.stretches = xcalloc((size_t)p->count + 1, sizeof(*t.stretches));
    totals_collect(&t);
    if (totals_walk(&t)) {
        totals_conclude(&t);
    }
    free(t.stretches);
    budget_give(b, bytes);
}
