/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kill: the daemon dies at once (SIGKILL) and stays down until the heal starts
 * it again.
 *
 * Happy path: remember the main process, SIGKILL all processes of the service,
 * find them gone; heal by starting the daemon; another process runs and
 * answers.
 *
 * Failure modes: a daemon that does not run cannot be killed (inject fails,
 * nothing is claimed).  Nothing in the guest brings it back by itself: init
 * never restarts a daemon unasked, so no timer is armed.
 */
#include "config.h"

#include <signal.h>
#include <stddef.h>

#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"
#include "systems/knobs.h"

static int
kill_inject(struct fault *f, struct error *err)
{
    if (daemon_remember(f, err) < 0 || daemon_signal(f, SIGKILL, err) < 0)
        return -1;
    return daemon_change_knobs(f, err);
}

static int
kill_heal(struct fault *f, struct error *err)
{
    return daemon_bring_back(f, f->targets, err);
}

static const struct fault_parameter kill_parameters[] = {
    PARAMETER_SERVICE,
    PARAMETER_KNOBS,
    {0},
};

const struct fault_ops fault_kill_ops = {
    .name = "kill",
    .description = "SIGKILL of the daemon, restarted when healed",
    .hides = FAULT_HIDES_SERVICE | FAULT_HOLDS_DAEMON,
    .takes = FAULT_TAKES_PROCESS,
    .signals = true,
    .needs = FAULT_NEEDS_PROCESS,
    .takes_nodes_down = true,
    .parameters = kill_parameters,
    .state_size = sizeof(struct daemon_fault),
    .available = daemon_available,
    .inject = kill_inject,
    .prove = daemon_prove_outage,
    .heal = kill_heal,
    .undo = daemon_undo_restart,
};
