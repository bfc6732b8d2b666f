/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Known findings: signatures (harness/gate/signature.h) that a system's owners
 * have accepted, in a YAML list beside the system (docs/GATE.md).
 *
 *   - signature: "linearizable: register"    '*' matches any text
 *     link: https://example.org/issues/17
 *     expires: 2027-03-31                    optional: its last day, in UTC
 *     note: asynchronous replication         optional
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_LEDGER_KNOWN_H
#define ORDEAL_HARNESS_LEDGER_KNOWN_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"

#define KNOWN_FILE "known-findings.yaml"

/* The file of a system as --system names it. It need not exist; a system that
 * ships has its file in the working directory. The caller frees. */
char *known_path(const char *system);

/*
 * Returns the checked list as a new reference: 'file' (from --known) must
 * exist; without it that of the system (may be NULL), or an empty list. CONFIG.
 */
json_t *known_load(const char *file, const char *system, struct error *err);

bool known_matches(const json_t *entry, const char *signature);
bool known_expired(const json_t *entry, int64_t wall_ns);

/* The first entry that matches and has not expired; NULL: a new finding. */
json_t *known_find(const json_t *known, const char *signature, int64_t wall_ns);

#endif
