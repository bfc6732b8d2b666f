/* SPDX-License-Identifier: Apache-2.0 */
/* The parts from which directed trials are built. */
#ifndef ORDEAL_HARNESS_RUN_DIRECTED_STEPS_H
#define ORDEAL_HARNESS_RUN_DIRECTED_STEPS_H

#include "base/json-get.h"
#include "harness/run/directed/table.h"
#include "harness/run/subject/sketch.h"
#include "harness/run/subject/template.h"
#include "nemesis/plan/schedule.h"

/* Leaves a schedule without faults, and a window in which clients warm up. Each
 * plan begins so. */
void directed_begin(struct directed_plan *p);

/* Adds time in which only the clients work. */
void directed_wait(struct directed_plan *p, int64_t ms);

/* Appends a fault of a kind at the end of the window, which grows until the
 * system has recovered and taken new writes. Takes 'keys', which add to the
 * entry. Returns false, and changes nothing, if the fault is not possible. */
bool directed_append(struct directed_plan *p, const char *kind, json_t *keys);
/* Appends a crash of all nodes, by the strongest kind. */
bool directed_append_blackout(struct directed_plan *p);
/* Appends one of the system's actions, if it has any. A pass needs it. */
void directed_append_action(struct directed_plan *p);

/* Returns the window for so many periods of faults. */
int64_t directed_periods_ns(const struct directed_context *c, int64_t count);

/* Makes the entries (taken) the whole schedule. They wait for events that a
 * slow or a correct system may not reach, so a pass needs none of them. */
bool directed_aim(struct directed_plan *p, json_t *entries, int64_t window_ns);

/* Sets the evidence for a pass: the proofs, and an operation for each two
 * seconds of the window, up to 'operations_max'. */
void directed_require(struct directed_plan *p, int64_t operations_max);

/* A 'why_not' for trials that follow single operations. */
const char *directed_needs_operations(const struct directed_context *c);

#endif
