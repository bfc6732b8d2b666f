/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/clock.h"
#include "harness/suites/findings/retest.h"

/* After so many failures, further ones save few passes. */
#define RETEST_FAILURES_MEASURED 5
/* A regression test has up to so many runs, within this time. */
#define RETEST_REGRESSION_RUNS 3
#define RETEST_REGRESSION_NS (60 * NS_PER_S)
/* The runs in a night of a finding that is accepted, or too rare to close. */
#define RETEST_MINOR_RUNS 30

/* Runs in progress count by how often they fail. Other rows spare further runs
 * only while all runs have failed. */
static bool
retest_is_measured(const struct life_scenario *s, unsigned running)
{
    struct failure_rate rate = life_best_rate(s);

    if (rate.failed < rate.runs)
        rate = s->rate;
    return rate.failed + running * rate.failed / rate.runs >=
           RETEST_FAILURES_MEASURED;
}

bool
retest_is_due(const struct lives *lives, const struct life *life,
              const struct life_scenario *s, struct retest_counts c,
              bool measures)
{
    bool failed = life->nights[lives->place].failed > 0;
    unsigned needed = life_passes_needed(s);

    if (life->stray && life->state > TRACKED_OPEN)
        return false;
    if (life->state == TRACKED_FIXED)
        return c.started == c.undecided ||
               (life->fixed_in != lives->now &&
                c.started < RETEST_REGRESSION_RUNS &&
                (c.started + 1) * s->failure->window_ns <=
                    RETEST_REGRESSION_NS);
    if (life->confirming)
        return c.running < life_checks_missing(s);
    if (c.started >= RETEST_MINOR_RUNS &&
        (life->state == TRACKED_ACCEPTED || needed >= TRACKED_PASSES_MAX))
        return false;
    if (!life->build_failed)
        return !failed && s->passed + c.running < needed;
    return (c.started == 0 && !failed) ||
           (measures && !retest_is_measured(s, c.running));
}

bool
retest_may_confirm(const struct lives *lives, const struct life *life,
                   const struct life_scenario *best, struct retest_counts c)
{
    return life->state != TRACKED_FIXED && !life->build_failed &&
           life->nights[lives->place].failed == 0 &&
           (life->confirming ||
            best->passed + c.running >= life_passes_needed(best));
}

bool
retest_exceeds_share(const struct life *life)
{
    return life->state <= TRACKED_OPEN && (!life->build_failed || life->stray);
}
