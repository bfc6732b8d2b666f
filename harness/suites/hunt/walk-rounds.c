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
 * for its rare points of that kind. The catalogue has the state:
 *
 *   {"round": N, "legs": {LEG: {"tries": N, "done", "fruitful"}},
 *    "points": {NAME: {"operation", "round": 1 + that of its last visit,
 *                      "survived",
 *                      "failed": its node did not recover,
 *                      "earlier": only a former hunt has survived it}},
 *    "of_parts": in a merge, {"I/N": {"round", "legs"}}}
 */
#include "config.h"

#include <math.h>
#include <sys/param.h>

#include "artifacts/bundle.h"
#include "harness/devices/datafs/board.h"
#include "harness/run/walk.h"
#include "harness/suites/hunt/hunt-internal.h"

#define ROUNDS_POINTS_MAX 4000
#define ROUNDS_CRASHES_MAX 100 /* of a trial, by each fault */
#define ROUNDS_TRIES_MAX 4
/* A long episode crosses a threshold so often. Lower ones only slow it down. */
#define ROUNDS_CROSSINGS 4
/* The walk's share of the lanes' time, in a hunt's first pass and later. */
#define ROUNDS_FIRST_SHARE 0.5
#define ROUNDS_LATER_SHARE 0.25
/* A trial's window beyond its episode's own patience, in failover times. */
#define ROUNDS_WINDOW_STEPS 40
#define ROUNDS_WINDOW_MIN_MS 6000

enum rounds_pass {
    /* Small knob values, and only classes or contexts that have had no crash.
     * Most of an episode's points are routine, and would delay the rare ones.
     */
    ROUNDS_NOVEL,
    ROUNDS_SMALL,
    ROUNDS_DEFAULT,
    ROUNDS_DRAWN, /* the only pass of later rounds */
};

static json_t *
rounds_part(const struct hunt *h, const char *name)
{
    return tally_row(tally_row(h->catalogue, "walk"), name);
}

static int64_t
rounds_current(const struct hunt *h)
{
    return json_get_int(json_object_get(h->catalogue, "walk"), "round");
}

static struct walk_spec
rounds_spec(const struct hunt *h, const json_t *draft)
{
    return (struct walk_spec){
        .system = h->subject.system,
        .node_count =
            (unsigned)json_get_int(json_object_get(draft, "scenario"), "nodes"),
        .workload = json_get_text(draft, "family"),
        .deletes = h->subject.system->deletes &&
                   json_number_value(json_get_path(
                       draft, "scenario", "workload", "weights", "delete")) > 0,
        .failover_ns = calibration_step_ns(&h->swarm.calibration),
        .kinds = h->swarm.whole_walk ? NULL : h->swarm.kinds,
        .round = (unsigned)rounds_current(h),
        .more_rounds = true,
        .limit = ROUNDS_CRASHES_MAX};
}

/* These episodes are named after a state that comes in others, too. */
static bool
rounds_is_common(const char *episode)
{
    return strcmp(episode, "restart") == 0 ||
           strcmp(episode, "first-start") == 0;
}

/* Returns the trigger's keys for this part's points, or NULL for all. With more
 * parts than episodes, several parts share one. */
static json_t *
rounds_share_of(const struct hunt *h, const char *episode)
{
    const json_t *part = json_object_get(h->state, "part");
    int index = (int)json_get_int(part, "index") - 1,
        count = (int)json_get_int(part, "count");
    json_auto_t *all =
        count < 2
            ? NULL
            : walk_episodes(
                  &(struct walk_spec){
                      .system = h->subject.system,
                      .node_count = (unsigned)h->subject.target.node_count,
                      .workload = subject_first_family(&h->subject),
                      .failover_ns = NS_PER_S},
                  &(struct error){0});
    json_auto_t *places = json_object(); /* "absence/500" is "absence" */
    const char *name;
    json_t *unused;
    int place, groups;

    if (count < 2)
        return NULL;
    json_object_foreach (all, name, unused)
        if (!rounds_is_common(name) &&
            json_object_getn(places, name, strcspn(name, "/")) == NULL)
            json_object_setn_new(
                places, name, strcspn(name, "/"),
                json_integer((json_int_t)json_object_size(places)));
    groups = MAX(1, MIN(count, (int)json_object_size(places)));
    place = (int)json_integer_value(
                json_object_getn(places, episode, strcspn(episode, "/"))) %
            groups;
    return json_pack("{s:i, s:i, s:i, s:i}", "part", index + 1, "parts", count,
                     "episode_part",
                     index % groups == place ? index / groups + 1 : 0,
                     "episode_parts", (count - place + groups - 1) / groups);
}

static bool
rounds_is_foreign(const struct hunt *h, const char *episode)
{
    json_auto_t *share = rounds_share_of(h, episode);

    if (share == NULL || strcmp(episode, "first-start") == 0)
        return false;
    /* The crashes of any episode lead to restarts. */
    return rounds_is_common(episode) ||
           json_get_int(share, "episode_part") == 0;
}

/* Counts the lanes that run this leg; NULL: any. */
static unsigned
rounds_running(const struct hunt *h, const char *leg)
{
    unsigned count = 0;

    for (const struct lane *l = h->pool.lanes; l < h->pool.lanes + LANES_MAX;
         l++)
        count += l->trial != NULL && json_object_get(l->ctx, "leg") != NULL &&
                 (leg == NULL || json_get_is(l->ctx, "leg", leg));
    return count;
}

/* A further length is tried if the one before it led to no new point: it may
 * not have reached the system's thresholds. Small knob values need none. */
static bool
rounds_wants(const struct hunt *h, const json_t *episode, enum rounds_pass pass)
{
    const char *shorter = json_get_string(episode, "extends");
    CLEANUP_FREE char *name = NULL;
    const json_t *leg;

    if (shorter == NULL)
        return !json_get_bool(episode, "opt_in") || h->swarm.first_start;
    name = xasprintf("%s %d", shorter, pass);
    leg = json_object_get(rounds_part(h, "legs"), name);
    return pass >= ROUNDS_DEFAULT && json_get_bool(leg, "done") &&
           !json_get_bool(leg, "fruitful");
}

/* Returns the points that the round has visited. The state on disk at a point
 * that has failed would end every episode, so its whole context is skipped. */
static json_t *
rounds_skipped(const struct hunt *h, bool by_operation)
{
    json_auto_t *set = json_object();
    json_t *words = json_array(), *point;
    const char *name;

    json_object_foreach (rounds_part(h, "points"), name, point) {
        const char *operation = json_get_string_or(point, "operation", name);
        const char *context = board_context_of(operation);

        if (json_get_bool(point, "failed"))
            json_object_set(set, context[0] == '\0' ? operation : context,
                            point);
        else if (json_get_int(point, "round") > rounds_current(h))
            json_object_set(
                set, by_operation && context != operation ? operation : name,
                point);
    }
    json_object_foreach (set, name, point)
        json_array_append_new(words, json_string(name));
    return words;
}

/* Returns the pass's open episode with the fewest tries, or NULL. */
static const char *
rounds_choose(const struct hunt *h, json_t *episodes, enum rounds_pass pass,
              bool foreign)
{
    int64_t fewest = ROUNDS_TRIES_MAX;
    const char *name, *best = NULL;
    json_t *episode;

    json_object_foreach (episodes, name, episode) {
        CLEANUP_FREE char *leg = xasprintf("%s %d", name, pass);
        const json_t *state = json_object_get(rounds_part(h, "legs"), leg);

        if (json_get_bool(state, "done") ||
            json_get_int(state, "tries") >= fewest ||
            rounds_running(h, leg) > 0 || !rounds_wants(h, episode, pass) ||
            rounds_is_foreign(h, name) != foreign ||
            (foreign && json_get_bool(episode, "follow_up")))
            continue;
        fewest = json_get_int(state, "tries");
        best = name;
    }
    return best;
}

/* Returns a draft of the pass's next leg, or NULL. */
static json_t *
rounds_draft(struct hunt *h, enum rounds_pass pass, bool foreign,
             int64_t left_ms)
{
    json_auto_t *draft =
        swarm_draw_walk(&h->swarm, pass == ROUNDS_DRAWN, &h->rng);
    struct walk_spec spec = rounds_spec(h, draft);
    struct error ignored = {0};
    json_auto_t *episodes = walk_episodes(&spec, &ignored);
    const char *name = rounds_choose(h, episodes, pass, foreign);
    json_auto_t *share = name == NULL ? NULL : rounds_share_of(h, name);
    json_t *scenario = json_object_get(draft, "scenario");
    const json_t *episode = json_object_get(episodes, name);
    bool follows = json_get_bool(episode, "follow_up");
    int64_t window_ms = json_get_int(episode, "patience_ms") +
                        ROUNDS_WINDOW_STEPS * spec.failover_ns / NS_PER_MS;
    CLEANUP_FREE char *own = NULL;

    h->swarm.can_walk = episodes != NULL;
    if (name == NULL ||
        (pass == ROUNDS_DEFAULT &&
         json_array_size(json_object_get(draft, "choices")) == 0))
        return NULL;
    /* A follow-up needs a cluster that lasts. It crashes at no routine point,
     * and has the default knob values before the small ones. */
    own = xasprintf("%s: ", name);
    spec.share = share;
    spec.points = follows ? own : NULL;
    spec.sparse = pass == ROUNDS_NOVEL && !follows;
    if (pass == ROUNDS_SMALL || spec.sparse)
        swarm_shrink_knobs(&h->swarm, draft,
                           json_get_number(episode, "length") /
                               ROUNDS_CROSSINGS);
    h->walked_far |= pass != ROUNDS_NOVEL;
    walk_adapt_workload(json_object_get(scenario, "workload"));
    json_object_del(scenario, "liveness");
    json_object_update_new(
        scenario,
        json_pack("{s:o, s:o, s:o}", "window",
                  swarm_duration(MIN(window_ms, left_ms)), "nemesis",
                  walk_schedule(&spec, name, &ignored), "skip_crash_points",
                  rounds_skipped(h, spec.sparse)));
    json_object_update_new(draft,
                           json_pack("{s:s, s:o, s:i}", "episode", name, "leg",
                                     json_sprintf("%s %d", name, pass), "round",
                                     (int)spec.round));
    return TAKE(draft);
}

static double
rounds_share(const struct hunt *h)
{
    if (json_object_size(h->swarm.kinds) == 0)
        return 1;
    return h->walked_far ? ROUNDS_LATER_SHARE : ROUNDS_FIRST_SHARE;
}

/* Shrinks have a share of their own. */
void
hunt_walk_tick(struct hunt *h)
{
    h->walk_debt += rounds_running(h, NULL);
    for (const struct lane *l = h->pool.lanes; l < h->pool.lanes + LANES_MAX;
         l++)
        h->walk_debt -= l->trial == NULL ? 0 : rounds_share(h);
}

json_t *
hunt_walk_next(struct hunt *h, int64_t left_ns)
{
    int64_t left_ms = (left_ns - h->swarm.calibration.overhead_ns) / NS_PER_MS;
    double lanes = rounds_share(h) * h->pool.allowed;
    json_t *draft = NULL;

    if (left_ms < ROUNDS_WINDOW_MIN_MS ||
        rounds_running(h, NULL) >=
            (h->walk_debt > 0 ? floor(lanes) : ceil(lanes)))
        return NULL;
    for (unsigned i = 0; i < 2 && h->swarm.can_walk; i++) {
        bool first = rounds_current(h) == 0;
        enum rounds_pass last = first ? ROUNDS_DEFAULT : ROUNDS_DRAWN;

        for (int foreign = 0;
             foreign <= (json_object_get(h->state, "part") != NULL); foreign++)
            for (enum rounds_pass p = first ? ROUNDS_NOVEL : ROUNDS_DRAWN;
                 draft == NULL && p <= last; p++)
                draft = rounds_draft(h, p, foreign, left_ms);
        if (draft != NULL || !h->swarm.can_walk ||
            (first && rounds_running(h, NULL) > 0))
            break;
        tally_add(json_object_get(h->catalogue, "walk"), "round", 1);
        json_object_clear(rounds_part(h, "legs"));
        h->rounds++;
    }
    return draft;
}

unsigned
hunt_walk_learn(struct hunt *h, json_t *draft, const char *bundle)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/" BUNDLE_CRASH_POINTS, bundle == NULL ? "" : bundle);
    json_auto_t *walk = json_load_file(path, 0, NULL);
    json_t *points = rounds_part(h, "points"), *seen, *leg;
    size_t before = json_object_size(points);
    const char *name, *state;

    json_object_foreach (json_object_get(walk, "points"), name, seen) {
        json_t *point = json_object_size(points) < ROUNDS_POINTS_MAX
                            ? tally_row(points, name)
                            : json_object_get(points, name);

        json_object_set(point, "operation", json_object_get(seen, "operation"));
        if (json_object_get(seen, "node") == NULL)
            continue;
        tally_add(h->state, "aimed_faults", 1);
        json_object_set_new(
            point, "round",
            json_integer(MAX(json_get_int(point, "round"),
                             json_get_int(draft, "round") + 1)));
        if (json_get_is(seen, "result", "survived"))
            json_object_update_new(point, json_pack("{s:b, s:b}", "survived",
                                                    true, "earlier", false));
        if (json_get_is(seen, "result", "failed")) {
            json_object_set(point, "failed", json_true());
            json_object_set_new(draft, "failed_point", json_string(name));
        }
    }
    leg = json_get_int(draft, "round") == rounds_current(h)
              ? tally_row(rounds_part(h, "legs"), json_get_string(draft, "leg"))
              : NULL;
    state = json_get_text(json_object_get(walk, "episodes"),
                          json_get_text(draft, "episode"));
    tally_add(leg, "tries", 1);
    if (strcmp(state, "finished") == 0 || strcmp(state, "not injected") == 0)
        json_object_set(leg, "done", json_true());
    if (json_object_size(points) > before)
        json_object_set(leg, "fruitful", json_true());
    /* A system without files has no crash points. */
    if (json_object_size(points) == 0 && walk != NULL && h->rounds > 0)
        h->swarm.can_walk = false;
    return (unsigned)(json_object_size(points) - before);
}

void
hunt_walk_inherit(struct hunt *h)
{
    const json_t *part = json_object_get(h->state, "part");
    CLEANUP_FREE char *own =
        xasprintf("%d/%d", (int)json_get_int(part, "index"),
                  (int)json_get_int(part, "count"));
    json_t *walk = json_object_get(h->catalogue, "walk"), *point;
    const char *name;

    json_object_update(walk, json_get_path(walk, "of_parts", own));
    json_object_del(walk, "of_parts");
    json_object_foreach (rounds_part(h, "points"), name, point) {
        if (json_get_bool(point, "failed"))
            json_object_clear(point);
        json_object_set(point, "earlier", json_true());
    }
}

void
hunt_walk_summarize(struct hunt *h)
{
    json_t *sums =
               json_pack("{s:I, s:i, s:i, s:i, s:i, s:[]}", "round",
                         (json_int_t)rounds_current(h) + 1, "seen", 0,
                         "visited", 0, "survived", 0, "earlier", 0, "failed"),
           *point;
    const char *name;

    json_object_foreach (rounds_part(h, "points"), name, point) {
        bool failed = json_get_bool(point, "failed");
        bool survived = json_get_bool(point, "survived") && !failed;

        tally_add(sums, "seen", 1);
        tally_add(sums, "visited", json_get_int(point, "round") > 0);
        tally_add(sums, "survived", survived);
        tally_add(sums, "earlier", survived && json_get_bool(point, "earlier"));
        if (failed)
            json_array_append_new(json_object_get(sums, "failed"),
                                  json_string(name));
    }
    json_object_set_new(h->state, "crash_points", sums);
}
