/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Counters.
 *
 * Bounds, for any amounts: a read is at least what was surely added when it
 * began and at most what was perhaps added when it ended (below: with what is
 * negative counted the other way).  A read outside of them is INVALID.
 *
 * Exactly, if all amounts are equal: the k-th addition must stand after all
 * reads that saw fewer than k, and before all that saw k or more.  Additions
 * are put off until one must be: because of such a read, or because its answer
 * comes; then the one that is answered first goes.  Nothing is lost by waiting,
 * for what could have been done stays possible until it is answered.
 *
 * Which different amounts a read within the bounds saw is a subset sum, NP-hard
 * (Karp 1972): that is left to the general engines.
 *
 * Additions that answer the number are for counter-totals.c.
 */
#include "config.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "analyzer/calls/functions.h"
#include "analyzer/engines/exact.h"
#include "analyzer/engines/exact/counter-totals.h"
#include "base/buf.h"
#include "base/heap.h"

struct counter {
    const struct problem *p;
    const struct calls *c;
    struct budget *b;
    struct decision *d;
    struct survey *survey; /* or NULL */
    uint32_t base; /* a read that proves a later one too low, or EXACT_NONE */
    bool falls;    /* some amount is negative */
    bool surveyed[2]; /* a read was too low, too high */
    int64_t initial;
    int64_t amount;  /* of all additions; 0: they differ */
    uint64_t *adds;  /* answer and call, rising; open ones last */
    uint64_t *reads; /* as needed */
    uint32_t *by_invoke;
    uint32_t add_count, read_count;
    /* by number of additions k: the k-th stands in [first, last] */
    uint32_t *first, *last;
    struct heap heap;
    uint32_t *line; /* additions in order */
    uint32_t line_count;
    size_t bytes;
};

static int64_t
counter_amount(const struct counter *k, uint32_t call)
{
    int64_t n = 0;

    (void)value_to_int(k->c, k->c->a[call], &n);
    return n;
}

static int64_t
counter_seen(const struct counter *k, uint32_t read)
{
    int64_t n = 0;

    (void)value_to_int(k->c, k->c->result[read], &n);
    return n;
}

/* ---- the core of a read that is out of bounds ---- */

/* Reads before it that are tried as a beginning. */
#define COUNTER_BASES_MAX 64

/* What a read cannot be below, seen from an earlier one or from the start, with
 * the signs turned if it is too high. */
struct counter_bound {
    uint32_t base;  /* a read that was answered before, or EXACT_NONE */
    __int128 least; /* if of what is sure nothing happened */
    __int128 bound;
    struct exact_list sure; /* additions between them that raise it */
};

static int64_t
counter_sign(bool high)
{
    return high ? -1 : 1;
}

static void
counter_bound_from(const struct counter *k, uint32_t read, bool high,
                   uint32_t base, struct counter_bound *ret)
{
    const struct calls *c = k->c;
    int64_t sign = counter_sign(high);
    bool none = base == EXACT_NONE;

    ret->base = base;
    ret->sure.count = 0;
    ret->least = sign * (__int128)(none ? k->initial : counter_seen(k, base));
    ret->bound = 0;
    for (uint32_t i = 0; i < k->add_count; i++) {
        uint32_t call = k->by_invoke[i];
        __int128 n = sign * (__int128)counter_amount(k, call);

        if (c->invoke[call] > c->complete[read]) {
            break;
        }
        if (n < 0 && (none || c->complete[call] > c->invoke[base])) {
            ret->least += n;
        } else if (n > 0 && c->complete[call] < c->invoke[read] &&
                   (none || c->invoke[call] > c->complete[base])) {
            exact_list_add(&ret->sure, call);
            ret->bound += n;
        }
    }
    ret->bound += ret->least;
}

static int
counter_compare_size(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;

    return *x < *y ? 1 : *x > *y ? -1 : 0;
}

/* Of the sure additions the fewest that put the bound above what was seen; the
 * first of the list then.  Returns how many, or CALL_OPEN. */
static uint32_t
counter_fewest(const struct counter *k, __int128 seen, struct counter_bound *b)
{
    uint32_t count = b->sure.count, taken = 0;
    CLEANUP_FREE uint64_t *sorted =
        xrealloc(NULL, ((size_t)count + 1) * 2 * sizeof(*sorted));

    if (b->bound <= seen) {
        return CALL_OPEN;
    }
    for (uint32_t i = 0; i < count; i++) {
        int64_t n = counter_amount(k, b->sure.items[i]);
        sorted[2 * i] = n < 0 ? -(uint64_t)n : (uint64_t)n;
        sorted[2 * i + 1] = b->sure.items[i];
    }
    qsort(sorted, count, 2 * sizeof(*sorted), counter_compare_size);
    for (__int128 sum = b->least; sum <= seen; taken++) {
        sum += sorted[2 * taken];
        b->sure.items[taken] = (uint32_t)sorted[2 * taken + 1];
    }
    return taken;
}

/* Names the addition whose amount is the excess, unless another one has that
 * amount too: one that failed may have been applied. Equal amounts tell
 * nothing. */
static void
counter_put_excess(const struct counter *k, uint32_t read, __int128 excess,
                   struct buf *out)
{
    const struct calls *c = k->c;
    uint32_t call = EXACT_NONE, count = 0;

    for (uint32_t i = 0; k->amount == 0 && i < k->add_count; i++) {
        if (c->invoke[k->by_invoke[i]] < c->complete[read] &&
            counter_amount(k, k->by_invoke[i]) == excess) {
            call = k->by_invoke[i];
            count++;
        }
    }
    if (count == 1 && calls_failed(c, c->key[call], c->a[call]) == 0)
        buf_printf(out, "; the excess is the amount of '%s' (%s %u)",
                   exact_call(c, call).text, calls_unit(c), c->line[call]);
    else if (count > 0)
        buf_puts(out, "; the excess singles out no addition");
}

/*
 * With the read those sure additions that are needed, whatever the others did;
 * counted from an earlier read if they are fewer then.  None can be left out:
 * the largest go first.
 */
static void
counter_invalid(struct counter *k, uint32_t read, bool high, struct decision *d)
{
    CLEANUP(buf_release) struct buf excess = {.max = 512};
    struct counter_bound b = {0}, best = {0};
    int64_t sign = counter_sign(high);
    __int128 seen = sign * (__int128)counter_seen(k, read);
    uint32_t fewest, tried = 0;

    counter_bound_from(k, read, high, k->base, &best);
    fewest = counter_fewest(k, seen, &best) + (k->base != EXACT_NONE);
    if (k->base != EXACT_NONE)
        d->former = FOUND_NON_LINEARIZABLE;
    for (uint32_t i = k->p->count; i-- > 0 && tried < COUNTER_BASES_MAX;) {
        uint32_t base = problem_call(k->p, i);

        if (k->c->function[base] != COUNTER_READ ||
            k->c->complete[base] >= k->c->invoke[read]) {
            continue;
        }
        tried++;
        counter_bound_from(k, read, high, base, &b);
        uint32_t count = counter_fewest(k, seen, &b);
        if (count != CALL_OPEN && count + 1 < fewest) {
            struct counter_bound worse = best;
            best = b;
            b = worse;
            fewest = count + 1;
        }
    }
    best.sure.count = fewest - (best.base != EXACT_NONE);
    exact_list_add(&best.sure, best.base);
    exact_list_add(&best.sure, read);
    bool none = best.base == EXACT_NONE;
    if (high)
        counter_put_excess(k, read, best.bound - seen, &excess);
    exact_invalid(exact_found(d, high ? FOUND_COUNTER_HIGH : FOUND_COUNTER_LOW),
                  best.sure.items, best.sure.count,
                  "'%s' is too %s: %s%s%sit cannot be %s %" PRId64 "%s",
                  exact_call(k->c, read).text, high ? "high" : "low",
                  none ? "" : "after '",
                  none ? "" : exact_call(k->c, best.base).text,
                  none ? "" : "' ", high ? "above" : "below",
                  (int64_t)(sign * best.bound), buf_text(&excess));
    d->core_firm = xcalloc(d->core_count, sizeof(*d->core_firm));
    memset(d->core_firm, true, d->core_count);
    exact_list_release(&best.sure);
    exact_list_release(&b.sure);
}

/* Marks a read that is out of bounds. The first on each side is an example. */
static void
counter_survey_read(struct counter *k, uint32_t read, bool high)
{
    if (!k->surveyed[high])
        counter_invalid(k, read, high, survey_add(k->survey));
    k->surveyed[high] = k->survey->wrong_reads[read] = true;
}

/* ---- bounds ---- */

static bool
counter_bounds(struct counter *k)
{
    const struct calls *c = k->c;
    /* Sums of positive and negative amounts: surely added at the invocations of
     * reads; perhaps added at their answers, kept by read. */
    __int128 sure[2] = {0}, maybe[2] = {0};
    uint32_t ended = 0, begun = 0;
    CLEANUP_FREE __int128 *at_invoke =
        xrealloc(NULL, 2 * ((size_t)k->read_count + 1) * sizeof(*at_invoke));

    for (uint32_t i = 0; i < k->read_count; i++) {
        uint32_t read = (uint32_t)k->reads[i]; /* by invocation */
        while (ended < k->add_count && k->adds[ended] >> 32 < c->invoke[read]) {
            int64_t n = counter_amount(k, (uint32_t)k->adds[ended++]);
            sure[n < 0] += n;
        }
        at_invoke[2 * i] = sure[0];
        at_invoke[2 * i + 1] = sure[1];
        k->reads[i] = (uint64_t)c->complete[read] << 32 | i;
    }
    CLEANUP_FREE uint32_t *calls =
        xrealloc(NULL, ((size_t)k->read_count + 1) * sizeof(*calls));
    for (uint32_t i = 0, at = 0; i < k->p->count; i++) {
        uint32_t call = problem_call(k->p, i);
        if (c->function[call] == COUNTER_READ &&
            c->complete[call] != CALL_OPEN) {
            calls[at++] = call;
        }
    }
    if (!exact_sort(k->reads, k->read_count, k->b, k->d)) {
        return false;
    }
    for (uint32_t i = 0; i < k->read_count; i++) {
        uint32_t at = (uint32_t)k->reads[i], read = calls[at];
        while (begun < k->add_count &&
               c->invoke[k->by_invoke[begun]] < c->complete[read]) {
            int64_t n = counter_amount(k, k->by_invoke[begun++]);
            maybe[n < 0] += n;
        }
        __int128 low = k->initial + at_invoke[2 * at] + maybe[1];
        __int128 high = k->initial + maybe[0] + at_invoke[2 * at + 1];
        if (low < INT64_MIN || high > INT64_MAX) {
            exact_unknown(k->d, "the sums pass 64 bits");
            return false;
        }
        int64_t seen = counter_seen(k, read);
        if ((seen < low || seen > high) && k->survey != NULL) {
            counter_survey_read(k, read, seen > high);
        } else if (seen < low || seen > high) {
            counter_invalid(k, read, seen > high, k->d);
            return false;
        }
        k->reads[i] = (uint64_t)(uint32_t)i << 32 | read;
    }
    return true;
}

/* ---- floors ---- */

/* Of each read, by response: its value without the acknowledged additions that
 * it may include. 'best' is the read up to this one with the most. */
struct counter_floor {
    __int128 surplus;
    uint32_t best;
};

static void
counter_rank_floor(struct counter_floor *floors, uint32_t at)
{
    uint32_t before = at == 0 ? 0 : floors[at - 1].best;

    floors[at].best =
        floors[at].surplus >= floors[before].surplus ? at : before;
}

/* Takes an addition off the last reads, which it may have preceded. */
static void
counter_lower_floors(const struct counter *k, struct counter_floor *floors,
                     uint32_t count, uint32_t add)
{
    uint32_t at = count;

    while (at > 0 &&
           k->c->complete[(uint32_t)k->reads[at - 1]] > k->c->invoke[add])
        at--;
    for (; at < count; at++) {
        floors[at].surplus -= counter_amount(k, add);
        counter_rank_floor(floors, at);
    }
}

/* Each indeterminate addition widens the bounds for good. But a counter that
 * only rises is at least an earlier read plus what was added since. */
static bool
counter_floors(struct counter *k)
{
    const struct calls *c = k->c;
    CLEANUP_FREE struct counter_floor *floors =
        xcalloc(k->read_count + 1ul, sizeof(*floors));
    uint32_t count = 0, ended = 0;
    __int128 sure = 0, all = k->initial;

    for (uint32_t i = 0; i < k->add_count; i++)
        all += counter_amount(k, k->by_invoke[i]);
    for (uint32_t i = 0; !k->falls && all <= INT64_MAX && i < k->p->count;
         i++) {
        uint32_t call = problem_call(k->p, i);

        if (i % EXACT_POLL_CALLS == 0 && exact_expired(k->b, k->d))
            return false;
        for (; count < k->read_count &&
               c->complete[(uint32_t)k->reads[count]] < c->invoke[call];
             count++) {
            uint32_t read = (uint32_t)k->reads[count];
            bool wrong = k->survey != NULL && k->survey->wrong_reads[read];

            floors[count].surplus =
                (wrong ? INT64_MIN : counter_seen(k, read)) - sure;
            counter_rank_floor(floors, count);
        }
        for (; ended < k->add_count && k->adds[ended] >> 32 < c->invoke[call];
             ended++) {
            sure += counter_amount(k, (uint32_t)k->adds[ended]);
            counter_lower_floors(k, floors, count, (uint32_t)k->adds[ended]);
        }
        if (count == 0 || c->function[call] != COUNTER_READ ||
            c->complete[call] == CALL_OPEN ||
            counter_seen(k, call) >=
                floors[floors[count - 1].best].surplus + sure)
            continue;
        k->base = (uint32_t)k->reads[floors[count - 1].best];
        if (k->survey == NULL) {
            counter_invalid(k, call, false, k->d);
            return false;
        }
        counter_survey_read(k, call, false);
    }
    return true;
}

/* ---- equal amounts ---- */

/* How many additions a read saw; its place in the order of reads. */
static bool
counter_level(const struct counter *k, uint32_t read, uint32_t *ret)
{
    __int128 sum = (__int128)counter_seen(k, read) - k->initial;

    if (k->amount == 0 || sum % k->amount != 0 || sum / k->amount < 0 ||
        sum / k->amount > k->add_count) {
        return false;
    }
    *ret = (uint32_t)(sum / k->amount);
    return true;
}

/* The ranks between which the k-th addition stands, and the reads by level.
 * False: INVALID. */
static bool
counter_windows(struct counter *k, uint32_t *ret_most)
{
    const struct calls *c = k->c;
    uint32_t level;

    *ret_most = 0;
    for (uint32_t i = 0; i <= k->add_count + 1; i++) {
        k->first[i] = 0;
        k->last[i] = CALL_OPEN;
    }
    for (uint32_t i = 0; i < k->read_count; i++) {
        uint32_t read = (uint32_t)k->reads[i];
        if (!counter_level(k, read, &level)) {
            exact_invalid(k->d, &read, 1,
                          "'%s': no number of additions gives this value, "
                          "since each adds %" PRId64,
                          exact_call(c, read).text, k->amount);
            return false;
        }
        k->reads[i] = (uint64_t)level << 32 | read;
        *ret_most = level > *ret_most ? level : *ret_most;
        if (c->invoke[read] > k->first[level + 1]) {
            k->first[level + 1] = c->invoke[read];
        }
        if (c->complete[read] < k->last[level]) {
            k->last[level] = c->complete[read];
        }
    }
    for (uint32_t i = 1; i <= k->add_count + 1; i++) {
        k->first[i] =
            k->first[i - 1] > k->first[i] ? k->first[i - 1] : k->first[i];
    }
    for (uint32_t i = k->add_count + 1; i > 0; i--) {
        k->last[i - 1] =
            k->last[i] < k->last[i - 1] ? k->last[i] : k->last[i - 1];
    }
    return true;
}

/* True: there is an order, in 'line'. */
static bool
counter_schedule(struct counter *k, uint32_t most)
{
    const struct calls *c = k->c;
    uint32_t begun = 0, ended = 0;
    CLEANUP_FREE uint8_t *done = xcalloc((size_t)c->count + 1, 1);

    for (;;) {
        while (ended < k->add_count && done[(uint32_t)k->adds[ended]]) {
            ended++;
        }
        uint32_t next = k->line_count + 1;
        uint32_t answer =
            ended < k->add_count ? (uint32_t)(k->adds[ended] >> 32) : CALL_OPEN;
        uint32_t needed = next <= most ? k->last[next] : CALL_OPEN;
        uint32_t at = answer < needed ? answer : needed;
        if (at == CALL_OPEN) {
            return true;
        }
        while (begun < k->add_count && c->invoke[k->by_invoke[begun]] <= at) {
            uint32_t call = k->by_invoke[begun++];
            heap_push(&k->heap, heap_pair(c->complete[call], call));
        }
        if (k->heap.count == 0 || k->first[next] > at) {
            return false;
        }
        uint32_t call = (uint32_t)heap_pop(&k->heap);
        done[call] = 1;
        k->line[k->line_count++] = call;
    }
}

static void
counter_order(struct counter *k)
{
    uint32_t *order = xrealloc(
        NULL, ((size_t)k->read_count + k->line_count + 1) * sizeof(*order));
    uint32_t count = 0, line = 0;

    for (uint32_t i = 0; i < k->read_count; i++) {
        for (; line < k->reads[i] >> 32; line++) {
            order[count++] = k->line[line];
        }
        order[count++] = (uint32_t)k->reads[i];
    }
    for (; line < k->line_count; line++) {
        order[count++] = k->line[line];
    }
    exact_valid(k->d, order, count);
}

static void
counter_exact(struct counter *k)
{
    uint32_t most;

    if (k->amount == 0) {
        exact_unknown(k->d, "the amounts differ; every read is in bounds");
    } else if (counter_windows(k, &most) &&
               exact_sort(k->reads, k->read_count, k->b, k->d)) {
        if (counter_schedule(k, most)) {
            counter_order(k);
        } else {
            exact_invalid_all(k->d, k->p,
                              "the reads contradict each other, although "
                              "each of them is in bounds");
        }
    }
}

/* ---- the calls ---- */

static bool
counter_read_calls(struct counter *k)
{
    const struct calls *c = k->c;
    int64_t n;

    for (uint32_t i = 0; i < k->p->count; i++) {
        uint32_t call = problem_call(k->p, i);
        bool read = c->function[call] == COUNTER_READ;
        if (read && c->complete[call] == CALL_OPEN) {
            continue;
        }
        if (!value_to_int(c, (read ? c->result : c->a)[call], &n)) {
            exact_unknown(k->d, "'%s' is about no integer",
                          exact_call(c, call).text);
            return false;
        }
        if (read) {
            k->reads[k->read_count++] = call;
            continue;
        }
        if (n == 0 && c->complete[call] == CALL_OPEN) {
            continue;
        }
        k->falls |= n < 0;
        k->amount = k->add_count == 0 || k->amount == n ? n : 0;
        k->adds[k->add_count] = (uint64_t)c->complete[call] << 32 | call;
        k->by_invoke[k->add_count++] = call;
    }
    k->amount = k->add_count == 0 ? 1 : k->amount;
    return exact_sort(k->adds, k->add_count, k->b, k->d);
}

static void
counter_check(const struct problem *p, struct budget *b, struct survey *survey,
              struct decision *ret)
{
    struct counter k = {.p = p,
                        .c = p->calls,
                        .b = b,
                        .d = ret,
                        .survey = survey,
                        .base = EXACT_NONE};
    size_t most = (size_t)p->count + 2;
    bool totals = false;

    if (p->calls->initial != VALUE_ABSENT &&
        !value_to_int(p->calls, p->calls->initial, &k.initial)) {
        exact_unknown(ret, "the initial value is not an integer");
        return;
    }
    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i);
        if (k.c->key[call] != k.c->key[problem_call(p, 0)]) {
            exact_unknown(ret, "the calls have several keys");
            return;
        }
        totals |= k.c->function[call] == COUNTER_ADD_GET;
    }
    if (totals) {
        counter_totals_decide(p, k.initial, b, ret);
        return;
    }
    k.bytes = most * (3 * sizeof(uint64_t) + 4 * sizeof(uint32_t) +
                      2 * sizeof(__int128) + 2 * sizeof(uint32_t)) +
              p->calls->count;
    if (!exact_take(b, k.bytes, ret)) {
        return;
    }
    k.adds = xrealloc(NULL, most * sizeof(*k.adds));
    k.reads = xrealloc(NULL, most * sizeof(*k.reads));
    k.by_invoke = xrealloc(NULL, most * sizeof(*k.by_invoke));
    k.first = xrealloc(NULL, most * sizeof(*k.first));
    k.last = xrealloc(NULL, most * sizeof(*k.last));
    k.line = xrealloc(NULL, most * sizeof(*k.line));
    if (counter_read_calls(&k) && counter_bounds(&k) && counter_floors(&k) &&
        survey == NULL) {
        counter_exact(&k);
    }
    free(k.adds);
    free(k.reads);
    free(k.heap.items);
    free(k.by_invoke);
    free(k.first);
    free(k.last);
    free(k.line);
    budget_give(b, k.bytes);
}

static void
counter_decide(const struct problem *p, struct budget *b, struct decision *ret)
{
    counter_check(p, b, NULL, ret);
}

static bool
counter_survey(const struct problem *p, struct budget *b, struct survey *ret)
{
    CLEANUP(decision_release) struct decision unused = {0};

    counter_check(p, b, ret, &unused);
    return false;
}

const struct engine_ops engine_counter = {
    .name = "counter",
    .description = "reads within bounds; equal amounts exactly",
    .decide = counter_decide,
    .survey = counter_survey,
};
