/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stages of a fault's life, as a history and a bundle's faults.jsonl record
 * them, and the results of their proofs. All names are released.
 */
#ifndef ORDEAL_BASE_FAULT_STAGE_H
#define ORDEAL_BASE_FAULT_STAGE_H

#include "base/history.h"

/* In the order in which a fault can pass them. */
enum fault_stage : uint8_t {
    FAULT_STAGE_NONE, /* a record names none, or an unknown one */
    FAULT_STAGE_PLANNED,
    FAULT_STAGE_TRIGGERED,
    FAULT_STAGE_SKIPPED,
    FAULT_STAGE_JOURNALLED, /* its undo is on disk, so it has begun */
    FAULT_STAGE_INJECTED,
    FAULT_STAGE_PROVED,
    /* Another fault reboots its node. */
    FAULT_STAGE_PROVED_BEFORE_REBOOT,
    FAULT_STAGE_PROVED_AFTER_REBOOT,
    FAULT_STAGE_REINJECTED,
    FAULT_STAGE_PROVED_BEFORE_HEAL,
    FAULT_STAGE_SELF_HEALED, /* by a guest's timer */
    FAULT_STAGE_HEALED,
    FAULT_STAGE_PROVED_HEALED,
    FAULT_STAGE_RECOVERED, /* by 'ordeal recover' */
};

enum fault_result : uint8_t {
    FAULT_RESULT_NONE, /* no proof was taken */
    FAULT_RESULT_CONFIRMED,
    FAULT_RESULT_MISMATCH,
    FAULT_RESULT_INCONCLUSIVE,
};

/* Each begins with "" and ends with NULL. */
extern const char *const fault_stage_names[], *const fault_result_names[];

/* Each reads the fields of a history's event. */
[[nodiscard]] enum fault_stage fault_stage_of(const struct fields *fields);
[[nodiscard]] enum fault_result fault_result_of(const struct fields *fields);

/* Adds the stage to an event's fields. */
void fault_stage_set(struct arena *a, struct fields *fields,
                     enum fault_stage stage);

/* Returns the name of the result, or 'otherwise' if there is none. */
[[nodiscard]] const char *fault_result_or(enum fault_result result,
                                          const char *otherwise);

#endif
