/* SPDX-License-Identifier: Apache-2.0 */
/* Upgrades from the previous release, along each path in turn. */
#include "config.h"

#include "harness/suites/hunt/sources/source.h"

/* Turns between two upgrades, which are long: until each path has had one, and
 * later. */
constexpr unsigned UPGRADE_FIRST_TURNS_APART = 3;
constexpr unsigned UPGRADE_TURNS_APART = 10;

static struct draft *
upgrade_next(struct hunt *h, void *state, const struct source_turn *turn)
{
    unsigned *drawn = state, done = *drawn, paths = h->swarm.upgrade_paths;
    unsigned count = (unsigned)__builtin_popcount(paths);
    unsigned apart =
        done < count ? UPGRADE_FIRST_TURNS_APART : UPGRADE_TURNS_APART;
    bool alone = hunt_in_phase(h, PHASE_NO_KINDS) && !h->swarm.whole_walk;

    if (count == 0 || (!alone && turn->number + 1 < done * apart))
        return NULL;
    for (unsigned i = done % count; i > 0; i--)
        paths &= paths - 1;
    ++*drawn;
    return swarm_draw_upgrade(&h->swarm, (unsigned)__builtin_ctz(paths),
                              done >= count, &h->rng);
}

const struct source source_upgrade = {
    .name = "upgrade",
    .state_size = sizeof(unsigned),
    .next = upgrade_next,
};
