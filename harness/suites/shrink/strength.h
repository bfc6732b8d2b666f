/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ways in which a shrink makes a failure likelier. None adds a kind of
 * fault, a target or an overlap, and none raises a budget. So a stronger case
 * asks nothing of the system that the original plan did not.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_SHRINK_STRENGTH_H
#define ORDEAL_HARNESS_SHRINK_STRENGTH_H

#include "base/buf.h"
#include "nemesis/plan/schedule.h"

enum strength {
    STRENGTH_PATIENT = 1 << 0,
    STRENGTH_IMPATIENT = 1 << 1,
    STRENGTH_WRITES = 1 << 2,
    STRENGTH_SILENCE = 1 << 3, /* no later write hides a loss */
    STRENGTH_OTHERS = 1 << 4,  /* the run's other workloads */
    /* A case has factors for these two. */
    STRENGTH_LONGER = 1 << 5,
    STRENGTH_REPEATS = 1 << 6,
    /* A single fault recurs: after a few operations, or whenever a response
     * does not wait for the disk. */
    STRENGTH_BURST = 1 << 7,
    STRENGTH_EARLY_ACK = 1 << 8,
    STRENGTH_FULL_LOAD = 1 << 9, /* no limit on the rate */
};

#define STRENGTH_BURSTS (STRENGTH_BURST | STRENGTH_EARLY_ACK)

/* Returns those that suit the scenario, as shrink.json has them: a map from
 * names to patches of the scenario. 'others' is a patch, or NULL. */
json_t *strengths_find(const json_t *scenario, const struct plan *plan,
                       json_t *others);
/* Returns {FAULT: its trigger} for STRENGTH_EARLY_ACK, on local nodes. */
json_t *strengths_early_acks(const json_t *scenario);
unsigned strengths_mask(const json_t *found);
void strengths_apply(const json_t *found, unsigned mask, json_t *scenario);

/* Appends ", patient clients, more writes". */
void strengths_describe(unsigned mask, struct buf *out);

#endif
