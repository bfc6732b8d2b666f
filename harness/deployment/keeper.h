/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operator of a system that needs one (struct system_keeper_ops): a thread
 * that looks after the nodes while clients and faults are at work.
 *
 *   keeper_start -> ... -> keeper_stop
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_KEEPER_H
#define ORDEAL_HARNESS_DEPLOYMENT_KEEPER_H

#include "systems/keeper.h"

struct keeper;

/* Borrows all three.  NULL: the system does without. */
struct keeper *keeper_start(struct provider *provider,
                            const struct system *system, struct clock *clock);

/* How often it did something; NULL is fine. */
unsigned keeper_stop(struct keeper *k);

#endif
