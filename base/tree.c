/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/tree.h"

const struct tree *
tree_get(const struct tree *map, const char *key)
{
    if (map == NULL || map->kind != TREE_MAP)
        return NULL;
    for (uint32_t i = 0; i < map->count; i++)
        if (tree_is(&map->items[2 * i], key))
            return &map->items[2 * i + 1];
    return NULL;
}

struct tree
tree_copy(struct arena *a, const struct tree *t)
{
    size_t count = t->kind == TREE_MAP ? 2 * (size_t)t->count : t->count;
    struct tree copy = *t, *items;
    char *text;

    if (t->kind == TREE_STRING || t->kind == TREE_KEYWORD) {
        text = arena_alloc(a, count + 1);
        memcpy(text, t->text, count);
        text[count] = '\0';
        copy.text = text;
    } else if (t->kind == TREE_LIST || t->kind == TREE_MAP) {
        items = arena_alloc(a, (count + 1) * sizeof(*items));
        for (size_t i = 0; i < count; i++)
            items[i] = tree_copy(a, &t->items[i]);
        copy.items = items;
    }
    return copy;
}
