/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Results of mutations as digests, for a system that deduplicates and whose
 * responses have no columns in the table.
 */
#ifndef ORDEAL_ANALYZER_TABLE_RESULTS_H
#define ORDEAL_ANALYZER_TABLE_RESULTS_H

#include "analyzer/table/table.h"

/* "same" covers the fields that a retry must repeat, and "all" every field.
 * "news" leaves out what only echoes an argument, and is 0 if nothing is left.
 */
struct result {
    uint32_t answer;
    uint64_t same_keys, same, same_news;
    uint64_t all, all_news;
    struct span fields; /* of an import: hashes of names and values, in turn */
    const char *text;   /* shortened JSON */
    bool refused;       /* by a code that the model reads */
};

static inline bool
results_are_kept(const struct table *t)
{
    return t->promises.remembers &&
           (t->promises.registers || t->promises.modeled);
}

/* Returns whether the fields of results mean nothing to the analyzer. */
static inline bool
results_are_opaque(const struct table *t)
{
    return t->promises.own && t->promises.no_model;
}

/* While building: for an invocation, and before its answer is appended. */
struct span results_digest_arguments(struct table *t, const struct event *e);
void results_add(struct table *t, const struct event *e, uint32_t op);

/* Returns NULL for an answer without a digest. */
const struct result *results_find(const struct table *t, uint32_t answer);

/* Returns whether a result and a later one cannot come from one execution. */
bool results_differ(const struct table *t, const struct result *a,
                    const struct result *b);

#endif
