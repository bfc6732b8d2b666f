/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Values as the text that servers get, and servers' text as values. Strings are
 * UTF-8, and a JSON string may contain NUL.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_TEXT_H
#define ORDEAL_SYSTEMS_REQUESTS_TEXT_H

#include <string.h>

#include "systems/requests/pattern.h"

/* The characters of a response that an error quotes. */
constexpr size_t TEXT_QUOTED_MAX = 1000;
constexpr size_t TEXT_UUID_SIZE = 37;

/* Appends JSON without spaces, in ASCII, with the shortest form of a number. */
void text_put_json(struct buf *out, const json_t *value);
/* Appends what such JSON has between the quotes of a string. */
void text_put_escaped(struct buf *out, const char *text, size_t len);
/* Percent-encodes all but the unreserved characters and those in 'safe'. */
void text_put_quoted(struct buf *out, const char *text, size_t len,
                     const char *safe);
void text_put_base64(struct buf *out, const char *data, size_t len);
/* Replaces what is not UTF-8 with U+FFFD. */
void text_put_valid(struct buf *out, const char *data, size_t len);
/* Converts to or from ISO 8859-1. Returns false if a character has no byte. */
[[nodiscard]] bool text_put_latin1(struct buf *out, const char *text);
void text_put_from_latin1(struct buf *out, const char *data, size_t len);

/* Returns a string as it is, and any other value as JSON. */
struct span text_of(struct mempool *p, const json_t *value);
/* The same, but with the words True, False and None. */
struct span text_word_of(struct mempool *p, const json_t *value);
/* Equal texts give equal UUIDs. They look like version 4, which some servers
 * demand. */
void text_uuid(struct span text, char ret[static TEXT_UUID_SIZE]);

static inline struct span
text_span(const char *text)
{
    return (struct span){text, strlen(text)};
}

static inline bool
text_equal(struct span a, struct span b)
{
    return a.len == b.len && memcmp(a.text, b.text, a.len) == 0;
}

static inline bool
text_begins(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Returns whether the word is one of those between the spaces of 'list'. */
bool text_is_among(const char *word, const char *list);
bool text_is_digits(struct span text);
bool text_is_printable(struct span text);
/* Remove white space, or these characters, at both ends. */
struct span text_trim(struct span text);
struct span text_trim_set(struct span text, const char *set);
char *text_lower(struct mempool *p, struct span text);
/* Returns only the letters, in lowercase: "hasmore" for "has_More". */
char *text_letters(struct mempool *p, const char *text);
/* Returns the beginning as one printable line. */
const char *text_one_line(struct mempool *p, struct span text);
struct span text_unquote(struct mempool *p, struct span text);
/* Returns a string, or NULL unless it is the base64 of UTF-8. */
json_t *text_from_base64(struct mempool *p, struct span text);

/* Returns the value, or NULL if it is not JSON. An integer beyond 64 bits with
 * a sign, NaN and Infinity become text. */
json_t *text_parse_json(struct mempool *p, struct span text);

#endif
