/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A suspect proves no broken promise, but a developer wants to see it
 * (docs/STATUS.md, "Suspects").
 */
#ifndef ORDEAL_ANALYZER_JUDGE_SUSPECTS_H
#define ORDEAL_ANALYZER_JUDGE_SUSPECTS_H

#include "analyzer/result.h"
#include "analyzer/table/table.h"

/* Adds "suspects", the most telling first, and "routine": the signatures that
 * would be suspects if they had not occurred before any fault. */
void suspects_add(struct workload_result *result, const struct table *t);

#endif
