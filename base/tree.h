/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A value of a history in text, as a small tree: what EDN and JSON have
 * in common.  One record's values live in the reader's arena and are gone with
 * the next record.
 *
 * Threads: immutable once made.
 */
#ifndef ORDEAL_BASE_TREE_H
#define ORDEAL_BASE_TREE_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/arena.h"

enum tree_kind {
    TREE_NIL,
    TREE_BOOL,
    TREE_INT,
    TREE_REAL,
    TREE_STRING,  /* JSON and EDN strings */
    TREE_KEYWORD, /* EDN keywords without their colon, symbols */
    TREE_LIST,    /* JSON arrays; EDN vectors, lists and sets */
    TREE_MAP,     /* 2 * count items: key, value, key, value */
};

/* Nesting that no history needs; deeper input is an error. */
#define TREE_DEPTH_MAX 64

struct tree {
    enum tree_kind kind;
    uint32_t count; /* bytes of text, items of a list, pairs of a map */
    union {
        bool truth;
        int64_t integer;
        double real;
        const char *text; /* count bytes and a NUL */
        const struct tree *items;
    };
};

/* The value of 'key' (a string or a keyword) in a map; NULL: not there, or
 * no map. */
const struct tree *tree_get(const struct tree *map, const char *key);

static inline bool
tree_is_text(const struct tree *t)
{
    return t->kind == TREE_STRING || t->kind == TREE_KEYWORD;
}

/* Whether it is a string or a keyword with this text. */
static inline bool
tree_is(const struct tree *t, const char *text)
{
    return t != NULL && tree_is_text(t) && strlen(text) == t->count &&
           memcmp(t->text, text, t->count) == 0;
}

/* With all that hangs below it. */
struct tree tree_copy(struct arena *a, const struct tree *t);

/* NULL counts as nil. */
static inline bool
tree_is_nil(const struct tree *t)
{
    return t == NULL || t->kind == TREE_NIL;
}

#endif
