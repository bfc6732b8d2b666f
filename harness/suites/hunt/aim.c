/* SPDX-License-Identifier: Apache-2.0 */
/* Trials that a catalogue suggests. */
#include "config.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "base/tally.h"
#include "harness/suites/hunt/catalogue.h"
#include "harness/suites/hunt/swarm-internal.h"

#define AIM_PAIRS_MIN 2
#define AIM_PAIRS_MAX 6
#define AIM_FOLLOW_UP_SHARE 0.3
/* An event that comes in this share of trials needs no particular plan. */
#define AIM_COMMON 0.5
/* Assumed occurrences in a trial of an event that every system has. */
#define AIM_GENERAL_COUNT 6
#define AIM_CLIENT_COUNT 100
/* Labels of sequences end in their time, which is lower. */
#define AIM_USE_MIN 10000000

static double
aim_frequency(const json_t *c, const json_t *event)
{
    return json_get_bool(event, "general")
               ? 1
               : json_get_number(event, "seen") /
                     fmax(json_get_number(c, "trials"), 1);
}

/* Returns the event whose turn it is. With 'plan', only one that this plan is
 * likely to reach. */
static const char *
aim_next_event(const json_t *c, const struct swarm *s, const char *plan,
               struct rng *rng)
{
    const char *key, *best = NULL;
    double best_cost = INFINITY;
    json_t *event;

    json_object_foreach (json_object_get(c, "events"), key, event) {
        double frequency = aim_frequency(c, event);
        double cost = (json_get_number(event, "tries") + 1) *
                      (0.7 + frequency) * (1 + rng_unit(rng) / 2) /
                      swarm_damping(s, key);

        if (json_get_bool(event, "echo") ||
            (!s->first_start && json_get_is(json_object_get(event, "on"),
                                            "during", "first-start")))
            continue;
        /* What came only once may follow the host's load, not the plan. */
        if (json_get_int(event, "seen") == 1)
            cost *= 2;
        /* Power cuts can tear these; and some moments matter in any system. */
        if (json_get_int(event, "multi_sector") > 0 ||
            json_get_path(s->table, "events", key, "reactions") != NULL)
            cost *= 0.55;
        /* Code that runs only after faults is tested least. */
        if (json_get_bool(event, "routine"))
            cost *= 2.5;
        if (json_get_int(event, "hits") == 0)
            cost *= json_get_number(event, "tries") + 1;
        if (cost < best_cost && (plan == NULL || frequency >= AIM_COMMON ||
                                 json_get_is(event, "plan", plan))) {
            best = key;
            best_cost = cost;
        }
    }
    return best;
}

/* Fires several times: spread over the trial, or in a row. Replicas do the same
 * things at about the same time, so a row hits them all at the same point. */
static json_t *
aim_trigger(const json_t *event, const json_t *reaction, const struct swarm *s,
            struct rng *rng)
{
    static const unsigned limits[] = {2, 3, 6, 6};
    json_t *on = json_deep_copy(json_object_get(event, "on"));
    unsigned limit = limits[rng_below(rng, ARRAY_LEN(limits))];
    int64_t count = json_get_int(event, "count");
    uint64_t step;

    json_object_update(on, json_object_get(reaction, "on"));
    if (json_get_bool(event, "general"))
        count = json_object_get(on, "event") != NULL ? AIM_CLIENT_COUNT
                                                     : AIM_GENERAL_COUNT;
    else if (json_get_bool(on, "multi_sector"))
        count = json_get_int(event, "multi_sector");
    /* The count is that of another trial, which may have been much busier.
     * Until a fault has hit, the first occurrences are the safe ones. */
    step = count <= limit || json_get_int(event, "hits") == 0
               ? 1
               : (uint64_t)count / (2 * limit) + 1;
    json_object_set_new(on, "limit", json_integer(limit));
    json_object_set_new(on, "nth",
                        json_integer(1 + (json_int_t)rng_below(rng, step)));
    if (rng_chance(rng, 0.4))
        json_object_set_new(on, "every",
                            json_integer(1 + (json_int_t)rng_below(rng, step)));
    if (json_object_get(on, "file") == NULL && rng_chance(rng, 0.3))
        json_object_set_new(on, "after",
                            swarm_duration(swarm_time_ms(s, rng, 0.002, 0.3)));
    /* A crash loop must not spend the whole limit at one moment. */
    if (rng_chance(rng, 0.6))
        json_object_set_new(on, "cooldown",
                            swarm_duration(swarm_time_ms(s, rng, 0.5, 2)));
    return on;
}

/* Adds the event's next reaction that is possible in this draft. */
static bool
aim_add(json_t *c, const char *key, const struct swarm *s, json_t *draft,
        struct rng *rng)
{
    json_t *event = json_get_path(c, "events", key);
    const json_t *reactions =
        json_get_path(s->table, "events", key, "reactions");
    int64_t use = AIM_USE_MIN + (int64_t)rng_below(rng, AIM_USE_MIN);
    json_auto_t *label = json_sprintf(MOVES_FIRST_LABEL "-%" PRId64, use);

    if (reactions == NULL)
        reactions = json_get_path(
            s->table, "reactions",
            json_get_path(event, "on", "file") != NULL ? "file" : "other");
    /* The first reaction gets a second try if it missed. */
    if (tally_add(event, "tries", 1) == 2 && json_get_int(event, "hits") == 0)
        json_object_del(event, "turn");
    /* Of hundreds of log templates each gets one try: not all with a kill. */
    if (json_get_path(event, "on", "log") != NULL &&
        json_object_get(event, "turn") == NULL && rng_chance(rng, 0.6))
        tally_add(event, "turn",
                  (int64_t)rng_below(rng, json_array_size(reactions)));
    for (size_t i = 0; i < json_array_size(reactions); i++) {
        size_t turn = (size_t)tally_add(event, "turn", 1) - 1;
        const json_t *reaction =
            json_array_get(reactions, turn % json_array_size(reactions));
        json_t *on, *duration;

        if (json_get_path(reaction, "on", "multi_sector") != NULL &&
            json_get_int(event, "multi_sector") == 0)
            continue;
        on = aim_trigger(event, reaction, s, rng);
        duration = swarm_duration(swarm_time_ms(s, rng, 0.02, 2.5));
        if (!swarm_add_fault(
                s, draft, json_get_text(reaction, "kind"),
                json_pack("{s:O, s:s, s:o, s:o, s:O*}", "label", label,
                          "target",
                          json_get_string_or(reaction, "target", "event"), "on",
                          on, "duration", duration, "policy",
                          json_object_get(reaction, "policy")),
                rng))
            continue;
        json_object_set_new(json_object_get(draft, "aimed"),
                            json_string_value(label), json_string(key));
        json_object_set_new(json_object_get(draft, "features"), key,
                            json_true());
        if (json_object_get(reaction, "target") == NULL &&
            rng_chance(rng, AIM_FOLLOW_UP_SHARE))
            moves_follow_up(s, draft, use, rng);
        return true;
    }
    return false;
}

json_t *
catalogue_aim(json_t *c, const struct swarm *s, struct rng *rng)
{
    const char *key = aim_next_event(c, s, NULL, rng), *plan = "";
    const json_t *event = key == NULL ? NULL : json_get_path(c, "events", key);
    unsigned left = AIM_PAIRS_MIN +
                    (unsigned)rng_below(rng, AIM_PAIRS_MAX - AIM_PAIRS_MIN + 1),
             added = 0;
    struct error ignored = {0};
    json_auto_t *draft = NULL;

    if (event == NULL)
        return NULL;
    if (aim_frequency(c, event) < AIM_COMMON || rng_chance(rng, 0.3))
        draft = swarm_adopt(
            s, json_get_path(c, "plans", json_get_text(event, "plan")));
    if (draft != NULL)
        plan = json_get_text(event, "plan");
    else if ((draft = swarm_draw(s, rng, &ignored)) == NULL)
        return NULL;
    json_object_set_new(draft, "aimed", json_object());
    for (; left > 0 && key != NULL; left--) {
        added += aim_add(c, key, s, draft, rng);
        key = aim_next_event(c, s, plan, rng);
    }
    return added > 0 && swarm_check(s, draft, &ignored) == 0 ? TAKE(draft)
                                                             : NULL;
}
