/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Searches a history for the commit that brought an intermittent bug.
 *
 * A commit has the bug if the culprit is that commit or one of its ancestors,
 * and then each run fails at one unknown rate. A failure is proof: the culprit
 * lies at or before the oldest commit that failed. A pass is only evidence. So
 * each remaining commit has a probability, from the passes that would have been
 * luck if it were the culprit. The rate is integrated out, so a rate that rests
 * on few failures demands more passes.
 *
 * The next runs go where they tell most. No commit is ever taken for good, not
 * even the user's, so the search recovers from any lucky pass. It ends when all
 * older commits that can be tested are unlikely together.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_BISECT_SEARCH_H
#define ORDEAL_HARNESS_BISECT_SEARCH_H

#include "base/collections.h"

#define BISECT_CONFIDENCE_PERCENT 99
/* The sets of ancestors then take 50 MB. */
#define BISECT_COMMITS_MAX 20000
/* A longer stretch without a build needs another build command. */
#define BISECT_SKIPS_MAX 40

struct bisect_commit {
    const char *name; /* its id */
    char *subject;
    size_t place; /* in the history */
    LIST_OF(struct bisect_commit) parents;
    uint64_t *lineage; /* a bit for its own place and that of each ancestor */

    /* The evidence, which the caller keeps current. */
    unsigned failed, passed;
    char *skipped; /* why it cannot be tested, or NULL */

    /* Set by bisect_decide(). */
    double chance; /* that it is the culprit */
    bool suspect;  /* it is in the answer */
};

/* The bad commit comes first, and each commit before its parents. */
struct bisect_history {
    DICT_OF(struct bisect_commit) commits;
    const struct bisect_commit *good; /* the user's belief, or NULL */
    unsigned patience; /* runs within which the bad commit must fail */
};

/* Call it once, when all commits have their parents. */
void bisect_history_seal(struct bisect_history *h);
void bisect_history_release(struct bisect_history *h);

/* Returns whether 'older' is 'c' or one of its ancestors. */
bool bisect_contains(const struct bisect_commit *c,
                     const struct bisect_commit *older);

enum bisect_answer {
    BISECT_OPEN,
    BISECT_FOUND,
    BISECT_RANGE,      /* skipped commits hide the culprit */
    BISECT_NO_GOOD,    /* a commit without parents has failed */
    BISECT_NO_FAILURE, /* the bad commit has not */
};

struct bisect_step {
    enum bisect_answer answer;
    const struct bisect_commit *oldest_bad; /* NULL before the first failure */
    /* With BISECT_OPEN: run it so often, or until it fails. */
    struct bisect_commit *next;
    unsigned runs;
};

struct bisect_step bisect_decide(struct bisect_history *h);

#define BISECT_WISHES_MAX 3

/* A commit that should be built, and then run until it has 'goal' results. */
struct bisect_wish {
    struct bisect_commit *commit;
    unsigned goal;
};

struct bisect_wishes {
    struct bisect_wish items[BISECT_WISHES_MAX];
    size_t count;
};

/* Returns the next step's commit, and those that would follow its failure or
 * its passes. None: the search has its answer. */
struct bisect_wishes bisect_foresee(struct bisect_history *h);

#endif
