/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Maintenance on a system with data in it (workloads/fill.h). No one knows how
 * long an action takes on that data, so the steps are episodes: each begins
 * when the cluster is steady, and the last one ends the window.
 *
 *   whole-ACTION     also moves the data from the log into older files
 *   killed-ACTION    again and again, until a run meets no new crash point
 *   restart-ACTION   shows damage on disk, before the next action repairs it
 *   last-ACTION      after all restarts, which would repair damage in memory
 */
#include "config.h"

#include <string.h>

#include "harness/run/directed/steps.h"
#include "systems/own.h"
#include "workloads/catalog.h"
#include "workloads/fill.h"

#define FULL_FILL_MS 10000
#define FULL_FILL_ROUND_MS 1500
/* Of one variant, whose schedule has room for no more. */
#define FULL_ACTIONS_MAX 6
#define FULL_WHOLE_RUNS 3
/* A short action meets few writes, and the final reads check all of these. */
#define FULL_LAST_RUNS 8
#define FULL_KILLED_RUNS_MAX 24
#define FULL_TIMED_KILLS 2
/* An action usually takes as long as so many restarts, and may take twice that.
 */
#define FULL_ACTION_RESTARTS 8
/* The window has so much more for an action that returns before it is done. */
#define FULL_BACKGROUND_MS 4000

/* Returns the kinds that are actions. */
static struct strings
full_list_actions(const struct directed_context *c)
{
    struct strings names = {0};

    FOR_EACH (name, c->kinds->enabled) {
        const struct kind *kind = kinds_get(c->kinds, name);

        if (string_is(kind->class, KINDS_ACTION_CLASS) &&
            kinds_suit_workload(c->kinds, c->workload, kind))
            strings_append(&names, name);
    }
    return names;
}

static const json_t *
full_declared_params(const struct directed_context *c)
{
    return json_object_get(
        own_declaration(c->subject->system->params, c->workload), "params");
}

/* A system that states its keys may serve no others. */
static int64_t
full_object_count(const struct directed_context *c)
{
    const json_t *declared = full_declared_params(c);

    return json_object_get(declared, "fill") != NULL ||
                   json_object_get(declared, "keys") != NULL
               ? json_get_int(declared, "fill")
               : FILL_OBJECTS_MAX;
}

static const char *
full_why_not(const struct directed_context *c)
{
    const struct workload_ops *ops =
        workload_stock(c->subject->system->params, c->workload);
    CLEANUP(strings_release) struct strings actions = full_list_actions(c);

    if (actions.count == 0)
        return "the system has no 'actions'";
    if (ops == NULL || ops->fill == NULL)
        return "the workload cannot fill the system";
    return full_object_count(c) > 0
               ? NULL
               : "system.yaml limits the workload's 'keys' or 'fill'";
}

static void
full_variants(const struct directed_context *c, struct directed_variants *all)
{
    CLEANUP(strings_release) struct strings actions = full_list_actions(c);

    for (size_t i = 0; i < actions.count; i += FULL_ACTIONS_MAX) {
        CLEANUP_FREE char *name = xasprintf("%s-%zu", directed_full_store.name,
                                            i / FULL_ACTIONS_MAX + 1);

        directed_add_variant(
            c, all,
            (struct directed_variant){
                .name = i == 0 ? directed_full_store.name : name, .index = i});
    }
}

/* Takes 'keys'. */
static bool
full_add(struct directed_plan *p, const char *kind, json_t *keys)
{
    json_object_set_new(keys, "duration", json_string("10ms"));
    if (!kinds_add_fault(p->context->kinds, p->scenario, kind, keys, p->rng))
        return false;
    strings_add(&p->kinds, kind);
    return true;
}

/* Returns the keys of an entry that runs between 'least' and 'most' times. */
static json_t *
full_episode(const char *prefix, const char *action, int least, int most)
{
    return json_pack("{s:{s:s+, s:s, s:i, s:i}}", "on", "episode", prefix,
                     strchr(action, ':') + 1, "crash", "all", "repeats", least,
                     "limit", most);
}

/* Takes the names of the file operations. */
static bool
full_add_kills_at(struct directed_plan *p, json_t *operations, int occurrence)
{
    return full_add(p, "kill",
                    json_pack("{s:s, s:{s:s, s:o, s:i, s:s, s:i}}", "target",
                              "event", "on", "crash_point", "killed-*",
                              "operation", operations, "occurrence", occurrence,
                              "during", "serving", "limit",
                              FULL_ACTIONS_MAX * FULL_KILLED_RUNS_MAX));
}

/* A kill at a file's second write leaves it half written. */
static bool
full_add_kills_at_files(struct directed_plan *p)
{
    return p->context->kinds->crash_points &&
           full_add_kills_at(p,
                             json_pack("[s, s, s, s]", "create", "rename",
                                       "unlink", "truncate"),
                             1) &&
           full_add_kills_at(p, json_pack("[s]", "write"), 2);
}

/* Without crash points, kills come at a drawn time. */
static void
full_add_timed_kills(struct directed_plan *p, const char *action, size_t index)
{
    json_t *keys = full_episode("killed-", action, FULL_TIMED_KILLS + 1,
                                FULL_TIMED_KILLS + 1);
    CLEANUP_FREE char *label = xasprintf("action%zu", index);

    json_object_set_new(keys, "label", json_string(label));
    full_add(p, action, keys);
    for (int nth = 1; nth <= FULL_TIMED_KILLS; nth++)
        full_add(
            p, "kill",
            json_pack(
                "{s:s, s:{s:s, s:s, s:i, s:o}}", "target", "event", "on",
                "fault", label, "step", "journalled", "nth", nth, "after",
                sketch_duration((int64_t)template_between(p->rng, 20, 500))));
}

static void
full_add_restart(struct directed_plan *p, const char *action)
{
    const struct kind *crash = kinds_strongest_crash(p->context->kinds);
    json_auto_t *keys = full_episode("restart-", action, 1, 1);

    json_object_update_new(
        keys, json_pack("{s:s, s:s}", "target", "all", "policy", "drop"));
    if (crash != NULL)
        full_add(p, crash->name, TAKE(keys));
}

/* Reading the objects back from one node takes about as long as the fill. */
static void
full_set_times(struct directed_plan *p, size_t action_count)
{
    const struct directed_context *c = p->context;
    int64_t fill_ms = json_get_int(full_declared_params(c), "fill_ms")
                          ?: FULL_FILL_MS + c->rounds * FULL_FILL_ROUND_MS;
    int64_t work_ns =
        (int64_t)action_count * FULL_ACTION_RESTARTS *
        (calibration_step_ns(c->kinds->calibration) + NS_PER_S / 2);

    json_object_update_new(sketch_workload(p->scenario),
                           json_pack("{s:I, s:I}", "fill",
                                     (json_int_t)full_object_count(c),
                                     "fill_ms", (json_int_t)fill_ms));
    directed_wait(p, 2 * work_ns / NS_PER_MS + fill_ms +
                         (int64_t)action_count * FULL_BACKGROUND_MS);
    p->cost_ns =
        work_ns + (1 + sketch_node_count(p->scenario)) * fill_ms * NS_PER_MS;
}

static bool
full_plan(struct directed_plan *p)
{
    CLEANUP(strings_release)
    struct strings actions = full_list_actions(p->context);
    size_t first = p->variant->index,
           end = MIN(first + FULL_ACTIONS_MAX, actions.count);
    bool at_files, any = false;

    json_object_del(sketch_workload(p->scenario), "reader_percent");
    json_object_del(sketch_workload(p->scenario), "impatient_percent");
    full_set_times(p, end - first);
    at_files = full_add_kills_at_files(p);
    for (size_t i = first; i < end; i++) {
        const char *action = actions.items[i];
        json_t *whole =
            full_episode("whole-", action, FULL_WHOLE_RUNS, FULL_WHOLE_RUNS);

        /* A pass needs each action to succeed once. */
        json_object_set_new(whole, "optional", json_false());
        if (!full_add(p, action, whole))
            continue;
        any = true;
        if (at_files)
            full_add(p, action,
                     full_episode("killed-", action, 1, FULL_KILLED_RUNS_MAX));
        else if (kinds_get(p->context->kinds, "kill") != NULL)
            full_add_timed_kills(p, action, i);
        full_add_restart(p, action);
    }
    for (size_t i = first; i < end; i++)
        full_add(p, actions.items[i],
                 full_episode("last-", actions.items[i], FULL_LAST_RUNS,
                              FULL_LAST_RUNS));
    return any;
}

const struct directed_trial directed_full_store = {
    .name = "full-store",
    .description = "each action runs on many objects, with and without a crash",
    .traits = DIRECTED_HEAVY | DIRECTED_SINGLE,
    .why_not = full_why_not,
    .variants = full_variants,
    .plan = full_plan,
};
