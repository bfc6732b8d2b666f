/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches the small files of a node's directory in one archive. */
#ifndef ORDEAL_SYSTEMS_PROGRAM_SMALL_FILES_H
#define ORDEAL_SYSTEMS_PROGRAM_SMALL_FILES_H

#include <jansson.h>

#include "remote/remote.h"

/* Copies files of the directory 'from' into the host's directory 'to'. The keys
 * of 'wanted' are their names. It deletes the key of each file that arrived, so
 * the caller fetches the others, and learns why they fail. */
void small_files_get(struct remote *r, const char *from, json_t *wanted,
                     const char *to);

#endif
