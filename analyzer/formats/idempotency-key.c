/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>

#include "analyzer/formats/idempotency-key.h"
#include "analyzer/formats/input.h"
#include "analyzer/formats/print.h"
#include "base/buf.h"
#include "base/cleanup.h"

#define KEY_HEADERS "headers header metadata meta"
/* Fields with these words in their names say whose key it is. */
static const char *const key_scopes[] = {"tenant",   "account",      "merchant",
                                         "customer", "organization", "project"};

/* Gives the map a copy of its items, and returns that. */
static struct tree *
key_copy_items(struct arena *a, struct tree *map)
{
    size_t size = 2ul * map->count * sizeof(*map->items);
    struct tree *items = memcpy(arena_alloc(a, size), map->items, size);

    map->items = items;
    return items;
}

bool
idempotency_key_is_scope(const struct tree *name)
{
    for (size_t i = 0; tree_is_text(name) && i < ARRAY_LEN(key_scopes); i++)
        if (strcasestr(name->text, key_scopes[i]) != NULL)
            return true;
    return false;
}

/* Headers are not arguments: a signature or a date differs in each attempt. */
static void
key_drop_attempt_headers(struct arena *a, struct tree *map)
{
    struct tree *items = key_copy_items(a, map);
    uint32_t kept = 0;

    for (uint32_t i = 0; i < 2 * map->count; i += 2) {
        if (!idempotency_key_is_scope(&items[i]))
            continue;
        items[kept++] = items[i];
        items[kept++] = items[i + 1];
    }
    map->count = kept / 2;
}

static const struct tree *
key_remove(struct arena *a, const char *name, struct tree *map)
{
    const struct tree *items = map->items, *key = NULL;

    if (map->kind != TREE_MAP)
        return NULL;
    for (uint32_t i = 0; i < 2 * map->count; i += 2) {
        if (!tree_is_text(&items[i]) || !names_alike(name, items[i].text))
            continue;
        struct tree *rest = key_copy_items(a, map) + i;

        map->count--;
        memcpy(rest, &items[i + 2], (2ul * map->count - i) * sizeof(*rest));
        return &items[i + 1];
    }
    for (uint32_t i = 1; i < 2 * map->count; i += 2) {
        struct tree inner = items[i];
        const struct tree *found = key_remove(a, name, &inner);

        if (found == NULL)
            continue;
        if (inner.count > 0 && tree_is_text(&items[i - 1]) &&
            names_have(KEY_HEADERS, items[i - 1].text))
            key_drop_attempt_headers(a, &inner);
        /* The map may have been there only to hold the key. */
        if (inner.count == 0)
            inner = (struct tree){0};
        else if (inner.count == 1 && tree_is(inner.items, "value"))
            inner = inner.items[1];
        key_copy_items(a, map)[i] = inner;
        key = key ?: found;
    }
    return key;
}

const char *
idempotency_key_remove(struct arena *a, const char *name, struct tree *map)
{
    const struct tree *key = key_remove(a, name, map);
    CLEANUP(buf_release) struct buf text = {.max = INPUT_WINDOW_MAX};

    if (tree_is_nil(key) || tree_is(key, ""))
        return NULL;
    if (tree_is_text(key) && strlen(key->text) == key->count)
        return arena_strdup(a, key->text);
    edn_print(&text, key);
    return arena_strdup(a, buf_text(&text));
}

void
idempotency_key_apply(struct arena *a, const char *key, struct record *r)
{
    if (key == NULL ||
        names_have(NAMES_READ " contains member has exists peek", r->function))
        return;
    /* A retry may spell its function in another case. */
    char *function = arena_strdup(a, r->function);

    for (char *p = function; *p != '\0'; p++)
        *p = (char)tolower((unsigned char)*p);
    r->function = function;
    r->operation_id = key;
    r->unremembered = false;
    r->first_counts = true;
}
