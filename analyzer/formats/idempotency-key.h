/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The field that --idempotency-key names. It may stand beside the value, in it,
 * or deeper, as in a map of headers. It is not part of what a model reads.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_ANALYZER_FORMATS_IDEMPOTENCY_KEY_H
#define ORDEAL_ANALYZER_FORMATS_IDEMPOTENCY_KEY_H

#include "analyzer/formats/format.h"

/* Removes the outermost field of this name from the map, and returns its value
 * as text in the arena. Returns NULL if it is missing, nil or empty. */
const char *idempotency_key_remove(struct arena *a, const char *name,
                                   struct tree *map);

/* Returns whether a field with this name says whose key it is. */
bool idempotency_key_is_scope(const struct tree *name);

/* Makes the key, which may be NULL, the operation id of a mutation. */
void idempotency_key_apply(struct arena *a, const char *key, struct record *r);

#endif
