/* SPDX-License-Identifier: Apache-2.0 */
/* The variables of compose files, as the Compose Specification has them. */
#ifndef ORDEAL_SYSTEMS_COMPOSE_VARIABLES_H
#define ORDEAL_SYSTEMS_COMPOSE_VARIABLES_H

#include <jansson.h>

#include "base/error.h"

/* All borrowed. The two arrays collect what was used, and may be NULL. */
struct variables {
    json_t *defined; /* by .env; the environment overrides them */
    json_t *secrets; /* each variable may be one: [NAME, VALUE, FILE] */
    json_t *unset;   /* the names that were expanded to nothing */
};

/* Returns NULL if the variable is not set. */
const char *variables_get(struct variables *v, const char *name);
/* Replaces ${NAME} and its other forms in all strings of the value. */
int variables_interpolate(struct variables *v, json_t *value,
                          struct error *err);
/* Adds the variables of an env file to 'into'. */
int variables_read(struct variables *v, const char *path, json_t *into,
                   struct error *err);

#endif
