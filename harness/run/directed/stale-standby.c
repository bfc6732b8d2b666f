/* SPDX-License-Identifier: Apache-2.0 */
/* The standbys return only when their primary is down, so an operator's
 * failover loses each write that the primary has acknowledged alone. */
#include "config.h"

#include "harness/run/directed/steps.h"

#define STANDBY_QUIET_NS (2 * NS_PER_S)
/* MySQL gives up semi-synchronous replication after 10 s. */
#define STANDBY_AWAY_NS (13 * NS_PER_S)

static const char *
stale_standby_why_not(const struct directed_context *c)
{
    return c->subject->system->keeper == NULL ||
                   subject_node_count(c->subject) < 2
               ? "the system has no standby that 'failover' promotes"
               : NULL;
}

static bool
stale_standby_plan(struct directed_plan *p)
{
    int64_t crash_ns = STANDBY_QUIET_NS + STANDBY_AWAY_NS;
    int64_t window_ns =
        crash_ns + STANDBY_QUIET_NS + directed_periods_ns(p->context, 2);
    json_t *away = json_pack(
        "{s:s, s:s, s:o, s:{s:s}}", "fault", "kill", "target", "backups", "at",
        sketch_seconds(STANDBY_QUIET_NS), "until", "fault", "crash");
    json_t *crash =
        json_pack("{s:s, s:s, s:s, s:o, s:o}", "fault", "kill", "label",
                  "crash", "target", "primary", "at", sketch_seconds(crash_ns),
                  "duration", sketch_seconds(p->context->period_ns));

    json_object_set_new(p->scenario, "nemesis",
                        json_pack("{s:i, s:{s:s}, s:[o, o]}", "max_concurrent",
                                  2, "budget", "nodes_down", "all", "faults",
                                  away, crash));
    sketch_set_window(p->scenario, window_ns / NS_PER_MS);
    directed_require(p, INT64_MAX);
    return true;
}

const struct directed_trial directed_stale_standby = {
    .name = "stale-standby",
    .description = "a failover to standbys that have missed writes",
    .traits = DIRECTED_BASIC,
    .weight = 1,
    .kind = "kill",
    .why_not = stale_standby_why_not,
    .plan = stale_standby_plan,
};
