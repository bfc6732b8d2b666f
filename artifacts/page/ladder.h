/* SPDX-License-Identifier: Apache-2.0 */
/* A few operations with all their attempts, for the timeline of a witness. */
#ifndef ORDEAL_ARTIFACTS_PAGE_LADDER_H
#define ORDEAL_ARTIFACTS_PAGE_LADDER_H

#include "analyzer/table/recall.h"

#define LADDER_OPERATIONS_MAX 24u
#define LADDER_ATTEMPTS_MAX 32u

struct ladder_attempt {
    uint64_t from, to; /* events; to is RECALL_NONE: never answered */
    int64_t from_ns, to_ns;
    const char *node, *error, *answer, *position; /* "" when there is none */
    enum recall_outcome outcome;
};

struct ladder_operation {
    struct id128 id;
    uint32_t process;
    int64_t client; /* or -1 */
    const char *function, *asked;
    struct ladder_attempt attempts[LADDER_ATTEMPTS_MAX];
    unsigned count, left_out; /* attempts */
};

struct ladder {
    struct ladder_operation *operations[LADDER_OPERATIONS_MAX];
    unsigned count, left_out; /* operations */
    struct arena arena;
};

/* The operations that these events belong to, in the order of invocation; of
 * more than there is room for, the last ones. */
struct ladder *ladder_new(const struct recall *r, const char *history,
                          const uint64_t *events, size_t event_count);
void ladder_free_p(struct ladder **l);

/* "resource 3, holder 6": the fields as a person reads them. */
const char *ladder_fields(struct arena *a, const struct event *e);
/* " @2/41" for term 2 and index 41, or "". */
const char *ladder_position(struct arena *a, const struct event *e);

#endif
