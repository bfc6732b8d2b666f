/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the timeline of service says about a history that is still growing. A
 * history that cannot be read is empty.
 *
 * Threads: calls are independent of each other.
 */
#ifndef ORDEAL_ANALYZER_SERVICE_WATCH_H
#define ORDEAL_ANALYZER_SERVICE_WATCH_H

#include <stdint.h>

/* Returns when writes were acknowledged again under the first fault, in that
 * fault's shard. Returns 0 if they were not before its heal. */
int64_t service_watch_failover(const char *history);

/* Returns whether something that has worked is failing since the last fault,
 * and nothing has been failing for longer than the recovery time. Without
 * 'at_once', it must have failed for long, and before that fault too. */
bool service_watch_is_recovering(const char *history, bool at_once);

/* Returns whether the load ends in a failure that has lasted for longer. */
bool service_watch_has_stalled(const char *history);

/* Returns whether the load is in an outage for which the system answers. */
bool service_watch_owes_writes(const char *history);

#endif
