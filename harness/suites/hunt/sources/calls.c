/* SPDX-License-Identifier: Apache-2.0 */
/* The directed trial for a system with a downstream service, one fault at a
 * time. */
#include "config.h"

#include "harness/suites/hunt/sources/source.h"

/* A hunt begins with so many of them, and then gives them one of so many turns.
 */
constexpr unsigned CALLS_FIRST_COUNT = 4;
constexpr unsigned CALLS_TURNS_APART = 3;
/* The budget has time for so many rounds over the faults. */
constexpr int64_t CALLS_ROUNDS = 2;

static struct draft *
calls_next(struct hunt *h, void *state, const struct source_turn *turn)
{
    unsigned *tries = state;

    if (*tries >= CALLS_FIRST_COUNT + (turn->number + 1) / CALLS_TURNS_APART)
        return NULL;
    return focus_draw_mixed_in(h, &directed_calls, (*tries)++,
                               h->state.budget_ms * NS_PER_MS / CALLS_ROUNDS);
}

const struct source source_calls = {
    .name = "calls",
    .state_size = sizeof(unsigned),
    .next = calls_next,
};
