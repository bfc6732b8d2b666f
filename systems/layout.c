/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/json-get.h"
#include "systems/layout.h"

/* Returns a key of the role, or its default from the top level. */
static const json_t *
layout_inherit(const json_t *description, const json_t *keys, const char *key)
{
    const json_t *own = json_object_get(keys, key);

    return own != NULL || json_get_bool(keys, "job")
               ? own
               : json_object_get(description, key);
}

bool
role_is_helper(const json_t *keys)
{
    return json_get_bool(keys, "helper") || json_get_bool(keys, "job");
}

static void
layout_add(struct layout *l, const json_t *description, const char *name,
           const json_t *keys)
{
    json_int_t count = json_object_get(keys, "count") == NULL
                           ? 1
                           : json_get_int(keys, "count");
    const json_t *port =
        json_array_get(layout_inherit(description, keys, "ports"), 0);
    const json_t *peer_port = layout_inherit(description, keys, "peer_port");
    struct role *r = &l->roles[l->role_count];

    if (count < 1 || count > NODE_COUNT_MAX - l->node_count ||
        strlen(name) > ROLE_NAME_MAX)
        return;
    *r = (struct role){.nodes = node_set_all((unsigned)count) << l->node_count,
                       .port = (uint16_t)json_integer_value(port),
                       .peer_port = (uint16_t)json_integer_value(
                           peer_port != NULL ? peer_port : port),
                       .helper = role_is_helper(keys),
                       .job = json_get_bool(keys, "job"),
                       .clients = json_get_bool(keys, "clients")};
    snprintf(r->name, sizeof(r->name), "%s", name);
    snprintf(r->group, sizeof(r->group), "%s",
             json_get_string_or(keys, "group", name));
    l->role_count++;
    l->node_count += (unsigned)count;
}

static void
layout_read_after(struct layout *l, const json_t *map)
{
    struct role *end = l->roles + l->role_count;

    for (struct role *r = l->roles; r < end; r++) {
        json_t *name;
        size_t i;

        json_array_foreach (json_get_path(map, r->name, "after"), i, name)
            if (json_is_string(name))
                r->after |= layout_named(l, json_string_value(name));
    }
    for (const struct role *via = l->roles; via < end; via++)
        for (struct role *r = l->roles; r < end; r++)
            if ((r->after & via->nodes) != 0)
                r->after |= via->after;
}

void
layout_read(const json_t *description, struct layout *ret)
{
    json_t *map = json_object_get(description, ROLES_KEY), *keys;
    const char *name;

    *ret = (struct layout){.role_count = 0};
    json_object_foreach (map, name, keys)
        layout_add(ret, description, name, keys);
    layout_read_after(ret, map);
    if (layout_clients(ret, 0) != 0)
        return;
    for (struct role *r = ret->roles; r < ret->roles + ret->role_count; r++)
        r->clients = r->port != 0 && !r->helper &&
                     json_get_path(map, r->name, "clients") == NULL;
}

/* A list, because tools that sort keys must not change the order. */
json_t *
layout_to_json(const struct layout *l)
{
    json_t *list = json_array();

    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++)
        json_array_append_new(
            list,
            json_pack("{s:s, s:i, s:s, s:b, s:o*}", "name", r->name, "count",
                      (int)node_set_count(r->nodes), "group", r->group,
                      "helper", r->helper, "job", r->job ? json_true() : NULL));
    return list;
}

bool
layout_from_json(const json_t *list, struct layout *ret)
{
    json_t *keys;
    size_t i;

    *ret = (struct layout){.role_count = 0};
    json_array_foreach ((json_t *)list, i, keys)
        layout_add(ret, NULL, json_get_text(keys, "name"), keys);
    return ret->role_count > 0 && ret->role_count == json_array_size(list);
}

const struct role *
layout_role(const struct layout *l, unsigned node)
{
    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++)
        if (node_set_has(r->nodes, node))
            return r;
    return NULL;
}

const struct role *
layout_find(const struct layout *l, const char *name, size_t len)
{
    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++)
        if (strlen(r->name) == len && strncmp(r->name, name, len) == 0)
            return r;
    return NULL;
}

node_set
layout_named(const struct layout *l, const char *name)
{
    node_set nodes = 0;

    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++)
        if (strcmp(r->name, name) == 0 || strcmp(r->group, name) == 0)
            nodes |= r->nodes;
    return nodes;
}

int
layout_host(const struct layout *l, const char *name)
{
    for (unsigned i = 0; i < l->node_count; i++) {
        const struct role *r = layout_role(l, i);
        char host[ROLE_NAME_MAX + 16];

        snprintf(host, sizeof(host), "%.32s-%u", r->name, role_number(r, i));
        if (strcmp(host, name) == 0)
            return (int)i;
    }
    return -1;
}

node_set
layout_targets(const struct layout *l, unsigned count)
{
    node_set nodes = node_set_all(count);

    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++)
        if (r->helper)
            nodes &= ~r->nodes;
    return nodes;
}

node_set
layout_clients(const struct layout *l, unsigned count)
{
    node_set nodes = l->role_count == 0 ? node_set_all(count) : 0;

    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++)
        if (r->clients)
            nodes |= r->nodes;
    return nodes;
}

node_set
layout_group(const struct layout *l, unsigned count, unsigned node)
{
    const struct role *own = layout_role(l, node);
    node_set nodes = own == NULL ? node_set_all(count) : 0;

    for (unsigned i = 0; own != NULL && i < l->role_count; i++)
        if (strcmp(l->roles[i].group, own->group) == 0)
            nodes |= l->roles[i].nodes;
    return nodes;
}
