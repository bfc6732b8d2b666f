/* SPDX-License-Identifier: Apache-2.0 */
/* Compose files and Kubernetes manifests on the command line. */
#ifndef ORDEAL_HARNESS_CLI_IMPORT_H
#define ORDEAL_HARNESS_CLI_IMPORT_H

#include "systems/compose/compose.h"

#define IMPORT_CONNECT_HELP                                                    \
    "of a compose file or manifests, the service that gets operations: "       \
    "[PROTOCOL://][USER@]SERVICE[:PORT][/DATABASE]"

/* Whether it is a compose file or has manifests, or is a directory with either
 * and no system.yaml. */
bool import_is_foreign(const char *path);

/* Writes DIR/system.yaml with the notes as comments, and its files. */
int import_save(const char *dir, const struct compose_result *r,
                struct error *err);

/* Imports into the cache, and prints the notes. Returns the directory. */
char *import_for_run(const char *path, const char *connect, struct error *err);

#endif
