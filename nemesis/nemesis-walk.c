/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The crash walk: the triggers "crash_point" and "episode".
 *
 * A crash point is a class of file operation, with what preceded it
 * (devices/datafs/board.h) and the state of its node. The trigger fires
 * once for each point, unless it has "revisit". So a restarted node gets one
 * operation further each time. The moment after an operation, before its call
 * returns, is a point of its own: "fsync wal (done)".
 *
 * An episode brings nodes into a rare state, and names their points meanwhile.
 * It starts when the cluster is steady. A crash hides the operations after it,
 * so the episode is repeated until it reaches no new point. Then the next one
 * has its turn, and the window ends after the last. A run that begins with an
 * action lasts until its background work is over, or has met a crash.
 *
 * Maintenance commits with a rename, which hundreds of other points may
 * precede. So an episode with "renames_first" crashes at nothing else until a
 * run of it has reached no new rename.
 *
 * What a crash leaves behind may do harm only once the episode has run to its
 * end on newer data, and show only at the next start. So an episode with the
 * key "aftermath", usually a restart, has no turn of its own. It follows a run
 * without crashes of an episode that had some. With "last", that is the
 * episode's final run. With "each", one is added after each run with crashes,
 * before the next crash can clean up.
 *
 * Failure modes: a daemon that does not come back ends the window, and the
 * checkers decide. A point whose fault missed the held call stays unvisited.
 */
#include "config.h"

#include <string.h>

#include "base/json-get.h"
#include "base/log-template.h"
#include "base/log.h"
#include "base/rng.h"
#include "devices/datafs/board.h"
#include "nemesis/background.h"
#include "nemesis/fault/registry.h"
#include "nemesis/nemesis-internal.h"

#define WALK_POINTS_MAX 4096
/* A crash needs acknowledged operations to lose. */
#define WALK_WARM_OPERATIONS 40
#define WALK_POLL_NS (100 * NS_PER_MS)
#define WALK_WATCH_NS NS_PER_S /* a look at a process starts a program */
/* Background work may follow a recovery. */
#define WALK_SETTLE_NS (300 * NS_PER_MS)
/* For a cluster without faults to become steady. */
#define WALK_PATIENCE_NS (10 * NS_PER_S)

struct walk_node {
    /* The point that it is about to crash at, and that fault; or NULL. */
    json_t *claimed;
    const struct plan_entry *entry;
    bool dying;    /* its remaining calls are those of a killed daemon */
    json_t *last;  /* of its latest crash, until it has recovered; or NULL */
    uint64_t goal; /* the commit position at which it has caught up */
};

struct nemesis_walk {
    json_t *points, *episodes;
    json_t *skipped; /* {name, operation or context of a point: true} */
    json_t *covered; /* the same for classes and contexts that had a crash */
    struct walk_node nodes[NODE_COUNT_MAX];
    node_set members; /* have been primary or backup */
    bool warm, over;
    bool revisits; /* a crash since the last steady state has "revisit" */

    /* The episode: its trigger, and its "on" while it runs. */
    unsigned turn;
    const json_t *spec;
    node_set inside, spared;
    unsigned crashes;
    bool entered, injected, rehearses;
    unsigned renamed; /* the turns before this one have had their renames */
    struct background background;

    const struct nemesis_trigger *aftermath; /* or NULL */
    bool interrupted; /* an episode has had a crash since the last aftermath */
    int64_t cycle_ns; /* in the window: when the last run with crashes began */
    int64_t calm_ns, steady_ns; /* since when; 0: it is not */
    int64_t look_ns, watch_ns;
    uint64_t acknowledged; /* at 'calm_ns' */
};

static const struct plan_entry *
walk_entry(const struct nemesis *n, const struct nemesis_trigger *t)
{
    return &n->options.plan->entries[t->entries[0]];
}

static bool
walk_is_aftermath(const struct nemesis *n, const struct nemesis_trigger *t)
{
    return t->entry_count > 0 &&
           json_object_get(walk_entry(n, t)->on, "aftermath") != NULL;
}

/* Returns the name of the episode that the trigger starts in turn, or NULL. */
static const char *
walk_episode_of(const struct nemesis *n, const struct nemesis_trigger *t)
{
    return t->entry_count == 0 || walk_is_aftermath(n, t)
               ? NULL
               : json_get_string(walk_entry(n, t)->on, "episode");
}

static const char *
walk_directory(const struct nemesis *n, unsigned node)
{
    return n->world.cluster->nodes[node].endpoint.directory;
}

static void
walk_reset_contexts(const struct nemesis *n)
{
    for (unsigned i = 0; i < n->world.cluster->node_count; i++)
        board_set_context(walk_directory(n, i), "");
}

static void
walk_cover(struct nemesis_walk *w, const char *operation, bool with_context)
{
    const char *context = board_context_of(operation);

    json_object_setn_new(w->covered, operation, (size_t)(context - operation),
                         json_true());
    if (with_context)
        json_object_set(w->covered, context, json_true());
}

void
nemesis_walk_init(struct nemesis *n)
{
    json_t *name;
    size_t i;

    if (!nemesis_listens(n, &trigger_source_crash_point) &&
        !nemesis_listens(n, &trigger_source_episode))
        return;
    n->walk = xcalloc(1, sizeof(*n->walk));
    n->walk->points = json_object();
    n->walk->episodes = json_object();
    n->walk->skipped = json_object();
    n->walk->covered = json_object();
    json_array_foreach (n->options.skipped_points, i, name) {
        if (json_string_length(name) == 0)
            continue;
        json_object_set(n->walk->skipped, json_string_value(name), json_true());
        walk_cover(n->walk, json_string_value(name), true);
    }
    for (i = 0; i < n->trigger_count; i++)
        json_object_set_new(n->walk->episodes,
                            walk_episode_of(n, &n->triggers[i]),
                            json_string("not run"));
    for (i = 0; i < n->trigger_count; i++)
        if (walk_is_aftermath(n, &n->triggers[i]))
            n->walk->aftermath = &n->triggers[i];
    n->walk->warm = n->options.early;
}

void
nemesis_walk_release(struct nemesis *n)
{
    if (n->walk == NULL)
        return;
    json_decref(n->walk->points);
    json_decref(n->walk->episodes);
    json_decref(n->walk->skipped);
    json_decref(n->walk->covered);
    background_release(&n->walk->background);
    free(n->walk);
}

bool
nemesis_walk_is_spare(const struct nemesis *n, const struct nemesis_trigger *t)
{
    return n->walk != NULL && (t->fired > 0 || !walk_entry(n, t)->required);
}

json_t *
nemesis_walk_result(const struct nemesis *n)
{
    return n->walk == NULL
               ? NULL
               : json_pack("{s:O, s:O}", "episodes", n->walk->episodes,
                           "points", n->walk->points);
}

/* ---- crash points ---- */

static const char *
walk_state(struct nemesis *n, unsigned node)
{
    struct target_view view;

    if (n->start_ns == NEMESIS_NOT_OPEN_NS)
        return "first-start";
    if (node_set_has(n->walk->inside, node))
        return json_get_text(n->walk->spec, "episode");
    if (board_is_starting(walk_directory(n, node)))
        return "restart";
    view_get(n->world.view, &view);
    return node_set_has(view.primaries, node) ? "primary" : "serving";
}

/* A hash of its operation gives each point to one part of a hunt. The points of
 * an episode have a division of their own. */
static bool
walk_is_foreign(const json_t *spec, const char *state, const char *operation)
{
    bool common =
        strcmp(state, "serving") == 0 || strcmp(state, "primary") == 0 ||
        strcmp(state, "restart") == 0 || strcmp(state, "first-start") == 0;
    int64_t part = json_get_int(spec, common ? "part" : "episode_part");
    int64_t parts = json_get_int(spec, common ? "parts" : "episode_parts");
    struct rng hash;

    rng_init(&hash, 0);
    hash = rng_fork(&hash, operation, 0);
    return parts > 0 && (int64_t)rng_below(&hash, (uint64_t)parts) + 1 != part;
}

/* Whether the plan leaves the point out. */
static bool
walk_skips(const struct nemesis_walk *w, const json_t *spec, const char *name,
           const char *operation)
{
    const char *context = board_context_of(operation),
               *unwanted = json_get_string(spec, "not");

    if (unwanted != NULL && log_line_matches(unwanted, name, strlen(name)))
        return true;
    if (json_object_get(w->skipped, name) != NULL ||
        json_object_get(w->skipped, operation) != NULL ||
        json_object_get(w->skipped, context) != NULL)
        return true;
    if (json_get_bool(spec, "sparse") &&
        json_object_get(w->covered, context) != NULL &&
        json_object_getn(w->covered, operation,
                         (size_t)(context - operation)) != NULL)
        return true;
    return !log_line_matches(json_get_text(spec, "crash_point"), name,
                             strlen(name));
}

/* Whether the node may crash now. */
static bool
walk_may_crash(const struct nemesis_walk *w, unsigned node)
{
    int64_t crashes_max = json_get_int(w->spec, "crashes");

    /* The episode's own fault is on its way, and would overtake this one. */
    if (w->spec != NULL && !w->entered)
        return false;
    return w->warm && !w->over && !w->rehearses && !w->nodes[node].dying &&
           w->nodes[node].claimed == NULL && !node_set_has(w->spared, node) &&
           (crashes_max == 0 ||
            (w->crashes < crashes_max && node_set_has(w->inside, node)));
}

static bool
walk_wants_renames(const struct nemesis_walk *w)
{
    return json_get_bool(w->spec, "renames_first") && w->renamed <= w->turn;
}

/* A trigger that names its operation, as after a shrink, does not wait. */
static bool
walk_defers(const struct nemesis_walk *w, const json_t *spec, const char *call)
{
    CLEANUP_FREE char *kind = xasprintf("%.*s ", (int)strcspn(call, " "), call);

    return walk_wants_renames(w) && strcmp(kind, "rename ") != 0 &&
           strstr(json_get_text(spec, "crash_point"), kind) == NULL;
}

/* Returns a point's name without the state of its node. The caller frees. */
static char *
walk_name_operation(const struct nemesis_walk *w, const json_t *spec,
                    const struct role *role, const char *call)
{
    const char *context = board_context_of(call);
    CLEANUP_FREE char *moment = json_get_is(spec, "when", "after")
                                    ? board_name_done(call)
                                    : xstrdup(call);
    /* An episode with a follow-up is costly: one point for each context. */
    bool follows =
        json_object_get(w->spec, "crashes") != NULL && context[0] != '\0';

    return xasprintf("%s%s%s", follows ? context : moment,
                     role == NULL ? "" : " on ",
                     role == NULL ? "" : role->name);
}

/* Episodes such as "absence/500" and "absence/8000" share their points. */
static char *
walk_name_point(const char *state, const char *operation)
{
    return xasprintf("%.*s: %s", (int)strcspn(state, "/"), state, operation);
}

/* Lists the trigger's point at this call, and returns its iterator; NULL if the
 * plan leaves it out. */
static void *
walk_list_point(struct nemesis_walk *w, const json_t *spec, const char *state,
                const struct role *role, const char *call)
{
    CLEANUP_FREE char *operation = walk_name_operation(w, spec, role, call);
    CLEANUP_FREE char *name = walk_name_point(state, operation);

    if (walk_skips(w, spec, name, operation) ||
        walk_is_foreign(spec, state, operation))
        return NULL;
    if (json_object_get(w->points, name) == NULL &&
        json_object_size(w->points) < WALK_POINTS_MAX)
        json_object_set_new(w->points, name,
                            json_pack("{s:s}", "operation", operation));
    return json_object_iter_at(w->points, name);
}

/* A crash before a call hides the point after it. That point is listed at once,
 * so it counts as not visited if the call never comes again. Both points get
 * its name as their "pair", also if another trial of a hunt has to visit it. */
static void
walk_list_points_after(struct nemesis *n, json_t *point, const char *state,
                       const struct role *role, const char *call)
{
    CLEANUP_FREE char *kind = xasprintf("%.*s", (int)strcspn(call, " "), call);

    for (size_t i = 0; i < n->trigger_count; i++) {
        const struct nemesis_trigger *t = &n->triggers[i];
        const json_t *on = t->entry_count == 0 ? NULL : walk_entry(n, t)->on;
        const json_t *kinds = json_object_get(on, "operation");

        if (json_object_get(on, "crash_point") != NULL &&
            json_get_is(on, "when", "after") &&
            (kinds == NULL || json_string_is(kinds, kind) ||
             json_array_has(kinds, kind))) {
            CLEANUP_FREE char *done =
                walk_name_operation(n->walk, on, role, call);
            CLEANUP_FREE char *pair = walk_name_point(state, done);

            walk_list_point(n->walk, on, state, role, call);
            /* A point for a whole context stands for no single operation. */
            if (board_context_of(call)[0] == '\0' ||
                json_object_get(n->walk->spec, "crashes") == NULL)
                json_object_set_new(point, "pair", json_string(pair));
        }
    }
}

const char *
nemesis_walk_offer(struct nemesis *n, const json_t *spec, unsigned node,
                   const char *call)
{
    struct nemesis_walk *w = n->walk;
    const struct role *role = layout_role(&n->world.system->layout, node);
    const char *state = walk_state(n, node);
    void *point;

    if (!walk_may_crash(w, node) || walk_defers(w, spec, call) ||
        (role != NULL && role->helper))
        return NULL;
    point = walk_list_point(w, spec, state, role, call);
    if (point == NULL)
        return NULL;
    walk_list_points_after(n, json_object_iter_value(point), state, role, call);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        if (w->nodes[i].claimed == json_object_iter_value(point))
            return NULL;
    return json_get_bool(spec, "revisit") ||
                   json_object_get(json_object_iter_value(point), "node") ==
                       NULL
               ? json_object_iter_key(point)
               : NULL;
}

void
nemesis_walk_claim(struct nemesis *n, unsigned node, const char *point,
                   const struct plan_entry *e)
{
    struct nemesis_walk *w = n->walk;

    w->nodes[node].claimed = json_object_get(w->points, point);
    w->nodes[node].entry = e;
    w->revisits |= json_get_bool(e->on, "revisit");
    /* A context that an episode has brought gets all of its operations. */
    walk_cover(w, json_get_text(w->nodes[node].claimed, "operation"),
               !node_set_has(w->inside, node));
    w->crashes += w->inside == 0 || node_set_has(w->inside, node);
}

static void
walk_set_recovered(struct walk_node *node)
{
    json_object_set(TAKE(node->last), "recovered", json_true());
}

static void
walk_step_node(struct nemesis *n, const struct nemesis_step *s, unsigned index)
{
    struct walk_node *node = &n->walk->nodes[index];
    const struct nemesis_active *a = s->active;
    bool begins = s->stage == FAULT_STAGE_JOURNALLED;
    bool ends = s->stage == FAULT_STAGE_PROVED || s->error != NULL;
    bool kills = a != NULL && node_set_has(a->fault.targets, index) &&
                 (s->entry->ops->hides & FAULT_HOLDS_DAEMON) != 0;

    if (kills && (begins || ends))
        node->dying = begins;
    if (node->claimed == NULL)
        return;
    if (node->entry != s->entry) {
        node->claimed = kills && begins ? NULL : node->claimed;
    } else if (ends && s->error == NULL && a->last == PROOF_CONFIRMED) {
        walk_set_recovered(node); /* far enough to reach this point */
        node->last = TAKE(node->claimed);
        log_info("walk", "%s: %s", n->world.cluster->nodes[index].name,
                 json_get_text(node->last, "operation"));
        json_object_update_new(
            node->last,
            json_pack("{s:I, s:s, s:s, s:b}", "id", (json_int_t)s->entry->id,
                      "fault", s->entry->ops->name, "node",
                      n->world.cluster->nodes[index].name, "recovered", false));
    } else if (ends || (begins && a->hold == NULL)) {
        node->claimed = NULL;
    }
}

/* ---- episodes ---- */

static void
walk_end(struct nemesis *n)
{
    n->walk->over = true;
    if (json_object_size(n->walk->episodes) > 0)
        n->world.end_window(n->world.ctx);
}

static void
walk_enter(struct nemesis *n, const struct nemesis_active *a)
{
    struct nemesis_walk *w = n->walk;
    node_set targets = a->entry->ops->control ? 0 : a->fault.targets;

    w->entered = true;
    w->spared = json_get_is(w->spec, "crash", "others") ? targets : 0;
    w->inside = w->spared != 0 || json_get_is(w->spec, "crash", "all")
                    ? ~w->spared
                    : targets;
    walk_reset_contexts(n);
    if (a->entry->ops->needs & FAULT_NEEDS_ACTIONS)
        background_begin(&w->background,
                         json_get_text(a->entry->params, "name"),
                         nemesis_now_ns(n));
}

void
nemesis_walk_step(struct nemesis *n, const struct nemesis_step *s)
{
    struct nemesis_walk *w = n->walk;

    if (w == NULL)
        return;
    pthread_mutex_lock(&n->lock);
    w->calm_ns = w->steady_ns = 0;
    for (unsigned i = 0; i < n->world.cluster->node_count; i++)
        walk_step_node(n, s, i);
    if (w->spec != NULL && s->entry->trigger == w->turn + 1) {
        if (s->stage == FAULT_STAGE_JOURNALLED)
            walk_enter(n, s->active);
        w->injected |= s->stage == FAULT_STAGE_PROVED;
    }
    if (s->active != NULL && s->active->fault.exited != 0)
        walk_end(n);
    pthread_mutex_unlock(&n->lock);
}

/* Returns the "on" of the aftermath, or NULL if none can come. */
static const json_t *
walk_aftermath(const struct nemesis *n)
{
    const struct nemesis_trigger *t = n->walk->aftermath;

    return t == NULL || t->fired == t->entry_count ? NULL
                                                   : walk_entry(n, t)->on;
}

/* Before a run with crashes, returns whether the window has as much time left
 * as the last one took with its aftermath. Its points would count as visited.
 */
static bool
walk_begin_cycle(struct nemesis *n, int64_t elapsed_ns, int64_t until_ns)
{
    int64_t begun_ns = n->walk->cycle_ns ?: elapsed_ns;

    n->walk->cycle_ns = elapsed_ns;
    return elapsed_ns - begun_ns <= until_ns - elapsed_ns;
}

/* Ends the run of an episode. Returns the one that runs next, or NULL. */
static const char *
walk_next(struct nemesis *n)
{
    struct nemesis_walk *w = n->walk;
    int64_t elapsed_ns = nemesis_now_ns(n) - n->start_ns;
    const json_t *aftermath = walk_aftermath(n);
    bool each = json_get_is(aftermath, "aftermath", "each");
    bool crashed = w->spec != NULL && w->crashes > 0;
    bool exhausted = w->spec != NULL && !crashed && !w->rehearses;

    if (exhausted && w->injected && walk_wants_renames(w))
        w->renamed = w->turn + 1;
    else if (exhausted && n->triggers[w->turn].fired >=
                              (size_t)json_get_int(w->spec, "repeats"))
        json_object_set_new(
            w->episodes, json_get_text(w->spec, "episode"),
            json_string(w->injected ? "finished" : "not injected"));
    w->spec = NULL;
    w->inside = w->spared = w->crashes = 0;
    w->entered = w->injected = w->rehearses = false;
    if (aftermath != NULL && w->interrupted && !crashed) {
        w->interrupted = false;
        w->rehearses = true;
        return json_get_text(aftermath, "episode");
    }
    w->interrupted = crashed;
    for (; w->turn < n->trigger_count; w->turn++) {
        const struct nemesis_trigger *t = &n->triggers[w->turn];
        const char *name = walk_episode_of(n, t);

        if (name == NULL || t->fired == t->entry_count)
            continue;
        if (elapsed_ns < walk_entry(n, t)->at_ns ||
            elapsed_ns >= walk_entry(n, t)->until_ns)
            return NULL;
        if (json_get_is(w->episodes, name, "not run")) {
            log_info("walk", "situation %.64s", name);
            json_object_set_new(w->episodes, name, json_string("unfinished"));
        }
        if (json_get_is(w->episodes, name, "unfinished")) {
            w->spec = walk_entry(n, t)->on;
            w->rehearses =
                (int64_t)t->fired < json_get_int(w->spec, "warm_up") ||
                (crashed && each);
            if (each && !w->rehearses &&
                !walk_begin_cycle(n, elapsed_ns, walk_entry(n, t)->until_ns))
                break;
            return name;
        }
    }
    if (json_object_size(w->episodes) > 0)
        walk_end(n);
    return NULL;
}

/* Returns the nodes that do not respond, lack their role or have to catch up.
 */
static node_set
walk_unsteady(struct nemesis *n, const struct target_view *view)
{
    struct nemesis_walk *w = n->walk;
    unsigned count = n->world.cluster->node_count;
    node_set serving = view->primaries | view->backups;
    node_set nodes = view->silent | (w->members & ~serving);

    w->members |= serving;
    for (unsigned i = 0; i < count; i++) {
        node_set primary = view->primaries & view->shards[i];

        if (w->calm_ns == 0 || w->nodes[i].goal == 0)
            w->nodes[i].goal =
                primary == 0 ? 0 : view->commit[node_set_at(primary, 0)];
        if ((view->commit[i] > 0 && view->commit[i] < w->nodes[i].goal) ||
            board_is_starting(walk_directory(n, i)))
            nodes |= (node_set)1 << i;
    }
    return nodes & layout_targets(&n->world.system->layout, count);
}

/* The final reads follow the last run, and must see all that it has done. */
static bool
walk_awaits_background(struct nemesis *n, int64_t now_ns)
{
    struct nemesis_walk *w = n->walk;
    const struct nemesis_trigger *last = &n->triggers[n->trigger_count - 1];

    if (!w->injected || w->crashes > 0)
        w->background.action = NULL;
    return !background_is_over(&w->background, n->world.cluster,
                               last->fired == last->entry_count, now_ns);
}

/* With 'lock' held. Returns the episode to start now, or NULL. */
static const char *
walk_look(struct nemesis *n, const struct target_view *view, int64_t now_ns)
{
    struct nemesis_walk *w = n->walk;
    node_set unsteady = walk_unsteady(n, view);
    int64_t recovery_ns = n->world.system->recovery_ns;

    if (!w->warm) {
        w->warm = n->acknowledged >= WALK_WARM_OPERATIONS ||
                  now_ns - n->start_ns >= WALK_PATIENCE_NS;
        if (w->warm)
            walk_reset_contexts(n);
        return NULL;
    }
    if (w->calm_ns == 0) {
        w->calm_ns = now_ns;
        w->acknowledged = n->acknowledged;
    }
    if (unsteady != 0 || n->acknowledged == w->acknowledged ||
        w->steady_ns == 0)
        w->steady_ns = now_ns;
    if (walk_awaits_background(n, now_ns) ||
        (now_ns - w->steady_ns < WALK_SETTLE_NS &&
         now_ns - w->calm_ns < WALK_PATIENCE_NS))
        return NULL;
    if ((unsteady & view->silent) != 0) {
        if (now_ns - w->calm_ns >= recovery_ns)
            walk_end(n);
        return NULL;
    }
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        if (!node_set_has(unsteady, i))
            walk_set_recovered(&w->nodes[i]);
    /* A routine call is a crash point only once in each context. */
    if (w->revisits)
        walk_reset_contexts(n);
    w->revisits = false;
    return walk_next(n);
}

/* Ends the walk when a daemon has exited, also while a control waits for
 * operations. A system without 'status' shows the exit in no other way. */
static int64_t
walk_watch_daemons(struct nemesis *n, int64_t now_ns)
{
    const struct fault_world *world = &n->world;
    node_set targets =
        layout_targets(&world->system->layout, world->cluster->node_count);
    struct nemesis_walk *w = n->walk;

    for (unsigned i = 0; i < n->active_count; i++)
        if (!n->active[i]->entry->ops->control)
            return INT64_MAX;
    if (now_ns < w->watch_ns)
        return w->watch_ns;
    if (!system_may_restart(world->system) &&
        system_exited_nodes(world->system, world->cluster, world->remotes,
                            targets) != 0) {
        pthread_mutex_lock(&n->lock);
        walk_end(n);
        pthread_mutex_unlock(&n->lock);
    }
    return w->watch_ns = now_ns + WALK_WATCH_NS;
}

int64_t
nemesis_walk_tick(struct nemesis *n)
{
    struct trigger_event e = {.source = &trigger_source_episode};
    int64_t now_ns = nemesis_now_ns(n), watch_ns;
    struct target_view view;

    if (n->walk == NULL || n->walk->over || n->start_ns == NEMESIS_NOT_OPEN_NS)
        return INT64_MAX;
    watch_ns = walk_watch_daemons(n, now_ns);
    if (n->walk->over ||
        (n->walk->warm && n->active_count + n->pending_count > 0))
        return watch_ns;
    if (now_ns < n->walk->look_ns)
        return n->walk->look_ns;
    if (!view_polls(n->world.view))
        view_look(n->world.view);
    view_get(n->world.view, &view);
    pthread_mutex_lock(&n->lock);
    if (n->shot_count == 0)
        e.name = walk_look(n, &view, now_ns);
    pthread_mutex_unlock(&n->lock);
    if (e.name != NULL)
        nemesis_note_event(n, &e);
    return n->walk->look_ns = now_ns + WALK_POLL_NS;
}
