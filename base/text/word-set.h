/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds many words in one pass over a text, in any case of ASCII. Each line of
 * each log is searched for some eighty, and nearly all lines have none.
 *
 * Threads: any, once all words are added.
 */
#ifndef ORDEAL_BASE_TEXT_WORD_SET_H
#define ORDEAL_BASE_TEXT_WORD_SET_H

#include <stdint.h>

#define WORD_SET_WORDS_MAX 255
#define WORD_SET_HASH_BITS 12

/* Zeroed, it is empty. Words are chained by their first three bytes; the index
 * 0 ends a chain. */
struct word_set {
    uint8_t first[1 << WORD_SET_HASH_BITS];
    struct word_set_word {
        const char *text;
        uint32_t groups;
        uint16_t len;
        uint8_t next;
    } words[1 + WORD_SET_WORDS_MAX];
    unsigned count;
};

/* Borrows the words, which have at least three bytes. The list ends with NULL.
 * 'groups' has bits of the caller's choice. */
void word_set_add(struct word_set *s, const char *const words[],
                  uint32_t groups);

/* Returns the groups of all words that the text contains. */
uint32_t word_set_find(const struct word_set *s, const char *text);

#endif
