/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A bug's trigger is what must happen for it to act: a moment, for some bugs in
 * one function or on one role. Each property of each workload lists the
 * triggers that its claim depends on, and counts how often one occurred such
 * that the bug's effect would have shown. A count of 0 means "not tested".
 *
 * Counts add up over runs, but never over workloads, functions, moments or
 * roles: many easy retries do not make up for a missing hard one.
 *
 * Threads: readers may share a list.
 */
#ifndef ORDEAL_ANALYZER_BUG_TRIGGERS_H
#define ORDEAL_ANALYZER_BUG_TRIGGERS_H

#include "base/schema.h"

enum bug_moment {
    /* Any property of the data lists the kinds of fault that its run had. */
    AT_FAULT_CRASH,
    AT_FAULT_PAUSE,
    AT_FAULT_PARTITION,
    AT_FAULT_POWER_CUT,
    AT_FAULT_RESTART,
    /* Duplicate execution. */
    AT_RETRY,
    AT_CONCURRENT_RETRY,
    AT_LATE_RETRY,
    AT_RETRY_AFTER_RESTART,
    AT_COMMIT_CRASH,
    /* Durability. The role of a total crash is one that survived it. */
    AT_TOTAL_CRASH,
    AT_HELD_FSYNC,
    AT_HELD_WRITE,
    /* Stale reads. */
    AT_ISOLATED_READ,
    /* Calls to a downstream service. */
    AT_REFUSED_CALL,
    AT_DROPPED_RESPONSE,
    AT_EFFECT_CRASH,
    AT_EXPIRED_LEASE,
    /* Double allocation. */
    AT_REUSE,
    AT_EMPTY_RESTART,
};
#define BUG_FAULT_MOMENTS (AT_FAULT_RESTART + 1)
#define BUG_MOMENTS (AT_EMPTY_RESTART + 1)
extern const char *const bug_moment_names[]; /* NULL-terminated */

struct bug_trigger {
    enum bug_moment moment;
    char *function, *role; /* NULL: any */
    int64_t count;
};
extern const struct schema bug_trigger_schema;

/* Owns its items. */
struct bug_triggers {
    LIST_OF(struct bug_trigger);
};

/* Returns whether both differ at most in their counts. */
bool bug_trigger_same(const struct bug_trigger *a, const struct bug_trigger *b);

/* Lists the trigger if it is new, and adds to its count. */
void bug_triggers_add(struct bug_triggers *all, enum bug_moment moment,
                      const char *function, const char *role, int64_t count);

/* Returns the "triggers" of a saved property. */
struct bug_triggers bug_triggers_load(const json_t *property);
void bug_triggers_release(struct bug_triggers *all);

#endif
