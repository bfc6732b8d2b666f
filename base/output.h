/* SPDX-License-Identifier: Apache-2.0 */
/* Where bundles go: --output, $ORDEAL_OUTPUT, or "runs". */
#ifndef ORDEAL_BASE_OUTPUT_H
#define ORDEAL_BASE_OUTPUT_H

#include <stdbool.h>

/* 'given' may be NULL.  Borrowed from it, the environment, or static. */
const char *output_directory(const char *given);

/* For a command without a bundle: stores the path of the latest in *ret, names
 * it on standard error, and returns 1. Returns 0 if there is none. */
int output_latest(const char *given, char **ret);

/* Returns whether that directory has an entry of this name for itself. */
bool output_name_is_reserved(const char *name);

#endif
