/* SPDX-License-Identifier: Apache-2.0 */
/* The types that a server may use although its schema does not import them. */
#include "config.h"

#include "systems/requests/grpc/descriptors.h"

#define WELL_KNOWN "google.protobuf."
#define RPC "google.rpc."
#define HEALTH "grpc.health.v1."

#define ONE(kind_, name_)                                                      \
    {                                                                          \
        .name = #name_, .kind = PROTO_##kind_                                  \
    }
#define TEXT(name_) ONE(STRING, name_)
#define TEXTS(name_)                                                           \
    {                                                                          \
        .name = #name_, .kind = PROTO_STRING, .is_repeated = true              \
    }
#define OF(kind_, type_, name_)                                                \
    {                                                                          \
        .name = #name_, .kind = PROTO_##kind_, .type_name = type_              \
    }
#define MANY(type_, name_)                                                     \
    {                                                                          \
        .name = #name_, .kind = PROTO_MESSAGE, .type_name = type_,             \
        .is_repeated = true                                                    \
    }
#define NAMED(name_)                                                           \
    {                                                                          \
        .name = #name_                                                         \
    }
#define WRAPPER(name, kind)                                                    \
    {                                                                          \
        WELL_KNOWN name, PROTO_AS_ITS_FIELD,                                   \
        {                                                                      \
            ONE(kind, value)                                                   \
        }                                                                      \
    }

/* Fields are numbered from 1 on, and the values of enums from 0 on. */
struct standard_type {
    const char *name;
    enum proto_form form;
    struct proto_field fields[7];
};

static const struct standard_type standard_well_known[] = {
    {WELL_KNOWN "Any", PROTO_AS_ANY, {TEXT(type_url), ONE(BYTES, value)}},
    {WELL_KNOWN "Duration",
     PROTO_AS_DURATION,
     {ONE(INT64, seconds), ONE(INT32, nanos)}},
    {WELL_KNOWN "Timestamp",
     PROTO_AS_TIMESTAMP,
     {ONE(INT64, seconds), ONE(INT32, nanos)}},
    {WELL_KNOWN "Empty", PROTO_AS_OBJECT, {}},
    {WELL_KNOWN "FieldMask", PROTO_AS_FIELD_MASK, {TEXTS(paths)}},
    {WELL_KNOWN "Struct",
     PROTO_AS_ITS_FIELD,
     {MANY(WELL_KNOWN "Struct.FieldsEntry", fields)}},
    {WELL_KNOWN "Struct.FieldsEntry",
     PROTO_AS_MAP_ENTRY,
     {TEXT(key), OF(MESSAGE, WELL_KNOWN "Value", value)}},
    {WELL_KNOWN "ListValue",
     PROTO_AS_ITS_FIELD,
     {MANY(WELL_KNOWN "Value", values)}},
    {WELL_KNOWN "NullValue", PROTO_AS_NULL, {NAMED(NULL_VALUE)}},
    {WELL_KNOWN "Value",
     PROTO_AS_VALUE,
     {OF(ENUM, WELL_KNOWN "NullValue", null_value), ONE(DOUBLE, number_value),
      TEXT(string_value), ONE(BOOL, bool_value),
      OF(MESSAGE, WELL_KNOWN "Struct", struct_value),
      OF(MESSAGE, WELL_KNOWN "ListValue", list_value)}},
    WRAPPER("DoubleValue", DOUBLE),
    WRAPPER("FloatValue", FLOAT),
    WRAPPER("Int64Value", INT64),
    WRAPPER("UInt64Value", UINT64),
    WRAPPER("Int32Value", INT32),
    WRAPPER("UInt32Value", UINT32),
    WRAPPER("BoolValue", BOOL),
    WRAPPER("StringValue", STRING),
    WRAPPER("BytesValue", BYTES),
};

static const struct standard_type standard_grpc[] = {
    {PROTO_ERROR_TYPE,
     PROTO_AS_OBJECT,
     {ONE(INT32, code), TEXT(message), MANY(WELL_KNOWN "Any", details)}},
    {RPC "ErrorInfo",
     PROTO_AS_OBJECT,
     {TEXT(reason), TEXT(domain),
      MANY(RPC "ErrorInfo.MetadataEntry", metadata)}},
    {RPC "ErrorInfo.MetadataEntry",
     PROTO_AS_MAP_ENTRY,
     {TEXT(key), TEXT(value)}},
    {RPC "RetryInfo",
     PROTO_AS_OBJECT,
     {OF(MESSAGE, WELL_KNOWN "Duration", retry_delay)}},
    {RPC "DebugInfo", PROTO_AS_OBJECT, {TEXTS(stack_entries), TEXT(detail)}},
    {RPC "QuotaFailure",
     PROTO_AS_OBJECT,
     {MANY(RPC "QuotaFailure.Violation", violations)}},
    {RPC "QuotaFailure.Violation",
     PROTO_AS_OBJECT,
     {TEXT(subject), TEXT(description)}},
    {RPC "PreconditionFailure",
     PROTO_AS_OBJECT,
     {MANY(RPC "PreconditionFailure.Violation", violations)}},
    {RPC "PreconditionFailure.Violation",
     PROTO_AS_OBJECT,
     {TEXT(type), TEXT(subject), TEXT(description)}},
    {RPC "BadRequest",
     PROTO_AS_OBJECT,
     {MANY(RPC "BadRequest.FieldViolation", field_violations)}},
    {RPC "BadRequest.FieldViolation",
     PROTO_AS_OBJECT,
     {TEXT(field), TEXT(description), TEXT(reason)}},
    {RPC "RequestInfo",
     PROTO_AS_OBJECT,
     {TEXT(request_id), TEXT(serving_data)}},
    {RPC "ResourceInfo",
     PROTO_AS_OBJECT,
     {TEXT(resource_type), TEXT(resource_name), TEXT(owner),
      TEXT(description)}},
    {RPC "LocalizedMessage", PROTO_AS_OBJECT, {TEXT(locale), TEXT(message)}},
    {HEALTH "HealthCheckRequest", PROTO_AS_OBJECT, {TEXT(service)}},
    {HEALTH "HealthCheckResponse",
     PROTO_AS_OBJECT,
     {OF(ENUM, HEALTH "HealthCheckResponse.ServingStatus", status)}},
    {HEALTH "HealthCheckResponse.ServingStatus",
     PROTO_AS_ENUM,
     {NAMED(UNKNOWN), NAMED(SERVING), NAMED(NOT_SERVING),
      NAMED(SERVICE_UNKNOWN)}},
};

static void
standard_add(struct proto_schema *s, const struct standard_type *row)
{
    struct proto_type t = {row->name, row->form,
                           mempool_alloc(&s->pool, 1, sizeof(row->fields)), 0};

    for (int i = 0; row->fields[i].name != NULL; i++) {
        struct proto_field *f = &t.fields[t.field_count++];

        *f = row->fields[i];
        f->json_name = proto_camel_case(&s->pool, f->name);
        f->number = f->kind == 0 ? i : i + 1;
        f->oneof = row->form == PROTO_AS_VALUE;
        f->has_presence = !f->is_repeated && (f->oneof || proto_is_message(f));
    }
    proto_add_type(s, t);
}

void
proto_add_well_known(struct proto_schema *s)
{
    for (size_t i = 0; i < ARRAY_LEN(standard_well_known); i++)
        standard_add(s, &standard_well_known[i]);
}

void
proto_add_grpc_types(struct proto_schema *s)
{
    for (size_t i = 0; i < ARRAY_LEN(standard_grpc); i++)
        standard_add(s, &standard_grpc[i]);
    proto_add_method(
        s, (struct proto_method){.name = PROTO_HEALTH_CHECK,
                                 .input_name = HEALTH "HealthCheckRequest",
                                 .output_name = HEALTH "HealthCheckResponse"});
}
