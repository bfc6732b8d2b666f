/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The outages that outlast a system's own timeouts and its attempts to
 * reconnect. Each store is silent once, and gone once. Of each group of peers,
 * one node is away.
 *
 * Threads: one. Nothing is started.
 */
#ifndef ORDEAL_HARNESS_SUITES_ROWS_LONG_OUTAGES_H
#define ORDEAL_HARNESS_SUITES_ROWS_LONG_OUTAGES_H

#include "harness/run/subject/subject.h"

/* Each returns new entries of a schedule that lack "at" and "duration", by a
 * name such as "outage-db-paused". The workload must survive them. */
[[nodiscard]] json_t *long_outages_of_stores(const struct subject *s,
                                             const char *family);
[[nodiscard]] json_t *long_outages_of_peers(const struct subject *s,
                                            const char *family);

/* Returns such an entry that crashes all nodes, or NULL. */
[[nodiscard]] json_t *long_outages_final_crash(const struct subject *s,
                                               const char *family);

#endif
