/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The key "protocol" of a description (docs/CLIENTS.md): a client
 * program of systems/protocols, with its options and its defaults for the other
 * keys.
 *
 * 'params' is the description. Threads: any.
 */
#ifndef ORDEAL_SYSTEMS_PROGRAM_PROTOCOL_H
#define ORDEAL_SYSTEMS_PROGRAM_PROTOCOL_H

#include "systems/system.h"

#define PROTOCOL_KEY "protocol"

/* Returns protocols.yaml, which is read-only. */
json_t *protocol_table(void);

/* NULL: it has none. */
const char *protocol_name(const json_t *params);

/* Adds the keys that the description leaves out. Idempotent. */
void protocol_add_defaults(json_t *params);

int protocol_check(const json_t *params, struct error *err);

/* Returns all options, with secrets still as references; a new object. */
json_t *protocol_options(const json_t *params);
/* Returns that key of the description, or else the protocol's limit, or 0. */
int64_t protocol_value_bytes_max(const json_t *params);

/* Returns the shell command that becomes a Python program of systems/, or
 * says that there is no Python for it. */
char *protocol_python(const char *program, const char *arguments);

/* Returns a reference to the client program's workers (workers.h), or NULL if
 * the description has no protocol, or one of declared requests. */
struct workers *protocol_workers(const json_t *params);

/* Lets the client program check its driver and its options. While the caller
 * holds protocol_workers(), later clients need not load the driver again. */
int protocol_probe(const struct system *s, struct error *err);

/* Returns "postgres" for "postgresql", and any other word as it is. */
const char *protocol_resolve_alias(const char *word);

#endif
