/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "base/text/word-set.h"

/* Reads three bytes, without the bit in which the cases differ. */
static unsigned
word_set_hash(const char *text)
{
    const unsigned char *t = (const unsigned char *)text;
    uint32_t key = (uint32_t)(t[0] | t[1] << 8 | t[2] << 16) | 0x202020;

    return key * UINT32_C(0x9e3779b1) >> (32 - WORD_SET_HASH_BITS);
}

void
word_set_add(struct word_set *s, const char *const words[], uint32_t groups)
{
    for (; *words != NULL; words++) {
        size_t len = strlen(*words);
        uint8_t *first;

        assert(len >= 3 && s->count < WORD_SET_WORDS_MAX);
        first = &s->first[word_set_hash(*words)];
        s->words[++s->count] =
            (struct word_set_word){*words, groups, (uint16_t)len, *first};
        *first = (uint8_t)s->count;
    }
}

uint32_t
word_set_find(const struct word_set *s, const char *text)
{
    uint32_t groups = 0;

    for (size_t left = strlen(text); left >= 3; left--, text++)
        for (unsigned i = s->first[word_set_hash(text)]; i != 0;
             i = s->words[i].next)
            if (strncasecmp(text, s->words[i].text, s->words[i].len) == 0)
                groups |= s->words[i].groups;
    return groups;
}
