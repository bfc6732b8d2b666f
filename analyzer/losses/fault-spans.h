/* SPDX-License-Identifier: Apache-2.0 */
/* The injected faults of a run in the run's own time, to blame them. */
#ifndef ORDEAL_ANALYZER_LOSSES_FAULT_SPANS_H
#define ORDEAL_ANALYZER_LOSSES_FAULT_SPANS_H

#include "analyzer/table/recall.h"

enum destroys { DESTROYS_NOTHING, DESTROYS_MEMORY, DESTROYS_DISK };

struct fault_span {
    int64_t begun_ns, from_ns, to_ns; /* it can act before it is injected */
    const char **nodes;
    size_t node_count;
    enum destroys destroys;
    const struct bundle_fault *ran; /* artifacts/faults.h, or NULL */
};

struct fault_spans {
    struct fault_span *items;
    size_t count;
};

/* Returns the most that a fault with these traits can destroy. */
enum destroys fault_destroys(unsigned traits);

/* Returns the faults that the history records. They live in the arena. */
struct fault_spans fault_spans_of(const struct recall *r, struct arena *arena);

/* A NULL node stands for any. */
bool fault_span_hits(const struct fault_span *f, const char *node);

/* Returns the first fault on the node that is active in the span, or NULL. */
const struct fault_span *fault_spans_active(const struct fault_spans *all,
                                            const char *node, int64_t from_ns,
                                            int64_t to_ns);

#endif
