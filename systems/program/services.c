/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The services of a description.  Its top-level "start", "stop", "ports" and
 * "data" describe the main service; "services" maps the names of further ones
 * to the same keys.  The system's ports and data are those of all services.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/json-get.h"
#include "base/keys/keys.h"
#include "systems/program/program.h"

#define SERVICES_NAME_MAX 32    /* svc's limit */
#define SERVICES_PROCESS_MAX 15 /* the kernel's */

/* Words of the "service" parameter, and logs that the node has already. */
static const char *const services_reserved[] = {
    SERVICE_ALL, SERVICE_MAIN, "console", "daemon", "init",
    "install",   "prepare",    "setup",   "stop"};

const json_t *
program_service_keys(const struct system *s, const struct service *service)
{
    return service == &s->services[0]
               ? s->params
               : json_get_path(s->params, "services", service->name);
}

/* Returns the index of the node "nN", or -1. */
static int
services_node_index(const json_t *name)
{
    for (unsigned i = 0; json_is_string(name) && i < NODE_COUNT_MAX; i++) {
        char own[STATION_NAME_MAX];

        station_name(i, NODE_COUNT_MAX, own);
        if (strcmp(own, json_string_value(name)) == 0)
            return (int)i;
    }
    return -1;
}

/* ---- describe ---- */

static void
services_describe_one(struct system *s, const json_t *keys, struct service *ret)
{
    const json_t *ports = json_object_get(keys, "ports");
    const json_t *files = json_object_get(keys, "data");
    uint16_t *numbers =
        arena_alloc(&s->arena, (json_array_size(ports) + 1) * sizeof(*numbers));
    size_t i;
    json_t *item;

    json_array_foreach ((json_t *)ports, i, item)
        numbers[ret->port_count++] = (uint16_t)json_integer_value(item);
    ret->ports = numbers;
    if (json_array_size(files) > 0) {
        struct system_data *data = arena_alloc(&s->arena, sizeof(*data));

        *data = (struct system_data){PROGRAM_DATA, program_list(s, files)};
        ret->data = data;
    }
}

static void
services_describe_further(struct system *s, const char *name,
                          const json_t *keys, struct service *ret)
{
    struct arena *a = &s->arena;
    size_t i;
    json_t *node;

    *ret = (struct service){
        .name = name,
        .hit_by_default = json_get_bool(keys, "hit_by_default"),
        .process = json_get_string(keys, "process"),
        .log = arena_printf(a, PROGRAM_LOGS "/%s.log", name),
        .words = arena_printf(a, "/data/opt/%s.start.words", name),
        .new_file = arena_printf(a, "/data/opt/%s.start.new", name)};
    json_array_foreach (json_object_get(keys, "nodes"), i, node) {
        int index = services_node_index(node);

        if (index >= 0)
            ret->nodes |= 1u << index;
    }
    services_describe_one(s, keys, ret);
}

/* The counts may exceed their limits: program_check_services() refuses that. */
static void
services_merge(struct system *s)
{
    size_t port_count = 0, file_count = 0;
    struct system_data *data = arena_alloc(&s->arena, sizeof(*data));
    const char **files =
        arena_alloc(&s->arena, (SYSTEM_LIST_MAX + 2) * sizeof(*files));
    uint16_t *ports =
        arena_alloc(&s->arena, (NODE_PORT_COUNT_MAX + 1) * sizeof(*ports));

    for (unsigned i = 0; i < s->service_count; i++) {
        const struct service *one = &s->services[i];

        for (unsigned p = 0; p < one->port_count; p++) {
            size_t at = 0;

            while (at < port_count && ports[at] != one->ports[p])
                at++;
            if (at == port_count && port_count <= NODE_PORT_COUNT_MAX)
                ports[port_count++] = one->ports[p];
        }
        for (size_t f = 0; one->data != NULL && one->data->files[f] != NULL &&
                           file_count <= SYSTEM_LIST_MAX;
             f++)
            files[file_count++] = one->data->files[f];
    }
    files[file_count] = NULL;
    *data = (struct system_data){PROGRAM_DATA, files};
    s->data = file_count == 0 ? NULL : data;
    s->ports = ports;
    s->port_count = (unsigned)port_count;
}

/* Returns the smallest cluster that has every node which a service names. */
static unsigned
services_nodes_needed(const struct system *s)
{
    unsigned count = 0;

    for (unsigned i = 0; i < s->service_count; i++)
        while ((uint64_t)s->services[i].nodes >> count != 0)
            count++;
    return count;
}

void
program_describe_services(struct system *s)
{
    struct service *all =
        arena_alloc(&s->arena, SYSTEM_SERVICES_MAX * sizeof(*all));
    const char *name;
    json_t *keys;
    unsigned needed;

    all[0] = (struct service){.name = s->name,
                              .log = PROGRAM_LOGS "/daemon.log",
                              .words = "/data/opt/start.words",
                              .new_file = "/data/opt/start.new"};
    services_describe_one(s, s->params, &all[0]);
    s->services = all;
    s->service_count = 1;
    json_object_foreach (json_object_get(s->params, "services"), name, keys) {
        if (s->service_count < SYSTEM_SERVICES_MAX)
            services_describe_further(s, name, keys, &all[s->service_count++]);
    }
    services_merge(s);
    needed = services_nodes_needed(s);
    if (needed > 1 && s->node_counts == 0)
        for (unsigned count = needed; count <= NODE_COUNT_MAX; count++)
            s->node_counts |= UINT64_C(1) << count;
}

/* ---- check ---- */

int
program_check_name(const char *name, bool taken, struct error *err)
{
    bool reserved = taken;
    size_t len = strlen(name);

    if (len > SERVICES_NAME_MAX || name[0] < 'a' || name[0] > 'z' ||
        strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-") != len)
        return error_set(err, ERROR_CONFIG,
                         "a name begins with a letter and has at most %d small "
                         "letters, digits and '-'",
                         SERVICES_NAME_MAX);
    for (size_t i = 0; i < ARRAY_LEN(services_reserved); i++)
        reserved = reserved || strcmp(name, services_reserved[i]) == 0;
    return reserved ? error_set(err, ERROR_CONFIG,
                                "this name is reserved; choose another")
                    : 0;
}

static int
services_check_nodes(const json_t *nodes, struct error *err)
{
    bool good = nodes == NULL || json_array_size(nodes) > 0;
    size_t i;
    json_t *node;

    json_array_foreach ((json_t *)nodes, i, node)
        good = good && services_node_index(node) >= 0;
    return good ? 0
                : error_key(err, "nodes",
                            "'nodes' must be a list of names from n1 to n%d",
                            NODE_COUNT_MAX);
}

/* A service that the main service starts has no commands. */
static int
services_check_process(const json_t *keys, struct error *err)
{
    size_t len = json_string_length(json_object_get(keys, "process"));

    if (len == 0 || len > SERVICES_PROCESS_MAX)
        return error_key(
            err, "process",
            "'process' must be a name as 'ps -o comm' shows it, at "
            "most %d characters",
            SERVICES_PROCESS_MAX);
    if (keys_check(keys, AT_PROCESS, err) < 0)
        return error_wrap(err, "beside 'process'");
    return services_check_nodes(json_object_get(keys, "nodes"), err);
}

static int
services_check_one(const struct system *s, const json_t *keys,
                   struct error *err)
{
    if (!json_is_object(keys))
        return error_set(err, ERROR_CONFIG,
                         "it must be a map with the command 'start'");
    if (json_object_get(keys, "process") != NULL)
        return services_check_process(keys, err);
    if (program_check_keys(s->params, keys, AT_SERVICE, err) < 0 ||
        services_check_nodes(json_object_get(keys, "nodes"), err) < 0)
        return -1;
    return program_check_service(s->params, keys, err);
}

int
program_check_services(const struct system *s, struct error *err)
{
    const json_t *map = json_object_get(s->params, "services");
    unsigned needed = services_nodes_needed(s);
    size_t file_count = 0;
    const char *name;
    json_t *keys;

    json_object_foreach ((json_t *)map, name, keys) {
        if (program_check_name(name, strcmp(name, s->name) == 0, err) < 0 ||
            services_check_one(s, keys, err) < 0) {
            error_wrap(err, "service '%.40s'", name);
            error_at(err, name);
            return error_at(err, "services");
        }
    }
    while (s->data != NULL && s->data->files[file_count] != NULL)
        file_count++;
    if (s->port_count > NODE_PORT_COUNT_MAX || file_count > SYSTEM_LIST_MAX)
        return error_key(err, "services",
                         "all services together may have %d 'ports' and %d "
                         "patterns in 'data'",
                         NODE_PORT_COUNT_MAX, SYSTEM_LIST_MAX);
    if (s->node_counts != 0 && s->node_counts >> needed == 0)
        return error_key(err, "nodes",
                         "a service runs on n%u, but 'nodes' is less than %u",
                         needed, needed);
    return 0;
}
