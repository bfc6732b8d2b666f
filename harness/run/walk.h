/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the schedule of a crash walk for a system from
 * scenarios/derived/walk.yaml. nemesis/nemesis-walk.c runs it.
 */
#ifndef ORDEAL_HARNESS_RUN_WALK_H
#define ORDEAL_HARNESS_RUN_WALK_H

#include "base/collections.h"
#include "systems/system.h"

#define WALK_NAME "crash-points"
#define WALK_FIRST_START "first-start"
#define WALK_LABEL "crash" /* of the last entries, which crash the nodes */

struct walk_spec {
    const struct system *system;
    unsigned node_count;
    const char *workload;
    bool deletes; /* the workload's mix has them */
    int64_t failover_ns;
    int64_t operation_ms; /* on a slow system: the patience for each; else 0 */
    const struct strings *kinds; /* of a hunt; NULL: all that it tolerates */
    bool no_crashes;             /* only the episodes, for a recording */
    bool every_episode;          /* both the live and the recorded ones */
    const char *points;          /* a pattern for those to visit; NULL: all */
    const char *aftermath; /* that key of a trigger; NULL: there is none */
    json_t *share;         /* keys of the trigger for a hunt's part; or NULL */
    unsigned round;        /* from 0 */
    unsigned limit;        /* of crashes by each fault; 0: the most */
    json_t *memo; /* an object that keeps this system's episodes, or NULL */
};

/*
 * Returns the episodes that the system can have, by name and in their order:
 * {"steps", "length", "patience_ms", "opt_in", "follow_up", "each_knob",
 * "maintains", "idle", "absence", "workload", "min_nodes", "max_nodes",
 * "extends": the next shorter episode, for a further length}. Callers must not
 * change it. NULL and a CONFIG error if it cannot have a walk.
 */
json_t *walk_episodes(const struct walk_spec *spec, struct error *err);

/* Returns the schedule. 'names' are episodes joined by '+'; NULL means all but
 * those that are opt-in. CONFIG errors. */
json_t *walk_schedule(const struct walk_spec *spec, const char *names,
                      struct error *err);

/* Deals the usual episodes among at most so many parts. Returns a list of
 * {"schedule", "length": the least of its episodes that have one, or 0}. It is
 * empty if the system cannot have a walk. */
json_t *walk_divide(const struct walk_spec *spec, size_t count_max);

/* Returns whether the spec's system and kinds allow each fault of a walk. */
bool walk_allows_schedule(const struct walk_spec *spec, const json_t *schedule);

/* Adds the parameters that a walk needs to a scenario's "workload". */
void walk_adapt_workload(json_t *workload);

#endif
