/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Failure modes: half of a surrogate pair, and numbers that are no character,
 * are no text.
 */
#include "config.h"

#include <errno.h>
#include <string.h>

#include "analyzer/formats/encoding.h"

static const struct {
    enum encoding encoding;
    const char *name;
    unsigned char mark[4]; /* the longer ones first: they begin alike */
    size_t mark_len;
} encodings[] = {
    {ENCODING_UTF32_LE, "UTF-32 (little endian)", {0xff, 0xfe, 0, 0}, 4},
    {ENCODING_UTF32_BE, "UTF-32 (big endian)", {0, 0, 0xfe, 0xff}, 4},
    {ENCODING_BYTES, "UTF-8", {0xef, 0xbb, 0xbf}, 3},
    {ENCODING_UTF16_LE, "UTF-16 (little endian)", {0xff, 0xfe}, 2},
    {ENCODING_UTF16_BE, "UTF-16 (big endian)", {0xfe, 0xff}, 2},
};

#define ENCODING_COUNT (sizeof(encodings) / sizeof(encodings[0]))

const char *
encoding_name(enum encoding encoding)
{
    for (size_t i = 0; i < ENCODING_COUNT; i++)
        if (encodings[i].encoding == encoding)
            return encodings[i].name;
    return "UTF-8";
}

/* Histories begin with ASCII: two characters of it say where the NULs are. */
static enum encoding
sniff_nuls(const char *p, size_t len)
{
    if (len >= 8 && p[0] > 0 && p[4] > 0 && memcmp(p + 1, "\0\0\0", 3) == 0 &&
        memcmp(p + 5, "\0\0\0", 3) == 0)
        return ENCODING_UTF32_LE;
    if (len >= 8 && p[3] > 0 && p[7] > 0 && memcmp(p, "\0\0\0", 3) == 0 &&
        memcmp(p + 4, "\0\0\0", 3) == 0)
        return ENCODING_UTF32_BE;
    if (len >= 4 && p[0] > 0 && p[1] == 0 && p[2] > 0 && p[3] == 0)
        return ENCODING_UTF16_LE;
    if (len >= 4 && p[0] == 0 && p[1] > 0 && p[2] == 0 && p[3] > 0)
        return ENCODING_UTF16_BE;
    return ENCODING_BYTES;
}

enum encoding
encoding_sniff(const char *bytes, size_t len, size_t *ret_mark)
{
    enum encoding encoding;

    *ret_mark = 0;
    for (size_t i = 0; i < ENCODING_COUNT && *ret_mark == 0; i++)
        if (len >= encodings[i].mark_len &&
            memcmp(bytes, encodings[i].mark, encodings[i].mark_len) == 0) {
            *ret_mark = encodings[i].mark_len;
            if (encodings[i].encoding != ENCODING_BYTES)
                return encodings[i].encoding;
        }
    encoding = *ret_mark > 0 ? ENCODING_BYTES : sniff_nuls(bytes, len);
    if (encoding != ENCODING_BYTES || memchr(bytes, '\0', len) != NULL ||
        memchr(bytes, '\n', len) != NULL || memchr(bytes, '\r', len) == NULL)
        return encoding;
    return ENCODING_CR;
}

bool
encoding_open(enum encoding encoding, iconv_t *ret)
{
    static const char *const names[] = {[ENCODING_UTF16_LE] = "UTF-16LE",
                                        [ENCODING_UTF16_BE] = "UTF-16BE",
                                        [ENCODING_UTF32_LE] = "UTF-32LE",
                                        [ENCODING_UTF32_BE] = "UTF-32BE"};
    iconv_t converter =
        names[encoding] == NULL ? NULL : iconv_open("UTF-8", names[encoding]);

    if (converter == (iconv_t)-1)
        return false;
    *ret = converter;
    return true;
}

bool
encoding_decode(iconv_t converter, unsigned char *from, size_t len, char *to,
                size_t size, size_t *ret_used, size_t *ret_made)
{
    char *in = (char *)from, *out = to;

    if (converter == NULL) {
        *ret_used = *ret_made = len < size ? len : size;
        for (size_t i = 0; i < *ret_used; i++)
            to[i] = from[i] == '\r' ? '\n' : (char)from[i];
        return true;
    }
    if (iconv(converter, &in, &len, &out, &size) == (size_t)-1 &&
        errno == EILSEQ)
        return false;
    *ret_used = (size_t)(in - (char *)from);
    *ret_made = (size_t)(out - to);
    return true;
}
