/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures how long the threads of this process and of its descendants (nodes,
 * emulators, client programs) wait for a CPU while they are runnable. Unlike
 * the length of the run queue, this shows priorities and CPU sets.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_RUN_DELAY_H
#define ORDEAL_HARNESS_DEPLOYMENT_RUN_DELAY_H

#include "base/map.h"

struct run_delay {
    /* By thread, at the last call; zeroed at first. */
    struct map waited_ms, ran_ms;
    /* How long the threads of local nodes' services ran or waited to, in all,
     * between the last two calls. */
    int64_t system_ns;
    int64_t system_waited_ns; /* the part in which they waited */
    unsigned system_threads;
    unsigned system_new; /* its runnable threads that are too new for that */
};

/* Forgets the last call. */
void run_delay_release(struct run_delay *d);

/* Returns the longest wait of any thread since the last call. It is 0 at the
 * first call, and on kernels that do not account for it. */
int64_t run_delay_longest_ns(struct run_delay *d);

#endif
