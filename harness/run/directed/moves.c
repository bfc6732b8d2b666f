/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One change of address, and then the final checks. Any further restart would
 * cure a daemon that resolves its peers only once, so each node has a variant
 * of its own. When all nodes move, no running peer corrects a stored address.
 */
#include "config.h"

#include "harness/run/directed/steps.h"

#define MOVES_KIND "address-change"

/* A variant's index is the number of its node, or 0 for all. Short suites move
 * the first node of each role, which the others often have as their seed. */
static void
moves_variants(const struct directed_context *c, struct directed_variants *all)
{
    const struct system *s = c->subject->system;
    unsigned count = (unsigned)c->subject->target.node_count;
    node_set nodes = count == 1 ? 0 : layout_targets(&s->layout, count);

    for (unsigned i = 0; i < count; i++) {
        const struct role *r = layout_role(&s->layout, i);
        CLEANUP_FREE char *name = xasprintf("moved-n%u", i + 1);

        if (node_set_has(nodes, i) &&
            system_tolerates(system_at(s, i), SYSTEM_CLASS_ADDRESS))
            directed_add_variant(
                c, all,
                (struct directed_variant){
                    .name = name,
                    .kind = MOVES_KIND,
                    .index = i + 1,
                    .extra = r == NULL ? i > 0 : role_number(r, i) > 1});
    }
    directed_add_variant(c, all,
                         (struct directed_variant){.name = "moved-cluster",
                                                   .kind = MOVES_KIND,
                                                   .extra = all->count > 0});
}

static const char *
moves_why_not(const struct directed_context *c)
{
    return system_tolerates(c->subject->system, SYSTEM_CLASS_ADDRESS)
               ? NULL
               : "'tolerates' does not name the class '" SYSTEM_CLASS_ADDRESS
                 "'";
}

static bool
moves_plan(struct directed_plan *p)
{
    size_t number = p->variant->index;
    json_t *target =
        number == 0 ? json_string("all") : json_sprintf("n%zu", number);

    return directed_append(
        p, MOVES_KIND,
        json_pack("{s:o, s:s}", "target", target, "duration", "1s"));
}

const struct directed_trial directed_moves = {
    .name = "moves",
    .description = "each node alone comes back at a new address, or all do",
    .traits = DIRECTED_BASIC,
    .why_not = moves_why_not,
    .variants = moves_variants,
    .plan = moves_plan,
};
