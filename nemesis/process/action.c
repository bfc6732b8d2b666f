/* SPDX-License-Identifier: Apache-2.0 */
/*
 * action: runs one of the system's maintenance actions (systems/knobs.h) on the
 * targets. An action leaves nothing to heal. Its evidence is the system's own
 * report of success.
 */
#include "config.h"

#include "base/signals.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/fanout.h"
#include "systems/knobs.h"

/* A system may refuse an action while it does the same work on its own. */
#define ACTION_PATIENCE_NS (2 * NS_PER_S)
#define ACTION_RETRY_NS (300 * NS_PER_MS)

struct action_fault {
    const char *name; /* of the params */
    bool done;
};

static int
action_setup(struct fault *f, struct error *err)
{
    struct action_fault *a = f->state;

    (void)err;
    a->name = parameter_text(f, "name");
    return 0;
}

static bool
action_available(const struct fault_world *w)
{
    return w->system->act != NULL;
}

static int
action_run(void *ctx, unsigned node, struct error *err)
{
    const struct fault *f = ctx;
    const struct action_fault *a = f->state;
    const struct system_node n = system_node(
        f->world->system, f->world->cluster, node, f->world->remotes);
    json_auto_t *actions = system_actions(n.system);
    bool (*given_up)(void) = n.remote->given_up;
    int64_t until_ns = clock_now_ns(f->world->clock) + ACTION_PATIENCE_NS;
    int result;

    if (json_object_get(actions, a->name) == NULL)
        return error_set(err, ERROR_CONFIG, "system '%s' has no action '%.64s'",
                         n.system->name, a->name);
    /* After a signal, the time that is left belongs to the heals of others. */
    n.remote->given_up = signals_came;
    while ((result = n.system->act(&n, a->name, err)) < 0 && f->only_chance &&
           clock_now_ns(f->world->clock) < until_ns && !signals_came()) {
        *err = (struct error){0};
        clock_sleep_ns(f->world->clock, ACTION_RETRY_NS);
    }
    n.remote->given_up = given_up;
    return result < 0 ? error_wrap(err, "%s", a->name) : 0;
}

static int
action_inject(struct fault *f, struct error *err)
{
    struct action_fault *a = f->state;

    a->done = fanout(f->targets, action_run, f, err) == 0;
    return a->done ? 0 : -1;
}

static int
action_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
             struct error *err)
{
    const struct action_fault *a = f->state;

    json_object_set_new(f->evidence, "succeeded", json_boolean(a->done));
    *ret = phase == FAULT_HEALED || a->done ? PROOF_CONFIRMED : PROOF_MISMATCH;
    return 0;
}

static int
action_heal(struct fault *f, struct error *err)
{
    return 0;
}

static const struct fault_parameter action_parameters[] = {
    {"name", PARAMETER_TEXT, .required = true,
     .help = "One of the system's 'actions'."},
    {0},
};

const struct fault_ops fault_action_ops = {
    .name = "action",
    .description = "maintenance that must do no harm, such as a compaction",
    .needs = FAULT_NEEDS_ACTIONS,
    .independent = true,
    .parameters = action_parameters,
    .state_size = sizeof(struct action_fault),
    .setup = action_setup,
    .available = action_available,
    .inject = action_inject,
    .prove = action_prove,
    .heal = action_heal,
};
