/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How far the crash walk of a system has come. It is part of the catalogue, so
 * the next hunt goes on from there. sources/walk-rounds.c chooses the
 * trials.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_HUNT_WALK_PROGRESS_H
#define ORDEAL_HARNESS_HUNT_WALK_PROGRESS_H

#include "artifacts/trial-bundle.h"
#include "harness/suites/campaign/part.h"
#include "harness/suites/hunt/draft.h"
#include "harness/suites/ledger/ledger.h"

#define WALK_POINTS_MAX 4000
/* Ends the names of the points of focused legs. A crash on a single node, or
 * with its own aftermath, does not replace that of another leg. */
#define WALK_FOCUSED " (focused)"

struct walk_point {
    const char *name;
    char *operation; /* the name without the node's state, or NULL */
    int64_t round;   /* 1 + that of its last visit; 0: it has had none */
    char *pair;    /* the point after its operation, perhaps itself; or NULL */
    bool survived; /* its own crash */
    bool failed;   /* its node did not recover */
    bool earlier;  /* only an earlier hunt has survived it */
};

/* An episode in one pass of a round. */
struct walk_leg {
    const char *name;
    int64_t tries;
    bool done;
    bool fruitful; /* it has led to new points */
};

struct walk_position {
    const char *name; /* "I/N" in 'of_parts' */
    int64_t round;    /* from 0 */
    DICT_OF(struct walk_leg) legs;
};

struct walk_progress {
    struct walk_position at;
    DICT_OF(struct walk_point) points;
    DICT_OF(struct walk_position) of_parts; /* only in a merge */
};

/* Each point of an episode counts in one member. */
struct episode_summary {
    const char *name;
    int64_t failed, survived, earlier, undecided, unvisited;
};

struct walk_summary {
    int64_t round; /* from 1 */
    int64_t seen, visited, survived, earlier;
    int64_t partial; /* survived with only one outcome of the operation */
    struct strings failed;
    DICT_OF(struct episode_summary) episodes;
};

/* Adds the points of a trial, and notes a failed one in its draft, which may be
 * NULL. Returns the number of new points. */
unsigned walk_learn(struct walk_progress *w, struct draft *draft,
                    const struct trial_bundle *b);

/* Prepares an earlier hunt's progress for a hunt of perhaps another build. */
void walk_inherit(struct walk_progress *w, const struct part *part);

/* Adds a part's progress to a merge. Each part later goes on where it is. With
 * another number of parts, all begin where the slowest is. */
void walk_join(struct walk_progress *w, const struct walk_progress *other,
               const struct part *part);

/* Replaces the summary. */
void walk_summarize(const struct walk_progress *w, struct walk_summary *sums);

#endif
