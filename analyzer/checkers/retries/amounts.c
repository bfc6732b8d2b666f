/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Retries of mutations that add an amount to a counter or an account. The
 * changes bound each read. A wrong execution shifts all later reads, so a key
 * counts only if its last read is out of bounds. Retries explain that if those
 * around the first of the shifted reads make up for the difference.
 */
#include "config.h"

#include <inttypes.h>
#include <sys/param.h>

#include "analyzer/checkers/retries/retries.h"
#include "analyzer/losses/sums.h"

/* A read out of bounds, and the retry that explains it. */
struct shift {
    const struct sum_entry *read, *cause;
    enum anomaly rule;
    unsigned
        alone; /* retries that explain it singly; 0: only several together */
};

/* Finds the cause among the retries after the event 'since'. Of equal
 * candidates the oldest is the likeliest, since its key had the most to
 * survive. */
static void
amounts_explain(const struct effects *e, const struct sum_entry *x,
                uint32_t count, uint32_t since, struct shift *ret)
{
    const struct sum_entry *read = ret->read;
    int64_t excess = sum_excess(read), sum = 0;
    bool twice = ret->rule == FOUND_EFFECT_TWICE;

    for (; count > 0 && x->begin < read->end; x++, count--) {
        struct sendings s = effects_sendings(e, x->call, read->end);
        int64_t shift = twice ? x->amount : -x->amount;
        bool alone = read->amount - shift >= read->low &&
                     read->amount - shift <= read->high;

        if (x->read || (shift > 0) != (excess > 0) || s.count < 2 ||
            (twice ? s.last_end < since
                   : !s.by_retry || x->end < since || x->end > read->begin))
            continue;
        sum += twice ? shift * (s.count - 1) : shift;
        if (ret->cause == NULL || (alone && ret->alone == 0))
            ret->cause = x;
        ret->alone += alone;
    }
    if (llabs(sum) < llabs(excess))
        ret->cause = NULL;
}

static struct shift
amounts_find_shift(const struct effects *e, const struct sum_entry *x,
                   uint32_t count)
{
    static const enum anomaly rules[] = {FOUND_EFFECT_TWICE,
                                         FOUND_EFFECT_MISSING};
    const struct sum_entry *first = NULL, *last = NULL;
    struct shift best = {0};
    uint32_t since = 0; /* no shift had happened before this event */
    bool debits = false;

    for (const struct sum_entry *r = x; r < x + count; r++) {
        debits |= !r->read && r->amount < 0;
        if (!r->read)
            continue;
        last = r;
        if (r->low == r->high && sum_excess(r) == 0)
            first = NULL, since = r->begin;
        else if (first == NULL && sum_excess(r) != 0 &&
                 (e->fresh_reads || sum_excess(r) > 0))
            first = r;
    }
    for (const struct sum_entry *r = x; last != NULL && r < last; r++) {
        struct sendings s = effects_sendings(e, r->call, TABLE_NONE);

        if (s.second_invoke < last->begin && (e->fresh_reads || !debits))
            e->observed[s.operation] = true;
    }
    if (first == NULL || sum_excess(last) == 0 || (debits && !e->fresh_reads))
        return best;
    for (size_t i = 0; i < ARRAY_LEN(rules) && !best.alone; i++) {
        struct shift s = {.read = first, .rule = rules[i]};

        amounts_explain(e, x, count, since, &s);
        if (best.cause == NULL || s.alone)
            best = s;
    }
    return best;
}

void
amounts_check(const struct effects *e)
{
    const struct calls *c = e->calls;
    CLEANUP(sums_release) struct sums all;
    struct shift first = {0};
    char key[64];

    sums_init(&all, c, e->run->table);
    for (uint32_t at = 0; at < all.count; at += sums_key_count(&all, at)) {
        struct shift s =
            amounts_find_shift(e, all.items + at, sums_key_count(&all, at));

        if (s.read != NULL &&
            (first.read == NULL || s.read->end < first.read->end))
            first = s;
    }
    if (first.cause != NULL)
        effects_report(e, first.rule, first.cause->call, first.read->call,
                       "its amount of %" PRId64
                       "%s explains why %s %s is %" PRId64
                       ", and not %s%" PRId64,
                       first.cause->amount,
                       first.alone == 1   ? ""
                       : first.alone == 0 ? ", with other retries,"
                                          : ", or that of another retry,",
                       first.read->key == VALUE_ABSENT     ? "the"
                       : access_shape(c) == SHAPE_ACCOUNTS ? "account"
                                                           : "counter",
                       first.read->key == VALUE_ABSENT
                           ? "counter"
                           : value_print(c, first.read->key, key, sizeof(key)),
                       first.read->amount,
                       first.read->low == first.read->high ? ""
                       : sum_excess(first.read) > 0        ? "at most "
                                                           : "at least ",
                       first.read->amount - sum_excess(first.read));
}
