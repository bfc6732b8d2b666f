/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the directory of a gate or hunt that another process ran, and changes
 * nothing in it. It may have been killed, or moved.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_GATE_TRACKING_LEFTOVERS_H
#define ORDEAL_HARNESS_GATE_TRACKING_LEFTOVERS_H

#include "harness/suites/ledger/ledger.h"

/* Returns where one of its bundles (may be NULL) is now. */
const char *leftovers_locate(const char *dir, const char *bundle,
                             struct arena *a);

/* Ends the open trials of a ledger in memory. Their runs may have ended by
 * themselves; only the findings count. */
void leftovers_settle(const char *dir, struct ledger *l);

/* Returns the wall time of its "started_at" or "ended_at"; 0 if it is damaged.
 */
int64_t leftovers_parse_utc(const char *text);

#endif
