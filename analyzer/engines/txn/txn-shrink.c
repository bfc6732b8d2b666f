/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the core of an INVALID 1-minimal: whatever call is left out of it, it
 * is not INVALID any more.  By delta debugging (Zeller and Hildebrandt 2002):
 * pieces of falling size are left out, down to single calls, until no single
 * one can go; first while the rest shows the same anomaly, then while it shows
 * any.
 *
 * Where several wrote a value that was read, the core has all that the read may
 * have seen (txn-writers.h).
 */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "analyzer/engines/txn/txn-run.h"
#include "analyzer/engines/txn/txn-writers.h"
#include "base/arena.h"

/* Calls judged in all, per call of the first core and besides: the cores of
 * cycles are small, those without a cycle may be the whole history. */
#define SHRINK_CALLS_MAX 1000000
#define SHRINK_CALLS_PER_CALL 16
#define SHRINK_STEPS_AS_CALL 64 /* so many count as one more call judged */

struct txn_shrink {
    struct txn_runner run;
    const struct calls *calls;
    const struct decision *first;
    uint32_t *core, count, *rest;
    bool *twin; /* per call: others appended a value of it, too; or NULL */
    uint64_t judged, judged_max;
    bool any; /* anomaly will do */
    bool stopped;
};

static bool
txn_shrink_is_nameless(const struct decision *d)
{
    return d->anomaly == FOUND_NO_ORDER;
}

static bool
txn_shrink_same(const struct txn_shrink *s, const struct decision *d)
{
    return d->verdict == VERDICT_INVALID && d->anomaly == s->first->anomaly &&
           (txn_shrink_is_nameless(d) ||
            strcmp(d->txn.suffix, s->first->txn.suffix) == 0);
}

/* Judges the core without 'count' calls from 'from' on; keeps that if it shows
 * the same. */
static bool
txn_shrink_without(struct txn_shrink *s, uint32_t from, uint32_t count)
{
    struct problem p = {.calls = s->calls,
                        .members = s->rest,
                        .count = s->count - count,
                        .key = VALUE_ABSENT};
    struct decision d = {.verdict = VERDICT_UNKNOWN};
    uint64_t steps = s->run.budget->steps;
    bool same;

    for (uint32_t i = from; s->twin != NULL && i < from + count; i++) {
        if (s->twin[s->core[i]]) {
            return false;
        }
    }
    s->judged += s->count;
    if (s->judged > s->judged_max || budget_expired(s->run.budget)) {
        s->stopped = true;
        return false;
    }
    memcpy(s->rest, s->core, from * sizeof(*s->rest));
    memcpy(s->rest + from, s->core + from + count,
           (s->count - from - count) * sizeof(*s->rest));
    txn_run(&s->run, &p, s->run.level, !s->any, &d);
    s->judged += (s->run.budget->steps - steps) / SHRINK_STEPS_AS_CALL;
    same = s->any ? d.verdict == VERDICT_INVALID : txn_shrink_same(s, &d);
    decision_release(&d);
    if (same) {
        uint32_t *core = s->core;

        s->core = s->rest;
        s->rest = core;
        s->count -= count;
    }
    return same;
}

/* Pieces of this size, from the last on. */
static bool
txn_shrink_pass(struct txn_shrink *s, uint32_t size)
{
    bool smaller = false;

    for (uint32_t end = s->count; end > 0 && !s->stopped;) {
        uint32_t from = end > size ? end - size : 0;

        smaller = txn_shrink_without(s, from, end - from) || smaller;
        end = from;
    }
    return smaller;
}

/*
 * The smallest core decides what is shown.  When it shows another anomaly than
 * the whole history, the headline says both.
 */
static void
txn_shrink_words(const struct txn_shrink *s, struct decision *d,
                 struct decision *again)
{
    if (!txn_shrink_same(s, again) && !txn_shrink_is_nameless(d) &&
        !txn_shrink_is_nameless(again)) {
        again->txn.part = again->anomaly;
        again->txn.part_suffix = again->txn.suffix;
        again->anomaly = d->anomaly;
        again->txn.suffix = d->txn.suffix;
    }
    again->steps = d->steps;
    again->peak_bytes = d->peak_bytes;
    decision_release(d);
    *d = *again;
}

static void
txn_shrink_passes(struct txn_shrink *s)
{
    for (uint32_t size = s->count / 2; size > 1 && !s->stopped; size /= 2) {
        txn_shrink_pass(s, size);
    }
    while (!s->stopped && txn_shrink_pass(s, 1)) {
    }
    s->any = true;
    while (!s->stopped && txn_shrink_pass(s, 1)) {
    }
}

/* Where several appended one value, none of them can be left out: what was read
 * of it would seem to be of the others.  Of a register the read is left out
 * with them.  False: values repeat, or that is not known. */
static bool
txn_shrink_twins(struct txn_shrink *s, const struct problem *p,
                 struct txn_writers *writers)
{
    bool lists = strncmp(p->calls->model->name, "list-append", 11) == 0;
    bool repeats = false;
    struct txn_case t;

    bool whole = txn_case_init(&t, p, s->run.budget, s->run.level, false);
    for (uint32_t i = 0; whole && i < t.write_count; i++) {
        repeats |= t.writes[i].ambiguous || t.writes[i].value == VALUE_NIL;
    }
    if (repeats && !lists) {
        txn_writers_init(writers, &t);
        /* An anomaly with a name rests on no repeated value. */
        writers->by_time =
            s->any && txn_level_info(s->run.level)->order == ORDER_REAL_TIME;
        s->run.writers = writers;
    } else if (repeats && t.ambiguous != TXN_NONE) {
        s->twin = xcalloc((size_t)p->calls->count + 1, sizeof(*s->twin));
        for (uint32_t i = 0; i < t.write_count; i++) {
            s->twin[txn_case_call(&t, t.writes[i].txn)] |=
                t.writes[i].ambiguous;
        }
    }
    txn_case_release(&t);
    return whole && !repeats;
}

/* A core that is not invalid by itself lacks something: then it is all. */
static void
txn_shrink_begin(struct txn_shrink *s, const struct problem *p,
                 struct decision *d)
{
    struct problem core = {.calls = p->calls,
                           .members = d->core,
                           .count = d->core_count,
                           .key = VALUE_ABSENT};
    struct decision again = {.verdict = VERDICT_UNKNOWN};

    if (d->core_count > 0) {
        txn_run(&s->run, &core, s->run.level, false, &again);
    }
    if ((again.verdict != VERDICT_INVALID || s->twin != NULL) &&
        !budget_expired(s->run.budget) && d->core_count != 1) {
        free(d->core);
        d->core = xcalloc((size_t)p->count + 1, sizeof(*d->core));
        d->core_count = p->count;
        for (uint32_t i = 0; i < p->count; i++) {
            d->core[i] = problem_call(p, i);
        }
    }
    decision_release(&again);
    s->count = d->core_count;
    s->judged_max =
        SHRINK_CALLS_MAX + SHRINK_CALLS_PER_CALL * (uint64_t)s->count;
    s->core = xcalloc((size_t)s->count + 1, sizeof(*s->core));
    s->rest = xcalloc((size_t)s->count + 1, sizeof(*s->rest));
    memcpy(s->core, d->core, s->count * sizeof(*s->core));
}

/* Judges what is left of the core, with words. */
static bool
txn_shrink_describe(const struct txn_shrink *s, struct decision *ret)
{
    struct problem core = {.calls = s->calls,
                           .members = s->core,
                           .count = s->count,
                           .key = VALUE_ABSENT};

    *ret = (struct decision){.verdict = VERDICT_UNKNOWN};
    txn_run(&s->run, &core, s->run.level, true, ret);
    if (ret->verdict != VERDICT_INVALID) {
        decision_release(ret); /* no time */
        return false;
    }
    return true;
}

/* No single cycle refutes all the writers that a read may have seen: the
 * headline gets that of one of them. */
static void
txn_shrink_example(struct txn_shrink *s, struct decision *d)
{
    struct decision one;

    s->run.writers = NULL;
    s->any = true;
    s->stopped = false;
    s->judged = 0;
    txn_shrink_passes(s);
    if (s->count < d->core_count && txn_shrink_describe(s, &one)) {
        if (!txn_shrink_is_nameless(&one)) {
            anomaly_say(d->headline, sizeof(d->headline),
                        "a value that was read has several writers, and none "
                        "fits; for example: %.398s",
                        one.headline);
            d->txn.named = TAKE(one.txn.named);
            d->txn.named_count = one.txn.named_count;
        }
        decision_release(&one);
    }
}

bool
txn_shrink(const struct txn_runner *run, const struct problem *p,
           struct decision *d)
{
    struct txn_shrink shrink = {.run = *run,
                                .calls = p->calls,
                                .first = d,
                                .any = txn_shrink_is_nameless(d)};
    struct txn_shrink *s = &shrink;
    CLEANUP(txn_writers_release) struct txn_writers writers = {0};
    struct decision again;

    bool unique = txn_shrink_twins(s, p, &writers);
    txn_shrink_begin(s, p, d);
    txn_shrink_passes(s);
    if ((s->count < d->core_count || txn_shrink_is_nameless(d)) &&
        txn_shrink_describe(s, &again)) {
        txn_shrink_words(s, d, &again);
    }
    if (s->run.writers != NULL && txn_shrink_is_nameless(d)) {
        txn_shrink_example(s, d);
    }
    free(s->core);
    free(s->rest);
    free(s->twin);
    return unique;
}
