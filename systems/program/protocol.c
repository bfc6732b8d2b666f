/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <pthread.h>
#include <string.h>

#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/log.h"
#include "base/params.h"
#include "base/paths.h"
#include "base/process.h"
#include "base/program/python.h"
#include "base/suggest.h"
#include "base/text/quote.h"
#include "base/yaml.h"
#include "systems/api/api.h"
#include "systems/program/declared.h"
#include "systems/program/environment.h"
#include "systems/program/protocol.h"
#include "systems/program/requests.h"
#include "systems/program/workers.h"

#define PROTOCOL_PROBE_NS (60 * NS_PER_S)
#define PROTOCOL_BAD_OPTION 64 /* the exit status of client.py */
#define PROTOCOL_WORDS_MAX 32

static json_t *protocols;

static void
protocol_load(void)
{
    CLEANUP_FREE char *path = paths_data("systems/protocols/protocols.yaml");
    struct error err = {0};

    protocols = yaml_load_file(path, &err);
    if (protocols == NULL)
        log_warning("system", "%s", err.text);
}

json_t *
protocol_table(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, protocol_load);
    return protocols;
}

const char *
protocol_resolve_alias(const char *word)
{
    const char *name;
    json_t *entry;

    json_object_foreach (word == NULL ? NULL : protocol_table(), name, entry)
        if (json_array_has(json_object_get(entry, "aliases"), word))
            return name;
    return word;
}

const char *
protocol_name(const json_t *params)
{
    const json_t *given = json_object_get(params, PROTOCOL_KEY);

    return protocol_resolve_alias(
        json_get_string_or(given, "name", json_string_value(given)));
}

static json_t *
protocol_entry(const json_t *params, const char *key)
{
    const char *name = protocol_name(params);

    return name == NULL ? NULL : json_get_path(protocol_table(), name, key);
}

json_t *
protocol_options(const json_t *params)
{
    json_t *options = json_deep_copy(protocol_entry(params, "options"));

    json_object_update_existing(options, json_object_get(params, PROTOCOL_KEY));
    return options;
}

int64_t
protocol_value_bytes_max(const json_t *params)
{
    return json_integer_value(json_object_get(params, "value_bytes_max")
                                  ?: protocol_entry(params, "value_bytes_max"));
}

/* ---- defaults ---- */

/* Returns "status" for a declared status request, or NULL. */
static json_t *
protocol_http_status(const json_t *request)
{
    if (json_get_string(request, "path") == NULL &&
        json_get_string(request, "method") == NULL)
        return NULL;
    return json_object_get(request, "role") ||
                   json_object_get(request, "primary")
               ? json_true()
               : json_string("serves");
}

/* What the declared requests offer. */
static void
protocol_add_declared(json_t *defaults, const json_t *options)
{
    json_auto_t *capabilities = json_array();
    const char *name;
    json_t *functions;

    json_object_foreach (json_object_get(options, "requests"), name,
                         functions) {
        json_array_append_new(capabilities, json_string(name));
        if (json_object_get(functions, "delete") != NULL)
            json_object_set_new(defaults, "deletes", json_true());
        json_object_set(defaults, "capabilities", capabilities);
    }
    json_object_set_new(
        defaults, "status",
        protocol_http_status(json_object_get(options, "status")));
}

/* A replica without clients must give the digest that its group is asked for.
 */
static void
protocol_ask_replicas(json_t *params, const json_t *request)
{
    const char *name, *other_name;
    json_t *roles = json_object_get(params, ROLES_KEY), *role, *other;

    if (json_object_get(request, "digest") == NULL)
        return;
    json_object_foreach (roles, name, role) {
        json_object_foreach (roles, other_name, other) {
            if (json_object_get(role, "status") == NULL &&
                json_array_size(json_object_get(role, "ports")
                                    ?: json_object_get(params, "ports")) > 0 &&
                !role_is_helper(role) &&
                json_equal(json_object_get(role, "group"),
                           json_object_get(other, "group")) &&
                !json_is_false(json_object_get(other, "status")))
                json_object_set(role, "status",
                                json_object_get(other, "status"));
        }
    }
}

/* Ports and status belong to the roles that get operations. */
static void
protocol_add_to_roles(json_t *params, json_t *defaults, const json_t *options)
{
    static const char *const keys[] = {"ports", "status"};
    json_t *roles = json_object_get(params, ROLES_KEY), *role;
    bool chosen = false;
    const char *name;

    json_object_foreach (roles, name, role)
        chosen |= json_get_bool(role, "clients");
    json_object_foreach (roles, name, role) {
        bool serves = json_object_get(role, "clients") != NULL
                          ? json_get_bool(role, "clients")
                          : !chosen && !role_is_helper(role);

        if (json_object_get(role, "status") == NULL)
            json_object_set_new(
                role, "status",
                protocol_http_status(json_get_path(options, "status", name)));
        /* A role without ports, such as a worker, answers no request. */
        serves &= json_object_get(role, "ports") ||
                  json_object_get(params, "ports") ||
                  json_object_get(defaults, "ports");
        for (size_t i = 0; serves && i < ARRAY_LEN(keys); i++)
            if (!json_object_get(role, keys[i]) &&
                !json_object_get(params, keys[i]))
                json_object_set(role, keys[i],
                                json_object_get(defaults, keys[i]));
    }
    if (json_object_get(params, "status") == NULL)
        protocol_ask_replicas(params, json_object_get(options, "status"));
    for (size_t i = 0; roles != NULL && i < ARRAY_LEN(keys); i++)
        json_object_del(defaults, keys[i]);
}

/* The description may override single keys of the protocol's window. */
static void
protocol_add_remembers(json_t *params)
{
    json_auto_t *usual = json_deep_copy(protocol_entry(params, "remembers"));
    json_t *stated = json_object_get(params, "remembers");

    if (stated == NULL)
        json_object_set(params, "remembers", usual);
    else
        json_object_update_missing(stated, usual);
}

/* A description of an API implies the workload. */
static void
protocol_add_api(json_t *params)
{
    json_t *given = json_object_get(params, "capabilities"), *all;

    if (!api_is_requested(params) || json_array_has(given, API_CAPABILITY) ||
        (given != NULL && !json_is_array(given)))
        return;
    all = json_copy(given) ?: json_array();
    json_array_append_new(all, json_string(API_CAPABILITY));
    json_object_set_new(params, "capabilities", all);
}

void
protocol_add_defaults(json_t *params)
{
    json_auto_t *defaults = json_deep_copy(protocol_entry(params, "system"));
    json_auto_t *options = protocol_options(params);
    const char *option;
    json_t *values;

    json_object_foreach (protocol_entry(params, "choices"), option, values) {
        json_auto_t *more = json_deep_copy(
            json_object_get(values, json_get_text(options, option)));

        json_object_update(defaults, more);
    }
    if (json_is_false(json_object_get(options, "cas")))
        json_object_update_new(
            defaults, json_deep_copy(protocol_entry(params, "without_cas")));
    protocol_add_declared(defaults, options);
    protocol_add_to_roles(params, defaults, options);
    json_object_update_missing(params, defaults);
    protocol_add_api(params);
    if (json_get_bool(options, "deduplicate"))
        protocol_add_remembers(params);
    requests_limit_retries(params);
}

/* ---- check ---- */

static void
protocol_list_keys(json_t *map, const char *ret[static PROTOCOL_WORDS_MAX + 1])
{
    size_t count = 0;
    const char *key;
    json_t *unused;

    json_object_foreach (map, key, unused)
        if (count < PROTOCOL_WORDS_MAX)
            ret[count++] = key;
    ret[count] = NULL;
}

static int
protocol_check_option(const json_t *params, const char *option, json_t *value,
                      struct error *err)
{
    json_t *usual = json_object_get(protocol_entry(params, "options"), option);
    json_t *values = json_object_get(protocol_entry(params, "choices"), option);
    const char *words[PROTOCOL_WORDS_MAX + 1], *key;
    unsigned ignored;
    json_t *item;

    if (values != NULL) {
        protocol_list_keys(values, words);
        return params_choice(json_object_get(params, PROTOCOL_KEY), option,
                             words, &ignored, err);
    }
    if (json_is_string(usual) && json_is_object(value))
        return environment_check_secret(params, value, err) < 0
                   ? error_wrap_key(err, option)
                   : 0;
    json_object_foreach (value, key, item) {
        if (strcmp(option, "headers") == 0 &&
            json_object_get(item, "secret") != NULL &&
            environment_check_secret(params, item, err) < 0) {
            error_wrap(err, "'%s': %.80s", option, key);
            error_at(err, key);
            return error_at(err, option);
        }
    }
    return 0;
}

static int
protocol_check_secrets(const json_t *params, struct error *err)
{
    json_auto_t *secrets = keys_protocol_secrets(params);
    const json_t *secret;
    size_t i;

    json_array_foreach (secrets, i, secret)
        if (environment_check_secret(params, secret, err) < 0)
            return error_wrap_key(err, PROTOCOL_KEY);
    return 0;
}

int
protocol_check(const json_t *params, struct error *err)
{
    json_t *given = json_object_get(params, PROTOCOL_KEY), *value;
    const char *words[PROTOCOL_WORDS_MAX + 2] = {"name"}, *option;
    const char *name = protocol_name(params);
    unsigned ignored;

    if (given == NULL)
        return 0;
    if (json_get_text(params, "client")[0] != '\0')
        return error_key(err, "protocol",
                         "'protocol' replaces 'client'; remove one of them");
    protocol_list_keys(protocol_table(), words + 1);
    if (name == NULL)
        return error_key(err, "protocol",
                         "'protocol' must be a name, or a map with 'name' and "
                         "the options");
    if (params_word(PROTOCOL_KEY, name, words + 1, &ignored, err) < 0)
        return -1;
    protocol_list_keys(protocol_entry(params, "options"), words + 1);
    if (json_is_object(given) && params_check_keys(given, words, err) < 0)
        return error_wrap_key(err, PROTOCOL_KEY);
    json_object_foreach (given, option, value) {
        if (strcmp(option, "name") != 0 &&
            protocol_check_option(params, option, value, err) < 0)
            return error_wrap_key(err, PROTOCOL_KEY);
    }
    if (keys_check(given, AT_PROTOCOL, err) < 0)
        return error_wrap_key(err, PROTOCOL_KEY);
    if (declared_applies(params) && !api_is_requested(params) &&
        json_object_size(json_object_get(given, "requests")) == 0)
        return error_key(err, "protocol",
                         "protocol: '%s' needs 'requests' (docs/CLIENTS.md) or "
                         "'openapi' (docs/API-SOURCES.md)",
                         name);
    return protocol_check_secrets(params, err);
}

/* ---- the program ---- */

char *
protocol_python(const char *program, const char *arguments)
{
    CLEANUP_FREE char *relative = xasprintf("systems/%s", program);
    CLEANUP_FREE char *path = paths_data(relative);
    struct buf out = {.max = SIZE_MAX / 2};
    struct error err = {0};
    CLEANUP_FREE char *python = python_find(&err);

    if (python == NULL) {
        buf_puts(&out, "echo ");
        text_shell(&out, err.text);
        buf_puts(&out, " >&2; exit 127; : ");
        return buf_take(&out);
    }
    buf_puts(&out, "exec ");
    text_shell(&out, python);
    buf_puts(&out, " -BXutf8 ");
    text_shell(&out, path);
    buf_printf(&out, " %s", arguments);
    return buf_take(&out);
}

static char *
protocol_command(const json_t *params, const char *option)
{
    CLEANUP_FREE char *words =
        xasprintf("%s %s", protocol_name(params), option);

    return protocol_python("protocols/client.py", words);
}

struct workers *
protocol_workers(const json_t *params)
{
    CLEANUP_FREE char *own = NULL, *command = NULL;

    if (protocol_name(params) == NULL || declared_applies(params))
        return NULL;
    own = protocol_command(params, "--fork");
    command = environment_command(params, own);
    return workers_get(command, json_get_string(params, "directory"));
}

/* Returns whether a worker answers the greeting. */
static bool
protocol_accepts(const json_t *params, const char *greeting)
{
    CLEANUP(buf_release) struct buf answer = {.max = TALK_LINE_BYTES_MAX};
    CLEANUP_FREE char *line = xasprintf("%s\n", greeting);
    struct workers *all = protocol_workers(params);
    struct error ignored = {0};
    bool accepts = false;
    struct worker *w;
    struct talk talk;

    talk_init(&talk, NULL, &ignored);
    w = workers_start_client(all, 0, true, &talk, &ignored);
    if (w != NULL) {
        accepts = talk_ask(&talk, line,
                           clock_now_ns(clock_monotonic()) + PROTOCOL_PROBE_NS,
                           &answer) == TALK_ANSWERED;
        workers_end_client(all, w, &talk);
    }
    talk_release(&talk);
    workers_put(all);
    return accepts;
}

/* Only a program of its own can give the reason for a refusal by its status. */
int
protocol_probe(const struct system *s, struct error *err)
{
    CLEANUP(process_result_release) struct process_result r;
    json_auto_t *greeting = NULL;
    CLEANUP_FREE char *script = NULL, *line = NULL;
    const char *said;

    process_result_init(&r);
    if (protocol_name(s->params) == NULL)
        return 0;
    if (declared_applies(s->params))
        return declared_probe(s->params, err);
    greeting = json_pack("{s:o}", "options", protocol_options(s->params));
    line = json_dumps(greeting, JSON_COMPACT);
    if (protocol_accepts(s->params, line))
        return 0;
    script = protocol_command(s->params, "--check");
    if (process_run((const char *const[]){"sh", "-c", script, NULL},
                    &(struct process_options){
                        .input = line,
                        .input_len = strlen(line),
                        .directory = json_get_string(s->params, "directory"),
                        .output_max = 65536},
                    clock_now_ns(clock_monotonic()) + PROTOCOL_PROBE_NS, &r,
                    err) < 0)
        return error_wrap_key(err, PROTOCOL_KEY);
    if (r.status == 0)
        return 0;
    said = r.err.len < 2 ? NULL : memrchr(r.err.data, '\n', r.err.len - 1);
    said = said == NULL ? buf_text(&r.err) : said + 1;
    return error_set(
        err, r.status == PROTOCOL_BAD_OPTION ? ERROR_CONFIG : ERROR_ENVIRONMENT,
        "protocol %s: %.*s", protocol_name(s->params), (int)strcspn(said, "\n"),
        said);
}
