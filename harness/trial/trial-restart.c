/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Times a warm restart of all nodes, for a calibration. A first start also pays
 * for the installation and for cold caches, which no restart in a row does.
 *
 * The history is sealed by then, so the restart has no part in the verdict. The
 * phase's duration is the result: at most about that of the first start, and
 * that long if anything fails.
 */
#include "config.h"

#include <string.h>

#include "base/signals.h"
#include "harness/trial/trial-internal.h"
#include "harness/trial/trial-restart.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"
#include "systems/keeper.h"

#define RESTART_POLL_NS (100 * NS_PER_MS)

struct warm_restart {
    struct fault_world world;
    bool has_primary, started;
    struct deployment *deployment;
};

static int
restart_kill_node(void *ctx, unsigned node, struct error *err)
{
    const struct system_node n = world_node(ctx, node);

    return keeper_kill(&n, err);
}

static bool
restart_is_over(void *ctx)
{
    const struct warm_restart *r = ctx;
    char missing[SYSTEM_MISSING_MAX];

    return signals_hurry() ||
           (r->started &&
            system_ready(r->world.system, r->world.cluster, NS_PER_S,
                         missing) &&
            (!r->has_primary || deployment_primaries(r->deployment) != 0));
}

static int
trial_phase_restart(struct trial *t, struct error *err)
{
    const struct cluster *c = trial_cluster(t);
    node_set nodes = layout_targets(&trial_system(t)->layout, c->node_count);
    int64_t deadline_ns = clock_now_ns(clock_monotonic());
    struct error ignored = {0};
    struct warm_restart r = {.world = {.cluster = c,
                                       .system = trial_system(t),
                                       .remotes = t->deployment->remotes,
                                       .clock = clock_monotonic()},
                             .has_primary =
                                 deployment_primaries(t->deployment) != 0,
                             .deployment = t->deployment};

    for (unsigned i = 0; i < t->verdict.phase_count; i++)
        if (trial_phase_is_start(t->verdict.phases[i].name))
            deadline_ns += t->verdict.phases[i].duration_ns;
    r.started = fanout(nodes, restart_kill_node, &r.world, &ignored) == 0 &&
                daemon_restart(&r.world, nodes, &ignored) == 0;
    clock_poll(clock_monotonic(), deadline_ns, RESTART_POLL_NS, restart_is_over,
               &r);
    return 0;
}

bool
trial_phase_is_start(const char *name)
{
    return strcmp(name, "deploy") == 0 || strcmp(name, "verify") == 0;
}

void
trial_time_restart(struct trial *t)
{
    static const struct trial_phase phase = {
        TRIAL_PHASE_RESTART, trial_phase_restart, 120 * NS_PER_S, false,
        STATUS_INFRA};

    if (strcmp(t->spec.scenario->id, TRIAL_CALIBRATION) == 0 &&
        t->ending.all_serve && trial_system(t)->process != NULL &&
        !t->spec.record_disks)
        trial_run_phase(t, &phase);
}
