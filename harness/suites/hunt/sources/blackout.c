/* SPDX-License-Identifier: Apache-2.0 */
/* Puts durability at risk, since drawn faults may not crash all nodes for a
 * long time. The first try has all workloads; later ones give one of them the
 * whole load. */
#include "config.h"

#include "harness/suites/hunt/sources/source.h"

constexpr unsigned BLACKOUT_TURNS_APART = 8;

static struct draft *
blackout_next(struct hunt *h, void *state, const struct source_turn *turn)
{
    const struct kind *kind = kinds_strongest_crash(&h->swarm.kinds);
    CLEANUP(exposure_release) struct exposure exposure = {0};
    unsigned *tries = state;

    if (kind == NULL || *tries > VERDICT_EXTENSIONS ||
        turn->number + 1 < *tries * BLACKOUT_TURNS_APART)
        return NULL;
    for (size_t i = 0; *tries > 0 && i < h->pool.ledger.count; i++)
        exposure_add(&exposure, h->pool.ledger.trials[i], false);
    ++*tries;
    return exposure_covers(&exposure, EXPOSURE_DURABILITY, NULL, kind->class)
               ? NULL
               : swarm_draw_blackout(&h->swarm, *tries == 1, &h->rng);
}

const struct source source_blackout = {
    .name = "blackout",
    .state_size = sizeof(unsigned),
    .next = blackout_next,
};
