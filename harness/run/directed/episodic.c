/* SPDX-License-Identifier: Apache-2.0 */
/* The trials that are one episode of the crash walk each. */
#include "config.h"

#include <string.h>

#include "harness/run/directed/steps.h"
#include "harness/run/subject/episodes.h"
#include "systems/knobs.h"

/* Longer episodes, in operations, are too slow to repeat for each crash. */
#define EPISODIC_SHORT_LENGTH 1000
/* The return of an absent node takes at most so many failover times. */
#define EPISODIC_RETURN_STEPS 12
#define EPISODIC_ROUND_MS 2000
#define EPISODIC_ACTION_RUNS 3 /* at least; a system may refuse some */
#define SHORT_WALK_NS (24 * NS_PER_S)
#define EPISODIC_RATE_MIN 16.0 /* a slower system does not reach the length */

/* A thorough trial waits for its operations, even at half of the throughput. */
static struct walk_spec
episodic_spec(const struct directed_context *c, const json_t *scenario)
{
    struct walk_spec spec = episodes_spec(c->kinds, scenario);
    double rate = MAX(c->kinds->calibration->throughput / 2, EPISODIC_RATE_MIN);

    if (c->rounds > 0)
        spec.operation_ms = (int64_t)(1000 / rate);
    return spec;
}

static void
episodic_load(const struct directed_context *c, struct episodes *all)
{
    json_auto_t *scenario = subject_scenario(c->subject, c->workload, "");
    const struct walk_spec spec = episodic_spec(c, scenario);

    episodes_load(all, &spec);
}

/* An id has no slash. */
static void
episodic_add(const struct directed_context *c, struct directed_variants *all,
             const char *prefix, const struct episodes *episodes, size_t index,
             bool extra)
{
    const struct episode *e = episodes->items[index];
    CLEANUP_FREE char *name = xasprintf("%s%s", prefix, e->name);

    for (char *slash = name; (slash = strchr(slash, '/')) != NULL;)
        *slash = '-';
    directed_add_variant(c, all,
                         (struct directed_variant){.name = name,
                                                   .kind = e->absence ?: "kill",
                                                   .index = index,
                                                   .extra = extra});
}

static const char *
episodic_why_not(const struct directed_context *c)
{
    return c->kinds->crash_points ? directed_needs_operations(c)
                                  : "it needs local nodes with FUSE";
}

/* A pass needs the episode's action to succeed once. */
static void
episodic_require_action(json_t *scenario)
{
    json_t *entry;
    size_t i;

    json_array_foreach (sketch_faults(scenario), i, entry) {
        json_t *on = json_object_get(entry, "on");

        if (!json_get_is(entry, "fault", "action"))
            continue;
        json_object_set_new(entry, "optional", json_false());
        if (json_object_get(on, "episode") != NULL)
            json_object_set_new(on, "repeats",
                                json_integer(EPISODIC_ACTION_RUNS));
    }
}

static bool
episodic_plan(struct directed_plan *p)
{
    const struct kinds *k = p->context->kinds;
    struct walk_spec spec = episodic_spec(p->context, p->scenario);
    CLEANUP(episodes_release) struct episodes all = {0};
    CLEANUP_FREE char *points = NULL;
    const struct episode *e;

    episodic_load(p->context, &all);
    e = all.items[p->variant->index];
    points = xasprintf("%.*s: ", (int)strcspn(e->name, "/"), e->name);
    spec.points = points;
    spec.aftermath = e->maintains ? "each" : NULL;
    spec.no_crashes = !e->maintains;
    /* With small thresholds, the next cycle would repair what an action left.
     */
    episode_plan(e, k, &spec, !e->maintains || e->length > 0, p->scenario,
                 p->rng);
    episodic_require_action(p->scenario);
    if (e->maintains) {
        sketch_set_window(p->scenario,
                          episode_short_window_ms(e, k->calibration) +
                              p->context->rounds * EPISODIC_ROUND_MS);
    } else {
        p->cost_ns = e->patience_ms * NS_PER_MS +
                     EPISODIC_RETURN_STEPS * spec.failover_ns;
        p->proofs = 1;
    }
    if (e->absence != NULL)
        sketch_set_window(p->scenario, p->cost_ns / NS_PER_MS);
    p->elastic = p->episodic = true;
    return json_array_size(sketch_faults(p->scenario)) > 0;
}

/* ---- a short walk ---- */

/* A roll-over with the least values of the knobs reaches the points of
 * snapshots and compactions. Each crash is followed by those of a recovery. */
static bool
short_walk_plan(struct directed_plan *p)
{
    const struct directed_context *c = p->context;
    const struct walk_spec spec = episodes_spec(c->kinds, p->scenario);
    json_t *schedule =
        walk_schedule(&spec, "roll-over+restart", &(struct error){0});

    if (schedule == NULL)
        return false;
    json_object_set_new(p->scenario, "nemesis", schedule);
    sketch_lower_thresholds(p->scenario, c->subject);
    walk_adapt_workload(sketch_workload(p->scenario));
    sketch_set_window(
        p->scenario, MAX(SHORT_WALK_NS, directed_periods_ns(c, 2)) / NS_PER_MS);
    p->elastic = p->episodic = true;
    return true;
}

const struct directed_trial directed_short_walk = {
    .name = "short-walk",
    .description = "crashes at the file operations of snapshots and restarts",
    .traits = DIRECTED_EACH_WORKLOAD | DIRECTED_SHARED | DIRECTED_SINGLE |
              DIRECTED_OWN_KNOBS | DIRECTED_ANY_SYSTEM,
    .kind = "kill",
    .why_not = episodic_why_not,
    .plan = short_walk_plan,
};

/* ---- restarts of an idle system ---- */

static const char *
idle_restart_why_not(const struct directed_context *c)
{
    json_auto_t *actions = system_actions(c->subject->system);

    return json_object_size(actions) == 0 ? "the system has no 'actions'"
                                          : episodic_why_not(c);
}

static void
idle_restart_variants(const struct directed_context *c,
                      struct directed_variants *all)
{
    CLEANUP(episodes_release) struct episodes episodes = {0};

    episodic_load(c, &episodes);
    for (size_t i = 0; i < episodes.count; i++)
        if (episodes.items[i]->idle)
            episodic_add(c, all, "", &episodes, i, false);
}

/* It has peers, which may still be at work when the action returns. */
const struct directed_trial directed_idle_restart = {
    .name = "idle-restart",
    .description = "a crash after an action, before any new write",
    .traits = DIRECTED_OWN_KNOBS,
    .clients = "walk_workload",
    .why_not = idle_restart_why_not,
    .variants = idle_restart_variants,
    .plan = episodic_plan,
};

/* ---- the aftermath of interrupted maintenance ---- */

/* Actions have no length, and come first. */
static void
aftermath_variants(const struct directed_context *c,
                   struct directed_variants *all)
{
    CLEANUP(episodes_release) struct episodes episodes = {0};

    episodic_load(c, &episodes);
    for (int lengthy = 0; lengthy <= 1; lengthy++)
        for (size_t i = 0; i < episodes.count; i++) {
            const struct episode *e = episodes.items[i];

            if (e->maintains && (e->length > 0) == lengthy &&
                e->length <= EPISODIC_SHORT_LENGTH)
                episodic_add(c, all, "aftermath-", &episodes, i,
                             e->min_nodes > 1);
        }
}

const struct directed_trial directed_aftermath = {
    .name = "aftermath",
    .description = "maintenance is killed, runs again, and all nodes restart",
    .traits = DIRECTED_LASTING | DIRECTED_SINGLE | DIRECTED_OWN_KNOBS |
              DIRECTED_ANY_SYSTEM,
    .clients = "walk_workload",
    .why_not = episodic_why_not,
    .variants = aftermath_variants,
    .plan = episodic_plan,
};

/* ---- long absences ---- */

static const char *
long_absence_why_not(const struct directed_context *c)
{
    return subject_node_count(c->subject) < 3 ? "it needs at least 3 nodes"
                                              : episodic_why_not(c);
}

static void
long_absence_variants(const struct directed_context *c,
                      struct directed_variants *all)
{
    CLEANUP(episodes_release) struct episodes episodes = {0};

    episodic_load(c, &episodes);
    for (size_t i = 0; i < episodes.count; i++)
        if (episodes.items[i]->absence != NULL)
            episodic_add(c, all, "", &episodes, i, all->count > 0);
}

const struct directed_trial directed_long_absence = {
    .name = "long-absence",
    .description = "a living node misses so much that it needs a snapshot",
    .traits = DIRECTED_EACH_WORKLOAD | DIRECTED_SHARED | DIRECTED_OWN_KNOBS |
              DIRECTED_ANY_SYSTEM,
    .weight = 2,
    .clients = "absence_workload",
    .why_not = long_absence_why_not,
    .variants = long_absence_variants,
    .plan = episodic_plan,
};
