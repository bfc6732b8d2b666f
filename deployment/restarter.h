/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Restarts a service that exited by design (systems/crash-rules.h), as systemd
 * would. A service that a fault has killed or stopped since then stays down.
 *
 * Threads: one of its own; restarter_wake() from any.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_RESTARTER_H
#define ORDEAL_HARNESS_DEPLOYMENT_RESTARTER_H

#include "systems/system.h"

struct restarter;

/* Borrows both. */
struct restarter *restarter_start(struct provider *provider,
                                  const struct system *system);
void restarter_stop(struct restarter *r); /* NULL is fine */

/* 'pid' is the main process that exited. */
void restarter_wake(struct restarter *r, unsigned node,
                    const struct service *service, int pid);

#endif
