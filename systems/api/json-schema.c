/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>

#include "base/array.h"
#include "base/file.h"
#include "base/yaml.h"
#include "systems/api/json-schema.h"

constexpr unsigned SCHEMA_HOPS_MAX = 64;
/* Beside a "$ref": the file in which it stands. */
#define SCHEMA_FILE_KEY "x-ordeal-file"

/* ---- documents ---- */

json_t *
schemas_parse(struct api *api, const char *name, struct span text,
              struct error *err)
{
    struct span rest = text;
    json_t *document;
    json_error_t syntax;

    if (text.len > API_SCHEMA_BYTES_MAX) {
        error_set(err, ERROR_CONFIG, "%s has more than %zu MiB", name,
                  API_SCHEMA_BYTES_MAX >> 20);
        return NULL;
    }
    if (rest.len >= 3 && memcmp(rest.text, "\ufeff", 3) == 0)
        rest = (struct span){rest.text + 3, rest.len - 3};
    rest = text_trim(rest);
    if (rest.len > 0 && rest.text[0] == '<') {
        error_set(err, ERROR_CONFIG,
                  "%s is HTML or XML; name the JSON or YAML that this page "
                  "shows",
                  name);
        return NULL;
    }
    if (rest.len > 0 && rest.text[0] == '{' &&
        (document = text_parse_json(&api->pool, rest)) != NULL)
        return document;
    document = yaml_load_schema(name, text.text, text.len, err);
    if (document == NULL && rest.len > 0 && rest.text[0] == '{') {
        json_decref(json_loadb(rest.text, rest.len, 0, &syntax));
        *err = (struct error){0};
        error_set(err, ERROR_CONFIG, "%s:%d: %s", name, syntax.line,
                  text_one_line(&api->pool, text_span(syntax.text)));
    }
    return mempool_json(&api->pool, document);
}

static void
schema_mark_references(json_t *value, json_t *path)
{
    const char *key;
    json_t *item;
    size_t i;

    json_array_foreach (value, i, item)
        schema_mark_references(item, path);
    json_object_foreach (value, key, item)
        schema_mark_references(item, path);
    if (json_get_string(value, "$ref") != NULL)
        json_object_set(value, SCHEMA_FILE_KEY, path);
}

static void
schema_add_file(struct schema_reader *r, const char *path, json_t *document)
{
    json_auto_t *name = json_string_nocheck(path);

    schema_mark_references(document, name);
    json_object_set_nocheck(r->files, path, document);
}

void
schemas_begin(struct schema_reader *r, struct api *api, json_t *root,
              const char *path)
{
    CLEANUP_FREE char *real = path == NULL ? NULL : realpath(path, NULL);

    *r = (struct schema_reader){.api = api,
                                .root = root,
                                .files = real == NULL ? NULL : json_object(),
                                .known = json_object()};
    if (real != NULL)
        schema_add_file(r, real, root);
}

void
schemas_release(struct schema_reader *r)
{
    json_decref(r->files);
    json_decref(r->known);
    free(r->all);
}

static json_t *
schema_open(struct schema_reader *r, const char *from, const char *name,
            struct error *err)
{
    CLEANUP_FREE char *path = NULL, *real = NULL, *text = NULL;
    json_t *document;
    size_t len;

    if (r->files == NULL || strchr(from, '/') == NULL ||
        strchr(name, ':') != NULL || name[0] == '/') {
        error_set(err, ERROR_CONFIG,
                  "only a file's references to relative paths are followed; "
                  "bundle the schema into one file");
        return NULL;
    }
    path = xasprintf("%.*s/%s", (int)(strrchr(from, '/') - from), from, name);
    real = realpath(path, NULL);
    if ((document = json_object_get(r->files, real ?: "")) != NULL)
        return document;
    text = file_read(real ?: path, API_SCHEMA_BYTES_MAX - r->bytes, &len, err);
    if (text == NULL) {
        err->kind = ERROR_CONFIG;
        return NULL;
    }
    r->bytes += len;
    document = schemas_parse(r->api, path, (struct span){text, len}, err);
    if (document != NULL)
        schema_add_file(r, real ?: path, document);
    return document;
}

/* Follows a JSON pointer, and changes its text. */
static json_t *
schema_point(json_t *at, char *pointer)
{
    if (strsep(&pointer, "/")[0] != '\0')
        return NULL;
    while (pointer != NULL && at != NULL) {
        char *step = strsep(&pointer, "/"), *to = step;

        for (const char *c = step; *c != '\0'; c++)
            *to++ = c[0] != '~' || c[1] == '\0' ? *c : *++c == '1' ? '/' : '~';
        *to = '\0';
        at = json_is_array(at) && text_is_digits(text_span(step))
                 ? json_array_get(at, strtoull(step, NULL, 10))
                 : json_object_get(at, step);
    }
    return at;
}

static json_t *
schema_follow(struct schema_reader *r, const json_t *reference,
              struct error *err)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    struct span given = text_span(json_get_text(reference, "$ref"));
    const char *from = json_get_text(reference, SCHEMA_FILE_KEY);
    char *pointer = mempool_printf(&p, "%s", text_unquote(&p, given).text);
    const char *file = strsep(&pointer, "#");
    json_t *found = file[0] != '\0'
                        ? schema_open(r, from, file, err)
                        : json_object_get(r->files, from) ?: r->root;

    if (found != NULL && pointer != NULL &&
        (found = schema_point(found, pointer)) == NULL)
        error_set(err, ERROR_CONFIG, "nothing is there");
    if (found == NULL)
        error_wrap(err, "$ref '%.160s'", text_one_line(&p, given));
    return found;
}

json_t *
schemas_resolve(struct schema_reader *r, json_t *value, struct error *err)
{
    for (unsigned hops = 0; json_get_string(value, "$ref") != NULL; hops++) {
        if (hops == SCHEMA_HOPS_MAX) {
            error_set(err, ERROR_CONFIG, "$ref '%.160s' leads only to itself",
                      text_one_line(&r->api->pool,
                                    text_span(json_get_text(value, "$ref"))));
            return NULL;
        }
        if ((value = schema_follow(r, value, err)) == NULL)
            return NULL;
    }
    return value ?: json_null();
}

/* ---- shapes ---- */

struct shape *
schemas_shape(struct schema_reader *r, const json_t *schema)
{
    const json_t *index;
    char address[24];

    snprintf(address, sizeof(address), "%p", (const void *)schema);
    if ((index = json_object_get(r->known, address)) != NULL)
        return r->all[json_integer_value(index)];
    ARRAY_GROW(r->all, r->count, r->cap, 64);
    json_object_set_new(r->known, address, json_integer((json_int_t)r->count));
    r->all[r->count] = shape_new(r->api, SHAPE_SCALAR);
    r->all[r->count]->json = schema;
    return r->all[r->count++];
}

static bool
schema_has_type(const json_t *schema, const char *type)
{
    const json_t *given = json_object_get(schema, "type");

    return json_string_is(given, type) || json_array_has(given, type);
}

static void
schema_add_properties(struct schema_reader *r, struct shape *s)
{
    json_t *required = json_object_get(s->json, "required"), *property;
    json_auto_t *names = json_object();
    const char *name;
    size_t i;

    json_array_foreach (required, i, property)
        json_object_set(names, json_string_value(property), json_true());
    s->kind = SHAPE_OBJECT;
    json_object_foreach (json_object_get(s->json, "properties"), name,
                         property) {
        struct member *m;

        if (json_get_bool(property, "readOnly") ||
            strlen(name) > API_NAME_BYTES_MAX)
            continue;
        m = shape_add(r->api, s, name, schemas_shape(r, property));
        m->is_optional = json_object_get(names, name) == NULL &&
                         !json_get_bool(property, "required");
        m->oneof = (unsigned)json_get_int(property, "x-oneof");
    }
}

/* Fills in what the schema says by itself, without those that it combines. */
static void
schema_fill_own(struct schema_reader *r, struct shape *s)
{
    const json_t *schema = s->json, *item;
    const json_t *others = json_object_get(schema, "additionalProperties");
    const json_t *items = json_object_get(schema, "prefixItems")
                              ?: json_object_get(schema, "items");
    size_t i;

    if ((item = json_object_get(schema, "const")) != NULL) {
        *s = *shape_constant(r->api, item);
    } else if (json_array_size(json_object_get(schema, "enum")) > 0) {
        s->kind = SHAPE_CHOICE;
        json_array_foreach (json_object_get(schema, "enum"), i, item)
            shape_add(r->api, s, "", shape_constant(r->api, item));
    } else if (json_is_array(items)) {
        s->kind = SHAPE_TUPLE;
        json_array_foreach (items, i, item)
            shape_add(r->api, s, "", schemas_shape(r, item));
    } else if (items != NULL || schema_has_type(schema, "array")) {
        s->kind = SHAPE_LIST;
        shape_add(r->api, s, "", schemas_shape(r, items));
    } else if (json_object_size(json_object_get(schema, "properties")) == 0 &&
               (json_is_object(others) || json_is_true(others))) {
        s->kind = SHAPE_MAP;
        shape_add(r->api, s, "", schemas_shape(r, others));
    } else if (json_object_get(schema, "properties") != NULL ||
               json_is_array(json_object_get(schema, "required")) ||
               schema_has_type(schema, "object")) {
        schema_add_properties(r, s);
    }
}

/* Returns a branch, with the property by which a server recognizes it. */
static struct shape *
schema_branch(struct schema_reader *r, const json_t *discriminator,
              const json_t *branch)
{
    const char *property = json_get_string(discriminator, "propertyName");
    const char *target = json_get_text(branch, "$ref"), *key;
    const char *word = strrchr(target, '/');
    struct shape *both, *mark;
    unsigned tried = 0;
    json_t *mapped;

    if (property == NULL || word++ == NULL)
        return schemas_shape(r, branch);
    json_object_foreach (json_object_get(discriminator, "mapping"), key,
                         mapped) {
        if (json_string_is(mapped, target))
            word = key;
        if (word == key || ++tried == GRAMMAR_FIELDS_MAX)
            break;
    }
    both = shape_new(r->api, SHAPE_ALL);
    mark = shape_new(r->api, SHAPE_OBJECT);
    shape_add(r->api, mark, property,
              shape_constant(
                  r->api, mempool_string(&r->api->pool, word, strlen(word))));
    shape_add(r->api, both, "", schemas_shape(r, branch));
    shape_add(r->api, both, "", mark);
    return both;
}

static int
schema_fill(struct schema_reader *r, struct shape *s, struct error *err)
{
    static const char *const choices[] = {"oneOf", "anyOf"};
    const json_t *schema = s->json, *item;
    struct shape all = {.kind = SHAPE_ALL};
    size_t i;

    if (json_get_string(schema, "$ref") != NULL) {
        if (schemas_resolve(r, (json_t *)schema, err) == NULL ||
            (item = schema_follow(r, schema, err)) == NULL)
            return -1;
        shape_add(r->api, &all, "", schemas_shape(r, item));
    }
    json_array_foreach (json_object_get(schema, "allOf"), i, item)
        shape_add(r->api, &all, "", schemas_shape(r, item));
    schema_fill_own(r, s);
    if (all.count == 0 && !json_object_get(schema, choices[0]) &&
        !json_object_get(schema, choices[1]))
        return 0;
    *shape_add(r->api, &all, "", shape_new(r->api, s->kind))->shape = *s;
    for (size_t k = 0; k < ARRAY_LEN(choices); k++) {
        struct shape *choice = NULL;

        json_array_foreach (json_object_get(schema, choices[k]), i, item) {
            if (json_get_is(item, "type", "null"))
                continue;
            choice = choice ?: shape_new(r->api, SHAPE_CHOICE);
            shape_add(r->api, choice, "",
                      schema_branch(r, json_object_get(schema, "discriminator"),
                                    item));
        }
        if (choice != NULL)
            shape_add(r->api, &all, "", choice);
    }
    *s = all;
    return 0;
}

int
schemas_finish(struct schema_reader *r, struct error *err)
{
    for (; r->finished < r->count; r->finished++) {
        if (schema_fill(r, r->all[r->finished], err) < 0)
            return -1;
        if (r->api->shape_count > API_SHAPES_MAX)
            return error_set(err, ERROR_CONFIG,
                             "its requests have more than %zu schemas",
                             API_SHAPES_MAX);
    }
    return 0;
}
