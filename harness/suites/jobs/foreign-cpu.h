/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures the CPU time of the processes that do not descend from this one. The
 * rest of the host's busy time is that of the lanes, whose nodes come and go
 * too fast to be sampled. Invisible and short-lived processes count for the
 * lanes.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_JOBS_FOREIGN_CPU_H
#define ORDEAL_HARNESS_JOBS_FOREIGN_CPU_H

#include "base/map.h"

struct foreign_cpu {
    struct map ticks; /* by pid; zeroed at first */
    /* Between the last two reads. Background processes have a lower priority
     * than this one, so their time is to be had. */
    double competing_s, background_s;
};

void foreign_cpu_read(struct foreign_cpu *f);

#endif
