/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The messages, enums and methods of a service, from the descriptors that
 * protoc writes and that servers reflect (google/protobuf/descriptor.proto).
 *
 *   new -> add_set or add_file ... -> finish -> look-ups -> free
 *
 * The first definition of a name counts. Every schema has the well-known types,
 * the details of errors, and the health check. Extensions are left out.
 *
 * Threads: any, once it is finished.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_GRPC_DESCRIPTORS_H
#define ORDEAL_SYSTEMS_REQUESTS_GRPC_DESCRIPTORS_H

#include "systems/requests/grpc/records.h"

#define PROTO_HEALTH_CHECK "grpc.health.v1.Health/Check"
#define PROTO_ERROR_TYPE "google.rpc.Status"

/* FieldDescriptorProto.Type */
enum proto_kind : unsigned char {
    PROTO_DOUBLE = 1,
    PROTO_FLOAT,
    PROTO_INT64,
    PROTO_UINT64,
    PROTO_INT32,
    PROTO_FIXED64,
    PROTO_FIXED32,
    PROTO_BOOL,
    PROTO_STRING,
    PROTO_GROUP,
    PROTO_MESSAGE,
    PROTO_BYTES,
    PROTO_UINT32,
    PROTO_ENUM,
    PROTO_SFIXED32,
    PROTO_SFIXED64,
    PROTO_SINT32,
    PROTO_SINT64,
};

struct proto_traits {
    const char *name;
    enum proto_wire wire;
    unsigned char width; /* of an integer, in bits; otherwise 0 */
    bool is_signed, zigzags;
};

extern const struct proto_traits proto_traits[PROTO_SINT64 + 1];

/* How JSON shows a type. */
enum proto_form : unsigned char {
    PROTO_AS_OBJECT,
    PROTO_AS_ENUM,
    PROTO_AS_MAP_ENTRY, /* its fields are the key and the value */
    PROTO_AS_ITS_FIELD, /* wrappers, Struct and ListValue */
    PROTO_AS_VALUE,
    PROTO_AS_NULL, /* an enum */
    PROTO_AS_ANY,
    PROTO_AS_TIMESTAMP,
    PROTO_AS_DURATION,
    PROTO_AS_FIELD_MASK,
};

/* A value of an enum has only a name and a number. */
struct proto_field {
    const char *name, *json_name;
    int32_t number;
    enum proto_kind kind;
    bool is_repeated, is_packed;
    bool has_presence; /* unset differs from its default */
    unsigned oneof;    /* from 1 on; 0: none */
    const char *type_name;
    const struct proto_type *type; /* NULL: a scalar, or the schema lacks it */
};

struct proto_type {
    const char *name; /* with its package */
    enum proto_form form;
    struct proto_field *fields;
    size_t field_count;
};

struct proto_method {
    const char *name; /* package.Service/Method */
    const char *input_name, *output_name;
    const struct proto_type *input, *output;
    bool client_streams, server_streams;
};

struct proto_schema {
    struct mempool pool;
    struct proto_type *types;
    size_t type_count, type_cap;
    struct proto_method *methods;
    size_t method_count, method_cap;
    json_t *indexes; /* of types and methods, by name */
    json_t *files;   /* by name: true, or false if it is only imported */
};

struct proto_schema *proto_schema_new(void);
void proto_schema_free(struct proto_schema *s); /* NULL is fine */
/* These return false unless it is a FileDescriptorSet or FileDescriptorProto.
 */
[[nodiscard]] bool proto_schema_add_set(struct proto_schema *s,
                                        struct span set);
[[nodiscard]] bool proto_schema_add_file(struct proto_schema *s,
                                         struct span file);
void proto_schema_finish(struct proto_schema *s);

const struct proto_type *proto_find_type(const struct proto_schema *s,
                                         const char *name);
/* Finds the message of an Any by its URL, or returns NULL. */
const struct proto_type *proto_find_packed(const struct proto_schema *s,
                                           const char *url);
/* The name may lack its package or service, and have '.' for '/'. */
const struct proto_method *proto_find_method(const struct proto_schema *s,
                                             const char *name,
                                             struct error *err);
/* Finds a field by either of its names, or a value of an enum. */
const struct proto_field *proto_find_field(const struct proto_type *type,
                                           const char *name, struct error *err);

static inline bool
proto_is_message(const struct proto_field *f)
{
    return f->kind == PROTO_MESSAGE || f->kind == PROTO_GROUP;
}

static inline bool
proto_is_map(const struct proto_field *f)
{
    return f->is_repeated && f->type != NULL &&
           f->type->form == PROTO_AS_MAP_ENTRY;
}

/* Returns "ttlMs" for "ttl_ms". */
const char *proto_camel_case(struct mempool *p, const char *name);

/* Between descriptors.c and standard-types.c. */
void proto_add_type(struct proto_schema *s, struct proto_type type);
void proto_add_method(struct proto_schema *s, struct proto_method method);
void proto_add_well_known(struct proto_schema *s);
void proto_add_grpc_types(struct proto_schema *s);

#endif
