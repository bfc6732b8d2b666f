/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "base/collections.h"
#include "base/compare.h"

void
list_append(struct list *l, const void *item)
{
    assert(item != NULL);
    if (l->count + 1 >= l->cap) {
        l->cap = l->cap == 0 ? 8 : 2 * l->cap;
        l->items = xrealloc(l->items, l->cap * sizeof(*l->items));
    }
    l->items[l->count++] = (void *)item;
    l->items[l->count] = NULL;
}

void *
list_remove(struct list *l, size_t index)
{
    void *item;

    assert(index < l->count);
    item = l->items[index];
    memmove(l->items + index, l->items + index + 1,
            (l->count - index) * sizeof(*l->items));
    l->count--;
    return item;
}

void
list_sort(struct list *l, int (*compare)(const void *, const void *))
{
    if (l->count > 1)
        qsort(l->items, l->count, sizeof(*l->items), compare);
}

void
list_release(struct list *l)
{
    free(l->items);
    *l = (struct list){0};
}

static void
list_release_with_items(struct list *l)
{
    FOR_EACH (item, *l)
        free(item);
    list_release(l);
}

void *
dict_get(const struct dict *d, const char *name)
{
    const json_t *position =
        name == NULL ? NULL : json_object_get(d->index, name);

    return position == NULL ? NULL
                            : d->rows.items[json_integer_value(position)];
}

void *
dict_put(struct dict *d, const char *name, size_t row_size)
{
    const char **row = dict_get(d, name);

    assert(name != NULL);
    if (row != NULL)
        return row;
    if (d->index == NULL)
        d->index = json_object();
    /* The name lies behind its row. */
    row = xcalloc(1, row_size + strlen(name) + 1);
    *row = memcpy((char *)row + row_size, name, strlen(name) + 1);
    json_object_set_new_nocheck(d->index, name,
                                json_integer((json_int_t)d->rows.count));
    list_append(&d->rows, row);
    return row;
}

void
dict_release(struct dict *d)
{
    list_release_with_items(&d->rows);
    json_decref(TAKE(d->index));
}

void
string_set(char **string, const char *text)
{
    char *copy = xstrdup_or_null(text);

    free(*string);
    *string = copy;
}

bool
string_is(const char *a, const char *b)
{
    return a != NULL && b != NULL && strcmp(a, b) == 0;
}

bool
strings_have(const struct strings *s, const char *text)
{
    FOR_EACH (own, *s)
        if (string_is(own, text))
            return true;
    return false;
}

int
strings_compare(const struct strings *a, const struct strings *b)
{
    int order = COMPARE(a->count, b->count);

    for (size_t i = 0; order == 0 && i < a->count; i++)
        order = strcmp(a->items[i], b->items[i]);
    return order;
}

void
strings_append(struct strings *s, const char *text)
{
    LIST_ADD(*s, xstrdup(text));
}

bool
strings_add(struct strings *s, const char *text)
{
    if (strings_have(s, text))
        return false;
    strings_append(s, text);
    return true;
}

void
strings_add_all(struct strings *s, const struct strings *more)
{
    FOR_EACH (text, *more)
        strings_add(s, text);
}

void
strings_release(struct strings *s)
{
    list_release_with_items(&s->list);
}

int64_t
counts_get(const struct counts *c, const char *name)
{
    const struct named_count *row = DICT_GET(*c, name);

    return row == NULL ? 0 : row->value;
}

void
counts_add(struct counts *c, const char *name, int64_t value)
{
    DICT_PUT(*c, name)->value += value;
}

void
counts_add_all(struct counts *c, const struct counts *more)
{
    FOR_EACH (row, *more)
        counts_add(c, row->name, row->value);
}

void
counts_release(struct counts *c)
{
    dict_release(&c->dict);
}

void
texts_release(struct texts *all)
{
    FOR_EACH (one, *all)
        free(one->text);
    dict_release(&all->dict);
}
