/* SPDX-License-Identifier: Apache-2.0 */
/* The directed trial of the workload "api", again and again. No other trial
 * sends a system's rare operations, and most of its trials with drawn faults
 * spend their time waiting for those to heal. */
#include "config.h"

#include <sys/param.h>

#include "harness/suites/hunt/sources/source.h"

/* Most such bugs show in a few hundred sequences. So a hunt begins with so many
 * trials, and then gives them one of so many turns. */
constexpr unsigned API_FIRST_COUNT = 4;
constexpr unsigned API_TURNS_APART = 24;
/* Its restarts come after the window, which alone the scheduler counts. */
constexpr int64_t API_TRIAL_NS = 30 * NS_PER_S;

/* The first one has a single node if it can. A cluster restarts so slowly that
 * its replays of a difference take minutes. */
static struct draft *
api_trials_next(struct hunt *h, void *state, const struct source_turn *turn)
{
    unsigned *count = state;

    if (hunt_awaits_single_node(h) || turn->left_ns < API_TRIAL_NS ||
        *count >= MAX(API_FIRST_COUNT, turn->number / API_TURNS_APART))
        return nullptr;
    return focus_draw_mixed_in(h, &directed_api_restarts, (*count)++, 0);
}

const struct source source_api = {
    .name = "api-restarts",
    .state_size = sizeof(unsigned),
    .next = api_trials_next,
};
