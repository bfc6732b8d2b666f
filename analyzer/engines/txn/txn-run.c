/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Only the verdict may take the whole budget.  Each other run has a number of
 * steps: another level, or a part of the history, may be far harder.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "analyzer/engines/exact.h"
#include "analyzer/engines/txn/txn-lost.h"
#include "analyzer/engines/txn/txn-run.h"

#define RUN_STEPS 10000000
#define RUN_STEPS_PER_CALL 1000

void
txn_run(const struct txn_runner *s, const struct problem *p,
        enum txn_level level, bool words, struct decision *ret)
{
    struct budget *b = s->budget;
    uint64_t given = b->steps_max;
    struct txn_case t;

    if (s->steps_max != 0 && (given == 0 || b->steps + s->steps_max < given)) {
        b->steps_max = b->steps + s->steps_max;
    }
    bool whole = txn_case_init(&t, p, b, level, words);
    t.prunes = s->prunes;
    t.writers = p->count < p->calls->count ? s->writers : NULL;
    if (!whole || !s->judge(&t, ret)) {
        txn_case_give_up(&t, ret);
    }
    ret->steps = t.op_count;
    ret->peak_bytes = b->peak_bytes;
    b->steps_max = given;
    txn_case_release(&t);
}

/* ---- what holds ---- */

static enum verdict
run_at(const struct txn_runner *s, const struct problem *p,
       enum txn_level level)
{
    struct decision d = {.verdict = VERDICT_UNKNOWN};

    txn_run(s, p, level, false, &d);
    enum verdict verdict = d.verdict;
    decision_release(&d);
    return verdict;
}

/* Whether the whole is valid at another level; *undecided names the first that
 * takes too long.  The small core is tried first: it refutes most levels. */
static bool
run_holds(const struct txn_runner *s, const struct problem *p,
          enum txn_base base, enum txn_order order, const char **ret,
          const char **undecided)
{
    enum txn_level level = txn_level_with(base, order);

    if (level == LEVEL_COUNT ||
        (s->core != NULL && run_at(s, s->core, level) == VERDICT_INVALID)) {
        return false;
    }
    *ret = txn_level_info(level)->name;
    enum verdict verdict = run_at(s, p, level);
    if (verdict == VERDICT_UNKNOWN && *undecided == NULL) {
        *undecided = *ret;
    }
    return verdict == VERDICT_VALID;
}

/* Appends the strongest levels that hold: one that honours less of an order,
 * and one that asks less of the data. */
static void
run_say_what_holds(const struct txn_runner *s, const struct problem *p,
                   struct buf *out)
{
    const struct txn_level_info *level = txn_level_info(s->level);
    const char *names[2] = {NULL, NULL}, *undecided = NULL;
    CLEANUP(buf_release) struct buf holds = {.max = DECISION_HEADLINE_MAX};
    unsigned count = 0;

    for (unsigned o = level->order; o-- > 0 && count == 0;) {
        count += run_holds(s, p, level->base, (enum txn_order)o, &names[0],
                           &undecided);
    }
    for (unsigned o = level->order + 1, before = count;
         o-- > 0 && (count == 0 || o == level->order);) {
        for (unsigned i = level->base; i-- > 0 && count == before;) {
            count += run_holds(s, p, (enum txn_base)i, (enum txn_order)o,
                               &names[count], &undecided);
        }
    }
    if (budget_expired(s->budget)) {
        return;
    }
    buf_printf(&holds, "%s%s%s", count == 0 ? "" : names[0],
               count > 1 ? " and " : "", count > 1 ? names[1] : "");
    buf_puts(&holds, count > 1 ? " hold" : count > 0 ? " holds" : "");
    if (undecided != NULL) {
        buf_printf(&holds, "%s%s is undecided", count > 0 ? "; " : "",
                   undecided);
    } else if (count == 0) {
        buf_puts(&holds, "no level allows it");
    }
    buf_printf(out, " (%s)", buf_text(&holds));
}

/* Puts the anomaly and the levels before the example that the headline has. */
static void
run_headline(const struct txn_runner *s, const struct problem *p,
             struct decision *d)
{
    CLEANUP(buf_release) struct buf text = {.max = 4 * DECISION_HEADLINE_MAX};
    const int most = DECISION_HEADLINE_MAX - 1;

    if (d->anomaly == FOUND_NO_ORDER) {
        buf_printf(&text,
                   "no order of %u transactions explains all that they read",
                   d->core_count);
    } else {
        buf_printf(&text, "%s%s", anomaly_info(d->anomaly)->signature,
                   d->txn.suffix);
    }
    buf_printf(&text, ", so not %s", txn_level_info(s->level)->name);
    run_say_what_holds(s, p, &text);
    if (d->txn.part != FOUND_NONE) {
        buf_printf(&text, "; its smallest part shows %s%s",
                   anomaly_info(d->txn.part)->signature, d->txn.part_suffix);
    }
    buf_puts(&text, d->headline[0] == '\0' ? "" : ": ");
    d->txn.example_at = (uint32_t)text.len;
    buf_puts(&text, d->headline);
    bool cut = text.len > (size_t)most;
    anomaly_say(d->headline, sizeof(d->headline), "%.*s%s",
                cut ? most - 3 : most, buf_text(&text), cut ? "..." : "");
}

/* Replaces the decision if an append was lost, and returns whether it did. */
static bool
run_lost_append(const struct txn_runner *s, const struct problem *p,
                struct decision *d)
{
    static const char title[] = "lost write: ";
    CLEANUP(txn_lost_release) struct txn_lost lost = {0};
    CLEANUP(decision_release) struct decision calls = {0};
    const struct calls *c = p->calls;
    struct decision cycle = {0};

    if (s->judge != list_append_judge ||
        txn_level_info(s->level)->order != ORDER_REAL_TIME ||
        !txn_lost_find(p, s->budget, &lost))
        return false;
    exact_invalid(
        &calls, (uint32_t[]){lost.writer, lost.later_writer, lost.reader}, 3,
        "%sthe append of %s to key %s was acknowledged (%s %u), but the last "
        "read of that key (%s %u) lacks it and shows a later append; %u lost "
        "in all",
        title, exact_value(c, lost.value).text, exact_value(c, lost.key).text,
        calls_unit(c), c->line[lost.writer], calls_unit(c),
        c->line[lost.reader], lost.appends.count);
    struct problem core = {c, calls.core, calls.core_count, VALUE_ABSENT};

    txn_run(s, &core, s->level, true, &cycle);
    if (cycle.verdict != VERDICT_INVALID) {
        decision_release(&cycle);
        return false;
    }
    txn_shrink(s, p, &cycle);
    cycle.former = d->anomaly;
    cycle.former_suffix = d->txn.suffix;
    decision_release(d);
    *d = cycle;
    d->anomaly = FOUND_LOST;
    d->txn.suffix = "";
    d->txn.example_at = sizeof(title) - 1;
    memcpy(d->headline, calls.headline, sizeof(d->headline));
    return true;
}

/* ---- the verdict ---- */

/* Whether a level with real time, as strong or stronger, has an order that will
 * do for this one.  The strongest leaves the least to choose. */
static bool
run_stronger(const struct txn_runner *s, const struct problem *p,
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
        txn_run(s, p, timed, false, ret);
        if (ret->verdict == VERDICT_VALID &&
            txn_replay(p, s->level, ret, s->budget, &wrong)) {
            return true;
        }
    }
    return false;
}

/* Where times do not guide the search, the dependencies may. */
static bool
run_pruned(struct txn_runner *s, const struct problem *p, struct decision *ret)
{
    if (txn_level_info(s->level)->base < BASE_PREFIX) {
        return false;
    }
    decision_release(ret);
    s->prunes = true;
    txn_run(s, p, s->level, false, ret);
    s->prunes = false;
    return ret->verdict == VERDICT_VALID;
}

/* A search with much to choose may lose its way among orders that no system
 * would produce: when it is not quick, stronger levels are tried first. */
static void
run_verdict(struct txn_runner *s, const struct problem *p, struct decision *ret)
{
    uint64_t steps = RUN_STEPS + RUN_STEPS_PER_CALL * (uint64_t)p->count;

    if (s->level != LEVEL_READ_UNCOMMITTED &&
        s->level != LEVEL_STRICT_SERIALIZABLE &&
        s->level != LEVEL_STRONG_SNAPSHOT_ISOLATION) {
        s->steps_max = steps / 4;
        txn_run(s, p, s->level, true, ret);
        s->steps_max = 4 * steps;
        if (ret->verdict != VERDICT_UNKNOWN || run_stronger(s, p, ret) ||
            run_pruned(s, p, ret)) {
            return;
        }
        decision_release(ret);
    }
    s->steps_max = 0;
    txn_run(s, p, s->level, true, ret);
}

void
txn_decide(txn_judge *judge, const struct problem *p, struct budget *b,
           struct decision *ret)
{
    struct txn_runner s = {
        .judge = judge, .level = txn_level_of(p->calls->model), .budget = b};

    run_verdict(&s, p, ret);
    if (ret->verdict == VERDICT_INVALID) {
        s.steps_max =
            2 * b->steps + RUN_STEPS + RUN_STEPS_PER_CALL * (uint64_t)p->count;
        check_progress_enter(b->progress, CHECK_EXPLAINING);
        if (run_lost_append(&s, p, ret))
            return;
        bool unique = txn_shrink(&s, p, ret);
        struct problem core = {p->calls, ret->core, ret->core_count,
                               VALUE_ABSENT};

        s.core =
            unique && core.count > 0 && core.count < p->count ? &core : NULL;
        run_headline(&s, p, ret);
    }
}
