/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <math.h>
#include <sys/param.h>

#include "harness/suites/bisect/search.h"

/* Half of what the stated confidence allows, as the priors are only guesses. */
#define SEARCH_DOUBT ((100 - BISECT_CONFIDENCE_PERCENT) / 200.0)
/* A rate from fewer failures costs more passes than these failures cost. */
#define SEARCH_FIRST_FAILURES 3
/* The rate's prior is Beta(1/2, 1): rare bugs are more common. */
#define SEARCH_PRIOR_FAILURES 0.5
#define SEARCH_PRIOR_PASSES 1.0
/* All commits up to the good one weigh about as much as so many after it. Their
 * weights fall so that each step back goes twice as far. */
#define SEARCH_OLDER_WEIGHT 4.0
/* A build takes time, so a step's runs miss a bug at most this often. */
#define SEARCH_STEP_MISSES 0.25

#define WORD_BITS 64

void
bisect_history_seal(struct bisect_history *h)
{
    size_t words = h->commits.count / WORD_BITS + 1;

    for (size_t i = h->commits.count; i-- > 0;) {
        struct bisect_commit *c = h->commits.items[i];

        c->place = i;
        c->lineage = xcalloc(words, sizeof(*c->lineage));
        c->lineage[i / WORD_BITS] = UINT64_C(1) << i % WORD_BITS;
        FOR_EACH (parent, c->parents)
            for (size_t k = 0; k < words; k++)
                c->lineage[k] |= parent->lineage[k];
    }
}

void
bisect_history_release(struct bisect_history *h)
{
    FOR_EACH (c, h->commits) {
        list_release(&c->parents.list);
        free(c->lineage);
        free(c->subject);
        free(c->skipped);
    }
    dict_release(&h->commits.dict);
}

bool
bisect_contains(const struct bisect_commit *c,
                const struct bisect_commit *older)
{
    return c->lineage[older->place / WORD_BITS] >> older->place % WORD_BITS & 1;
}

struct search {
    struct bisect_history *history;
    const struct bisect_commit *oldest_bad;
    LIST_OF(struct bisect_commit) tested;
    LIST_OF(struct bisect_commit) skipped;
    unsigned failures;
};

/* Returns the passes that were luck if this is the culprit, with the prior's.
 */
static double
search_lucky_passes(const struct search *s, const struct bisect_commit *culprit)
{
    double passes = SEARCH_PRIOR_PASSES;

    FOR_EACH (c, s->tested)
        passes += bisect_contains(c, culprit) ? c->passed : 0;
    return passes;
}

/* The logarithm of the beta function, without the term that all share. */
static double
search_log_likelihood(const struct search *s,
                      const struct bisect_commit *culprit)
{
    double passes = search_lucky_passes(s, culprit);

    return lgamma(passes) -
           lgamma(passes + s->failures + SEARCH_PRIOR_FAILURES);
}

static void
search_set_chances(const struct search *s)
{
    const struct bisect_commit *good = s->history->good;
    double best = search_log_likelihood(s, s->oldest_bad), sum = 0;
    unsigned age = 0;

    FOR_EACH (c, s->history->commits) {
        double prior = 1;

        if (good == NULL || bisect_contains(good, c))
            prior = pow(1 + age++ / SEARCH_OLDER_WEIGHT, -2);
        c->chance = bisect_contains(s->oldest_bad, c)
                        ? prior * exp(search_log_likelihood(s, c) - best)
                        : 0;
        sum += c->chance;
    }
    FOR_EACH (c, s->history->commits)
        c->chance /= sum;
}

/* Returns whether a run of the commit could tell anything. */
static bool
search_is_open(const struct search *s, const struct bisect_commit *c)
{
    return c != NULL && c != s->oldest_bad && c->skipped == NULL &&
           bisect_contains(s->oldest_bad, c);
}

/* Makes suspects of the commits that no run can tell from the oldest bad one.
 * Returns the chance of all others. */
static double
search_mark_inseparable(const struct search *s)
{
    double others = 0;

    FOR_EACH (c, s->history->commits)
        c->suspect = bisect_contains(s->oldest_bad, c) && !search_is_open(s, c);
    FOR_EACH (c, s->history->commits) {
        if (c->suspect || !bisect_contains(s->oldest_bad, c))
            continue;
        others += c->chance;
        FOR_EACH (parent, c->parents)
            parent->suspect = false;
    }
    return others;
}

static int
search_compare_chances(const void *one, const void *other)
{
    const struct bisect_commit *const *a = one, *const *b = other;

    return ((*a)->chance < (*b)->chance) - ((*a)->chance > (*b)->chance);
}

/* Adds the likeliest suspects until the chance of all others is small. */
static void
search_mark_likely(const struct search *s, double others)
{
    LIST_OF(struct bisect_commit) rest = {0};

    FOR_EACH (c, s->history->commits)
        if (!c->suspect)
            LIST_ADD(rest, c);
    list_sort(&rest.list, search_compare_chances);
    FOR_EACH (c, rest) {
        c->suspect = others > SEARCH_DOUBT;
        others -= c->chance;
    }
    list_release(&rest.list);
}

/* 'known' has the results for the commit's parents. */
static double
search_chance_of_bug(const struct search *s, const struct bisect_commit *c,
                     const double *known)
{
    struct bisect_commit *const *all = s->history->commits.items;
    const struct bisect_commit *first;
    double sum;

    if (c->parents.count == 0)
        return c->chance;
    first = c->parents.items[0];
    sum = known[first->place];
    for (size_t k = 0; k * WORD_BITS < s->history->commits.count; k++)
        for (uint64_t bits = c->lineage[k] & ~first->lineage[k]; bits != 0;
             bits &= bits - 1)
            sum += all[k * WORD_BITS + (size_t)__builtin_ctzll(bits)]->chance;
    return sum;
}

static double
search_entropy(double p)
{
    return p <= 0 || p >= 1 ? 0 : -p * log(p) - (1 - p) * log1p(-p);
}

/* Broken commits come in stretches, so those near one promise less. */
static double
search_chance_of_build(const struct search *s, const struct bisect_commit *c)
{
    double chance = 1;

    if (c->passed == 0)
        FOR_EACH (broken, s->skipped)
            chance *=
                1 - 1 / (1 + fabs((double)c->place - (double)broken->place));
    return chance;
}

/* Chooses the commit whose step has the greatest expected information. */
static void
search_choose(const struct search *s, struct bisect_step *step)
{
    const struct bisect_history *h = s->history;
    CLEANUP_FREE double *has_bug = xcalloc(h->commits.count, sizeof(*has_bug));
    double passes = search_lucky_passes(s, s->oldest_bad), best = -1;
    double misses = passes / (passes + s->failures + SEARCH_PRIOR_FAILURES);
    double runs = ceil(log(SEARCH_STEP_MISSES) / log(misses));
    double shows = 1 - pow(misses, runs);

    step->runs = (unsigned)runs;
    for (size_t i = h->commits.count; i-- > 0;) {
        struct bisect_commit *c = h->commits.items[i];
        double gain;

        has_bug[i] = search_chance_of_bug(s, c, has_bug);
        /* The bug may have had an earlier life before the good commit. */
        if (!search_is_open(s, c) ||
            (search_is_open(s, h->good) && c != h->good &&
             bisect_contains(h->good, c)))
            continue;
        gain = (search_entropy(has_bug[i] * shows) -
                has_bug[i] * search_entropy(shows)) *
               search_chance_of_build(s, c);
        if (gain > best) {
            best = gain;
            step->next = c;
        }
    }
}

static enum bisect_answer
search_conclude(const struct search *s)
{
    double others = search_mark_inseparable(s);

    search_mark_likely(s, others);
    if (s->oldest_bad->parents.count == 0)
        return BISECT_NO_GOOD;
    if (others > SEARCH_DOUBT && s->skipped.count < BISECT_SKIPS_MAX)
        return BISECT_OPEN;
    FOR_EACH (c, s->history->commits)
        if (c->suspect && c != s->oldest_bad)
            return BISECT_RANGE;
    return BISECT_FOUND;
}

struct bisect_step
bisect_decide(struct bisect_history *h)
{
    struct bisect_commit *bad = h->commits.items[0];
    struct bisect_step step = {.answer = BISECT_NO_FAILURE};
    unsigned bad_runs = bad->failed + bad->passed;
    struct search s = {.history = h};

    FOR_EACH (c, h->commits) {
        if (c->failed > 0)
            step.oldest_bad = s.oldest_bad = c;
        if (c->passed > 0)
            LIST_ADD(s.tested, c);
        if (c->skipped != NULL)
            LIST_ADD(s.skipped, c);
        s.failures += c->failed;
    }
    if (s.oldest_bad != NULL) {
        search_set_chances(&s);
        step.answer = search_conclude(&s);
    }
    if (s.failures < SEARCH_FIRST_FAILURES && bad->skipped == NULL &&
        bad_runs < h->patience)
        step = (struct bisect_step){BISECT_OPEN, s.oldest_bad, bad,
                                    h->patience - bad_runs};
    else if (step.answer == BISECT_OPEN)
        search_choose(&s, &step);
    list_release(&s.tested.list);
    list_release(&s.skipped.list);
    return step;
}

static void
search_add_wish(struct bisect_wishes *all, struct bisect_commit *c,
                unsigned runs)
{
    for (size_t i = 0; i < all->count; i++)
        if (all->items[i].commit == c)
            return;
    if (c != NULL)
        all->items[all->count++] =
            (struct bisect_wish){c, c->failed + c->passed + runs};
}

/* Before the good commit, a run may show an earlier life of the bug. */
static struct bisect_commit *
search_risk(const struct bisect_history *h, struct bisect_commit *c)
{
    return c != NULL && h->good != NULL && h->good->failed == 0 &&
                   c != h->good && bisect_contains(h->good, c)
               ? NULL
               : c;
}

struct bisect_wishes
bisect_foresee(struct bisect_history *h)
{
    struct bisect_step now = bisect_decide(h), if_failed, if_passed = {0};
    struct bisect_commit *c = now.next;
    struct bisect_wishes all = {0};
    unsigned failures = 1;

    if (now.answer != BISECT_OPEN)
        return all;
    if (c->place == 0)
        now.runs = failures = SEARCH_FIRST_FAILURES - c->failed;
    c->failed += failures;
    if_failed = bisect_decide(h);
    c->failed -= failures;
    c->passed += now.runs;
    if (c->place > 0)
        if_passed = bisect_decide(h);
    c->passed -= now.runs;
    bisect_decide(h);
    search_add_wish(&all, c, now.runs);
    /* Only the bad commit's first failure may say what the bug looks like. */
    search_add_wish(&all, search_risk(h, if_failed.next),
                    now.oldest_bad == NULL ? 0 : if_failed.runs);
    search_add_wish(&all, search_risk(h, if_passed.next), if_passed.runs);
    return all;
}
