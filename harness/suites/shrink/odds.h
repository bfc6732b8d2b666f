/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How often a failure comes, told from runs: an interval around what was seen,
 * and a test that ends as soon as the runs so far are enough.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_SHRINK_ODDS_H
#define ORDEAL_HARNESS_SHRINK_ODDS_H

/* Of 'runs' runs the failure came in 'hits'. */
struct odds {
    unsigned hits, runs;
};

/* The odds that explain this, at 95 % (Wilson's score interval, 1927). */
void odds_interval(struct odds o, double *ret_low, double *ret_high);

enum odds_answer {
    ODDS_OPEN,  /* run once more */
    ODDS_OFTEN, /* it comes at least about as often as 'worth' */
    ODDS_GONE,  /* it comes at most in a tenth of that */
};

/* After this many runs between the two the nearer one is the answer. */
#define ODDS_RUNS_MAX 24u
/* How often ODDS_GONE may be wrong. */
#define ODDS_SURE 0.05
#define ODDS_HASTY 0.3 /* where a mistake only leaves something too much */

/*
 * Wald's sequential probability ratio test (1945).  ODDS_OFTEN is wrong in at
 * most 5 of 100 cases, ODDS_GONE in 'wrong' of all.  With worth 0.3 two
 * failures are an answer, and nine passes, or four in haste; one run never is.
 */
enum odds_answer odds_decide(struct odds o, double worth, double wrong);

#endif
