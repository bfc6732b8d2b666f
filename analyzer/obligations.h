/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An obligation is an item for which the system is accountable: an accepted
 * job, a unit of stock or a lease. A checker ends each one as met, broken or
 * excused. An item is excused if it was not met, or could not be checked, and a
 * recorded event that touched it allows that.
 *
 * A property whose obligations were mostly excused has not held.
 *
 * Threads: any.
 */
#ifndef ORDEAL_ANALYZER_OBLIGATIONS_H
#define ORDEAL_ANALYZER_OBLIGATIONS_H

#include <jansson.h>
#include <stdint.h>

#include "base/buf.h"

struct obligations {
    int64_t met, broken, excused;
};

extern const struct schema obligations_schema;

/* The field 'obligations' of a schema (base/schema.h). */
#define MEMBER_OBLIGATIONS                                                     \
    MEMBER_AT("obligations", obligations, .kind = SCHEMA_STRUCT,               \
              .schema = &obligations_schema, .sparse = true)

/* Returns those of an item of "properties" or "exposure". */
struct obligations obligations_load(const json_t *item);

void obligations_add(struct obligations *sum, const struct obligations *more);
bool obligations_mostly_excused(const struct obligations *o);

/* Appends 'before' and "84 met, 21 excused", unless all were met. */
void obligations_put(struct buf *out, const char *before,
                     const struct obligations *o);

/* Returns "mostly excused (5 met, 21 excused)". The caller frees. */
char *obligations_explain(const struct obligations *o);

/* The remedy for that, unless the checker has a better one. */
#define OBLIGATIONS_REMEDY "lower the rate, or leave more time between faults"

#endif
