/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Starts a node's daemons, and kills them again and again before they serve.
 *
 * A migration runs once, so one crash would test one of its steps. But it runs
 * again after a crash, so each start can get one step further. On local nodes,
 * each kill comes before a file operation that no earlier kill has hit. Other
 * nodes show no file operations, and get kills after growing delays.
 *
 * Threads: one for each node.
 */
#ifndef ORDEAL_NEMESIS_PROCESS_START_CRASHES_H
#define ORDEAL_NEMESIS_PROCESS_START_CRASHES_H

#include "nemesis/fault/fault.h"

/* Appends the moment of each kill to 'moments', until that has 'count_max'
 * items. The last start is left to run. */
int start_crashes_run(const struct fault *f, unsigned node, unsigned count_max,
                      json_t *moments, struct error *err);

#endif
