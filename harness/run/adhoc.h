/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An ad hoc scenario is made from a system, a workload and a list of faults:
 *
 *   ordeal run etcd --workload register --nemesis partition,kill --time 60s
 */
#ifndef ORDEAL_HARNESS_RUN_ADHOC_H
#define ORDEAL_HARNESS_RUN_ADHOC_H

#include "harness/run/subject/scope.h"
#include "harness/run/target.h"
#include "systems/system.h"

#define ADHOC_WORKLOADS "scenarios/derived/workloads.yaml"

struct adhoc {
    /* A workload or a family. NULL: the system's first capability decides. */
    const char *workload;
    /* Fault kinds and shipped nemeses, between commas. NULL: the standard
     * faults that system and provider support. */
    const char *nemesis;
    int64_t window_ns;    /* 0: 60 s, and longer for a crash walk */
    int64_t interval_ns;  /* between faults; 0: by the system's recovery time */
    bool window_may_grow; /* adhoc_scenario() sets it */
};

/*
 * Returns the scenario with the target applied; its text names system, provider
 * and nodes. The default provider is local, unless a fault needs more. CONFIG
 * errors.
 */
struct scenario *adhoc_scenario(const struct adhoc *a, const struct target *t,
                                struct error *err);

/*
 * Fills in the scope of the scenario's run: the promised classes of the default
 * faults that cannot be injected here, and unless it is 'brief' those that it
 * plans. CONFIG errors.
 */
int adhoc_scope(const struct scenario *s, const struct target *t, bool brief,
                struct scope *ret, struct error *err);

/* Appends the workloads of the scenario's system that the list lacks. */
int adhoc_add_workloads(const struct scenario *s, const struct target *t,
                        struct strings *workloads, struct error *err);

/* Whether the nemesis is the crash walk. */
bool adhoc_walks(const struct adhoc *a);

/*
 * Adds "nemesis" and the least number of faults to 'root', a scenario's object,
 * and appends the names of the faults to its "id". Appends to 'untested' the
 * default faults that cannot be injected here.
 */
int adhoc_add_nemesis(json_t *root, const struct adhoc *a,
                      const struct system *system,
                      const struct provider_ops *provider, unsigned node_count,
                      json_t *untested, struct error *err);

/* If the nemesis is a directed trial or one of its variants, sets '*ret' to a
 * new scenario's object, and appends the variants that it leaves out to
 * 'untested'. Its window may be longer than the user's. CONFIG errors. */
int adhoc_trial(const struct adhoc *a, const struct target *t, json_t *untested,
                json_t **ret, struct error *err);

/* Returns {NAME: DESCRIPTION} for each directed trial, and for the variants
 * that the system (may be NULL) has on local nodes. New reference. */
json_t *adhoc_list_trials(const char *system);

#endif
