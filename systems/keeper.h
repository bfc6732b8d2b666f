/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A system that needs an operator: somebody who sees that it does not serve,
 * and then does what its makers tell people to do.  The driver has a thread for
 * that (harness/deployment/keeper.h).
 */
#ifndef ORDEAL_SYSTEMS_KEEPER_H
#define ORDEAL_SYSTEMS_KEEPER_H

#include "systems/system.h"

struct system_keeper_ops {
    int64_t interval_ns; /* between two looks */
    /* Its clients are at least as patient, whatever the workload says; and so
     * long more it may take to serve after the last heal. */
    int64_t attempt_timeout_ns, give_up_ns;
    /* Where evidence asks for more, this many do. */
    uint64_t operations_a_minute;
    /*
     * Looks at all nodes, and acts where it must; 'said' is what it did, ""
     * nothing.  remotes[i] leads to node i; 'memory' is kept between calls.
     */
    int (*tend)(const struct system *s, const struct cluster *c,
                struct remote *remotes, struct system_watch *memory,
                char said[static SYSTEM_MISSING_MAX], struct error *err);
};

#endif
