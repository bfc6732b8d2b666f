/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Roles with the key "database" (docs/SYSTEM.md). databases.yaml gives
 * such a role its commands; from then on it is a role like any other. 'params'
 * is a system's description, and 'role' has the keys of one of its roles.
 *
 * Threads: any.
 */
#ifndef ORDEAL_SYSTEMS_DATABASES_H
#define ORDEAL_SYSTEMS_DATABASES_H

#include <jansson.h>

#include "base/error.h"

/* Returns the role's read-only entry in databases.yaml, or NULL. */
json_t *database_of(const json_t *role);

/* Adds the keys that the user has left out. The description may be wrong, and a
 * second call changes nothing. */
void databases_add_defaults(json_t *params);

/* Removes the top-level keys that a database does not inherit. */
void database_narrow_to_role(json_t *params, const json_t *role);

/* Checks any role. CONFIG errors. */
int database_check(const json_t *params, const json_t *role, struct error *err);

/* Returns a line "FIRST_LINE LAST_LINE PATH" for each migration that the role's
 * "prepare" must apply, or NULL. With 'announce', it logs their names. */
char *database_plan_migrations(const json_t *params, const json_t *role,
                               bool announce, struct error *err);

#endif
