/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the night of a running gate or hunt on record, and the lives of all
 * findings up to date.
 *
 *   tracker_open [-> tracker_add_part*] -> tracker_advance* -> tracker_release
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_TRACKING_TRACKER_H
#define ORDEAL_HARNESS_GATE_TRACKING_TRACKER_H

#include "harness/suites/findings/life.h"
#include "harness/suites/tracking/collect.h"

/* Zeroed, it tracks nothing. */
struct tracker {
    char *output;
    char *checkout; /* of the system, or NULL */
    struct night_store store;
    struct night *part; /* of a merge: the header that has its lineage */
    struct lives lives;
    struct texts obstacles; /* by the key of a scenario */
    struct strings unfit;   /* as a night has them */
    size_t trials_seen;
};

/* 'dir' is that of the gate or hunt. Takes the checkout. */
void tracker_open(struct tracker *t, const char *dir, const char *output,
                  char *checkout);
void tracker_release(struct tracker *t);

/* Joins the record of a merge's part. 'model': it has the merge's commit. */
void tracker_add_part(struct tracker *t, const char *dir, bool model);

enum tracker_step {
    TRACK_TRIALS, /* what its own trials have shown */
    TRACK_ALL,    /* also a rebuild, and what other jobs have recorded */
    TRACK_END,    /* after that: saves the status and the scenario files */
};

/* Saves the own night, decides anew and replaces the view. It marks outdated
 * known entries, so it precedes the verdict. */
void tracker_advance(struct tracker *t, const struct night_source *source,
                     enum tracker_step step, struct tracked *view);

/* Returns the best scenario that needs runs and has no obstacle, or NULL. */
const struct life_scenario *tracker_scenario(const struct tracker *t,
                                             const struct life *life);
/* Returns a new copy of a stored scenario, or NULL. It tests 'system' unless
 * that is NULL. */
json_t *tracker_load_scenario(struct tracker *t, const struct life_scenario *s,
                              const char *system);

/* Returns the name or path under which the source tests that system, or NULL.
 * The caller frees. */
char *tracker_find_system(const struct night_source *source, const char *name);

/* Decides for a night on record, with the known findings that it had. The lives
 * borrow from them. */
void tracker_decide_stored(struct night_store *store, const struct night *now,
                           struct known *ret_known, struct lives *ret_lives);

/* What has been read for each system. These stores write nothing. */
struct tracker_view {
    const char *name;
    struct night_store store;
};

struct tracker_views {
    DICT_OF(struct tracker_view);
};

void tracker_views_release(struct tracker_views *views);

/* Returns the view of the gate or hunt in 'dir' over the records of a system's
 * output directories. 'views' is a struct tracker_views. */
struct tracked tracker_view(void *views, const char *system,
                            const struct strings *outputs, const char *dir);

#endif
