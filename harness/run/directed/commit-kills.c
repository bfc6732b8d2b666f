/* SPDX-License-Identifier: Apache-2.0 */
/* A timed crash seldom falls between a commit and its reply. */
#include "config.h"

#include "harness/run/aimed.h"
#include "harness/run/directed/steps.h"

#define COMMIT_KILLS_NS (20 * NS_PER_S)
#define COMMIT_KILLS_MIN_NS (11 * NS_PER_S)

static const char *
commit_kills_why_not(const struct directed_context *c)
{
    json_auto_t *kills = aimed_commit_kills(c->subject->system, c->workload);

    if (json_array_size(kills) == 0 &&
        system_tolerates(c->subject->system, "crash"))
        return "the system has neither 'remembers' nor a worker";
    return directed_needs_operations(c);
}

static bool
commit_kills_plan(struct directed_plan *p)
{
    const struct directed_context *c = p->context;
    int64_t ns = MAX(COMMIT_KILLS_NS / c->sharers, COMMIT_KILLS_MIN_NS);

    return directed_aim(p, aimed_commit_kills(c->subject->system, c->workload),
                        MAX(ns, directed_periods_ns(c, 2)));
}

const struct directed_trial directed_commit_kills = {
    .name = "commit-crash",
    .description = "kills between a commit and its reply",
    .traits = DIRECTED_BASIC | DIRECTED_EACH_WORKLOAD,
    .weight = 2,
    .kind = "kill",
    .why_not = commit_kills_why_not,
    .plan = commit_kills_plan,
};
