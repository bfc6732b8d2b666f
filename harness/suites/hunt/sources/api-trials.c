/* SPDX-License-Identifier: Apache-2.0 */
/* The directed trial of the workload "api", again and again. No other trial
 * sends a system's rare operations, and most of its trials with drawn faults
 * spend their time waiting for those to heal. */
#include "config.h"

#include <sys/param.h>

#include "harness/suites/hunt/sources/source.h"

/* Most such bugs show in a few hundred sequences. So a hunt begins with so many
 * trials, and then gives them one of so many turns. */
constexpr unsigned API_FIRST_COUNT = 6;
constexpr unsigned API_TURNS_APART = 12;
/* Its restarts come after the window, which alone the scheduler counts. */
constexpr int64_t API_TRIAL_NS = 30 * NS_PER_S;

struct api_turns {
    unsigned count;
    bool had_single_node;
};

/* The first trial does not wait for a single node to be tried. So the opening
 * turn, which prefers one, is taken again once one has started. */
static struct draft *
api_trials_next(struct hunt *h, void *state, const struct source_turn *turn)
{
    struct api_turns *turns = state;
    bool opens = !turns->had_single_node && counts_get(&h->state.sizes, "1");

    if (turn->left_ns < API_TRIAL_NS ||
        turns->count >= MAX(API_FIRST_COUNT, turn->number / API_TURNS_APART))
        return nullptr;
    turns->had_single_node |= opens;
    turns->count++;
    return focus_draw_mixed_in(h, &directed_api_restarts,
                               opens ? 0 : turns->count - 1, 0);
}

const struct source source_api = {
    .name = "api-restarts",
    .state_size = sizeof(struct api_turns),
    .next = api_trials_next,
};
