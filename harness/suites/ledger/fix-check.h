/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures a scenario's failure rate, and decides from it whether a bug is
 * fixed ('ordeal run --repeat auto').
 *
 * The rate is itself a sample. So the check compares two samples, by Fisher's
 * exact test: it asks for so many passes that, if nothing had changed, all
 * failures would have fallen into the earlier runs at most once in 100 times.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_LEDGER_FIX_CHECK_H
#define ORDEAL_HARNESS_LEDGER_FIX_CHECK_H

#include "harness/scenario/failure-rate.h"
#include "harness/suites/ledger/ledger.h"

#define FIX_CONFIDENCE_PERCENT 99

/* Returns how many faults of this kind the trial has confirmed. */
int64_t fix_confirmed(const struct ledger_trial *t, const char *kind);

/* Adds a run with a verdict to the measurement. */
void fix_measure(struct failure_rate *rate, const struct ledger_trial *t,
                 bool failed);

/* Returns the passes that show a fix. At least one run must have failed. */
unsigned fix_passes_needed(const struct failure_rate *rate);

/* The same, up to 'max', for a bug that is tested again and again. Attempt N
 * divides the significance level by N cubed (alpha spending), so all attempts
 * together err at most 1.2 times as often as the first. */
unsigned fix_passes_at_attempt(const struct failure_rate *rate,
                               unsigned attempt, unsigned max);

/* Returns a kind of fault that the failed runs had and the trial lacks, or
 * NULL. */
const char *fix_missing_fault(const struct failure_rate *rate,
                              const struct ledger_trial *t);

/* Returns whether so many runs have not counted that the check gives up. */
bool fix_is_untestable(unsigned counted, unsigned uncounted);

enum fix_answer {
    FIX_OPEN,
    FIX_FIXED,
    FIX_FAILS,
    FIX_UNTESTABLE, /* most runs lack their faults or a verdict */
};

struct fix_check {
    enum fix_answer answer;
    unsigned needed, passed, uncounted;
    const char *missing; /* a kind of fault that a run lacked, or NULL */
};

struct fix_check fix_check_of(const struct failure_rate *rate,
                              const struct ledger *l);

#endif
