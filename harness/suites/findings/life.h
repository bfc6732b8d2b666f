/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The life of each finding: a pure function of the nights and the known
 * findings.
 *
 *   open, accepted --(enough passes)--> fixed --(a failure)--> returned
 *
 * 1. Signatures that first appeared as one bug are one finding, and so are the
 *    further symptoms that a gate sees with them. Those of its failures that a
 *    known entry accepts form a finding of their own.
 * 2. Runs of a scenario on builds that have the bug measure its failure rate.
 *    A failure counts only where the passes beside it are on record too, or as
 *    the scenario's first. Samples add scenarios and runs, but open nothing.
 *    The other rows of its gate that had the bug's cause count too, if that
 *    saves passes. Rule 7 guards against rows that fail more often than it.
 * 3. Passes on later builds add up, until fix-check.h calls the bug fixed. A
 *    further failure shows that they were chance, and they join the rate,
 *    unless the new build fails far too often for that. On a starved host, a
 *    pass counts by its share of a failed run's operations.
 * 4. A build that has failed has the bug, whenever it is tested.
 * 5. A scenario that passed the test while another one still failed does not
 *    show the bug, and can close nothing.
 * 6. An entry from before the fix accepts a return only if it is edited later.
 * 7. A fix may be partial, so each other scenario that failed must pass too.
 * 8. A stray is an open finding of foreign nights (lineage.h). A release sets
 *    it aside after the passes that would show its fix. The bug may be merged
 *    at any time, so each later build repeats some of them, unless it leaves
 *    the branch's files alone. They close nothing once the branch is merged.
 * 9. A pass that cannot reach the bug counts for nothing: it must put one of
 * the violated properties at risk. And a change may only have delayed a timer.
 * So if no restart preceded a failure, one pass must be much longer than it.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_FINDINGS_LIFE_H
#define ORDEAL_HARNESS_FINDINGS_LIFE_H

#include "artifacts/tracked/tracked.h"
#include "harness/suites/findings/lineage.h"
#include "harness/suites/ledger/fix-check.h"

#define LIFE_SCENARIOS_MAX 16

struct life_scenario {
    const char *key;
    const struct ledger_trial *failure; /* its last one */
    const struct strings *violated;     /* the properties of that one */
    struct failure_rate rate;
    struct failure_rate elsewhere; /* in the other rows of its first gate */
    struct failure_rate
        settled;           /* its counts after the last night with the bug */
    int64_t operations;    /* the fewest of a failed run; 0: not known */
    int64_t spare;         /* of starved passes; too few for one more */
    unsigned passed;       /* since the bug was last seen */
    unsigned checked;      /* the same, with those that had fewer faults */
    unsigned attempt;      /* of fix_passes_at_attempt() */
    unsigned quiet;        /* passes since its own last failure, for rule 5 */
    bool failed, retested; /* since the last night with the bug */
    bool replayed; /* a retest has passed since then; the first has the seed */
    bool outlived; /* so has a long one of any scenario, for rule 9 */
    bool stray;    /* then 'checked' has only passes of this build */
};

/* What one night showed of a finding. */
struct life_night {
    int64_t failed, passed;
};

struct life_failure {
    size_t night;
    const struct night_runs *runs;
};

struct life {
    const char *name;   /* unique */
    const char *system; /* of a stray: the one to retest it on */
    bool stray;         /* as fixed or accepted, it is set aside */
    struct strings signatures, checkers;
    LIST_OF(struct life_failure) failures;
    const struct known_entry *entry; /* that matches its failures, or NULL */

    enum tracked_state state;
    bool build_failed;
    bool confirming; /* it lacks only the passes of rule 7 */
    struct life_scenario scenarios[LIFE_SCENARIOS_MAX]; /* the best first */
    size_t scenario_count;
    struct life_night *nights; /* as those of the lineage */
    size_t first, last; /* the nights of its failures since it was last fixed */
    const struct night *fixed_in, *returned_in; /* the last ones, or NULL */
};

struct lives {
    DICT_OF(struct life);
    const struct night *now;
    struct lineage lineage;
    size_t place; /* of 'now' in it */
};

/* Decides for the night 'now', which 'all' has. It marks the entries that rule
 * 6 outdates. The result borrows from the nights and from 'known'. */
void lives_decide(const struct night *now, const struct nights *all,
                  struct known *known, struct lives *ret);
void lives_release(struct lives *lives);

/* Returns the counts of rule 2 that need the fewest passes, without faults. */
struct failure_rate life_best_rate(const struct life_scenario *s);

/* Returns the passes that show a fix, up to TRACKED_PASSES_MAX. */
unsigned life_passes_needed(const struct life_scenario *s);

/* Each returns the passes that the scenario still needs: for rules 7 and 8, or
 * with the long one of rule 9. */
unsigned life_short_checks_missing(const struct life_scenario *s);
unsigned life_checks_missing(const struct life_scenario *s);

/* Returns by how much the window of the next retest must grow. */
int64_t life_extension_ns(const struct life *life,
                          const struct life_scenario *s);

/* Each returns about the seconds of one run, or of all missing passes in one
 * lane. */
int64_t life_run_seconds(const struct life_scenario *s);
int64_t life_retest_seconds(const struct life *life);

/* ---- life-view.c ---- */

/* Returns the view for reports, without scenario files and obstacles. */
struct tracked lives_describe(const struct lives *lives);
struct digest life_id(const struct lives *lives, const struct life *life);

#endif
