/* SPDX-License-Identifier: Apache-2.0 */
/* The findings of a result (docs/dev/FORMATS.md). */
#ifndef ORDEAL_ANALYZER_JUDGE_FINDINGS_H
#define ORDEAL_ANALYZER_JUDGE_FINDINGS_H

#include "analyzer/result.h"

struct table;

/* Adds the findings of each invalid checker that has none yet. 't' gives them
 * their nodes and times; it is NULL for a foreign history. */
void findings_add(struct workload_result *result, const struct table *t);

/* Adds the findings that the host can explain, as suspects. */
void findings_add_excused(struct workload_result *result,
                          const struct table *t);

/* Returns the time of an event since the start of the run. */
int64_t findings_time_ns(const struct table *t, int64_t event);

/* Gives a lasting loss a finding of its own, with the time of the first read
 * that showed it. It reads the history again. */
void findings_add_loss(struct workload_result *result, const struct table *t,
                       const char *history);

#endif
