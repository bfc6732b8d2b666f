/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>

#include "base/arena.h"
#include "base/array.h"
#include "base/suggest.h"
#include "systems/requests/grpc/descriptors.h"

const struct proto_traits proto_traits[] = {
    [PROTO_DOUBLE] = {"double", PROTO_WIRE_I64, 0, false, false},
    [PROTO_FLOAT] = {"float", PROTO_WIRE_I32, 0, false, false},
    [PROTO_INT64] = {"int64", PROTO_WIRE_VARINT, 64, true, false},
    [PROTO_UINT64] = {"uint64", PROTO_WIRE_VARINT, 64, false, false},
    [PROTO_INT32] = {"int32", PROTO_WIRE_VARINT, 32, true, false},
    [PROTO_FIXED64] = {"fixed64", PROTO_WIRE_I64, 64, false, false},
    [PROTO_FIXED32] = {"fixed32", PROTO_WIRE_I32, 32, false, false},
    [PROTO_BOOL] = {"bool", PROTO_WIRE_VARINT, 0, false, false},
    [PROTO_STRING] = {"string", PROTO_WIRE_LEN, 0, false, false},
    [PROTO_GROUP] = {"group", PROTO_WIRE_GROUP, 0, false, false},
    [PROTO_MESSAGE] = {"message", PROTO_WIRE_LEN, 0, false, false},
    [PROTO_BYTES] = {"bytes", PROTO_WIRE_LEN, 0, false, false},
    [PROTO_UINT32] = {"uint32", PROTO_WIRE_VARINT, 32, false, false},
    [PROTO_ENUM] = {"enum", PROTO_WIRE_VARINT, 32, true, false},
    [PROTO_SFIXED32] = {"sfixed32", PROTO_WIRE_I32, 32, true, false},
    [PROTO_SFIXED64] = {"sfixed64", PROTO_WIRE_I64, 64, true, false},
    [PROTO_SINT32] = {"sint32", PROTO_WIRE_VARINT, 32, true, true},
    [PROTO_SINT64] = {"sint64", PROTO_WIRE_VARINT, 64, true, true},
};

/* The numbers of the fields of descriptor.proto. */
enum : uint32_t {
    SET_FILE = 1,
    ITS_NAME = 1,
    FILE_PACKAGE = 2,
    FILE_IMPORT = 3,
    FILE_MESSAGE = 4,
    FILE_ENUM = 5,
    FILE_SERVICE = 6,
    FILE_OPTIONS = 8,
    FILE_SYNTAX = 12,
    FILE_OPTION_FEATURES = 50,
    MESSAGE_FIELD = 2,
    MESSAGE_NESTED = 3,
    MESSAGE_ENUM = 4,
    MESSAGE_OPTIONS = 7,
    MESSAGE_OPTION_MAP_ENTRY = 7,
    FIELD_NUMBER = 3,
    FIELD_LABEL = 4,
    FIELD_TYPE = 5,
    FIELD_TYPE_NAME = 6,
    FIELD_OPTIONS = 8,
    FIELD_ONEOF = 9,
    FIELD_JSON_NAME = 10,
    FIELD_OPTION_PACKED = 2,
    FIELD_OPTION_FEATURES = 21,
    FEATURE_PRESENCE = 1,
    FEATURE_MESSAGE_ENCODING = 5,
    ENUM_VALUE = 2,
    VALUE_NUMBER = 2,
    SERVICE_METHOD = 2,
    METHOD_INPUT = 2,
    METHOD_OUTPUT = 3,
    METHOD_CLIENT_STREAMS = 5,
    METHOD_SERVER_STREAMS = 6,
};

constexpr uint64_t LABEL_REPEATED = 3;
constexpr uint64_t PRESENCE_IMPLICIT = 2;
constexpr uint64_t ENCODING_DELIMITED = 2;
constexpr size_t PROTO_NAME_BYTES_MAX = 1024;

/* What a definition inherits. */
struct proto_scope {
    const char *name;
    unsigned depth;
    bool packs, is_implicit, delimits;
};

/* ---- reading descriptors ---- */

const char *
proto_camel_case(struct mempool *p, const char *name)
{
    char *camel = mempool_alloc(p, strlen(name) + 1, 1), *to = camel;

    for (const char *c = name; *c != '\0'; c++)
        if (*c != '_')
            *to++ = c > name && c[-1] == '_' && isascii(*c) ? (char)toupper(*c)
                                                            : *c;
    return camel;
}

static const char *
proto_copy(struct proto_schema *s, struct span text)
{
    SCOPED_BUF(valid);

    text_put_valid(&valid, text.text,
                   text.len < PROTO_NAME_BYTES_MAX ? text.len
                                                   : PROTO_NAME_BYTES_MAX);
    return mempool_copy(&s->pool, buf_text(&valid), valid.len);
}

static const char *
proto_text(struct proto_schema *s, struct span message, uint32_t number)
{
    return proto_copy(s, proto_find(message, number).bytes);
}

static const char *
proto_reference(struct proto_schema *s, struct span message, uint32_t number)
{
    const char *name = proto_text(s, message, number);

    return name + (name[0] == '.');
}

static const char *
proto_full_name(struct proto_schema *s, struct proto_scope in, struct span of)
{
    return mempool_printf(&s->pool, "%s%s%s", in.name, in.name[0] ? "." : "",
                          proto_text(s, of, ITS_NAME));
}

static size_t
proto_count(struct span message, uint32_t number)
{
    size_t count = 0;

    PROTO_EACH (one, message, number)
        count++;
    return count;
}

static bool
proto_is_whole(struct span message)
{
    for (struct proto_record r; proto_next(&message, &r);)
        continue;
    return message.len == 0;
}

static bool
proto_claim(struct proto_schema *s, const char *name, size_t index)
{
    return json_object_get(s->indexes, name) == NULL &&
           json_object_set_new_nocheck(s->indexes, name,
                                       json_integer((json_int_t)index)) == 0;
}

void
proto_add_type(struct proto_schema *s, struct proto_type type)
{
    if (strchr(type.name, '/') || !proto_claim(s, type.name, s->type_count))
        return;
    ARRAY_GROW(s->types, s->type_count, s->type_cap, 64);
    s->types[s->type_count++] = type;
}

void
proto_add_method(struct proto_schema *s, struct proto_method method)
{
    if (!proto_claim(s, method.name, s->method_count))
        return;
    ARRAY_GROW(s->methods, s->method_count, s->method_cap, 16);
    s->methods[s->method_count++] = method;
}

/* Editions say with features what 'syntax' implies. */
static struct proto_scope
proto_apply_features(struct proto_scope in, struct span features)
{
    PROTO_EACH (presence, features, FEATURE_PRESENCE)
        in.is_implicit = presence.bits == PRESENCE_IMPLICIT;
    PROTO_EACH (encoding, features, FEATURE_MESSAGE_ENCODING)
        in.delimits = encoding.bits == ENCODING_DELIMITED;
    return in;
}

static bool
proto_read_field(struct proto_schema *s, struct proto_scope in, struct span d,
                 struct proto_field *f)
{
    struct span options = proto_find(d, FIELD_OPTIONS).bytes;
    uint64_t kind = proto_find(d, FIELD_TYPE).bits;
    uint64_t number = proto_find(d, FIELD_NUMBER).bits;

    if (kind < PROTO_DOUBLE || kind > PROTO_SINT64 || number == 0 ||
        number > PROTO_NUMBER_MAX)
        return false;
    in = proto_apply_features(in,
                              proto_find(options, FIELD_OPTION_FEATURES).bytes);
    *f = (struct proto_field){
        .name = proto_text(s, d, ITS_NAME),
        .json_name = proto_text(s, d, FIELD_JSON_NAME),
        .number = (int32_t)number,
        .kind = kind == PROTO_MESSAGE && in.delimits ? PROTO_GROUP
                                                     : (enum proto_kind)kind,
        .is_repeated = proto_find(d, FIELD_LABEL).bits == LABEL_REPEATED,
        .type_name = proto_reference(s, d, FIELD_TYPE_NAME)};
    if (f->json_name[0] == '\0')
        f->json_name = proto_camel_case(&s->pool, f->name);
    PROTO_EACH (oneof, d, FIELD_ONEOF)
        f->oneof = (unsigned)oneof.bits + 1;
    PROTO_EACH (packed, options, FIELD_OPTION_PACKED)
        in.packs = packed.bits != 0;
    f->is_packed = f->is_repeated && in.packs && !proto_is_message(f) &&
                   proto_traits[kind].wire != PROTO_WIRE_LEN;
    f->has_presence = !f->is_repeated &&
                      (!in.is_implicit || f->oneof != 0 || proto_is_message(f));
    return true;
}

static void
proto_read_enum(struct proto_schema *s, struct proto_scope in, struct span d)
{
    struct proto_type t = {proto_full_name(s, in, d), PROTO_AS_ENUM,
                           mempool_alloc(&s->pool, proto_count(d, ENUM_VALUE),
                                         sizeof(struct proto_field)),
                           0};

    PROTO_EACH (value, d, ENUM_VALUE) {
        struct proto_field *f = &t.fields[t.field_count++];

        f->name = f->json_name = proto_text(s, value.bytes, ITS_NAME);
        f->number = (int32_t)proto_find(value.bytes, VALUE_NUMBER).bits;
    }
    proto_add_type(s, t);
}

static bool
proto_read_message(struct proto_schema *s, struct proto_scope in, struct span d)
{
    struct proto_type t = {proto_full_name(s, in, d), PROTO_AS_OBJECT,
                           mempool_alloc(&s->pool,
                                         proto_count(d, MESSAGE_FIELD),
                                         sizeof(struct proto_field)),
                           0};
    bool is_entry = proto_find(proto_find(d, MESSAGE_OPTIONS).bytes,
                               MESSAGE_OPTION_MAP_ENTRY)
                        .bits;
    bool good = ++in.depth <= PROTO_DEPTH_MAX && proto_is_whole(d);

    in.name = t.name;
    in.delimits &= !is_entry;
    PROTO_EACH (field, d, MESSAGE_FIELD)
        good = good &&
               proto_read_field(s, in, field.bytes, &t.fields[t.field_count++]);
    if (!good)
        return false;
    if (is_entry) {
        if (t.field_count != 2 || t.fields[0].is_repeated ||
            t.fields[1].is_repeated || proto_is_message(&t.fields[0]))
            return false;
        t.form = PROTO_AS_MAP_ENTRY;
    }
    proto_add_type(s, t);
    PROTO_EACH (nested, d, MESSAGE_NESTED)
        good = good && proto_read_message(s, in, nested.bytes);
    PROTO_EACH (nested, d, MESSAGE_ENUM)
        proto_read_enum(s, in, nested.bytes);
    return good;
}

static void
proto_read_service(struct proto_schema *s, struct proto_scope in, struct span d)
{
    const char *service = proto_full_name(s, in, d);

    PROTO_EACH (m, d, SERVICE_METHOD)
        proto_add_method(
            s, (struct proto_method){
                   .name = mempool_printf(&s->pool, "%s/%s", service,
                                          proto_text(s, m.bytes, ITS_NAME)),
                   .input_name = proto_reference(s, m.bytes, METHOD_INPUT),
                   .output_name = proto_reference(s, m.bytes, METHOD_OUTPUT),
                   .client_streams =
                       proto_find(m.bytes, METHOD_CLIENT_STREAMS).bits,
                   .server_streams =
                       proto_find(m.bytes, METHOD_SERVER_STREAMS).bits});
}

bool
proto_schema_add_file(struct proto_schema *s, struct span file)
{
    const char *syntax = proto_text(s, file, FILE_SYNTAX);
    struct proto_scope in = proto_apply_features(
        (struct proto_scope){.name = proto_text(s, file, FILE_PACKAGE),
                             .packs = text_is_among(syntax, "proto3 editions"),
                             .is_implicit = strcmp(syntax, "proto3") == 0},
        proto_find(proto_find(file, FILE_OPTIONS).bytes, FILE_OPTION_FEATURES)
            .bytes);
    bool good = proto_is_whole(file);

    json_object_set(s->files, proto_text(s, file, ITS_NAME), json_true());
    PROTO_EACH (import, file, FILE_IMPORT) {
        const char *name = proto_copy(s, import.bytes);

        if (json_object_get(s->files, name) == NULL)
            json_object_set(s->files, name, json_false());
    }
    PROTO_EACH (one, file, FILE_MESSAGE)
        good = good && proto_read_message(s, in, one.bytes);
    PROTO_EACH (one, file, FILE_ENUM)
        proto_read_enum(s, in, one.bytes);
    PROTO_EACH (one, file, FILE_SERVICE)
        proto_read_service(s, in, one.bytes);
    return good;
}

bool
proto_schema_add_set(struct proto_schema *s, struct span set)
{
    bool good = proto_is_whole(set) && proto_count(set, SET_FILE) > 0;

    PROTO_EACH (file, set, SET_FILE)
        good = good && proto_schema_add_file(s, file.bytes);
    return good;
}

/* ---- the schema ---- */

struct proto_schema *
proto_schema_new(void)
{
    struct proto_schema *s = xcalloc(1, sizeof(*s));

    s->indexes = mempool_json(&s->pool, json_object());
    s->files = mempool_json(&s->pool, json_object());
    proto_add_well_known(s); /* first, because their forms need these fields */
    return s;
}

void
proto_schema_free(struct proto_schema *s)
{
    if (s == NULL)
        return;
    mempool_release(&s->pool);
    free(s->types);
    free(s->methods);
    free(s);
}

const struct proto_type *
proto_find_type(const struct proto_schema *s, const char *name)
{
    const json_t *index = json_object_get(s->indexes, name);

    return index == NULL || strchr(name, '/') != NULL
               ? NULL
               : &s->types[json_integer_value(index)];
}

static const struct proto_type *
proto_resolve(const struct proto_schema *s, const char *name, bool is_enum)
{
    const struct proto_type *t = proto_find_type(s, name);

    return t != NULL && is_enum == (t->form == PROTO_AS_ENUM ||
                                    t->form == PROTO_AS_NULL)
               ? t
               : NULL;
}

const struct proto_type *
proto_find_packed(const struct proto_schema *s, const char *url)
{
    const char *slash = strrchr(url, '/');

    return proto_resolve(s, slash == NULL ? url : slash + 1, false);
}

void
proto_schema_finish(struct proto_schema *s)
{
    proto_add_grpc_types(s);
    for (size_t i = 0; i < s->type_count; i++) {
        for (size_t k = 0; k < s->types[i].field_count; k++) {
            struct proto_field *f = &s->types[i].fields[k];

            if (proto_is_message(f) || f->kind == PROTO_ENUM)
                f->type = proto_resolve(s, f->type_name, f->kind == PROTO_ENUM);
            if (proto_is_map(f))
                f->kind = PROTO_MESSAGE; /* no feature delimits a map */
        }
    }
    for (size_t i = 0; i < s->method_count; i++) {
        struct proto_method *m = &s->methods[i];

        m->input = proto_resolve(s, m->input_name, false);
        m->output = proto_resolve(s, m->output_name, false);
    }
}

/* ---- names that users give ---- */

/* Returns as many of the last parts of a full name as 'like' has. */
static const char *
proto_shorten(const char *full, const char *like)
{
    const char *at = full + strlen(full);
    size_t parts = 1;

    for (const char *c = like; *c != '\0'; c++)
        parts += *c == '.' || *c == '/';
    while (at > full && !((at[-1] == '.' || at[-1] == '/') && --parts == 0))
        at--;
    return at;
}

static bool
proto_is_called(const char *own, const char *name)
{
    while (*own != '\0' && (*own == *name || (*own == '/' && *name == '.')))
        own++, name++;
    return *own == *name;
}

static void
proto_miss_method(const struct proto_schema *s, const char *name,
                  struct error *err)
{
    struct suggestion near = {.word = name};
    SCOPED_BUF(all);

    for (size_t i = 0; i < s->method_count; i++) {
        const char *part = proto_shorten(s->methods[i].name, name);

        if (strcmp(part, name) != 0)
            suggest_consider(&near, part);
        buf_printf(&all, "%s%s", i == 0 ? "; it has " : ", ",
                   s->methods[i].name);
    }
    error_key(err, "method", "the schema has no method '%s'%s", name,
              near.text[0] != '\0' ? near.text : buf_text(&all));
}

const struct proto_method *
proto_find_method(const struct proto_schema *s, const char *name,
                  struct error *err)
{
    const struct proto_method *found = NULL, *other = NULL;

    for (size_t i = 0; i < s->method_count; i++) {
        const struct proto_method *m = &s->methods[i];

        if (proto_is_called(m->name, name)) {
            found = m;
            other = NULL;
            break;
        }
        /* The health check, which all schemas have, needs its service. */
        if (proto_is_called(proto_shorten(m->name, name), name) &&
            (strpbrk(name, "./") || strcmp(m->name, PROTO_HEALTH_CHECK) != 0)) {
            other = found;
            found = m;
        }
    }
    if (found == NULL)
        proto_miss_method(s, name, err);
    else if (other != NULL)
        error_key(err, "method", "'%s' is ambiguous; write '%s' or '%s'", name,
                  other->name, found->name);
    else if (found->input == NULL || found->output == NULL)
        error_key(err, "method",
                  "the schema lacks the message %s; a descriptor set needs "
                  "protoc's --include_imports",
                  found->input == NULL ? found->input_name
                                       : found->output_name);
    else
        return found;
    return NULL;
}

const struct proto_field *
proto_find_field(const struct proto_type *type, const char *name,
                 struct error *err)
{
    struct suggestion near = {.word = name};
    SCOPED_BUF(all);

    for (size_t i = 0; i < type->field_count; i++)
        if (strcmp(type->fields[i].name, name) == 0 ||
            strcmp(type->fields[i].json_name, name) == 0)
            return &type->fields[i];
    for (size_t i = 0; i < type->field_count; i++) {
        suggest_consider(&near, type->fields[i].name);
        buf_printf(&all, "%s%s", i == 0 ? "; it has " : ", ",
                   type->fields[i].name);
    }
    error_set(err, ERROR_CONFIG, "%s has no %s '%.80s'%s", type->name,
              type->form == PROTO_AS_ENUM ? "value" : "field", name,
              near.text[0] != '\0' ? near.text : buf_text(&all));
    return NULL;
}
