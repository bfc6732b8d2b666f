/* SPDX-License-Identifier: Apache-2.0 */
/*
 * failure_outcome: the system reacts to a failure as its row of the failure
 * matrix expects (note "failure").  What a run
 * observed is one of the classes below, worked out without knowing which one
 * is expected; what fits none is our error, not the system's.
 *
 *   about service  the system as clients saw it while the failure was in force
 *     continues               it acknowledged mutations
 *     fails_closed            none until the heal, and then it served again
 *   about node     how the nodes that were hit came back, by their own word
 *     recovers_by_log         from what they had, nothing was missing
 *     recovers_by_suffix      they fetched what they had missed
 *     recovers_by_snapshot    they were given a snapshot
 *     refuses_to_start        they would not serve on what they found
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_ANALYZER_CHECKERS_FAILURE_OUTCOME_H
#define ORDEAL_ANALYZER_CHECKERS_FAILURE_OUTCOME_H

#include <jansson.h>

/* What a node that was hit did. */
struct failure_node {
    const char *name, *recovery; /* "suffix", ...; "": it does not answer */
    bool refused;                /* ended with the system's refusal */
};

struct failure_seen {
    const json_t *faults;             /* evidence (docs/dev/FORMATS.md) */
    bool serves;                      /* in time after the heal */
    const struct failure_node *nodes; /* of the whole cluster */
    unsigned node_count;
};

/* The class of what was seen, and why; NULL: it fits none. */
const char *failure_observe(const json_t *row, const struct failure_seen *seen,
                            char *why, size_t size);

#endif
