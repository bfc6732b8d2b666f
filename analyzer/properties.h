/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The properties that a result claims. A property has held only if the history
 * has opportunities for it: observations that a system with that bug would have
 * got wrong. docs/dev/SOUNDNESS.md defines them, and docs/schemas/analysis.json
 * has the items of a result's "properties".
 *
 * Threads: any.
 */
#ifndef ORDEAL_ANALYZER_PROPERTIES_H
#define ORDEAL_ANALYZER_PROPERTIES_H

#include <jansson.h>
#include <stdint.h>

#include "analyzer/checkers.h"
#include "analyzer/obligations.h"
#include "base/buf.h"

struct opportunities;
struct response;

/* The key in "by_fault" of the opportunities that no fault put at risk. */
#define PROPERTY_NO_FAULT "none"

/* In "untested_for": faults that any claim about data must meet, or name. */
#define PROPERTY_PARTITIONS "partitions"
#define PROPERTY_RESTARTS "restarts"

/* The text about all properties of a result fits into this size. */
#define PROPERTIES_TEXT_MAX (64u << 10)

/* The properties that models or several checkers decide. */
enum property {
    PROPERTY_LINEARIZABLE,
    PROPERTY_ISOLATION,
    PROPERTY_STALE_READ,
    PROPERTY_LOST_WRITE,
    PROPERTY_DURABILITY,
    PROPERTY_COMPARE_AND_SET,
    PROPERTY_DOUBLE_ALLOCATION,
    PROPERTY_MUTUAL_EXCLUSION,
    PROPERTY_UNIQUE_IDS,
    PROPERTY_DUPLICATE_DELIVERY,
    PROPERTY_DUPLICATE_EXECUTION,
    PROPERTY_UPGRADE,
    PROPERTY_FUNCTIONS,
    /* From here on, each checker has a number for the property that it
       declares. */
    PROPERTY_OWN,
    PROPERTY_COUNT = PROPERTY_OWN + CHECKERS_MAX,
};

/* For sets of the properties that have a name above. */
#define PROPERTY_BIT(name) (UINT32_C(1) << PROPERTY_##name)
#define PROPERTY_BITS_LOSS (PROPERTY_BIT(LOST_WRITE) | PROPERTY_BIT(DURABILITY))
bool property_in(enum property p, uint32_t set);

enum property_flag {
    /* A property has exactly one of these three scopes. */
    PROPERTY_OF_DATA = 1 << 0,    /* it rests on what clients saw of the data */
    PROPERTY_OF_RUN = 1 << 1,     /* it is about a workload's run as a whole */
    PROPERTY_OF_CLUSTER = 1 << 2, /* it does not depend on the clients */
    /* A brief report names it as untested even if it is not promised. */
    PROPERTY_MAJOR = 1 << 3,
    /* It is promised whenever its checker runs. */
    PROPERTY_PROMISED = 1 << 4,
    /* It is not listed if its checker is not applicable. */
    PROPERTY_OPTIONAL = 1 << 5,
    /* It has no meaning on one node. */
    PROPERTY_NEEDS_PEERS = 1 << 6,
    /* A state that never changes satisfies it. */
    PROPERTY_NEEDS_CHANGE = 1 << 7,
    /* A model that decides it stands for nothing stronger, so each anomaly of
     * the model violates it. */
    PROPERTY_WHOLE_MODEL = 1 << 8,
    /* A lost write violates it. */
    PROPERTY_NO_LOSS = 1 << 9,
    /* A stale read violates it. */
    PROPERTY_FRESH = 1 << 10,
    /* Its checker counts the opportunities while it checks. */
    PROPERTY_COUNTED_IN_CHECK = 1 << 11,
};

enum property_state {
    PROPERTY_HELD,
    PROPERTY_UNTESTED,
    PROPERTY_VIOLATED,
    PROPERTY_UNKNOWN,
};
extern const char *const property_state_names[]; /* NULL-terminated */

struct property_info {
    const char *id;              /* in files: "stale_read" */
    const char *text;            /* as a claim: "no stale read" */
    const char *reason, *remedy; /* the defaults, if it is untested */
    unsigned flags;
    /* A checker's own property has one of these, or PROPERTY_COUNTED_IN_CHECK.
     * 'count' reports the opportunities of o->table. 'tested_by' returns
     * whether a response of the reference API is one. */
    void (*count)(struct opportunities *o, enum property p);
    bool (*tested_by)(const struct response *r);
};

/* Returns a zeroed struct for a number without a property. */
const struct property_info *property_info(enum property p);

/* Returns whether the property has one of the flags. */
bool property_has(enum property p, unsigned flags);

/* Returns the first property from 'from' on that has one of the flags, or
 * PROPERTY_COUNT. */
enum property property_next(enum property from, unsigned flags);

#define FOR_EACH_PROPERTY(p, flags)                                            \
    for (enum property p = property_next(0, flags); p < PROPERTY_COUNT;        \
         p = property_next(p + 1, flags))

/* Returns PROPERTY_COUNT for an unknown id. */
enum property property_find(const char *id);

/* Returns whether the property is about the workload's data. The others get an
 * opportunity from a fault even if no client did anything useful under it. */
bool property_concerns_data(const char *id);

/* Returns a property's text in a form that claims nothing: "stale read". */
const char *property_subject(const char *text);

/* Returns whether an item's "untested_for" has the name. */
bool property_is_untested_for(const json_t *item, const char *name);

/* Returns an item's "untested_for" without partitions and restarts. New
 * reference. */
json_t *property_untested_parts(const json_t *item);

/* Appends "linearizable (412), no lost write (90)", or "nothing". */
void properties_put_held(const json_t *properties, struct buf *out);

/* Appends a line "PREFIXdurability: REASON; REMEDY" for each reason that left
 * properties untested. Minor ones that are not promised need 'all'. */
void properties_put_untested(const json_t *properties, bool all,
                             const char *prefix, struct buf *out);

#endif
