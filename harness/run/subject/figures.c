/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/json-get.h"
#include "harness/run/subject/figures.h"

#define CALIBRATION_SCALE_MIN_NS (500 * NS_PER_MS)
#define CALIBRATION_SCALE_UNSURE_NS (2 * NS_PER_S)

/* No node takes over in a system whose roles are all single nodes. */
static bool
calibration_can_fail_over(const struct subject *s)
{
    const struct layout *l = &s->system->layout;

    if (json_is_false(json_object_get(s->system->params, SUBJECT_FAILOVER)))
        return false;
    for (unsigned i = 0; i < l->role_count; i++)
        if (!l->roles[i].helper &&
            node_set_count(layout_named(l, l->roles[i].group)) > 1)
            return true;
    return l->role_count == 0 && subject_node_count(s) > 1;
}

const char *
calibration_fault(const struct subject *s)
{
    static const char *const faults[][2] = {
        {"pause", "pause"}, {"partition", "partition"}, {"crash", "kill"}};

    if (!calibration_can_fail_over(s) || s->system->process == NULL)
        return NULL;
    if (s->system->keeper != NULL && subject_untested(s, "", "crash") == NULL)
        return "kill";
    for (size_t i = s->system->keeper != NULL; i < ARRAY_LEN(faults); i++)
        if (subject_untested(s, "", faults[i][0]) == NULL)
            return faults[i][1];
    return NULL;
}

void
calibration_set_scale(const struct subject *s, struct calibration *c)
{
    const char *fault = calibration_fault(s);
    int64_t floor_ns = s->system->status == NULL || c->failover_ns == 0 ||
                               (fault != NULL && strcmp(fault, "pause") != 0)
                           ? CALIBRATION_SCALE_UNSURE_NS
                           : CALIBRATION_SCALE_MIN_NS;

    c->scale_ns = c->failover_ns > floor_ns ? c->failover_ns : floor_ns;
}

struct calibration
calibration_assumed(const struct subject *s)
{
    bool machines = (s->provider->traits & NODE_MACHINE) != 0;
    /* Machines of this host are restored, and share their programs. */
    bool distant = (s->provider->traits & NODE_RELAYED) != 0;
    struct calibration c = {.start_ns = (distant    ? 10
                                         : machines ? 5
                                                    : 2) *
                                        NS_PER_S,
                            .overhead_ns = (distant    ? 30
                                            : machines ? 15
                                                       : 4) *
                                           NS_PER_S,
                            .throughput = 400};

    if (machines && s->provider->host_count == NULL)
        c.boot_ns = (distant ? 10 : 4) * NS_PER_S;
    if (subject_node_count(s) > 1)
        c.failover_ns = CALIBRATION_SCALE_UNSURE_NS;
    calibration_set_scale(s, &c);
    return c;
}
