/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The explanations that a shrink tries before the whole plan, aims first,
 * and otherwise the simplest.
 * The culprit is the "fault" of the diagnosis, or else the last fault
 * before the anomaly.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_SHRINK_GUESS_H
#define ORDEAL_HARNESS_SHRINK_GUESS_H

#include "harness/suites/shrink/search.h"

/* Stored shrinks name their cases by number: a change needs a new format. */
enum guess {
    /* A crash at each of its aims. Formats before 7 have no aims. */
    GUESS_AIM,
    GUESS_SECOND_AIM,
    GUESS_THIRD_AIM,
    GUESS_AIM_BURST, /* only some of its events may do harm */
    GUESS_AIM_AFTER_FEW,
    GUESS_ALONE, /* the culprit */
    /* Its crash point may come only after many writes, as in a compaction.
     * Formats before 7 lack that strength. */
    GUESS_FULL_LOAD,
    GUESS_EARLY_ACK, /* where it applies, it fails more often than a burst */
    GUESS_BURST,     /* again and again, for a race that it seldom wins */
    /* The others include the faults that were active meanwhile. */
    GUESS_SUSPECT,
    /* A crash point may exist only after earlier crashes, or do harm only now
     * and then. */
    GUESS_SUSPECT_LOOSE,
    GUESS_LAST,
    GUESS_FIRST, /* a loss may show much later */
    GUESS_LAST_FEW_PLAIN,
    GUESS_LAST_FEW,
    GUESS_LAST_MANY,
    GUESS_COUNT,
};

/* Returns whether it has no episodes. Formats before 5 lack such guesses. */
bool guess_is_plain(enum guess g);

/* Turns the whole plan into the guess. Returns false, and changes nothing, if
 * the guess does not apply. */
bool guess_make(enum guess g, const struct search_fault *faults, size_t count,
                struct search_case *c);

/* Cuts the time before the first fault, and returns whether there was any. */
bool guess_cut_lead(const struct search_fault *faults, size_t count,
                    struct search_case *c);

#endif
