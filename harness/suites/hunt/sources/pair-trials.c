/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Trials that are built around the most needed pair (pairs.h). One with an
 * episode is a tour: it runs several episodes in a row, for all workloads that
 * can share it.
 *
 * This source covers the basic pairs: a workload with an episode, and a cluster
 * size with a kill or a power cut. The parts of a hunt divide them by episode
 * and size. The other pairs get turns of the search.
 */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "harness/suites/hunt/sources/source.h"
#include "harness/suites/hunt/swarm-internal.h"

/* After so many trials, a basic pair that is still untried loses priority. */
#define BASIC_TRIES_MAX 3
/* This scales the need for a pair of another part. */
#define PAIR_FOREIGN_NEED 0.25
#define PAIR_KINDS_MAX 4
/* A longer tour would lose more to a single failure, and shrink more slowly. */
#define TOUR_COST_MAX 7
#define TOUR_REPEATS_MAX 2 /* of an episode */
/* An episode's window beyond its own patience, in failover times. */
#define TOUR_WINDOW_STEPS 40
#define TOUR_LABEL "episode"

/* ---- the next pair ---- */

/* State sweeps and the walk take the first workload through the episodes. */
static bool
pair_is_basic(const struct pair_value *a, const struct pair_value *b)
{
    if (a->dimension == PAIR_EPISODE)
        return b->dimension == PAIR_WORKLOAD && b->place > 0;
    return a->dimension == PAIR_NODES && b->dimension == PAIR_FAULT &&
           kinds_listed("kill,power-cut", b->value);
}

static bool
pair_is_running(const struct hunt *h, const struct pair_value *a,
                const struct pair_value *b)
{
    for (size_t i = 0; i < LANES_MAX; i++) {
        const struct draft *draft = hunt_draft_of(&h->pool.lanes[i]);
        CLEANUP(setting_release) struct setting set = {0};

        if (draft != NULL)
            set = pairs_planned(&h->swarm, draft);
        if (setting_has(&set, a) && setting_has(&set, b))
            return true;
    }
    return false;
}

/* Returns whether this is a basic pair that waits for a trial. */
static bool
pair_is_due(const struct hunt *h, const struct pair_value *a,
            const struct pair_value *b)
{
    unsigned tries = pairs_tries(&h->swarm, a, b);

    return pair_is_basic(a, b) && pair_get(a, b) == PAIR_UNTRIED &&
           part_owns(&h->state.part, a->place) && tries < BASIC_TRIES_MAX &&
           (tries == 0 || !pair_is_running(h, a, b));
}

static double
pair_priority(struct hunt *h, const struct pair_value *a,
              const struct pair_value *b)
{
    bool own = part_owns(&h->state.part, a->place + b->place);

    return pairs_need(&h->swarm, a, b) * (own ? 1 : PAIR_FOREIGN_NEED) /
           (1 + pairs_tries(&h->swarm, a, b)) / (a->cost + b->cost) *
           (1 + rng_unit(&h->rng) / 2);
}

/* Returns a setting with the most needed pair, or an empty one. */
static struct setting
pair_next(struct hunt *h, bool basic)
{
    CLEANUP(setting_release) struct setting usable = {0};
    struct pair_value *first = NULL, *second = NULL;
    struct setting set = {0};
    double best = 0;

    FOR_EACH (v, h->state.pairs.values)
        if (pairs_fit(&h->swarm, &set, v) &&
            rng_chance(&h->rng, pairs_damping(&h->swarm, v)))
            LIST_ADD(usable, v);
    FOR_EACH (a, usable) {
        FOR_EACH (b, usable) {
            double priority;

            if (a->dimension > b->dimension || (basic && !pair_is_due(h, a, b)))
                continue;
            priority = pair_priority(h, a, b);
            if (priority > best) {
                best = priority;
                first = a;
                second = b;
            }
        }
    }
    setting_add(&set, first);
    setting_add(&set, second);
    return set;
}

/* ---- tours ---- */

static bool
tour_has_same_workloads(const struct pair_table *t, const struct pair_value *a,
                        const struct pair_value *b)
{
    FOR_EACH (v, t->values)
        if (v->dimension == PAIR_WORKLOAD &&
            pair_is_possible(a, v) != pair_is_possible(b, v))
            return false;
    return true;
}

/* Adds the episodes that the pair's other value needs as much as the first. */
static void
tour_add_episodes(const struct hunt *h, struct setting *set, bool basic)
{
    const struct pair_value *first = set->items[0], *other = set->items[1];
    double cost = first->cost;

    FOR_EACH (v, h->state.pairs.values) {
        if (v->dimension != PAIR_EPISODE || cost + v->cost > TOUR_COST_MAX ||
            !pairs_fit(&h->swarm, set, v) ||
            !tour_has_same_workloads(&h->state.pairs, first, v))
            continue;
        if (basic ? pair_is_due(h, v, other)
                  : pairs_need(&h->swarm, v, other) >=
                        pairs_need(&h->swarm, first, other)) {
            setting_add(set, v);
            cost += v->cost;
        }
    }
}

/* Repeats and warm-ups serve crash points, which a tour leaves to the walk. */
static void
tour_limit_repeats(struct draft *draft)
{
    json_t *entry;
    size_t i;

    json_array_foreach (draft_faults(draft), i, entry) {
        json_t *on = json_object_get(entry, "on");

        json_object_del(on, "warm_up");
        if (json_get_int(on, "repeats") > TOUR_REPEATS_MAX)
            json_object_set_new(on, "repeats", json_integer(TOUR_REPEATS_MAX));
    }
}

/* The fault begins right after the first step of the draft's only episode. */
static void
tour_add_fault(struct hunt *h, struct draft *draft, const char *kind)
{
    json_t *step = json_array_get(draft_faults(draft), 0);
    int64_t ms = template_time_ms(&h->swarm.kinds, &h->rng, 0.5, 3);

    if (json_object_get(step, "label") == NULL)
        json_object_set_new(step, "label", json_string(TOUR_LABEL));
    swarm_add_fault(&h->swarm, draft, kind,
                    json_pack("{s:s, s:o, s:{s:O, s:i}}", "target", "one",
                              "duration", sketch_duration(ms), "on", "fault",
                              json_object_get(step, "label"), "limit",
                              TOUR_REPEATS_MAX),
                    &h->rng);
}

/* Only an episode with a follow-up has crashes, since it cannot end without. */
static bool
tour_plan(struct hunt *h, struct draft *draft, const struct setting *set,
          int64_t left_ms)
{
    CLEANUP(buf_release) struct buf names = {.max = HUNT_REPORT_BYTES_MAX};
    CLEANUP(episodes_release) struct episodes all = {0};
    struct walk_spec spec = hunt_walk_spec(h, draft);
    CLEANUP_FREE char *points = NULL;
    int64_t window_ms = 0;
    json_t *schedule;

    spec.every_episode = true;
    episodes_load(&all, &spec);
    FOR_EACH (e, all) {
        if (!setting_has(
                set, pair_table_find(&h->state.pairs, PAIR_EPISODE, e->name)))
            continue;
        buf_printf(&names, "%s%s", names.len > 0 ? "+" : "", e->name);
        window_ms += e->patience_ms + (1 + e->follow_up) * TOUR_WINDOW_STEPS *
                                          spec.failover_ns / NS_PER_MS;
        draft_add_feature(draft, "episode", e->name);
        if (e->follow_up && points == NULL)
            points = xasprintf("%s: ", e->name);
    }
    spec.points = points;
    spec.no_crashes = points == NULL;
    spec.limit = 1;
    schedule = walk_schedule(&spec, buf_text(&names), &(struct error){0});
    if (schedule == NULL)
        return false;
    draft_set_schedule(draft, schedule);
    draft_set_window(draft, MIN(window_ms, left_ms));
    tour_limit_repeats(draft);
    json_object_del(draft->scenario, "liveness");
    draft->of_walk = true;
    return true;
}

static struct draft *
tour_draw(struct hunt *h, struct setting *set, bool basic, int64_t left_ms)
{
    const struct pair_value *fault = setting_get(set, PAIR_FAULT);
    CLEANUP_DRAFT struct draft *draft = NULL;

    if (basic)
        setting_add(set, pairs_size(&h->swarm, h->subject.target.node_count));
    if (fault == NULL)
        tour_add_episodes(h, set, basic);
    draft = swarm_draw_setting(&h->swarm, set, SWARM_SHARED | SWARM_EPISODES,
                               &h->rng);
    /* If no workload suits all values, the draft has got the first one. */
    FOR_EACH (v, *set)
        if (v->dimension == PAIR_EPISODE &&
            !pair_is_possible(v, setting_get(set, PAIR_WORKLOAD)))
            return NULL;
    if (!tour_plan(h, draft, set, left_ms))
        return NULL;
    if (fault != NULL)
        tour_add_fault(h, draft, fault->value);
    return TAKE(draft);
}

/* ---- trials without an episode ---- */

static bool
pair_kind_can_join(const struct swarm *s, const struct setting *set,
                   const struct pair_value *v)
{
    const struct pair_value *first = setting_get(set, PAIR_FAULT);

    return first == NULL || (!kinds_get(&s->kinds, first->value)->alone &&
                             !kinds_get(&s->kinds, v->value)->alone);
}

static struct draft *
pair_draw_faults(struct hunt *h, struct setting *set)
{
    while (setting_count(set, PAIR_FAULT) < PAIR_KINDS_MAX &&
           pairs_choose(&h->swarm, set, PAIR_FAULT, pair_kind_can_join,
                        &h->rng) != NULL)
        continue;
    return swarm_draw_in_turn(&h->swarm, set, SWARM_SHARED, &h->rng);
}

/* A size gets the crashes that it lacks, with many writes in flight. */
static struct draft *
pair_draw_crashes(struct hunt *h, struct setting *set)
{
    FOR_EACH (v, h->state.pairs.values)
        if (pair_is_due(h, setting_get(set, PAIR_NODES), v))
            setting_add(set, v);
    swarm_add_first_workload(&h->swarm, set);
    return swarm_draw_in_turn(&h->swarm, set, SWARM_HEAVY, &h->rng);
}

/* ---- the source ---- */

static struct draft *
pair_draw(struct hunt *h, bool basic, int64_t left_ms)
{
    CLEANUP(setting_release) struct setting set = pair_next(h, basic);
    CLEANUP(setting_release) struct setting planned = {0};
    CLEANUP_DRAFT struct draft *draft = NULL;

    if (set.count == 0 || left_ms < HUNT_EPISODE_MIN_MS)
        return NULL;
    draft = set.items[0]->dimension == PAIR_EPISODE
                ? tour_draw(h, &set, basic, left_ms)
            : basic ? pair_draw_crashes(h, &set)
                    : pair_draw_faults(h, &set);
    if (draft != NULL &&
        kinds_check(&h->swarm.kinds, draft->scenario, &(struct error){0}) == 0)
        planned = pairs_planned(&h->swarm, draft);
    /* A pair that cannot be planned must give way too. */
    if (!setting_has(&planned, set.items[0]) ||
        !setting_has(&planned, set.items[1])) {
        pairs_count_try(&h->swarm, &set);
        return NULL;
    }
    return TAKE(draft);
}

struct draft *
hunt_next_pair(struct hunt *h, int64_t left_ms)
{
    return pair_draw(h, false, left_ms);
}

static struct draft *
pair_next_basic(struct hunt *h, void *state, const struct source_turn *turn)
{
    return h->state.options.strategy == HUNT_SWARM
               ? NULL
               : pair_draw(h, true, turn->window_max_ms);
}

/* A workload with its own settings of the system has another build. */
static bool
pair_has_usual_build(const struct hunt *h, const struct ledger_trial *t)
{
    return t->build.subject != NULL &&
           json_get_path(h->subject.families, t->workload ?: "", "system") ==
               NULL;
}

static void
pair_open(struct hunt *h, void *state)
{
    const struct ledger *l = &h->pool.ledger;
    struct build *tested = state;

    for (size_t i = 0; i < MIN(l->count, (size_t)h->state.ledger->read); i++)
        if (pair_has_usual_build(h, l->trials[i]))
            *tested = l->trials[i]->build;
}

/* Pairs count as covered only for the build that the last record has. */
static void
pair_ended(struct hunt *h, void *state, const struct ledger_trial *t,
           const struct draft *draft)
{
    struct build *tested = state;

    if (!pair_has_usual_build(h, t))
        return;
    if (build_differs(tested, &t->build))
        pair_table_age(&h->state.pairs);
    *tested = t->build;
}

static bool
pair_learn(struct hunt *h, void *state, const struct hunt_trial *t)
{
    if (hunt_trial_has_tested(t))
        pairs_cover(&h->swarm, t->draft, &t->bundle);
    return false;
}

static void
pair_join(struct hunt *all, void *state, const struct source_part *p)
{
    pair_table_join(&all->state.pairs, &p->state->pairs);
}

const struct source source_pairs = {
    .name = "pair",
    .state_size = sizeof(struct build),
    .next = pair_next_basic,
    .learn = pair_learn,
    .ended = pair_ended,
    .join = pair_join,
    .open = pair_open,
};
