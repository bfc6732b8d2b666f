/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>

#include "base/clock.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/text/quantity.h"

const struct key *
key_find(unsigned place, const char *name)
{
    FOR_EACH_KEY (k, place) {
        if (strcmp(k->name, name) == 0)
            return k;
    }
    return NULL;
}

const struct key *
key_row(unsigned place, const char *name)
{
    const struct key *row_in_key_table = key_find(place, name);

    assert(row_in_key_table != NULL);
    return row_in_key_table;
}

enum key_shape
key_shape_of(const struct key *k, const json_t *value)
{
    const char *name;
    json_t *item;

    if (k->shape == KEY_ONE_OR_LIST)
        return json_is_array(value) ? KEY_LIST : KEY_ONE;
    if (k->shape != KEY_ONE_OR_NAMED)
        return k->shape;
    json_object_foreach ((json_t *)value, name, item) {
        if (!json_is_object(item))
            return KEY_ONE;
    }
    return KEY_NAMED;
}

unsigned
key_nested_place(const struct key *k, const json_t *value)
{
    unsigned unmarked = 0;

    for (const struct key_place *p = key_places; p->name != NULL; p++) {
        if ((k->nested & p->place) == 0 || !json_is_object(value))
            continue;
        if (p->marker == NULL)
            unmarked = p->place;
        else if (json_object_get(value, p->marker) != NULL)
            return p->place;
    }
    return unmarked;
}

bool
key_is_one_path(const struct key *k)
{
    return (k->type & KEY_PATH) != 0 && k->shape == KEY_ONE;
}

/* 'entered' has the places above, because a map may contain its own kind. */
static void
keys_add_paths(json_t *all, json_t *above, unsigned places, unsigned entered)
{
    FOR_EACH_KEY (k, places & ~entered) {
        json_auto_t *steps = json_copy(above);

        json_array_append_new(steps, json_string(k->name));
        if (k->shape == KEY_ONE_OR_LIST || k->shape == KEY_ONE_OR_NAMED)
            keys_add_paths(all, steps, k->nested, entered | places);
        if (k->shape == KEY_ONE_OR_LIST && (k->type & KEY_PATH) != 0)
            json_array_append_new(all, json_copy(steps));
        if (k->shape == KEY_NAMED_TWICE)
            json_array_append_new(steps, json_string("*"));
        if (k->shape != KEY_ONE)
            json_array_append_new(steps, json_string("*"));
        if ((k->type & KEY_PATH) != 0)
            json_array_append(all, steps);
        keys_add_paths(all, steps, k->nested, entered | places);
    }
}

json_t *
keys_list_paths(unsigned place)
{
    json_auto_t *none = json_array();
    json_t *all = json_array();

    keys_add_paths(all, none, place, 0);
    return all;
}

/* ---- values ---- */

const char *
keys_text(const json_t *map, unsigned place, const char *name)
{
    return json_get_string_or(map, name, key_row(place, name)->fallback);
}

bool
keys_flag(const json_t *map, unsigned place, const char *name)
{
    const char *fallback = key_row(place, name)->fallback ?: "false";
    const json_t *value = json_object_get(map, name);

    return value != NULL ? json_is_true(value) : strcmp(fallback, "true") == 0;
}

int64_t
keys_whole(const json_t *map, unsigned place, const char *name)
{
    json_auto_t *fallback = json_string(key_row(place, name)->fallback ?: "0");
    int64_t n = strtoll(json_string_value(fallback), NULL, 10);

    quantity_whole(name, json_object_get(map, name) ?: fallback, &n);
    return n;
}

int64_t
keys_duration_ns(const json_t *map, unsigned place, const char *name)
{
    int64_t ns;

    return duration_parse(keys_text(map, place, name) ?: "", &ns) ? ns : 0;
}

/* ---- the walk ---- */

static void
keys_visit_value(const struct key_value *v,
                 void (*visit)(const struct key_value *, void *), void *context)
{
    visit(v, context);
    keys_visit(v->value, key_nested_place(v->key, v->value), visit, context);
}

static void
keys_visit_one_or_list(struct key_value v, json_t *given,
                       void (*visit)(const struct key_value *, void *),
                       void *context)
{
    size_t i;

    v.value = given;
    if (!json_is_array(given))
        keys_visit_value(&v, visit, context);
    json_array_foreach (given, i, v.value)
        keys_visit_value(&v, visit, context);
}

void
keys_visit(const json_t *map, unsigned place,
           void (*visit)(const struct key_value *, void *), void *context)
{
    FOR_EACH_KEY (k, place) {
        json_t *whole = json_object_get(map, k->name);
        struct key_value v = {k, place, (json_t *)map, whole};
        enum key_shape shape = key_shape_of(k, whole);
        const char *name, *outer;
        json_t *inner, *item;
        size_t i;

        if (shape == KEY_LIST) {
            json_array_foreach (whole, i, v.value)
                keys_visit_value(&v, visit, context);
        } else if (shape == KEY_NAMED_TWICE) {
            json_object_foreach (whole, outer, inner)
                json_object_foreach (inner, name, item)
                    keys_visit_one_or_list(v, item, visit, context);
        } else if (shape == KEY_NAMED) {
            json_object_foreach (whole, name, v.value)
                keys_visit_value(&v, visit, context);
        } else if (whole != NULL) {
            keys_visit_value(&v, visit, context);
        }
    }
}
