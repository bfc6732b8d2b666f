/* SPDX-License-Identifier: Apache-2.0 */
/* Gaps and roles as gate.json and hunt.json have them. */
#include "config.h"

#include <stdio.h>

#include "base/json-get.h"
#include "harness/suites/ledger/gaps.h"

static const char *const gap_kinds[] = {[GAP_FAILOVER] = "failover",
                                        [GAP_PRIMARY] = "primary",
                                        [GAP_ROLE] = "role",
                                        [GAP_HOST] = "host",
                                        [GAP_PROMISE] = "promise"};

/* "text" is a whole sentence. */
static json_t *
gap_to_json(const struct gap *g)
{
    if (g->name[0] == '\0')
        return json_pack("{s:s, s:s}", "gap", gap_kinds[g->kind], "text",
                         g->text);
    return json_pack("{s:s, s:o, s:s, s:s, s:s*}", "gap", gap_kinds[g->kind],
                     "text",
                     json_sprintf("not tested: %s: %s", g->name, g->text),
                     "name", g->name, "why", g->text, "property",
                     g->property[0] == '\0' ? NULL : g->property);
}

json_t *
gaps_to_json(const struct gaps *gaps)
{
    json_t *list = json_array();

    for (size_t i = 0; i < gaps->count; i++)
        json_array_append_new(list, gap_to_json(&gaps->items[i]));
    return list;
}

struct gaps
gaps_from_json(const json_t *list)
{
    struct gaps gaps = {0};

    while (gaps.count < json_array_size(list) &&
           gaps.count < ARRAY_LEN(gaps.items)) {
        const json_t *item = json_array_get(list, gaps.count);
        struct gap *g = &gaps.items[gaps.count++];

        while (g->kind < GAP_PROMISE &&
               !json_get_is(item, "gap", gap_kinds[g->kind]))
            g->kind++;
        snprintf(g->name, sizeof(g->name), "%s", json_get_text(item, "name"));
        snprintf(g->property, sizeof(g->property), "%s",
                 json_get_text(item, "property"));
        snprintf(g->text, sizeof(g->text), "%s",
                 json_get_string_or(item, "why", json_get_text(item, "text")));
    }
    return gaps;
}

json_t *
gap_roles_to_json(const struct gap_roles *roles)
{
    json_t *list = json_array();

    for (size_t i = 0; i < roles->count; i++)
        json_array_append_new(list, json_string(roles->names[i]));
    return list;
}

struct gap_roles
gap_roles_from_json(const json_t *list)
{
    struct gap_roles roles = {0};

    for (; roles.count < json_array_size(list) &&
           roles.count < ARRAY_LEN(roles.names);
         roles.count++)
        snprintf(roles.names[roles.count], sizeof(roles.names[0]), "%s",
                 json_string_value(json_array_get(list, roles.count)) ?: "");
    return roles;
}
