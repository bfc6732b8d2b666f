/* SPDX-License-Identifier: Apache-2.0 */
/* Which trial comes next: a retry, a control, the crash walk or a search. */
#include "config.h"

#include <string.h>

#include "harness/suites/hunt/hunt-internal.h"

/* Drafts in a row that are too long for the rest of the budget end a hunt. */
#define HUNT_FIT_TRIES 12
/* Trials that are drawn blind before the catalogue is used. */
#define HUNT_BLIND_TRIALS 2
/* Listed sequences, independent faults, moves and aimed faults take these
 * turns. */
#define HUNT_TURNS "sismasiamsa"
/* Before that, each listed sequence gets an early try. */
#define HUNT_FIRST_TURNS "sssassis"
/* One draft in so many is a control: in a row they can take a whole budget. */
#define HUNT_CONTROL_TURN 4

/* Many bugs need no fault, so each workload runs once without any. */
static json_t *
hunt_next_control(struct hunt *h)
{
    unsigned index = 0;
    const char *family;
    json_t *row;

    json_object_foreach (h->swarm.families, family, row) {
        CLEANUP_FREE char *feature = xasprintf("control %s", family);
        json_t *draft;

        if (++index <= h->controls || swarm_trials(&h->swarm, feature) > 0)
            continue;
        h->controls = index;
        draft = swarm_draw_control(&h->swarm, family, &h->rng);
        json_object_set(json_object_get(draft, "features"), feature,
                        json_true());
        return draft;
    }
    return NULL;
}

static char
hunt_next_turn(struct hunt *h)
{
    unsigned turn = h->turn++;

    return turn < strlen(HUNT_FIRST_TURNS)
               ? HUNT_FIRST_TURNS[turn]
               : HUNT_TURNS[turn % strlen(HUNT_TURNS)];
}

static json_t *
hunt_next_draft(struct hunt *h, int64_t left_ns)
{
    const char *strategy =
        json_get_text(json_object_get(h->state, "options"), "strategy");
    bool only_walks =
        h->swarm.whole_walk && json_object_size(h->swarm.kinds) == 0;
    json_t *draft = NULL;
    char turn;

    while (draft == NULL && json_array_size(h->retries) > 0) {
        draft = swarm_adopt(&h->swarm, json_array_get(h->retries, 0));
        json_array_remove(h->retries, 0);
    }
    if (draft == NULL && !only_walks && h->drafts++ % HUNT_CONTROL_TURN == 0)
        draft = hunt_next_control(h);
    if (draft == NULL &&
        (h->swarm.whole_walk || strcmp(strategy, "swarm") != 0))
        draft = hunt_walk_next(h, left_ns);
    if (draft != NULL)
        return draft;
    turn = strcmp(strategy, "swarm") == 0 ? 'i' : hunt_next_turn(h);
    if (turn == 's')
        return swarm_draw_sequences(&h->swarm, &h->rng, &h->pool.failure);
    if (turn == 'm')
        return swarm_draw_moves(&h->swarm, &h->rng, &h->pool.failure);
    if (turn == 'a' &&
        json_get_int(h->catalogue, "trials") >= HUNT_BLIND_TRIALS)
        draft = catalogue_aim(h->catalogue, &h->swarm, &h->rng);
    return draft != NULL ? draft
                         : swarm_draw(&h->swarm, &h->rng, &h->pool.failure);
}

json_t *
hunt_next_fitting_draft(struct hunt *h, int64_t left_ns)
{
    for (unsigned i = 0; i < HUNT_FIT_TRIES; i++) {
        json_auto_t *draft = hunt_next_draft(h, left_ns);
        int64_t ms = swarm_ms(json_object_get(draft, "scenario"), "window");

        if (draft == NULL ||
            ms * NS_PER_MS + h->swarm.calibration.overhead_ns <= left_ns)
            return TAKE(draft);
    }
    return NULL;
}
