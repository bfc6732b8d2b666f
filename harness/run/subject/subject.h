/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A subject is a system on the nodes of a provider, with what it can be tested
 * with: its workloads, and the faults that its promises must survive. The
 * tables are scenarios/derived/workloads.yaml and presets.yaml.
 *
 * Threads: one. Nothing is started.
 */
#ifndef ORDEAL_HARNESS_RUN_SUBJECT_SUBJECT_H
#define ORDEAL_HARNESS_RUN_SUBJECT_SUBJECT_H

#include "base/collections.h"
#include "harness/run/target.h"
#include "nemesis/plan/presets.h"
#include "systems/system.h"

/* Optional key of system.yaml: the fault classes that the system survives. */
#define SUBJECT_TOLERATES "tolerates"
/* With false, no node takes over from a primary that is gone. */
#define SUBJECT_FAILOVER "failover"

/* A class of faults, as these nodes can have it. */
struct subject_class {
    const char *name;
    const struct preset_class *preset;
    /* The entries of its possible turns. Each fits the budget "nodes_down":
     * "all", and lacks a "duration" that depends on the failover time. */
    json_t *faults;
    char *untested; /* why it has no entries, or NULL */
    char *lack;     /* why only this host cannot inject them, or NULL */
    bool applies;   /* the system has what one of the class's faults needs */
};

struct subject {
    struct target target; /* with provider and node count filled in */
    struct system *system;
    const struct provider_ops *provider;
    json_t *provider_params;
    /*
     * By name, the most important first: {"workload": its map in a scenario,
     * "promise": TEXT, "exempt": {CLASS: why it need not survive that}}.
     */
    json_t *families;
    DICT_OF(struct subject_class) classes;
    json_t *knobs; /* values for all of its scenarios, or NULL */
};

/* Borrows the target's strings; its system is required. CONFIG errors. */
int subject_open(struct subject *s, const struct target *target,
                 struct error *err);
void subject_release(struct subject *s); /* also after a failure */

/* The family that calibrations and short suites prefer. */
const char *subject_first_family(const struct subject *s);

/* Why the family cannot be tested under the class; NULL if it can. */
const char *subject_untested(const struct subject *s, const char *family,
                             const char *class);

/*
 * A new scenario with id, system, provider, nodes and workload, to which the
 * caller adds window, nemesis and evidence.
 */
json_t *subject_scenario(const struct subject *s, const char *family,
                         const char *id);

/* Returns how many operations a trial with faults must complete in its window.
 * With fewer it has tested next to nothing. */
int64_t subject_window_operations(const struct subject *s, const char *family,
                                  int64_t window_ns);

/* Whether the workload is a test command; whether it has a canary. */
bool subject_is_command(const struct subject *s, const char *family);
bool subject_has_canary(const struct subject *s, const char *family);

/* Returns whether a gate or a hunt may inject the fault without being asked to:
 * the workload (NULL: the system) must survive its side effects, and the
 * cluster must be known to permit it. */
bool subject_may_choose(const struct subject *s, const char *family,
                        const char *fault);

/* Returns whether the workload must survive the class, on whatever nodes. */
bool subject_promises(const struct subject *s, const char *family,
                      const char *class);

/* Returns why these nodes cannot have the class, or NULL. */
const char *subject_obstacle(const struct subject *s, const char *class);

/* Checks that the nodes can have this entry of a schedule. */
int subject_check_entry(const struct subject *s, json_t *entry,
                        struct error *err);

/* Returns the number of nodes that faults may hit. */
unsigned subject_node_count(const struct subject *s);

/* Removes the entries that the nodes cannot have, and returns the list. */
json_t *subject_filter_entries(const struct subject *s, json_t *entries);

/* Returns {NAME: [VALUE, ...]} for the knobs that trials vary, a new reference.
 * Timeouts stay as the calibration had them. */
json_t *subject_varied_knobs(const struct subject *s);

#endif
