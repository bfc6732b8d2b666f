/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "systems/requests/grpc/describe.h"
#include "systems/requests/grpc/schemas.h"

static json_t *
describe_reference(const struct proto_type *type)
{
    return json_pack("{s:s+}", "$ref", "#/types/", type->name);
}

/* Returns NULL for a field whose values cannot be drawn without knowing more.
 */
static json_t *
describe_item(const struct proto_field *f)
{
    const struct proto_traits *traits = &proto_traits[f->kind];

    if (proto_is_message(f) || f->kind == PROTO_ENUM)
        return f->type == NULL || f->type->form == PROTO_AS_ANY ||
                       f->type->form == PROTO_AS_FIELD_MASK
                   ? NULL
                   : describe_reference(f->type);
    if (traits->width > 0)
        return json_pack("{s:s, s:s+}", "type", "integer", "format",
                         traits->is_signed ? "int" : "uint",
                         traits->width == 32 ? "32" : "64");
    if (f->kind == PROTO_BYTES)
        return json_pack("{s:s, s:s}", "type", "string", "format", "byte");
    return json_pack("{s:s}", "type",
                     f->kind == PROTO_STRING ? "string"
                     : f->kind == PROTO_BOOL ? "boolean"
                                             : "number");
}

static json_t *
describe_field(const struct proto_field *f)
{
    if (proto_is_map(f))
        return f->type->field_count != 2 ||
                       f->type->fields[0].kind == PROTO_BOOL
                   ? NULL
                   : json_pack("{s:o, s:b}", "additionalProperties",
                               describe_item(&f->type->fields[1]), "x-numbered",
                               f->type->fields[0].kind != PROTO_STRING);
    return f->is_repeated ? json_pack("{s:o}", "items", describe_item(f))
                          : describe_item(f);
}

static json_t *
describe_message(const struct proto_type *type)
{
    json_t *properties = json_object();

    for (size_t i = 0; i < type->field_count; i++) {
        const struct proto_field *f = &type->fields[i];
        json_t *schema = describe_field(f);

        /* A field that is 'optional' is alone in its oneof. */
        if (f->oneof != 0 &&
            ((i > 0 && f[-1].oneof == f->oneof) ||
             (i + 1 < type->field_count && f[1].oneof == f->oneof)))
            json_object_set_new(schema, "x-oneof", json_integer(f->oneof));
        json_object_set_new(properties, f->name, schema);
    }
    return json_pack("{s:o}", "properties", properties);
}

/* The first value of an enum often means that it is not set. */
static json_t *
describe_enum(const struct proto_type *type)
{
    json_t *names = json_array();

    for (size_t i = 0; i < type->field_count; i++)
        if (type->field_count == 1 ||
            strstr(type->fields[i].name, "UNSPECIFIED") == NULL)
            json_array_append_new(names, json_string(type->fields[i].name));
    return json_pack("{s:o}", "enum", names);
}

static json_t *
describe_type(const struct proto_type *type)
{
    if (type->form == PROTO_AS_ENUM)
        return describe_enum(type);
    if (type->form == PROTO_AS_OBJECT)
        return describe_message(type);
    if (type->form == PROTO_AS_ITS_FIELD && type->field_count == 1)
        return describe_field(&type->fields[0]) ?: json_object();
    if (type->form == PROTO_AS_TIMESTAMP || type->form == PROTO_AS_DURATION)
        return json_pack("{s:s, s:s}", "type", "string", "format",
                         type->form == PROTO_AS_DURATION ? "google-duration"
                                                         : "date-time");
    return json_pack("{s:s}", "type",
                     type->form == PROTO_AS_NULL ? "null" : "string");
}

json_t *
proto_describe(const struct proto_schema *s)
{
    json_t *methods = json_object(), *types = json_object();

    for (size_t i = 0; i < s->type_count; i++)
        json_object_set_new(types, s->types[i].name,
                            describe_type(&s->types[i]));
    for (size_t i = 0; i < s->method_count; i++) {
        const struct proto_method *m = &s->methods[i];

        if (m->input != NULL && m->output != NULL)
            json_object_set_new(methods, m->name,
                                json_pack("{s:o, s:b}", "input",
                                          describe_reference(m->input),
                                          "streams", m->server_streams));
    }
    return json_pack("{s:o, s:o}", "methods", methods, "types", types);
}

json_t *
grpc_describe_files(const json_t *options, const char *directory,
                    struct error *err)
{
    const struct proto_schema *s = grpc_load_schema(
        &(struct transport_setting){.options = options, .directory = directory},
        err);

    return s == NULL ? NULL : proto_describe(s);
}
