/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A stall of the host is an unplanned pause, and explains no more than
 * a planned one. A paused server is silent. So a stall was no pause if each
 * request in it got a prompt and definite response.
 *
 * 502, 503 and 504 are not definite: they say that something is still starting,
 * or that another server is silent.
 */
#ifndef ORDEAL_ANALYZER_TABLE_PAUSES_H
#define ORDEAL_ANALYZER_TABLE_PAUSES_H

#include "analyzer/table/disturbances.h"

struct pause_question {
    double from_ns, to_ns;
    /* Successes count, too: they came from the servers in question. */
    bool successes;
    /* A client program's failures count: they are no election's. */
    bool failures;
};

/* Returns whether the requests of the span show that the servers ran. */
bool pauses_are_disproved(const struct table *t,
                          const struct pause_question *q);

/* Returns for how long the host paused the system in the span: by REACH_STALL
 * or REACH_LOST_TIME. If it was starved, *ret_cause is the measurement. */
double pauses_seconds(const struct table *t, enum reach reach,
                      const struct pause_question *q, const char **ret_cause);

#endif
