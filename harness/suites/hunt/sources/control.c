/* SPDX-License-Identifier: Apache-2.0 */
/* Trials without faults: at first for each workload, and later now and then. */
#include "config.h"

#include "harness/suites/hunt/sources/source.h"

/* A hunt begins with a few controls, so many turns apart. */
constexpr unsigned CONTROL_TURNS_APART = 4;
constexpr unsigned CONTROL_FIRST_COUNT = 3;
/* Some bugs need contention, and faults would only thin it out. So one of so
 * many later trials has none. */
constexpr int64_t CONTROL_TRIALS_APART = 40;

/* Returns the first workload that has had no trial without faults, or NULL. */
static const char *
control_find_uncontrolled(const struct hunt *h)
{
    const struct pair_value *none =
        pair_table_find(&h->state.pairs, PAIR_FAULT, PAIR_NO_FAULT);

    for (enum pair_state state = PAIR_UNTRIED; state < PAIR_COVERED; state++) {
        FOR_EACH (family, h->swarm.families) {
            const struct pair_value *v =
                pair_table_find(&h->state.pairs, PAIR_WORKLOAD, family);

            if (pair_get(none, v) == state &&
                pairs_tries(&h->swarm, none, v) == 0)
                return family;
        }
    }
    return NULL;
}

/* Counts the trials that have had no fault, and the running ones that plan
 * none. A focused trial holds calls even if it injects nothing. */
static int64_t
control_count_calm(const struct hunt *h)
{
    int64_t count = -h->focus.unfired;

    for (size_t i = 0; i < h->pool.ledger.count; i++) {
        const struct ledger_trial *t = h->pool.ledger.trials[i];

        count += t->purpose == PURPOSE_SEARCH && t->state == LEDGER_FINISHED &&
                 t->fault_count == 0;
    }
    for (size_t i = 0; i < LANES_MAX; i++) {
        const struct draft *draft = hunt_draft_of(&h->pool.lanes[i]);

        count += draft != NULL && json_array_size(draft_faults(draft)) == 0;
    }
    return count;
}

static struct draft *
control_next(struct hunt *h, void *state, const struct source_turn *turn)
{
    unsigned *count = state;
    const char *family;

    if (turn->number % CONTROL_TURNS_APART != 0)
        return NULL;
    family = *count < CONTROL_FIRST_COUNT ? control_find_uncontrolled(h) : NULL;
    if (family == NULL &&
        control_count_calm(h) >= h->state.trial_count / CONTROL_TRIALS_APART)
        return NULL;
    ++*count;
    return swarm_draw_control(&h->swarm, family, &h->rng);
}

const struct source source_control = {
    .name = "control",
    .state_size = sizeof(unsigned),
    .next = control_next,
};
