/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records and the events of our own histories: the one as the other.
 *
 * An event's fields are the record's value, a map.  Fields of these names stand
 * for something else, so that records of any format fit into our histories and
 * come back the same:
 *
 *   value            alone: the value is no map, but this
 *   edn              alone: the value as EDN text, when fields cannot hold it
 *   key, edn-key     the record's key
 *   edn-error        an error that is no text
 *   edn-beside       a map of the fields beside the value, such as a token
 *   operation-id     an operation id that is not 32 hex digits
 *   attempt-of       the operation id of an attempt that is an execution of its
 *                    own (record.unremembered)
 *   refused          true: FAIL tells of the system's state (a failed
 *                    compare-and-set); in our own histories it tells nothing
 *   final-read       true: the read came after all had settled
 *
 * Ids (128 bits) are integers when they fit, else keywords of "#" and 32 hex
 * digits.
 *
 * Events of registers (docs/dev/FORMATS.md) become what other tools'
 * records of registers are: a compare-and-set has the value [expected value],
 * and one that found another value failed, with the error "mismatch" or, where
 * the answer tells what was found, ["mismatch" found].  The lock that guards a
 * run's registers is no part of them: its events are left out.
 *
 * In other runs that only a model judges, a field "value" is the record's value
 * whatever stands beside it, and an answer without one has none.  "client" is
 * left out: who does something is the process.  An "ok" with the "code" of a
 * refusal has failed, and one with any other code but "ok" is indeterminate.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_ANALYZER_FORMATS_ORDEAL_TYPED_H
#define ORDEAL_ANALYZER_FORMATS_ORDEAL_TYPED_H

#include "analyzer/formats/format.h"
#include "analyzer/formats/parse.h"
#include "analyzer/promises.h"
#include "base/history.h"

/* What a record takes from the fields; trees live in 'ps'. */
struct typed {
    struct promises promises; /* of the meta; set by the reader */
    bool drops_versions; /* values have versions that the model does not use */
    struct record_reading reading;
    /* A set that is filled at least once may list an element again, once a
     * fault has begun. */
    bool redelivers, drops_repeats;
    struct tree value, key, error, beside, rest;
};

/* Whether the model has nothing to do with this function. */
static inline bool
typed_ignores(const struct typed *t, const char *function)
{
    if (t->promises.allocations && !t->promises.reservations &&
        strcmp(function, "read") == 0)
        return true;
    return t->promises.registers && t->promises.run &&
           (strcmp(function, "acquire") == 0 ||
            strcmp(function, "release") == 0);
}

/* False: no client's event (a fault, a note).  -1 and 'what': malformed. */
enum typed_status { TYPED_RECORD, TYPED_SKIP, TYPED_ERROR };

/* Names and values of an event's fields as a map in 'ps' become the record's
 * value and the rest; 'r' has its type already. */
enum typed_status typed_fields(struct parse *ps, const struct tree *fields,
                               struct typed *t, struct record *r);
/* The same of a whole event of a binary history (ordeal.c). */
enum typed_status ordeal_record(struct parse *ps, const struct event *e,
                                struct typed *t, struct record *r);
/* An id as a tree. */
struct tree typed_id(struct parse *ps, struct id128 id);

/* The other way.  'a' holds what the event points to; 'e' is zeroed. */
int typed_event(struct arena *a, const struct record *r,
                const struct tree *beside, struct event *ret,
                struct error *err);

/* What the meta of a history says of its events, and of the whole. */
void typed_meta(const json_t *meta, struct typed *t, struct record_file *ret);

#endif
