/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A doubt is a finding that the host may explain, and that its own trial could
 * not settle. Gates, hunts and --repeat then repeat the trial alone, with its
 * seed and under the same stall (harness/trial/trial-repeat.c).
 *
 * A repeat that shows the finding settles the doubt. Otherwise several must
 * pass in a row, because one pass may be luck. A doubt that is not settled
 * leaves the verdict at 'infra'.
 *
 * Passes withdraw only what the host explains. Any other 'unknown' of those
 * trials stays. So does a daemon's end that the same pause does not cause.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_LEDGER_DOUBTS_H
#define ORDEAL_HARNESS_LEDGER_DOUBTS_H

#include "harness/suites/ledger/known.h"

/* A bug that the stall triggers in two of three runs escapes once in 27. */
#define DOUBT_PASSES 3
/* After so many repeats without a verdict, the host will not give one. */
#define DOUBT_UNDECIDED_MAX 2

struct doubt {
    const struct ledger_trial *trial;
    unsigned passed; /* its repeats, since the last one that was in doubt */
    bool open;       /* it needs a further repeat */
    /* 'infra' until it is settled; then 'unknown' if something remains. */
    enum run_status status;
    const char *remains; /* a reason's text, or NULL for the daemon's end */
};

struct doubts {
    LIST_OF(struct doubt);
};

struct doubts doubts_find(const struct ledger *l, const struct known *known);
void doubts_release(struct doubts *all);

/* Returns the doubt that the trial raised or repeats, or NULL. */
const struct doubt *doubts_of(const struct doubts *all,
                              const struct ledger_trial *t);

/* Returns the trial of an open doubt of that purpose and row, or NULL. */
const struct ledger_trial *
doubts_next(const struct doubts *all, enum ledger_purpose purpose, int64_t row);

/* Says why a doubt's status is no pass. The caller frees. */
char *doubts_describe(const struct doubt *d);

#endif
