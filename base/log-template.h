/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reduces a log line to its template, which is the same for all lines that one
 * logging statement writes, on any node and at any time.
 *
 *   2026-01-31 23:59:59.120 INFO n2 became leader at term 7
 *   INFO # became leader at term #
 */
#ifndef ORDEAL_BASE_LOG_TEMPLATE_H
#define ORDEAL_BASE_LOG_TEMPLATE_H

#include <stddef.h>

#define LOG_TEMPLATE_MAX 200 /* bytes, with the NUL */

/*
 * Takes the "msg" or "message" of a JSON line or the msg="..." of a logfmt
 * line, else the whole line. '#' replaces each word that contains a digit (so
 * also timestamps, addresses and the node names n1, n2, ...), hex strings, and
 * the names in dates. Masks with only punctuation between them become one, and
 * a leading one is dropped. Colors and repeated white space are removed.
 *
 * 'line' is any 'len' bytes. The template is valid UTF-8 without control
 * characters, cut to fit, and empty if the line has no words. Returns 'ret'.
 */
const char *log_template(const char *line, size_t len,
                         char ret[static LOG_TEMPLATE_MAX]);

/* The same, but it keeps the small numbers that name states: "state 2->3". */
const char *log_event_template(const char *line, size_t len,
                               char ret[static LOG_TEMPLATE_MAX]);

/* Whether the line or either template contains the pattern, in which '*'
 * matches any text and no other character is special. */
bool log_line_matches(const char *pattern, const char *line, size_t len);

#endif
