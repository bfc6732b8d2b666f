/* SPDX-License-Identifier: Apache-2.0 */
/* The nemesis's side of the interlock with an operator (systems/interlock.h).
 */
#include "config.h"

#include <string.h>

#include "nemesis/nemesis-internal.h"

static void
operator_survey_links(const struct fault *f, unsigned node_count,
                      struct fault_survey *ret)
{
    for (unsigned from = 0; from < node_count; from++)
        for (unsigned to = 0; to < node_count; to++)
            if (from != to &&
                (f->ops->touches(f, from, to) || f->ops->touches(f, to, from)))
                ret->cut[from] |= (node_set)1 << to;
}

void
nemesis_survey(void *ctx, struct fault_survey *ret)
{
    const unsigned off = FAULT_HIDES_GUEST | FAULT_HOLDS_DAEMON;
    struct nemesis *n = ctx;

    pthread_mutex_lock(&n->state);
    ret->changes = n->changes;
    for (unsigned i = 0; i < n->pending_count; i++)
        ret->changing |= n->pending[i].hold != NULL;
    for (unsigned i = 0; i < n->active_count; i++) {
        const struct nemesis_active *a = n->active[i];
        const struct fault_ops *ops = a->entry->ops;

        if (a->gone || a->healed || ops->control)
            continue;
        if (a->changing || a->fault.stage != FAULT_INJECTED) {
            ret->changing = true;
            continue;
        }
        if (ops->hides & (FAULT_HIDES_SERVICE | FAULT_HIDES_GUEST))
            ret->impaired |= a->fault.targets;
        if (ops->hides & FAULT_HIDES_GUEST)
            ret->unreachable |= a->fault.targets;
        if (!a->injected || a->heal_ns != 0)
            continue;
        if ((ops->hides & off) == off && a->effect == PROOF_CONFIRMED)
            ret->off |= a->fault.targets;
        if (ops->takes_nodes_down && ops->touches != NULL)
            operator_survey_links(&a->fault, n->world.cluster->node_count, ret);
    }
    pthread_mutex_unlock(&n->state);
}

void
nemesis_await_operator(struct nemesis *n)
{
    while (interlock_is_taken(n->world.cluster)) {
        pthread_mutex_unlock(&n->state);
        clock_sleep_ns(n->world.clock, NEMESIS_OPERATOR_POLL_NS);
        pthread_mutex_lock(&n->state);
    }
}

bool
nemesis_operator_caused(const struct nemesis *n, unsigned node,
                        const char *change)
{
    return strcmp(change, "unreachable") == 0 &&
           (interlock_is_taken(n->world.cluster) ||
            node_set_has(interlock_fenced(n->world.cluster), node));
}
