/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What every source of an API is read into: operations whose requests are
 * shapes. Shapes form a graph, which may have cycles.
 *
 *   load.c         chooses the sources, and applies the user's keys
 *   openapi.c, grpc.c, commands.c, declared.c      one source each
 *   json-schema.c  the shapes of OpenAPI and gRPC
 *   guess.c        what an operation's name says about it
 *   mix.c          which operations a mix has, and their order
 *   draw.c, scalars.c, spell.c     from shapes to a call
 *   memory.c       links
 *   call.c, line.c         a call for a client, and for a shell
 */
#ifndef ORDEAL_SYSTEMS_API_GRAMMAR_H
#define ORDEAL_SYSTEMS_API_GRAMMAR_H

#include "base/json-get.h"
#include "systems/api/api.h"
#include "systems/api/names.h"

/* The largest public schemas have about 15 MiB and 1,500 operations. */
constexpr size_t API_SCHEMA_BYTES_MAX = 32 << 20;
constexpr size_t API_OPERATIONS_MAX = 20'000;
constexpr size_t API_SHAPES_MAX = 1'000'000;
constexpr size_t API_NAME_BYTES_MAX = 1024;

/* Users call a family an "area". This one has the operations that apply to the
 * objects of all others. */
#define API_ANY_FAMILY "*"

enum shape_kind : unsigned char {
    SHAPE_SCALAR,   /* of the JSON schema 'json' */
    SHAPE_CONSTANT, /* 'json' */
    SHAPE_CHOICE,   /* one of the members */
    SHAPE_ALL,      /* all members describe one value */
    SHAPE_OBJECT,   /* 'json' may list further required members */
    SHAPE_MAP,      /* drawn keys; the only member is their value */
    SHAPE_LIST,     /* the only member, as often as 'json' allows */
    SHAPE_TUPLE,    /* a list of the members */
    SHAPE_WORDS,    /* the same, but lists among them are spliced in */
    SHAPE_TEXT,     /* the members' texts, joined */
    SHAPE_VALUE,    /* the value 'name', or else the only member */
    SHAPE_COUNT,    /* how often the members of SHAPE_WORDS repeat */
};

struct member {
    const char *name;
    struct shape *shape;
    bool is_optional, repeats;
    unsigned oneof; /* at most one member with this number is drawn; 0: none */
};

struct shape {
    enum shape_kind kind;
    struct member *members;
    size_t count, cap;
    const json_t *json;
    const char *name;
    const char *from; /* of a choice: the field of responses that replaces it */
    bool once;        /* of a choice: it is made once for each mix */
    bool base64;      /* of a value */
    bool is_template; /* of an object: its members' names mean nothing */
    size_t bytes;     /* of a constant */
};

struct grammar_operation {
    struct api_operation is;
    json_t *fixed; /* the keys of its request that are never drawn */
    /* The other keys. "params", if it has any, comes first, and has the values
     * of the placeholders in the path or subject. */
    struct shape *request;
    const char *noun;      /* what it acts on, such as "order" */
    const char *last_noun; /* in its path: "item" for GET /orders/{id}/items */
    bool creates, deletes;
    unsigned weight; /* in a mix; 0: it follows from what it does */
    /* Not even 'allow' draws it, since Ordeal cannot send it. */
    bool is_impossible;
};

struct api {
    struct mempool pool;
    struct grammar_operation *operations;
    size_t count, cap, shape_count;
    json_t *indexes;  /* of operations, by name */
    json_t *creators; /* lists of the indexes of operations, by noun */
    /* The shapes of 'values', and their indexes by name. */
    struct shape *values;
    json_t *value_indexes;
    json_t *learned; /* the fields of each 'from' */
    json_t *volatile_fields;
    const char *idempotency_key; /* the user's name for it, or NULL */
    bool shares_key;             /* the protocol's 'headers' have {operation} */
    unsigned replicas;
    bool families_are_guessed;
};

/* The way to a running server. */
struct api_server {
    /* Returns the new body of the successful response to a call's request. */
    json_t *(*ask)(struct api_server *server, const json_t *request,
                   struct error *err);
    unsigned count; /* of the nodes that serve clients */
};

/* ---- load.c ---- */

/* api_load() for a description. Without a server that it needs, the result has
 * only the declared operations. */
[[nodiscard]] struct api *
api_read(const json_t *params, struct api_server *server, struct error *err);

/* ---- grammar.c ---- */

struct shape *shape_new(struct api *api, enum shape_kind kind);
struct shape *shape_constant(struct api *api, const json_t *value);
/* The result lasts until the next member is added. */
struct member *shape_add(struct api *api, struct shape *s, const char *name,
                         struct shape *member);
struct shape *shape_member(const struct shape *s, const char *name);
/* Returns a key of the request that is an object, and adds it if necessary. */
struct shape *shape_part(struct api *api, struct shape *request,
                         const char *name);

/* Adds an operation, or replaces that of its name. The result lasts until the
 * next one is added. */
struct grammar_operation *grammar_add(struct api *api, const char *name,
                                      struct error *err);
/* Returns the entry of 'values' for the operation, its family or all. */
const struct shape *grammar_value(const struct api *api,
                                  const struct grammar_operation *op,
                                  const char *name);

/* A field of a request that is not nested. */
struct top_field {
    const char *part; /* "params", "json", ... */
    const struct member *member;
};

constexpr size_t GRAMMAR_FIELDS_MAX = 128;
size_t grammar_top_fields(const struct grammar_operation *op,
                          struct top_field ret[static GRAMMAR_FIELDS_MAX]);

/* ---- the sources ---- */

/* 'path' is that of the file, to which references are relative, or NULL. */
[[nodiscard]] int openapi_read(struct api *api, const char *name,
                               const char *path, struct span text,
                               const char *base_path, struct error *err);
/* Reads what proto_describe() returns. */
[[nodiscard]] int grpc_read_methods(struct api *api, json_t *described,
                                    struct error *err);
/* Reads the responses to COMMAND DOCS and COMMAND, in RESP3. */
[[nodiscard]] int commands_read(struct api *api, json_t *docs, json_t *infos,
                                struct error *err);
/* These read the keys 'values' and 'operations', which outlive the API. */
[[nodiscard]] int declared_read_values(struct api *api, json_t *values,
                                       struct error *err);
[[nodiscard]] int declared_read_operations(struct api *api,
                                           const char *protocol,
                                           json_t *operations,
                                           struct error *err);

/* ---- guess.c ---- */

struct guess_clues {
    const char *method; /* of HTTP; NULL: it is a remote procedure */
    const char *path;   /* with placeholders; or "Service/Method" */
    const char *id;     /* OpenAPI's operationId, or "" */
    bool says_created;  /* it has a response 201, or a path below it an id */
};

/* With no more operations, guessed families would only separate what belongs
 * together, such as accounts and transfers. */
constexpr size_t GUESS_FAMILY_MAX = 48;

/* Joins all families of a small API, and splits large ones by their nouns. */
void guess_families(struct api *api);
/* Sets what the operation does, and why it is left out. */
void guess_operation(struct api *api, struct grammar_operation *op,
                     const struct guess_clues *clues);

#endif
