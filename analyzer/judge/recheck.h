/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The one place where an unset key (analyzer/unset-keys.h) affects a verdict.
 *
 * Threads: as for the checker's run.
 */
#ifndef ORDEAL_ANALYZER_JUDGE_RECHECK_H
#define ORDEAL_ANALYZER_JUDGE_RECHECK_H

#include "analyzer/checkers/checker.h"

typedef void recheck_check(const struct checker_ops *ops,
                           struct checker_run *run);

/*
 * If 'check' has found an anomaly in 'run', calls it again with the lenient
 * values of the unset keys. What it finds then is a violation under any value,
 * and replaces the finding. If it finds nothing, the finding becomes unknown,
 * and names as few keys as clear it.
 */
void recheck_unset_keys(const struct checker_ops *ops, struct checker_run *run,
                        recheck_check *check);

/* The clients of locks act on their TTL, so no other value can be tried
 * afterwards. If the system never got it and the user has not set it, this
 * makes the violations that depend on it unknown. */
void recheck_lock_ttl(const struct table *t, struct workload_result *result);

#endif
