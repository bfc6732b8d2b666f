/* SPDX-License-Identifier: Apache-2.0 */
/* The sorts of focused trials, and the parts that they share. */
#ifndef ORDEAL_HARNESS_SUITES_HUNT_FOCUS_SORTS_H
#define ORDEAL_HARNESS_SUITES_HUNT_FOCUS_SORTS_H

#include "harness/suites/hunt/hunt-internal.h"
#include "harness/suites/hunt/swarm-internal.h"

struct focus_turn {
    struct hunt *hunt;
    struct swarm *swarm;
    struct rng *rng;
    const struct focus_sort *sort;
    unsigned number;  /* of this sort's trials, from 0 */
    bool opens;       /* it has the default setting */
    int64_t left_ms;  /* for the window */
    int64_t round_ns; /* as in struct directed_context */
    int64_t cost_ns;  /* a directed trial sets it */
};

/* ---- sorts.c ---- */

struct focus_wish {
    bool single; /* one node if the system works so; else the usual size */
    const char *family; /* if the hunt has it; NULL: the pairs choose */
    const char *kind;   /* of fault that the workloads must survive, or NULL */
    unsigned flags;     /* enum swarm_flags */
};

/* Returns a draft without faults, or NULL if it cannot have the kind. */
struct draft *focus_begin(const struct focus_turn *t, struct focus_wish wish);
/* Returns the workload in which no later write hides a loss, or the first. */
const char *focus_lasting_family(const struct swarm *s);

focus_draw focus_draw_directed, focus_draw_walk;

/* ---- optional.c ---- */
focus_draw focus_draw_optional;
/* Counts an optional check, and has a failed one repeated without its option.
 */
void focus_count_optional(struct hunt *h, const struct ledger_trial *t,
                          const struct draft *draft);

#endif
