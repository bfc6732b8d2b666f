/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The tokens that the grants of locks and reservations return. An integer is a
 * fencing token, whatever its size and also as text, unless the key "tokens" of
 * system.yaml says that it is a handle.
 *
 * Threads: as for the table.
 */
#ifndef ORDEAL_ANALYZER_TABLE_TOKENS_H
#define ORDEAL_ANALYZER_TABLE_TOKENS_H

#include "analyzer/formats/token.h"
#include "analyzer/table/table.h"

/* While building: returns the token of a grant, as the 'created' of its
 * answer's details. */
struct number token_decode(struct table *t, const struct event *e);

/* Returns the token of a response, which may be NULL. */
__int128 token_of(const struct table *t, const struct answer *a);

/* Returns whether the user has declared the tokens as this kind. */
bool tokens_are(const struct table *t, const char *kind);

/* Returns whether the history has tokens, and they must rise. */
bool tokens_must_rise(const struct table *t);

#endif
