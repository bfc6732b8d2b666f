/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The tokens that the grants of locks and reservations return. An integer is a
 * fencing token, whatever its size and also as text, unless the key "tokens" of
 * system.yaml says that it is a handle.
 *
 * Without that key, tokens are exempt only if nothing in them suggests an order
 * (tokens_may_be_handles). How often they fail to rise does not matter.
 *
 * Threads: as for the table.
 */
#ifndef ORDEAL_ANALYZER_TABLE_TOKENS_H
#define ORDEAL_ANALYZER_TABLE_TOKENS_H

#include "analyzer/table/table.h"

#define TOKEN_DIGITS_MAX 38
/* These are below all tokens: there is none, or it is not an integer. */
#define TOKEN_NONE (-((__int128)1 << 65))
#define TOKEN_OPAQUE (TOKEN_NONE + 1)

struct token_text {
    char s[TOKEN_DIGITS_MAX + 2];
};

/* Returns the integer that the digits spell, or TOKEN_OPAQUE. */
__int128 token_parse(const char *text, size_t len);
struct token_text token_format(__int128 token);

/* While building: returns the token of a grant, as the 'created' of its
 * answer's details. */
struct number token_decode(struct table *t, const struct event *e);

/* Returns the token of a response, which may be NULL. */
__int128 token_of(const struct table *t, const struct answer *a);

/* Returns whether the user has declared the tokens as this kind. */
bool tokens_are(const struct table *t, const char *kind);

/* Returns whether the tokens are undeclared, and are not integers, or are the
 * clients' own names, or are distinct and scattered like random numbers. */
bool tokens_may_be_handles(const struct table *t);

#endif
