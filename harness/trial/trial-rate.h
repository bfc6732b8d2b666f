/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rates of a trial's workloads. A control of the plan sets them while it
 * lasts. Otherwise they are the scenario's, which with 'adaptive_rate' follow
 * the governor (harness/load/governor.h), all by one factor.
 *
 *   trial_rate_begin -> trial_rate_step* -> trial_rate_end
 *
 * Threads: the nemesis calls trial_rate_control(); the rest is the owner's.
 */
#ifndef ORDEAL_HARNESS_TRIAL_TRIAL_RATE_H
#define ORDEAL_HARNESS_TRIAL_TRIAL_RATE_H

#include "base/host/host-load.h"
#include "harness/load/governor.h"
#include "harness/trial/trial.h"

struct trial_rate {
    struct trial *trial; /* NULL: nothing is measured */
    struct governor governor;
    struct host_meter meter;
    int64_t began_ns, measured_ns;
    double least, most, sum; /* of the rates that were chosen */
    unsigned count;
};

/* For fault_world.set_rate. */
void trial_rate_control(void *trial, double rate);

void trial_rate_begin(struct trial_rate *r, struct trial *t);
/* Call it about ten times a second. */
void trial_rate_step(struct trial_rate *r);
/* Restores the scenario's rates, and notes in the bundle how far they rose. */
void trial_rate_end(struct trial_rate *r);

#endif
