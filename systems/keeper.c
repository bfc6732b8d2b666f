/* SPDX-License-Identifier: Apache-2.0 */
/* The steps that the operators of all systems share. */
#include "config.h"

#include <signal.h>

#include "systems/keeper.h"
#include "systems/service.h"

#define KEEPER_KILL_NS (5 * NS_PER_S)

struct system_node
keeper_node(const struct keeper_site *k, unsigned node)
{
    return system_node(k->system, k->cluster, node, k->remotes);
}

int
keeper_kill(const struct system_node *n, struct error *err)
{
    for (unsigned i = 0; i < n->system->service_count; i++) {
        const struct service *s = &n->system->services[i];
        struct process_id process = {0};

        if (!service_runs_on(s, n->index) || s->process != NULL)
            continue;
        if (service_process(n, s, &process, err) < 0 ||
            (process.pid != 0 &&
             service_stop_with(n, s, SIGKILL, KEEPER_KILL_NS, err) < 0))
            return -1;
    }
    return 0;
}
