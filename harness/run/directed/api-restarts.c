/* SPDX-License-Identifier: Apache-2.0 */
/* The workload "api" shares no trial, and compares across only those restarts
 * that its plan has. Here the window is brief, and the time goes to the rounds
 * after it, whose calls have no pace. */
#include "config.h"

#include "harness/run/directed/steps.h"
#include "workloads/api.h"
#include "workloads/catalog.h"

constexpr int64_t API_RESTARTS_MS = 12'000;
constexpr int64_t API_RESTARTS_ROUND_MS = 4000;

static const char *
api_restarts_why_not(const struct directed_context *c)
{
    return workload_stock(c->subject->system->params, c->workload) ==
                   &workload_api_ops
               ? nullptr
               : "it needs the workload 'api'";
}

static bool
api_restarts_plan(struct directed_plan *p)
{
    json_object_set_new(
        sketch_workload(p->scenario), "restarts_ms",
        json_integer(API_RESTARTS_MS +
                     p->context->rounds * API_RESTARTS_ROUND_MS));
    return directed_append(p, "kill", json_pack("{s:s}", "target", "all"));
}

const struct directed_trial directed_api_restarts = {
    .name = "api-restarts",
    .description = "calls from the whole API between kills of all nodes",
    .traits = DIRECTED_SINGLE | DIRECTED_MIXED_IN,
    .kind = "kill",
    .why_not = api_restarts_why_not,
    .plan = api_restarts_plan,
};
