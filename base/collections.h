/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Typed lists and dictionaries of pointers. Both keep the order of insertion,
 * and a zeroed one is empty.
 *
 *   struct city { const char *name; int64_t people; };
 *   DICT_OF(struct city) cities = {0};
 *
 *   DICT_PUT(cities, "Oslo")->people++;
 *   FOR_EACH (city, cities)
 *       puts(city->name);
 *   dict_release(&cities.dict);
 *
 * Threads: readers may share a collection that does not change.
 */
#ifndef ORDEAL_BASE_COLLECTIONS_H
#define ORDEAL_BASE_COLLECTIONS_H

#include <jansson.h>
#include <stdint.h>

#include "base/arena.h"

/* Declares 'item'. The body must not add or remove items. */
#define FOR_EACH(item, c)                                                      \
    for (typeof(**(c).items) **item##_at_ = (c).items, *item;                  \
         item##_at_ != NULL && (item = *item##_at_) != NULL; item##_at_++)

/* ---- lists ---- */

struct list {
    void **items; /* NULL, or ended by NULL */
    size_t count, cap;
};

#define LIST_OF(type)                                                          \
    union {                                                                    \
        struct list list;                                                      \
        struct {                                                               \
            type **items;                                                      \
            size_t count;                                                      \
        };                                                                     \
    }

/* Each appends an item and returns it. LIST_NEW allocates a zeroed one. */
#define LIST_ADD(l, item)                                                      \
    __extension__({                                                            \
        typeof(*(l).items) added_ = (item);                                    \
        list_append(&(l).list, added_);                                        \
        added_;                                                                \
    })
#define LIST_NEW(l) LIST_ADD(l, xcalloc(1, sizeof(**(l).items)))

void list_append(struct list *l, const void *item);
/* Returns the item that it has removed. */
void *list_remove(struct list *l, size_t index);
/* 'compare' gets pointers to the items' pointers. */
void list_sort(struct list *l, int (*compare)(const void *, const void *));
/* Does not free the items. */
void list_release(struct list *l);

/* ---- dictionaries ---- */

/* A dictionary owns its rows. Their first member is 'const char *name'. */
struct dict {
    struct list rows;
    json_t *index; /* name -> position */
};

#define DICT_OF(type)                                                          \
    union {                                                                    \
        struct dict dict;                                                      \
        struct {                                                               \
            type **items;                                                      \
            size_t count;                                                      \
        };                                                                     \
    }

/* Gives a row its type. cppcheck cannot parse a cast with typeof. */
#define DICT_ROW(d, row)                                                       \
    __extension__({                                                            \
        typeof(*(d).items) row_ = (row);                                       \
        row_;                                                                  \
    })

/* Returns the row, or NULL. The name may be NULL. */
#define DICT_GET(d, name) DICT_ROW(d, dict_get(&(d).dict, name))
/* Returns the row, after adding a zeroed one if necessary. */
#define DICT_PUT(d, name)                                                      \
    DICT_ROW(d, dict_put(&(d).dict, name, sizeof(**(d).items)))
/* The same, but returns NULL instead of growing beyond 'max' rows. */
#define DICT_PUT_UP_TO(d, name, max)                                           \
    ((d).count < (max) ? DICT_PUT(d, name) : DICT_GET(d, name))

void *dict_get(const struct dict *d, const char *name);
void *dict_put(struct dict *d, const char *name, size_t row_size);
/* Frees the rows, but not what they point to. */
void dict_release(struct dict *d);

/* ---- common cases, which copy their strings ---- */

/* Replaces an allocated string with a copy of 'text'. Both may be NULL. */
void string_set(char **string, const char *text);

/* Returns whether both are the same text; false if either is NULL. */
bool string_is(const char *a, const char *b);

/* A short list of strings. */
struct strings {
    LIST_OF(char);
};

bool strings_have(const struct strings *s, const char *text);
/* Orders lists by their length, and then by their items. */
int strings_compare(const struct strings *a, const struct strings *b);
void strings_append(struct strings *s, const char *text);
/* Appends the text unless the list has it. Returns whether it did. */
bool strings_add(struct strings *s, const char *text);
void strings_add_all(struct strings *s, const struct strings *more);
void strings_release(struct strings *s);

struct named_text {
    const char *name;
    char *text;
};

struct texts {
    DICT_OF(struct named_text);
};

void texts_release(struct texts *all);

struct named_count {
    const char *name;
    int64_t value;
};

struct counts {
    DICT_OF(struct named_count);
};

/* Returns 0 for an absent name. */
int64_t counts_get(const struct counts *c, const char *name);
void counts_add(struct counts *c, const char *name, int64_t value);
void counts_add_all(struct counts *c, const struct counts *more);
void counts_release(struct counts *c);

#endif
