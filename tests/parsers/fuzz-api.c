/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Any bytes may be an OpenAPI document, the responses of Redis, or the key
 * 'api'. An API that loads draws the same calls twice, each of which can be
 * bound, stored and written as one line.
 *
 * With libFuzzer: tests/parsers/campaign DIRECTORY SECONDS api
 * As a test:      mutations of the trees and the texts of three samples.
 */
#include "config.h"

#include <stdio.h>

#include "base/keys/keys.h"
#include "base/rng.h"
#include "base/yaml.h"
#include "systems/api/grammar.h"
#include "tests/lib/seed.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static size_t fuzz_loaded;

struct fuzz_server {
    struct api_server server;
    json_t *text, *tree;
};

static json_t *
fuzz_ask(struct api_server *server, const json_t *request, struct error *err)
{
    struct fuzz_server *f = (struct fuzz_server *)server;
    size_t words = json_array_size(json_object_get(request, "command"));

    if (words == 0)
        return json_incref(f->text);
    return json_incref(json_array_get(f->tree, words - 1) ?: json_null());
}

static void
fuzz_draw(const struct api *api, json_t *params, const json_t *body)
{
    struct api_mix *mix = api_mix_new(api, fuzz_loaded++, "api1");
    struct api_memory *memory = api_memory_new();
    json_auto_t *response = json_pack("{s:O?}", "body", body);
    json_auto_t *calls = json_array();

    for (unsigned n = 0; n < 30; n += 3) {
        json_auto_t *call = api_draw(mix, n), *again = api_draw(mix, n);
        CLEANUP(arena_release) struct arena a = {0};
        json_auto_t *bound = api_bind(memory, call), *stored = NULL;
        struct operation op;
        SCOPED_BUF(line);

        if (api_call_to_operation(&a, bound, &op, &(struct error){0}) < 0)
            continue;
        stored = api_call_from_fields(&op.args);
        if (!json_equal(call, again) || !json_equal(bound, stored))
            abort();
        api_learn(memory, bound, response);
        json_array_append(calls, bound);
        api_call_line(&(struct system){.params = params}, bound, calls, "$n1",
                      &line);
        if (memchr(line.data, '\n', line.len) != NULL)
            abort();
    }
    json_decref(api_observers(mix, memory));
    api_memory_free(memory);
    api_mix_free(mix);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const char *text = (const char *)data;
    json_auto_t *string = json_stringn(text, len);
    json_auto_t *tree = yaml_load_text("input", text, len, &(struct error){0});
    struct fuzz_server f = {{fuzz_ask, 3}, string, tree};
    json_auto_t *params =
        json_is_array(tree) ? json_pack("{s:s}", "protocol", "redis")
        : json_object_get(tree, "operations") != NULL
            ? json_pack("{s:s, s:O}", "protocol", "http", API_KEY, tree)
            : json_pack("{s:{s:s, s:{s:s}}}", "protocol", "name", "http",
                        "openapi", "path", "/");
    CLEANUP(api_free_p) struct api *api = NULL;
    struct error err = {0};

    if (string == NULL || keys_check_one(params, AT_TOP, API_KEY, &err) < 0)
        return 0;
    if ((api = api_read(params, &f.server, &err)) != NULL)
        fuzz_draw(api, params, tree);
    else if (err.kind != ERROR_CONFIG)
        abort();
    return 0;
}

#ifndef FUZZ_LIBFUZZER

static const char *const fuzz_samples[] = {
    "{openapi: 3.1.0, id: 7, servers: [{url: '{s}://h/v1', variables: {s: "
    "{default: http}}}], paths: {/as: {post: {parameters: [{name: "
    "Idempotency-Key, in: header}], requestBody: {content: {application/json: "
    "{schema: {$ref: '#/a'}}}}}}, '/as/{id}': {parameters: [{name: id, in: "
    "path, schema: {type: integer, minimum: 1, maximum: 9}}], get: {}, delete: "
    "{}, put: {parameters: [{name: q, in: query, type: array, items: {enum: "
    "[1, x]}}, {name: b, in: body, schema: {oneOf: [{$ref: '#/a'}], "
    "discriminator: {propertyName: k}}}]}}}, a: {allOf: [{required: [name]}], "
    "properties: {name: {pattern: '^[A-Z]+$', minLength: 2, maxLength: 4}, n: "
    "{type: number, multipleOf: 3, exclusiveMinimum: 0}, m: "
    "{additionalProperties: true}, l: {items: {$ref: '#/a'}, minItems: 1}}}}",
    "[[[set, 3, [write], 1, 1, 1, [], [], [{}], []], [x, 1, [], 0, 0, 0, [], "
    "[], [], [[x|get, 2, [readonly], 1, 1, 1, [], [], [{}]]]]], {set: {group: "
    "string, arguments: [{name: key, type: key}, {name: numkeys, type: "
    "integer}, {name: c, type: oneof, flags: [optional, multiple], arguments: "
    "[{name: seconds, type: integer, token: EX}, {type: pure-token, token: "
    "NX}]}]}, x: {subcommands: {x|get: {group: generic}}}}]",
    "{idempotency_key: K, deny: [g], values: {a: ['{prefix}', '{{{b}'], "
    "b: {from: id, once: true, choice: [1, {'x?': ['{b...}']}]}, 'p a': []}, "
    "operations: {p: {path: '/p/{b}', creates: true, json: {'k?': "
    "'{a|base64}', o: '{operation}'}}, q: {path: /q, form: {b: '{b}'}}, g: "
    "{path: /g, query: {a: '{a}'}}, h: {left_out: no}}}",
};

static void
fuzz_list_parents(json_t *value, json_t *all)
{
    const char *key;
    json_t *item;
    size_t i;

    if (json_array_size(value) > 0 || json_object_size(value) > 0)
        json_array_append(all, value);
    json_array_foreach (value, i, item)
        fuzz_list_parents(item, all);
    json_object_foreach (value, key, item)
        fuzz_list_parents(item, all);
}

/* Replaces one value by an odd one, or by another part of the tree. */
static void
fuzz_mutate(struct rng *r, json_t *tree)
{
    json_auto_t *odd =
        json_pack("[n, b, I, I, f, s, s, s, [], {}, {s:s}]", true,
                  (json_int_t)INT64_MAX, (json_int_t)INT64_MIN, 1e300, "",
                  "{'\n$(x)", "#/a/allOf/0", "$ref", "#");
    json_auto_t *all = json_array();
    json_t *parent, *from, *value;
    void *at;

    fuzz_list_parents(tree, all);
    parent = json_array_get(all, rng_below(r, json_array_size(all)));
    from = rng_chance(r, 0.7) ? odd : all;
    value = json_deep_copy(
        json_array_get(from, rng_below(r, json_array_size(from))));
    if (json_is_array(parent)) {
        json_array_set_new(parent, rng_below(r, json_array_size(parent)),
                           value);
        return;
    }
    at = json_object_iter(parent);
    for (uint64_t left = rng_below(r, json_object_size(parent)); left > 0;
         left--)
        at = json_object_iter_next(parent, at);
    json_object_iter_set_new(parent, at, value);
}

int
main(void)
{
    uint64_t count = test_trials(300);
    struct rng r;

    rng_init(&r, test_case_seed(3003));
    for (uint64_t i = 0; i < count; i++) {
        const char *sample = fuzz_samples[i % ARRAY_LEN(fuzz_samples)];
        json_auto_t *tree = yaml_load_text("sample", sample, strlen(sample),
                                           &(struct error){0});
        CLEANUP_FREE char *text = NULL;
        size_t len;

        for (uint64_t left = rng_below(&r, 4); left > 0; left--)
            fuzz_mutate(&r, tree);
        len = strlen(text = json_dumps(tree, 0));
        if (rng_chance(&r, 0.1))
            text[rng_below(&r, len)] = (char)rng_u64(&r);
        LLVMFuzzerTestOneInput((const uint8_t *)text, len);
    }
    printf("%s 1 - %zu of %llu mutated APIs were loaded and drawn\n1..1\n",
           3 * fuzz_loaded > count ? "ok" : "not ok", fuzz_loaded,
           (unsigned long long)count);
    return 3 * fuzz_loaded <= count;
}

#endif
