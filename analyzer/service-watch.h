/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the timeline of service says about a history that is still growing. A
 * history that cannot be read is empty.
 *
 * Threads: calls are independent of each other.
 */
#ifndef ORDEAL_ANALYZER_SERVICE_WATCH_H
#define ORDEAL_ANALYZER_SERVICE_WATCH_H

#include "base/clock.h"

/* The time that a busy host withholds extends a wait, by at most so much. The
 * trials of other lanes end within it. */
#define SERVICE_EXTENSION_NS (240 * NS_PER_S)

enum service_state {
    SERVICE_SERVING,
    SERVICE_RECOVERING, /* a stall goes on, and may still end in time */
    SERVICE_STALLED,    /* it has outlasted the recovery time */
};

/* Returns when writes were acknowledged again under the first fault, in that
 * fault's shard. Returns 0 if they were not before its heal. */
int64_t service_watch_failover(const char *history);

/* Returns whether the load ends in a stall of requests, workers or ticks. A
 * stall began with the last fault, or has more failures than chance explains.
 * With 'at_once', any failure since that fault is one. */
enum service_state service_watch_state(const char *history, bool at_once);

/* Returns whether the load is in an outage for which the system answers. */
bool service_watch_owes_writes(const char *history);

#endif
