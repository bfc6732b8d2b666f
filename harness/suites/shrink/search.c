/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One question at a time: a stage proposes a smaller case, runs of it are
 * counted until odds_decide() answers, and the stage settles what that means.
 * A case that failed often enough is the one that the next is made from.
 */
#include "config.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/arena.h"
#include "base/array.h"
#include "base/compare.h"
#include "harness/suites/shrink/guess.h"
#include "harness/suites/shrink/halving.h"
#include "harness/suites/shrink/search.h"
#include "harness/suites/shrink/strength.h"

#define SEARCH_WORTH 0.3        /* a failure in fewer runs helps nobody */
#define SEARCH_WORTH_LAST 0.1   /* before it counts as lost */
#define SEARCH_CONFIRM_RUNS 10u /* of the result */
#define SEARCH_HURRIED_RUNS 5u  /* where time is short */
#define SEARCH_MS_MIN 100u      /* of a fault, and idle time */
#define SEARCH_NEEDED 2.0 /* faults that matter, as long as none is known */
#define SEARCH_CERTAIN 0.999
#define SEARCH_RESTARTS_MAX 2u /* of the search for fewer faults */
#define SEARCH_FEW 3u          /* faults, which are left out one by one */
#define SEARCH_IDLE_MS 1000u
/* Faults are repeated until a run should fail this often. */
#define SEARCH_GOAL 0.9
#define SEARCH_REPEATS_MAX 18u
#define SEARCH_REPEATS_MAX_FORMAT_5 6u
/* The result was chosen for failing, so its odds count so many passes more. */
#define SEARCH_LUCK 3.0
/* And what the cases with its faults have shown weighs as so many runs. */
#define SEARCH_POOL_RUNS 8.0
#define SEARCH_RECUR_RUNS 8u
#define SEARCH_RECURS 0.8   /* a result that fails less often is weak */
#define SEARCH_CLEARLY 0.25 /* more of its runs must fail for a larger case */
#define SEARCH_VISITS 8     /* of a loose case */
#define SEARCH_BURST 20     /* faults, if the window has time for them */
#define SEARCH_RATE_RUNS 5u
/* A plan that fails more often loses its needless faults first. */
#define SEARCH_SELDOM 0.5
#define SEARCH_HALVINGS_MAX 2u /* in one stage, each from the last winner */

/* After the guesses, the first faults of a long plan are tried: so many, then
 * four times as many. */
#define SEARCH_BEGIN_FAULTS 16u

/* Then all faults.  Runs after it take as long as the first of these that
 * fails. */
static const struct {
    uint32_t gap_ms, duration_parts, tail_ms;
} search_bases[] = {{500, 2, SEARCH_TAIL_MIN_MS},
                    {1000, 1, 15000},
                    {4000, 1, UINT32_MAX},
                    {SEARCH_GAP_WHOLE, 1, UINT32_MAX}};

struct search {
    struct search_case *cases;
    size_t count, capacity, fault_count, guess_count;
    size_t best, question;
    size_t start, trail; /* where SEARCH_FAULTS began, and how far it came */
    size_t larger;       /* the best case before SEARCH_DURATIONS */
    unsigned restarts;
    enum search_stage stage;
    size_t step;                 /* within the stage */
    struct search_fault *faults; /* or NULL */
    unsigned repeats_max;
    bool tight, minimal, hurried, no_margins, few_repeats, no_pooling;
    bool strengthens;
    bool hasty; /* SEARCH_BASE gives up early, for stronger cases are untried */
    unsigned allowed; /* enum strength */
    size_t last_few;  /* the case of GUESS_LAST_FEW, or 0 */
    struct halving halving;
    double worth; /* odds below do not count as a failure */
    double *need; /* of each fault: the odds that it is needed */

    bool simplifies;
    /* Bits of settings: undecided ones, and some of which one is needed. */
    uint64_t open_settings, suspect_settings;
    size_t without_setting[SEARCH_SETTINGS_MAX]; /* a case, or 0 */
};

/* ---- cases ---- */

static struct search_case
search_copy(const struct search *s, const struct search_case *from)
{
    struct search_case c = {.gap_ms = from->gap_ms,
                            .tail_ms = from->tail_ms,
                            .lead_ms = from->lead_ms,
                            .nodes = from->nodes,
                            .clients = from->clients,
                            .repeats = from->repeats,
                            .doublings = from->doublings,
                            .strengths = from->strengths,
                            .defaults = from->defaults,
                            .form = from->form,
                            .aim = from->aim,
                            .loose = from->loose};

    c.ms = xcalloc(s->fault_count + 1, sizeof(*c.ms));
    memcpy(c.ms, from->ms, s->fault_count * sizeof(*c.ms));
    return c;
}

unsigned
search_times(const struct search_case *c)
{
    if (c->strengths & STRENGTH_BURSTS)
        return MAX(c->repeats, 1) * SEARCH_BURST;
    return MAX(c->repeats, 1) * (c->loose ? SEARCH_VISITS : 1);
}

void
search_multiply_repeats(struct search_case *c, unsigned factor)
{
    c->repeats = MIN(MAX(c->repeats, 1) * factor, SEARCH_REPEATS_MAX);
}

bool
search_is_stronger(const struct search_case *c)
{
    return c->strengths != 0 || c->doublings > 0 || c->repeats > 1;
}

static size_t
search_faults_left(const struct search *s, size_t number)
{
    size_t left = 0;

    for (size_t i = 0; i < s->fault_count; i++)
        left += s->cases[number].ms[i] > 0;
    return left;
}

static bool
search_same(const struct search *s, const struct search_case *a,
            const struct search_case *b)
{
    return a->gap_ms == b->gap_ms && a->tail_ms == b->tail_ms &&
           a->lead_ms == b->lead_ms && a->nodes == b->nodes &&
           a->clients == b->clients && a->loose == b->loose &&
           a->strengths == b->strengths && a->doublings == b->doublings &&
           MAX(a->repeats, 1) == MAX(b->repeats, 1) &&
           a->defaults == b->defaults && a->form == b->form &&
           a->aim == b->aim && b->stage != SEARCH_CONFIRM &&
           memcmp(a->ms, b->ms, s->fault_count * sizeof(*a->ms)) == 0;
}

static size_t
search_find(const struct search *s, const struct search_case *c)
{
    for (size_t i = 0; i < s->count; i++)
        if (search_same(s, c, &s->cases[i]))
            return i;
    return SEARCH_CASE_NONE;
}

/* The number of this case; it may have come up before.  Takes c->ms. */
static size_t
search_number(struct search *s, struct search_case *c)
{
    size_t found =
        c->stage == SEARCH_CONFIRM ? SEARCH_CASE_NONE : search_find(s, c);

    if (found != SEARCH_CASE_NONE) {
        free(c->ms);
        return found;
    }
    ARRAY_GROW(s->cases, s->count, s->capacity, 64);
    s->cases[s->count] = *c;
    return s->count++;
}

struct search *
search_new(const struct search_case *whole, size_t fault_count)
{
    struct search *s = xcalloc(1, sizeof(*s));
    struct search_case c;

    s->fault_count = fault_count;
    s->best = s->question = SEARCH_CASE_NONE;
    s->worth = SEARCH_WORTH;
    s->need = xcalloc(fault_count + 1, sizeof(*s->need));
    c = search_copy(s, whole);
    c.from = SEARCH_CASE_NONE;
    search_number(s, &c);
    return s;
}

void
search_simplify(struct search *s, unsigned setting_count)
{
    assert(setting_count <= SEARCH_SETTINGS_MAX);
    s->simplifies = true;
    for (unsigned i = 0; i < setting_count; i++)
        s->open_settings |= UINT64_C(1) << i;
}

void
search_omit_margins(struct search *s)
{
    s->no_margins = true;
}

void
search_omit_pooling(struct search *s)
{
    s->no_pooling = true;
}

void
search_limit_repeats(struct search *s)
{
    s->few_repeats = true;
    s->repeats_max = MIN(s->repeats_max, SEARCH_REPEATS_MAX_FORMAT_5);
}

void
search_allow_strengths(struct search *s, unsigned allowed)
{
    s->strengthens = s->hasty = true;
    if (!(allowed & STRENGTH_REPEATS))
        s->repeats_max = 1;
    s->allowed =
        s->repeats_max > 1 ? allowed : allowed & ~(unsigned)STRENGTH_REPEATS;
}

void
search_free(struct search *s)
{
    if (s == NULL)
        return;
    for (size_t i = 0; i < s->count; i++)
        free(s->cases[i].ms);
    free(s->cases);
    free(s->need);
    free(s->faults);
    free(s);
}

/* ---- stages: each proposes a smaller case than 'c', or has none ---- */

/* A part of a fault's time, but no shorter than others may get. */
static uint32_t
search_shorter(uint32_t ms, uint32_t parts)
{
    uint32_t shorter = ms / parts;

    if (shorter >= SEARCH_MS_MIN)
        return shorter;
    return ms < SEARCH_MS_MIN ? ms : SEARCH_MS_MIN;
}

static bool
search_propose_guess(struct search *s, struct search_case *c)
{
    return (s->simplifies || !guess_is_plain(s->step)) &&
           guess_make(s->step, s->faults, s->fault_count, c);
}

void
search_describe(struct search *s, const struct search_fault *faults, bool tight,
                bool repeatable)
{
    s->faults = xcalloc(s->fault_count + 1, sizeof(*faults));
    memcpy(s->faults, faults, s->fault_count * sizeof(*faults));
    s->tight = tight;
    s->repeats_max = repeatable ? SEARCH_REPEATS_MAX : 1;
    for (s->step = 0; s->step < GUESS_COUNT; s->step++) {
        struct search_case c = search_copy(s, &s->cases[0]);

        if (!search_propose_guess(s, &c))
            free(c.ms);
        else if (s->step == GUESS_LAST_FEW)
            s->last_few = search_number(s, &c);
        else
            search_number(s, &c);
    }
    s->step = 0;
    s->guess_count = s->count;
}

static bool
search_propose_base(struct search *s, struct search_case *c)
{
    size_t lasts = s->faults == NULL ? 0 : GUESS_COUNT;
    size_t level, begin = SEARCH_BEGIN_FAULTS;

    for (; s->step < lasts; s->step++, c->loose = false)
        if (search_propose_guess(s, c))
            return true;
    level = s->step - lasts;
    if (s->tight) {
        s->worth = SEARCH_WORTH_LAST;
        return level == 0;
    }
    for (; begin < s->fault_count / 2 && level > 0; level--)
        begin *= 4;
    if (begin >= s->fault_count / 2)
        begin = s->fault_count;
    if (level == ARRAY_LEN(search_bases))
        return false;
    c->gap_ms = search_bases[level].gap_ms;
    for (size_t i = 0; i < s->fault_count; i++)
        c->ms[i] =
            i >= begin
                ? 0
                : search_shorter(c->ms[i], search_bases[level].duration_parts);
    if (search_bases[level].tail_ms < c->tail_ms)
        c->tail_ms = search_bases[level].tail_ms;
    s->worth = c->gap_ms == SEARCH_GAP_WHOLE ? SEARCH_WORTH_LAST : SEARCH_WORTH;
    return true;
}

static bool
search_propose_tail(struct search *s, struct search_case *c)
{
    if (s->step > 0 || c->tail_ms <= SEARCH_TAIL_MIN_MS)
        return false;
    c->tail_ms /= 2;
    if (c->tail_ms < SEARCH_TAIL_MIN_MS)
        c->tail_ms = SEARCH_TAIL_MIN_MS;
    return true;
}

static bool
search_propose_kinds(struct search *s, struct search_case *c)
{
    size_t left = search_faults_left(s, s->best);

    for (; s->faults != NULL && left > SEARCH_FEW && s->step < s->fault_count;
         s->step++) {
        size_t count = 0;

        for (size_t i = 0; i < s->fault_count; i++)
            count += c->ms[i] > 0 && s->faults[i].kind == s->step;
        if (count < 2 || count == left)
            continue;
        for (size_t i = 0; i < s->fault_count; i++)
            c->ms[i] *= s->faults[i].kind != s->step;
        return true;
    }
    return false;
}

/* Repeats replace the visits of a loose case. */
static bool
search_propose_plain(struct search *s, struct search_case *c)
{
    bool changes = false;

    if (!s->simplifies || s->step > 0 || c->form == FORM_TIMED)
        return false;
    for (size_t i = 0; i < s->fault_count; i++)
        changes |=
            c->ms[i] > 0 &&
            (c->aim != 0 || (s->faults[i].of_walk &&
                             (c->form == FORM_PLANNED || s->faults[i].aimed)));
    if (c->loose && s->repeats_max > 1)
        search_multiply_repeats(c, SEARCH_FEW);
    c->loose = false;
    c->aim = 0;
    c->form++;
    return changes;
}

static bool
search_propose_idle(struct search *s, struct search_case *c)
{
    if (s->faults == NULL)
        return false;
    if (s->step == 0 && guess_cut_lead(s->faults, s->fault_count, c))
        return true;
    s->step += s->step == 0;
    if (s->step > 1 || c->gap_ms != SEARCH_GAP_WHOLE ||
        search_faults_left(s, s->best) < 2)
        return false;
    c->gap_ms = SEARCH_IDLE_MS;
    return true;
}

/* Runs until a case that never fails is known as such. */
static double
search_gone_cost(const struct search *s)
{
    struct odds o = {0, 1};

    while (odds_decide(o, s->worth, ODDS_HASTY) == ODDS_OPEN)
        o.runs++;
    return o.runs;
}

struct search_order {
    size_t fault;
    double need;
};

COMPARATOR(search_compare, struct search_order, ASC(need) || ASC(fault));

/*
 * Leaves out those least likely to be needed: as many as make the most faults
 * fewer for each run that the answer is expected to cost.
 */
static bool
search_propose_faults(struct search *s, struct search_case *c)
{
    CLEANUP_FREE struct search_order *order =
        xcalloc(s->fault_count + 1, sizeof(*order));
    double none_needed = 1, best = 0, gone_cost = search_gone_cost(s);
    size_t count = 0, take = 0;

    for (size_t i = 0; i < s->fault_count; i++)
        if (c->ms[i] > 0 && s->need[i] < SEARCH_CERTAIN)
            order[count++] = (struct search_order){i, s->need[i]};
    qsort(order, count, sizeof(*order), search_compare);
    for (size_t i = 0; i < count; i++) {
        double gain;

        none_needed *= 1 - order[i].need;
        gain = (double)(i + 1) * none_needed /
               (2 * none_needed + gone_cost * (1 - none_needed));
        if (gain > best) {
            best = gain;
            take = i + 1;
        }
    }
    for (size_t i = 0; i < take; i++)
        c->ms[order[i].fault] = 0;
    return take > 0;
}

/* Without them it is gone: one of them at least is needed. */
static void
search_learn(struct search *s)
{
    const struct search_case *trail = &s->cases[s->trail];
    const struct search_case *c = &s->cases[s->question];
    double none_needed = 1;
    size_t count = 0;

    for (size_t i = 0; i < s->fault_count; i++) {
        if (trail->ms[i] > 0 && c->ms[i] == 0) {
            none_needed *= 1 - s->need[i];
            count++;
        }
    }
    for (size_t i = 0; i < s->fault_count; i++)
        if (trail->ms[i] > 0 && c->ms[i] == 0)
            s->need[i] = count == 1 ? 1 : s->need[i] / (1 - none_needed);
}

/*
 * A plan may fail in several ways, and the faults that are left may be those of
 * a long one.  So the plan as it was before is run without each of them: if it
 * still fails, there is another way, which may be shorter.
 */
static bool
search_propose_other(struct search *s, struct search_case *c)
{
    const struct search_case *best = &s->cases[s->best];

    if (s->restarts == SEARCH_RESTARTS_MAX ||
        search_faults_left(s, s->best) <= (size_t)SEARCH_NEEDED)
        return false;
    for (; s->step < s->fault_count; s->step++) {
        if (best->ms[s->step] > 0 && c->ms[s->step] > 0) {
            c->ms[s->step] = 0;
            return true;
        }
    }
    return false;
}

static bool
search_propose_rate(struct search *s, struct search_case *c)
{
    return s->strengthens && s->step == 0;
}

/* Resets all open settings, or half of the suspects. */
static bool
search_propose_settings(struct search *s, struct search_case *c)
{
    uint64_t suspects = s->suspect_settings & ~c->defaults;
    uint64_t group = suspects ?: s->open_settings & ~c->defaults;

    for (int i = __builtin_popcountll(suspects) / 2; i > 0; i--)
        group &= group - 1;
    c->defaults |= group;
    return group != 0;
}

/* Returns the settings that the case resets, and the best one does not. */
static uint64_t
search_newly_reset(const struct search *s, size_t number)
{
    return s->cases[number].defaults & ~s->cases[s->best].defaults;
}

/* With these defaults the failure is gone. */
static void
search_suspect_settings(struct search *s)
{
    uint64_t group = search_newly_reset(s, s->question);

    s->suspect_settings = group;
    if (__builtin_popcountll(group) > 1)
        return;
    s->without_setting[__builtin_ctzll(group)] = s->question;
    s->open_settings &= ~group;
    s->suspect_settings = 0;
}

/* All of them, then each alone. A case that needed strengthening has no rate to
 * spare, and a few lucky runs would undo its gain. */
static bool
search_propose_durations(struct search *s, struct search_case *c)
{
    if (search_is_stronger(c))
        return false;
    for (; s->step <= s->fault_count; s->step++) {
        bool shorter = false;

        for (size_t i = 0; i < s->fault_count; i++) {
            if ((s->step == 0 || s->step == i + 1) &&
                search_shorter(c->ms[i], 2) < c->ms[i]) {
                c->ms[i] = search_shorter(c->ms[i], 2);
                shorter = true;
            }
        }
        if (shorter)
            return true;
    }
    return false;
}

static bool
search_propose_margin(struct search *s, struct search_case *c)
{
    for (size_t i = 0; i < s->fault_count; i++)
        c->ms[i] = (uint32_t)MIN(2 * (uint64_t)c->ms[i], s->cases[0].ms[i]);
    return s->step == 0 && !s->no_margins;
}

static bool
search_propose_gaps(struct search *s, struct search_case *c)
{
    size_t first = 0;

    while (first < s->fault_count && c->ms[first] == 0)
        first++;
    if (s->step > 0 || first == s->fault_count || c->gap_ms < 2 * SEARCH_MS_MIN)
        return false;
    c->gap_ms /= 2;
    return true;
}

/* An even number tolerates no more than the odd one below it. */
static bool
search_propose_nodes(struct search *s, struct search_case *c)
{
    if (s->step > 0 || c->nodes < 2)
        return false;
    c->nodes -= c->nodes % 2 == 0 ? 1 : 2;
    return true;
}

static bool
search_propose_clients(struct search *s, struct search_case *c)
{
    if (s->step > 0 || c->clients < 2)
        return false;
    c->clients /= 2;
    return true;
}

static double
search_share(const struct search *s, size_t number)
{
    struct odds o = s->cases[number].odds;

    return o.runs == 0 ? 0 : (double)o.hits / o.runs;
}

/* The best case itself. If it is weak, also its faults with their whole
 * durations, and with the gaps, nodes and clients that they had before. */
static bool
search_propose_recur(struct search *s, struct search_case *c)
{
    const struct search_case *larger = &s->cases[s->larger];

    if (s->no_margins || s->step > 1)
        return false;
    if (s->step == 0)
        return true;
    for (size_t i = 0; i < s->fault_count; i++)
        c->ms[i] = c->ms[i] == 0 ? 0 : s->cases[0].ms[i];
    c->gap_ms = larger->gap_ms;
    c->nodes = larger->nodes;
    c->clients = larger->clients;
    return search_share(s, s->best) < SEARCH_RECURS;
}

static bool
search_propose_without(struct search *s, struct search_case *c)
{
    while (s->step < s->fault_count && c->ms[s->step] == 0)
        s->step++;
    if (s->step == s->fault_count)
        return false;
    c->ms[s->step] = 0;
    return true;
}

static bool
search_propose_confirm(struct search *s, struct search_case *c)
{
    search_multiply_repeats(c, search_repeats(s));
    return s->step == 0;
}

/* Returns whether the whole plan would be clearly better with these odds. */
static bool
search_beats_result(const struct search *s, struct odds whole)
{
    size_t confirm = search_confirm(s);
    bool confirmed =
        confirm != SEARCH_CASE_NONE && s->cases[confirm].odds.runs > 0;
    double low, high;

    odds_interval(whole, &low, &high);
    return low > search_share(s, confirmed ? confirm : s->best);
}

bool
search_is_weaker(const struct search *s)
{
    size_t confirm = search_confirm(s);

    if (confirm != SEARCH_CASE_NONE && s->cases[confirm].odds.runs > 0 &&
        s->cases[confirm].odds.hits == 0)
        return true;
    return s->best != SEARCH_CASE_NONE &&
           search_beats_result(s, s->cases[0].odds);
}

/* The whole plan runs only while it can still turn out better. */
static bool
search_doubts_result(const struct search *s)
{
    struct odds o = s->cases[0].odds;

    return s->strengthens && !s->cases[0].refused && s->best != 0 &&
           !search_is_weaker(s) && o.runs < SEARCH_CONFIRM_RUNS &&
           search_beats_result(
               s, (struct odds){o.hits + SEARCH_CONFIRM_RUNS - o.runs,
                                SEARCH_CONFIRM_RUNS});
}

typedef bool search_propose(struct search *s, struct search_case *c);

static search_propose *const search_stages[SEARCH_DONE] = {
    [SEARCH_BASE] = search_propose_base,
    [SEARCH_TAIL] = search_propose_tail,
    [SEARCH_KINDS] = search_propose_kinds,
    [SEARCH_FAULTS] = search_propose_faults,
    [SEARCH_PLAIN] = search_propose_plain,
    [SEARCH_IDLE] = search_propose_idle,
    [SEARCH_OTHER] = search_propose_other,
    [SEARCH_RATE] = search_propose_rate,
    [SEARCH_SETTINGS] = search_propose_settings,
    [SEARCH_DURATIONS] = search_propose_durations,
    [SEARCH_MARGIN] = search_propose_margin,
    [SEARCH_GAPS] = search_propose_gaps,
    [SEARCH_NODES] = search_propose_nodes,
    [SEARCH_CLIENTS] = search_propose_clients,
    [SEARCH_RECUR] = search_propose_recur,
    [SEARCH_WITHOUT] = search_propose_without,
    [SEARCH_CONFIRM] = search_propose_confirm,
};

/* ---- questions and answers ---- */

static void
search_enter(struct search *s, enum search_stage stage)
{
    if (stage == SEARCH_DURATIONS)
        s->larger = s->best;
    s->stage = stage;
    s->halving = (struct halving){0};
    s->step = 0;
    s->question = SEARCH_CASE_NONE;
}

/* These stages only make the result tidier. That is not worth a lower rate. */
static bool
search_is_polishing(const struct search *s)
{
    if (s->stage == SEARCH_PLAIN)
        return s->cases[s->best].aim != 0;
    return s->strengthens && s->stage >= SEARCH_DURATIONS &&
           s->stage <= SEARCH_CLIENTS && s->stage != SEARCH_MARGIN;
}

/* A failure that comes nearly always must stay so, and a few passes show that
 * it has not. The report names a single setting, which takes more of them. */
static enum odds_answer
search_answer_simpler(const struct search *s, size_t number)
{
    struct odds o = s->cases[number].odds;
    bool sure = __builtin_popcountll(search_newly_reset(s, number)) == 1;
    unsigned passes = o.runs - o.hits;

    if (search_share(s, s->best) < SEARCH_RECURS)
        return odds_decide(o, s->worth, sure ? ODDS_SURE : ODDS_HASTY);
    return o.hits >= 2 + 2 * passes ? ODDS_OFTEN
           : passes >= 3u + sure    ? ODDS_GONE
                                    : ODDS_OPEN;
}

enum odds_answer
search_answer(const struct search *s, size_t number)
{
    const struct search_case *c = search_case(s, number);
    bool last = s->stage == SEARCH_BASE && number == 0;
    bool sure = last || s->stage >= SEARCH_WITHOUT;
    unsigned hits = c->odds.hits, passes = c->odds.runs - hits;

    if (c->refused)
        return ODDS_GONE;
    if (c->odds.runs == 0)
        return ODDS_OPEN;
    if (search_is_polishing(s))
        return hits >= 3 + 3 * passes ? ODDS_OFTEN
               : passes >= 2          ? ODDS_GONE
                                      : ODDS_OPEN;
    if (s->stage == SEARCH_PLAIN || s->stage == SEARCH_SETTINGS)
        return search_answer_simpler(s, number);
    if (s->stage == SEARCH_BASE && s->hasty && hits < 2 &&
        passes >= 2 + 2 * hits + last)
        return ODDS_GONE;
    return odds_decide(c->odds, s->worth, sure ? ODDS_SURE : ODDS_HASTY);
}

static bool
search_answered(const struct search *s)
{
    const struct search_case *c = &s->cases[s->question];

    if (s->stage == SEARCH_CONFIRM)
        return c->odds.runs >= search_confirm_runs(s) || c->refused;
    if (s->stage == SEARCH_RATE)
        return c->odds.runs >= SEARCH_RATE_RUNS || c->refused;
    if (s->stage == SEARCH_RECUR)
        return c->odds.runs >= SEARCH_RECUR_RUNS || c->refused;
    return search_answer(s, s->question) != ODDS_OPEN;
}

/* Faults are left out of this case.  As long as nothing is known, all of them
 * are alike. */
static void
search_start_from(struct search *s, size_t number)
{
    double left = SEARCH_NEEDED + (double)search_faults_left(s, number);

    s->start = s->trail = number;
    for (size_t i = 0; i < s->fault_count; i++)
        s->need[i] = SEARCH_NEEDED / left;
}

/* It fails: smaller cases are made from this one. */
static void
search_accept(struct search *s)
{
    double seen = search_share(s, s->question);

    if (s->stage == SEARCH_OTHER) {
        s->restarts++;
        search_start_from(s, s->question);
        search_enter(s, SEARCH_FAULTS);
        return;
    }
    s->trail = s->question;
    if (s->stage != SEARCH_FAULTS ||
        search_faults_left(s, s->trail) < search_faults_left(s, s->best))
        s->best = s->question;
    if (s->stage < SEARCH_FAULTS)
        search_start_from(s, s->best);
    if (s->stage == SEARCH_BASE) {
        s->worth = seen / 2 < SEARCH_WORTH ? seen / 2 : SEARCH_WORTH;
        search_enter(s, SEARCH_STRONGER);
    } else if (s->stage == SEARCH_PLAIN && search_faults_left(s, s->best) > 1) {
        /* Some faults were needed only to trigger others. */
        search_start_from(s, s->best);
        search_enter(s, SEARCH_FAULTS);
    } else if (s->stage == SEARCH_WITHOUT) {
        s->step = 0;
    } else if (s->stage == SEARCH_MARGIN) {
        s->step++;
    }
}

static void
search_compared(struct search *s)
{
    if (search_share(s, s->question) >=
        search_share(s, s->best) + SEARCH_CLEARLY)
        s->best = s->question;
    s->step++;
}

/* What failed by chance does not fail again: the case before it is confirmed
 * instead. But first the repeats go, since a later fault may undo the harm. */
static void
search_confirmed(struct search *s)
{
    const struct search_case *best = &s->cases[s->best];

    if (s->strengthens && !s->hurried && s->cases[s->question].odds.hits == 0 &&
        search_repeats(s) > 1) {
        s->repeats_max = 1;
    } else if (search_answer(s, s->question) != ODDS_GONE) {
        s->step++;
    } else if (best->stage == SEARCH_BASE ||
               (s->strengthens && s->cases[best->from].odds.hits == 0)) {
        search_enter(s, SEARCH_LOST);
    } else {
        s->minimal &=
            search_faults_left(s, best->from) == search_faults_left(s, s->best);
        s->best = best->from;
    }
}

static void
search_settle(struct search *s)
{
    if (s->stage == SEARCH_CONFIRM)
        search_confirmed(s);
    else if (s->stage == SEARCH_RECUR || s->stage == SEARCH_RATE)
        search_compared(s);
    else if (search_answer(s, s->question) == ODDS_OFTEN)
        search_accept(s);
    else if (s->stage == SEARCH_FAULTS)
        search_learn(s);
    else if (s->stage == SEARCH_SETTINGS)
        search_suspect_settings(s);
    else
        s->step++;
    s->question = SEARCH_CASE_NONE;
}

/* The case that this stage makes smaller ones from. */
static size_t
search_origin(const struct search *s)
{
    if (s->stage == SEARCH_FAULTS)
        return s->trail;
    if (s->stage == SEARCH_OTHER)
        return s->start;
    return s->best == SEARCH_CASE_NONE ? 0 : s->best;
}

static void
search_propose_next(struct search *s)
{
    size_t from = search_origin(s);
    struct search_case c = search_copy(s, &s->cases[from]);

    c.stage = s->stage;
    c.from = from;
    if (search_stages[s->stage](s, &c)) {
        bool walks = false;

        for (size_t i = 0; c.loose && i < s->fault_count; i++)
            walks |= c.ms[i] > 0 && s->faults[i].walks;
        c.loose = walks;
        s->question = search_number(s, &c);
        return;
    }
    free(c.ms);
    s->minimal |= s->stage == SEARCH_FAULTS;
    search_enter(s, s->stage == SEARCH_BASE && !s->hasty ? SEARCH_LOST
                                                         : s->stage + 1);
}

/* ---- stronger cases ---- */

/* Lets the case compete with its variants, each applied so many times. */
static void
search_begin_halving(struct search *s, size_t from, unsigned times)
{
    halving_add(&s->halving, from);
    for (size_t i = 0; i < HALVING_VARIANT_COUNT; i++) {
        struct search_case c = search_copy(s, &s->cases[from]);

        c.stage = s->stage;
        c.from = from;
        for (unsigned k = 0; k < times; k++)
            halving_vary(&c, i, s->allowed);
        halving_add(&s->halving, search_number(s, &c));
    }
}

/* Returns the newest case that has failed at all, or else 'otherwise'. */
static size_t
search_any_failed(const struct search *s, size_t otherwise)
{
    for (size_t i = s->count; i-- > 0;)
        if (s->cases[i].odds.hits > 0 && !s->cases[i].refused)
            return i;
    return otherwise;
}

/* No case is known to fail. It strengthens the last faults, then all, and then
 * the first guess twice over. */
static void
search_strengthen_guess(struct search *s)
{
    if (s->step == 0) {
        search_begin_halving(s, search_any_failed(s, s->last_few), 1);
    } else if (s->step == 1) {
        search_begin_halving(s, 0, 1);
    } else if (s->step == 2) {
        search_begin_halving(s, search_any_failed(s, s->guess_count > 1), 2);
    } else {
        s->hasty = false;
        s->worth = SEARCH_WORTH;
        search_enter(s, SEARCH_BASE);
    }
}

static void
search_strengthen(struct search *s)
{
    double enough = s->stage == SEARCH_STRONGER ? SEARCH_SELDOM : SEARCH_RECURS;

    if (s->best == SEARCH_CASE_NONE)
        search_strengthen_guess(s);
    else if (s->strengthens && s->step < SEARCH_HALVINGS_MAX &&
             search_share(s, s->best) < enough)
        search_begin_halving(s, s->best, 1);
    else
        search_enter(s, s->stage + 1);
}

static size_t
search_leader(const struct search *s)
{
    size_t leader = halving_leader(&s->halving, s->cases);

    return leader == SEARCH_CASE_NONE ? s->best : leader;
}

static void
search_end_halving(struct search *s)
{
    s->best = search_leader(s);
    s->halving = (struct halving){0};
    s->step++;
    if (s->best == SEARCH_CASE_NONE)
        return;
    s->worth = fmin(search_share(s, s->best) / 2, SEARCH_WORTH);
    search_start_from(s, s->best);
}

const struct halving *
search_halving(const struct search *s)
{
    return &s->halving;
}

/* A single failure wins no halving, but is the best guess when time runs out.
 */
size_t
search_favourite(const struct search *s)
{
    size_t leader = search_leader(s);

    return leader == SEARCH_CASE_NONE && s->stage == SEARCH_STRONGER
               ? search_any_failed(s, leader)
               : leader;
}

/* ---- the next run ---- */

size_t
search_guess_count(const struct search *s)
{
    return s->stage == SEARCH_BASE ? s->guess_count : 0;
}

/* A guess that fails does not wait for smaller ones that have passed twice. */
static void
search_take_guess(struct search *s)
{
    for (size_t i = 1; i <= search_guess_count(s); i++) {
        size_t number = i % s->guess_count;
        struct odds o = s->cases[number].odds;
        enum odds_answer answer = search_answer(s, number);

        if (answer == ODDS_OFTEN)
            s->question = number;
        if (answer != ODDS_GONE && (o.hits > 0 || o.runs < 2))
            return;
    }
}

size_t
search_next(struct search *s)
{
    search_take_guess(s);
    while (s->stage < SEARCH_DONE) {
        bool halves = s->halving.count > 0;
        size_t rival =
            halves ? halving_next(&s->halving, s->cases) : SEARCH_CASE_NONE;

        if (rival != SEARCH_CASE_NONE)
            return rival;
        if (s->stage == SEARCH_ORIGINAL && search_doubts_result(s))
            return 0;
        if (s->stage == SEARCH_ORIGINAL)
            search_enter(s, SEARCH_DONE);
        else if (halves)
            search_end_halving(s);
        else if (s->stage == SEARCH_STRONGER ||
                 s->stage == SEARCH_STRONGER_AGAIN)
            search_strengthen(s);
        else if (s->question == SEARCH_CASE_NONE)
            search_propose_next(s);
        else if (search_answered(s))
            search_settle(s);
        else
            return s->question;
    }
    return SEARCH_CASE_NONE;
}

void
search_result(struct search *s, size_t number, bool failed)
{
    assert(number < s->count);
    s->cases[number].odds.runs++;
    s->cases[number].odds.hits += failed;
}

void
search_refuse(struct search *s, size_t number)
{
    assert(number < s->count);
    s->cases[number].refused = true;
}

void
search_hurry(struct search *s, unsigned repeats)
{
    s->best = search_favourite(s);
    if (s->stage == SEARCH_ORIGINAL)
        search_enter(s, SEARCH_DONE);
    if (s->best == SEARCH_CASE_NONE || s->stage >= SEARCH_CONFIRM)
        return;
    /* No time is left to try a margin: the case before has one, and failed. */
    if (s->stage <= SEARCH_MARGIN && !s->no_margins &&
        s->cases[s->best].stage == SEARCH_DURATIONS)
        s->best = s->cases[s->best].from;
    search_enter(s, SEARCH_CONFIRM);
    s->hurried = true;
    s->repeats_max = (unsigned)fmin(s->repeats_max, fmax(repeats, 1));
}

bool
search_hurried(const struct search *s)
{
    return s->hurried;
}

bool
search_is_minimal(const struct search *s)
{
    return s->stage != SEARCH_LOST && s->best != SEARCH_CASE_NONE &&
           (s->minimal || search_faults_left(s, s->best) <= 1);
}

unsigned
search_confirm_runs(const struct search *s)
{
    return s->hurried ? SEARCH_HURRIED_RUNS : SEARCH_CONFIRM_RUNS;
}

/* Returns how often the case would fail if its faults did no better in it than
 * in all the cases that have them. */
static double
search_pooled_share(const struct search *s, const struct search_case *own)
{
    double hits = 0, tries = 0;

    for (const struct search_case *c = s->cases; c < s->cases + s->count; c++) {
        bool has_faults = c->stage != SEARCH_CONFIRM && c->aim == own->aim;

        for (size_t i = 0; i < s->fault_count; i++)
            has_faults &= c->ms[i] > 0 || own->ms[i] == 0;
        hits += has_faults ? c->odds.hits : 0;
        tries += has_faults ? c->odds.runs * MAX(c->repeats, 1) : 0;
    }
    return 1 - pow(1 - hits / tries, MAX(own->repeats, 1));
}

unsigned
search_repeats(const struct search *s)
{
    size_t best = search_favourite(s);
    double luck = s->few_repeats ? 1 : SEARCH_LUCK, share;
    struct odds o = {0};

    if (s->repeats_max > 1 && best != SEARCH_CASE_NONE &&
        search_faults_left(s, best) > 0)
        o = s->cases[best].odds;
    if (o.hits == 0 || (o.hits >= SEARCH_GOAL * o.runs &&
                        (!s->strengthens || o.runs >= SEARCH_RECUR_RUNS)))
        return 1;
    share = o.hits / (o.runs + luck);
    if (!s->no_pooling)
        share =
            fmin(share, (o.hits + SEARCH_POOL_RUNS *
                                      search_pooled_share(s, &s->cases[best])) /
                            (o.runs + SEARCH_POOL_RUNS + luck));
    return (unsigned)fmin(s->repeats_max,
                          ceil(log(1 - SEARCH_GOAL) / log(1 - share)));
}

enum search_stage
search_stage(const struct search *s)
{
    return s->stage;
}

size_t
search_case_count(const struct search *s)
{
    return s->count;
}

const struct search_case *
search_case(const struct search *s, size_t number)
{
    assert(number < s->count);
    return &s->cases[number];
}

size_t
search_best(const struct search *s)
{
    return s->best;
}

size_t
search_fault_count(const struct search *s)
{
    return s->fault_count;
}

size_t
search_without(const struct search *s, size_t fault)
{
    struct search_case c = search_copy(s, &s->cases[s->best]);
    size_t found;

    c.ms[fault] = 0;
    found = search_find(s, &c);
    free(c.ms);
    return found;
}

struct odds
search_without_setting(const struct search *s, unsigned setting,
                       bool *ret_decided)
{
    size_t number = s->without_setting[setting];

    *ret_decided = number != 0;
    if (number == 0 && s->best != SEARCH_CASE_NONE) {
        struct search_case c = s->cases[s->best];

        c.defaults |= UINT64_C(1) << setting;
        number = search_find(s, &c);
    }
    if (number == 0 || number == SEARCH_CASE_NONE)
        return (struct odds){0};
    return s->cases[number].odds;
}

size_t
search_confirm(const struct search *s)
{
    const struct search_case *last = &s->cases[s->count - 1];

    return last->stage == SEARCH_CONFIRM ? s->count - 1 : SEARCH_CASE_NONE;
}
