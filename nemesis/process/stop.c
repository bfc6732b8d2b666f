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

#include "base/params.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"
#include "systems/knobs.h"

#define STOP_TIMEOUT_NS (10 * NS_PER_S)

static int
stop_timeout(const struct fault *f, int64_t *ret_ns, struct error *err)
{
    *ret_ns = STOP_TIMEOUT_NS;
    if (params_duration(f->params, "timeout", ret_ns, err) < 0)
        return -1;
    if (*ret_ns < NS_PER_S || *ret_ns > 120 * NS_PER_S)
        return error_key(err, "timeout", "timeout must be from 1s to 120s");
    return 0;
}

static int
stop_setup(struct fault *f, struct error *err)
{
    int64_t timeout_ns;

    return stop_timeout(f, &timeout_ns, err);
}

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
    struct stop_act act = {.fault = f};

    if (stop_timeout(f, &act.timeout_ns, err) < 0 ||
        daemon_remember(f, err) < 0 ||
        fanout(f->targets, stop_node, &act, err) < 0)
        return -1;
    return daemon_change_knobs(f, err);
}

static int
stop_heal(struct fault *f, struct error *err)
{
    return daemon_bring_back(f, f->targets, err);
}

const struct fault_ops fault_stop_ops = {
    .name = "stop",
    .description = "graceful stop of the daemon, restarted when healed",
    .hides = FAULT_HIDES_SERVICE | FAULT_HOLDS_DAEMON,
    .takes = FAULT_TAKES_PROCESS,
    .needs = FAULT_NEEDS_PROCESS,
    .takes_nodes_down = true,
    .keys = FAULT_KEYS("timeout", FAULT_SERVICE, KNOBS_KEY),
    .state_size = sizeof(struct daemon_fault),
    .setup = stop_setup,
    .available = daemon_available,
    .inject = stop_inject,
    .prove = daemon_prove_outage,
    .heal = stop_heal,
    .undo = daemon_undo_restart,
};
