/* SPDX-License-Identifier: Apache-2.0 */
/* Compose files on the command line (docs/reference/IMAGES.md). */
#ifndef ORDEAL_HARNESS_CLI_IMPORT_H
#define ORDEAL_HARNESS_CLI_IMPORT_H

#include "systems/compose/compose.h"

#define IMPORT_CONNECT_HELP                                                    \
    "of a compose file, the service that gets operations: "                    \
    "[PROTOCOL://][USER@]SERVICE[:PORT][/DATABASE]"

/* Whether it is a compose file, or a directory with one and no system.yaml. */
bool import_is_compose(const char *path);

/* Writes DIR/system.yaml with the notes as comments, and its files. */
int import_save(const char *dir, const struct compose_result *r,
                struct error *err);

/* Imports into the cache, and prints the notes. Returns the directory. */
char *import_for_run(const char *path, const char *connect, struct error *err);

#endif
