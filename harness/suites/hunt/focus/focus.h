/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Focused trials. Each sort is built for one kind of bug that drawn faults
 * almost never reach (docs/dev/SEARCH.md#focused-trials).
 *
 * They get a fixed share of the lanes' time from the start of a hunt. The sort
 * that has had the least time for its weight comes next, so cheap sorts run
 * often, and one that the system cannot have leaves its time to the others.
 *
 * Sorts that need no peer begin on a single node, where a trial is cheapest and
 * no replica repairs a loss. A system may start on one node without working
 * there, so one such trial without a verdict ends that preference.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_HUNT_FOCUS_FOCUS_H
#define ORDEAL_HARNESS_HUNT_FOCUS_FOCUS_H

#include "harness/suites/hunt/draft.h"
#include "harness/suites/jobs/share.h"

struct hunt;
struct ledger_trial;

enum focus_sort {
    FOCUS_EARLY_ACK,
    FOCUS_WALK,
    FOCUS_KNOB_CHANGE,
    FOCUS_LARGE_VALUES,
    FOCUS_IDLE,
    FOCUS_ABSENCE,
    FOCUS_OPTIONAL,
    FOCUS_STALLS,
    FOCUS_SORT_COUNT,
};

/* Zeroed at the start of each process. Times are in ticks of one lane. */
struct focus {
    struct focus_account {
        unsigned turns;
        double time;
    } sorts[FOCUS_SORT_COUNT];
    struct share share;
    unsigned optional_turns; /* also of the checks that were impossible */
    unsigned first_optional;
    int64_t unfired; /* trials in which no trigger fired */
    bool needs_peers;
};

void focus_init(struct hunt *h);
/* Returns a checked draft, or NULL if it is not their turn. */
struct draft *focus_next(struct hunt *h, int64_t left_ns);
void focus_tick(struct hunt *h);
/* Learns from any trial that has ended. 'draft' may be NULL. */
void focus_count(struct hunt *h, const struct ledger_trial *t,
                 const struct draft *draft);

#endif
