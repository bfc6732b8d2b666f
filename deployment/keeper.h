/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operator of a system that needs one (struct system_keeper_ops): a thread
 * that looks after the nodes while clients and faults are at work.
 *
 *   keeper_new -> start -> stop -> free
 *
 * keeper_new() gives the cluster its interlock, so the keeper must outlive the
 * monitor and the nemesis. All functions accept NULL for a keeper.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_KEEPER_H
#define ORDEAL_HARNESS_DEPLOYMENT_KEEPER_H

#include "base/history.h"
#include "deployment/deployment.h"
#include "systems/keeper.h"

struct keeper;

struct keeper_summary {
    unsigned counts[KEEPER_FAILED + 1]; /* by enum keeper_action */
    /* The last failure of a command; "" if one has succeeded since. */
    char failure[ERROR_TEXT_MAX];
};

/* Borrows the deployment.  NULL: its system needs no operator. */
struct keeper *keeper_new(struct deployment *d);
/* Its notes go through the deployment's monitor, if there is one. */
void keeper_start(struct keeper *k);
/* Returns whether it was running. */
bool keeper_stop(struct keeper *k);
void keeper_free(struct keeper *k);

struct keeper_summary keeper_summary(struct keeper *k);

/* Whether an event of a history is the note of that action. */
bool keeper_noted(const struct event *e, enum keeper_action action);

#endif
