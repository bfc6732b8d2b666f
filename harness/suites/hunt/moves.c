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

/* Draws a move; with 'flag', one that has it. */
static const json_t *
moves_draw(const struct swarm *s, const char *flag, struct rng *rng)
{
    json_auto_t *fit = json_object();
    const char *name;
    json_t *move;

    json_object_foreach (json_object_get(s->moves, "moves"), name, move) {
        if (flag == NULL || json_get_bool(move, flag))
            json_object_set(fit, name, move);
    }
    return json_object_get(fit, swarm_choose(s, fit, "move", false, rng));
}

/* Appends the move's steps. 'cue' is NULL for the first move. */
static void
moves_append(json_t *steps, const json_t *move, const json_t *cue,
             unsigned place)
{
    json_auto_t *own = json_deep_copy(json_object_get(move, "steps"));
    json_t *step = json_array_get(own, 0);
    size_t i;

    json_object_set_new(step, "label", moves_label(place));
    if (cue != NULL) {
        json_object_set_new(step, "on", json_pack("{s:s}", "fault", "last"));
        json_object_update(json_object_get(step, "on"),
                           json_object_get(cue, "on"));
        json_object_set(step, "then", json_object_get(cue, "then"));
    }
    json_array_foreach (own, i, step) {
        moves_link(json_object_get(step, "on"), place);
        moves_link(json_object_get(step, "until"), place);
    }
    json_array_extend(steps, own);
}

int64_t
moves_add(const struct swarm *s, json_t *draft, int64_t at_ms, struct rng *rng)
{
    unsigned depth =
        MOVES_DEPTH_MIN +
        (unsigned)rng_below(rng, MOVES_DEPTH_MAX - MOVES_DEPTH_MIN + 1);
    json_auto_t *steps = json_array();
    const json_t *cue = NULL;
    double length = MOVES_TAIL;

    for (unsigned place = 0; place < depth; place++) {
        const json_t *move = moves_draw(s, place == 0 ? "opens" : NULL, rng);
        json_auto_t *next = swarm_fill(s, json_object_get(move, "cues"), rng);

        moves_append(steps, move, cue, place);
        length += json_get_number(cue, "length");
        cue = json_get_path(s->moves, "cues", json_string_value(next));
    }
    if (!sequence_add(s, draft, steps, at_ms, rng))
        return 0;
    return swarm_time_ms(s, rng, length, length) +
           s->calibration.start_ns / 2 / NS_PER_MS;
}

void
moves_follow_up(const struct swarm *s, json_t *draft, int64_t use,
                struct rng *rng)
{
    json_auto_t *steps = json_array();

    moves_append(steps, moves_draw(s, "follows", rng),
                 json_get_path(s->moves, "cues", "returns"), 1);
    sequence_add(s, draft, steps, use, rng);
}
