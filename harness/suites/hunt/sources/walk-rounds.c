/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The crash walk of a hunt. A trial runs one leg: an episode in one setting. It
 * skips the points that the round has visited, so lanes and later hunts share
 * the work. The first round passes over the episodes three times (enum
 * rounds_pass). Later rounds visit all points again, with other crashes and in
 * drawn settings.
 *
 * A leg costs more than its crashes, so the parts of a hunt divide the
 * episodes, and with them their points. Points of other states come in any
 * episode, and a hash divides them. A part runs the episodes of others last,
 * for its rare points of that kind. The state is in walk-progress.h.
 */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "devices/datafs/board.h"
#include "harness/run/walk.h"
#include "harness/suites/hunt/sources/source.h"
#include "harness/suites/hunt/swarm-internal.h"

#define ROUNDS_TRIES_MAX 4

enum rounds_pass {
    ROUNDS_FOLLOW_UP, /* only those episodes: no state sweep covers them */
    ROUNDS_SMALL,
    ROUNDS_DEFAULT,
    ROUNDS_DRAWN,   /* the only pass of later rounds */
    ROUNDS_FOCUSED, /* runs beside the others: hunt_walk_plan_focused() */
};

/* ---- the division among parts ---- */

/* A part has the points of an episode whose hash is 'index' of 'count'. */
struct rounds_portion {
    int index; /* from 1; 0: other parts have the episode */
    int count;
};

/* These episodes are named after a state that comes in others, too. */
static bool
rounds_is_common(const char *episode)
{
    return strcmp(episode, "restart") == 0 ||
           strcmp(episode, WALK_FIRST_START) == 0;
}

/* Returns the name without a length: "absence/500" is "absence". To free. */
static char *
rounds_stem(const char *episode)
{
    return xasprintf("%.*s", (int)strcspn(episode, "/"), episode);
}

/* Lists the episodes that parts divide, which are the same for every draft. */
static void
rounds_list_divided(struct hunt *h)
{
    const struct walk_spec spec = {
        .system = h->subject.system,
        .node_count = (unsigned)h->subject.target.node_count,
        .workload = subject_first_family(&h->subject),
        .failover_ns = NS_PER_S};
    CLEANUP(episodes_release) struct episodes all = {0};

    episodes_load(&all, &spec);
    FOR_EACH (episode, all) {
        CLEANUP_FREE char *stem = rounds_stem(episode->name);

        if (!rounds_is_common(episode->name) && episode->absence == NULL)
            strings_add(&h->walk.divided, stem);
    }
}

/* With more parts than episodes, several parts share one. */
static struct rounds_portion
rounds_portion_of(const struct hunt *h, const char *episode)
{
    const struct strings *divided = &h->walk.divided;
    int index = h->state.part.index - 1, count = h->state.part.count;
    int teams = MAX(1, MIN(count, (int)divided->count)), team = 0;
    CLEANUP_FREE char *stem = rounds_stem(episode);

    for (size_t i = 0; i < divided->count; i++)
        if (strcmp(divided->items[i], stem) == 0)
            team = (int)i % teams;
    return (struct rounds_portion){
        .index = index % teams == team ? index / teams + 1 : 0,
        .count = (count - team + teams - 1) / teams};
}

/* Returns the trigger's keys for this part's points, or NULL for all. */
static json_t *
rounds_portion_keys(const struct hunt *h, const char *episode)
{
    const struct part *part = &h->state.part;
    struct rounds_portion portion = rounds_portion_of(h, episode);

    if (part->count < 2)
        return NULL;
    return json_pack("{s:i, s:i, s:i, s:i}", "part", part->index, "parts",
                     part->count, "episode_part", portion.index,
                     "episode_parts", portion.count);
}

static bool
rounds_is_foreign(const struct hunt *h, const char *episode)
{
    if (h->state.part.count < 2 || strcmp(episode, WALK_FIRST_START) == 0)
        return false;
    /* The crashes of any episode lead to restarts. */
    return rounds_is_common(episode) ||
           rounds_portion_of(h, episode).index == 0;
}

/* ---- the next leg ---- */

static char *
rounds_leg_name(const char *episode, enum rounds_pass pass)
{
    return xasprintf("%s %d", episode, pass);
}

static struct walk_leg
rounds_leg(const struct hunt *h, const char *episode, enum rounds_pass pass)
{
    CLEANUP_FREE char *name = rounds_leg_name(episode, pass);
    const struct walk_leg *leg = DICT_GET(h->catalogue.walk.at.legs, name);

    if (leg == NULL)
        return (struct walk_leg){0};
    return *leg;
}

/* Counts the lanes that run this leg. */
static unsigned
rounds_running(const struct hunt *h, const char *leg)
{
    unsigned count = 0;

    for (size_t i = 0; i < LANES_MAX; i++) {
        const struct draft *draft = hunt_draft_of(&h->pool.lanes[i]);

        count += draft != NULL && string_is(draft->leg, leg);
    }
    return count;
}

/* A further length is tried if the one before it led to no new point: it may
 * not have reached the system's thresholds. Small knob values need none. */
static bool
rounds_wants(const struct hunt *h, const struct episode *episode,
             enum rounds_pass pass)
{
    struct walk_leg shorter;

    if (pass == ROUNDS_FOLLOW_UP)
        return episode->follow_up;
    if (episode->absence != NULL)
        return false;
    if (episode->extends == NULL)
        return !episode->opt_in || h->swarm.first_start;
    shorter = rounds_leg(h, episode->extends, pass);
    return pass >= ROUNDS_DEFAULT && shorter.done && !shorter.fruitful;
}

/* Returns the pass's open episode with the fewest tries, or NULL. */
static const struct episode *
rounds_choose(const struct hunt *h, const struct episodes *episodes,
              enum rounds_pass pass, bool foreign)
{
    const struct episode *best = NULL;
    int64_t fewest = ROUNDS_TRIES_MAX;

    FOR_EACH (episode, *episodes) {
        CLEANUP_FREE char *name = rounds_leg_name(episode->name, pass);
        struct walk_leg leg = rounds_leg(h, episode->name, pass);

        if (leg.done || leg.tries >= fewest || rounds_running(h, name) > 0 ||
            !rounds_wants(h, episode, pass) ||
            rounds_is_foreign(h, episode->name) != foreign ||
            (foreign && episode->follow_up))
            continue;
        fewest = leg.tries;
        best = episode;
    }
    return best;
}

/* Returns the points that the round has visited. The state on disk at a point
 * that has failed would end every episode, so its whole context is skipped. */
static json_t *
rounds_skipped(const struct walk_progress *w, bool focused)
{
    CLEANUP(strings_release) struct strings words = {0};

    FOR_EACH (point, w->points) {
        const char *operation =
            point->operation == NULL ? point->name : point->operation;
        const char *context = board_context_of(operation);
        const char *suffix = strstr(point->name, WALK_FOCUSED);
        CLEANUP_FREE char *name = xstrdup(point->name);

        if (suffix != NULL)
            name[suffix - point->name] = '\0';
        if (point->failed)
            strings_add(&words, context[0] == '\0' ? operation : context);
        else if (point->round > w->at.round && focused == (suffix != NULL))
            strings_add(&words, name);
    }
    return strings_to_json(&words);
}

struct walk_spec
hunt_walk_spec(const struct hunt *h, const struct draft *draft)
{
    struct walk_spec spec = episodes_spec(&h->swarm.kinds, draft->scenario);

    spec.workload = draft->family;
    spec.round = (unsigned)h->catalogue.walk.at.round;
    if (h->swarm.whole_walk)
        spec.kinds = NULL;
    return spec;
}

void
hunt_plan_episode(struct hunt *h, struct draft *draft,
                  const struct walk_spec *spec, const struct episode *episode,
                  bool small_knobs, int64_t left_ms)
{
    episode_plan(episode, &h->swarm.kinds, spec, small_knobs, draft->scenario,
                 &h->rng);
    draft_set_window(draft, MIN(draft_window_ms(draft), left_ms));
}

static void
rounds_plan_leg(struct hunt *h, struct draft *draft,
                const struct episode *episode, enum rounds_pass pass,
                int64_t left_ms)
{
    struct walk_spec spec = hunt_walk_spec(h, draft);
    json_auto_t *portion = rounds_portion_keys(h, episode->name);
    CLEANUP_FREE char *stem = rounds_stem(episode->name);
    CLEANUP_FREE char *own_points = xasprintf("%s: ", stem);

    /* A follow-up needs a cluster that lasts. It crashes at no routine point,
     * and has the default knob values before the small ones. */
    spec.share = portion;
    spec.points = episode->follow_up ? own_points : NULL;
    if (episode->maintains && pass == ROUNDS_FOCUSED) {
        spec.points = own_points;
        spec.aftermath = "each";
    } else if (!episode->follow_up) {
        spec.aftermath = "last";
    }
    /* With small thresholds, the next cycle would repair what an action left.
     */
    hunt_plan_episode(h, draft, &spec, episode,
                      pass == ROUNDS_SMALL ||
                          (pass == ROUNDS_FOCUSED && episode->length > 0),
                      left_ms);
    json_object_set_new(
        draft->scenario, "skip_crash_points",
        rounds_skipped(&h->catalogue.walk, pass == ROUNDS_FOCUSED));
    draft->episode = xstrdup(episode->name);
    draft->leg = rounds_leg_name(episode->name, pass);
    draft->round = spec.round;
}

/* Returns a draft of the pass's next leg, or NULL. */
static struct draft *
rounds_next_of_pass(struct hunt *h, enum rounds_pass pass, bool foreign,
                    int64_t left_ms)
{
    CLEANUP_DRAFT struct draft *draft =
        swarm_draw_walk(&h->swarm, pass == ROUNDS_DRAWN, &h->rng);
    const struct walk_spec spec = hunt_walk_spec(h, draft);
    CLEANUP(episodes_release) struct episodes episodes = {0};
    const struct episode *episode;

    h->swarm.can_walk = episodes_load(&episodes, &spec);
    episode = rounds_choose(h, &episodes, pass, foreign);
    /* Without knobs, the default pass would repeat the one before it. */
    if (episode == NULL ||
        (pass == ROUNDS_DEFAULT && draft->choices.count == 0))
        return NULL;
    rounds_plan_leg(h, draft, episode, pass, left_ms);
    return TAKE(draft);
}

static struct draft *
rounds_next_of_round(struct hunt *h, bool foreign, int64_t left_ms)
{
    struct draft *draft = NULL;

    if (h->catalogue.walk.at.round > 0)
        return rounds_next_of_pass(h, ROUNDS_DRAWN, foreign, left_ms);
    for (enum rounds_pass p = ROUNDS_FOLLOW_UP;
         draft == NULL && p <= ROUNDS_DEFAULT; p++)
        draft = rounds_next_of_pass(h, p, foreign, left_ms);
    return draft;
}

/* Returns whether 'a' gets its focused leg before 'b', which may be NULL. */
static bool
rounds_focus_precedes(const struct episode *a, const struct episode *b)
{
    if (b == NULL || a->maintains != b->maintains)
        return b == NULL || a->maintains;
    return a->length < b->length;
}

bool
hunt_walk_plan_focused(struct hunt *h, struct draft *draft, int64_t left_ms)
{
    const struct walk_spec spec = hunt_walk_spec(h, draft);
    bool usual = spec.node_count == h->subject.target.node_count;
    CLEANUP(episodes_release) struct episodes all = {0};
    const struct episode *best = NULL;

    if (h->state.part.count > 1 && h->walk.divided.count == 0)
        rounds_list_divided(h);
    episodes_load(&all, &spec);
    FOR_EACH (e, all) {
        CLEANUP_FREE char *name = rounds_leg_name(e->name, ROUNDS_FOCUSED);
        struct walk_leg leg = rounds_leg(h, e->name, ROUNDS_FOCUSED);

        if (!leg.done && leg.tries < ROUNDS_TRIES_MAX && !e->opt_in &&
            (e->maintains || !usual) && rounds_running(h, name) == 0 &&
            !rounds_is_foreign(h, e->name) && rounds_focus_precedes(e, best))
            best = e;
    }
    if (best == NULL)
        return false;
    rounds_plan_leg(h, draft, best, ROUNDS_FOCUSED, left_ms);
    /* The other focused trials wait meanwhile, and its next try goes on. */
    draft_set_window(draft, MIN(left_ms, episode_short_window_ms(
                                             best, &h->swarm.calibration)));
    return true;
}

/* ---- the source ---- */

bool
hunt_walks(const struct hunt *h)
{
    return h->swarm.whole_walk || h->state.options.strategy != HUNT_SWARM;
}

static struct draft *
rounds_next(struct hunt *h, void *state, const struct source_turn *turn)
{
    int64_t left_ms = turn->window_max_ms;
    struct walk_position *at = &h->catalogue.walk.at;
    unsigned running = source_running(h, &source_walk).drafts;

    if (!hunt_walks(h) || left_ms < HUNT_EPISODE_MIN_MS)
        return NULL;
    if (h->state.part.count > 1 && h->walk.divided.count == 0)
        rounds_list_divided(h);
    /* If this round has no leg left, the next one begins. */
    for (unsigned i = 0; i < 2 && h->swarm.can_walk; i++) {
        struct draft *draft = rounds_next_of_round(h, false, left_ms);

        if (draft == NULL && h->state.part.count > 0)
            draft = rounds_next_of_round(h, true, left_ms);
        if (draft != NULL || !h->swarm.can_walk ||
            (at->round == 0 && running > 0))
            return draft;
        at->round++;
        dict_release(&at->legs.dict);
        h->walk.ended_a_round = true;
    }
    return NULL;
}

static bool
rounds_learn(struct hunt *h, void *state, const struct hunt_trial *t)
{
    const struct trial_bundle *b = &t->bundle;
    unsigned new_count = walk_learn(&h->catalogue.walk, t->draft, b);

    FOR_EACH (point, b->points)
        h->state.aimed_faults += point->node != NULL;
    /* A system without files has no crash points. */
    if (b->walked && h->walk.ended_a_round &&
        h->catalogue.walk.points.count == 0)
        h->swarm.can_walk = false;
    return new_count > 0;
}

static void
rounds_join(struct hunt *all, void *state, const struct source_part *p)
{
    if (p->catalogue != NULL)
        walk_join(&all->catalogue.walk, &p->catalogue->walk, p->part);
}

static void
rounds_release(struct hunt *h, void *state)
{
    strings_release(&h->walk.divided);
}

const struct source source_walk = {
    .name = "walk",
    .next = rounds_next,
    .learn = rounds_learn,
    .join = rounds_join,
    .release = rounds_release,
};
