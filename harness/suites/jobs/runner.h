/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A runner gives a pool its processes and its clock. runner_host() starts this
 * program again. The runner of tests/suites answers in virtual time, so whole
 * commands are tested without a cluster.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_JOBS_RUNNER_H
#define ORDEAL_HARNESS_JOBS_RUNNER_H

#include <sys/types.h>

#include "base/clock.h"
#include "base/error.h"

/* The start time tells a process from a later one with the same pid. */
struct runner_process {
    pid_t pid;
    uint64_t start_ticks;
};

struct runner_command {
    const char *const *argv; /* of this program, up to NULL */
    int input, output;       /* borrowed */
    const char *log;         /* the file for its stderr */
    bool tied; /* it is killed when this process ends, however it ends */
};

struct runner {
    struct clock *clock;
    int64_t poll_ns;     /* between two steps of a pool */
    unsigned lane_count; /* for --lanes auto; 0: the host's load decides */

    /* Returns 0 or an errno. */
    int (*start)(struct runner *r, const struct runner_command *command,
                 struct runner_process *ret);
    /* Returns true once, when a child has ended. It does not block. */
    bool (*reap)(struct runner *r, pid_t pid, int *ret_wait_status);
    /* Returns whether the process exists; signal 0 only asks that. The process
     * may be the child of a pool that was killed. SIGKILL reaches its whole
     * group. */
    bool (*signal)(struct runner *r, struct runner_process process, int signo);
    /* Finishes the bundles below 'output' whose drivers have died. */
    int (*recover)(struct runner *r, const char *output, struct error *err);
};

struct runner *runner_host(void);

#endif
