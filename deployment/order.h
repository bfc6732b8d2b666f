/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The order in which roles start and "init" commands run
 * (docs/SYSTEM.md).
 *
 *   order_next -> the caller does the step -> order_done -> order_next ...
 *
 * A role does not wait for roles that it does not name, so steps are chosen by
 * what serves now.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_ORDER_H
#define ORDEAL_HARNESS_DEPLOYMENT_ORDER_H

#include "systems/system.h"

enum order_act { ORDER_START, ORDER_INIT_ROLE, ORDER_INIT_CLUSTER };

struct order_step {
    enum order_act act;
    node_set nodes; /* an init runs on the first */
};

/* Starts with the first two members set. */
struct order {
    const struct system *system;
    const struct cluster *cluster;
    node_set started, initialised;
    bool finished;
};

/* False: no step is possible yet, and 'missing' says why. */
bool order_next(const struct order *o, int64_t timeout_ns,
                struct order_step *ret,
                char missing[static SYSTEM_MISSING_MAX]);
void order_done(struct order *o, const struct order_step *step);

#endif
