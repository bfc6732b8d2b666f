/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "systems/functions.h"
#include "workloads/grant.h"

/* The driver adds fields of its own. */
#define GRANT_ARGUMENTS_MAX (FIELDS_MAX - 8)

void
grant_carry_as(const json_t *grant, const char *field, const char *name,
               struct arena *a, struct fields *args)
{
    const json_t *json = json_object_get(grant, field);
    struct value value;

    if (json != NULL && fields_get(args, name) == NULL &&
        args->count < GRANT_ARGUMENTS_MAX &&
        value_from_json(a, json, &value, &(struct error){0}) == 0)
        fields_set(a, args, arena_strdup(a, name), value);
}

void
grant_carry(const json_t *grant, struct arena *a, struct fields *args)
{
    const char *name;
    json_t *unused;

    json_object_foreach ((json_t *)grant, name, unused)
        if (functions_carry(name))
            grant_carry_as(grant, name, name, a, args);
}

void
grant_update(json_t *grant, const struct fields *renewal)
{
    json_auto_t *news = fields_to_json(renewal);

    json_object_del(news, "value");
    json_object_update(grant, news);
}
