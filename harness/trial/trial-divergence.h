/* SPDX-License-Identifier: Apache-2.0 */
#ifndef ORDEAL_HARNESS_TRIAL_TRIAL_DIVERGENCE_H
#define ORDEAL_HARNESS_TRIAL_TRIAL_DIVERGENCE_H

#include "harness/trial/trial.h"

/* If two replicas have different digests now, notes in what they differ. */
void trial_diff_replicas(struct trial *t);

#endif
