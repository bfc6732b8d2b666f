/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The secrets that this process knows, and their removal from text. A secret is
 * recognized whole, or by any 16 consecutive bytes of it, so that a message
 * that cuts it off does not leak the rest. Any of its bytes may be escaped as
 * in a URL, HTML or JSON.
 *
 * Threads: any.
 */
#ifndef ORDEAL_BASE_TEXT_REDACT_H
#define ORDEAL_BASE_TEXT_REDACT_H

#include <stddef.h>

#define REDACT_SECRET_MIN                                                      \
    8 /* shorter ones occur by chance, and are ignored                         \
       */
#define REDACT_WINDOW 16
#define REDACT_NAME_CHARS "abcdefghijklmnopqrstuvwxyz_-"

/* Also adds each line of the secret. */
void redact_add(const char *secret, size_t len);
/* Adds only the whole text, such as an encoding of a secret. */
void redact_add_form(const char *secret, size_t len);
bool redact_has_secrets(void);

/* Keeps this name or path whole wherever it occurs, even if a secret is a part
 * of it: Ordeal reads it back. */
void redact_keep(const char *text);

/* Each overwrites bytes with '*', and returns whether it did: those of known
 * secrets, those of the credentials in URLs, or both. */
bool redact_known(char *text, size_t len);
bool redact_urls(char *text, size_t len);
bool redact(char *text, size_t len);

/* As redact(), but UTF-8 stays valid. */
bool redact_value(char *text, size_t len);

/* Whether it has only lowercase letters, '_' and '-', as Ordeal's names do. */
bool redact_is_name(const char *text);

/*
 * Adds the material of PEM private keys in the text, also where a logger has
 * prefixed the lines. '*state' starts as 0, and carries an unfinished key to
 * the next lines of the same file.
 */
void redact_learn_keys(const char *text, size_t len, unsigned *state);

/* Learns from one line of a log, and redacts it and the armour of a key. */
void redact_log_line(char *line, size_t len, unsigned *state);

#endif
