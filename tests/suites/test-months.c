/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Seeded months of nightly release gates, with the real states and the real
 * rule for retests. Bugs show in 5 to 100 % of runs. They are accepted, fixed
 * and reverted, branches have bugs and fixes of their own, and gates are
 * killed. ORDEAL_TRIALS is the number of months.
 */
#include "config.h"

#include <limits.h>

#include "base/clock.h"
#include "base/rng.h"
#include "harness/suites/findings/retest.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

#define DAYS 30
#define LANES 4
#define RETESTS_FIRST                                                          \
    60 /* of 2.5 min each: a quarter of 2.5 hours in four lanes */
#define RETESTS_ALL 80

enum bug { BUG_MAIN, BUG_BRANCH, BUG_COUNT };
static const char *const signatures[BUG_COUNT] = {"a: main", "b: branch"};

struct commit {
    char id[NIGHT_COMMIT_LEN + 1];
    int depth;
    bool has[BUG_COUNT], failed;
};

struct month {
    struct rng rng;
    double rate;
    int commit_count;
    struct nights nights;
    struct known known;
    struct strings branches;
    struct night *now;
    struct lives lives;
    unsigned runs_left; /* until the gate is killed */
};

struct totals {
    unsigned found, closed_unfixed, fixed, released_failed, blocked_by_branch,
        returns, hidden_returns;
    unsigned by_nights[DAYS + 1]; /* from a fix until it is shown */
};

static struct commit
month_commit(struct month *m, struct commit parent)
{
    snprintf(parent.id, sizeof(parent.id), "%012x",
             (unsigned)++m->commit_count);
    parent.depth++;
    parent.failed = false;
    return parent;
}

/* Returns the life of the bug, or NULL. */
static const struct life *
month_life(const struct month *m, enum bug bug)
{
    FOR_EACH (life, m->lives)
        if (strings_have(&life->signatures, signatures[bug]))
            return life;
    return NULL;
}

static void
month_decide(struct month *m)
{
    lives_release(&m->lives);
    lives_decide(m->now, &m->nights, &m->known, &m->lives);
}

static void
month_run(struct month *m, struct commit *c, enum bug bug,
          enum ledger_purpose purpose)
{
    bool fails = c->has[bug] && rng_chance(&m->rng, m->rate);
    struct ledger_finding f = {.signature = signatures[bug],
                               .checker = signatures[bug]};
    const struct ledger_trial t = {
        .id = "trial",
        .purpose = purpose,
        .state = LEDGER_FINISHED,
        .stored = purpose == PURPOSE_ROW ? NULL : f.signature,
        .window_ns = 120 * NS_PER_S,
        .build.parts[BUILD_INPUTS] = c->id,
        .findings = &f,
        .finding_count = fails};
    CLEANUP(strings_release) struct strings shown = {0};
    struct night_runs *r;

    if (m->runs_left == 0 || m->runs_left-- == 1 ||
        (!fails && purpose != PURPOSE_RETEST))
        return;
    if (fails)
        strings_add(&shown, f.signature);
    c->failed |= fails;
    r = night_add_run(m->now, "kv", &t, &shown, false);
    if (r != NULL)
        string_set(&r->scenario, f.signature);
}

static void
month_retest(struct month *m, struct commit *c, struct retest_counts *counts,
             unsigned max)
{
    do {
        const struct life *life;

        month_decide(m);
        life = month_life(m, BUG_MAIN);
        counts->running = 0;
        for (;
             life != NULL && counts->running < LANES && counts->started < max &&
             retest_is_due(&m->lives, life, life->scenarios, *counts, true);
             counts->started++, counts->running++)
            month_run(m, c, BUG_MAIN,
                      life->state == TRACKED_FIXED ? PURPOSE_REGRESSION
                                                   : PURPOSE_RETEST);
    } while (counts->running > 0);
}

static void
month_gate(struct month *m, struct commit *c)
{
    struct night *n = m->now = xcalloc(1, sizeof(*n));
    struct retest_counts counts = {0};

    *n = (struct night){.directory = xstrdup(c->id),
                        .suite = xstrdup("nightly"),
                        .commit = xstrdup(c->id),
                        .depth = c->depth,
                        .started_s = (int64_t)m->nights.count};
    strings_add(&n->systems, "kv");
    strings_add_all(&n->unmerged, &m->branches);
    night_note_entries(n, &m->known);
    night_add_build(n, &(struct build){.parts[BUILD_INPUTS] = c->id});
    LIST_ADD(m->nights, n);
    m->runs_left =
        rng_chance(&m->rng, 0.1) ? (unsigned)rng_below(&m->rng, 10) : UINT_MAX;
    month_retest(m, c, &counts, RETESTS_FIRST);
    for (enum bug bug = 0; bug < BUG_COUNT; bug++)
        month_run(m, c, bug, PURPOSE_ROW);
    month_retest(m, c, &counts, RETESTS_ALL);
}

/* It has the fix and a bug of its own, and is never merged. */
static void
month_branch(struct month *m, const struct commit *head)
{
    struct commit branch = month_commit(m, *head);

    branch.has[BUG_MAIN] = false;
    branch.has[BUG_BRANCH] = true;
    month_gate(m, &branch);
    strings_add(&m->branches, branch.id);
}

static void
month_release(struct month *m)
{
    lives_release(&m->lives);
    FOR_EACH (n, m->nights)
        schema_free(&night_schema, (struct night *)n);
    list_release(&m->nights.list);
    known_release(&m->known);
    strings_release(&m->branches);
}

static void
month_play(struct month *m, struct totals *sum)
{
    /* A third of the bugs is never fixed. */
    double fix_chance = rng_chance(&m->rng, 0.33) ? 0 : 0.3;
    struct commit head =
        month_commit(m, (struct commit){.has[BUG_MAIN] = true});
    bool open = false, was_fixed = false, wrongly_closed = false;
    int fixed_on = 0;

    for (int day = 1; day <= DAYS; day++) {
        CLEANUP(tracked_release) struct tracked view = {0};
        bool has_bug = head.has[BUG_MAIN], released;
        const struct life *life;

        if (has_bug ? open && rng_chance(&m->rng, fix_chance)
                    : !open && rng_chance(&m->rng, 0.05)) {
            head = month_commit(m, head);
            has_bug = head.has[BUG_MAIN] = !has_bug;
            sum->fixed += !has_bug;
            fixed_on = day;
        } else if (rng_chance(&m->rng, 0.8)) {
            head = month_commit(m, head);
        }
        if (rng_chance(&m->rng, 0.15))
            month_branch(m, &head);
        month_gate(m, &head);
        sum->blocked_by_branch += month_life(m, BUG_BRANCH) != NULL;
        if ((life = month_life(m, BUG_MAIN)) == NULL)
            continue;
        view = lives_describe(&m->lives);
        released = tracked_release_status(&view) == STATUS_PASSED;
        sum->released_failed += released && head.failed && m->known.count == 0;
        sum->returns += was_fixed && head.failed && !open;
        sum->hidden_returns += was_fixed && head.failed && released;
        if (open && life->state == TRACKED_FIXED) {
            wrongly_closed |= has_bug;
            was_fixed |= !has_bug;
            sum->by_nights[day - fixed_on] += !has_bug;
        }
        open = life->state != TRACKED_FIXED;
    }
    sum->found += month_life(m, BUG_MAIN) != NULL;
    sum->closed_unfixed += wrongly_closed;
}

static void
test_months(void)
{
    static const double rates[] = {0.05, 0.1, 0.2, 0.35, 0.5, 0.75, 1};
    unsigned months = (unsigned)test_trials(1000), closed = 0, median = 0;
    struct totals sum = {0};

    for (unsigned i = 0; i < months; i++) {
        CLEANUP(month_release)
        struct month m = {.rate = rates[i % ARRAY_LEN(rates)]};

        rng_init(&m.rng, test_case_seed(i));
        if (rng_chance(&m.rng, 0.25))
            known_from_json(&m.known,
                            json_pack("[{s:s, s:s}]", "signature",
                                      signatures[BUG_MAIN], "link", "issue"),
                            "", 0, &(struct error){0});
        month_play(&m, &sum);
    }
    for (unsigned nights = 0; nights <= DAYS; nights++) {
        median += 2 * closed < sum.fixed;
        closed += sum.by_nights[nights];
    }
    printf("# %u months: %u of %u bugs were closed unfixed; %u of %u fixes "
           "were shown, median nights %u; %u returns\n",
           months, sum.closed_unfixed, sum.found, closed, sum.fixed, median,
           sum.returns);
    CHECK_INT(sum.released_failed, 0);
    CHECK_INT(sum.blocked_by_branch, 0);
    CHECK_INT(sum.hidden_returns, 0);
    CHECK(50 * sum.closed_unfixed <= sum.found);
    CHECK(median <= 3 && sum.returns > 0);
}

int
main(void)
{
    RUN(test_months);
    return tap_done();
}
