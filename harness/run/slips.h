/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Slips in declared requests, found before any node starts
 * (systems/requests/slips.h). A slip that would make a correct server
 * fail a workload refuses that workload. Any other is a warning.
 *
 * The scenario's system has passed parts_system(). Threads: any.
 */
#ifndef ORDEAL_HARNESS_RUN_SLIPS_H
#define ORDEAL_HARNESS_RUN_SLIPS_H

#include "harness/scenario/scenario.h"

/* Returns a new list of {"text", "workload", "fatal"}. Each text begins with
 * file and line. A request that cannot be parsed is a CONFIG error. */
json_t *slips_find(const struct scenario *s, struct error *err);

/* Returns a CONFIG error for a slip that refuses 'workload', which may be NULL.
 * Otherwise it warns of each slip, once in a process. */
int slips_check(const struct scenario *s, const char *workload,
                struct error *err);

#endif
