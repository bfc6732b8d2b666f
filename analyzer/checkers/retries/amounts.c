/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Retries of mutations that add an amount to a counter or an account. The
 * changes bound each read. A wrong execution shifts all later reads, so a key
 * counts only if its last read is out of bounds. Retries explain that if those
 * around the first of the shifted reads make up for the difference.
 *
 * A sum does not show whose amount it has twice. So a retry is named as the
 * cause only if no other change, retried or not, can have shifted the read.
 * Otherwise the witness lists each retry that fits all reads.
 */
#include "config.h"

#include <inttypes.h>
#include <sys/param.h>

#include "analyzer/checkers/retries/retries.h"
#include "analyzer/losses/sums.h"
#include "analyzer/table/disturbances.h"

#define AMOUNTS_NAMED_MAX 8
/* An abandoned attempt is suspected for so long after its retry. */
constexpr int64_t AMOUNTS_LATE_NS = 5 * NS_PER_S;

/* A read out of bounds, and the retry that explains it. */
struct shift {
    const struct sum_entry *read, *cause;
    const struct sum_entry *entries; /* of its key */
    uint32_t count;
    uint32_t since; /* no shift had happened before this event */
    bool restarted; /* since then, so a recovery may have replayed any change */
    bool late;      /* only an abandoned attempt can have acted since then */
    enum anomaly rule;
    unsigned
        alone; /* retries that explain it singly; 0: only several together */
};

/* Returns whether an attempt may have taken effect since the last right read.
 */
static bool
amounts_may_act(const struct effects *e, const struct shift *of,
                struct sendings s)
{
    const struct table *t = e->run->table;

    return s.last_end >= of->since ||
           (of->late && s.in_doubt &&
            table_time(t, of->since) - table_time(t, s.last_end) <
                AMOUNTS_LATE_NS);
}

/* Returns by how much a wrong retry of the change would have moved the read in
 * the direction of its error, or 0. */
static int64_t
amounts_shift_by(const struct effects *e, const struct shift *of,
                 const struct sum_entry *x)
{
    const struct sum_entry *read = of->read;
    struct sendings s = effects_sendings(e, x->call, read->end);
    bool twice = of->rule == FOUND_EFFECT_TWICE;
    int64_t shift = twice ? x->amount : -x->amount;

    if (x->read || (shift > 0) != (sum_excess(read) > 0) || s.count < 2 ||
        (twice ? !amounts_may_act(e, of, s)
               : x->end < of->since || x->end > read->begin ||
                     !effects_retry_explains_lack(e, x->call, read->call)))
        return 0;
    return shift;
}

static bool
amounts_fits(const struct sum_entry *read, int64_t shift)
{
    return read->amount - shift >= read->low &&
           read->amount - shift <= read->high;
}

/* Finds a retry after the event 'since' that can be the cause. */
static void
amounts_explain(const struct effects *e, const struct sum_entry *x,
                uint32_t count, uint32_t since, struct shift *ret)
{
    const struct table *t = e->run->table;
    const struct sum_entry *read = ret->read;
    int64_t excess = sum_excess(read), sum = 0;
    bool twice = ret->rule == FOUND_EFFECT_TWICE;

    ret->entries = x;
    ret->count = count;
    ret->since = since;
    ret->restarted =
        twice && DISTURBANCE_FIRST(t, REACH_REPLAY, .from = moment_of(t, since),
                                   .to = moment_of(t, read->end)) != NULL;
    for (; count > 0 && x->begin < read->end; x++, count--) {
        struct sendings s = effects_sendings(e, x->call, read->end);
        int64_t shift = amounts_shift_by(e, ret, x);
        bool alone = amounts_fits(read, shift);

        if (shift == 0)
            continue;
        sum += twice ? shift * (s.count - 1) : shift;
        if (ret->cause == NULL || (alone && ret->alone == 0))
            ret->cause = x;
        ret->alone += alone;
    }
    if (llabs(sum) < llabs(excess))
        ret->cause = NULL;
}

/* Without fresh reads only the last one counts, and indeterminate changes may
 * explain what a second execution would add to it. */
static bool
amounts_would_show(const struct sum_entry *change, const struct sum_entry *last)
{
    return change->amount > last->high - last->low || sum_excess(last) != 0;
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

        if (s.second_invoke < last->begin &&
            (e->fresh_reads || (!debits && amounts_would_show(r, last))))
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
    if (best.cause == NULL) {
        best = (struct shift){
            .read = first, .rule = FOUND_EFFECT_TWICE, .late = true};
        amounts_explain(e, x, count, since, &best);
    }
    return best;
}

/* Returns whether a wrong execution of the change can be part of the shift. If
 * effects are delayed, it may come at any time. */
static bool
amounts_is_suspect(const struct effects *e, const struct shift *s,
                   const struct sum_entry *x)
{
    const struct sum_entry *read = s->read;
    int64_t shift = s->rule == FOUND_EFFECT_TWICE ? x->amount : -x->amount;

    if (x->read || x->begin > read->end ||
        (shift > 0) != (sum_excess(read) > 0))
        return false;
    return x == s->cause || !e->fresh_reads ||
           (llabs(shift) <= llabs(sum_excess(read)) + read->high - read->low &&
            (s->restarted || x->end >= s->since ||
             amounts_may_act(e, s, effects_sendings(e, x->call, read->end))));
}

/* Returns whether the retry alone explains the read. Its effect stays, so later
 * reads are off by as much, or after further repeats by more. */
static bool
amounts_retry_fits(const struct effects *e, const struct shift *s,
                   const struct sum_entry *x)
{
    int64_t shift = amounts_shift_by(e, s, x);

    if (shift == 0 || !e->fresh_reads || !amounts_fits(s->read, shift))
        return false;
    for (const struct sum_entry *r = s->entries; r < s->entries + s->count; r++)
        if (r->read && (s->rule == FOUND_EFFECT_MISSING
                            ? r->begin > x->end && !amounts_fits(r, shift)
                            : r->begin > s->read->end &&
                                  (shift > 0 ? r->amount - shift < r->low
                                             : r->amount - shift > r->high)))
            return false;
    return true;
}

/* 'symptom' says what is wrong with the read. */
static void
amounts_report(const struct effects *e, const struct shift *s,
               const char *symptom)
{
    const struct table *t = e->run->table;
    const struct sum_entry *end = s->entries + s->count;
    CLEANUP(buf_release) struct buf retries = {.max = WITNESS_TEXT_MAX};
    uint32_t op = TABLE_NONE;
    unsigned suspects = 0, fitting = 0;

    for (const struct sum_entry *x = s->entries; x < end; x++) {
        suspects += amounts_is_suspect(e, s, x);
        if (!amounts_retry_fits(e, s, x) || ++fitting > AMOUNTS_NAMED_MAX)
            continue;
        op = effects_sendings(e, x->call, 0).operation;
        buf_printf(&retries, "%s%s",
                   fitting == 1 ? "; the retry of " : " or of ",
                   describe_operation(t, op).s);
    }
    if (fitting > AMOUNTS_NAMED_MAX)
        buf_printf(&retries, " or one of %u more", fitting - AMOUNTS_NAMED_MAX);
    if (suspects == 1) {
        effects_report(e, s->rule, s->cause->call, s->read->call,
                       "its amount of %" PRId64 " explains why %s",
                       s->cause->amount, symptom);
        return;
    }
    checker_rule(e->run, s->rule);
    if (!checker_violation_at(
            e->run, effects_end(e, s->read->call), TABLE_NONE,
            "%s (%s %u): at least one of %u operations %s%s%s", symptom,
            table_unit(t), table_place(t, effects_end(e, s->read->call)),
            suspects,
            s->rule == FOUND_EFFECT_TWICE ? "took effect twice"
                                          : "never took effect",
            buf_text(&retries), fitting > 0 ? " would explain it" : ""))
        return;
    for (const struct sum_entry *x = s->entries; x < end; x++)
        if (amounts_is_suspect(e, s, x))
            witness_accuse(e->run, effects_sendings(e, x->call, 0).operation);
    if (fitting == 1)
        effects_witness(e->run, op, s->read->end);
    witness_event(e->run, effects_begin(e, s->read->call));
    witness_event(e->run, effects_end(e, s->read->call));
}

/* ---- imported accounts: no known opening balance, and reads may be stale ----
 */

/* Returns the most that single executions can move the balance from one read to
 * a later one, up or down, however stale both are. */
static int64_t
balances_reach(const struct sum_entry *x, uint32_t count,
               const struct sum_entry *from, const struct sum_entry *to)
{
    bool up = to->amount > from->amount;
    int64_t reach = 0;

    for (; count > 0; x++, count--)
        if (!x->read && x->begin < ((x->amount > 0) == up ? to : from)->end)
            reach += llabs(x->amount);
    return reach;
}

/* Compares the last read of an account with the most exact one before it. */
static void
balances_check_account(const struct effects *e, const struct sum_entry *x,
                       uint32_t count)
{
    const struct sum_entry *base = NULL;
    struct sum_entry last = {0};
    struct shift s = {.read = &last, .rule = FOUND_EFFECT_TWICE};
    char key[64];

    for (const struct sum_entry *r = x; r < x + count; r++)
        if (r->read)
            last = *r;
    for (const struct sum_entry *r = x; r < x + count; r++)
        if (r->read && r->end < last.begin &&
            (base == NULL || r->high - r->low < base->high - base->low))
            base = r;
    if (base == NULL)
        return;
    last.low += base->amount - base->high;
    last.high += base->amount - base->low;
    if (sum_excess(&last) == 0) {
        for (const struct sum_entry *r = x; r < x + count; r++) {
            struct sendings sent = effects_sendings(e, r->call, last.begin);

            if (sent.count > 1 && sent.last_invoke > base->end &&
                llabs(r->amount) > last.high - last.low)
                e->observed[sent.operation] = true;
        }
        return;
    }
    amounts_explain(e, x, count, base->begin, &s);
    if (s.cause == NULL)
        return;
    const char *account = value_print(e->calls, last.key, key, sizeof(key));

    if (llabs(last.amount - base->amount) >
        balances_reach(x, count, base, &last)) {
        CLEANUP_FREE char *symptom = xasprintf(
            "account %s went from %" PRId64 " to %" PRId64
            ", further than one execution of each transfer can take it",
            account, base->amount, last.amount);

        amounts_report(e, &s, symptom);
    } else if (e->run->finding.verdict == VERDICT_VALID) {
        checker_unknown(e->run,
                        "account %s is off by %" PRId64
                        " between lines %u and %u: a retried transfer, as on "
                        "line %u, took effect twice, or a read is stale",
                        account, sum_excess(&last),
                        table_place(e->run->table, base->end),
                        table_place(e->run->table, last.end),
                        table_place(e->run->table, s.cause->begin));
        witness_event(e->run, last.end);
    }
}

/* It takes one bank, whose reads name the accounts as its transfers do. */
static void
balances_check(const struct effects *e)
{
    struct calls c = *e->calls;
    CLEANUP(sums_release) struct sums all;
    bool read = false;

    c.initial = VALUE_ABSENT; /* only differences count */
    sums_init(&all, &c, e->run->table);
    for (uint32_t i = 0; i < all.count; i++) {
        const struct sum_entry *x = &all.items[i];
        bool ends = i + 1 == all.count || x[1].key != x->key;

        read |= x->read;
        if (c.key[x->call] != c.key[0] || (ends && !read))
            return;
        read &= !ends;
    }
    for (uint32_t at = 0;
         at < all.count && e->run->finding.verdict != VERDICT_INVALID;
         at += sums_key_count(&all, at))
        balances_check_account(e, all.items + at, sums_key_count(&all, at));
}

void
amounts_check(const struct effects *e)
{
    const struct calls *c = e->calls;
    CLEANUP(sums_release) struct sums all = {0};
    CLEANUP_FREE char *symptom = NULL;
    struct shift first = {0};
    char key[64];

    if (e->run->table->promises.imported && access_shape(c) == SHAPE_ACCOUNTS) {
        balances_check(e);
        return;
    }
    sums_init(&all, c, e->run->table);
    for (uint32_t at = 0; at < all.count; at += sums_key_count(&all, at)) {
        struct shift s =
            amounts_find_shift(e, all.items + at, sums_key_count(&all, at));

        if (s.read != NULL &&
            (first.read == NULL || s.read->end < first.read->end))
            first = s;
    }
    if (first.cause == NULL)
        return;
    symptom = xasprintf("%s %s is %" PRId64 ", and not %s%" PRId64,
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
    amounts_report(e, &first, symptom);
}
