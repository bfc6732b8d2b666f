/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The key "workloads" of a system (docs/WORKLOADS.md), as far as
 * systems need to know it. workloads/own checks and runs the declarations.
 */
#ifndef ORDEAL_SYSTEMS_OWN_H
#define ORDEAL_SYSTEMS_OWN_H

#include "base/json-get.h"

#define OWN_KEY "workloads"

/* Returns the entry of a workload in a system's parameters, or NULL. */
static inline json_t *
own_declaration(const json_t *params, const char *name)
{
    return name == NULL ? NULL : json_get_path(params, OWN_KEY, name);
}

/* Whether the client program gets functions that the user has named. */
static inline bool
own_has_functions(const json_t *declaration)
{
    return json_object_get(declaration, "operations") != NULL ||
           json_object_get(declaration, "generator") != NULL;
}

static inline bool
own_is_command(const json_t *declaration)
{
    return json_object_get(declaration, "command") != NULL;
}

/* Returns the stock model that it names, or NULL. */
static inline const char *
own_model(const json_t *declaration)
{
    return json_get_is(declaration, "model", "none")
               ? NULL
               : json_get_string(declaration, "model");
}

/* Returns whether the names of its functions and arguments mean nothing to
 * Ordeal. NULL, a stock workload, is fine. */
static inline bool
own_is_opaque(const json_t *declaration)
{
    return declaration != NULL && own_model(declaration) == NULL;
}

/* Whether only test commands use the system, so that it needs no client. */
static inline bool
own_replaces_client(const json_t *params)
{
    json_t *all = json_object_get(params, OWN_KEY), *one;
    const char *name;

    json_object_foreach (all, name, one) {
        if (!own_is_command(one))
            return false;
    }
    return json_object_size(all) > 0 &&
           json_array_size(json_object_get(params, "capabilities")) == 0 &&
           json_object_get(params, "status") == NULL;
}

#endif
