/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "systems/requests/mempool.h"

struct mempool_item {
    void *item;
    void (*release)(void *);
};

void
mempool_release(struct mempool *p)
{
    while (p->count > 0) {
        struct mempool_item last = p->items[--p->count];

        last.release(last.item);
    }
    free(p->items);
    *p = (struct mempool){0};
}

void *
mempool_add(struct mempool *p, void *item, void (*release)(void *))
{
    if (item == NULL)
        return NULL;
    ARRAY_GROW(p->items, p->count, p->cap, 32);
    p->items[p->count++] = (struct mempool_item){item, release};
    return item;
}

static void
mempool_drop_json(void *value)
{
    json_decref(value);
}

json_t *
mempool_json(struct mempool *p, json_t *value)
{
    return mempool_add(p, value, mempool_drop_json);
}

void *
mempool_alloc(struct mempool *p, size_t count, size_t size)
{
    return mempool_add(p, xcalloc(count ?: 1, size), free);
}

char *
mempool_copy(struct mempool *p, const char *text, size_t len)
{
    return memcpy(mempool_alloc(p, len + 1, 1), text, len);
}

char *
mempool_printf(struct mempool *p, const char *fmt, ...)
{
    char *text;
    va_list ap;

    va_start(ap, fmt);
    if (vasprintf(&text, fmt, ap) < 0)
        arena_out_of_memory(0);
    va_end(ap);
    return mempool_add(p, text, free);
}

char *
mempool_take(struct mempool *p, struct buf *b)
{
    return mempool_add(p, b->data == NULL ? xstrdup("") : buf_take(b), free);
}

json_t *
mempool_string(struct mempool *p, const char *text, size_t len)
{
    return mempool_json(p, json_stringn_nocheck(text, len));
}

json_t *
mempool_merge(struct mempool *p, const json_t *map, const json_t *over)
{
    json_t *copy = mempool_json(p, json_object());

    json_object_update(copy, (json_t *)map);
    json_object_update(copy, (json_t *)over);
    return copy;
}

json_t *
mempool_with(struct mempool *p, const json_t *map, const char *key,
             json_t *value)
{
    json_t *copy = mempool_merge(p, map, NULL);

    json_object_set_nocheck(copy, key, value);
    return copy;
}
