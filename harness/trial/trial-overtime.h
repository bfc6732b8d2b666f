/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The load goes on after the window while a question is open that only more
 * requests can answer: how long an outage lasts that 'max_outage' limits,
 * or whether an anomaly outlasts the faults that excuse it
 * (analyzer/excuses.h).
 *
 * It ends as soon as it can, because writes after the last fault may hide lost
 * ones from the final reads.
 */
#ifndef ORDEAL_HARNESS_TRIAL_TRIAL_OVERTIME_H
#define ORDEAL_HARNESS_TRIAL_TRIAL_OVERTIME_H

#include "harness/trial/trial.h"

/* The clients' deadline lies so far beyond the window, until overtime is over.
 * Each of its waits has a shorter one. */
#define OVERTIME_MAX_NS (24 * 3600 * NS_PER_S)

/* Call it at the window's end. It may stop the nemesis, and leaves the clients
 * running. */
void trial_overtime(struct trial *t);

/* Workers make calls after the load too. If one of those is excused and the
 * load has not outlasted that excuse, the clients of this workload run again
 * for a calm. Call it once the workers owe nothing. */
int trial_overtime_resume(struct trial *t, bool *ret_resumed,
                          struct error *err);

#endif
