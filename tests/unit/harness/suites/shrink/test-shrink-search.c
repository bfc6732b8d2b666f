/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The search for the smallest failing plan, against plans whose failing is
 * drawn: which faults are needed is known, so it is known how often the search
 * was right, and what it cost.
 */
#include "config.h"

#include <math.h>
#include <stdlib.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "harness/suites/shrink/repeat.h"
#include "harness/suites/shrink/search.h"
#include "tests/lib/tap.h"

#define FAULTS_MAX 300
#define RUNS_MAX 5000

/* A failure that needs some faults, each for some time. */
struct truth {
    unsigned fault_count, needed_count;
    uint32_t ms[FAULTS_MAX];     /* of the plan */
    uint32_t needed[FAULTS_MAX]; /* at least so long; 0: not at all */
    unsigned nodes, clients;     /* at least */
    uint32_t gap_ms, tail_ms;    /* at least */
    double odds, stray;          /* when all is there; when not */
    bool other[FAULTS_MAX];      /* these together fail, too, */
    double other_odds;           /* so often */
    /* Soft edges: the odds rise from 0 at 'needed' to all at twice that, and up
     * to so many clients in proportion to them. */
    bool soft;
    unsigned clients_enough;
};

struct sum {
    unsigned searches, exact, missing, runs, runs_most;
};

static struct truth
truth_draw(struct rng *rng, unsigned faults, unsigned needed, double odds)
{
    struct truth t = {.fault_count = faults,
                      .needed_count = needed,
                      .nodes = 3,
                      .clients = 2,
                      .gap_ms = 300,
                      .odds = odds};

    for (unsigned i = 0; i < faults; i++)
        t.ms[i] = 1000 + (uint32_t)rng_below(rng, 4000);
    while (needed > 0) {
        uint64_t i = rng_below(rng, faults);

        if (t.needed[i] != 0)
            continue;
        t.needed[i] = 300;
        needed--;
    }
    return t;
}

static struct search *
search_of(uint32_t *ms, size_t count, unsigned nodes, unsigned clients)
{
    struct search_case whole = {
        .ms = ms, .tail_ms = 9000, .nodes = nodes, .clients = clients};

    return search_new(&whole, count);
}

static double
truth_odds(const struct truth *t, const struct search_case *c)
{
    double odds = t->odds;
    bool all = c->tail_ms >= t->tail_ms && c->nodes >= t->nodes &&
               c->clients >= t->clients &&
               (c->gap_ms == SEARCH_GAP_WHOLE || c->gap_ms >= t->gap_ms);
    bool other = all && t->other_odds > 0;

    for (unsigned i = 0; i < t->fault_count; i++) {
        all = all && c->ms[i] >= t->needed[i];
        other = other && (c->ms[i] > 0 || !t->other[i]);
        if (t->soft && t->needed[i] > 0)
            odds *= fmin(1, (double)c->ms[i] / t->needed[i] - 1);
    }
    if (c->clients < t->clients_enough)
        odds *= (double)c->clients / t->clients_enough;
    return all ? odds : other ? t->other_odds : t->stray;
}

static bool
truth_fails(const struct truth *t, const struct search_case *c, struct rng *rng)
{
    return rng_chance(rng, truth_odds(t, c));
}

/* Two lanes: each answer comes when the next run was started already. */
static unsigned
truth_search(const struct truth *t, struct search *s, struct rng *rng)
{
    size_t lanes[2] = {SEARCH_CASE_NONE, SEARCH_CASE_NONE}, next;
    unsigned runs = 0;

    while ((next = search_next(s)) != SEARCH_CASE_NONE && runs < RUNS_MAX) {
        size_t *lane = &lanes[runs++ % 2];

        if (*lane != SEARCH_CASE_NONE)
            search_result(s, *lane, truth_fails(t, search_case(s, *lane), rng));
        *lane = next;
    }
    return runs;
}

static void
sum_add(struct sum *sum, const struct truth *t, const struct search *s,
        unsigned runs)
{
    unsigned left = 0, needed_left = 0;

    sum->searches++;
    sum->runs += runs;
    sum->runs_most = runs > sum->runs_most ? runs : sum->runs_most;
    if (search_stage(s) != SEARCH_DONE) {
        sum->missing++;
        return;
    }
    for (unsigned i = 0; i < t->fault_count; i++) {
        const struct search_case *c = search_case(s, search_best(s));

        left += c->ms[i] > 0;
        needed_left += c->ms[i] > 0 && t->needed[i] > 0;
    }
    sum->exact += left == t->needed_count && needed_left == left;
    sum->missing += needed_left < t->needed_count;
}

static struct sum
search_many(unsigned searches, unsigned faults, unsigned needed, double odds,
            double stray)
{
    struct sum sum = {0};
    struct rng rng;

    rng_init(&rng, 17 + faults * 100 + needed);
    for (unsigned i = 0; i < searches; i++) {
        struct truth t = truth_draw(&rng, faults, needed, odds);
        struct search *s = search_of(t.ms, faults, 3, 8);

        t.stray = stray;
        sum_add(&sum, &t, s, truth_search(&t, s, &rng));
        search_free(s);
    }
    printf("# %u of %u faults, odds %.2f and %.3f: exact %.1f %%, a needed one "
           "missing %.1f %%, %.0f runs, at most %u\n",
           needed, faults, odds, stray, 100.0 * sum.exact / searches,
           100.0 * sum.missing / searches, (double)sum.runs / searches,
           sum.runs_most);
    return sum;
}

static void
test_certain(void)
{
    struct sum sum = search_many(1000, 12, 2, 1, 0);

    CHECK_INT(sum.exact, 1000);
    CHECK(sum.runs / sum.searches < 160);
}

static void
test_likely(void)
{
    struct sum sum = search_many(1000, 12, 2, 0.8, 0);

    CHECK(sum.exact >= 990);
    CHECK(search_many(1000, 12, 3, 0.8, 0).exact >= 980);
    CHECK(search_many(1000, 12, 1, 0.8, 0).exact >= 990);
    CHECK(search_many(1000, 40, 2, 0.8, 0).exact >= 980);
}

static void
test_rare(void)
{
    CHECK(search_many(1000, 12, 2, 0.5, 0).exact >= 900);
    CHECK(search_many(1000, 12, 2, 0.35, 0).exact >= 900);
    CHECK(search_many(1000, 12, 2, 0.8, 0.01).exact >= 900);
}

/* Two faults fail nearly always, and five in a row now and then: the two are
 * the result, wherever the search goes first. */
static void
test_two_ways(void)
{
    struct sum sum = {0};
    struct rng rng;

    rng_init(&rng, 5);
    for (unsigned i = 0; i < 1000; i++) {
        struct truth t = truth_draw(&rng, 12, 2, 0.9);
        struct search *s = search_of(t.ms, 12, 3, 8);
        uint64_t first = rng_below(&rng, 8);

        t.other_odds = 0.4;
        for (unsigned k = 0; k < 5; k++)
            t.other[first + k] = true;
        sum_add(&sum, &t, s, truth_search(&t, s, &rng));
        search_free(s);
    }
    printf("# exact in %u of 1000 searches, %u runs\n", sum.exact,
           sum.runs / sum.searches);
    CHECK(sum.exact >= 990);
}

struct soft_sum {
    unsigned weak;    /* results that fail in less than half of their runs */
    unsigned slowed;  /* in less than a quarter, with elections 50 % longer */
    unsigned shorter; /* results whose fault lasts at most half as long */
};

/* One fault of 4 s must outlast an election of 200 to 500 ms. With 'hurry',
 * time runs out when the faults are as short as they can be. */
static struct soft_sum
search_soft(unsigned clients_enough, bool hurry, bool margins)
{
    struct soft_sum sum = {0};
    unsigned runs = 0;
    struct rng rng;

    rng_init(&rng, 21);
    for (unsigned i = 0; i < 1000; i++) {
        struct truth t = {
            .fault_count = 3,
            .ms = {4000, 4000, 4000},
            .needed = {[1] = 200 + (uint32_t)rng_below(&rng, 300)},
            .odds = 0.95,
            .soft = true,
            .clients_enough = clients_enough};
        struct search *s = search_of(t.ms, t.fault_count, 3, 8);
        const struct search_case *c;

        if (!margins)
            search_omit_margins(s);
        for (size_t next; (next = search_next(s)) != SEARCH_CASE_NONE; runs++) {
            c = search_case(s, next);
            if (hurry && search_stage(s) == SEARCH_DURATIONS &&
                c->ms[1] < t.needed[1])
                search_hurry(s, 1);
            else
                search_result(s, next, truth_fails(&t, c, &rng));
        }
        CHECK_INT(search_stage(s), SEARCH_DONE);
        c = search_case(s, search_best(s));
        sum.shorter += c->ms[1] <= 2000;
        sum.weak += truth_odds(&t, c) < 0.5;
        t.needed[1] += t.needed[1] / 2;
        sum.slowed += truth_odds(&t, c) < 0.25;
        search_free(s);
    }
    printf("# of 1000 results %u are weak, %u on a slow host, %u shorter; %u "
           "runs\n",
           sum.weak, sum.slowed, sum.shorter, runs / 1000);
    return sum;
}

/* The result keeps its distance from the duration at which the failure fades.
 */
static void
test_soft_edge(void)
{
    for (int hurry = 0; hurry < 2; hurry++) {
        struct soft_sum sum = search_soft(0, hurry, true);

        CHECK(sum.weak <= 10);
        CHECK(sum.slowed <= 20);
        CHECK(sum.shorter >= 950);
    }
}

/* Each step to fewer clients passes its test, and together they leave little.
 */
static void
test_fading_failure(void)
{
    CHECK(search_soft(8, false, true).weak <= 100);
}

/* A stored shrink of format 2 names its cases by number, so its search must ask
 * exactly what it asked. These are the counts of that search. */
static void
test_format_2(void)
{
    struct soft_sum sum = search_soft(0, false, false);

    CHECK_INT(sum.weak, 288);
    CHECK_INT(sum.slowed, 489);
}

/* One in twenty intervals may miss the truth. */
static void
test_interval(void)
{
    unsigned missed = 0;
    struct rng rng;

    rng_init(&rng, 4);
    for (unsigned i = 0; i < 10000; i++) {
        double truth = 0.05 + 0.9 * rng_unit(&rng), low, high;
        struct odds o = {.runs = 5 + (unsigned)rng_below(&rng, 40)};

        for (unsigned k = 0; k < o.runs; k++)
            o.hits += rng_chance(&rng, truth);
        odds_interval(o, &low, &high);
        CHECK(low >= 0 && low <= high && high <= 1);
        missed += truth < low || truth > high;
    }
    printf("# %u of 10000 intervals miss the truth\n", missed);
    CHECK(missed < 600);
}

static json_t *
manifest_of(const char *status, const char *checker, const char *verdict)
{
    return json_pack("{s:s, s:[{s:s, s:s}]}", "status", status, "checkers",
                     "checker", checker, "verdict", verdict);
}

static void
test_repeat(void)
{
    static const char *const runs[][3] = {
        {"violation", "lost_write", "invalid"},
        {"passed", "lost_write", "valid"},
        {"infra", "lost_write", "valid"}, /* its machines did not start */
        {"dirty", "lost_write", "invalid"},
        {"unknown", "lost_write", "unknown"},
    };
    CLEANUP(ledger_release) struct ledger l = {0};
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *summary = NULL;
    struct error err = {0};

    for (size_t i = 0; i <= ARRAY_LEN(runs); i++) {
        json_auto_t *m = i == ARRAY_LEN(runs)
                             ? NULL
                             : manifest_of(runs[i][0], runs[i][1], runs[i][2]);
        CLEANUP(manifest_release)
        struct manifest loaded = manifest_from_json(m);
        struct ledger_trial t = {.id = arena_printf(&a, "%zu", i),
                                 .state = LEDGER_FINISHED};

        if (m == NULL)
            ledger_trial_fail(&t, STATUS_INFRA, "no bundle", &a);
        else
            ledger_trial_read(&t, &loaded, &a);
        CHECK_OK(ledger_append(&l, &t, NULL, &err), &err);
    }
    summary = repeat_summary(&l, "s");
    CHECK_INT(json_get_int(json_object_get(summary, "violation"), "runs"), 4);
    CHECK_INT(json_get_int(json_object_get(summary, "violation"), "failed"), 2);
    CHECK_INT(json_get_int(summary, "without_verdict"), 2);
    CHECK_INT(json_object_size(json_object_get(summary, "checkers")), 1);
    CHECK_INT(json_get_int(json_get_path(summary, "checkers", "lost_write"),
                           "failed"),
              2);
}

/* A failure that shows only some time after the faults. */
static void
test_late_failure(void)
{
    struct truth t = {.fault_count = 2,
                      .ms = {1000, 1000},
                      .needed = {100},
                      .tail_ms = 4000,
                      .odds = 1};
    struct search *s = search_of(t.ms, 2, 3, 8);
    const struct search_case *best;
    struct rng rng;

    rng_init(&rng, 1);
    truth_search(&t, s, &rng);
    CHECK_INT(search_stage(s), SEARCH_DONE);
    best = search_case(s, search_best(s));
    CHECK_INT(best->tail_ms, 4500); /* half of what it was */
    CHECK(best->ms[0] > 0 && best->ms[1] == 0);
    search_free(s);
}

/* Of three hundred faults those at the begin are enough: few runs take long. */
static void
test_long_plan(void)
{
    struct truth t = {
        .fault_count = 300, .needed = {[4] = 100, [9] = 100}, .odds = 1};
    size_t next, runs = 0, faults = 0;
    struct search *s;
    struct rng rng;

    rng_init(&rng, 1);
    for (unsigned i = 0; i < t.fault_count; i++)
        t.ms[i] = 1000;
    s = search_of(t.ms, t.fault_count, 3, 1);
    for (; (next = search_next(s)) != SEARCH_CASE_NONE; runs++) {
        for (unsigned i = 0; i < t.fault_count; i++)
            faults += search_case(s, next)->ms[i] > 0;
        search_result(s, next, truth_fails(&t, search_case(s, next), &rng));
    }
    CHECK_INT(search_stage(s), SEARCH_DONE);
    CHECK(faults / runs < 10);
    search_free(s);
}

/* Two of twelve faults are needed, and four kinds of them are not. */
static void
test_kinds_and_repeats(void)
{
    struct search_fault faults[12];
    unsigned repeated = 0;
    struct rng rng;

    rng_init(&rng, 3);
    for (unsigned i = 0; i < 40; i++) {
        struct truth t = {.fault_count = 12,
                          .needed = {[2] = 100, [7] = 100},
                          .odds = i < 20 ? 1 : 0.5};
        struct search *s;

        for (unsigned k = 0; k < t.fault_count; k++) {
            t.ms[k] = 1000;
            faults[k] = (struct search_fault){.kind = k % 5,
                                              .begun_ms = k * 2000,
                                              .healed_ms = k * 2000 + 1000};
        }
        s = search_of(t.ms, t.fault_count, 3, 1);
        search_describe(s, faults, true, true);
        truth_search(&t, s, &rng);
        CHECK(search_is_minimal(s));
        if (t.odds == 1) {
            CHECK_INT(search_case(s, search_confirm(s))->repeats, 1);
            CHECK(search_case(s, 0)->odds.hits > 0);
            CHECK(search_case_count(s) < 35);
        }
        repeated += search_case(s, search_confirm(s))->repeats > 1;
        search_free(s);
    }
    CHECK(repeated >= 12);
}

/* Returns how often the result repeats a fault that failed in 2 of 7 runs. */
static unsigned
repeats_of_race(int format, enum search_stage until)
{
    uint32_t ms = 1000;
    struct search *s = search_of(&ms, 1, 3, 1);
    unsigned repeats;

    search_describe(s, &(struct search_fault){.healed_ms = ms}, true, true);
    if (format < 7)
        search_omit_pooling(s);
    if (format < 6)
        search_limit_repeats(s);
    for (unsigned i = 0; i < 7; i++)
        search_result(s, 0, i % 4 == 0);
    while (search_favourite(s) == SEARCH_CASE_NONE || search_stage(s) < until)
        search_result(s, search_next(s), false);
    repeats = search_repeats(s);
    search_free(s);
    return repeats;
}

static void
test_narrow_race(void)
{
    CHECK_INT(repeats_of_race(7, SEARCH_BASE), 11);
    CHECK_INT(repeats_of_race(5, SEARCH_BASE), 6);
    /* The smaller cases pass. A stored shrink keeps the repeats that it ran. */
    CHECK(repeats_of_race(7, SEARCH_CONFIRM) >
          repeats_of_race(6, SEARCH_CONFIRM));
}

/* The last fault is enough, and comes early in a run of its own. */
static void
test_last_faults_first(void)
{
    struct truth t = {.fault_count = 30};
    struct search_fault faults[30];
    const struct search_case *first;
    struct search *s;

    for (unsigned k = 0; k < t.fault_count; k++) {
        t.ms[k] = 1000;
        faults[k] = (struct search_fault){
            .kind = 0, .begun_ms = k * 2000, .healed_ms = k * 2000 + 1000};
    }
    s = search_of(t.ms, t.fault_count, 3, 1);
    search_describe(s, faults, false, true);
    first = search_case(s, search_next(s));
    CHECK(first->ms[28] == 0 && first->ms[29] > 0 && first->lead_ms > 55000);
    /* A later guess is taken when it has failed twice, and the others passed.
     */
    CHECK_INT(search_guess_count(s), 5);
    for (size_t run = 0; run < 6; run++) {
        CHECK(search_best(s) == SEARCH_CASE_NONE);
        search_result(s, 1 + run % 3, run % 3 == 2);
        search_next(s);
    }
    CHECK_INT(search_best(s), 3);
    search_free(s);
    faults[9].suspect = true;
    s = search_of(t.ms, t.fault_count, 3, 1);
    search_describe(s, faults, false, true);
    first = search_case(s, search_next(s));
    CHECK(first->ms[8] == 0 && first->ms[9] > 0 && first->ms[29] == 0);
    search_free(s);
}

/* A search that is told the same again asks the same again, wherever it was
 * killed. */
static void
test_goes_on(void)
{
    struct rng rng;

    rng_init(&rng, 9);
    for (unsigned i = 0; i < 100; i++) {
        struct truth t = truth_draw(&rng, 12, 2, 0.7);
        struct search *a = search_of(t.ms, 12, 3, 8), *b;
        size_t cases[RUNS_MAX], asked, count = 0;
        unsigned stop = (unsigned)rng_below(&rng, 150);
        bool failed[RUNS_MAX];

        while (count < stop && (asked = search_next(a)) != SEARCH_CASE_NONE) {
            cases[count] = asked;
            failed[count] = truth_fails(&t, search_case(a, asked), &rng);
            search_result(a, asked, failed[count++]);
        }
        b = search_of(t.ms, 12, 3, 8);
        for (size_t k = 0; k < count; k++) {
            search_next(b);
            search_result(b, cases[k], failed[k]);
        }
        CHECK_INT(search_next(b), search_next(a));
        CHECK_INT(search_best(b), search_best(a));
        CHECK_INT(search_case_count(b), search_case_count(a));
        search_free(a);
        search_free(b);
    }
}

/* Without time for more, what is known by then is confirmed. */
static void
test_runs_of_an_undecided_setting_are_reported(void)
{
    uint32_t ms[] = {1000};
    const struct search_fault fault = {0};
    struct search *s = search_of(ms, 1, 1, 1);
    bool decided;
    size_t next;

    search_simplify(s, 1);
    search_describe(s, &fault, false, false);
    while (search_case(s, next = search_next(s))->defaults == 0)
        search_result(s, next, search_case(s, next)->ms[0] > 0);
    search_result(s, next, false);
    CHECK(search_without_setting(s, 0, &decided).runs == 1 && !decided);
    search_free(s);
}

static void
test_hurry(void)
{
    struct truth t = {.fault_count = 2, .ms = {1000, 1000}, .odds = 1};
    struct search *s = search_of(t.ms, 2, 3, 8);
    struct rng rng;

    rng_init(&rng, 1);
    search_hurry(s, 1); /* nothing is known yet */
    CHECK_INT(search_stage(s), SEARCH_BASE);
    for (unsigned i = 0; i < 2; i++)
        search_result(s, search_next(s), true);
    search_next(s);
    search_hurry(s, 1);
    CHECK_INT(search_stage(s), SEARCH_CONFIRM);
    CHECK_INT(truth_search(&t, s, &rng), 7); /* five, and one a lane */
    CHECK_INT(search_stage(s), SEARCH_DONE);
    CHECK(search_hurried(s));
    search_free(s);
}

/* A stray failure or two made a case look guilty: it is not the result. */
static void
test_not_confirmed(void)
{
    struct truth t = {.fault_count = 1, .ms = {1000}, .needed = {100}};
    struct search *s = search_of(t.ms, 1, 1, 1);
    struct rng rng;

    rng_init(&rng, 1);
    t.gap_ms = SEARCH_GAP_WHOLE;
    t.odds = 1;
    for (unsigned i = 0; i < 4; i++) /* and then without the fault */
        search_result(s, search_next(s), true);
    CHECK(search_case(s, search_best(s))->ms[0] > 0);
    search_next(s);
    CHECK_INT(search_case(s, search_best(s))->ms[0], 0);
    truth_search(&t, s, &rng);
    CHECK_INT(search_stage(s), SEARCH_DONE);
    CHECK(search_case(s, search_best(s))->ms[0] > 0);
    search_free(s);
}

/* Where nothing fails, it says so, and soon. */
static void
test_lost(void)
{
    struct truth t = {.fault_count = 3, .ms = {1000, 1000, 1000}};
    struct search *s = search_of(t.ms, 3, 3, 8);
    struct rng rng;

    rng_init(&rng, 1);
    CHECK(truth_search(&t, s, &rng) < 60);
    CHECK_INT(search_stage(s), SEARCH_LOST);
    CHECK(search_best(s) == SEARCH_CASE_NONE);
    search_free(s);
}

int
main(void)
{
    RUN(test_late_failure);
    RUN(test_long_plan);
    RUN(test_kinds_and_repeats);
    RUN(test_narrow_race);
    RUN(test_last_faults_first);
    RUN(test_goes_on);
    RUN(test_runs_of_an_undecided_setting_are_reported);
    RUN(test_hurry);
    RUN(test_not_confirmed);
    RUN(test_lost);
    RUN(test_interval);
    RUN(test_repeat);
    RUN(test_certain);
    RUN(test_likely);
    RUN(test_rare);
    RUN(test_two_ways);
    RUN(test_soft_edge);
    RUN(test_fading_failure);
    RUN(test_format_2);
    return tap_done();
}
