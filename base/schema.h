/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Converts between structs and JSON. One table, the struct's schema, serves to
 * load, save and free it:
 *
 *   #define SCHEMA_OF struct city
 *   static const struct schema city_schema =
 *       SCHEMA(MEMBER(people), MEMBER(mayor), MEMBER_LIST(parks, park_schema));
 *   #undef SCHEMA_OF
 *
 * A key is its member's name, and the member's type selects the conversion:
 * int64_t, struct optional_int, double, bool, char *, json_t *, struct strings
 * or struct counts. The struct owns them all. NULL is not saved, and an absent
 * key loads as zero.
 *
 * Threads: any.
 */
#ifndef ORDEAL_BASE_SCHEMA_H
#define ORDEAL_BASE_SCHEMA_H

#include "base/collections.h"

/* An integer is a count from 0 to this, so that sums cannot overflow. */
#define SCHEMA_COUNT_MAX (INT64_C(1) << 48)

struct optional_int {
    bool present;
    int64_t value;
};

static inline struct optional_int
optional_int_of(int64_t value)
{
    return (struct optional_int){true, value};
}

enum schema_kind {
    SCHEMA_COUNT,
    SCHEMA_INT,
    SCHEMA_OPTIONAL,
    SCHEMA_REAL,
    SCHEMA_BOOL,
    SCHEMA_STRING,
    SCHEMA_JSON,
    SCHEMA_STRINGS,
    SCHEMA_COUNTS,
    SCHEMA_STRUCT,
    SCHEMA_POINTER,
    SCHEMA_LIST,
    SCHEMA_DICT,
    SCHEMA_WORD,
    SCHEMA_CUSTOM,
};

struct schema_field {
    const char *key;
    size_t offset, size;
    enum schema_kind kind;
    const struct schema *schema; /* of a struct, or of a collection's items */
    const char *const *words;    /* of an enum, to NULL; "" is not saved */
    void (*load)(const json_t *json, void *into); /* of a custom value */
    json_t *(*save)(const void *from);
    void (*release)(void *value); /* or NULL */
    bool sparse;     /* 0, false and an empty collection are not saved */
    bool nullable;   /* NULL is saved as null */
    bool never_null; /* an absent string loads as "" */
    bool as_flags;   /* counts are saved as booleans */
    bool bare;       /* the schema's only field stands without an object */
    bool rest;       /* a JSON object with the keys that no other field has */
};

struct schema {
    size_t size;
    const struct schema_field *fields; /* ended by a NULL key */
};

/* clang-format off */
#define SCHEMA(...) \
    {sizeof(SCHEMA_OF), (const struct schema_field[]){__VA_ARGS__, {0}}}
#define MEMBER_AT(name, member, ...) \
    {.key = name, .offset = offsetof(SCHEMA_OF, member), \
     .size = sizeof(typeof(((SCHEMA_OF *)0)->member)), __VA_ARGS__}
#define MEMBER_AS(name, member, ...) \
    MEMBER_AT(name, member, .kind = _Generic(((SCHEMA_OF *)0)->member, \
        int64_t: SCHEMA_COUNT, double: SCHEMA_REAL, bool: SCHEMA_BOOL, \
        struct optional_int: SCHEMA_OPTIONAL, \
        char *: SCHEMA_STRING, json_t *: SCHEMA_JSON, \
        struct strings: SCHEMA_STRINGS, struct counts: SCHEMA_COUNTS), \
        __VA_ARGS__)
#define MEMBER(m, ...) MEMBER_AS(#m, m, __VA_ARGS__)
#define MEMBER_SPARSE(m) MEMBER(m, .sparse = true)
/* An int64_t that is no count: any value is valid. */
#define MEMBER_INT(m) MEMBER_AT(#m, m, .kind = SCHEMA_INT)
#define MEMBER_STRUCT(m, of) \
    MEMBER_AT(#m, m, .kind = SCHEMA_STRUCT, .schema = &(of))
#define MEMBER_POINTER(m, of) \
    MEMBER_AT(#m, m, .kind = SCHEMA_POINTER, .schema = &(of))
#define MEMBER_LIST(m, of, ...) \
    MEMBER_AT(#m, m.list, .kind = SCHEMA_LIST, .schema = &(of), __VA_ARGS__)
#define MEMBER_DICT(m, of, ...) \
    MEMBER_AT(#m, m.dict, .kind = SCHEMA_DICT, .schema = &(of), __VA_ARGS__)
/* The only field of a struct that is nothing but a dictionary. */
#define MEMBER_ROWS(of) \
    MEMBER_AT("", dict, .kind = SCHEMA_DICT, .schema = &(of), .bare = true)
#define MEMBER_WORD(m, names) \
    MEMBER_AT(#m, m, .kind = SCHEMA_WORD, .words = (names))
/* A value that owns nothing, and has conversions of its own. */
#define MEMBER_CUSTOM(m, from, to) \
    MEMBER_AT(#m, m, .kind = SCHEMA_CUSTOM, .load = (from), .save = (to))
#define MEMBER_REST(m) MEMBER_AS("", m, .rest = true)
/* clang-format on */

enum schema_result {
    SCHEMA_UNREADABLE, /* the input is missing, or is not JSON */
    SCHEMA_DAMAGED,    /* a value has the wrong type; the others are loaded */
    SCHEMA_WHOLE,
};

/* For a pointer to struct strings, and for rows of struct named_text. */
extern const struct schema strings_schema, named_text_schema;

/* Each fills a zeroed struct. 'json' and 'text' may be NULL. */
enum schema_result schema_load(const struct schema *schema, const json_t *json,
                               void *into);
enum schema_result schema_load_text(const struct schema *schema,
                                    const char *text, void *into);
enum schema_result schema_load_file(const struct schema *schema,
                                    const char *dir, const char *name,
                                    void *into);

/* Returns a new reference. Text that is not UTF-8 is left out. */
json_t *schema_save(const struct schema *schema, const void *from);
/* Returns a new struct with all that would be saved. */
void *schema_copy(const struct schema *schema, const void *from);
/* Frees what the fields own. */
void schema_release(const struct schema *schema, void *object);
/* Also frees the struct, which may be NULL. */
void schema_free(const struct schema *schema, void *object);

json_t *strings_to_json(const struct strings *s);

#endif
