/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/faults/fault-stage.h"

const char *const fault_stage_names[] = {
    [FAULT_STAGE_NONE] = "",
    [FAULT_STAGE_PLANNED] = "planned",
    [FAULT_STAGE_TRIGGERED] = "triggered",
    [FAULT_STAGE_SKIPPED] = "skipped",
    [FAULT_STAGE_JOURNALLED] = "journalled",
    [FAULT_STAGE_INJECTED] = "injected",
    [FAULT_STAGE_PROVED] = "proved",
    [FAULT_STAGE_PROVED_BEFORE_REBOOT] = "proved_before_reboot",
    [FAULT_STAGE_PROVED_AFTER_REBOOT] = "proved_after_reboot",
    [FAULT_STAGE_REINJECTED] = "reinjected",
    [FAULT_STAGE_PROVED_BEFORE_HEAL] = "proved_before_heal",
    [FAULT_STAGE_SELF_HEALED] = "self_healed",
    [FAULT_STAGE_HEALED] = "healed",
    [FAULT_STAGE_PROVED_HEALED] = "proved_healed",
    [FAULT_STAGE_RECOVERED] = "recovered",
    NULL,
};

const char *const fault_result_names[] = {
    [FAULT_RESULT_NONE] = "",
    [FAULT_RESULT_CONFIRMED] = "confirmed",
    [FAULT_RESULT_MISMATCH] = "mismatch",
    [FAULT_RESULT_INCONCLUSIVE] = "inconclusive",
    NULL,
};

static uint8_t
stage_find(const char *const *names, const char *name)
{
    for (uint8_t i = 0; names[i] != NULL; i++)
        if (strcmp(names[i], name) == 0)
            return i;
    return 0;
}

enum fault_stage
fault_stage_of(const struct fields *fields)
{
    return stage_find(fault_stage_names, fields_text(fields, "stage"));
}

enum fault_result
fault_result_of(const struct fields *fields)
{
    return stage_find(fault_result_names, fields_text(fields, "result"));
}

void
fault_stage_set(struct arena *a, struct fields *fields, enum fault_stage stage)
{
    fields_set_string(a, fields, "stage", fault_stage_names[stage]);
}

const char *
fault_result_or(enum fault_result result, const char *otherwise)
{
    return result == FAULT_RESULT_NONE ? otherwise : fault_result_names[result];
}
