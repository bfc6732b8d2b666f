/* SPDX-License-Identifier: Apache-2.0 */
/*
 * "roles" of a description (docs/SYSTEM.md). Each role becomes a
 * system of its own, a part: the top-level keys with the role's keys over them.
 * Whatever runs on a node uses the part, so no other file handles a key twice.
 * The whole has the union of what its parts offer.
 */
#include "config.h"

#include <string.h>

#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/suggest.h"
#include "systems/databases.h"
#include "systems/program/containers.h"
#include "systems/program/previous.h"
#include "systems/program/program.h"

#define ROLES_HOST_MAX 253 /* RFC 1035 */
#define ROLES_IDLE "exec sleep 100000000"

json_t *
program_copy_uninherited(const json_t *map, unsigned place)
{
    json_t *copy = json_copy((json_t *)map);

    FOR_EACH_KEY (k, place) {
        if ((k->places & AT_TOP) != 0 && (k->places & AT_ROLE) != 0)
            json_object_del(copy, k->name);
    }
    return copy;
}

/* ---- describe ---- */

static json_t *
roles_params(const struct system *whole, const struct role *r)
{
    json_t *params = json_deep_copy(whole->params), *value;
    const char *key;

    previous_narrow_to_role(params, json_get_path(params, ROLES_KEY, r->name));
    database_narrow_to_role(params, json_get_path(params, ROLES_KEY, r->name));
    if (r->port == 0)
        json_object_del(params, "status");
    if (r->job) {
        json_object_del(params, "ports");
        json_object_set_new(params, "start", json_string(ROLES_IDLE));
        json_object_set_new(params, "setup", json_string("in-image"));
    }
    json_object_foreach (json_get_path(whole->params, ROLES_KEY, r->name), key,
                         value) {
        const struct key *k = key_find(AT_ROLE, key);

        if (k == NULL || (k->places & AT_TOP) == 0 ||
            ((k->flags & KEY_MERGED) != 0 &&
             json_object_update(json_object_get(params, key), value) == 0))
            continue;
        json_object_set(params, key, value);
    }
    json_object_set_new(params, "nodes",
                        json_integer(whole->layout.node_count));
    return params;
}

/* One port too many is kept, for program_check_roles() to refuse. */
static void
roles_add_ports(struct system *whole, uint16_t *ports,
                const struct system *part)
{
    for (unsigned p = 0; p < part->port_count; p++) {
        unsigned at = 0;

        while (at < whole->port_count && ports[at] != part->ports[p])
            at++;
        if (at == whole->port_count && at <= NODE_PORT_COUNT_MAX)
            ports[whole->port_count++] = part->ports[p];
    }
}

static void
roles_add_interfaces(struct system *whole, const struct system *part)
{
    if (part->status != NULL)
        whole->status = part->status;
    if (part->data != NULL)
        whole->data = part->data;
    if (part->releases != NULL)
        whole->releases = part->releases;
    if (part->act != NULL)
        whole->act = part->act;
    if (part->members != NULL) {
        whole->members = part->members;
        whole->exits = part->exits;
    }
    if (part->choose_program != NULL) {
        whole->choose_program = part->choose_program;
        whole->which_program = part->which_program;
    }
}

void
program_describe_roles(struct system *s)
{
    const struct layout *l = &s->layout;
    uint16_t *ports =
        arena_alloc(&s->arena, (NODE_PORT_COUNT_MAX + 1) * sizeof(*ports));
    node_set clients = layout_clients(l, 0);

    s->parts = xcalloc(l->role_count, sizeof(*s->parts));
    s->node_counts = UINT64_C(1) << l->node_count;
    s->ports = ports;
    s->port_count = 0;
    s->status = NULL;
    for (unsigned i = 0; i < l->role_count; i++) {
        struct system *part = &s->parts[i];

        part->params = roles_params(s, &l->roles[i]);
        part->role = &l->roles[i];
        program_describe(part, part->role->name);
        if (!part->role->helper)
            roles_add_interfaces(s, part);
    }
    if (clients != 0) {
        const struct system *first = system_at(s, node_set_at(clients, 0));

        roles_add_ports(s, ports, first);
        s->peer_port = first->peer_port;
    }
    for (unsigned i = 0; i < l->role_count; i++)
        roles_add_ports(s, ports, &s->parts[i]);
}

/* ---- check ---- */

/* A key that the role inherits is wrong at the top level. */
static int
roles_wrap_error(const struct system *s, const char *role, struct error *err)
{
    if (err->path_size > 0 && json_object_get(s->params, err->path) != NULL &&
        json_get_path(s->params, ROLES_KEY, role, err->path) == NULL)
        return error_wrap(err, ROLES_KEY ": %.40s", role);
    error_wrap_key(err, role);
    return error_wrap_key(err, ROLES_KEY);
}

static int
roles_check_after(const json_t *map, const struct layout *l,
                  const json_t *after, struct error *err)
{
    json_t *item, *unused;
    const char *name;
    size_t i;

    json_array_foreach ((json_t *)after, i, item) {
        struct suggestion close = {.word = json_string_value(item)};

        if (json_object_get(map, close.word) != NULL ||
            layout_named(l, close.word) != 0)
            continue;
        json_object_foreach ((json_t *)map, name, unused)
            suggest_consider(&close, name);
        error_key(err, close.word, "'after': there is no role '%.40s'%s",
                  close.word, close.text);
        return error_at(err, "after");
    }
    return 0;
}

static bool
roles_is_node_name(const char *name)
{
    return name[0] == 'n' && name[1] != '\0' &&
           name[1 + strspn(name + 1, "0123456789")] == '\0';
}

/* 'taken' has the host names so far, and whether each is an alias. */
static int
roles_claim_host(const struct layout *l, json_t *taken, const char *name,
                 bool alias, struct error *err)
{
    const json_t *earlier = json_object_get(taken, name);

    if (roles_is_node_name(name) || layout_host(l, name) >= 0 ||
        (earlier != NULL && !(alias && json_is_true(earlier))))
        return error_set(err, ERROR_CONFIG,
                         "another node has the host name '%s'", name);
    return json_object_set_new(taken, name, json_boolean(alias));
}

static int
roles_check_aliases(const struct layout *l, json_t *taken, const char *role,
                    const json_t *aliases, struct error *err)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz0123456789._-"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
    bool good = true;
    json_t *alias;
    size_t i;

    json_array_foreach ((json_t *)aliases, i, alias) {
        const char *name = json_string_value(alias);
        size_t len = json_string_length(alias);
        const struct role *r = layout_find(l, role, strlen(role));
        const char *rest = name + strspn(name, letters);

        good = good && len <= ROLES_HOST_MAX &&
               (rest[0] == '\0' ||
                (rest != name && strcmp(rest, "{role_number}") == 0));
        /* It may repeat a name that the node has anyway, or take "n1". */
        if (good && strcmp(name, role) != 0 && !roles_is_node_name(name) &&
            (r == NULL ||
             layout_host(l, name) != (int)node_set_at(r->nodes, 0)) &&
            roles_claim_host(l, taken, name, true, err) < 0)
            return error_wrap_key(err, "aliases");
    }
    return good ? 0
                : error_key(err, "aliases",
                            "'aliases' must be a list of host names");
}

static int
roles_check_keys(const struct system *s, const char *name, const json_t *keys,
                 struct error *err)
{
    const char *group = json_get_string(keys, "group");
    json_auto_t *own = program_copy_uninherited(keys, AT_ROLE);

    if (!json_is_object(keys))
        return error_set(err, ERROR_CONFIG,
                         "it must be a map with the command 'start', or one "
                         "such as {database: postgres}");
    if (json_object_get(keys, "nodes") != NULL)
        return error_key(err, "nodes",
                         "'nodes' belongs at the top level; use 'count'");
    if (keys_check(own, AT_ROLE, err) < 0 ||
        database_check(s->params, keys, err) < 0 ||
        program_check_name(name, false, err) < 0 ||
        roles_check_after(json_object_get(s->params, ROLES_KEY), &s->layout,
                          json_object_get(keys, "after"), err) < 0)
        return -1;
    return group != NULL && program_check_name(group, false, err) < 0
               ? error_wrap_key(err, "group")
               : 0;
}

static int
roles_check_map(const struct system *s, struct error *err)
{
    json_t *map = json_object_get(s->params, ROLES_KEY), *keys;
    json_auto_t *hosts = json_object();
    const char *name;
    uint64_t total = 0;

    if (json_object_size(map) == 0)
        return error_key(err, ROLES_KEY,
                         "'" ROLES_KEY
                         "' must be a map of names to their keys");
    json_object_foreach (map, name, keys) {
        if (roles_check_keys(s, name, keys, err) < 0 ||
            roles_claim_host(&s->layout, hosts, name, false, err) < 0 ||
            roles_check_aliases(&s->layout, hosts, name,
                                json_object_get(keys, "aliases"), err) < 0)
            return roles_wrap_error(s, name, err);
        total += (uint64_t)keys_whole(keys, AT_ROLE, "count");
    }
    if (total > NODE_COUNT_MAX)
        return error_key(err, ROLES_KEY,
                         "the roles have %llu nodes; the limit is %d",
                         (unsigned long long)total, NODE_COUNT_MAX);
    if (json_object_get(s->params, "nodes") != NULL &&
        json_get_int(s->params, "nodes") != (json_int_t)total)
        return error_key(err, "nodes",
                         "'nodes' differs from the %u nodes of the roles; "
                         "leave it out",
                         (unsigned)total);
    return 0;
}

static int
roles_check_part(const struct system *part, struct error *err)
{
    const struct role *r = part->role;
    json_auto_t *own = program_copy_uninherited(
        json_get_path(part->params, ROLES_KEY, r->name), AT_ROLE);

    if (program_check(part, err) < 0 ||
        program_check_keys(part->params, own, AT_ROLE, err) < 0)
        return -1;
    if (r->job && !container_is(part->params) &&
        json_get_path(part->params, ROLES_KEY, r->name, "setup") == NULL)
        return error_key(err, "job",
                         "a 'job' needs an 'image', or its command as 'setup'");
    if ((r->after & r->nodes) != 0)
        return error_key(err, "after",
                         "'after' has a cycle: the role waits for itself");
    if (r->port == 0 && (r->clients || program_has_status(part)))
        return error_key(err, r->clients ? "clients" : "status",
                         "'%s' needs 'ports'",
                         r->clients ? "clients" : "status");
    return 0;
}

int
program_check_roles(const struct system *s, struct error *err)
{
    const struct layout *l = &s->layout;

    if (roles_check_map(s, err) < 0)
        return -1;
    for (unsigned i = 0; i < l->role_count; i++)
        if (roles_check_part(&s->parts[i], err) < 0)
            return roles_wrap_error(s, l->roles[i].name, err);
    if (layout_clients(l, 0) == 0)
        return error_key(err, ROLES_KEY,
                         "no role gets operations; give one 'ports' and "
                         "'clients: true'");
    if (layout_targets(l, l->node_count) == 0)
        return error_key(err, ROLES_KEY,
                         "every role is a helper, so no fault has a target");
    if (s->port_count > NODE_PORT_COUNT_MAX)
        return error_key(err, ROLES_KEY,
                         "all roles together may have %d different 'ports'",
                         NODE_PORT_COUNT_MAX);
    return 0;
}
