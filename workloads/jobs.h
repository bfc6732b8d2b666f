/* SPDX-License-Identifier: Apache-2.0 */
/* The workload 'jobs' (docs/JOBS.md). Threads: as workload.h. */
#ifndef ORDEAL_WORKLOADS_JOBS_H
#define ORDEAL_WORKLOADS_JOBS_H

#include "workloads/workload.h"

extern const struct workload_ops workload_jobs_ops;

/* Makes the submission of a new job. Returns false for another workload. */
bool workload_submit_job(struct workload *w, struct arena *a,
                         struct workload_step *ret);

/* Makes a read of the accepted job with this name. Returns false if there is no
 * such job, or if the workload reads no states. */
bool workload_read_job(struct workload *w, const char *name, struct arena *a,
                       struct workload_step *ret);

#endif
