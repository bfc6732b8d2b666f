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

#include "analyzer/engines/txn-writers.h"
#include "harness/base/arena.h"

/* Calls judged in all, per call of the first core and besides: the cores of
 * cycles are small, those without a cycle may be the whole history. */
#define SHRINK_CALLS_MAX 1000000
#define SHRINK_CALLS_PER_CALL 16
/* What a part of the history, or another level, may cost beside twice what the
 * verdict did: either may be far harder, and only the words depend on it. */
#define SHRINK_STEPS 10000000
#define SHRINK_STEPS_PER_CALL 1000
#define SHRINK_STEPS_AS_CALL 64 /* so many count as one more call judged */

struct txn_shrink {
    txn_judge *judge;
    enum txn_level level;
    const struct calls *calls;
    struct budget *budget;
    const struct decision *first;
    uint32_t *core, count, *rest;
    bool *twin; /* per call: others appended a value of it, too; or NULL */
    const struct txn_writers *writers; /* where values of registers repeat */
    uint64_t judged, judged_max;
    uint64_t steps_max;    /* of a run; 0: the budget alone ends it */
    const char *undecided; /* the first level that took more */
    bool any;              /* anomaly will do */
    bool stopped;
};

/* One run of the engine over a case of its own; *ret comes zeroed.  Without
 * 'words' an INVALID that no cheap look finds has no description. */
static void
txn_shrink_run(const struct txn_shrink *s, const struct problem *p,
               enum txn_level level, bool words, struct decision *ret)
{
    struct budget *b = s->budget;
    uint64_t given = b->steps_max;
    struct txn_case t;

    if (s->steps_max != 0 && (given == 0 || b->steps + s->steps_max < given)) {
        b->steps_max = b->steps + s->steps_max;
    }
    bool whole = txn_case_init(&t, p, b, level, words);
    t.writers = p->count < p->calls->count ? s->writers : NULL;
    if (!whole || !s->judge(&t, ret)) {
        txn_case_give_up(&t, ret);
    }
    ret->steps = t.op_count;
    ret->peak_bytes = b->peak_bytes;
    b->steps_max = given;
    txn_case_release(&t);
}

/* How much of the headline is the anomaly's name, with a comma. */
static size_t
txn_shrink_name(const struct decision *d)
{
    const char *comma = strchr(d->headline, ',');

    return comma == NULL ? 0 : (size_t)(comma - d->headline) + 1;
}

static bool
txn_shrink_same(const struct txn_shrink *s, const struct decision *d)
{
    return d->verdict == VERDICT_INVALID &&
           strncmp(s->first->headline, d->headline,
                   txn_shrink_name(s->first)) == 0;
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
    uint64_t steps = s->budget->steps;
    bool same;

    for (uint32_t i = from; s->twin != NULL && i < from + count; i++) {
        if (s->twin[s->core[i]]) {
            return false;
        }
    }
    s->judged += s->count;
    if (s->judged > s->judged_max || budget_expired(s->budget)) {
        s->stopped = true;
        return false;
    }
    memcpy(s->rest, s->core, from * sizeof(*s->rest));
    memcpy(s->rest + from, s->core + from + count,
           (s->count - from - count) * sizeof(*s->rest));
    txn_shrink_run(s, &p, s->level, !s->any, &d);
    s->judged += (s->budget->steps - steps) / SHRINK_STEPS_AS_CALL;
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
    const char *whole = strstr(d->headline, ": ");
    const char *rest = strstr(again->headline, ": ");
    char text[2 * DECISION_HEADLINE_MAX];

    if (!txn_shrink_same(s, again) && whole != NULL && rest != NULL) {
        snprintf(text, sizeof(text), "%.*s; its smallest part shows %.*s%s",
                 (int)(whole - d->headline), d->headline,
                 (int)txn_shrink_name(again) - 1, again->headline, rest);
        snprintf(again->headline, sizeof(again->headline), "%.*s",
                 DECISION_HEADLINE_MAX - 1, text);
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
 * with them. */
static void
txn_shrink_twins(struct txn_shrink *s, const struct problem *p,
                 struct txn_writers *writers)
{
    bool lists = strncmp(p->calls->model->name, "list-append", 11) == 0;
    bool repeats = false;
    struct txn_case t;

    if (txn_case_init(&t, p, s->budget, s->level, false)) {
        for (uint32_t i = 0; i < t.write_count; i++) {
            repeats |= t.writes[i].ambiguous || t.writes[i].value == VALUE_NIL;
        }
    }
    if (repeats && !lists) {
        txn_writers_init(writers, &t);
        /* An anomaly with a name rests on no repeated value. */
        writers->by_time =
            s->any && txn_level_info(s->level)->order == ORDER_REAL_TIME;
        s->writers = writers;
    } else if (repeats && t.ambiguous != TXN_NONE) {
        s->twin = xcalloc((size_t)p->calls->count + 1, sizeof(*s->twin));
        for (uint32_t i = 0; i < t.write_count; i++) {
            s->twin[txn_case_call(&t, t.writes[i].txn)] |=
                t.writes[i].ambiguous;
        }
    }
    txn_case_release(&t);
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
        txn_shrink_run(s, &core, s->level, false, &again);
    }
    if ((again.verdict != VERDICT_INVALID || s->twin != NULL) &&
        !budget_expired(s->budget) && d->core_count != 1) {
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
txn_shrink_left_is_invalid(const struct txn_shrink *s, struct decision *ret)
{
    struct problem core = {.calls = s->calls,
                           .members = s->core,
                           .count = s->count,
                           .key = VALUE_ABSENT};

    *ret = (struct decision){.verdict = VERDICT_UNKNOWN};
    txn_shrink_run(s, &core, s->level, true, ret);
    if (ret->verdict != VERDICT_INVALID) {
        decision_release(ret); /* no time */
        return false;
    }
    return true;
}

static bool
txn_shrink_is_nameless(const struct decision *d)
{
    return txn_shrink_name(d) == 0 || strncmp(d->headline, "no order", 8) == 0;
}

/* No single cycle refutes all the writers that a read may have seen: the
 * headline gets that of one of them. */
static void
txn_shrink_example(struct txn_shrink *s, struct decision *d)
{
    size_t len = strlen(d->headline);
    struct decision one;

    s->writers = NULL;
    s->any = true;
    s->stopped = false;
    s->judged = 0;
    txn_shrink_passes(s);
    if (s->count < d->core_count && txn_shrink_left_is_invalid(s, &one)) {
        const char *words = strstr(one.headline, ": ");

        if (words != NULL) {
            snprintf(d->headline + len, sizeof(d->headline) - len,
                     ": a value that was read has several writers, and none "
                     "fits; for example%.400s",
                     words);
        }
        decision_release(&one);
    }
}

static void
txn_shrink(struct txn_shrink *s, const struct problem *p, struct decision *d)
{
    CLEANUP(txn_writers_release) struct txn_writers writers = {0};
    struct decision again;

    s->first = d;
    s->any = txn_shrink_is_nameless(d);
    txn_shrink_twins(s, p, &writers);
    txn_shrink_begin(s, p, d);
    txn_shrink_passes(s);
    if ((s->count < d->core_count || txn_shrink_is_nameless(d)) &&
        txn_shrink_left_is_invalid(s, &again)) {
        txn_shrink_words(s, d, &again);
    }
    if (s->writers != NULL && txn_shrink_is_nameless(d)) {
        txn_shrink_example(s, d);
    }
    s->writers = NULL;
    free(s->core);
    free(s->rest);
    free(s->twin);
}

/* ---- what holds ---- */

/* Whether the whole is valid at another level. */
static bool
txn_shrink_holds(struct txn_shrink *s, const struct problem *p,
                 enum txn_base base, enum txn_order order, const char **ret)
{
    struct decision d = {.verdict = VERDICT_UNKNOWN};
    enum txn_level level = txn_level_with(base, order);

    if (level == LEVEL_COUNT) {
        return false;
    }
    *ret = txn_level_info(level)->name;
    txn_shrink_run(s, p, level, false, &d);
    if (d.verdict == VERDICT_UNKNOWN && s->undecided == NULL) {
        s->undecided = *ret;
    }
    bool holds = d.verdict == VERDICT_VALID;
    decision_release(&d);
    return holds;
}

/* The strongest levels that hold, in the headline behind the one that does not:
 * one that honours less of an order, and one that asks less of the data. */
static void
txn_shrink_left(struct txn_shrink *s, const struct problem *p,
                struct decision *d)
{
    const struct txn_level_info *level = txn_level_info(s->level);
    char *behind = strstr(d->headline, ", so not ");
    const char *names[2] = {NULL, NULL};
    char text[2 * DECISION_HEADLINE_MAX];
    CLEANUP(buf_release) struct buf holds = {.max = DECISION_HEADLINE_MAX};
    unsigned count = 0;

    for (unsigned o = level->order; o-- > 0 && count == 0;) {
        count +=
            txn_shrink_holds(s, p, level->base, (enum txn_order)o, &names[0]);
    }
    for (unsigned o = level->order + 1, before = count;
         o-- > 0 && (count == 0 || o == level->order);) {
        for (unsigned i = level->base; i-- > 0 && count == before;) {
            count += txn_shrink_holds(s, p, (enum txn_base)i, (enum txn_order)o,
                                      &names[count]);
        }
    }
    if (behind == NULL || budget_expired(s->budget)) {
        return;
    }
    behind += strlen(", so not ") + strlen(level->name);
    buf_printf(&holds, "%s%s%s", count == 0 ? "" : names[0],
               count > 1 ? " and " : "", count > 1 ? names[1] : "");
    buf_puts(&holds, count > 1 ? " hold" : count > 0 ? " holds" : "");
    if (s->undecided != NULL) {
        buf_printf(&holds, "%s%s is undecided", count > 0 ? "; " : "",
                   s->undecided);
    } else if (count == 0) {
        buf_puts(&holds, "no level allows it");
    }
    snprintf(text, sizeof(text), "%.*s (%s)%s", (int)(behind - d->headline),
             d->headline, buf_text(&holds), behind);
    if (strlen(text) >= DECISION_HEADLINE_MAX) {
        memcpy(text + DECISION_HEADLINE_MAX - 4, "...", 4);
    }
    memcpy(d->headline, text, strlen(text) + 1);
}

/* Whether a level with real time, as strong or stronger, has an order that will
 * do for this one.  The strongest leaves the least to choose. */
static bool
txn_shrink_timed(struct txn_shrink *s, const struct problem *p,
                 struct decision *ret)
{
    enum txn_base least = txn_level_info(s->level)->base;
    uint32_t wrong;

    for (unsigned base = BASE_SERIAL; base >= least; base--) {
        enum txn_level timed = txn_level_with(base, ORDER_REAL_TIME);

        if (timed == s->level || txn_level_has_snapshots(timed) !=
                                     txn_level_has_snapshots(s->level)) {
            continue;
        }
        decision_release(ret);
        txn_shrink_run(s, p, timed, false, ret);
        if (ret->verdict == VERDICT_VALID &&
            txn_replay(p, s->level, ret, s->budget, &wrong)) {
            return true;
        }
    }
    return false;
}

/* A search with much to choose may lose its way among orders that no system
 * would produce: when it is not quick, stronger levels are tried first. */
static void
txn_shrink_decide(struct txn_shrink *s, const struct problem *p,
                  struct decision *ret)
{
    uint64_t steps = SHRINK_STEPS + SHRINK_STEPS_PER_CALL * (uint64_t)p->count;

    if (s->level != LEVEL_READ_UNCOMMITTED &&
        s->level != LEVEL_STRICT_SERIALIZABLE &&
        s->level != LEVEL_STRONG_SNAPSHOT_ISOLATION) {
        s->steps_max = steps / 4;
        txn_shrink_run(s, p, s->level, true, ret);
        s->steps_max = 4 * steps;
        if (ret->verdict != VERDICT_UNKNOWN || txn_shrink_timed(s, p, ret)) {
            return;
        }
        decision_release(ret);
    }
    s->steps_max = 0;
    txn_shrink_run(s, p, s->level, true, ret);
}

void
txn_shrunk(txn_judge *judge, const struct problem *p, struct budget *b,
           struct decision *ret)
{
    struct txn_shrink s = {.judge = judge,
                           .level = txn_level_of(p->calls->model),
                           .budget = b,
                           .calls = p->calls};

    txn_shrink_decide(&s, p, ret);
    if (ret->verdict == VERDICT_INVALID) {
        s.steps_max = 2 * b->steps + SHRINK_STEPS +
                      SHRINK_STEPS_PER_CALL * (uint64_t)p->count;
        txn_shrink(&s, p, ret);
        txn_shrink_left(&s, p, ret);
    }
}
