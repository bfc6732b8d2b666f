/* SPDX-License-Identifier: Apache-2.0 */
/* The directed trials. A row X(NAME) stands for 'directed_NAME' in a file of
 * this folder. A gate has its rows in this order. */
#ifndef ORDEAL_HARNESS_RUN_DIRECTED_TABLE_H
#define ORDEAL_HARNESS_RUN_DIRECTED_TABLE_H

#include "harness/run/directed/directed.h"

#define DIRECTED_TABLE(X)                                                      \
    X(upgrade)                                                                 \
    X(calls)                                                                   \
    X(long_jobs)                                                               \
    X(commit_kills)                                                            \
    X(early_ack)                                                               \
    X(empty_restart)                                                           \
    X(skewed_leases)                                                           \
    X(stale_standby)                                                           \
    X(each_action)                                                             \
    X(burst)                                                                   \
    X(api_restarts)                                                            \
    X(knob_values)                                                             \
    X(knob_change)                                                             \
    X(large_values)                                                            \
    X(stalled_threads)                                                         \
    X(moves)                                                                   \
    X(short_walk)                                                              \
    X(idle_restart)                                                            \
    X(aftermath)                                                               \
    X(full_store)                                                              \
    X(long_absence)                                                            \
    X(sequences)

#define DIRECTED_DECLARE(name)                                                 \
    extern const struct directed_trial directed_##name;
DIRECTED_TABLE(DIRECTED_DECLARE)

/* Ended by NULL, so FOR_EACH takes it. */
extern const struct directed_table {
    const struct directed_trial **items;
} directed_table;

/* Returns the trial with this name (may be NULL), or NULL. */
const struct directed_trial *directed_find(const char *name);

#endif
