/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the error text of another program is about. Texts are compared as words
 * in lower case, so "NotLeaderError", "not_leader" and "not leader" are alike,
 * and "addressList" has no "ssl".
 *
 * Threads: any.
 */
#ifndef ORDEAL_BASE_TEXT_PHRASES_H
#define ORDEAL_BASE_TEXT_PHRASES_H

/* Returns whether one of the phrases begins at a word of the text's first 1,000
 * bytes. A phrase that ends with a space also ends with a word. The list ends
 * with NULL. */
bool text_has_phrase(const char *text, const char *const phrases[]);

/* A timeout, a watchdog, an expired lease. */
bool text_names_timing(const char *text);
/* A full disk, or a quota. */
bool text_names_space(const char *text);
/* EOPNOTSUPP. */
bool text_names_unsupported(const char *text);
/* A conflict or an overload, which load alone can cause. */
bool text_names_contention(const char *text);
/* One of these, or what else faults cause in a healthy system: a lost
 * connection, a missing leader, a shutdown. */
bool text_names_outage(const char *text);
/* What a starved host can cause: a timeout, an overload, a lost peer. A daemon
 * that only says that it aborts or has become unavailable names none. */
bool text_names_starvation(const char *text);
/* Anything that went wrong: "cannot", "invalid", "corrupt". */
bool text_names_failure(const char *text);

enum named_limit { LIMIT_NONE, LIMIT_FILES, LIMIT_MEMORY, LIMIT_FILE_SIZE };
/* The limit of a process that the text says was reached. */
enum named_limit text_names_limit(const char *text);

#endif
