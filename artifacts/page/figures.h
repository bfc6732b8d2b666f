/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A run's throughput, recovery times and outage, measured from its history.
 *
 * A recovery lasts from a heal until the timeline of service has writes served
 * again. The next fault ends the measurement. After the load,
 * the final reads come before the next write. If none of them fails, the
 * recovery ended when all nodes reported that they serve.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_ARTIFACTS_PAGE_FIGURES_H
#define ORDEAL_ARTIFACTS_PAGE_FIGURES_H

#include <jansson.h>

#include "analyzer/table/recall.h"
#include "artifacts/manifest.h"

struct result_service;
struct service_timeline;

/* A negative figure is not known. */
struct run_figures {
    double throughput; /* successes during the load, per second */
    double recovery_s; /* the longest; not known if one never ended */
    double outage_s;   /* the longest, as the report has it */
};

struct phase_span {
    int64_t from_ns, to_ns;
};

/* Returns zeros if the run never had the phase. */
struct phase_span figures_phase(const struct manifest *manifest,
                                const char *name);

struct run_figures figures_measure(const struct recall *r,
                                   const struct service_timeline *s,
                                   const struct result_service *service,
                                   const struct manifest *manifest);

/* Returns the manifest's "figures". New reference. */
json_t *figures_to_json(struct run_figures f);

#endif
