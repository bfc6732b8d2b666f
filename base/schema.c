/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>

#include "base/file.h"
#include "base/parse.h"
#include "base/schema.h"

#define SCHEMA_FILE_BYTES_MAX ((size_t)1 << 30)

#define SCHEMA_OF struct strings
const struct schema strings_schema =
    SCHEMA(MEMBER_AT("", list, .kind = SCHEMA_STRINGS, .bare = true));
#undef SCHEMA_OF

#define SCHEMA_OF struct named_text
const struct schema named_text_schema = SCHEMA(MEMBER(text, .bare = true));
#undef SCHEMA_OF

/* ---- loading: from trees, which cost far less to make than json_t ---- */

static bool schema_load_tree(const struct schema *schema, const struct tree *t,
                             void *into);

static json_t *
schema_tree_to_json(const struct tree *t)
{
    json_t *json;

    switch (t->kind) {
    case TREE_NIL:
        return json_null();
    case TREE_BOOL:
        return json_boolean(t->truth);
    case TREE_INT:
        return json_integer(t->integer);
    case TREE_REAL:
        return json_real(t->real);
    case TREE_STRING:
    case TREE_KEYWORD:
        return json_string(t->text);
    case TREE_LIST:
        json = json_array();
        for (size_t i = 0; i < t->count; i++)
            json_array_append_new(json, schema_tree_to_json(&t->items[i]));
        return json;
    case TREE_MAP:
        json = json_object();
        for (size_t i = 0; i < t->count; i++)
            json_object_set_new(json, t->items[2 * i].text,
                                schema_tree_to_json(&t->items[2 * i + 1]));
        return json;
    }
    abort();
}

static bool
schema_load_count(const struct tree *t, int64_t *into)
{
    if (t->kind != TREE_INT || t->integer < 0 || t->integer > SCHEMA_COUNT_MAX)
        return false;
    *into = t->integer;
    return true;
}

static bool
schema_load_list(const struct schema_field *f, const struct tree *t, void *at)
{
    bool ok = true;

    for (size_t i = 0; i < t->count; i++) {
        if (f->kind == SCHEMA_LIST) {
            void *row = xcalloc(1, f->schema->size);

            list_append(at, row);
            ok &= schema_load_tree(f->schema, &t->items[i], row);
        } else if (t->items[i].kind == TREE_STRING) {
            strings_append(at, t->items[i].text);
        } else {
            ok = false;
        }
    }
    return ok;
}

static bool
schema_load_map(const struct schema_field *f, const struct tree *t, void *at)
{
    bool ok = true;

    for (size_t i = 0; i < t->count; i++) {
        const char *name = t->items[2 * i].text;
        const struct tree *value = &t->items[2 * i + 1];
        int64_t count;

        if (f->kind == SCHEMA_DICT)
            ok &= dict_get(at, name) == NULL &&
                  schema_load_tree(f->schema, value,
                                   dict_put(at, name, f->schema->size));
        else if (f->as_flags && value->kind == TREE_BOOL)
            counts_add(at, name, value->truth);
        else if (schema_load_count(value, &count))
            counts_add(at, name, count);
        else
            ok = false;
    }
    return ok;
}

/* An enum has the size of its fixed type, or else that of an int. */
static void
schema_set_enum(const struct schema_field *f, void *at, unsigned value)
{
    assert(f->size <= sizeof(value));
    if (f->size == sizeof(uint8_t))
        *(uint8_t *)at = (uint8_t)value;
    else if (f->size == sizeof(uint16_t))
        *(uint16_t *)at = (uint16_t)value;
    else
        *(unsigned *)at = value;
}

static unsigned
schema_get_enum(const struct schema_field *f, const void *at)
{
    assert(f->size <= sizeof(unsigned));
    return f->size == sizeof(uint8_t)    ? *(const uint8_t *)at
           : f->size == sizeof(uint16_t) ? *(const uint16_t *)at
                                         : *(const unsigned *)at;
}

static bool
schema_load_word(const struct schema_field *f, const struct tree *t, void *at)
{
    for (unsigned i = 0; f->words[i] != NULL; i++) {
        if (tree_is(t, f->words[i])) {
            schema_set_enum(f, at, i);
            return true;
        }
    }
    return false;
}

static bool
schema_load_one(const struct schema_field *f, const struct tree *t, void *at)
{
    json_auto_t *json = NULL;

    switch (f->kind) {
    case SCHEMA_COUNT:
        return schema_load_count(t, at);
    case SCHEMA_INT:
        *(int64_t *)at = t->kind == TREE_INT ? t->integer : 0;
        return t->kind == TREE_INT;
    case SCHEMA_OPTIONAL:
        if (t->kind == TREE_INT)
            *(struct optional_int *)at = optional_int_of(t->integer);
        return t->kind == TREE_INT;
    case SCHEMA_REAL:
        if (t->kind != TREE_REAL && t->kind != TREE_INT)
            return false;
        *(double *)at = t->kind == TREE_REAL ? t->real : (double)t->integer;
        return true;
    case SCHEMA_BOOL:
        *(bool *)at = t->kind == TREE_BOOL && t->truth;
        return t->kind == TREE_BOOL;
    case SCHEMA_STRING:
        string_set(at, t->kind == TREE_STRING ? t->text
                       : f->never_null        ? ""
                                              : NULL);
        return t->kind == TREE_STRING;
    case SCHEMA_JSON:
        *(json_t **)at = schema_tree_to_json(t);
        return true;
    case SCHEMA_STRINGS:
    case SCHEMA_LIST:
        return t->kind == TREE_LIST && schema_load_list(f, t, at);
    case SCHEMA_COUNTS:
    case SCHEMA_DICT:
        return t->kind == TREE_MAP && schema_load_map(f, t, at);
    case SCHEMA_STRUCT:
        return schema_load_tree(f->schema, t, at);
    case SCHEMA_POINTER:
        *(void **)at = xcalloc(1, f->schema->size);
        return schema_load_tree(f->schema, t, *(void **)at);
    case SCHEMA_WORD:
        return schema_load_word(f, t, at);
    case SCHEMA_CUSTOM:
        json = schema_tree_to_json(t);
        f->load(json, at);
        return true;
    }
    abort();
}

static json_t *
schema_load_rest(const struct schema *schema, const struct tree *t)
{
    json_t *rest = json_object();

    for (size_t i = 0; t->kind == TREE_MAP && i < t->count; i++) {
        const char *key = t->items[2 * i].text;
        const struct schema_field *f = schema->fields;

        while (f->key != NULL && strcmp(f->key, key) != 0)
            f++;
        if (f->key == NULL)
            json_object_set_new(rest, key,
                                schema_tree_to_json(&t->items[2 * i + 1]));
    }
    return rest;
}

static bool
schema_load_tree(const struct schema *schema, const struct tree *t, void *into)
{
    bool ok = schema->fields->bare || t->kind == TREE_MAP;

    for (const struct schema_field *f = schema->fields; f->key != NULL; f++) {
        const struct tree *value = f->bare ? t : tree_get(t, f->key);

        if (f->rest)
            *(json_t **)((char *)into + f->offset) =
                schema_load_rest(schema, t);
        else if (!tree_is_nil(value))
            ok &= schema_load_one(f, value, (char *)into + f->offset);
        else if (f->never_null)
            string_set((void *)((char *)into + f->offset), "");
    }
    return ok;
}

enum schema_result
schema_load_text(const struct schema *schema, const char *text, void *into)
{
    CLEANUP(parse_release) struct parse ps;
    struct tree root, rest;

    parse_init(&ps);
    if (text == NULL)
        return SCHEMA_UNREADABLE;
    parse_begin(&ps, text, strlen(text), true);
    ps.text_keys = true;
    if (json_value(&ps, &root) != PARSED ||
        json_value(&ps, &rest) != PARSED_END)
        return SCHEMA_UNREADABLE;
    return schema_load_tree(schema, &root, into) ? SCHEMA_WHOLE
                                                 : SCHEMA_DAMAGED;
}

enum schema_result
schema_load(const struct schema *schema, const json_t *json, void *into)
{
    CLEANUP_FREE char *text =
        json == NULL ? NULL : json_dumps(json, JSON_COMPACT);

    return schema_load_text(schema, text, into);
}

enum schema_result
schema_load_file(const struct schema *schema, const char *dir, const char *name,
                 void *into)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);
    CLEANUP_FREE char *text =
        file_read(path, SCHEMA_FILE_BYTES_MAX, NULL, &(struct error){0});

    return schema_load_text(schema, text, into);
}

/* ---- saving ---- */

json_t *
strings_to_json(const struct strings *s)
{
    json_t *array = json_array();

    FOR_EACH (text, *s)
        json_array_append_new(array, json_string(text));
    return array;
}

static json_t *
schema_save_one(const struct schema_field *f, const void *at)
{
    const struct optional_int *optional;
    const char *word;
    json_t *json;

    switch (f->kind) {
    case SCHEMA_COUNT:
    case SCHEMA_INT:
        return json_integer(*(const int64_t *)at);
    case SCHEMA_OPTIONAL:
        optional = at;
        return optional->present ? json_integer(optional->value) : NULL;
    case SCHEMA_REAL:
        return json_real(*(const double *)at);
    case SCHEMA_BOOL:
        return json_boolean(*(const bool *)at);
    case SCHEMA_STRING:
        return json_string(*(char *const *)at);
    case SCHEMA_JSON:
        return json_incref(*(json_t *const *)at);
    case SCHEMA_STRINGS:
        return strings_to_json(at);
    case SCHEMA_COUNTS:
        json = json_object();
        FOR_EACH (row, *(const struct counts *)at)
            json_object_set_new(json, row->name,
                                f->as_flags ? json_boolean(row->value > 0)
                                            : json_integer(row->value));
        return json;
    case SCHEMA_WORD:
        word = f->words[schema_get_enum(f, at)];
        return word[0] == '\0' ? NULL : json_string(word);
    case SCHEMA_CUSTOM:
        return f->save(at);
    case SCHEMA_STRUCT:
        return schema_save(f->schema, at);
    case SCHEMA_POINTER:
        at = *(void *const *)at;
        return at == NULL ? NULL : schema_save(f->schema, at);
    case SCHEMA_LIST:
        json = json_array();
        FOR_EACH (row, *(const struct list *)at)
            json_array_append_new(json, schema_save(f->schema, row));
        return json;
    case SCHEMA_DICT:
        json = json_object();
        FOR_EACH (row, ((const struct dict *)at)->rows)
            json_object_set_new(json, *(const char **)row,
                                schema_save(f->schema, row));
        return json;
    }
    abort();
}

static bool
schema_is_empty(const json_t *value)
{
    return !json_is_true(value) && !json_is_string(value) &&
           !json_is_real(value) && json_integer_value(value) == 0 &&
           json_array_size(value) == 0 && json_object_size(value) == 0;
}

json_t *
schema_save(const struct schema *schema, const void *from)
{
    json_auto_t *object = json_object();

    for (const struct schema_field *f = schema->fields; f->key != NULL; f++) {
        json_auto_t *value = schema_save_one(f, (const char *)from + f->offset);

        if (f->bare)
            return TAKE(value);
        if (value == NULL && f->nullable)
            value = json_null();
        if (f->rest)
            json_object_update_missing(object, value);
        else if (value != NULL && !(f->sparse && schema_is_empty(value)))
            json_object_set(object, f->key, value);
    }
    return TAKE(object);
}

void *
schema_copy(const struct schema *schema, const void *from)
{
    json_auto_t *saved = schema_save(schema, from);
    void *copy = xcalloc(1, schema->size);

    /* A part that is silently missing could be a finding. */
    if (schema_load(schema, saved, copy) == SCHEMA_UNREADABLE)
        abort();
    return copy;
}

/* ---- freeing ---- */

static void
schema_release_one(const struct schema_field *f, void *at)
{
    switch (f->kind) {
    case SCHEMA_COUNT:
    case SCHEMA_INT:
    case SCHEMA_OPTIONAL:
    case SCHEMA_REAL:
    case SCHEMA_BOOL:
    case SCHEMA_WORD:
        break;
    case SCHEMA_CUSTOM:
        if (f->release != NULL)
            f->release(at);
        break;
    case SCHEMA_STRING:
        string_set(at, NULL);
        break;
    case SCHEMA_JSON:
        json_decref(TAKE(*(json_t **)at));
        break;
    case SCHEMA_STRINGS:
        strings_release(at);
        break;
    case SCHEMA_COUNTS:
        counts_release(at);
        break;
    case SCHEMA_STRUCT:
        schema_release(f->schema, at);
        break;
    case SCHEMA_POINTER:
        schema_free(f->schema, TAKE(*(void **)at));
        break;
    case SCHEMA_LIST:
        FOR_EACH (row, *(struct list *)at)
            schema_free(f->schema, row);
        list_release(at);
        break;
    case SCHEMA_DICT:
        FOR_EACH (row, ((struct dict *)at)->rows)
            schema_release(f->schema, row);
        dict_release(at);
        break;
    }
}

void
schema_release(const struct schema *schema, void *object)
{
    for (const struct schema_field *f = schema->fields; f->key != NULL; f++)
        schema_release_one(f, (char *)object + f->offset);
}

void
schema_free(const struct schema *schema, void *object)
{
    if (object != NULL)
        schema_release(schema, object);
    free(object);
}
