/* SPDX-License-Identifier: Apache-2.0 */
/* Whether what a scenario names is there, and fits together. */
#ifndef ORDEAL_HARNESS_RUN_PARTS_H
#define ORDEAL_HARNESS_RUN_PARTS_H

#include "harness/scenario/scenario.h"
#include "systems/system.h"

/*
 * CONFIG: no such provider, system or workload, parameters that they do not
 * take, or a workload that the system does not serve.  Starts nothing.
 */
int parts_check(const struct scenario *s, struct error *err);

/* Returns the scenario's system with its description checked. Errors in a
 * system's file begin with that file and the line. */
struct system *parts_system(const struct scenario *s, struct error *err);

/* Returns the names of all built-in and shipped systems, a new array. */
json_t *parts_system_names(void);
bool parts_has_system(const char *name);

/* CONFIG errors suggest a name. Any path passes as a system, and a family as a
 * workload. */
int parts_check_system_name(const char *name, struct error *err);
int parts_check_workload_name(const char *name, struct error *err);
/* Checks that the system serves the workload, which is its own or a stock one.
 */
int parts_check_served(const struct system *system, const char *name,
                       struct error *err);
/* Checks the system's key "workloads". */
int parts_check_own(const struct system *system, struct error *err);

#endif
