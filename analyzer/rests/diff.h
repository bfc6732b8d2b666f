/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The fields in which two responses differ.
 *
 * A field is a dotted path in the body. '*' stands for an item of a list, and
 * for a key that is data. "body" is the whole body, and "status" says that only
 * one response is a rejection. Lists are multisets. Absent, null, [] and {} are
 * the same, and so are any two rejections. A body's own keys of these two names
 * are "body.body" and "body.status".
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_ANALYZER_RESTS_DIFF_H
#define ORDEAL_ANALYZER_RESTS_DIFF_H

#include "base/collections.h"

#define DIFF_BODY "body"
#define DIFF_STATUS "status"

struct diff_field {
    const char *name;
    json_t *values[2]; /* of two lists, the items that the other lacks */
    bool scalar;
};

struct diff {
    DICT_OF(struct diff_field);
    struct strings reordered; /* lists that differ only in their order */
};

/* A response is {"status", "body", "error"}. */
[[nodiscard]] struct diff diff_responses(const json_t *a, const json_t *b);
void diff_release(struct diff *d);

/* Returns whether the changed field is the status, or contains the other. A
 * clock inside a list does not explain its length. */
[[nodiscard]] bool diff_affects(const char *changed, const char *field);
[[nodiscard]] bool diff_touches(const struct diff *d, const char *field);

/* Calls 'visit' with the field of each scalar in the response. */
void diff_visit_scalars(const json_t *response,
                        void (*visit)(void *ctx, const char *field), void *ctx);

#endif
