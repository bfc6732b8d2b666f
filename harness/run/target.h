/* SPDX-License-Identifier: Apache-2.0 */
/* The target of a command: which system runs on which nodes. */
#ifndef ORDEAL_HARNESS_RUN_TARGET_H
#define ORDEAL_HARNESS_RUN_TARGET_H

#include "harness/scenario/scenario.h"

/* The provider that needs no guest image. */
#define TARGET_LOCAL "local"

/* NULL and 0 keep what the scenario says. All is borrowed. */
struct target {
    const char *system;   /* a name, or a path (scenario_use_system) */
    const char *provider; /* a name */
    const char *uri;      /* the provider's parameter 'uri' */
    uint64_t node_count;
    json_t *knobs;         /* {NAME: VALUE} of --knob */
    const char *workloads; /* that the user has named, with commas; or NULL */
};

/*
 * Overrides the scenario. Without a node count in the target, a system that
 * cannot run on the scenario's gets the nearest one that it supports, unless
 * the scenario names both the system and the count. CONFIG errors.
 */
int target_apply(const struct target *t, struct scenario *s, struct error *err);

/* Changes a scenario so that it runs on the target without options. The URI is
 * left out: it may hold a secret. */
void target_fold(const struct target *t, json_t *root);
/* Saves such a copy into an output directory. */
int target_save_scenario(const struct target *t, const json_t *definition,
                         const char *path, struct error *err);

/* Returns those of a scenario's 'knobs' that still apply when 'system' replaces
 * its own: that system lists several values for them. NULL if none does. */
json_t *target_kept_knobs(const char *system, json_t *knobs);

/* Checks the system of 'definition', or without one of the scenario of that
 * name, and returns its scenario_build_params(). CONFIG errors. */
json_t *target_build_params(const char *name, const json_t *definition,
                            struct error *err);

#endif
