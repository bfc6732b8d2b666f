/* SPDX-License-Identifier: Apache-2.0 */
/* When each phase of table.h holds. */
#include "config.h"

#include <math.h>

#include "harness/suites/hunt/sources/source.h"

/* The search is not behind until the first short trials have ended. */
constexpr int64_t PHASE_BEHIND_AFTER_TRIALS = 3;

static bool
phase_search_is_behind(const struct hunt *h)
{
    return !hunt_in_phase(h, PHASE_NO_KINDS) &&
           h->state.trial_count >= PHASE_BEHIND_AFTER_TRIALS &&
           source_is_behind(h, &source_search);
}

static bool
phase_holds(const struct hunt *h, enum hunt_phase phase)
{
    switch (phase) {
    case PHASE_STANDALONE:
        return h->subject.target.node_count == 1;
    case PHASE_NO_KINDS:
        return h->swarm.kinds.enabled.count == 0;
    case PHASE_ONLY_WALK:
        return h->swarm.whole_walk && phase_holds(h, PHASE_NO_KINDS) &&
               h->swarm.upgrade_paths == 0;
    case PHASE_OPENING:
        return h->focus.opening.count > 0 &&
               (double)pool_spent_ns(&h->pool) <
                   OPENING_BUDGET_SHARE * (double)h->pool.budget_ns;
    case PHASE_FIRST_SEARCHES:
        return hunt_has_first_searches(h) &&
               (double)h->state.spent_ms <= fmax(FIRST_SEARCHES_BUDGET_SHARE *
                                                     (double)h->state.budget_ms,
                                                 FIRST_SEARCHES_MIN_MS);
    case PHASE_FIRST_SWEEPS:
        return hunt_sweeps_come_first(h);
    case PHASE_BASIC_PAIRS:
        return source_running(h, &source_pairs).drafts > 0;
    case PHASE_BEHIND_IN_OPENING:
        return phase_holds(h, PHASE_OPENING) && phase_search_is_behind(h);
    case PHASE_BEHIND_IN_SWEEPS:
        return h->state.crash_states.episodes.count > 0 &&
               phase_search_is_behind(h);
    }
    return false;
}

bool
hunt_in_phase(const struct hunt *h, enum hunt_phase phases)
{
    for (unsigned bit = 1; bit <= phases; bit <<= 1)
        if ((phases & bit) != 0 && phase_holds(h, bit))
            return true;
    return false;
}
