/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets the faults of a schedule end on evidence, and fills the time that this
 * frees (nemesis/nemesis-evidence.c).
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_RUN_HURRY_H
#define ORDEAL_HARNESS_RUN_HURRY_H

#include "systems/system.h"

/* Returns whether clients see all that the system has to do after a fault.
 * 'family' is the workload's entry in workloads.yaml, or NULL. */
[[nodiscard]] bool hurry_suits(const struct system *s, const char *workload,
                               const json_t *family);

/* Lets each entry of the list end at its effect, if it takes nodes down and
 * lasts for 'usual_ns'. Another duration was chosen for a reason. */
void hurry_end_at_effect(json_t *faults, int64_t usual_ns);

/* Adds short faults like those of a mix, which take turns in its gaps. */
void hurry_fill_gaps(json_t *faults, int64_t length_ns);

#endif
