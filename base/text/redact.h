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

enum redact_origin : unsigned char {
    REDACT_FOUND,    /* a part of a secret, or plain text in the user's files */
    REDACT_DECLARED, /* by the user, or issued by a server; or a private key */
};

/* These three are for base/secrets/list.h. The first also adds each line. */
void redact_add(const char *secret, size_t len, enum redact_origin origin);
/* Adds only the whole text, such as an encoding of a secret. */
void redact_add_form(const char *secret, size_t len, enum redact_origin origin);
/* Adds a word that redact() masks only as the value of a credential. */
void redact_add_common(const char *word);
bool redact_has_secrets(void);

/* Keeps this name or path whole wherever it occurs, even if a secret is a part
 * of it: Ordeal reads it back. */
void redact_keep(const char *text);

/* Each overwrites bytes with '*', and returns whether it did: those of known
 * secrets, of declared ones only, of the credentials in URLs, or all. */
bool redact_known(char *text, size_t len);
bool redact_declared(char *text, size_t len);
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
