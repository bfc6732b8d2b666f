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

#include "analyzer/calls/functions.h"
#include "analyzer/checkers/retries/retries.h"
#include "analyzer/models/registry.h"
#include "base/array.h"
#include "base/compare.h"

/* A change of one key, or a read of it. */
struct entry {
    uint32_t key, call;
    uint32_t begin, end; /* events; TABLE_NONE: indeterminate */
    bool read;
    int64_t amount;
    int64_t low, high; /* of a read: what the changes allow */
};

struct entries {
    struct entry *items;
    uint32_t count, cap;
    bool unusable; /* an amount is no small integer */
};

COMPARATOR(entry_compare, struct entry, ASC(key) || ASC(begin));

struct moment {
    uint32_t event;
    struct entry *entry;
};

COMPARATOR(moment_compare, struct moment, ASC(event));

/* 'sign' is 0 for a read. Integers of 32 bits keep sums from overflowing. */
static void
amounts_add(struct entries *all, const struct effects *e, uint32_t call,
            uint32_t key, uint32_t value, int sign)
{
    const struct table *t = e->run->table;
    struct entry x = {.key = key,
                      .call = call,
                      .begin = effects_begin(e, call),
                      .end = effects_end(e, call),
                      .read = sign == 0};
    uint32_t op =
        x.read ? TABLE_NONE : effects_sendings(e, call, TABLE_NONE).operation;

    if (key == VALUE_NIL || (x.read && x.end == TABLE_NONE))
        return;
    if (!value_to_int(e->calls, value, &x.amount) || x.amount < INT32_MIN ||
        x.amount > INT32_MAX) {
        all->unusable |= !x.read;
        return;
    }
    if (op != TABLE_NONE && t->operations.answer[op] != TABLE_NONE &&
        t->answers[t->operations.answer[op]].code != CODE_OK)
        x.end = TABLE_NONE;
    x.amount *= sign ?: 1;
    ARRAY_GROW(all->items, all->count, all->cap, 64);
    all->items[all->count++] = x;
}

static void
amounts_collect(struct entries *all, const struct effects *e, uint32_t i)
{
    const struct calls *c = e->calls;
    const uint32_t *list = call_list(c, i);

    static_assert((int)COUNTER_READ == PN_COUNTER_READ, "one code for both");
    if (c->model != &model_bank && c->function[i] == COUNTER_READ) {
        amounts_add(all, e, i, c->key[i], c->result[i], 0);
    } else if (c->model != &model_bank) {
        amounts_add(all, e, i, c->key[i], c->a[i], 1);
    } else if (c->function[i] == BANK_READ) {
        for (uint32_t k = 0; k + 1 < call_list_count(c, i); k += 2)
            amounts_add(all, e, i, list[k], list[k + 1], 0);
    } else if (list[0] != list[1]) {
        amounts_add(all, e, i, list[0], list[2], -1);
        amounts_add(all, e, i, list[1], list[2], 1);
    }
}

/* A read has the changes that ended before it began, and may have those that
 * began before it ended. */
static void
amounts_bound(struct entry *x, uint32_t count)
{
    CLEANUP_FREE struct moment *m = xcalloc(2ul * count, sizeof(*m));
    int64_t begun[2] = {0}, ended[2] = {0}; /* of debits, of credits */

    for (size_t i = 0; i < count; i++) {
        m[2 * i] = (struct moment){x[i].begin, &x[i]};
        m[2 * i + 1] = (struct moment){x[i].end, &x[i]};
    }
    qsort(m, 2ul * count, sizeof(*m), moment_compare);
    for (size_t i = 0; i < 2ul * count; i++) {
        struct entry *y = m[i].entry;
        bool begins = m[i].event == y->begin;

        if (!y->read) {
            (begins ? begun : ended)[y->amount > 0] += y->amount;
        } else {
            y->low += begins ? ended[1] : begun[0];
            y->high += begins ? ended[0] : begun[1];
        }
    }
}

static int64_t
amounts_excess(const struct entry *read)
{
    return read->amount - MAX(read->low, MIN(read->high, read->amount));
}

/* A read out of bounds, and the retry that explains it. */
struct shift {
    const struct entry *read, *cause;
    enum anomaly rule;
    unsigned
        alone; /* retries that explain it singly; 0: only several together */
};

/* Finds the cause among the retries after the event 'since'. Of equal
 * candidates the oldest is the likeliest, since its key had the most to
 * survive. */
static void
amounts_explain(const struct effects *e, const struct entry *x, uint32_t count,
                uint32_t since, struct shift *ret)
{
    const struct entry *read = ret->read;
    int64_t excess = amounts_excess(read), sum = 0;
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
amounts_find_shift(const struct effects *e, struct entry *x, uint32_t count)
{
    static const enum anomaly rules[] = {FOUND_EFFECT_TWICE,
                                         FOUND_EFFECT_MISSING};
    const struct entry *first = NULL, *last = NULL;
    struct shift best = {0};
    uint32_t since = 0; /* no shift had happened before this event */
    bool debits = false;

    amounts_bound(x, count);
    for (const struct entry *r = x; r < x + count; r++) {
        debits |= !r->read && r->amount < 0;
        if (!r->read)
            continue;
        last = r;
        if (r->low == r->high && amounts_excess(r) == 0)
            first = NULL, since = r->begin;
        else if (first == NULL && amounts_excess(r) != 0 &&
                 (e->fresh_reads || amounts_excess(r) > 0))
            first = r;
    }
    for (const struct entry *r = x; last != NULL && r < last; r++) {
        struct sendings s = effects_sendings(e, r->call, TABLE_NONE);

        if (s.second_invoke < last->begin && (e->fresh_reads || !debits))
            e->observed[s.operation] = true;
    }
    if (first == NULL || amounts_excess(last) == 0 ||
        (debits && !e->fresh_reads))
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
    struct entries all = {0};
    struct shift first = {0};
    char key[64];

    if (c->model != &model_counter && c->model != &model_pn_counter &&
        c->model != &model_bank)
        return;
    if (c->initial != VALUE_ABSENT && c->initial != 0)
        return;
    for (uint32_t i = 0; i < c->count; i++)
        amounts_collect(&all, e, i);
    if (all.count > 0)
        qsort(all.items, all.count, sizeof(*all.items), entry_compare);
    for (uint32_t from = 0, to = 0; !all.unusable && from < all.count;
         from = to) {
        struct shift s;

        while (to < all.count && all.items[to].key == all.items[from].key)
            to++;
        s = amounts_find_shift(e, all.items + from, to - from);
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
                       c->model == &model_bank ? "account" : "counter",
                       value_print(c, first.read->key, key, sizeof(key)),
                       first.read->amount,
                       first.read->low == first.read->high ? ""
                       : amounts_excess(first.read) > 0    ? "at most "
                                                           : "at least ",
                       first.read->amount - amounts_excess(first.read));
    free(all.items);
}
