/* SPDX-License-Identifier: Apache-2.0 */
/* APIs are loaded from their sources, drawn, linked, and written as lines. */
#include "config.h"

#include "base/file.h"
#include "base/yaml.h"
#include "systems/api/call.h"
#include "systems/api/draw.h"
#include "systems/api/grammar.h"
#include "tests/lib/tap.h"

static const char shop[] =
    "openapi: 3.0.3\n"
    "servers: [{url: 'https://{host}/v2', variables: {host: {default: x}}}]\n"
    "paths:\n"
    "  /orders:\n"
    "    get: {}\n"
    "    delete: {}\n"
    "    post:\n"
    "      parameters: [{name: Idempotency-Key, in: header}]\n"
    "      requestBody: {content: {application/json: {schema: {$ref: "
    "'#/o'}}}}\n"
    "  /orders/{id}:\n"
    "    parameters: [{name: id, in: path, schema: {type: integer}}]\n"
    "    get: {parameters: [{name: wait, in: query}]}\n"
    "    delete: {}\n"
    "  /orders/{id}/stop: {post: {}}\n"
    "  /orders/search: {post: {}}\n"
    "  /admin/shutdown: {post: {}}\n"
    "  /login: {post: {}}\n"
    "  /healthz: {get: {}}\n"
    "  /feed: {get: {responses: {200: {content: {text/event-stream: {}}}}}}\n"
    "o:\n"
    "  allOf:\n"
    "    - required: [count, pay]\n"
    "    - properties:\n"
    "        serial: {type: integer, readOnly: True}\n"
    "        count: {type: integer, minimum: 2, maximum: '9'}\n"
    "        code: {type: string, pattern: '^[A-Z]{3}$'}\n"
    "        hook: {type: string, format: uri, example: 'http://a.org/'}\n"
    "        parts: {type: array, items: {$ref: '#/o'}}\n"
    "        pay:\n"
    "          oneOf: [{$ref: '#/card'}, {$ref: '#/cash'}]\n"
    "          discriminator: {propertyName: kind}\n"
    "card: {required: [last], properties: {last: {const: 4}}}\n"
    "cash: {type: object}\n";

#define SHOP "protocol: {name: http, openapi: api.yaml}\n"

static struct mempool pool;
static struct error err;

static json_t *
parse(const char *text)
{
    json_t *value = yaml_load_text("test", text, strlen(text), &err);

    CHECK(value != NULL);
    return mempool_json(&pool, value);
}

static void
put(const char *path, const char *text)
{
    CHECK_OK(file_write_atomic(path, text, strlen(text), 0600, &err), &err);
}

/* A server whose responses are the items of a list. */
struct scripted {
    struct api_server server;
    json_t *responses;
    size_t asked;
};

static json_t *
scripted_ask(struct api_server *server, const json_t *request, struct error *e)
{
    struct scripted *s = (struct scripted *)server;

    return json_incref(json_array_get(s->responses, s->asked++));
}

static struct api *
load_from(const char *description, const char *responses)
{
    struct scripted s = {{scripted_ask, 3}, parse(responses), 0};

    err = (struct error){0};
    return mempool_add(&pool, api_read(parse(description), &s.server, &err),
                       (void (*)(void *))api_free);
}

static struct api *
load(const char *description, const char *schema)
{
    struct api *api;

    put("api.yaml", schema);
    if ((api = load_from(description, "[]")) == NULL)
        printf("# %s\n", err.text);
    CHECK(api != NULL);
    return api;
}

static const struct api_operation *
find(const struct api *api, const char *name)
{
    CHECK(json_object_get(api->indexes, name) != NULL);
    return api_operation_at(api, (size_t)json_get_int(api->indexes, name));
}

/* Returns the calls of so many mixes, or only those of one operation. */
static json_t *
draw(const struct api *api, unsigned mixes, const char *prefix,
     const char *name)
{
    json_t *calls = mempool_json(&pool, json_array());

    for (unsigned seed = 0; seed < mixes; seed++) {
        struct api_mix *mix = api_mix_new(api, seed, prefix);

        for (unsigned n = 0; n < API_MIX_CALLS; n++) {
            json_auto_t *call = api_draw(mix, n);

            if (name == NULL || json_get_is(call, "name", name))
                json_array_append(calls, call);
        }
        api_mix_free(mix);
    }
    CHECK(json_array_size(calls) > 0);
    return calls;
}

static const char *
text(const json_t *value)
{
    return text_of(&pool, value).text;
}

static const char *
path_of(const json_t *call)
{
    return json_get_text(
        mempool_json(&pool, call_arguments(json_object_get(call, "request"))),
        "path");
}

static void
test_dangerous_operations_are_left_out(void)
{
    static const char *const out[] = {"DELETE /orders", "POST /admin/shutdown",
                                      "POST /login", "GET /healthz",
                                      "GET /feed"};
    struct api *api = load(SHOP, shop);
    const char *all = text(draw(api, 10, "api1", NULL));

    for (size_t i = 0; i < ARRAY_LEN(out); i++) {
        CHECK(find(api, out[i])->left_out != NULL);
        CHECK(strstr(all, mempool_printf(&pool, "\"%s\"", out[i])) == NULL);
    }
    CHECK(find(api, "POST /orders/{id}/stop")->left_out == NULL);
    CHECK(!find(api, "POST /orders/search")->mutation);
    CHECK(strstr(all, "wait") == NULL && strstr(all, "a.org") == NULL);
}

static void
test_the_user_overrides_guesses(void)
{
    struct api *api = load(
        SHOP
        "api: {allow: ['* /login', '*/feed', '*/shutdown'], deny: ['*admin*'],"
        " mutations: ['POST /orders/search'], values: {count: [77]}, "
        "base_path: ''}",
        shop);
    json_t *call = json_array_get(draw(api, 1, "api1", "POST /orders"), 0);

    CHECK(find(api, "POST /login")->left_out == NULL);
    CHECK(find(api, "GET /feed")->left_out != NULL);
    CHECK(find(api, "POST /admin/shutdown")->left_out != NULL);
    CHECK(find(api, "POST /orders/search")->mutation);
    CHECK_STR(text(json_get_path(call, "request", "json", "count")), "77");
    CHECK_STR(path_of(call), "/orders");
}

static void
test_requests_fit_their_schema(void)
{
    json_t *calls = draw(load(SHOP, shop), 30, "api1", "POST /orders"), *call;
    bool nests = false, has_low = false, has_high = false;
    size_t i;

    json_array_foreach (calls, i, call) {
        const json_t *body = json_get_path(call, "request", "json");
        const json_t *pay = json_object_get(body, "pay");
        int64_t count = json_get_int(body, "count");

        CHECK_STR(path_of(call), "/v2/orders");
        CHECK(count >= 2 && count <= 9 && !json_object_get(body, "serial"));
        CHECK(json_get_is(pay, "kind",
                          json_get_int(pay, "last") == 4 ? "card" : "cash"));
        CHECK(pattern_finds(PATTERN("^[A-Z]{3}$"),
                            json_get_string_or(body, "code", "ABC")));
        nests |= json_array_size(json_object_get(body, "parts")) > 0;
        has_low |= count == 2;
        has_high |= count == 9;
    }
    CHECK(nests && has_low && has_high);
}

static void
test_patterns_are_spelled_out(void)
{
    static const char *const sources[] = {
        "^[A-Z]{3}-\\d{4}$", "^\\d+\\.\\d+\\.\\d+$",
        "^(?:v|w)[0-9a-f]{2,}(-(rc|beta)\\d)?$", "^#[^\\]g-zG-Z]{6}$",
        "^(?!x)([a-z]+/){2}\\w*?_$"};

    for (size_t i = 0; i < ARRAY_LEN(sources); i++)
        CHECK(pattern_finds(pattern_compile(&pool, sources[i], &err),
                            spell_pattern(&pool, sources[i], i)));
    /* Every prefix is a malformed or another expression. */
    for (size_t i = 0; i < ARRAY_LEN(sources); i++)
        for (size_t len = 0; sources[i][len] != '\0'; len++)
            CHECK(strlen(spell_pattern(
                      &pool, mempool_copy(&pool, sources[i], len), len)) < 99);
    CHECK(strlen(spell_pattern(&pool, "((a{999}){999}){999}", 1)) < 5000);
}

static void
test_a_prefix_changes_only_names_and_keys(void)
{
    struct api *api = load(SHOP, shop);
    json_t *one = draw(api, 3, "api1", NULL), *two = draw(api, 3, "api2", NULL);
    json_t *keys = mempool_json(&pool, json_object()), *call;
    size_t i;

    CHECK(json_equal(one, draw(api, 3, "api1", NULL)));
    json_array_foreach (one, i, call) {
        const json_t *other = json_array_get(two, i);

        CHECK_STR(json_get_text(other, "name"), json_get_text(call, "name"));
        CHECK(json_get_bool(call, "keyed") ==
              json_get_is(call, "name", "POST /orders"));
        if (strstr(json_get_text(call, "name"), "{id}") != NULL)
            CHECK(strcmp(path_of(call), path_of(other)) != 0);
    }
    one = draw(api, 1, "api1", "POST /orders");
    json_array_extend(one, draw(api, 1, "api2", "POST /orders"));
    json_array_foreach (one, i, call)
        json_object_set(keys, text(json_get_path(call, "request", "headers")),
                        call);
    CHECK_INT(json_object_size(keys), json_array_size(one));
}

static struct api_memory *
memory(void)
{
    return mempool_add(&pool, api_memory_new(),
                       (void (*)(void *))api_memory_free);
}

static json_t *
bind_to(struct api_memory *m, const json_t *call)
{
    return mempool_json(&pool, api_bind(m, call));
}

static json_t *
linked(const struct api *api, const char *name)
{
    json_t *calls = draw(api, 5, "api1", name), *call = NULL;

    for (size_t i = 0; json_object_get(call, "links") == NULL; i++)
        CHECK((call = json_array_get(calls, i)) != NULL);
    return call;
}

static void
test_links_survive_a_shorter_replay(void)
{
    struct api *api = load(SHOP, shop);
    json_t *creates = draw(api, 1, "api1", "POST /orders");
    json_t *first = json_array_get(creates, 0),
           *second = json_array_get(creates, 1);
    json_t *drawn = linked(api, "DELETE /orders/{id}"), *bound;
    struct api_memory *m = memory();

    api_learn(m, linked(api, "GET /orders/{id}"), parse("body: {id: 1}"));
    api_learn(m, second, parse("{body: {id: 2}, error: conflict}"));
    CHECK_STR(path_of(bind_to(m, drawn)), path_of(drawn));
    api_learn(m, first, parse("body: {id: 41, owner: {id: 3}}"));
    CHECK_STR(path_of(bound = bind_to(m, drawn)), "/v2/orders/41");

    api_learn(m = memory(), first, parse("body: {id: 51}"));
    api_learn(m, second, parse("headers: {location: /v2/orders/52}"));
    CHECK_STR(path_of(bind_to(m, bound)), "/v2/orders/51");
    api_learn(m, bind_to(m, bound), parse("status: 204"));
    CHECK_STR(path_of(bind_to(m, drawn)), "/v2/orders/52");

    api_learn(m = memory(), second, parse("body: {data: {order_id: '62'}}"));
    CHECK_STR(path_of(bind_to(m, bound)), "/v2/orders/62");
    CHECK_STR(path_of(bind_to(memory(), bound)), path_of(drawn));
}

/* Returns the body or the path of a call, after one response to another. */
static const char *
after(const struct api *api, const char *first, const char *response,
      const char *name)
{
    struct api_memory *m = memory();

    api_learn(m, json_array_get(draw(api, 1, "api1", first), 0),
              parse(response));
    return text(
        mempool_json(&pool, call_arguments(json_object_get(
                                bind_to(m, linked(api, name)), "request"))));
}

static void
test_ids_go_to_objects_of_their_kind(void)
{
    struct api *api =
        load(SHOP,
             "{swagger: '2.0', paths: {/repos: {post: {}, get: {}}, /tags: "
             "{post: {}},"
             " '/repos/{owner}/{repo}': {get: {}}, '/users/{id}': {delete: {}},"
             " /users: {post: {}}, '/repos/{id}/add': {post: {}}, "
             "'/bump/{id}': {post: {}},"
             " /moves: {post: {parameters: [{in: body, schema: {required: [to],"
             " properties: {to: {type: integer}}}}]}}}}");
    const char *repo = "body: {id: 123456789012, name: r, owner: {id: 8, "
                       "username: me}, user: {id: 987654321098}}";

    CHECK(strstr(after(api, "POST /repos", repo, "GET /repos/{owner}/{repo}"),
                 "/repos/me/r\""));
    CHECK(strstr(after(api, "POST /repos", repo, "POST /repos/{id}/add"),
                 "123456789012"));
    CHECK(strstr(after(api, "POST /repos", repo, "POST /bump/{id}"),
                 "123456789012"));
    CHECK(
        strstr(after(api, "POST /repos", repo, "POST /moves"), "123456789012"));
    CHECK(
        !strstr(after(api, "POST /tags", repo, "POST /moves"), "123456789012"));
    CHECK(!strstr(after(api, "POST /repos", repo, "DELETE /users/{id}"),
                  "987654321098"));
}

static void
test_observers_see_deleted_objects(void)
{
    struct api *api = load(SHOP, shop);
    json_t *creates = draw(api, 1, "api1", "POST /orders"), *call;
    struct api_mix *mix = api_mix_new(api, 0, "api1");
    struct api_memory *m = memory();
    json_t *reads;
    size_t i;

    for (i = 0; i < 3; i++)
        api_learn(m, json_array_get(creates, i),
                  parse(mempool_printf(&pool, "body: {id: 9%zu}", i)));
    api_learn(m, bind_to(m, linked(api, "DELETE /orders/{id}")),
              parse("status: 204"));
    reads = mempool_json(&pool, api_observers(mix, m));
    api_mix_free(mix);
    for (i = 0; i < 3; i++)
        CHECK(strstr(text(reads), mempool_printf(&pool, "{\"id\":9%zu}", i)));
    json_array_foreach (reads, i, call)
        CHECK(!json_get_bool(call, "mutation") && json_get_int(call, "n") < 0);
}

static void
test_version_2_and_other_files(void)
{
    struct api *api;
    json_t *call;

    put("types.json",
        "{\"q\": {\"$ref\": \"#/r\"}, \"r\": {\"enum\": [\"a b\"]}}");
    api = load(
        SHOP,
        "\ufeff{\"swagger\": \"2.0\", \"basePath\": \"/b/\", \"paths\": {"
        "\"/f\": {\"post\": {\"parameters\": [{\"name\": \"q\", \"in\": "
        "\"formData\","
        " \"required\": true, \"schema\": {\"$ref\": \"types.json#/q\"}}]}}}}");
    call = json_array_get(draw(api, 1, "api1", NULL), 0);
    CHECK_STR(text(mempool_json(
                  &pool, call_arguments(json_object_get(call, "request")))),
              "{\"method\":\"POST\",\"headers\":{\"Content-Type\":"
              "\"application/x-www-form-urlencoded\"},"
              "\"path\":\"/b/f\",\"body\":\"q=a%20b\"}");
}

#define BODY(schema)                                                           \
    "{swagger: '2.0', paths: {/a: {post: {parameters: [{in: body, "            \
    "schema: " schema "}]}}}, "

static void
test_mistakes_name_their_cause(void)
{
    static const char *const rows[][3] = {
        {SHOP, "", "not OpenAPI"},
        {SHOP, "<!DOCTYPE html>", "is HTML"},
        {SHOP, "{\"openapi\": \"3.0.0\",\n\"paths\": {", "api.yaml:2:"},
        {SHOP, "{openapi: 4.0.0}", "OpenAPI 2 and 3"},
        {SHOP, "{openapi: 3.1.0}", "no 'paths'"},
        {SHOP, "{openapi: 3.1.0, paths: {/a: {get: {}}}}", "no mutation"},
        {SHOP, BODY("{$ref: '#/x'}") "}", "POST /a: $ref '#/x': nothing"},
        {SHOP, BODY("{$ref: '#/x'}") "x: {$ref: '#/x'}}", "only to itself"},
        {SHOP, BODY("{$ref: 'http://x.invalid/s'}") "}", "relative paths"},
        {SHOP "api: {deny: [POST /order]}", shop,
         "did you mean 'POST /orders'"},
        {"protocol: {name: http, openapi: /spec}", "", "{path: /openapi.json}"},
        {"{protocol: postgres, api: {}}", "", "needs the protocol"},
        {"{protocol: etcd, api: {operations: {a: {path: '/{kye}'}}}}", "",
         "did you mean 'key'"},
        {"{protocol: etcd, api: {operations: {a: {path: /, subject: s}}}}", "",
         "another protocol"},
        {"{protocol: nats, api: {values: {a: {b: 1}}}}", "", "values: a:"},
    };

    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        put("api.yaml", rows[i][1]);
        CHECK(load_from(rows[i][0], "[]") == NULL && err.kind == ERROR_CONFIG);
        if (strstr(err.text, rows[i][2]) == NULL)
            CHECK_STR(err.text, rows[i][2]);
    }
}

static void
test_endless_schemas_give_bounded_calls(void)
{
    json_t *call = json_array_get(
        draw(load(SHOP,
                  BODY("{$ref: '#/x'}") "x: {allOf: [{$ref: '#/y'}], required: "
                                        "[a, b, c],"
                                        " properties: {a: {$ref: '#/x'}, b: "
                                        "{$ref: '#/x'},"
                                        " c: {items: {minLength: 999999999}, "
                                        "minItems: 999999999}}},"
                                        " y: {oneOf: [{$ref: '#/x'}, {}]}}"),
             1, "api1", NULL),
        0);

    CHECK(strlen(text(call)) < 300'000);
}

static void
test_large_apis(void)
{
    SCOPED_BUF(schema);
    struct api *api;

    buf_puts(&schema, "swagger: '2.0'\npaths:\n");
    for (unsigned i = 0; i < 500; i++)
        buf_printf(&schema,
                   "  /t%us: {post: {}}\n  /t%us/{id}: {get: {}, put: {}, "
                   "delete: {}}\n",
                   i, i);
    api = load(SHOP, schema.data);
    CHECK_INT(api_operation_count(api), 2000);
    draw(api, 3, "api1", NULL);
    for (unsigned i = 0; schema.len <= API_SCHEMA_BYTES_MAX; i++)
        buf_printf(&schema, "#%10000u\n", i);
    put("api.yaml", schema.data);
    CHECK(load_from(SHOP, "[]") == NULL && err.kind == ERROR_CONFIG);
}

static void
test_commands(void)
{
    struct api *api = load_from(
        "protocol: valkey",
        "- zunionstore: {group: z, arguments: [{name: numkeys, type: integer},"
        " {name: key, type: key, flags: [multiple]}]}\n"
        "  xreadgroup: {group: z, arguments: [{name: milliseconds, type: "
        "integer,"
        " token: BLOCK, flags: [optional]}, {name: key, type: key}]}\n"
        "  blpop: {group: z}\n  spop: {group: z}\n  select: {group: "
        "connection}\n"
        "- - [zunionstore, 3, [write], 1, 1, 1, [], [], [{}]]\n"
        "  - [xreadgroup, 3, [write, blocking], 1, 1, 1, [], [], [{}]]\n"
        "  - [blpop, 3, [write, blocking], 1, 1, 1, [], [], [{}]]\n"
        "  - [spop, 3, [write], 1, 1, 1, [], [], [{}]]\n"
        "  - [select, 3, [], 0, 0, 0, [], [], []]\n");
    json_t *calls, *call;
    size_t i;

    CHECK(api != NULL);
    CHECK_STR(find(api, "BLPOP")->left_out, "it blocks");
    CHECK_STR(find(api, "SELECT")->left_out, "it changes the connection");
    CHECK(find(api, "SPOP")->left_out != NULL);
    CHECK(strstr(text(draw(api, 8, "api1", "XREADGROUP")), "BLOCK") == NULL);
    calls = draw(api, 8, "api1", "ZUNIONSTORE");
    json_array_foreach (calls, i, call) {
        const json_t *words = json_get_path(call, "request", "command");

        CHECK_INT(json_integer_value(json_array_get(words, 1)),
                  json_array_size(words) - 2);
        CHECK(text_begins(text(json_array_get(words, 2)), "{api1}z"));
    }
}

static void
test_shipped_calls_keep_to_their_prefix(void)
{
    json_t *calls = draw(load("protocol: nats", ""), 4, "api77", NULL), *call;
    size_t i;

    json_array_foreach (calls, i, call)
        CHECK(strstr(text(json_object_get(call, "request")), "api77") != NULL);
    CHECK(strstr(text(calls), "\"num_replicas\":3") != NULL);
    calls = draw(load("protocol: etcd", ""), 12, "api777", "kv.txn");
    CHECK(strstr(text(calls), "request_txn") != NULL);
    CHECK(!pattern_finds(PATTERN("\"(?:key|range_end)\":\"(?!YXBpNzc3)"),
                         text(calls)));
}

static const char *
line(const char *description, const char *call, const char *calls)
{
    SCOPED_BUF(out);

    api_call_line(&(struct system){.params = parse(description)}, parse(call),
                  parse(calls), "$n1", &out);
    return mempool_take(&pool, &out);
}

static void
test_lines_are_quoted_and_have_no_secrets(void)
{
    CHECK_STR(line("protocol: {name: redis, password: hunter2hunter2}",
                   "request: {command: [SET, \"it's $(x)\", '']}", "[]"),
              "REDISCLI_AUTH=\"$API_PASSWORD\" redis-cli -u \"redis://$n1\" "
              "--json SET 'it'\\''s $(x)' ''");
    CHECK_STR(
        line("protocol: {name: http, headers: {X-Api-Key: hunter2, T: {secret: "
             "TOKEN}, U: '`x`'}}",
             "request: {method: GET, path: '/a/{k}', params: {k: 'b/ c'}}",
             "[]"),
        "printf '%s\\n' \"X-Api-Key: ${API_X_API_KEY}\" \"T: ${TOKEN}\" \"U: "
        "\\`x\\`\""
        " | curl -sSg -H @- -X GET \"http://$n1\"'/a/b%2F%20c'");
    CHECK_STR(
        line(
            "protocol: grpc",
            "{prefix: api1, n: 2, request: {method: a.B/C, json: {id: 7}},"
            " links: [{at: [json, id], value: 1, from: 1, place: [body, id]}]}",
            "[{prefix: api1, n: 1}]"),
        "grpcurl -plaintext -emit-defaults -d '{\"id\":'\"$(printf %s "
        "\"$r_api1_1\""
        " | jq -r 'getpath([\"id\"])')\"'}' \"$n1\" a.B/C");
    CHECK_STR(line("protocol: nats",
                   "request: {subject: '$JS.{s}', params: {s: a}, json: {}}",
                   "[]"),
              "nats -s \"nats://$n1\" request --raw -- '$JS.a' '{}'");
}

int
main(void)
{
    char dir[] = "api.XXXXXX";

    if (mkdtemp(dir) == NULL || chdir(dir) < 0)
        return 99;
    RUN(test_dangerous_operations_are_left_out);
    RUN(test_the_user_overrides_guesses);
    RUN(test_requests_fit_their_schema);
    RUN(test_patterns_are_spelled_out);
    RUN(test_a_prefix_changes_only_names_and_keys);
    RUN(test_links_survive_a_shorter_replay);
    RUN(test_ids_go_to_objects_of_their_kind);
    RUN(test_observers_see_deleted_objects);
    RUN(test_version_2_and_other_files);
    RUN(test_mistakes_name_their_cause);
    RUN(test_endless_schemas_give_bounded_calls);
    RUN(test_large_apis);
    RUN(test_commands);
    RUN(test_shipped_calls_keep_to_their_prefix);
    RUN(test_lines_are_quoted_and_have_no_secrets);
    mempool_release(&pool);
    if (chdir("..") == 0)
        dir_remove(dir, &(struct error){0});
    return tap_done();
}
