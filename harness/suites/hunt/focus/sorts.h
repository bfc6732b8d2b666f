/* SPDX-License-Identifier: Apache-2.0 */
/* The sorts of focused trials, and the parts that they share. */
#ifndef ORDEAL_HARNESS_HUNT_FOCUS_SORTS_H
#define ORDEAL_HARNESS_HUNT_FOCUS_SORTS_H

#include "harness/suites/hunt/hunt-internal.h"
#include "harness/suites/hunt/swarm-internal.h"

struct focus_turn {
    struct hunt *hunt;
    struct swarm *swarm;
    struct rng *rng;
    unsigned number; /* of this sort's trials, from 0 */
    int64_t left_ms; /* for the window */
};

/* Returns the sort's next draft, or NULL if the hunt cannot have one. */
typedef struct draft *focus_draw(const struct focus_turn *t);

/* ---- sorts.c ---- */
focus_draw focus_draw_early_ack, focus_draw_walk, focus_draw_knob_change,
    focus_draw_large_values, focus_draw_idle, focus_draw_absence,
    focus_draw_stalls;

/* ---- optional.c ---- */
focus_draw focus_draw_optional;
/* Counts an optional check, and has a failed one repeated without its option.
 */
void focus_count_optional(struct hunt *h, const struct ledger_trial *t,
                          const struct draft *draft);

/* ---- steps.c ---- */

struct focus_wish {
    bool single; /* one node if the system works so; else the usual size */
    const char *family; /* if the hunt has it; NULL: the pairs choose */
    const char *kind;   /* of fault that the workloads must survive, or NULL */
    unsigned flags;     /* enum swarm_flags */
};

/* Returns a draft whose window only warms up, or NULL if it cannot have the
 * kind. */
struct draft *focus_begin(const struct focus_turn *t, struct focus_wish wish);
/* Returns the workload in which no later write hides a loss, or the first. */
const char *focus_lasting_family(const struct swarm *s);
/* Appends a fault at the end of the window, which grows until the system has
 * recovered and taken new writes. Takes 'keys'. */
bool focus_append(const struct focus_turn *t, struct draft *draft,
                  const char *kind, json_t *keys);
/* Appends a crash of all nodes, by the hunt's strongest kind. */
bool focus_append_blackout(const struct focus_turn *t, struct draft *draft);
/* Appends one of the system's actions, if it has any. */
void focus_append_action(const struct focus_turn *t, struct draft *draft);

#endif
