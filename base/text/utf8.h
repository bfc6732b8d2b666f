/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Cuts text between two characters of UTF-8. The text need not be valid.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_BASE_TEXT_UTF8_H
#define ORDEAL_BASE_TEXT_UTF8_H

#include <stddef.h>

/* Returns whether the byte continues a character. */
static inline bool
utf8_continues(char byte)
{
    return ((unsigned char)byte & 0xc0) == 0x80;
}

/* Returns how many of 'len' bytes to keep: at most 'max', whole characters. */
static inline size_t
utf8_cut(const char *text, size_t len, size_t max)
{
    if (len <= max)
        return len;
    while (max > 0 && utf8_continues(text[max]))
        max--;
    return max;
}

/* Returns the length of a string's first 'count' characters, or of all. */
static inline size_t
utf8_span(const char *text, size_t count)
{
    size_t at = 0;

    while (text[at] != '\0' && (utf8_continues(text[at]) || count-- > 0))
        at++;
    return at;
}

#endif
