/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Looks for the smallest plan that still fails, by asking for runs of smaller
 * ones.  It starts nothing and knows no clock: who owns it runs the case it
 * names and says what came of it.
 *
 *   search_new -> { search_next -> (a run) -> search_result }... -> search_free
 *
 * A case is a plan with some faults left out, others shorter, less idle time
 * between them, fewer nodes or clients, or settings at their defaults.  Cases
 * are numbered from 0 as they come up; the same results in the same order give
 * the same numbers, so a search is continued by telling a new one the old
 * results.
 *
 * Which faults matter is asked as in probabilistic delta debugging (Wang, Shen,
 * Chen, Xiong and Zhang, ESEC/FSE 2021): each has odds of being needed, those
 * with the lowest are left out together, as many as promise most for the runs
 * that they cost, and the answer moves the odds.  A single run is no answer:
 * odds_decide() says when there are enough.
 *
 * That test tells "often" from "hardly ever", and a search that goes on while
 * it passes ends where the failure begins to fade. There the result would be
 * the luckiest of many cases, and a slower host would lose it. So the faults
 * get twice the shortest durations that failed. And the result gets more runs;
 * if it is weak, the same faults as the plan had them take its place, provided
 * that they fail clearly more often.
 *
 * A crash is first aimed at what its node had just done (happened.h). The aim
 * goes again if the failure comes as reliably without it.
 *
 * Settings go back to their defaults once few faults are left: all together,
 * and then by bisection.
 *
 * A failure that comes back seldom or never is strengthened first (halving.h),
 * and again when few faults are left and runs are cheap. Only if no stronger
 * case fails does the plan itself get many runs.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_SHRINK_SEARCH_H
#define ORDEAL_HARNESS_SHRINK_SEARCH_H

#include <stddef.h>
#include <stdint.h>

#include "harness/suites/shrink/odds.h"

/* Idle time as the plan has it. */
#define SEARCH_GAP_WHOLE 0u
#define SEARCH_CASE_NONE SIZE_MAX
/* What a schedule needs for the last heal. */
#define SEARCH_TAIL_MIN_MS 2000u
#define SEARCH_SETTINGS_MAX 64u

/* What was asked for, in this order. */
enum search_stage {
    SEARCH_BASE,     /* does it come back, with less idle time? */
    SEARCH_STRONGER, /* if it comes back seldom or never */
    SEARCH_TAIL,     /* less time after the last fault */
    SEARCH_KINDS,    /* without all faults of a kind */
    SEARCH_FAULTS,   /* fewer faults */
    SEARCH_PLAIN,    /* without an aim, or the episodes of a walk */
    SEARCH_IDLE,     /* less idle time between those that are left */
    SEARCH_OTHER,    /* does it fail in another way? Then fewer faults again */
    SEARCH_RATE,     /* how often do the faults that are left fail? */
    SEARCH_STRONGER_AGAIN,
    SEARCH_SETTINGS,  /* with defaults */
    SEARCH_DURATIONS, /* shorter ones */
    SEARCH_MARGIN,    /* twice as long again */
    SEARCH_GAPS,
    SEARCH_NODES,
    SEARCH_CLIENTS,
    SEARCH_RECUR,    /* does it fail in most runs? Else the larger case */
    SEARCH_WITHOUT,  /* each of those left is left out once more */
    SEARCH_CONFIRM,  /* fresh runs of the result: how often it fails */
    SEARCH_ORIGINAL, /* if it is weak: does the whole plan fail more often? */
    SEARCH_DONE,
    SEARCH_LOST, /* it did not come back */
};

/* When the faults of a walk begin (plain.h). */
enum search_form {
    FORM_PLANNED,
    FORM_AIMED, /* at their file operation, or else when they did in the run */
    FORM_TIMED, /* when they did in the run */
};

struct search_case {
    uint32_t *ms;     /* how long each fault lasts; 0: it is left out */
    uint32_t gap_ms;  /* idle time left between faults, or SEARCH_GAP_WHOLE */
    uint32_t tail_ms; /* the window goes on so long after the last fault */
    uint32_t lead_ms; /* cut from the start of the window */
    unsigned nodes, clients;
    unsigned repeats;   /* of its faults in one run; 0 is once, too */
    unsigned doublings; /* of all durations */
    unsigned strengths; /* enum strength */
    uint64_t defaults;  /* a bit for each setting that is reset */
    enum search_form form;
    unsigned aim;            /* from 1, with FORM_AIMED; 0: none */
    enum search_stage stage; /* for which it first came up */
    size_t from;             /* the case that it is a smaller one of */
    /* A crash point stands for its whole class, and has several visits. So has
     * an episode. */
    bool loose;
    bool refused; /* it cannot be run */
    struct odds odds;
};

/* What the failing run has shown of a fault. */
struct search_fault {
    unsigned kind;                /* the index of the first of its kind */
    bool control, suspect, walks; /* at a crash point, or in an episode */
    int64_t begun_ms, healed_ms;  /* in the window */
    bool lingers; /* an episode that brings the crash points of later crashes */
    bool of_walk, aimed; /* FORM_AIMED changes it, and so does FORM_TIMED */
    bool loads;          /* STRENGTH_FULL_LOAD may bring its event sooner */
    unsigned bursts;     /* those of STRENGTH_BURSTS that suit it */
    /* A bit for each aim that it has, and for those that need a restart. */
    unsigned aims, restart_aims;
};

struct search;

/* Returns how often one run of the case can inject its core. */
unsigned search_times(const struct search_case *c);
/* Multiplies its repeats, up to a limit. */
void search_multiply_repeats(struct search_case *c, unsigned factor);
/* Returns whether it does anything that the plan did not. */
bool search_is_stronger(const struct search_case *c);

/* The whole plan: its 'ms' are copied, the rest of what search_next sets is
 * ignored. */
struct search *search_new(const struct search_case *whole, size_t fault_count);
/* Call it before search_describe(), or never: shrinks before format 5 have
 * neither plain faults nor settings. */
void search_simplify(struct search *s, unsigned setting_count);
/*
 * Call it first, or never: shrinks of format 1 search without it. The faults
 * (copied) just before the anomaly are then tried first. A plan that is 'tight'
 * keeps its timing. The faults of one that is 'repeatable' are repeated in the
 * result if they seldom fail.
 */
void search_describe(struct search *s, const struct search_fault *faults,
                     bool tight, bool repeatable);
/* Call it first, or never: shrinks of formats 1 and 2 have neither
 * SEARCH_MARGIN nor SEARCH_RECUR. */
void search_omit_margins(struct search *s);
/* Call it first, or never: before format 7, only the result's own runs decide
 * how often it is repeated. */
void search_omit_pooling(struct search *s);
/* Call it after search_describe(), or never: shrinks before format 6 repeat
 * their result less often. */
void search_limit_repeats(struct search *s);
/* Call it after search_describe(), or never: shrinks before format 4 do not
 * strengthen. 'allowed' has bits of enum strength. */
void search_allow_strengths(struct search *s, unsigned allowed);
void search_free(struct search *s); /* NULL is fine */

/* The number of the case to run next; SEARCH_CASE_NONE: it is over. */
size_t search_next(struct search *s);
/* Until a case fails, those below this number are worth a run too. Else 0. */
size_t search_guess_count(const struct search *s);
/* Returns the cases that compete now; there may be none. */
const struct halving *search_halving(const struct search *s);
/* A run of that case, which need not be the one last asked for, came to this.
 */
void search_result(struct search *s, size_t number, bool failed);
/* It cannot be run at all: the answer is that the failure is gone. */
void search_refuse(struct search *s, size_t number);
/* No time is left for more: on to SEARCH_CONFIRM, unless nothing failed yet.
 * Its runs have time for so many repeats. After them it ends the search. */
void search_hurry(struct search *s, unsigned repeats);
bool search_hurried(const struct search *s);
/* Whether at most one fault is left, or each has been tried without. */
bool search_is_minimal(const struct search *s);
/* Returns whether the result has never failed in the runs that confirm it, or
 * clearly less often than the whole plan. */
bool search_is_weaker(const struct search *s);
/* Returns how many runs will confirm the result. */
unsigned search_confirm_runs(const struct search *s);
/* Returns the case that search_hurry() would confirm, or SEARCH_CASE_NONE. */
size_t search_favourite(const struct search *s);
/* Returns how many times over the result would repeat that case. */
unsigned search_repeats(const struct search *s);

enum search_stage search_stage(const struct search *s);
size_t search_case_count(const struct search *s);
/* Borrowed, until the next call that is not const. */
const struct search_case *search_case(const struct search *s, size_t number);
/* What its runs say of a case so far. */
enum odds_answer search_answer(const struct search *s, size_t number);
/* The smallest case that fails; SEARCH_CASE_NONE: none is known yet. */
size_t search_best(const struct search *s);
/* The same without one fault, and that of the runs that say how often it fails;
 * SEARCH_CASE_NONE: it did not come up. */
size_t search_without(const struct search *s, size_t fault);
size_t search_confirm(const struct search *s);
/* Returns the runs in which this setting's default alone made a failure go, or
 * made it rarer. There may be none, or too few to decide that. */
struct odds search_without_setting(const struct search *s, unsigned setting,
                                   bool *ret_decided);
size_t search_fault_count(const struct search *s); /* of the plan */

#endif
