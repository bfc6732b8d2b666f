/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lost additions to counters, accounts and maxima. A number does not show which
 * addition it lacks, so the evidence is a difference that lasts: all final
 * reads have it. Later indeterminate additions can hide it from them, so it
 * also lasts if most reads go on having it while no fault is active, and no
 * read shows that it was made up for.
 *
 * A lost credit looks like a repeated debit. Where the history leaves both
 * open, the finding is only a wrong final value.
 */
#include "config.h"

#include <inttypes.h>

#include "analyzer/losses/balances.h"
#include "analyzer/losses/run-calls.h"
#include "analyzer/losses/sums.h"
#include "base/array.h"

/* Concurrent transfers do not hide a difference from so many reads in a row. */
#define TRANSFERS_PASSES_MIN 16
/* A loss shows within so many transfers, and is traced back over so many. */
#define TRANSFERS_RECENT_MAX 32
#define TRANSFERS_LOST_MAX 4096

/* Follows the reads of one key, in the order in which they began. */
struct difference {
    bool open;       /* a read had it, and none has shown it made up for */
    uint32_t first;  /* that read's call */
    int64_t calm_ns; /* since when reads have it without a fault */
    int64_t lead;    /* of these reads over the others since then */
    bool long_lived, final_miss, final_pass;
};

/* Returns whether the read is the first one with the difference. */
static bool
difference_add_miss(struct difference *d, const struct run_calls *r,
                    uint32_t call)
{
    const struct recall_attempt *read = run_call_attempt(r, call);
    bool first = !d->open;

    if (first)
        d->first = call;
    if (first || fault_spans_active(&r->q->faults, NULL, d->calm_ns,
                                    read->end_ns) != NULL) {
        d->calm_ns = read->end_ns;
        d->lead = 0;
    }
    d->open = true;
    d->lead++;
    d->long_lived |=
        d->lead > 0 &&
        (double)read->start_ns - (double)d->calm_ns >= LOSSES_LASTING_NS;
    d->final_miss |= read->start_ns >= r->q->recall->final_ns;
    return first;
}

static void
difference_add_pass(struct difference *d, const struct run_calls *r,
                    uint32_t call)
{
    d->lead--;
    d->final_pass |=
        run_call_attempt(r, call)->start_ns >= r->q->recall->final_ns;
}

static void
difference_close(struct difference *d)
{
    d->open = d->long_lived = false;
}

static bool
difference_lasts(const struct difference *d)
{
    return d->open && (d->long_lived || (d->final_miss && !d->final_pass));
}

/* 'write' and 'read' are calls. A proven loss displaces the other anomalies. */
static void
sums_report(const struct run_calls *r, enum anomaly anomaly, uint32_t write,
            uint32_t read, const char *what, const char *symptom,
            struct losses *ret)
{
    if (ret->count > 0 && anomaly != ret->anomaly && anomaly != FOUND_LOST)
        return;
    if (anomaly != ret->anomaly)
        ret->count = 0;
    ret->anomaly = anomaly;
    ret->summed = true;
    ARRAY_GROW(ret->items, ret->count, ret->cap, 8);
    ret->items[ret->count++] = (struct loss){.write = r->of[write].attempt,
                                             .seen = MAP_NONE,
                                             .missed = r->of[read].attempt,
                                             .rival = MAP_NONE,
                                             .what = what,
                                             .symptom = symptom};
}

/* ---- counters ---- */

/* Returns how much of the indeterminate credits a read certainly has. */
static int64_t
sums_open_shown(const struct sum_entry *read)
{
    return MAX(read->amount - (read->high - read->open), 0);
}

/* Raises the bounds by the indeterminate credits that earlier reads had. */
static void
sums_raise_bounds(struct sum_entry *x, uint32_t count)
{
    const struct sum_entry *next = NULL;
    int64_t shown = 0;

    for (struct sum_entry *read = x; read < x + count; read++) {
        if (!read->read)
            continue;
        if (next != NULL && next->end < read->begin)
            shown += sums_open_shown(TAKE(next));
        read->low += shown;
        read->open -= shown;
        if (next == NULL && sum_excess(read) == 0 && sums_open_shown(read) > 0)
            next = read;
    }
}

/* Returns whether the counter grew by more than was added since the miss. */
static bool
sums_came_back(const struct sum_entry *miss, const struct sum_entry *read)
{
    return read->amount - miss->amount > read->high - miss->low - miss->open;
}

/* Returns the first read with a difference that lasts, or NULL. */
static const struct sum_entry *
sums_find_difference(const struct run_calls *r, const struct sum_entry *x,
                     uint32_t count, bool debits)
{
    const struct sum_entry *first = NULL, *miss = NULL;
    struct difference d = {0};

    for (const struct sum_entry *read = x; read < x + count; read++) {
        if (!read->read || r->of[read->call].weak)
            continue;
        if (debits ? sum_excess(read) == 0
                   : miss != NULL && miss->end < read->begin &&
                         sums_came_back(miss, read))
            difference_close(&d);
        if (debits ? sum_excess(read) == 0 : sum_excess(read) >= 0) {
            difference_add_pass(&d, r, read->call);
            continue;
        }
        miss = read;
        first = difference_add_miss(&d, r, read->call) ? read : first;
    }
    return difference_lasts(&d) ? first : NULL;
}

static void
sums_check_key(const struct run_calls *r, struct sum_entry *x, uint32_t count,
               struct losses *ret)
{
    const struct sum_entry *read, *write = NULL;
    bool debits = false, low;

    for (uint32_t i = 0; i < count; i++)
        debits |= !x[i].read && x[i].amount < 0;
    if (!debits)
        sums_raise_bounds(x, count);
    read = sums_find_difference(r, x, count, debits);
    for (const struct sum_entry *y = x; read != NULL && y < read; y++)
        if (!y->read && y->end < read->begin)
            write = y;
    if (write == NULL)
        return;
    low = sum_excess(read) < 0;
    sums_report(r,
                !debits ? FOUND_LOST
                : low   ? FOUND_SUM_LOW
                        : FOUND_SUM_HIGH,
                write->call, read->call,
                arena_printf(
                    r->q->arena,
                    "the last of the additions that make key %s at %s %" PRId64,
                    run_calls_text(r, x->key), low ? "least" : "most",
                    low ? read->low : read->high),
                arena_printf(r->q->arena,
                             "returned %" PRId64 ", a difference that lasted",
                             read->amount),
                ret);
}

void
lost_sums_find(const struct run_calls *r, struct losses *ret)
{
    CLEANUP(sums_release) struct sums all;

    sums_init(&all, r->calls, r->q->recall->table);
    for (uint32_t at = 0; at < all.count; at += sums_key_count(&all, at))
        sums_check_key(r, all.items + at, sums_key_count(&all, at), ret);
}

/* ---- accounts ---- */

static void
transfers_init(struct bank *b, const struct run_calls *r)
{
    bank_init(b, r->calls, r->q->recall->table);
    for (uint32_t i = 0; i < r->calls->count; i++)
        b->unsure[i] = r->of[i].effective;
}

static bool
transfers_is_read(const struct run_calls *r, uint32_t call)
{
    return access_first(r->calls, call).kind == ACCESS_READ &&
           r->calls->complete[call] != CALL_OPEN && !r->of[call].weak;
}

static struct difference
transfers_find_difference(const struct run_calls *r)
{
    CLEANUP(bank_release) struct bank b;
    struct difference d = {0};
    uint32_t open_at_miss = 0, passes = 0;
    char why[BANK_WHY_MAX];

    transfers_init(&b, r);
    for (uint32_t i = 0; i < r->calls->count; i++) {
        if (!transfers_is_read(r, i))
            continue;
        if (!bank_advance(&b, i))
            return (struct difference){0};
        if (!bank_explains(&b, i, why)) {
            difference_add_miss(&d, r, i);
            open_at_miss = b.open_count;
            passes = 0;
            continue;
        }
        difference_add_pass(&d, r, i);
        if (b.open_count == open_at_miss &&
            (b.unsettled_count == b.open_count ||
             ++passes >= TRANSFERS_PASSES_MIN))
            difference_close(&d);
    }
    return d;
}

/* Returns whether the read lacks some consecutive transfers up to 'last'. */
static bool
transfers_lacks_run(struct bank *b, uint32_t read, uint32_t last)
{
    uint32_t count = 0;
    bool lacks = false;
    char why[BANK_WHY_MAX];

    /* Without a deposit the total is wrong, and that passes. */
    while (!lacks && count <= last && count < TRANSFERS_LOST_MAX &&
           b->settled[last - count].from != 0) {
        bank_settle(b, &b->settled[last - count++], -1);
        lacks = bank_explains(b, read, why);
    }
    while (count > 0)
        bank_settle(b, &b->settled[last - --count], 1);
    return lacks;
}

/* Returns the last transfer of a loss that explains the read. NULL: there is
 * none, or a repeated transfer is the simpler explanation. */
static const struct transfer *
transfers_find_lost(struct bank *b, uint32_t read)
{
    uint32_t oldest =
        b->settled_count - MIN(b->settled_count, TRANSFERS_RECENT_MAX);

    for (uint32_t i = b->settled_count;
         i-- > oldest && b->settled[i].from != 0;) {
        if (bank_would_explain(b, read, &b->settled[i], -1))
            return &b->settled[i];
        if (bank_would_explain(b, read, &b->settled[i], 1))
            return NULL;
    }
    for (uint32_t i = b->settled_count; i-- > oldest;)
        if (transfers_lacks_run(b, read, i))
            return &b->settled[i];
    return NULL;
}

void
lost_transfers_find(const struct run_calls *r, struct losses *ret)
{
    const struct difference d = transfers_find_difference(r);
    CLEANUP(bank_release) struct bank b;
    const struct transfer *lost;

    transfers_init(&b, r);
    if (!difference_lasts(&d) || !bank_advance(&b, d.first) ||
        b.settled_count == 0)
        return;
    lost = transfers_find_lost(&b, d.first);
    if (lost != NULL)
        sums_report(r, FOUND_LOST, lost->call, d.first, "a transfer",
                    "returned balances as if transfers up to it were lost, a "
                    "difference that lasted",
                    ret);
    else
        sums_report(r, FOUND_WRONG_SUM, b.settled[b.settled_count - 1].call,
                    d.first, "the last transfer",
                    "returned balances that the transfers do not give, a "
                    "difference that lasted",
                    ret);
}

/* ---- maxima ---- */

struct maximum {
    struct difference difference;
    /* The highest increment that was acknowledged, and the next one to be. */
    struct increment {
        uint32_t call;
        int64_t value;
    } settled, pending, missed;
};

static void
maximum_access(struct maximum *m, const struct run_calls *r, uint32_t call,
               const struct access *a)
{
    const struct calls *c = r->calls;
    struct increment now = {call, INT64_MIN};

    value_to_int(c, a->value, &now.value);
    if (c->complete[m->pending.call] < c->invoke[call])
        m->settled = m->pending;
    if (a->kind == ACCESS_ADD && now.value > m->pending.value)
        m->pending = now;
    if (a->kind != ACCESS_READ || r->of[call].weak)
        return;
    if (now.value >= m->settled.value) {
        difference_close(&m->difference);
        difference_add_pass(&m->difference, r, call);
    } else if (difference_add_miss(&m->difference, r, call)) {
        m->missed = m->settled;
    }
}

void
lost_maxima_find(const struct run_calls *r, struct losses *ret)
{
    const struct calls *c = r->calls;
    CLEANUP(map_release) struct map keys = {0};
    CLEANUP_FREE struct maximum *all = NULL;
    uint32_t count = 0, cap = 0;
    struct access a;

    for (uint32_t call = 0; call < c->count; call++)
        for (uint32_t at = 0; access_next(c, call, &at, &a);) {
            uint32_t key =
                map_intern(&keys, (struct id128){c->key[call], a.key});

            if (key >= count) {
                ARRAY_GROW(all, count, cap, 8);
                all[count++] = (struct maximum){.settled.value = INT64_MIN,
                                                .pending.value = INT64_MIN};
            }
            if (a.shape == SHAPE_MAXIMUM)
                maximum_access(&all[key], r, call, &a);
        }
    for (uint32_t i = 0; i < count; i++)
        if (difference_lasts(&all[i].difference))
            sums_report(r, FOUND_LOST, all[i].missed.call,
                        all[i].difference.first,
                        arena_printf(r->q->arena, "the increment to %" PRId64,
                                     all[i].missed.value),
                        "returned less, as did all later reads", ret);
}
