/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Compares findings whose signatures differ only in their workload, or in the
 * shape of the files at a failed start (groups.h, rules 6 to 8).
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_LEDGER_KINSHIP_H
#define ORDEAL_HARNESS_LEDGER_KINSHIP_H

#include "base/collections.h"

/* Returns whether both name the same anomaly, and one that does not depend on
 * the workload's operations. Either may be NULL. */
bool kinship_of_anomalies(const char *a, const char *b);

/* Returns whether a bug with the anomaly 'cause', which needs these kinds of
 * fault, would also show as 'symptom'. Either may be NULL. */
bool kinship_is_symptom(const char *cause, const struct strings *needs,
                        const char *symptom);

/* Returns whether some signature of the group has the same error, and none of
 * those has a shape that contradicts this one's. */
bool kinship_of_shapes(const char *signature, const struct strings *group);

#endif
