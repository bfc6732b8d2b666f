/* SPDX-License-Identifier: Apache-2.0 */
/* Large values must come back from the log, from what maintenance makes of it,
 * and from a peer. Every third turn has the largest ones. */
#include "config.h"

#include "harness/run/directed/steps.h"
#include "systems/program/padding.h"
#include "workloads/catalog.h"

/* The largest value times the operations of a trial. About a twelfth of that is
 * written, which leaves disks, memory and timeouts a wide margin. */
#define LARGE_VOLUME 300000000
/* A machine has little memory and disk space, and may be emulated. */
#define LARGE_MACHINE_DIVISOR 16
#define LARGE_RATE_MIN 4

static bool
large_values_pad(const struct directed_context *c, json_t *workload,
                 int64_t bytes)
{
    json_auto_t *change = json_pack("{s:I}", PADDING_KEY, (json_int_t)bytes);

    return template_change_workload(c->kinds, workload, change, NULL);
}

static const char *
large_values_why_not(const struct directed_context *c)
{
    const struct system *s = c->subject->system;
    json_auto_t *workload = json_pack("{s:s}", "name", c->workload);

    if (s->value_bytes_max == 0)
        return "the system declares no 'value_bytes_max'";
    if (workload_own(s, c->workload) != NULL ||
        !large_values_pad(c, workload,
                          MIN(s->value_bytes_max, PADDING_BYTES_MAX)))
        return "the workload has no large values";
    return NULL;
}

static bool
large_values_plan(struct directed_plan *p)
{
    const struct subject *s = p->context->subject;
    int64_t divisor =
        (s->provider->traits & NODE_MACHINE) != 0 ? LARGE_MACHINE_DIVISOR : 1;
    int64_t max = MIN(s->system->value_bytes_max, PADDING_BYTES_MAX / divisor);
    int64_t bytes = max >> 2 * (p->turn % 3), rate;
    json_t *workload = sketch_workload(p->scenario);

    if (bytes == 0 || !large_values_pad(p->context, workload, bytes))
        return false;
    if (sketch_node_count(p->scenario) > 1)
        directed_append(p, "kill", json_pack("{s:s}", "duration", "1s"));
    directed_append_blackout(p);
    /* A new write may replace a damaged value before a client reads it. */
    for (unsigned i = 0; i <= p->context->rounds / 3; i++) {
        directed_append_action(p);
        if (!directed_append_blackout(p))
            directed_append(p, "pause", json_object());
    }
    rate =
        LARGE_VOLUME / divisor / bytes * 1000 / sketch_window_ms(p->scenario);
    rate = MIN(rate, json_get_int(workload, "rate") ?: rate);
    json_object_set_new(workload, "rate",
                        json_integer(MAX(rate, LARGE_RATE_MIN)));
    json_object_del(p->scenario, SCENARIO_ADAPTIVE_KEY); /* it limits bytes */
    return true;
}

const struct directed_trial directed_large_values = {
    .name = "large-values",
    .description = "the largest values meet restarts and an action",
    .traits = DIRECTED_EACH_WORKLOAD | DIRECTED_SINGLE,
    .weight = 2,
    .clients = "large_workload",
    .why_not = large_values_why_not,
    .plan = large_values_plan,
};
