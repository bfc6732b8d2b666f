/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "analyzer/formats/names.h"
#include "analyzer/formats/parse.h"

/* Integers up to here are the same as reals. */
#define NAME_SHOWN_MAX 32
#define REAL_WHOLE_MAX 9007199254740992.0 /* 2^53 */

/* The next character that matters; a word ends at a space. */
static char
name_next(const char **p)
{
    char c;

    do
        c = *(*p)++;
    while (c == '-' || c == '_' || c == '?');
    if (c == ' ')
        return '\0';
    return c >= 'A' && c <= 'Z' ? (char)(c | 0x20) : c;
}

bool
names_alike(const char *a, const char *b)
{
    char x, y;

    do {
        x = name_next(&a);
        y = name_next(&b);
    } while (x == y && x != '\0');
    return x == y;
}

bool
names_have(const char *words, const char *name)
{
    const char *rest = name;
    char initial = name_next(&rest);

    for (const char *at = words; *at != '\0'; at += *at == ' ') {
        rest = at;
        if (name_next(&rest) == initial && names_alike(at, name))
            return true;
        while (*at != '\0' && *at != ' ')
            at++;
    }
    return false;
}

void
names_add(char list[static NAMES_LIST_SIZE], const char *name)
{
    char word[NAME_SHOWN_MAX + 1];
    size_t len = 0, used = strlen(list);

    for (; len < NAME_SHOWN_MAX && name[len] != '\0'; len++)
        word[len] = name[len] > ' ' && name[len] <= '~' ? name[len] : '_';
    word[len] = '\0';
    if (len == 0 || names_have(list, word) || names_have(list, "..."))
        return;
    snprintf(list + used, NAMES_LIST_SIZE - used, "%s%s", used > 0 ? " " : "",
             used + len + sizeof("  ...") > NAMES_LIST_SIZE ? "..." : word);
}

bool
names_listed(const char *const *list, const char *name)
{
    for (; list != NULL && *list != NULL; list++)
        if (names_alike(*list, name))
            return true;
    return false;
}

const char *
names_plain(const char *function)
{
    static const struct {
        const char *plain, *names;
    } verbs[] = {
        {"read", NAMES_READ},
        {"cas", NAMES_CAS},
        {"write", "write set store save update assign w"},
        {"enqueue", "enqueue enq produce publish offer send submit lpush "
                    "rpush"},
        {"dequeue", "dequeue deq consume receive recv take poll pull "
                    "next-message lpop rpop"},
        {"generate", "generate generate-id next next-id new-id id get-id uuid "
                     "allocate alloc"},
        {"acquire", "acquire obtain grab"},
        {"release", "release drop"},
        {"add", "add sadd"},
        {"increment", "increment incrby increase plus"},
        {"decrement", "decrement decrby decrease minus"},
    };

    for (size_t i = 0; i < ARRAY_LEN(verbs); i++)
        if (names_have(verbs[i].names, function))
            return verbs[i].plain;
    return function;
}

bool
tree_whole(const struct tree *t, int64_t *ret)
{
    switch (t->kind) {
    case TREE_INT:
        *ret = t->integer;
        return true;
    case TREE_REAL:
        if (!(t->real >= -REAL_WHOLE_MAX && t->real <= REAL_WHOLE_MAX) ||
            t->real != (double)(int64_t)t->real)
            return false;
        *ret = (int64_t)t->real;
        return true;
    case TREE_STRING:
        return t->count > 0 && strspn(t->text, "0123456789") == t->count &&
               parse_integer(t->text, t->count, ret);
    default:
        return false;
    }
}

static bool
field_denies(const struct tree *name, const struct tree *value)
{
    if (!tree_is_text(name) || value->kind == TREE_NIL)
        return false;
    if (names_have("error err", name->text))
        return value->kind == TREE_BOOL ? value->truth
               : value->kind == TREE_INT
                   ? value->integer != 0
                   : value->count > 0 && !tree_is(value, "OK");
    return names_have(NAMES_SUCCESS " granted status result type code",
                      name->text) &&
           tree_denies(value);
}

bool
tree_denies(const struct tree *t)
{
    for (uint32_t i = 0; t->kind == TREE_MAP && i < t->count; i++)
        if (field_denies(&t->items[2 * i], &t->items[2 * i + 1]))
            return true;
    if (t->kind == TREE_BOOL)
        return !t->truth;
    return tree_is_text(t) &&
           names_have("timeout timed-out error err fail failed failure busy "
                      "unavailable refused rejected denied aborted conflict "
                      "full unknown not-leader",
                      t->text);
}
