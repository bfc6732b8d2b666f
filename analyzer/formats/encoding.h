/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Text that is no UTF-8, made into it: what PowerShell's '>' and Windows'
 * editors write (UTF-16), UTF-32, and lines that end in CR alone.
 *
 *   encoding_sniff (the first bytes) -> encoding_decode (all of them) ...
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_ANALYZER_FORMATS_ENCODING_H
#define ORDEAL_ANALYZER_FORMATS_ENCODING_H

#include <iconv.h>
#include <stddef.h>

enum encoding {
    ENCODING_BYTES, /* UTF-8, or no text: left as it is */
    ENCODING_CR,    /* UTF-8 whose lines end in CR */
    ENCODING_UTF16_LE,
    ENCODING_UTF16_BE,
    ENCODING_UTF32_LE,
    ENCODING_UTF32_BE,
};

/* Enough of a look: a line ends long before. */
#define ENCODING_SNIFF_BYTES ((size_t)4096)

/* By the byte order mark, or else by where the NULs of plain ASCII stand.
 * *ret_mark is the length of the mark, which is no part of the text. */
enum encoding encoding_sniff(const char *bytes, size_t len, size_t *ret_mark);

/* "UTF-16 (little endian)". */
const char *encoding_name(enum encoding encoding);

/* The converter for encoding_decode, to be closed with iconv_close; NULL for
 * ENCODING_CR.  False and errno: the C library lacks it. */
bool encoding_open(enum encoding encoding, iconv_t *ret);

/*
 * Makes UTF-8 of as many whole characters as there are and as 'to' has room
 * for.  *ret_used and *ret_made count bytes; both stay 0 when 'from' ends in
 * the middle of its first character.  False: these bytes are no such text.
 */
bool encoding_decode(iconv_t converter, unsigned char *from, size_t len,
                     char *to, size_t size, size_t *ret_used, size_t *ret_made);

#endif
