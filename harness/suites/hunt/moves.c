/* SPDX-License-Identifier: Apache-2.0 */
/* Composes fault sequences from the moves of scenarios/derived/moves.yaml. */
#include "config.h"

#include "base/json-get.h"
#include "harness/suites/hunt/swarm-internal.h"

#define MOVES_DEPTH_MIN 2
#define MOVES_DEPTH_MAX 5
/* Failover times for the last move and the recovery. */
#define MOVES_TAIL 3.5

static json_t *
moves_label(unsigned place)
{
    return place == 0 ? json_string(MOVES_FIRST_LABEL)
                      : json_sprintf("move%u", place + 1);
}

static void
moves_link(json_t *trigger, unsigned place)
{
    static const char *const names[] = {"last", "this", "next"};

    for (unsigned i = 0; i < ARRAY_LEN(names); i++)
        if (json_get_is(trigger, "fault", names[i]))
            json_object_set_new(trigger, "fault", moves_label(place + i - 1));
}

/* Where a move stands. */
enum moves_use { MOVES_OPENING, MOVES_LATER, MOVES_FOLLOW_UP };

static const struct move *
moves_draw(const struct swarm *s, enum moves_use use, struct rng *rng)
{
    struct swarm_lottery lottery = {.sort = "move"};

    FOR_EACH (move, s->tables.moves)
        if (use == MOVES_LATER ||
            (use == MOVES_OPENING ? move->opens : move->follows))
            swarm_enter(s, &lottery, move->name, move->weight, rng);
    return DICT_GET(s->tables.moves, lottery.winner);
}

/* Appends the move's steps. 'cue' is NULL for the first move. */
static void
moves_append(json_t *steps, const struct move *move, const struct move_cue *cue,
             unsigned place)
{
    json_auto_t *own = json_deep_copy(move->steps);
    json_t *step = json_array_get(own, 0);
    size_t i;

    json_object_set_new(step, "label", moves_label(place));
    if (cue != NULL) {
        json_t *on = json_pack("{s:s}", "fault", "last");

        json_object_update(on, cue->on);
        json_object_update_new(
            step, json_pack("{s:o, s:O*}", "on", on, "then", cue->then));
    }
    json_array_foreach (own, i, step) {
        moves_link(json_object_get(step, "on"), place);
        moves_link(json_object_get(step, "until"), place);
    }
    json_array_extend(steps, own);
}

int64_t
moves_add(const struct swarm *s, struct draft *draft, int64_t at_ms,
          struct rng *rng)
{
    unsigned depth =
        MOVES_DEPTH_MIN +
        (unsigned)rng_below(rng, MOVES_DEPTH_MAX - MOVES_DEPTH_MIN + 1);
    json_auto_t *steps = json_array();
    const struct move_cue *cue = NULL;
    double length = MOVES_TAIL;

    for (unsigned place = 0; place < depth; place++) {
        const struct move *move =
            moves_draw(s, place == 0 ? MOVES_OPENING : MOVES_LATER, rng);

        moves_append(steps, move, cue, place);
        length += cue == NULL ? 0 : cue->length;
        cue = DICT_GET(s->tables.cues, swarm_pick(&move->cues, rng));
    }
    if (!swarm_add_steps(s, draft, steps, at_ms, rng))
        return 0;
    return template_time_ms(&s->kinds, rng, length, length) +
           calibration_node_restart_ns(&s->calibration) / NS_PER_MS;
}

void
moves_follow_up(const struct swarm *s, struct draft *draft, int64_t use,
                struct rng *rng)
{
    json_auto_t *steps = json_array();

    moves_append(steps, moves_draw(s, MOVES_FOLLOW_UP, rng),
                 DICT_GET(s->tables.cues, "returns"), 1);
    swarm_add_steps(s, draft, steps, use, rng);
}
