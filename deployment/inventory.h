/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records what a run tested: versions, command lines, and the hashes of files
 * (docs/HUNT.md). A failure here is logged and changes no
 * verdict.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_INVENTORY_H
#define ORDEAL_HARNESS_DEPLOYMENT_INVENTORY_H

#include "systems/system.h"

/* Writes the hashes of the system's inputs (deployment/inputs.h). */
void inventory_hash(const json_t *params, const char *bundle);

/* Writes the node's commands and the hashes of its configuration into 'dir',
 * and for the first node version.txt. */
void inventory_collect(const struct system_node *n, const char *dir);

/* Adds "system_version", "system_images" and "system_sha256" to 'facts', if
 * they are known. */
void inventory_facts(const char *bundle, json_t *facts);

#endif
