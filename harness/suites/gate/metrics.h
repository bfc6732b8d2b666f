/* SPDX-License-Identifier: Apache-2.0 */
/* A gate as a text file for Prometheus (docs/GATE.md, "Metrics"). */
#ifndef ORDEAL_HARNESS_GATE_METRICS_H
#define ORDEAL_HARNESS_GATE_METRICS_H

#include <jansson.h>

#include "base/buf.h"

#define GATE_METRICS_FILE "metrics.prom"

/* Of a gate that has ended: 'state' is its gate.json. */
void gate_metrics(struct buf *out, const json_t *state);

#endif
