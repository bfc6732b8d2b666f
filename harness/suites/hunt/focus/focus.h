/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Focused trials: the directed trials (harness/run/directed/table.h), the crash
 * walk on a single node, and the optional checks.
 *
 * A hunt opens with each directed trial in its default setting, the cheapest
 * first. After that, the sorts divide this source's share (sources/table.h):
 * the one that has had the least time for its weight comes next, in a drawn
 * setting. So cheap sorts run often, and one that the system cannot have leaves
 * its time to the others.
 *
 * Sorts that need no peer begin on a single node, where a trial is cheapest and
 * no replica repairs a loss. A system may start on one node without working
 * there, so one such trial without a verdict ends that preference.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_SUITES_HUNT_FOCUS_FOCUS_H
#define ORDEAL_HARNESS_SUITES_HUNT_FOCUS_FOCUS_H

#include "harness/run/directed/table.h"
#include "harness/suites/hunt/draft.h"

struct hunt;
struct focus_turn;

/* Returns the sort's next draft, or NULL if the hunt cannot have one. */
typedef struct draft *focus_draw(struct focus_turn *t);

struct focus_sort {
    const char *name; /* the source of its trials */
    focus_draw *draw;
    const struct directed_trial *trial; /* or NULL */
    struct strings families;            /* to which that trial applies */
    double weight;
    unsigned turns;
    double time; /* in ticks of one lane */
};

struct focus_opener {
    struct focus_sort *sort;
    unsigned variant;
    int64_t cost_ns;
};

/* Zeroed at the start of each process. */
struct focus {
    DICT_OF(struct focus_sort) sorts;
    LIST_OF(struct focus_opener) opening; /* those that have not started */
    unsigned optional_turns; /* also of the checks that were impossible */
    unsigned first_optional;
    int64_t unfired; /* trials in which no trigger fired */
    bool needs_peers;
};

/* Returns a turn of a trial that has its own source, or NULL if it does not
 * apply. Its variants together fit 'round_ns'. */
struct draft *focus_draw_mixed_in(struct hunt *h,
                                  const struct directed_trial *trial,
                                  unsigned number, int64_t round_ns);

#endif
