/* SPDX-License-Identifier: Apache-2.0 */
/* Trials that a catalogue suggests. */
#include "config.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "base/json-get.h"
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

/* The cheapest event is next. These factors scale its cost. */
/* What came only once may follow the host's load, not the plan. */
#define AIM_COST_SEEN_ONCE 2
/* Power cuts can tear long writes, and some moments matter in any system. */
#define AIM_COST_PROMISING 0.55
/* Code that runs only after faults is tested least. */
#define AIM_COST_ROUTINE 2.5

static double
aim_frequency(const struct catalogue *c, const struct system_event *event)
{
    return event->general ? 1
                          : (double)event->seen / fmax((double)c->trials, 1);
}

/* Returns the reactions that the table has for just this event, or NULL. */
static const struct reactions *
aim_own_reactions(const struct swarm *s, const struct system_event *event)
{
    const struct general_event *row = DICT_GET(s->tables.events, event->name);

    return row != NULL && row->reactions.count > 0 ? &row->reactions : NULL;
}

static double
aim_cost(const struct catalogue *c, const struct swarm *s,
         const struct system_event *event, struct rng *rng)
{
    double tries = (double)event->tries + 1;
    double cost = tries * (0.7 + aim_frequency(c, event)) *
                  (1 + rng_unit(rng) / 2) / swarm_damping(s, event->name);

    if (event->echo ||
        (!s->first_start && json_get_is(event->on, "during", "first-start")))
        return INFINITY;
    if (event->seen == 1)
        cost *= AIM_COST_SEEN_ONCE;
    if (event->multi_sector > 0 || aim_own_reactions(s, event) != NULL)
        cost *= AIM_COST_PROMISING;
    if (event->routine)
        cost *= AIM_COST_ROUTINE;
    return event->hits == 0 ? cost * tries : cost;
}

/* Returns the event whose turn it is, or NULL. With 'plan', only one that this
 * plan is likely to reach. */
static struct system_event *
aim_next_event(const struct catalogue *c, const struct swarm *s,
               const char *plan, struct rng *rng)
{
    struct system_event *best = NULL;
    double best_cost = INFINITY;

    FOR_EACH (event, c->events) {
        double cost = aim_cost(c, s, event, rng);

        if (cost < best_cost &&
            (plan == NULL || aim_frequency(c, event) >= AIM_COMMON ||
             string_is(event->plan, plan))) {
            best = event;
            best_cost = cost;
        }
    }
    return best;
}

/* Fires several times: spread over the trial, or in a row. Replicas do the same
 * things at about the same time, so a row hits them all at the same point. */
static json_t *
aim_trigger(const struct system_event *event, const struct reaction *reaction,
            const struct swarm *s, struct rng *rng)
{
    static const unsigned limits[] = {2, 3, 6, 6};
    json_t *on = json_deep_copy(event->on);
    unsigned limit = limits[rng_below(rng, ARRAY_LEN(limits))];
    int64_t count = event->count;
    uint64_t step;

    json_object_update(on, reaction->on);
    if (event->general)
        count = json_object_get(on, "event") != NULL ? AIM_CLIENT_COUNT
                                                     : AIM_GENERAL_COUNT;
    else if (json_get_bool(on, "multi_sector"))
        count = event->multi_sector;
    /* The count is that of another trial, which may have been much busier.
     * Until a fault has hit, the first occurrences are the safe ones. */
    step = count <= limit || event->hits == 0
               ? 1
               : (uint64_t)count / (2 * limit) + 1;
    json_object_set_new(on, "limit", json_integer(limit));
    json_object_set_new(on, "nth",
                        json_integer(1 + (json_int_t)rng_below(rng, step)));
    if (rng_chance(rng, 0.4))
        json_object_set_new(on, "every",
                            json_integer(1 + (json_int_t)rng_below(rng, step)));
    if (json_object_get(on, "file") == NULL && rng_chance(rng, 0.3))
        json_object_set_new(
            on, "after",
            sketch_duration(template_time_ms(&s->kinds, rng, 0.002, 0.3)));
    /* A crash loop must not spend the whole limit at one moment. */
    if (rng_chance(rng, 0.6))
        json_object_set_new(
            on, "cooldown",
            sketch_duration(template_time_ms(&s->kinds, rng, 0.5, 2)));
    return on;
}

/* Adds the reaction if it is possible in this draft. 'use' ends its label. */
static bool
aim_add_reaction(const struct system_event *event,
                 const struct reaction *reaction, int64_t use,
                 const struct swarm *s, struct draft *draft, struct rng *rng)
{
    CLEANUP_FREE char *label = xasprintf(MOVES_FIRST_LABEL "-%" PRId64, use);
    json_t *on, *keys;

    if (json_get_bool(reaction->on, "multi_sector") && event->multi_sector == 0)
        return false;
    on = aim_trigger(event, reaction, s, rng);
    keys =
        json_pack("{s:s, s:s, s:o, s:o, s:s*}", "label", label, "target",
                  reaction->target == NULL ? "event" : reaction->target, "on",
                  on, "duration",
                  sketch_duration(template_time_ms(&s->kinds, rng, 0.02, 2.5)),
                  "policy", reaction->policy);
    if (!swarm_add_fault(s, draft, reaction->kind, keys, rng))
        return false;
    string_set(&DICT_PUT(draft->aimed, label)->text, event->name);
    counts_add(&draft->features, event->name, 1);
    if (reaction->target == NULL && rng_chance(rng, AIM_FOLLOW_UP_SHARE))
        moves_follow_up(s, draft, use, rng);
    return true;
}

/* Adds the event's next reaction that is possible in this draft. */
static void
aim_at(struct system_event *event, const struct swarm *s, struct draft *draft,
       struct rng *rng)
{
    const struct reactions *reactions = aim_own_reactions(s, event);
    int64_t use = AIM_USE_MIN + (int64_t)rng_below(rng, AIM_USE_MIN);

    if (reactions == NULL)
        reactions = json_object_get(event->on, "file") != NULL
                        ? &s->tables.reactions.file
                        : &s->tables.reactions.other;
    /* The first reaction gets a second try if it missed. */
    if (++event->tries == 2 && event->hits == 0)
        event->turn = 0;
    /* Of hundreds of log templates each gets one try: not all with a kill. */
    if (json_object_get(event->on, "log") != NULL && event->turn == 0 &&
        rng_chance(rng, 0.6))
        event->turn = (int64_t)rng_below(rng, reactions->count);
    for (size_t i = 0; i < reactions->count; i++) {
        size_t turn = (size_t)event->turn++ % reactions->count;

        if (aim_add_reaction(event, reactions->items[turn], use, s, draft, rng))
            break;
    }
}

struct draft *
catalogue_aim(struct catalogue *c, const struct swarm *s, struct rng *rng)
{
    struct system_event *event = aim_next_event(c, s, NULL, rng);
    uint64_t pairs =
        AIM_PAIRS_MIN + rng_below(rng, AIM_PAIRS_MAX - AIM_PAIRS_MIN + 1);
    const struct catalogue_plan *plan = NULL;
    CLEANUP_DRAFT struct draft *draft = NULL;
    struct error ignored = {0};
    const char *adopted = "";

    if (event == NULL)
        return NULL;
    if (aim_frequency(c, event) < AIM_COMMON || rng_chance(rng, 0.3))
        plan = DICT_GET(c->plans, event->plan);
    if (plan != NULL && plan->draft != NULL)
        draft = swarm_adopt(s, plan->draft);
    if (draft != NULL)
        adopted = event->plan;
    else if ((draft = swarm_draw(s, SWARM_INDEPENDENT, rng, &ignored)) == NULL)
        return NULL;
    for (; pairs > 0 && event != NULL; pairs--) {
        aim_at(event, s, draft, rng);
        event = aim_next_event(c, s, adopted, rng);
    }
    if (draft->aimed.count == 0 ||
        kinds_check(&s->kinds, draft->scenario, &ignored) < 0)
        return NULL;
    return TAKE(draft);
}
