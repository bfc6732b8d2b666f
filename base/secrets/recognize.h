/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes private keys, and credentials that were never declared. */
#ifndef ORDEAL_BASE_SECRETS_RECOGNIZE_H
#define ORDEAL_BASE_SECRETS_RECOGNIZE_H

#include <stddef.h>

/* Bytes that two successive pieces of a file must share for secrets_key. */
#define SECRETS_OVERLAP_BYTES 128

/*
 * Strict, for texts we write: the armour of a private key, complete or not.
 * (A console that prints "-----BEGIN SSH HOST KEY KEYS-----" with the public
 * keys of a guest holds no secret.)
 */
bool secrets_marker(const void *data, size_t len);

/*
 * Exact, for files that were collected: the armour of a private key with key
 * material behind it.  A core dump of a program that merely knows the words
 * (every one that links a TLS library) is evidence, not a secret.
 */
bool secrets_key(const void *data, size_t len);

/* For a user's whole file: also a key in DER, in a program's strings or in a
 * kubeconfig. */
bool secrets_any_key(const void *data, size_t len);

/* A private key of age, or a JSON Web Key. */
bool secrets_text_key(const char *text, size_t len);

/* Returns whether files of this name exist to hold credentials. */
bool secrets_file_name(const char *name);

bool secrets_is_text(const void *data, size_t len);

/* Overwrites the values of settings such as "password: x" with '*'. Returns
 * whether there was one. */
bool secrets_mask_settings(char *text, size_t len);

/* Likewise for PASSWORD 'x' and IDENTIFIED BY 'x'. */
bool secrets_mask_sql(char *text, size_t len);

/* Whether the whole value of this setting is one. A template is none. */
bool secrets_is_credential(const char *name, const char *value);

/* Returns what follows "Bearer" or "Basic" in the value of an Authorization. */
const char *secrets_skip_scheme(const char *name, const char *value);

/* Keeps the ASCII of UTF-16, and returns the new length. */
size_t secrets_narrow(char *data, size_t len);

/* ---- spans.c ---- */

typedef void secrets_found_fn(const char *text, size_t at, size_t len,
                              void *context);

/* Reports each credential in a URL, a setting or SQL. */
void secrets_find(const char *text, secrets_found_fn *found, void *context);

/* Reports those that only their place marks, as in pgpass or a list of users.
 * In a text that does not exist to hold secrets, most would be none. */
void secrets_find_in_private(const char *text, secrets_found_fn *found,
                             void *context);

/* Whether a variable should travel as a secret, where a needless one costs
 * little. One of a private file also does unless its value is ordinary. */
bool secrets_may_hold(const char *name, const char *value, bool is_private);

/* ---- values.c ---- */

/* Whether it is so short or so plain a word that it occurs by chance. */
bool secrets_is_common(const char *value);

/* Whether it is a number, a name, an address or a short title. */
bool secrets_is_ordinary(const char *value);

/* Whether it is a sentence, or a dotted name without digits. */
bool secrets_is_label(const char *value);

/* Whether further settings follow the value, as in "db user=app". */
bool secrets_is_list(const char *value);

bool secrets_looks_random(const char *value);

#endif
