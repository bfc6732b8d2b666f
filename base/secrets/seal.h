/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps what the masks of a file have overwritten, for a file that Ordeal must
 * read back exactly, such as the recording of a disk. The bytes lie beside it,
 * encrypted with a key that stays in this user's cache.
 *
 * Threads: any.
 */
#ifndef ORDEAL_BASE_SECRETS_SEAL_H
#define ORDEAL_BASE_SECRETS_SEAL_H

#include <stddef.h>

#include "base/error.h"

#define SEAL_SUFFIX ".sealed"

/* Call it before 'masked', which has the file's length, replaces the file. */
[[nodiscard]] int seal_write(const char *path, const char *masked, size_t len,
                             struct error *err);

/* Returns the path of the file as it was: 'path', or a new file 'copy'. CONFIG:
 * another key has sealed it. */
[[nodiscard]] const char *seal_restore(const char *path, const char *copy,
                                       struct error *err);

#endif
