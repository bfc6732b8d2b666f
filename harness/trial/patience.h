/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A wait after which the system is to blame. Time in which the host is starved
 * is not the system's, so it extends the wait, to at most twice its length.
 *
 * Threads: each wait has its own.
 */
#ifndef ORDEAL_HARNESS_TRIAL_PATIENCE_H
#define ORDEAL_HARNESS_TRIAL_PATIENCE_H

#include "harness/deployment/monitor.h"

struct patience {
    struct monitor *monitor; /* or NULL */
    int64_t began_ns, length_ns;
    int64_t starved_ns; /* the monitor's total when it began */
};

struct patience patience_begin(struct monitor *m, int64_t length_ns);
int64_t patience_deadline_ns(const struct patience *p);
bool patience_is_over(const struct patience *p);

/* Adds "extended_ns", so that the analyzer does not excuse that time again. */
void patience_note(const struct patience *p, struct note *note);

#endif
