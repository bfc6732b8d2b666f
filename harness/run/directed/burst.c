/* SPDX-License-Identifier: Apache-2.0 */
/* Many races need no fault, only requests that meet (harness/load/burst.h). */
#include "config.h"

#include "harness/run/directed/steps.h"
#include "workloads/catalog.h"

#define BURST_NS (6 * NS_PER_S)
#define BURST_ROUND_NS NS_PER_S

static const char *
burst_why_not(const struct directed_context *c)
{
    return workload_can_burst(c->subject->system, c->workload)
               ? NULL
               : "the workload times its own requests";
}

static bool
burst_plan(struct directed_plan *p)
{
    json_array_append_new(sketch_faults(p->scenario),
                          json_pack("{s:s, s:s, s:s, s:s}", "fault", "load",
                                    "rate", "burst", "at", "0s", "duration",
                                    "end"));
    sketch_set_window(p->scenario,
                      (BURST_NS + p->context->rounds * BURST_ROUND_NS) /
                          NS_PER_MS);
    json_object_del(sketch_schedule(p->scenario), "optional");
    p->elastic = true;
    return true;
}

const struct directed_trial directed_burst = {
    .name = "burst",
    .description = "conflicting requests at the same instant, without faults",
    .traits = DIRECTED_EACH_WORKLOAD | DIRECTED_SHARED,
    .weight = 0.5, /* for the workloads that cannot share its first turn */
    .why_not = burst_why_not,
    .plan = burst_plan,
};
