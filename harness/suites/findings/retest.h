/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When a finding needs another run.
 *
 * On a new build, it runs until it fails or is shown fixed. On a build that has
 * the bug, it runs until its failure rate is known: one failure needs 100
 * passes to be closed, and five in a row need four. A fixed finding gets a
 * short regression test.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_FINDINGS_RETEST_H
#define ORDEAL_HARNESS_FINDINGS_RETEST_H

#include "harness/suites/findings/life.h"

/* The retests of one finding in this night. */
struct retest_counts {
    unsigned started;
    unsigned running;   /* with the scenario in question */
    unsigned beside;    /* with its other scenarios */
    unsigned undecided; /* they ended without a verdict */
};

/* Without 'measures', one run on a build with the bug is enough. */
bool retest_is_due(const struct lives *lives, const struct life *life,
                   const struct life_scenario *s, struct retest_counts c,
                   bool measures);

/* Returns whether the runs of its best scenario may show the fix, so that free
 * lanes can begin with the passes that the other scenarios need. */
bool retest_may_confirm(const struct lives *lives, const struct life *life,
                        const struct life_scenario *best,
                        struct retest_counts c);

/* Returns whether a release gives these runs all the time that its rows leave.
 * A build that may well be clean then waits for no second gate. */
bool retest_exceeds_share(const struct life *life);

#endif
