/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Values that carry a key, as jepsen.independent writes them.
 *
 * Threads: as calls.h.
 */
#ifndef ORDEAL_ANALYZER_CALLS_KEYING_H
#define ORDEAL_ANALYZER_CALLS_KEYING_H

#include "analyzer/formats/format.h"

enum keying {
    KEYING_UNSEEN,
    KEYING_PAIRS, /* all values so far can be [key value] */
    KEYING_SURE,  /* and one, [key nil], is nothing else */
    KEYING_NAMED, /* or, of reads and removals, the key alone */
    KEYING_BARE,  /* values are values */
    KEYING_WRONG, /* taken for pairs, and are not: to be read again, as bare */
};

struct keyed_record {
    struct record record;
    struct tree rest; /* of [key from to]: what 'record' has as its value */
};

/*
 * 1: *ret is the record with its key apart from its value, and borrows from
 * 'r'; 0: it has none.  'invoke' is what the record completes; NULL: it is an
 * invocation itself.  'in_answers' is the model's (model.h).  CONFIG: some
 * values have keys and some have not, or *keying is now WRONG.
 */
int keying_split(uint8_t *keying, bool in_answers, const struct record *r,
                 const struct record *invoke, struct keyed_record *ret,
                 struct error *err);

#endif
