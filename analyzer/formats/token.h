/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rule for fencing tokens, which runs, imports and models share. A token
 * has an order if it is an integer of 64 bits, signed or not, or a text of up
 * to 38 digits. It must be higher than each one that was granted before it.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_ANALYZER_FORMATS_TOKEN_H
#define ORDEAL_ANALYZER_FORMATS_TOKEN_H

#include "analyzer/formats/values.h"

#define TOKEN_DIGITS_MAX 38
/* These are below all tokens: there is none, or it is not an integer. */
#define TOKEN_NONE (-((__int128)1 << 65))
#define TOKEN_OPAQUE (TOKEN_NONE + 1)

struct token_text {
    char s[TOKEN_DIGITS_MAX + 2];
};

/* Each returns the integer, or TOKEN_OPAQUE. */
__int128 token_parse(const char *text, size_t len);
__int128 token_of_value(const struct values *v, uint32_t number);

/* Returns whether a value without a field name is a token. Readers give an
 * integer from 2^63 as text. */
bool token_is_bare(const struct tree *t);

struct token_text token_format(__int128 token);

static inline bool
token_rises(__int128 earlier, __int128 later)
{
    return later > earlier;
}

#endif
