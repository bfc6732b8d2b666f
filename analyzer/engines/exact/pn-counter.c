/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a final read may show: the start, all that was added for certain, and
 * any of the additions of unknown outcome.  Their sums are a set of bits:
 * adding one moves the set and joins it with itself.
 *
 * Where no read is marked as final, those count that were invoked when every
 * addition had ended.  They may still have come too early: what they show can
 * only confirm.
 *
 * Failure modes: additions of unknown outcome whose sums span more than
 * SUMS_BITS_MAX are undecided.
 */
#include "config.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <stdlib.h>

#include "analyzer/calls/functions.h"
#include "analyzer/engines/exact.h"

#define SUMS_BITS_MAX (UINT64_C(1) << 28)

struct sums {
    uint64_t *bits, size; /* bit i: base + i is a sum */
    int64_t base;
};

static bool
sums_have(const struct sums *s, int64_t n)
{
    uint64_t at = (uint64_t)n - (uint64_t)s->base;

    return n >= s->base && at < s->size && (s->bits[at / 64] >> at % 64 & 1);
}

/* bits |= bits shifted up by 'by'; from the top, so that none moves twice. */
static void
sums_shift(struct sums *s, uint64_t by)
{
    uint64_t words = by / 64, rest = by % 64;

    for (uint64_t i = (s->size + 63) / 64; i-- > words;) {
        uint64_t word = s->bits[i - words] << rest;
        if (rest > 0 && i > words) {
            word |= s->bits[i - words - 1] >> (64 - rest);
        }
        s->bits[i] |= word;
    }
}

struct pn_counter {
    const struct problem *p;
    const struct calls *c;
    struct budget *b;
    struct decision *d;
    int64_t sure, low, high; /* the definite sum; of the open ones */
    uint32_t quiet;          /* the rank after which nothing was added */
    bool marked;             /* some read is marked as final */
};

static bool
pn_counter_add(struct pn_counter *k, uint32_t call)
{
    int64_t n = 0, *to = &k->sure;

    value_to_int(k->c, k->c->a[call], &n);
    if (k->c->complete[call] == CALL_OPEN) {
        to = n < 0 ? &k->low : &k->high;
    }
    uint32_t end = k->c->complete[call] == CALL_OPEN ? k->c->invoke[call]
                                                     : k->c->complete[call];
    k->quiet = end > k->quiet ? end : k->quiet;
    return !ckd_add(to, *to, n);
}

static bool
pn_counter_look(struct pn_counter *k)
{
    for (uint32_t i = 0; i < k->p->count; i++) {
        uint32_t call = problem_call(k->p, i);
        if (i % EXACT_POLL_CALLS == 0 && exact_expired(k->b, k->d)) {
            return false;
        }
        if (k->c->function[call] == PN_COUNTER_READ) {
            k->marked |= k->c->b[call] == 1;
        } else if (!pn_counter_add(k, call)) {
            exact_unknown(k->d, "the sum leaves 64 bits");
            return false;
        }
    }
    return true;
}

/* All sums of open additions. */
static bool
pn_counter_sums(struct pn_counter *k, struct sums *s)
{
    uint64_t size = (uint64_t)k->high - (uint64_t)k->low + 1;

    if (size == 0 || size > SUMS_BITS_MAX) {
        exact_unknown(k->d, "additions of unknown outcome leave more than "
                            "2^28 possible sums");
        return false;
    }
    s->size = size;
    if (!exact_take(k->b, size / 8 + 8, k->d)) {
        return false;
    }
    s->bits = xcalloc(size / 64 + 1, sizeof(*s->bits));
    /* From the least sum: leaving out what is negative adds its amount. */
    s->bits[0] = 1;
    for (uint32_t i = 0; i < k->p->count; i++) {
        uint32_t call = problem_call(k->p, i);
        int64_t n = 0;
        if (k->c->function[call] != PN_COUNTER_ADD ||
            k->c->complete[call] != CALL_OPEN) {
            continue;
        }
        if (exact_expired(k->b, k->d)) {
            return false;
        }
        value_to_int(k->c, k->c->a[call], &n);
        sums_shift(s, n < 0 ? 0 - (uint64_t)n : (uint64_t)n);
    }
    if (ckd_add(&s->base, k->sure, k->low)) {
        exact_unknown(k->d, "the sum leaves 64 bits");
        return false;
    }
    return true;
}

/* A value between two possible sums is neither too low nor too high. */
static void
pn_counter_report(struct pn_counter *k, const struct sums *s, uint32_t call,
                  int64_t n)
{
    enum anomaly a = n < s->base ? FOUND_SUM_LOW
                     : (uint64_t)n - (uint64_t)s->base >= s->size
                         ? FOUND_SUM_HIGH
                         : FOUND_WRONG_SUM;
    struct decision *d = exact_found(k->d, a);

    if (d == NULL) {
        return;
    }
    d->former = a == FOUND_WRONG_SUM ? FOUND_NONE : FOUND_WRONG_SUM;
    exact_invalid(d, &call, 1,
                  "a final read shows %" PRId64
                  ", which is no sum of the additions: those that were "
                  "answered make %" PRId64,
                  n, k->sure);
}

static void
pn_counter_judge(struct pn_counter *k, const struct sums *s)
{
    uint32_t looked = 0;

    for (uint32_t i = 0; i < k->p->count; i++) {
        uint32_t call = problem_call(k->p, i);
        int64_t n = 0;
        if (k->c->function[call] != PN_COUNTER_READ ||
            (k->marked ? k->c->b[call] != 1 : k->c->invoke[call] < k->quiet)) {
            continue;
        }
        looked++;
        value_to_int(k->c, k->c->result[call], &n);
        if (sums_have(s, n)) {
            continue;
        }
        if (!k->marked) {
            exact_unknown(k->d,
                          "a read after the last addition shows %" PRId64
                          ", which is no sum of the additions, but no read is "
                          "marked as final (':final? true'): the replicas may "
                          "not have agreed yet",
                          n);
            return;
        }
        pn_counter_report(k, s, call, n);
    }
    if (looked == 0) {
        exact_unknown(k->d, "nothing was read after the last addition");
    } else if (k->d->verdict != VERDICT_INVALID) {
        exact_valid(k->d, NULL, 0);
    }
}

static void
pn_counter_decide(const struct problem *p, struct budget *b,
                  struct decision *ret)
{
    struct pn_counter k = {.p = p, .c = p->calls, .b = b, .d = ret};
    struct sums s = {0};

    if (k.c->initial != VALUE_ABSENT) {
        value_to_int(k.c, k.c->initial, &k.sure);
    }
    if (pn_counter_look(&k) && pn_counter_sums(&k, &s)) {
        pn_counter_judge(&k, &s);
    }
    if (s.bits != NULL) {
        budget_give(b, s.size / 8 + 8);
    }
    free(s.bits);
}

const struct engine_ops engine_pn_counter = {
    .name = "pn-counter",
    .description = "final reads show a sum of the additions",
    .decide = pn_counter_decide,
};
