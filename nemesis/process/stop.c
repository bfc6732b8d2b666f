/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stop: the daemon is asked to end (SIGTERM), and stays down
 * until the heal starts it again.  svc ends the processes that it leaves
 * behind.
 *
 * Failure modes: a daemon that does not end within "timeout" gets SIGKILL.
 */
#include "config.h"

#include <stddef.h>

#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"
#include "systems/knobs.h"

struct stop_act {
    struct fault *fault;
    int64_t timeout_ns;
};

static int
stop_node(void *ctx, unsigned i, struct error *err)
{
    const struct stop_act *act = ctx;
    const struct fault_world *w = act->fault->world;
    struct system_node n = world_node(w, i);
    service_set set = daemon_services(act->fault, i);

    if (system_stop_set(&n, set, act->timeout_ns, err) < 0)
        return -1;
    ((struct daemon_fault *)act->fault->state)->acted[i] = set;
    return 0;
}

static int
stop_inject(struct fault *f, struct error *err)
{
    struct stop_act act = {.fault = f,
                           .timeout_ns = parameter_duration_ns(f, "timeout")};

    if (daemon_remember(f, err) < 0 ||
        fanout(f->targets, stop_node, &act, err) < 0)
        return -1;
    return daemon_change_knobs(f, err);
}

static int
stop_heal(struct fault *f, struct error *err)
{
    return daemon_bring_back(f, f->targets, err);
}

static const struct fault_parameter stop_parameters[] = {
    {"timeout", PARAMETER_DURATION, .min = 1, .max = 120, .fallback = "10s",
     .help = "The time from SIGTERM to SIGKILL, unless the system has a "
             "'grace_period'."},
    PARAMETER_SERVICE,
    PARAMETER_KNOBS,
    {0},
};

const struct fault_ops fault_stop_ops = {
    .name = "stop",
    .description = "graceful stop of the daemon, restarted when healed",
    .hides = FAULT_HIDES_SERVICE | FAULT_HOLDS_DAEMON,
    .takes = FAULT_TAKES_PROCESS,
    .needs = FAULT_NEEDS_PROCESS,
    .takes_nodes_down = true,
    .parameters = stop_parameters,
    .state_size = sizeof(struct daemon_fault),
    .available = daemon_available,
    .inject = stop_inject,
    .prove = daemon_prove_outage,
    .heal = stop_heal,
    .undo = daemon_undo_restart,
};
