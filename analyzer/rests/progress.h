/* SPDX-License-Identifier: Apache-2.0 */
/* The rest that is under way: record.c fills it, and compare.c evaluates it. */
#ifndef ORDEAL_ANALYZER_RESTS_PROGRESS_H
#define ORDEAL_ANALYZER_RESTS_PROGRESS_H

#include <string.h>

#include "analyzer/rests.h"

/* A scalar that has differed so often, and never agreed, needs no replay. */
constexpr int64_t RESTS_LOCAL_MIN = 12;

struct rest_read {
    const char *name; /* "PREFIX N" */
    json_t *call;
    struct rest_episode *episode;
    struct rest_operation *operation;
    struct {
        /* The last of an earlier stage, and the last two of this one. */
        struct rest_answer earlier, previous, last;
    } nodes[NODE_COUNT_MAX];
    struct strings moved; /* the fields that a control has changed */
};

/* An attempt that awaits its completion; 'episode' is NULL without one. */
struct rest_attempt {
    uint32_t process;
    struct rest_episode *episode;
    struct rest_operation *operation;
    struct rest_read *read;
    struct rest_call *call; /* of the episode */
    bool mutation;
};

struct rest_progress {
    enum rest_stage stage;
    uint32_t stages; /* that have begun */
    char *disturbance;
    bool unrepeatable;
    int64_t shards[NODE_COUNT_MAX]; /* replicas have the same number */
    uint32_t answering;             /* the nodes that were ever compared */
    bool status_varies; /* some operation was both answered and rejected */
    DICT_OF(struct rest_read) reads;

    struct rest_attempt open;
};

static inline void
rest_answer_set(struct rest_answer *to, const struct rest_answer *from)
{
    json_t *old = to->response;

    *to = *from;
    json_incref(to->response);
    json_decref(old);
}

[[nodiscard]] char *rest_read_name(const char *prefix, int64_t n);
/* Returns whether the read names an object of the episode. */
[[nodiscard]] bool rest_read_is_own(const json_t *read,
                                    const struct rest_episode *e);
void rest_difference_free(struct rest_difference *d);

/* Keeps the differences of the stage that ends. */
void rests_compare(struct rests *r, bool waited);

/* Keeps a difference if the retry's response names another object. */
void rests_compare_retry(struct rests *r, const struct rest_attempt *retry,
                         const struct rest_answer *answer);

/* Returns whether the field has differed between nodes in each comparison. */
[[nodiscard]] bool rest_field_is_local(const struct rest_field *f, bool scalar);

/* Returns the name without that of the operation. */
static inline const char *
rest_field_path(const struct rest_field *f)
{
    return strrchr(f->name, ' ') + 1;
}

#define IGNORED_DECLARED "declared"
#define IGNORED_MOVES "changes by itself"
#define IGNORED_LOCAL "each node has its own"
#define IGNORED_ORDER "only the order differs"
#define IGNORED_ARBITRARY "the same calls give other values"
#define IGNORED_DIVERGED "replicas differed before"
#define IGNORED_FINISHED "work was under way"
#define IGNORED_ONCE "did not repeat"

#endif
