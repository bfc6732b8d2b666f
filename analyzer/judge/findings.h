/* SPDX-License-Identifier: Apache-2.0 */
/* The "findings" of a result (docs/CHECKERS.md). */
#ifndef ORDEAL_ANALYZER_JUDGE_FINDINGS_H
#define ORDEAL_ANALYZER_JUDGE_FINDINGS_H

#include <jansson.h>

struct table;

/* Adds the findings of each invalid checker that has none yet. 't' gives them
 * their nodes and times; it is NULL for a foreign history. */
void findings_add(json_t *result, const struct table *t);

/* Returns the findings that the host can explain, as suspects by signature. */
json_t *findings_excused(const json_t *result, const struct table *t);

/* Gives a lasting loss a finding of its own, with the time of the first read
 * that showed it. It reads the history again. */
void findings_add_loss(json_t *result, const struct table *t,
                       const char *history);

#endif
