/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How services relate: their names, counts, ports, groups and order of start. A
 * compose file does not say which services replicate one another or which run
 * once, so those are guessed, and each guess is a note.
 */
#include "config.h"

#include <ctype.h>
#include <string.h>

#include "harness/provider/provider.h"
#include "systems/compose/import.h"

#define TOPOLOGY_NAME_MAX 24 /* of 32, so that a suffix fits */
#define TOPOLOGY_DIGITS "0123456789"

static bool
topology_lists(const json_t *list, const json_t *value)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (json_equal(json_array_get(list, i), value))
            return true;
    return false;
}

/* Adds the value to the list at 'key' unless it is there, and takes it. */
static void
topology_add(json_t *map, const char *key, json_t *value)
{
    if (json_object_get(map, key) == NULL)
        json_object_set_new(map, key, json_array());
    if (!topology_lists(json_object_get(map, key), value))
        json_array_append(json_object_get(map, key), value);
    json_decref(value);
}

/* ---- names and counts ---- */

const char *
import_name(struct import *m, const char *text)
{
    char *name = arena_printf(&m->arena, "%s%.*s",
                              isalpha((unsigned char)text[0]) ? "" : "s",
                              TOPOLOGY_NAME_MAX, text);

    for (char *c = name; *c != '\0'; c++)
        *c =
            isalnum((unsigned char)*c) ? (char)tolower((unsigned char)*c) : '-';
    return name;
}

/* A role "db" also takes the host names "db-1", "db-2", ... */
static bool
topology_name_is_taken(struct import *m, const char *service, const char *name)
{
    static const char reserved[] =
        " all main console daemon install prepare setup stop init image ";
    size_t len = strlen(name);
    const char *other;
    json_t *item;

    json_object_foreach (m->services, other, item) {
        const char *own =
            json_get_string_or(json_object_get(m->roles, other), "name", other);

        if (strcmp(other, service) != 0 && strncmp(own, name, len) == 0 &&
            (own[len] == '\0' || strcmp(own + len, "-1") == 0))
            return true;
    }
    return strstr(reserved, arena_printf(&m->arena, " %s ", name)) != NULL ||
           (name[0] == 'n' && strspn(name + 1, TOPOLOGY_DIGITS) == len - 1);
}

static int
topology_add_role(struct import *m, const char *service, const json_t *keys,
                  struct error *err)
{
    const char *stem = import_name(m, service), *name = stem;
    const char *count =
        json_get_string_or(json_object_get(keys, "deploy"), "replicas",
                           json_get_string_or(keys, "scale", "1"));
    json_t *role = json_object();

    for (unsigned i = 1; topology_name_is_taken(m, service, name); i++)
        name = arena_printf(&m->arena, "%s-s%u", stem, i);
    json_object_set_new(role, "name", json_string(name));
    json_object_set_new(m->roles, service, role);
    if (count[0] == '\0' || strspn(count, TOPOLOGY_DIGITS) != strlen(count) ||
        strtoull(count, NULL, 10) > NODE_COUNT_MAX)
        return error_set(err, ERROR_CONFIG,
                         "services: %.64s: 'replicas' must be 0 to %d", service,
                         NODE_COUNT_MAX);
    if (strcmp(count, "1") != 0) {
        json_object_set_new(role, "count",
                            json_integer(strtol(count, NULL, 10)));
        import_note(m, IMPORT_CHANGED, service,
                    "replicas: the service's name resolves to the first; all "
                    "have names such as %s-2",
                    name);
    }
    return 0;
}

/* 'hosts' maps each host name to its service. */
static void
topology_add_alias(struct import *m, json_t *hosts, const char *service,
                   const char *alias)
{
    json_t *role = json_object_get(m->roles, service);

    if (alias == NULL || role == NULL || json_get_is(hosts, alias, service))
        return;
    if (json_object_get(hosts, alias) != NULL) {
        import_note(m, IMPORT_DROPPED, service,
                    "host name '%s': it resolves to %s", alias,
                    json_get_text(hosts, alias));
        return;
    }
    json_object_set_new(hosts, alias, json_string(service));
    if (!json_get_is(role, "name", alias))
        topology_add(role, "aliases", json_string(alias));
}

static void
topology_add_aliases(struct import *m)
{
    json_auto_t *hosts = json_object();
    json_t *keys, *network, *item;
    const char *service, *key;
    size_t i;

    json_object_foreach (m->services, service, keys)
        topology_add_alias(m, hosts, service, service);
    json_object_foreach (m->services, service, keys) {
        topology_add_alias(m, hosts, service,
                           json_get_string(keys, "container_name"));
        topology_add_alias(m, hosts, service,
                           json_get_string(keys, "hostname"));
        json_object_foreach (json_object_get(keys, "networks"), key, network) {
            json_array_foreach (json_object_get(network, "aliases"), i, item)
                topology_add_alias(m, hosts, service, json_string_value(item));
        }
        json_array_foreach (json_object_get(keys, "links"), i, item) {
            char *alias = arena_strdup(
                &m->arena, json_is_string(item) ? json_string_value(item) : "");
            const char *linked = strsep(&alias, ":");
            json_auto_t *order = json_pack("{s:{s:{}}}", "depends_on", linked);

            topology_add_alias(m, hosts, linked, alias);
            json_object_update_recursive(keys, order);
        }
    }
}

/* ---- ports ---- */

/* "[[ADDRESS:]PUBLISHED:]TARGET[-LAST][/PROTOCOL]", or the long form. */
static void
topology_add_port(struct import *m, const char *service, const json_t *item)
{
    const char *text =
        json_is_string(item)
            ? json_string_value(item)
            : arena_printf(&m->arena, "%s/%s", json_get_text(item, "target"),
                           json_get_string_or(item, "protocol", "tcp"));
    const char *target = strrchr(text, ':') ? strrchr(text, ':') + 1 : text;
    char *end;
    long port = strtol(target, &end, 10);
    long last = *end == '-' ? strtol(end + 1, &end, 10) : port;

    if (port < 1 || last < port || last > UINT16_MAX ||
        (*end != '\0' && strcasecmp(end, "/tcp") != 0)) {
        import_note(m, IMPORT_DROPPED, service, "ports: %s is no TCP port",
                    target);
        return;
    }
    for (long p = port; p <= last && p <= port + NODE_PORT_COUNT_MAX; p++)
        topology_add(json_object_get(m->roles, service), "ports",
                     json_integer(p));
}

static void
topology_add_ports(struct import *m, const char *service, const json_t *keys)
{
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(keys, "ports"), i, item)
        topology_add_port(m, service, item);
    json_array_foreach (json_object_get(keys, "expose"), i, item)
        topology_add_port(m, service, item);
}

/* Often only one replica publishes its ports. Otherwise this takes the lowest
 * one on which the settings listen: those of peers are usually higher. */
static void
topology_guess_port(struct import *m, const char *service, const json_t *keys)
{
    static const char any[] = "0.0.0.0:";
    json_t *role = json_object_get(m->roles, service), *other;
    CLEANUP_FREE char *text = json_dumps(keys, JSON_COMPACT);
    long best = UINT16_MAX + 1;
    const char *name;

    json_object_foreach (m->roles, name, other) {
        if (json_equal(json_object_get(role, "group"),
                       json_object_get(other, "group")) &&
            json_object_set_new(
                role, "ports",
                json_deep_copy(json_object_get(other, "ports"))) == 0)
            return;
    }
    for (const char *at = text; (at = strstr(at, any)) != NULL;) {
        long port = strtol(at += strlen(any), NULL, 10);

        best = port > 0 && port < best ? port : best;
    }
    if (best > UINT16_MAX)
        return;
    topology_add(role, "ports", json_integer(best));
    import_note(m, IMPORT_CHANGED, service,
                "ports: none is listed, so clients get %ld", best);
}

/* Drops those of the role's first 'count' ports that do not fit into 'all'. */
static void
topology_fit_ports(struct import *m, const char *service, size_t count,
                   json_t *all)
{
    json_t *role = json_object_get(m->roles, service);
    json_t *ports = json_object_get(role, "ports");

    for (size_t i = 0; i < json_array_size(ports) && i < count; i++) {
        json_t *port = json_array_get(ports, i);

        if (topology_lists(all, port))
            continue;
        if (json_array_size(all) < NODE_PORT_COUNT_MAX) {
            json_array_append(all, port);
            continue;
        }
        import_note(m, IMPORT_DROPPED, service,
                    "ports: a system lists at most %d; nodes still reach all",
                    NODE_PORT_COUNT_MAX);
        json_array_remove(ports, i--);
    }
    if (json_array_size(ports) == 0)
        json_object_del(role, "ports");
}

/* ---- jobs and groups ---- */

static bool
topology_is_awaited(const struct import *m, const char *service,
                    const char *condition)
{
    const char *name;
    json_t *keys;

    json_object_foreach (m->services, name, keys) {
        if (json_get_is(json_get_path(keys, "depends_on", service), "condition",
                        condition))
            return true;
    }
    return false;
}

static bool
topology_is_job(struct import *m, const char *service, const json_t *keys)
{
    static const char *const words[] = {"-init-",      "-setup-",
                                        "-bootstrap-", "-migrate-",
                                        "-migration-", "-migrations-"};
    const char *name = arena_printf(&m->arena, "-%s-", import_name(m, service));
    bool named = false;

    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        named |= strstr(name, words[i]) != NULL;
    return topology_is_awaited(m, service, "service_completed_successfully") ||
           (named && json_get_path(m->roles, service, "ports") == NULL &&
            !json_get_is(keys, "restart", "always") &&
            !json_get_is(keys, "restart", "unless-stopped"));
}

/* Returns "etcd" for "etcd1", "etcd-01" and "etcd_a". */
static const char *
topology_stem(struct import *m, const char *service)
{
    const char *name = import_name(m, service);
    size_t len = strlen(name);

    if (len > 2 && name[len - 2] == '-')
        len--;
    while (isdigit((unsigned char)name[len - 1]))
        len--;
    return arena_strndup(&m->arena, name, len - (name[len - 1] == '-'));
}

/* Returns the service's image without its tag: versions may be mixed. */
static const char *
topology_repository(struct import *m, const char *service)
{
    const json_t *keys = json_object_get(m->services, service);
    const char *image = json_get_text(keys, "image");
    const char *last = strrchr(image, '/') ? strrchr(image, '/') : image;

    return arena_strndup(&m->arena, image,
                         (size_t)(last - image) + strcspn(last, ":@"));
}

/* Replicas have the same image, and the same stem or else the same ports. */
static bool
topology_are_alike(struct import *m, const char *a, const char *b, bool by_stem)
{
    const char *image = topology_repository(m, a);

    if (strcmp(image, topology_repository(m, b)) != 0 ||
        (image[0] == '\0' && !by_stem))
        return false;
    return by_stem ? strcmp(topology_stem(m, a), topology_stem(m, b)) == 0
                   : json_equal(json_get_path(m->roles, a, "ports"),
                                json_get_path(m->roles, b, "ports"));
}

static void
topology_join(struct import *m, const char *first, const char *second)
{
    json_t *a = json_object_get(m->roles, first);
    json_t *b = json_object_get(m->roles, second);
    const char *group = json_get_string_or(a, "group", topology_stem(m, first));
    const char *const both[] = {first, second};

    json_object_set_new(b, "group", json_string(group));
    json_object_set(a, "group", json_object_get(b, "group"));
    for (size_t i = 0; i < ARRAY_LEN(both); i++)
        import_note(m, IMPORT_CHANGED, both[i],
                    "services: they are the 'group' %s, so they count as "
                    "replicas of one another",
                    json_get_text(b, "group"));
}

static void
topology_find_groups(struct import *m, bool by_stem)
{
    const char *first, *second;
    json_t *a, *b;

    json_object_foreach (m->roles, first, a) {
        json_object_foreach (m->roles, second, b) {
            if (a != b && json_object_get(b, "group") == NULL &&
                !json_get_bool(a, "helper") && !json_get_bool(b, "helper") &&
                topology_are_alike(m, first, second, by_stem))
                topology_join(m, first, second);
        }
    }
}

/* ---- the order of start ---- */

static void
topology_add_order(struct import *m, const char *service, const json_t *keys)
{
    json_t *role = json_object_get(m->roles, service), *how;
    const char *name;

    json_object_foreach (json_object_get(keys, "depends_on"), name, how) {
        json_t *other = json_object_get(m->roles, name);

        if (other == NULL)
            import_note(m, IMPORT_DROPPED, service,
                        "depends_on: '%s' is not imported", name);
        /* 'after' waits until a role serves, and that may need a quorum. */
        else if (!json_get_is(how, "condition", "service_healthy") &&
                 json_equal(json_object_get(role, "group"),
                            json_object_get(other, "group")))
            import_note(m, IMPORT_DROPPED, service,
                        "depends_on: the replicas of a group start together");
        else
            topology_add(role, "after",
                         json_incref(json_object_get(other, "name")));
    }
    if (topology_is_awaited(m, service, "service_healthy"))
        json_object_set_new(role, "awaited", json_true());
}

int
import_topology(struct import *m, struct error *err)
{
    json_auto_t *ports = json_array();
    const char *service;
    json_t *keys;

    if (json_object_size(m->services) > NODE_COUNT_MAX)
        return error_set(
            err, ERROR_CONFIG,
            "there are %zu services; a system has at most %d nodes",
            json_object_size(m->services), NODE_COUNT_MAX);
    json_object_foreach (m->services, service, keys) {
        if (topology_add_role(m, service, keys, err) < 0)
            return -1;
        topology_add_ports(m, service, keys);
        if (topology_is_job(m, service, keys))
            json_object_set_new(json_object_get(m->roles, service), "helper",
                                json_true());
    }
    topology_add_aliases(m);
    topology_find_groups(m, true);
    topology_find_groups(m, false);
    json_object_foreach (m->services, service, keys) {
        if (json_get_path(m->roles, service, "ports") == NULL &&
            json_get_path(m->roles, service, "helper") == NULL)
            topology_guess_port(m, service, keys);
        topology_add_order(m, service, keys);
        topology_fit_ports(m, service, 1, ports);
    }
    json_object_foreach (m->services, service, keys)
        topology_fit_ports(m, service, SIZE_MAX, ports);
    return 0;
}
