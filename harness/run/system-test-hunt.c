/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tries what a hunt varies: actions and members, as faults of a manual trial,
 * and the values of knobs, on new installations.
 */
#include "config.h"

#include <stdio.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/signals.h"
#include "deployment/keeper.h"
#include "harness/run/system-test-internal.h"
#include "systems/knobs.h"

/* An action may be refused while the one before is still at work. */
#define HUNT_ACTION_TRIES 3
#define HUNT_ACTION_PAUSE_NS NS_PER_S
#define HUNT_HEAL_NS (30 * NS_PER_S)

/* ---- actions and members ---- */

static int
hunt_await_serving(struct system_test *t, const char *after, struct error *err)
{
    system_awaits(t, "all nodes to serve after %s", after);
    return deployment_wait_ready(&t->deployment, system_serve_limit_ns(t),
                                 err) < 0
               ? error_wrap(err, "after %s", after)
               : 0;
}

/* Fails only if the system does not serve afterwards. */
static int
hunt_try_action(struct system_test *t, struct nemesis *n, const char *name,
                const char *target, struct error *err)
{
    CLEANUP_FREE char *what = xasprintf("action '%s'", name);
    json_auto_t *params = json_pack("{s:s}", "name", name), *done = NULL;
    struct error why = {0};

    if (t->node_count == 1 && strcmp(target, "one-backup") == 0) {
        system_point(t, true, "%s was not tried: one node has no backup", what);
        return 0;
    }
    system_awaits(t, "%s", what);
    for (int i = 0; i < HUNT_ACTION_TRIES && done == NULL && !signals_came();
         i++) {
        if (i > 0)
            clock_sleep_ns(clock_monotonic(), HUNT_ACTION_PAUSE_NS);
        done = nemesis_hand_inject(n, "action", target, params, &why);
    }
    if (done == NULL) {
        system_point(t, false, "%s on '%s': %s", what, target, why.text);
        return 0;
    }
    if (nemesis_heal_all(n, 0, err) < 0 || hunt_await_serving(t, what, err) < 0)
        return -1;
    system_point(t, true, "%s ran on '%s'", what, target);
    return 0;
}

/* Returns a node with "members" whose group has a majority without it, or -1.
 */
static int
hunt_member(const struct system_test *t)
{
    for (unsigned i = t->node_count; i-- > 0;)
        if (system_at(t->system, i)->members != NULL &&
            node_set_has(layout_targets(&t->system->layout, t->node_count),
                         i) &&
            node_set_count(
                layout_group(&t->system->layout, t->node_count, i)) >= 3)
            return (int)i;
    return -1;
}

static int
hunt_try_members(struct system_test *t, struct nemesis *n, struct error *err)
{
    int member = hunt_member(t);
    CLEANUP_FREE char *node = xasprintf("n%d", member + 1);
    json_auto_t *params = json_object(), *removed = NULL;

    if (member < 0) {
        system_point(t, true, "'members' was not tried: it needs three nodes");
        return 0;
    }
    system_awaits(t, "'members' to remove %s", node);
    removed = nemesis_hand_inject(n, "member-replace", node, params, err);
    if (removed == NULL)
        return error_wrap(err, "'members' did not remove %s", node);
    if (!json_get_is(removed, "result", proof_name(PROOF_CONFIRMED)))
        return error_set(err, ERROR_ENVIRONMENT,
                         "'members': 'list' does not confirm that %s is gone",
                         node);
    system_awaits(t, "'members' to add %s again", node);
    if (nemesis_heal_all(n, clock_now_ns(clock_monotonic()) + HUNT_HEAL_NS,
                         err) < 0)
        return error_wrap(err, "'members' did not add %s again", node);
    if (hunt_await_serving(t, "a member was replaced", err) < 0)
        return -1;
    system_point(t, true, "'members' replaced %s", node);
    return 0;
}

static bool
hunt_failover_is_over(void *ctx)
{
    const struct keeper_summary s = keeper_summary(ctx);

    return s.counts[KEEPER_PROMOTE] + s.counts[KEEPER_FAILED] > 0 ||
           signals_came();
}

static bool
hunt_rejoin_is_over(void *ctx)
{
    struct trial *trial = ctx;

    return interlock_is_settled(&trial->deployment->provider.cluster) ||
           keeper_summary(trial->keeper).failure[0] != '\0' || signals_came();
}

static int
hunt_try_failover(struct system_test *t, struct trial *trial, struct error *err)
{
    json_auto_t *params = json_object(), *killed = NULL;
    struct clock *clock = clock_monotonic();
    struct keeper_summary s;

    system_awaits(t, "a failover");
    keeper_start(trial->keeper);
    killed =
        nemesis_hand_inject(trial->nemesis, "kill", "primary", params, err);
    if (killed == NULL)
        return error_wrap(err, "failover");
    clock_poll(clock, clock_now_ns(clock) + HUNT_HEAL_NS, NS_PER_S / 10,
               hunt_failover_is_over, trial->keeper);
    if (nemesis_heal_all(trial->nemesis, clock_now_ns(clock) + HUNT_HEAL_NS,
                         err) < 0)
        return error_wrap(err, "failover");
    clock_poll(clock, clock_now_ns(clock) + HUNT_HEAL_NS, NS_PER_S / 10,
               hunt_rejoin_is_over, trial);
    s = keeper_summary(trial->keeper);
    if (s.failure[0] != '\0' || s.counts[KEEPER_PROMOTE] == 0)
        return error_set(
            err, ERROR_ENVIRONMENT, "failover: %s",
            s.failure[0] != '\0'
                ? s.failure
                : "no node was promoted; the status of each standby must be "
                  "'backup' while its primary is down");
    if (hunt_await_serving(t, "a failover", err) < 0)
        return -1;
    if (keeper_summary(trial->keeper).counts[KEEPER_REPAIR] > 0)
        return error_set(err, ERROR_ENVIRONMENT,
                         "failover: a replica needed a repair");
    system_point(t, true,
                 "a standby was promoted, and the old primary rejoined");
    return 0;
}

int
system_try_faults(struct system_test *t, struct error *err)
{
    const struct trial_spec spec = {.scenario = t->scenario, .manual = true};
    json_auto_t *actions = system_actions(t->system);
    CLEANUP(trial_free_p) struct trial *trial = NULL;
    const char *name;
    json_t *action;

    if (json_object_size(actions) == 0 && t->system->members == NULL &&
        t->system->keeper == NULL)
        return 0;
    trial = trial_new(&t->deployment, &spec, err);
    if (trial == NULL || trial_open_scratch(trial, NULL, err) < 0)
        return -1;
    trial->plan = (struct plan){.node_count = t->node_count,
                                .layout = t->system->layout,
                                .concurrent_max = 1,
                                .nodes_down_max = t->node_count};
    trial->keeper = keeper_new(&t->deployment);
    trial_open_nemesis(trial, (struct nemesis_options){0});
    json_object_foreach (actions, name, action) {
        if (hunt_try_action(t, trial->nemesis, name,
                            keys_text(action, AT_ACTION, "target"), err) < 0)
            return -1;
    }
    if (t->system->members != NULL && !signals_came() &&
        hunt_try_members(t, trial->nemesis, err) < 0)
        return -1;
    return trial->keeper == NULL || t->node_count < 2 || signals_came()
               ? 0
               : hunt_try_failover(t, trial, err);
}

/* ---- knobs ---- */

/* 'values' maps some knobs to one value each; the others have their default. */
static bool
hunt_try_values(struct system_test *t, json_t *values, bool tell_failure)
{
    CLEANUP(buf_release) struct buf text = {.max = 1024};
    json_auto_t *params = json_deep_copy(t->system->params);
    CLEANUP(system_free_p) struct system *variant = NULL;
    json_t *knobs = system_knobs(t->system), *value;
    struct error err = {0};
    const char *name;
    bool good;

    json_object_foreach (values, name, value) {
        char word[KNOB_VALUE_MAX + 1] = "";

        knob_value(values, name, strlen(name), word);
        buf_printf(&text, "%s%s=%s", text.len == 0 ? "" : " ", name, word);
    }
    if (params == NULL)
        params = json_object();
    json_object_update(knobs, values);
    json_object_set_new(params, KNOBS_KEY, knobs);
    variant = system_new(t->scenario->system, params, &err);
    system_awaits(t, "the system to start with %s", buf_text(&text));
    good = variant != NULL && system_try_variant(t, variant, &err) == 0;
    if (good || tell_failure)
        system_point(t, good, "knobs: %s%s%s", buf_text(&text),
                     good ? " serves" : ": ", good ? "" : err.text);
    return good;
}

/* Tries value 'index' of all knobs at once. If that fails it tries each alone,
 * to name the one at fault. Returns false if no knob has so many values. */
static bool
hunt_try_round(struct system_test *t, json_t *knobs, size_t index)
{
    json_auto_t *values = json_object();
    bool named = false;
    const char *name;
    json_t *value;

    json_object_foreach (knobs, name, value) {
        if (index < json_array_size(value))
            json_object_set(values, name, json_array_get(value, index));
    }
    if (json_object_size(values) == 0)
        return false;
    if (json_object_size(values) > 1 && hunt_try_values(t, values, false))
        return true;
    json_object_foreach (values, name, value) {
        json_auto_t *one = json_pack("{s:O}", name, value);

        named |= signals_came() || !hunt_try_values(t, one, true);
    }
    /* Each works alone, but a hunt combines them. */
    if (!named && json_object_size(values) > 1)
        hunt_try_values(t, values, true);
    return true;
}

void
system_try_knobs(struct system_test *t)
{
    json_auto_t *knobs = system_knobs(t->system);

    for (size_t i = 1; !signals_came() && hunt_try_round(t, knobs, i); i++)
        ;
}
