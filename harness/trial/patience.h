/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A wait after which the system is to blame. It counts only the time that the
 * system got: what a busy host has withheld extends it, up to a limit. A wait
 * that would be over on an idle host asks the other lanes to rest.
 *
 * While 'recovery_s' is unset, a wait for a recovery goes on for a grace
 * period. If it is met only then, the note "late" makes the run ask for the
 * key.
 *
 *   patience_begin | patience_for_recovery -> patience_is_over* -> patience_met
 *
 * Threads: each wait has its own.
 */
#ifndef ORDEAL_HARNESS_TRIAL_PATIENCE_H
#define ORDEAL_HARNESS_TRIAL_PATIENCE_H

#include "base/clock.h"

struct note;
struct trial;

struct patience {
    /* For a wait that polls a clock: it passes each deadline when this one is
     * over. */
    struct clock clock;
    struct trial *trial;
    const char *awaited; /* begins a sentence, as "a write succeeded" does */
    int64_t began_ns, length_ns, grace_ns;
    int64_t lost_ns;  /* the monitor's total when it began */
    int64_t most_ns;  /* by which the host can extend it */
    int64_t pause_ns; /* the last one */
    bool late;        /* it has entered its grace period */
};

struct patience patience_begin(struct trial *t, int64_t length_ns);
struct patience patience_for_recovery(struct trial *t, int64_t length_ns,
                                      const char *awaited);

/* Returns the grace period: 0, unless the system could have set 'recovery_s'.
 */
int64_t patience_grace_ns(const struct trial *t);

/* Returns how much time the system has got so far. */
int64_t patience_used_ns(const struct patience *p);
/* Returns for how long the wait goes on at least; 0: it is over. */
int64_t patience_left_ns(struct patience *p);

static inline bool
patience_is_over(struct patience *p)
{
    return patience_left_ns(p) == 0;
}

/* Sleeps between two tries. A rate limit may count the requests that it
 * refuses, so after one the pauses double until the wait is over. */
void patience_pause(struct patience *p, bool rate_limited);

/* Says that what was awaited has happened. */
void patience_met(struct patience *p);

/* Adds to the note that ends the wait how much time the system is still owed.
 */
void patience_note(const struct patience *p, struct note *note);

#endif
