/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The keys of a system.yaml. Each has one row in table.c. The checks and their
 * messages, the defaults, 'ordeal help', the JSON schema and the files of a
 * build follow from the rows. docs/dev/EXTENDING.md says how to add one.
 *
 * Threads: any.
 */
#ifndef ORDEAL_BASE_KEYS_KEYS_H
#define ORDEAL_BASE_KEYS_KEYS_H

#include <jansson.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/error.h"

/* The maps that have keys. Each has a row in key_places. */
enum {
    AT_TOP = 1 << 0,
    AT_ROLE = 1 << 1,
    AT_SERVICE = 1 << 2,
    AT_PROCESS = 1 << 3,
    AT_MEMBERS = 1 << 4,
    AT_ACTION = 1 << 5,
    AT_REMEMBERS = 1 << 6,
    AT_PROTOCOL = 1 << 7,
    AT_TLS = 1 << 8,
    AT_STOCK_WORKLOAD = 1 << 9,
    AT_DECLARED_WORKLOAD = 1 << 10,
    AT_GENERATED_WORKLOAD = 1 << 11,
    AT_TEST_COMMAND = 1 << 12,
    AT_OPERATION = 1 << 13,
    AT_STEP = 1 << 14,
    AT_ARGUMENT = 1 << 15,
    AT_EACH = 1 << 16,
    AT_SECRET = 1 << 17,
    AT_FAILOVER = 1 << 18,
    AT_PREVIOUS = 1 << 19,
    AT_PREVIOUS_SERVICE = 1 << 20,
    AT_REQUEST = 1 << 21,
    AT_LOGIN = 1 << 22,
    AT_SETUP_REQUEST = 1 << 23,
    AT_NEXT = 1 << 24,
    AT_POLL = 1 << 25,
    AT_DOWNSTREAM = 1 << 26,
    AT_API = 1 << 27,
    AT_API_OPERATION = 1 << 28,
};

struct key_place {
    unsigned place;
    const char *name;   /* in the schema */
    const char *phrase; /* in messages */
    const char *marker; /* the key that tells it from other maps, or NULL */
};

/* The types of a value. A row may allow several. */
enum {
    KEY_FLAG = 1 << 0,
    KEY_WHOLE = 1 << 1,    /* from 'min' to 'max' */
    KEY_DURATION = 1 << 2, /* above 0, and from 'min' to 'max' seconds */
    KEY_WORD = 1 << 3,     /* one of 'words' */
    KEY_TEXT = 1 << 4,     /* not empty; 'words' are examples */
    KEY_EMPTY = 1 << 5,    /* the empty text */
    KEY_PATH = 1 << 6,     /* a file or a directory of this host */
    KEY_IMAGE = 1 << 7,    /* such a path, or a name in a registry */
    KEY_COMMAND = 1 << 8,  /* text with templates, or a list of its parts */
    KEY_MAP = 1 << 9,      /* with the keys of 'nested', or with any */
    KEY_ARRAY = 1 << 10,   /* a list of anything */
    KEY_REAL = 1 << 11,
    KEY_NULL = 1 << 12,
};

enum key_shape {
    KEY_ONE,
    KEY_LIST,  /* a list of such values */
    KEY_NAMED, /* a map from the user's names to such values */
    /* These three are for maps with 'nested'. */
    KEY_ONE_OR_LIST,
    KEY_ONE_OR_NAMED, /* named if all its values are maps */
    KEY_NAMED_TWICE,
};

enum {
    KEY_REQUIRED = 1 << 0,
    KEY_MERGED = 1 << 1,   /* a role's map adds to that of the top level */
    KEY_OF_IMAGE = 1 << 2, /* needs "image"; "image: null" discards it */
    /* The code that reads it checks the value, or the items, because their
     * rules depend on more than the row. */
    KEY_OWN_CHECK = 1 << 3,
    KEY_OWN_ITEM_CHECK = 1 << 4,
};

/* What a value adds to the build (docs/CI.md). A path must state
 * it. */
enum key_build {
    KEY_BUILD_VALUE,      /* its text, as a part of the definition */
    KEY_BUILD_COPIED,     /* also the files at the path, which go to nodes */
    KEY_BUILD_USED,       /* also the files at the path, which stay here */
    KEY_BUILD_PROGRAM,    /* also the files that this host's command names */
    KEY_BUILD_TEST,       /* the same for a command that writes reports */
    KEY_BUILD_CREDENTIAL, /* its text, and never the file at the path */
    KEY_BUILD_NOTHING,    /* this text or map is not in the definition */
};

struct key {
    const char *name;
    unsigned places, type;
    const char *help;
    enum key_shape shape;
    unsigned flags;
    enum key_build build;
    unsigned nested;          /* the places that a map may be */
    int64_t min, max;         /* a 'max' of 0 sets no limit */
    unsigned count_max;       /* of items; 0 sets no limit */
    const char *const *words; /* NULL ends them */
    const char *fallback;     /* the default, as users write it */
    const char *example;
};

/* A row without a name ends each. */
extern const struct key key_table[];
extern const struct key_place key_places[];

#define FOR_EACH_KEY(k, wanted)                                                \
    for (const struct key *k = key_table; k->name != NULL; k++)                \
        if ((k->places & (wanted)) != 0)

/* Returns the row, or NULL. key_row() asserts that it exists. */
const struct key *key_find(unsigned place, const char *name);
const struct key *key_row(unsigned place, const char *name);

/* Whether its value is a single path of this host. */
bool key_is_one_path(const struct key *k);

/* Returns the keys that lead to each path below a place, for programs in other
 * languages: [["binary"], ["files", "*"], ...]. */
json_t *keys_list_paths(unsigned place);

/* Returns the value's shape, where the row allows two. */
enum key_shape key_shape_of(const struct key *k, const json_t *value);

/* Returns which of the row's nested places the value is, or 0. */
unsigned key_nested_place(const struct key *k, const json_t *value);

/* Each returns the value of a checked key, or the default of its row, or else
 * false, 0 or NULL. */
bool keys_flag(const json_t *map, unsigned place, const char *name);
int64_t keys_whole(const json_t *map, unsigned place, const char *name);
int64_t keys_duration_ns(const json_t *map, unsigned place, const char *name);
const char *keys_text(const json_t *map, unsigned place, const char *name);

/* A value of a key, or an item of it. */
struct key_value {
    const struct key *key;
    unsigned place;
    json_t *map, *value;
};

/* Visits the values of all known keys at any depth, in the table's order. The
 * map need not be valid. */
void keys_visit(const json_t *map, unsigned place,
                void (*visit)(const struct key_value *v, void *context),
                void *context);

/* check.c. Errors are CONFIG, and have the key's path. */
int keys_check(const json_t *map, unsigned place, struct error *err);
/* Checks one key if the map has it, also with KEY_OWN_CHECK. */
int keys_check_one(const json_t *map, unsigned place, const char *name,
                   struct error *err);

/* Append "a list of ...", and "at the top level or in a role". */
void key_describe_type(const struct key *k, struct buf *out);
void key_describe_places(unsigned places, struct buf *out);

#endif
