/* SPDX-License-Identifier: Apache-2.0 */
/* Whether what a scenario names is there, and fits together. */
#ifndef ORDEAL_HARNESS_RUN_PARTS_H
#define ORDEAL_HARNESS_RUN_PARTS_H

#include "harness/scenario/scenario.h"

/*
 * CONFIG: no such provider, system or workload, parameters that they do not
 * take, or a workload that the system does not serve.  Starts nothing.
 */
int parts_check(const struct scenario *s, struct error *err);

#endif
