/* SPDX-License-Identifier: Apache-2.0 */
/*
 * release-upgrade and release-rollback: the targets stop, get the candidate or
 * the previous release, and stay down until the heal starts them. They keep
 * that release. A trial that plans an upgrade begins on the previous release.
 *
 * Failure modes: a release that does not start on the other's data is judged
 * like any daemon that does not come back.
 */
#include "config.h"

#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"
#include "nemesis/process/start-crashes.h"
#include "systems/release.h"

#define RELEASE_STOP_NS (60 * NS_PER_S)
#define RELEASE_CRASHES_MAX 100
#define RELEASE_MOMENT_MAX 128

struct release_fault {
    struct daemon_fault daemon; /* first: the functions of daemon.h want it */
    unsigned crash_count_max;
    bool crashes_due; /* a repeated heal only starts the daemons */
    struct {
        unsigned count;
        char last[RELEASE_MOMENT_MAX];
    } crashes[NODE_COUNT_MAX];
};

static int
release_setup(struct fault *f, struct error *err)
{
    struct release_fault *s = f->state;

    (void)err;
    s->daemon.whole_node = true;
    if (parameter_is_given(f, "crashes"))
        s->crash_count_max = parameter_whole(f, "crashes");
    return 0;
}

static bool
release_available(const struct fault_world *w)
{
    return daemon_available(w) && w->system->releases != NULL;
}

static int
release_find_previous(const struct fault_world *w, node_set nodes,
                      node_set *ret, struct error *err)
{
    node_set found = 0;

    for (; nodes != 0; nodes &= nodes - 1) {
        const struct system_node n = world_node(w, node_set_at(nodes, 0));
        enum release chosen = RELEASE_CANDIDATE;

        if (release_get_chosen(&n, &chosen, err) < 0)
            return -1;
        found |= (node_set)(chosen == RELEASE_PREVIOUS) << n.index;
    }
    *ret = found;
    return 0;
}

/* A shrink rearranges faults, and must not ask for more than is promised. */
static int
release_check_promised(const struct fault *f, struct error *err)
{
    const struct fault_world *w = f->world;
    const struct release_promises promised = release_promises(w->system);
    node_set all = release_nodes(w->system, w->cluster->node_count), old = 0;

    if ((f->targets & ~all) != 0)
        return error_set(err, ERROR_CONFIG, "a target has no previous release");
    if (!promised.rolling && f->targets != all)
        return error_set(err, ERROR_CONFIG,
                         "with 'rolling: false', the target must be 'all'");
    if (f->ops->variant == RELEASE_CANDIDATE ||
        promised.rollback == ROLLBACK_ALWAYS)
        return 0;
    if (release_find_previous(w, all, &old, err) < 0)
        return -1;
    return old != 0 ? 0
                    : error_set(err, ERROR_CONFIG,
                                "all nodes are upgraded, so 'rollback: mixed' "
                                "promises no rollback");
}

static int
release_inject_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    struct release_fault *s = f->state;
    const struct system_node n = world_node(f->world, node);

    if (system_stop_set(&n, SERVICE_SET_ALL, RELEASE_STOP_NS, err) < 0)
        return -1;
    s->daemon.acted[node] = SERVICE_SET_ALL;
    return release_choose(&n, f->ops->variant, err);
}

static int
release_inject(struct fault *f, struct error *err)
{
    struct release_fault *s = f->state;

    if (release_check_promised(f, err) < 0 || daemon_remember(f, err) < 0 ||
        fanout(f->targets, release_inject_node, f, err) < 0)
        return -1;
    s->crashes_due = s->crash_count_max > 0;
    return 0;
}

static void
release_add_crashes(struct fault *f)
{
    const struct release_fault *s = f->state;
    const struct cluster *c = f->world->cluster;

    for (unsigned i = 0; i < c->node_count; i++)
        if (s->crashes[i].count > 0)
            json_object_update_new(
                json_object_get(f->evidence, c->nodes[i].name),
                json_pack("{s:i, s:o*}", "crashes", (int)s->crashes[i].count,
                          "last_crash", json_string(s->crashes[i].last)));
}

static int
release_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
              struct error *err)
{
    node_set wanted = f->ops->variant == RELEASE_PREVIOUS ? f->targets : 0;
    node_set old = wanted;

    if ((phase == FAULT_EFFECT &&
         release_find_previous(f->world, f->targets, &old, err) < 0) ||
        daemon_prove_outage(f, phase, ret, err) < 0)
        return -1;
    if (old != wanted)
        *ret = PROOF_MISMATCH;
    release_add_crashes(f);
    return 0;
}

static int
release_crash_node(void *ctx, unsigned node, struct error *err)
{
    const struct fault *f = ctx;
    struct release_fault *s = f->state;
    json_auto_t *moments = json_array();
    int result = start_crashes_run(f, node, s->crash_count_max, moments, err);
    size_t count = json_array_size(moments);

    s->crashes[node].count = (unsigned)count;
    snprintf(s->crashes[node].last, RELEASE_MOMENT_MAX, "%s",
             json_string_value(json_array_get(moments, count - 1)) ?: "");
    return result;
}

/* Returns those of the nodes that wait for none of the others. */
static node_set
release_next_to_start(const struct system *system, node_set nodes)
{
    const struct layout *l = &system->layout;
    node_set next = nodes;

    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++)
        if ((r->after & nodes) != 0)
            next &= ~r->nodes;
    return next;
}

static int
release_heal(struct fault *f, struct error *err)
{
    struct release_fault *s = f->state;
    node_set left = f->targets, next;

    if (!s->crashes_due)
        return daemon_bring_back(f, f->targets, err);
    s->crashes_due = false;
    for (; (next = release_next_to_start(f->world->system, left)) != 0;
         left &= ~next)
        if (fanout(next, release_crash_node, f, err) < 0)
            return -1;
    return 0;
}

#define RELEASE_OPS                                                            \
    .hides = FAULT_HIDES_SERVICE | FAULT_HOLDS_DAEMON,                         \
    .takes = FAULT_TAKES_PROCESS, .takes_nodes_down = true,                    \
    .state_size = sizeof(struct release_fault), .setup = release_setup,        \
    .available = release_available, .inject = release_inject,                  \
    .prove = release_prove, .heal = release_heal, .undo = daemon_undo_restart

static const struct fault_parameter release_parameters[] = {
    {"crashes", PARAMETER_WHOLE, .max = RELEASE_CRASHES_MAX,
     .help = "How often each target is killed at most, during the candidate's "
             "first start."},
    {0},
};

const struct fault_ops fault_release_upgrade_ops = {
    .name = "release-upgrade",
    .description = "nodes go from the previous release to the candidate",
    .needs = FAULT_NEEDS_PROCESS | FAULT_NEEDS_PREVIOUS,
    .parameters = release_parameters,
    .variant = RELEASE_CANDIDATE,
    RELEASE_OPS,
};

const struct fault_ops fault_release_rollback_ops = {
    .name = "release-rollback",
    .description = "nodes go from the candidate back to the previous release",
    .needs = FAULT_NEEDS_PROCESS | FAULT_NEEDS_PREVIOUS | FAULT_NEEDS_ROLLBACK,
    .variant = RELEASE_PREVIOUS,
    RELEASE_OPS,
};
