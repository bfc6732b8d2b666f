/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The analysis of a run or an imported history: a result for each workload, and
 * one for the whole. Each workload has a history of its own, which is checked
 * alone. That of the leading workload is the bundle's history.
 *
 * The joint result is a copy of the leading one, plus what the others add to
 * it: the worst entry of each checker, findings with new signatures, properties
 * and counts. An added entry or finding has a 'workload' and no events, since
 * these would refer to another history.
 */
#ifndef ORDEAL_ANALYZER_ANALYSIS_H
#define ORDEAL_ANALYZER_ANALYSIS_H

#include "analyzer/result.h"
#include "analyzer/workloads.h"

struct analysis {
    /* The leading one is first. A join changes none of them. */
    LIST_OF(struct workload_result) workloads;
    struct workload_result *whole; /* the only result, or the joint one */
};

/* Takes the result. */
struct analysis *analysis_new(struct workload_result *only);
/* Stands for a history that could not be checked. */
struct analysis *analysis_undecided(const char *reason);
void analysis_free(struct analysis *a);
void analysis_free_p(struct analysis **a);

/* Names the only workload, and begins a joint result with it. */
void analysis_lead(struct analysis *a, const char *name);
/* Adds a further workload, and takes its analysis. */
void analysis_join(struct analysis *a, const char *name,
                   struct analysis *other);

/* Checks and joins the other workloads that the leading history's meta names.
 * One whose history cannot be read is undecided. Does nothing if the path is no
 * bundle, or if an option suits only one workload. */
void analysis_join_bundle(struct analysis *a, const char *bundle,
                          const json_t *meta,
                          const struct analyzer_options *options);

/* The following accept NULL, for a run that was not analysed. */

/* Returns an empty, undecided result for NULL. */
const struct workload_result *analysis_whole(const struct analysis *a);
/* Returns NULL unless the result is a joint one. */
const char *analysis_leading_workload(const struct analysis *a);
/* Returns the contents of analysis.json, or NULL. */
json_t *analysis_save(const struct analysis *a);

#endif
