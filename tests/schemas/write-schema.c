/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the rows of the table of keys, and prints docs/schemas/system.json.
 * With --rows it prints them for docs/write-tables instead. */
#include "config.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/yaml.h"

#define DURATION "^([0-9][0-9.e]*|([0-9][0-9.e]*(us|ms|s|m|h|d))+)$"
#define PROTOCOLS "systems/protocols/protocols.yaml"

static json_t *
load(const char *relative)
{
    struct error err = {0};
    json_t *json = yaml_load_data(relative, &err);

    if (json == NULL) {
        fprintf(stderr, "%s\n", err.text);
        abort();
    }
    return json;
}

static json_t *
add_names(json_t *list, json_t *map)
{
    const char *name;
    json_t *unused;

    json_object_foreach (map, name, unused)
        if (!json_array_has(list, name))
            json_array_append_new(list, json_string(name));
    return list;
}

/* Returns the words of a text that a data file lists, which may be none. */
static json_t *
listed_words(const struct key *k)
{
    json_auto_t *protocols = load(PROTOCOLS);
    json_auto_t *presets = load("scenarios/derived/presets.yaml");
    json_auto_t *databases = load("systems/databases.yaml");
    json_t *words = json_array(), *one;
    const char *name;

    if (k == key_row(AT_TOP, "tolerates"))
        add_names(words, json_object_get(presets, "classes"));
    if (k == key_row(AT_ROLE, "database"))
        add_names(words, databases);
    if (k == key_row(AT_TOP, "protocol") || k == key_row(AT_PROTOCOL, "name"))
        add_names(words, protocols);
    json_object_foreach (k->places == AT_PROTOCOL ? protocols : NULL, name, one)
        add_names(words, json_get_path(one, "choices", k->name));
    return words;
}

static json_t *
row_words(const struct key *k)
{
    json_t *words = json_array();

    for (size_t i = 0; k->words != NULL && k->words[i] != NULL; i++)
        json_array_append_new(words, json_string(k->words[i]));
    if (k == key_row(AT_TOP, "capabilities")) {
        json_auto_t *functions = load("systems/functions.yaml");

        add_names(words, json_object_get(functions, "stock"));
    }
    return words;
}

static json_t *
reference(const char *name)
{
    return json_pack("{s:s+}", "$ref", "#/definitions/", name);
}

static json_t *
typed(const char *type)
{
    return json_pack("{s:s}", "type", type);
}

static json_t *
text_schema(const struct key *k)
{
    json_auto_t *listed = listed_words(k), *examples = row_words(k);

    if (json_array_size(listed) > 0)
        return json_pack("{s:O}", "enum", listed);
    return json_pack("{s:s, s:O*}", "type", "string", "examples",
                     json_array_size(examples) > 0 ? examples : NULL);
}

/* A map without a marker is the unmarked place, or else the last one. */
static json_t *
map_schema(const struct key *k)
{
    const struct key_place *other = NULL, *p;
    json_t *schema;

    for (p = key_places; p->name != NULL; p++)
        if ((k->nested & p->place) != 0 &&
            (other == NULL || other->marker != NULL))
            other = p;
    schema = other == NULL ? typed("object") : reference(other->name);
    for (p = key_places; p->name != NULL; p++)
        if ((k->nested & p->place) != 0 && p != other)
            schema =
                json_pack("{s:{s:[s]}, s:o, s:o}", "if", "required", p->marker,
                          "then", reference(p->name), "else", schema);
    return schema;
}

/* Returns a schema for each type but the map. */
static json_t *
alternatives(const struct key *k)
{
    bool has_unit = fnmatch("*_?(m)s", k->name, FNM_EXTMATCH) == 0;
    const struct {
        unsigned type;
        json_t *schema;
    } all[] = {
        {KEY_FLAG, typed("boolean")},
        {KEY_WHOLE, json_pack("{s:s, s:I, s:o*}", "type", "integer", "minimum",
                              (json_int_t)k->min, "maximum",
                              k->max == 0 ? NULL : json_integer(k->max))},
        {KEY_DURATION | (has_unit ? KEY_WHOLE : 0), reference("duration")},
        {KEY_WORD, json_pack("{s:o}", "enum", row_words(k))},
        {KEY_TEXT | KEY_PATH | KEY_IMAGE, text_schema(k)},
        {KEY_COMMAND, reference("command")},
        {KEY_ARRAY, typed("array")},
        {KEY_REAL, typed("number")},
        {KEY_NULL, typed("null")}};
    json_t *list = json_array();

    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        if ((k->type & all[i].type) != 0)
            json_array_append(list, all[i].schema);
        json_decref(all[i].schema);
    }
    return list;
}

/* Under "if", an editor names the wrong key of a map, unlike under "anyOf". */
static json_t *
item_schema(const struct key *k)
{
    json_auto_t *list = alternatives(k);
    json_t *schema;

    if (json_array_size(list) == 0)
        return map_schema(k);
    schema = json_array_size(list) == 1 ? json_incref(json_array_get(list, 0))
                                        : json_pack("{s:O}", "anyOf", list);
    if ((k->type & KEY_MAP) == 0)
        return schema;
    return json_pack("{s:o, s:o, s:o}", "if", typed("object"), "then",
                     map_schema(k), "else", schema);
}

static json_t *
default_value(const struct key *k)
{
    json_t *value = (k->type & (KEY_FLAG | KEY_WHOLE | KEY_REAL)) == 0
                        ? NULL
                        : json_loads(k->fallback, JSON_DECODE_ANY, NULL);

    return value ?: json_string(k->fallback);
}

/* Takes 'schema'. */
static json_t *
described(const char *text, json_t *schema)
{
    json_t *whole = json_pack("{s:s}", "description", text);

    if (json_object_get(schema, "$ref") != NULL) /* it hides its siblings */
        schema = json_pack("{s:[o]}", "allOf", schema);
    json_object_update_new(whole, schema);
    return whole;
}

/* Takes 'item'. An editor offers the names in 'usual', which may be NULL. */
static json_t *
named_schema(json_t *item, json_t *usual)
{
    json_t *properties = usual == NULL ? NULL : json_object(), *unused;
    const char *name;

    json_object_foreach (usual, name, unused)
        json_object_set_new(
            properties, name,
            described("The request of this function.", json_incref(item)));
    return json_pack("{s:s, s:o, s:o*}", "type", "object",
                     "additionalProperties", item, "properties", properties);
}

static json_t *
one_or_list_schema(const struct key *k)
{
    return json_pack("{s:o, s:{s:s, s:o}, s:o}", "if", typed("array"), "then",
                     "type", "array", "items", item_schema(k), "else",
                     item_schema(k));
}

static json_t *
requests_schema(const struct key *k)
{
    json_auto_t *all = load("systems/functions.yaml");
    json_t *schema =
        named_schema(named_schema(one_or_list_schema(k), NULL), NULL);
    json_t *workloads = json_object(), *functions;
    const char *name;

    json_object_foreach (json_object_get(all, "stock"), name, functions)
        json_object_set_new(
            workloads, name,
            described("The requests of this workload, by function.",
                      named_schema(one_or_list_schema(k), functions)));
    json_object_set_new(schema, "properties", workloads);
    return schema;
}

static json_t *
shape_schema(const struct key *k, enum key_shape shape)
{
    switch (shape) {
    case KEY_LIST:
        return json_pack("{s:s, s:o}", "type", "array", "items",
                         item_schema(k));
    case KEY_NAMED:
        return named_schema(item_schema(k), NULL);
    case KEY_ONE_OR_LIST:
        return one_or_list_schema(k);
    case KEY_ONE_OR_NAMED:
        return json_pack("{s:{s:s, s:i, s:o}, s:o, s:o}", "if", "type",
                         "object", "minProperties", 1, "additionalProperties",
                         typed("object"), "then", shape_schema(k, KEY_NAMED),
                         "else", item_schema(k));
    case KEY_NAMED_TWICE:
        return requests_schema(k);
    case KEY_ONE:
        break;
    }
    return item_schema(k);
}

static json_t *
key_schema(const struct key *k)
{
    json_t *schema = described(k->help, shape_schema(k, k->shape));

    if (k->count_max > 0)
        json_object_set_new(schema,
                            k->shape == KEY_LIST ? "maxItems" : "maxProperties",
                            json_integer(k->count_max));
    if (k->fallback != NULL)
        json_object_set_new(schema, "default", default_value(k));
    return schema;
}

/* Takes 'json', and prints it on one line. */
static void
print_compact(json_t *json)
{
    json_dumpf(json, stdout, 0);
    json_decref(json);
}

static void
print_options_of_protocols(void)
{
    json_auto_t *protocols = load(PROTOCOLS);
    const char *name, *comma = "";
    json_t *one;

    printf("      \"allOf\": [");
    json_object_foreach (protocols, name, one) {
        printf("%s\n        ", comma);
        print_compact(json_pack("{s:{s:[s], s:{s:{s:s}}}, s:{s:{s:o}}}", "if",
                                "required", "name", "properties", "name",
                                "const", name, "then", "propertyNames", "enum",
                                add_names(json_pack("[s]", "name"),
                                          json_object_get(one, "options"))));
        comma = ",";
    }
    printf("\n      ],\n");
}

static void
print_place(const struct key_place *p)
{
    json_t *required = json_array();
    const char *comma = "";

    printf("    \"%s\": {\n      \"type\": \"object\",\n"
           "      \"additionalProperties\": false,\n      \"properties\": {",
           p->name);
    FOR_EACH_KEY (k, p->place) {
        const struct key_place *first = key_places;

        while ((k->places & first->place) == 0)
            first++;
        printf("%s\n        \"%s\": ", comma, k->name);
        print_compact(first == p
                          ? key_schema(k)
                          : json_pack("{s:s+++}", "$ref", "#/definitions/",
                                      first->name, "/properties/", k->name));
        if ((k->flags & KEY_REQUIRED) != 0)
            json_array_append_new(required, json_string(k->name));
        comma = ",";
    }
    printf("\n      },\n");
    if (p->place == AT_PROTOCOL)
        print_options_of_protocols();
    printf("      \"required\": ");
    print_compact(required);
    printf("\n    },\n");
}

/* Returns what is wrong with a row, or NULL. */
static const char *
row_mistake(const struct key *k)
{
    json_auto_t *map = k->fallback == NULL
                           ? NULL
                           : json_pack("{s:o}", k->name, default_value(k));
    unsigned known = 0;

    for (const struct key_place *p = key_places; p->name != NULL; p++)
        known |= p->place;
    if (k->places == 0 || k->type == 0 || k->help == NULL)
        return "needs its places, its type and .help";
    if (((k->places | k->nested) & ~known) != 0)
        return "names a place that key_places lacks";
    if (key_find(k->places, k->name) != k)
        return "has two rows for one place";
    if ((k->type & KEY_WORD) != 0 && k->words == NULL)
        return "needs .words";
    if ((k->type & KEY_PATH) != 0 && k->build == KEY_BUILD_VALUE)
        return "is a path, so it needs .build";
    if (k->nested != 0 && (k->type & KEY_MAP) == 0)
        return "has .nested, so it needs KEY_MAP";
    if (keys_check_one(map, k->places, k->name, &(struct error){0}) < 0)
        return "refuses its own .fallback";
    return NULL;
}

static json_t *
describe_rows(void)
{
    json_t *rows = json_array();

    FOR_EACH_KEY (k, ~0u) {
        CLEANUP(buf_release) struct buf value = {.max = ERROR_TEXT_MAX};
        json_t *places = json_array();

        for (const struct key_place *p = key_places; p->name != NULL; p++)
            if ((k->places & p->place) != 0)
                json_array_append_new(places, json_string(p->phrase));
        key_describe_type(k, &value);
        json_array_append_new(
            rows, json_pack("{s:s, s:o, s:s, s:s, s:s?, s:b}", "name", k->name,
                            "places", places, "help", k->help, "value",
                            buf_text(&value), "default", k->fallback,
                            "required", (k->flags & KEY_REQUIRED) != 0));
    }
    return rows;
}

int
main(int argc, char **argv)
{
    for (const struct key *k = key_table; k->name != NULL; k++) {
        if (row_mistake(k) == NULL)
            continue;
        fprintf(stderr, "base/keys/table.c: '%s' %s\n", k->name,
                row_mistake(k));
        return 1;
    }
    if (argc == 2 && strcmp(argv[1], "--rows") == 0) {
        print_compact(describe_rows());
        return 0;
    }
    printf("{\n"
           "  \"$schema\": \"http://json-schema.org/draft-07/schema#\",\n"
           "  \"$comment\": \"Generated from base/keys/table.c by 'make "
           "schema'.\",\n"
           "  \"title\": \"Ordeal's system.yaml\",\n"
           "  \"description\": \"How a system under test is installed, started "
           "and reached.\",\n"
           "  \"type\": \"object\",\n"
           "  \"required\": [\"name\"],\n"
           "  \"allOf\": [{\"$ref\": \"#/definitions/any_system\"}],\n"
           "  \"definitions\": {\n"
           "    \"any_system\": ");
    /* While it completes, an editor takes any prefix for a word of an "enum".
     */
    print_compact(json_pack(
        "{s:s, s:{s:[s], s:{s:{s:s}}, s:{s:[{s:[s]}, {s:[s]}]}}, s:o}",
        "$comment",
        "Built-in systems have parameters of their own, which only Ordeal "
        "checks.",
        "if", "required", "name", "properties", "name", "pattern",
        "^(replica|etcd|custom|allocdb)$", "not", "anyOf", "required", "client",
        "required", "protocol", "else", reference("system")));
    printf(",\n");
    for (const struct key_place *p = key_places; p->name != NULL; p++)
        print_place(p);
    printf("    \"command\": ");
    print_compact(json_pack("{s:o, s:o, s:{s:[ss], s:o}}", "if",
                            typed("object"), "then", reference("each"), "else",
                            "type", "string", "array", "items",
                            reference("command")));
    printf(
        ",\n    \"duration\": {\"type\": \"string\", \"pattern\": \"" DURATION
        "\"}\n  }\n}\n");
    return 0;
}
