/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks a system.yaml (docs/SYSTEM.md) before a start: by the
 * table of keys, and by the rules that span several keys.
 */
#include "config.h"

#include <string.h>

#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/program/downstream.h"
#include "base/program/remembers.h"
#include "base/suggest.h"
#include "systems/api/api.h"
#include "systems/downstream/request.h"
#include "systems/functions.h"
#include "systems/knobs.h"
#include "systems/own.h"
#include "systems/program/containers.h"
#include "systems/program/environment.h"
#include "systems/program/previous.h"
#include "systems/program/program.h"
#include "systems/program/protocol.h"
#include "systems/program/requests.h"

#define PROGRAM_SERVES "serves"

uint16_t
program_port(const json_t *params)
{
    const json_t *ports = json_object_get(params, "ports");

    return (uint16_t)json_integer_value(json_array_get(ports, 0));
}

uint16_t
program_peer_port(const json_t *params)
{
    const json_t *port = json_object_get(params, "peer_port");

    return port == NULL ? program_port(params)
                        : (uint16_t)json_integer_value(port);
}

struct words_place
program_place(const struct cluster *c, unsigned node, const json_t *params)
{
    struct words_place place = {.cluster = c,
                                .node = node,
                                .data = PROGRAM_DATA,
                                .knobs = json_object_get(params, KNOBS_KEY),
                                .roles = json_object_get(params, ROLES_KEY),
                                .client_port = program_port(params),
                                .peer_port = program_peer_port(params)};

    place.downstream = json_object_get(params, DOWNSTREAM_KEY) != NULL;
    layout_read(params, &place.layout);
    return place;
}

static int
program_check_ports(const json_t *keys, bool required, struct error *err)
{
    if (json_array_size(json_object_get(keys, "ports")) > 0)
        return keys_check_one(keys, AT_TOP, "peer_port", err);
    /* With [] a role does without the ports of the top level. */
    return required
               ? error_key(err, "ports",
                           "'ports' must be a list of the ports that clients "
                           "use, the main one first, for example [7000]")
               : 0;
}

int
program_check_command(const json_t *params, const json_t *map, const char *key,
                      unsigned at, struct error *err)
{
    const json_t *command = json_object_get(map, key);
    CLEANUP(buf_release) struct buf ignored = {.max = WORDS_COMMAND_MAX};
    CLEANUP_FREE char *where = xasprintf("'%s'", key);
    struct cluster none = {};
    struct words_place place = program_place(&none, 0, params);

    words_place_any(&place, &none);
    place.member = at == AT_MEMBERS ? none.nodes : NULL;
    place.primary = at == AT_FAILOVER ? none.nodes : NULL;
    if (command != NULL &&
        words_fill_command(&ignored, command, &place, where, err) < 0)
        return error_at(err, key);
    return 0;
}

static int
program_check_templates(const json_t *params, const json_t *map, unsigned place,
                        struct error *err)
{
    FOR_EACH_KEY (k, place) {
        json_t *value = json_object_get(map, k->name), *unused;
        const char *name;

        if ((k->flags & KEY_OWN_CHECK) != 0)
            continue;
        if (k->shape == KEY_ONE &&
            program_check_templates(params, value, key_nested_place(k, value),
                                    err) < 0)
            return error_wrap_key(err, k->name);
        if (k->type != KEY_COMMAND)
            continue;
        if (k->shape != KEY_NAMED &&
            program_check_command(params, map, k->name, place, err) < 0)
            return -1;
        json_object_foreach (k->shape == KEY_NAMED ? value : NULL, name,
                             unused) {
            if (program_check_command(params, value, name, place, err) < 0)
                return error_wrap_key(err, k->name);
        }
    }
    return 0;
}

int
program_check_keys(const json_t *params, const json_t *map, unsigned place,
                   struct error *err)
{
    return keys_check(map, place, err) < 0
               ? -1
               : program_check_templates(params, map, place, err);
}

int
program_check_service(const json_t *params, const json_t *keys,
                      struct error *err)
{
    if (program_check_ports(
            keys, keys == params && json_object_get(params, ROLES_KEY) == NULL,
            err) < 0 ||
        container_check(params, keys, err) < 0)
        return -1;
    if (json_object_get(keys, "start") == NULL && !container_is(keys))
        return error_key(err, "start",
                         "'start' must be the command that runs the daemon "
                         "in the foreground");
    return 0;
}

static bool
program_names_no_primary(const json_t *params)
{
    return json_get_is(params, "status", PROGRAM_SERVES);
}

bool
program_has_status(const struct system *s)
{
    return s->status == &program_status_ops ||
           program_names_no_primary(s->params);
}

static void
program_add_function(json_t *names, const char *workload, const char *function)
{
    json_array_append_new(names, json_string(function));
    json_array_append_new(names, json_sprintf("%s.%s", workload, function));
}

/* Returns each function as NAME and WORKLOAD.NAME; NULL if only a generator
 * knows them. */
static json_t *
program_list_functions(const json_t *params)
{
    json_auto_t *names = json_array();
    const char *workload, *name;
    json_t *one, *item;
    size_t i;

    json_array_foreach (json_object_get(params, "capabilities"), i, one)
        json_object_foreach (functions_of(json_string_value(one)), name, item)
            program_add_function(names, json_string_value(one), name);
    json_object_foreach (requests_declared(params), workload, one)
        json_object_foreach (one, name, item)
            program_add_function(names, workload, name);
    json_object_foreach (json_object_get(params, OWN_KEY), workload, one) {
        if (json_object_get(one, "generator") != NULL)
            return NULL;
        json_object_foreach (json_object_get(one, "operations"), name, item)
            program_add_function(names, workload, name);
        json_array_foreach (json_object_get(one, "setup"), i, item)
            program_add_function(names, workload,
                                 json_get_text(item, "function"));
    }
    return json_incref(names);
}

/* A protocol's default may name functions that this system leaves out. */
static int
program_check_remembered(const json_t *params, const json_t *listed,
                         struct error *err)
{
    json_auto_t *known = listed == NULL ? NULL : program_list_functions(params);
    const char *protocol = protocol_name(params);
    const json_t *usual =
        protocol == NULL
            ? NULL
            : json_get_path(protocol_table(), protocol, REMEMBERS_KEY);

    if (known == NULL ||
        json_equal(listed, json_object_get(usual, "functions")))
        return 0;
    for (size_t i = 0; i < json_array_size(listed); i++) {
        struct suggestion s = {
            .word = json_string_value(json_array_get(listed, i))};

        if (json_array_has(known, s.word))
            continue;
        suggest_consider_all(&s, json_incref(known));
        error_key(err, s.word,
                  "'" REMEMBERS_KEY "': 'functions': no workload has '%.80s'%s",
                  s.word, s.text);
        error_at(err, "functions");
        return error_at(err, REMEMBERS_KEY);
    }
    return 0;
}

static int
program_check_top(const json_t *params, struct error *err)
{
    struct remembers remembers;

    if (protocol_check(params, err) < 0 || downstream_check(params, err) < 0)
        return -1;
    if (json_string_length(json_object_get(params, "client")) == 0 &&
        protocol_name(params) == NULL && !own_replaces_client(params))
        return error_key(err, "client",
                         "'client' must be the command that runs the clients' "
                         "program, for example: python3 client.py; or name a "
                         "'protocol'");
    if (json_array_size(json_object_get(params, "capabilities")) == 0 &&
        json_object_get(params, OWN_KEY) == NULL)
        return error_key(err, "capabilities",
                         "'capabilities' must be a list of what clients may "
                         "ask, for example [register]");
    if (remembers_read(json_object_get(params, REMEMBERS_KEY), &remembers,
                       err) < 0)
        return -1;
    return program_check_remembered(params, remembers.functions, err);
}

/* A knob would hide the built-in {NAME}. */
static int
program_check_knob_names(const json_t *params, struct error *err)
{
    json_t *knobs = json_object_get(params, KNOBS_KEY), *values;
    const char *name;

    json_object_foreach (knobs, name, values) {
        json_auto_t *map = json_pack("{s:s++}", "run", "{", name, "}");
        struct error unknown = {0};

        if (program_check_command(NULL, map, "run", AT_MEMBERS, &unknown) ==
            0) {
            error_key(err, name, "knob '%s': {%s} has a meaning already", name,
                      name);
            return error_at(err, KNOBS_KEY);
        }
    }
    return 0;
}

/* A knob that only 'install' or 'setup' uses would keep its value. */
static int
program_check_changeable(const json_t *params, struct error *err)
{
    static const char *const used[] = {"start",      "env",      "command",
                                       "entrypoint", "services", ROLES_KEY};
    json_t *name;
    size_t i;

    json_array_foreach (json_object_get(params, CHANGEABLE_KEY), i, name) {
        const char *knob = json_string_value(name) ?: "";
        CLEANUP_FREE char *template = xasprintf("{%s}", knob);
        bool found = false;

        for (size_t k = 0; k < ARRAY_LEN(used); k++) {
            CLEANUP_FREE char *text =
                json_dumps(json_object_get(params, used[k]), JSON_ENCODE_ANY);

            found |= text != NULL && strstr(text, template) != NULL;
        }
        if (!found || json_get_path(params, KNOBS_KEY, knob) == NULL)
            return error_key(
                err, CHANGEABLE_KEY,
                "'" CHANGEABLE_KEY
                "': '%.64s' is not a knob that 'start' or 'env' uses",
                knob);
    }
    return 0;
}

int
program_check(const struct system *s, struct error *err)
{
    bool has_parts =
        s->role == NULL && json_object_get(s->params, ROLES_KEY) != NULL;
    json_auto_t *keys = has_parts ? program_copy_uninherited(s->params, AT_TOP)
                                  : json_incref(s->params);

    if (knobs_check(s, err) < 0 ||
        program_check_knob_names(s->params, err) < 0 ||
        program_check_keys(s->params, keys, AT_TOP, err) < 0 ||
        program_check_top(s->params, err) < 0 ||
        (s->role == NULL && !s->is_previous &&
         (program_check_changeable(s->params, err) < 0 ||
          api_check(s, err) < 0)) ||
        program_check_failover(s, err) < 0)
        return -1;
    if (has_parts)
        return program_check_roles(s, err) < 0 ? -1 : previous_check(s, err);
    if (program_check_members(s->params, err) == 0 &&
        environment_check(s->params, err) == 0 &&
        program_check_service(s->params, s->params, err) == 0 &&
        program_check_files(s, err) == 0 &&
        program_check_actions(s, err) == 0 &&
        program_check_services(s, err) == 0)
        return previous_check(s, err);
    return -1;
}
