/* SPDX-License-Identifier: Apache-2.0 */
/* SHA-256, in hexadecimal. */
#ifndef ORDEAL_BASE_DIGEST_H
#define ORDEAL_BASE_DIGEST_H

#include <jansson.h>
#include <stddef.h>

#define DIGEST_HEX_LEN 64

struct digest {
    char hex[DIGEST_HEX_LEN + 1]; /* "": there is none */
};

struct digest digest_of(const void *data, size_t len);
/* The order of keys does not matter. */
struct digest digest_of_json(const json_t *value);
/* Returns none if the file cannot be read. */
struct digest digest_of_file(const char *path);
/* Copies a digest that was stored; NULL gives none. */
struct digest digest_from_text(const char *hex);

#endif
