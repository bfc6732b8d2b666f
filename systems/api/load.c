/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An API is the sum of three sources, of which a later one replaces operations
 * of the same name: a schema, the file that ships for the protocol, and the
 * key 'api' of the description.
 */
#include "config.h"

#include <sys/param.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/suggest.h"
#include "base/yaml.h"
#include "systems/api/call.h"
#include "systems/api/grammar.h"
#include "systems/program/program.h"
#include "systems/program/protocol.h"
#include "systems/program/requests.h"
#include "systems/requests/grpc/describe.h"

#define LOAD_SHIPPED "etcd nats redis"

constexpr int64_t LOAD_TIMEOUT_NS = 20 * NS_PER_S;
constexpr unsigned LOAD_REPLICAS_MAX = 5; /* as in JetStream */

struct loading {
    struct api *api;
    const json_t *params, *options;
    const char *protocol;
    json_t *own, *shipped; /* each like the key 'api' */
    struct api_server *server;
};

/* ---- which sources ---- */

/* Returns the description of the system's clients, as a new reference. */
static json_t *
load_params(const struct system *s)
{
    json_t *params = json_copy(s->params) ?: json_object();

    if (s->protocol != NULL)
        json_object_set_new(params, PROTOCOL_KEY, json_string(s->protocol));
    return params;
}

bool
api_is_requested(const json_t *params)
{
    return json_object_get(params, API_KEY) != NULL ||
           json_get_path(params, PROTOCOL_KEY, "openapi") != NULL ||
           json_array_has(json_object_get(params, "capabilities"),
                          API_CAPABILITY) ||
           (strcmp(protocol_name(params) ?: "", "grpc") == 0 &&
            json_object_size(requests_declared(params)) == 0);
}

static bool
load_has_source(const json_t *params)
{
    const char *protocol = protocol_name(params) ?: "";

    return text_is_among(protocol, LOAD_SHIPPED " grpc") ||
           (strcmp(protocol, "http") == 0 &&
            (json_get_path(params, PROTOCOL_KEY, "openapi") != NULL ||
             json_get_path(params, API_KEY, "operations") != NULL));
}

static bool
load_needs_server(const json_t *params)
{
    const char *protocol = protocol_name(params) ?: "";

    return strcmp(protocol, "redis") == 0 ||
           (strcmp(protocol, "grpc") == 0 &&
            json_get_path(params, PROTOCOL_KEY, "schema") == NULL) ||
           json_is_object(json_get_path(params, PROTOCOL_KEY, "openapi"));
}

bool
api_is_described(const struct system *s)
{
    json_auto_t *params = load_params(s);

    return load_has_source(params);
}

bool
api_needs_server(const struct system *s)
{
    json_auto_t *params = load_params(s);

    return load_needs_server(params);
}

/* ---- schemas ---- */

/* Takes the request. The result belongs to the API. */
static json_t *
load_ask(struct loading *l, json_t *request, struct error *err)
{
    mempool_json(&l->api->pool, request);
    return mempool_json(&l->api->pool, l->server->ask(l->server, request, err));
}

static const char *
load_served_path(const json_t *options, struct error *err)
{
    const json_t *given = json_object_get(options, "openapi");
    const char *path = json_get_text(given, "path");

    if (json_object_size(given) == 1 &&
        pattern_finds(PATTERN("^/(?:(?![{}])[!-~])*\\z"), path))
        return path;
    error_set(err, ERROR_CONFIG,
              "it must be a file, or the path at which the nodes serve it, as "
              "in {path: /openapi.json}");
    return NULL;
}

static int
load_openapi(struct loading *l, struct error *err)
{
    const char *file = json_get_string(l->options, "openapi");
    const char *base = json_get_string(l->own, "base_path"), *path;
    struct mempool *p = &l->api->pool;
    CLEANUP_FREE char *text = NULL;
    const json_t *body;
    size_t len;

    if (file == NULL) {
        if ((path = load_served_path(l->options, err)) == NULL ||
            (body = load_ask(
                 l, json_pack("{s:s, s:s}", "method", "GET", "path", path),
                 err)) == NULL)
            return path == NULL ? -1 : error_wrap(err, "GET %s", path);
        return openapi_read(l->api, path, NULL, text_of(p, body), base, err);
    }
    path = file[0] == '/'
               ? file
               : mempool_printf(p, "%s/%s",
                                json_get_string_or(l->params, "directory", "."),
                                file);
    if (!path_exists(path))
        return error_set(
            err, ERROR_CONFIG,
            "'%.200s' is no file; if the nodes serve it, write its "
            "path there as in {path: /openapi.json}",
            text_one_line(p, text_span(file)));
    if ((text = file_read(path, API_SCHEMA_BYTES_MAX, &len, err)) == NULL) {
        err->kind = ERROR_CONFIG;
        return -1;
    }
    return openapi_read(l->api, basename(file), path, (struct span){text, len},
                        base, err);
}

static int
load_schema(struct loading *l, struct error *err)
{
    json_t *first, *second;

    if (json_object_get(l->options, "openapi") != NULL) {
        if (load_openapi(l, err) == 0)
            return 0;
        error_wrap_key(err, "openapi");
        return error_wrap_key(err, PROTOCOL_KEY);
    }
    if (strcmp(l->protocol, "grpc") == 0) {
        first = load_needs_server(l->params)
                    ? load_ask(l,
                               json_pack("{s:s, s:b}", "method", "Describe",
                                         GRPC_DESCRIBE_KEY, true),
                               err)
                    : mempool_json(
                          &l->api->pool,
                          grpc_describe_files(
                              l->options,
                              json_get_string_or(l->params, "directory", "."),
                              err));
        return first == NULL || grpc_read_methods(l->api, first, err) < 0
                   ? error_wrap_key(err, PROTOCOL_KEY)
                   : 0;
    }
    if (strcmp(l->protocol, "redis") != 0)
        return 0;
    if (!(first = load_ask(
              l, json_pack("{s:[s, s]}", "command", "COMMAND", "DOCS"), err)) ||
        !(second =
              load_ask(l, json_pack("{s:[s]}", "command", "COMMAND"), err)))
        return error_wrap(err, "COMMAND DOCS, which needs Redis 7 or Valkey");
    return commands_read(l->api, first, second, err);
}

static int
load_declared(struct loading *l, struct error *err)
{
    struct api *api = l->api;
    json_t *values =
        mempool_merge(&api->pool, json_object_get(l->shipped, "values"),
                      json_object_get(l->own, "values"));
    json_t *operations =
        mempool_merge(&api->pool, json_object_get(l->shipped, "operations"),
                      json_object_get(l->own, "operations"));

    if (declared_read_values(api, values, err) < 0)
        return error_wrap_key(err, "values");
    if (declared_read_operations(api, l->protocol, operations, err) < 0)
        return error_wrap_key(err, "operations");
    return 0;
}

/* ---- the user's choices ---- */

/* Only '*' is special, because paths have braces and brackets. */
static bool
load_matches(const char *pattern, const char *name)
{
    const char *star = NULL, *resume = NULL;

    while (*name != '\0') {
        if (*pattern == '*')
            star = ++pattern, resume = name;
        else if (strncasecmp(pattern, name, 1) == 0)
            pattern++, name++;
        else if (star != NULL)
            pattern = star, name = ++resume;
        else
            return false;
    }
    return pattern[strspn(pattern, "*")] == '\0';
}

static void
load_choose(struct grammar_operation *op, const char *key)
{
    if (strcmp(key, "deny") == 0)
        op->is.left_out = "the description denies it";
    else if (strcmp(key, "allow") == 0 && !op->is_impossible)
        op->is.left_out = NULL;
    else if (strcmp(key, "allow") != 0)
        op->is.mutation = strcmp(key, "mutations") == 0;
    op->creates &= op->is.mutation;
}

static int
load_apply(struct loading *l, const char *key, struct error *err)
{
    json_t *pattern;
    size_t i;

    json_array_foreach (json_object_get(l->own, key), i, pattern) {
        struct suggestion close = {.word = json_string_value(pattern) ?: ""};
        bool found = false;

        for (size_t k = 0; k < l->api->count; k++) {
            if (!load_matches(close.word, l->api->operations[k].is.name))
                continue;
            load_choose(&l->api->operations[k], key);
            found = true;
        }
        for (size_t k = 0; !found && k < l->api->count; k++)
            suggest_consider(&close, l->api->operations[k].is.name);
        if (!found)
            return error_key(err, key,
                             "'%s': no operation matches '%.120s'%s (one is "
                             "named '%.80s')",
                             key, close.word, close.text,
                             l->api->operations[0].is.name);
    }
    return 0;
}

static void
load_leave_out_shipped(struct loading *l)
{
    const char *pattern;
    json_t *why;

    json_object_foreach (json_object_get(l->shipped, "left_out"), pattern, why)
        for (size_t i = 0; i < l->api->count; i++)
            if (load_matches(pattern, l->api->operations[i].is.name))
                l->api->operations[i].is.left_out = json_string_value(why);
}

/* ---- idempotency keys ---- */

static bool
load_finds_key(const struct api *api, const struct grammar_operation *op,
               bool by_guess)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    struct top_field fields[GRAMMAR_FIELDS_MAX];
    size_t count = grammar_top_fields(op, fields);

    for (size_t i = 0; i < count; i++) {
        const char *name = fields[i].member->name;

        if (strcasecmp(name, api->idempotency_key ?: "") == 0 ||
            (by_guess && names_read_field(&p, name).role == FIELD_KEY))
            return true;
    }
    return false;
}

/* A name that no operation has is that of a header. */
static void
load_keys(struct loading *l)
{
    const json_t *headers = json_object_get(l->options, "headers");
    struct api *api = l->api;
    bool is_header, shares = false;
    const char *name;
    json_t *value;

    api->idempotency_key = json_get_string(l->own, "idempotency_key");
    is_header = api->idempotency_key != NULL;
    api->shares_key = requests_mention(headers, "operation");
    json_object_foreach ((json_t *)headers, name, value)
        shares |= strstr(json_string_value(value) ?: "", "{operation") &&
                  (strcasestr(name, "idempoten") ||
                   strcasecmp(name, api->idempotency_key ?: "") == 0);
    for (size_t i = 0; is_header && i < api->count; i++)
        is_header = !shares && !load_finds_key(api, &api->operations[i], false);
    for (size_t i = 0; i < api->count; i++) {
        struct grammar_operation *op = &api->operations[i];

        if (is_header && op->is.mutation)
            shape_add(api, shape_part(api, op->request, "headers"),
                      api->idempotency_key, shape_new(api, SHAPE_SCALAR));
        op->is.keyed = op->is.mutation && (op->is.keyed || shares ||
                                           load_finds_key(api, op, true));
    }
}

/* ---- the whole ---- */

static int
load_finish(struct api *api, struct error *err)
{
    const struct grammar_operation *example = &api->operations[0];
    bool mutates = false;

    for (size_t i = 0; i < api->count; i++) {
        const struct grammar_operation *op = &api->operations[i];

        example = op->is.mutation ? op : example;
        if (op->is.left_out != NULL)
            continue;
        mutates |= op->is.mutation;
        if (!op->creates || op->noun[0] == '\0')
            continue;
        if (json_object_get(api->creators, op->noun) == NULL)
            json_object_set_new(api->creators, op->noun, json_array());
        json_array_append_new(json_object_get(api->creators, op->noun),
                              json_integer((json_int_t)i));
    }
    if (api->families_are_guessed)
        guess_families(api);
    return mutates
               ? 0
               : error_set(err, ERROR_CONFIG,
                           "no mutation is left to draw; see the keys 'allow' "
                           "and 'mutations' ('%.120s': %s)",
                           example->is.name,
                           example->is.left_out ?: "it is a read");
}

static int
load_all(struct loading *l, struct error *err)
{
    static const char *const choices[] = {"reads", "mutations", "allow",
                                          "deny"};
    struct api *api = l->api;

    if (!load_has_source(l->params))
        return error_key(err, API_KEY,
                         "the workload 'api' needs the protocol grpc, etcd, "
                         "redis or nats, or http with 'openapi' or with "
                         "'operations' under 'api' (docs/API-SOURCES.md)");
    if (text_is_among(l->protocol, LOAD_SHIPPED) &&
        !(l->shipped = mempool_json(
              &api->pool,
              yaml_load_data(mempool_printf(&api->pool, "systems/api/%s.yaml",
                                            l->protocol),
                             err))))
        return -1;
    if ((l->server != NULL || !load_needs_server(l->params)) &&
        load_schema(l, err) < 0)
        return -1;
    if (load_declared(l, err) < 0)
        return error_wrap_key(err, API_KEY);
    if (l->server == NULL && load_needs_server(l->params))
        return json_is_object(json_object_get(l->options, "openapi")) &&
                       load_served_path(l->options, err) == NULL
                   ? error_wrap_key(err, "openapi")
                   : 0;
    if (api->count == 0)
        return error_key(err, API_KEY, "the API has no operations");
    load_leave_out_shipped(l);
    for (size_t i = 0; i < ARRAY_LEN(choices); i++)
        if (load_apply(l, choices[i], err) < 0)
            return error_wrap_key(err, API_KEY);
    load_keys(l);
    json_array_extend(api->volatile_fields,
                      json_object_get(l->shipped, "volatile"));
    json_array_extend(api->volatile_fields,
                      json_object_get(l->own, "volatile"));
    return load_finish(api, err) < 0 ? error_wrap_key(err, API_KEY) : 0;
}

struct api *
api_read(const json_t *params, struct api_server *server, struct error *err)
{
    struct api *api = xcalloc(1, sizeof(*api));
    struct mempool *p = &api->pool;
    json_t *kept = mempool_json(p, json_deep_copy(params));
    struct loading l = {.api = api,
                        .params = kept,
                        .options = json_object_get(kept, PROTOCOL_KEY),
                        .protocol = protocol_name(kept) ?: "",
                        .own = json_object_get(kept, API_KEY),
                        .server = server};

    api->indexes = mempool_json(p, json_object());
    api->creators = mempool_json(p, json_object());
    api->value_indexes = mempool_json(p, json_object());
    api->learned = mempool_json(p, json_array());
    api->volatile_fields = mempool_json(p, json_array());
    api->values = shape_new(api, SHAPE_OBJECT);
    api->replicas = server == NULL ? 1 : MIN(server->count, LOAD_REPLICAS_MAX);
    if (load_all(&l, err) == 0)
        return api;
    api_free(api);
    return NULL;
}

int
api_check(const struct system *s, struct error *err)
{
    json_auto_t *params = load_params(s);
    struct error found = {0};
    struct api *api =
        api_is_requested(params) ? api_read(params, NULL, &found) : NULL;

    api_free(api);
    if (found.kind != ERROR_CONFIG)
        return 0;
    *err = found;
    return -1;
}

/* ---- a cluster as the server ---- */

struct load_cluster {
    struct api_server server; /* first: handed out */
    const struct system *system;
    const struct cluster *cluster;
    node_set nodes;
};

/* Any node that serves clients may answer. */
static json_t *
load_ask_cluster(struct api_server *server, const json_t *request,
                 struct error *err)
{
    struct load_cluster *c = (struct load_cluster *)server;
    struct client *client =
        system_client_new(c->system, c->cluster, API_CAPABILITY, 0, err);
    json_auto_t *call = json_pack("{s:O}", "request", request), *answer = NULL;
    const json_t *result;

    if (client == NULL)
        return NULL;
    for (unsigned i = 0;
         i < server->count && !json_get_is(answer, "outcome", "ok"); i++) {
        json_decref(answer);
        answer = program_client_call(client, call, node_set_at(c->nodes, i),
                                     LOAD_TIMEOUT_NS);
    }
    client->ops->free(client);
    result = json_object_get(answer, "result");
    if (json_get_is(answer, "outcome", "ok") &&
        !json_object_get(result, "error"))
        return json_incref(json_object_get(result, "body") ?: json_null());
    error_set(err,
              json_get_is(answer, "outcome", "ok") ||
                      json_is_false(json_object_get(answer, "again"))
                  ? ERROR_CONFIG
                  : ERROR_TRANSIENT,
              "no node gave the API: %.300s",
              json_get_string(result, "error")
                  ?: json_get_string_or(answer, "error", "no response"));
    return NULL;
}

struct api *
api_load(const struct system *s, const struct cluster *c, struct error *err)
{
    json_auto_t *params = load_params(s);
    struct load_cluster server = {
        .server.ask = load_ask_cluster, .system = s, .cluster = c};

    if (c == NULL && load_needs_server(params)) {
        error_set(err, ERROR_BUG, "only a running server has this API");
        return NULL;
    }
    if (c != NULL) {
        server.nodes = layout_clients(&s->layout, c->node_count);
        server.server.count = node_set_count(server.nodes);
    }
    return api_read(params, c == NULL ? NULL : &server.server, err);
}
