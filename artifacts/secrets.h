/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes private keys, and credentials that were never declared. */
#ifndef ORDEAL_ARTIFACTS_SECRETS_H
#define ORDEAL_ARTIFACTS_SECRETS_H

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

#endif
