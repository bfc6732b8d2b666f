/* SPDX-License-Identifier: Apache-2.0 */
/* A timed crash seldom falls between an acknowledgement and its fsync. A write
 * is often acknowledged early only beside others, so the load is heavy. */
#include "config.h"

#include "harness/run/aimed.h"
#include "harness/run/directed/steps.h"

#define EARLY_ACK_NS (12 * NS_PER_S)
#define EARLY_ACK_MIN_NS (7 * NS_PER_S) /* for about 25 holds */

/* A power cut loses all that a kill does. */
static void
early_ack_variants(const struct directed_context *c,
                   struct directed_variants *all)
{
    directed_add_variant(c, all,
                         (struct directed_variant){.name = "early-ack-power",
                                                   .kind = "power-cut"});
    directed_add_variant(c, all,
                         (struct directed_variant){.name = "early-ack-crash",
                                                   .kind = "kill",
                                                   .extra = all->count > 0});
}

static bool
early_ack_plan(struct directed_plan *p)
{
    const struct directed_context *c = p->context;

    return directed_aim(p,
                        aimed_early_acks(c->subject->system, p->variant->class),
                        MAX(EARLY_ACK_NS / c->sharers, EARLY_ACK_MIN_NS));
}

const struct directed_trial directed_early_ack = {
    .name = "early-ack",
    .description = "a crash when a write is acknowledged before it is durable",
    .traits = DIRECTED_BASIC | DIRECTED_EACH_WORKLOAD | DIRECTED_LASTING |
              DIRECTED_HEAVY | DIRECTED_SINGLE,
    .weight = 3, /* any system with a log can have this bug, under any knob */
    .clients = "walk_workload",
    .why_not = directed_needs_operations,
    .variants = early_ack_variants,
    .plan = early_ack_plan,
};
