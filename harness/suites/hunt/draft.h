/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A draft is the scenario of one trial, with what the hunt chose in drawing it.
 * The scenario stays the document that 'ordeal run' reads
 * (docs/SCENARIOS.md).
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_HUNT_DRAFT_H
#define ORDEAL_HARNESS_HUNT_DRAFT_H

#include "base/schema.h"
#include "harness/run/subject/sketch.h"

struct source;

struct draft {
    json_t *scenario;
    char *family; /* its workload */
    /* What the draw chose, such as "kind kill". Features that keep causing
     * findings are drawn less often. */
    struct counts features;
    struct strings choices; /* of knob values: "knob NAME INDEX" */
    struct texts aimed;     /* the label of an aimed fault -> its event */

    /* A leg of the crash walk has these. */
    char *episode, *leg;
    int64_t round;
    bool of_walk; /* it is no leg, but has the faults of one */

    /* A copy has none of these. */
    const struct source *origin; /* the scheduler sets it */
    const char *source;          /* its name in the ledger */
    const char *option;          /* that asks for its optional check */

    /* Its trials set these. */
    char *failed_point;    /* a node did not recover from this crash point */
    char *failed_workload; /* it had the most findings */
};

/* Owns its drafts. */
struct drafts {
    LIST_OF(struct draft);
};

extern const struct schema draft_schema;

struct draft *draft_copy(const struct draft *d); /* NULL gives NULL */
void draft_free(struct draft *d);
void draft_free_p(struct draft **d);
#define CLEANUP_DRAFT CLEANUP(draft_free_p)

/* Removes the first draft and returns it; NULL if there is none. */
struct draft *drafts_shift(struct drafts *queue);
void drafts_release(struct drafts *queue);

/* Adds the feature "SORT NAME". */
void draft_add_feature(struct draft *d, const char *sort, const char *name);
void draft_add_kinds(struct draft *d, const struct strings *kinds);

/* ---- parts of the scenario; results are borrowed, and NULL if absent ---- */

unsigned draft_node_count(const struct draft *d);
int64_t draft_window_ms(const struct draft *d);
json_t *draft_workload(const struct draft *d);
json_t *draft_schedule(const struct draft *d);
json_t *draft_faults(const struct draft *d); /* the schedule's entries */
json_t *draft_knobs(const struct draft *d);

bool draft_changes_release(const struct draft *d);

/* Returns a new array of all its workloads. */
json_t *draft_workloads(const struct draft *d);

void draft_set_window(struct draft *d, int64_t ms);
void draft_set_schedule(struct draft *d, json_t *schedule); /* takes it */
void draft_set_knob(struct draft *d, const char *name, json_t *value);

#endif
