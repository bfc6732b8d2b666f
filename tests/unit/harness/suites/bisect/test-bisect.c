/* SPDX-License-Identifier: Apache-2.0 */
/* The search of 'ordeal bisect', in drawn histories with a known culprit. */
#include "config.h"

#include <math.h>

#include "base/rng.h"
#include "harness/suites/bisect/search.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

struct world {
    struct rng rng;
    struct bisect_history history;
    const struct bisect_commit *culprit;
    double rate;
    bool broken[BISECT_COMMITS_MAX];
    unsigned runs, builds;
};

/* A merge also has an older parent, and its two lines may run side by side. */
static void
draw_history(struct world *w, size_t count, double merges)
{
    struct bisect_commit **all;

    for (size_t i = 0; i < count; i++) {
        CLEANUP_FREE char *name = xasprintf("%zu", i);

        DICT_PUT(w->history.commits, name);
    }
    all = w->history.commits.items;
    for (size_t i = 0; i + 1 < count; i++) {
        size_t side = 1 + rng_below(&w->rng, 5), own = rng_below(&w->rng, 5);

        LIST_ADD(all[i]->parents, all[i + 1]);
        if (i + side + own + 1 >= count || !rng_chance(&w->rng, merges))
            continue;
        LIST_ADD(all[i]->parents, all[i + side + 1]);
        for (i++; side-- > 1; i++)
            LIST_ADD(all[i]->parents, all[i + 1]);
        LIST_ADD(all[i]->parents, all[i + own + 1]);
    }
    w->history.patience = 100;
    bisect_history_seal(&w->history);
}

static struct bisect_step
play(struct world *w)
{
    const struct bisect_commit *built = NULL;
    struct bisect_step step;

    while ((step = bisect_decide(&w->history)).answer == BISECT_OPEN) {
        struct bisect_commit *c = step.next;
        bool failed = false;

        CHECK(step.runs > 0 && c->skipped == NULL && w->runs < 100000);
        w->builds += c != built;
        built = c;
        if (w->broken[c->place])
            c->skipped = xstrdup("broken");
        for (; c->skipped == NULL && !failed && step.runs-- > 0; w->runs++) {
            failed =
                bisect_contains(c, w->culprit) && rng_chance(&w->rng, w->rate);
            ++*(failed ? &c->failed : &c->passed);
        }
    }
    return step;
}

/* One in five good commits is a lucky pass, and one in five users gives none.
 */
static void
draw_world(struct world *w, uint64_t seed)
{
    size_t range;

    rng_init(&w->rng, seed);
    range = 2 + rng_below(&w->rng, 99);
    draw_history(w, range + 100, rng_chance(&w->rng, 0.5) ? 0.15 : 0);
    w->rate = pow(0.05, rng_unit(&w->rng));
    w->culprit =
        w->history.commits
            .items[rng_chance(&w->rng, 0.2) ? range + rng_below(&w->rng, 20)
                                            : rng_below(&w->rng, range)];
    if (!rng_chance(&w->rng, 0.2))
        w->history.good = w->history.commits.items[range];
    for (size_t i = 1; i < w->history.commits.count; i++)
        w->broken[i] = rng_chance(&w->rng, w->broken[i - 1] ? 0.4 : 0.04);
}

static bool
has_broken_neighbour(const struct world *w)
{
    bool broken = w->broken[w->culprit->place];

    FOR_EACH (parent, w->culprit->parents)
        broken |= w->broken[parent->place];
    return broken;
}

static void
test_at_most_two_percent_are_wrong(void)
{
    unsigned count = (unsigned)test_trials(1000), wrong = 0, vague = 0;
    unsigned answers[BISECT_NO_FAILURE + 1] = {0};

    for (unsigned i = 0; i < count; i++) {
        struct world w = {0};
        enum bisect_answer answer;

        draw_world(&w, test_case_seed(i));
        answer = play(&w).answer;
        answers[answer]++;
        if (answer != BISECT_NO_FAILURE && !w.culprit->suspect)
            wrong++;
        else
            vague += answer != BISECT_FOUND && !has_broken_neighbour(&w);
        bisect_history_release(&w.history);
    }
    printf("# %u bisections: %u commits, %u ranges, %u not reproduced; %u "
           "wrong\n",
           count, answers[BISECT_FOUND], answers[BISECT_RANGE],
           answers[BISECT_NO_FAILURE], wrong);
    CHECK(wrong <= count / 50);
    CHECK(vague <= count / 100);
}

static void
test_runs_follow_the_rate(void)
{
    static const double rates[] = {1, 0.5, 0.2, 0.05};

    for (size_t k = 0; k < ARRAY_LEN(rates); k++) {
        unsigned runs = 0, builds = 0, count = 120;

        for (unsigned i = 0; i < count; i++) {
            struct world w = {.rate = rates[k]};

            rng_init(&w.rng, test_case_seed(i));
            draw_history(&w, 100, 0);
            w.history.good = w.history.commits.items[30];
            w.culprit = w.history.commits.items[i % 30];
            play(&w);
            runs += w.runs;
            builds += w.builds;
            bisect_history_release(&w.history);
        }
        printf("# 30 commits at %g %%: %u runs and %u builds on average\n",
               100 * rates[k], runs / count, builds / count);
        CHECK(runs < count * 30 / rates[k] && builds < count * 15);
    }
}

static void
test_a_long_broken_past_ends_with_a_range(void)
{
    struct world w = {.rate = 1};

    rng_init(&w.rng, test_seed());
    draw_history(&w, 2000, 0);
    w.culprit = w.history.commits.items[50];
    for (size_t i = 10; i < w.history.commits.count; i++)
        w.broken[i] = true;
    CHECK_INT(play(&w).answer, BISECT_RANGE);
    CHECK(w.culprit->suspect && w.builds <= BISECT_SKIPS_MAX + 10);
    bisect_history_release(&w.history);
}

static void
test_the_largest_history_without_a_good_commit(void)
{
    struct world w = {.rate = 1};

    rng_init(&w.rng, test_seed());
    draw_history(&w, BISECT_COMMITS_MAX, 0.15);
    w.culprit = w.history.commits.items[BISECT_COMMITS_MAX - 1];
    CHECK_INT(play(&w).answer, BISECT_NO_GOOD);
    CHECK(w.builds < 40);
    bisect_history_release(&w.history);
}

int
main(void)
{
    RUN(test_at_most_two_percent_are_wrong);
    RUN(test_runs_follow_the_rate);
    RUN(test_a_long_broken_past_ends_with_a_range);
    RUN(test_the_largest_history_without_a_good_commit);
    return tap_done();
}
