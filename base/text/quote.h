/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Quoting for what is rendered.  Input is data from outside: any bytes; what is
 * not UTF-8 or not allowed in the target becomes U+FFFD.
 */
#ifndef ORDEAL_BASE_TEXT_QUOTE_H
#define ORDEAL_BASE_TEXT_QUOTE_H

#include "base/buf.h"

/* XML 1.0 character data or attribute value (in double quotes). */
void text_xml(struct buf *out, const char *text);

/* One cell of a Markdown table, or one line: no breaks, nothing special. */
void text_markdown(struct buf *out, const char *text);

/* One line of plain text: no control characters. */
void text_plain(struct buf *out, const char *text, size_t len);

/* One word of a POSIX shell, in single quotes. */
void text_shell(struct buf *out, const char *text);
/* The same, but without quotes where it needs none. */
void text_shell_word(struct buf *out, const char *text);

/* Percent-encodes each byte that is neither unreserved nor in 'kept'. */
void text_url(struct buf *out, const char *text, const char *kept);

#endif
