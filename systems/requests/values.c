/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>

#include "systems/requests/response.h"
#include "systems/requests/values.h"

static bool
values_fits(double real)
{
    return real > (double)INT64_MIN && real < -(double)INT64_MIN;
}

/* Returns a number as an integer, or NULL if it is none. */
static json_t *
values_whole(struct mempool *p, json_t *value)
{
    double real = json_real_value(value);

    if (json_is_integer(value))
        return json_integer_value(value) == INT64_MIN ? NULL : value;
    if (!json_is_real(value) || !values_fits(real) ||
        (double)(json_int_t)real != real)
        return NULL;
    return mempool_json(p, json_integer((json_int_t)real));
}

static json_t *
values_number(struct mempool *p, json_t *value, bool or_text)
{
    json_t *found = value;

    while (json_is_string(found)) {
        struct span text = text_of(p, found);

        found =
            strlen(text.text) != text.len
                ? NULL
                : mempool_json(p, json_loads(text.text, JSON_DECODE_ANY, NULL));
    }
    if (!json_is_null(found))
        found = values_whole(p, found);
    return found ?: or_text && json_is_string(value) ? value : NULL;
}

static json_t *
values_string_or_number(struct mempool *p, json_t *value, bool or_text)
{
    return json_is_string(value) ? value : values_number(p, value, false);
}

/* A list may come as text. */
static json_t *
values_list(struct mempool *p, json_t *value)
{
    if (json_is_string(value))
        value = text_parse_json(p, text_of(p, value));
    return json_is_array(value) ? value : NULL;
}

static json_t *
values_each(struct mempool *p, json_t *value, bool or_text,
            json_t *(*read)(struct mempool *, json_t *, bool))
{
    json_t *list = values_list(p, value), *item;
    json_t *all = list == NULL ? NULL : mempool_json(p, json_array());
    size_t i;

    json_array_foreach (list, i, item)
        if (json_array_append(all, read(p, item, or_text)) < 0)
            return NULL;
    return all;
}

static json_t *
values_numbers(struct mempool *p, json_t *value, bool or_text)
{
    return values_each(p, value, or_text, values_number);
}

static json_t *
values_pair(struct mempool *p, json_t *value, bool or_text)
{
    json_t *pair = values_numbers(p, value, or_text);

    return json_array_size(pair) == 2 ? pair : NULL;
}

static json_t *
values_pairs(struct mempool *p, json_t *value, bool or_text)
{
    return values_each(p, value, or_text, values_pair);
}

static json_t *
values_step(struct mempool *p, json_t *value, bool or_text)
{
    json_t *step = values_list(p, value);

    return json_array_size(step) == 3 ? step : NULL;
}

static json_t *
values_steps(struct mempool *p, json_t *value, bool or_text)
{
    return values_each(p, value, or_text, values_step);
}

static json_t *
values_text(struct mempool *p, json_t *value, bool or_text)
{
    return json_is_string(value) ? value : NULL;
}

static json_t *
values_any(struct mempool *p, json_t *value, bool or_text)
{
    return place_has_value(value) && !json_is_boolean(value) &&
                   !json_is_object(value)
               ? value
               : NULL;
}

static json_t *
values_token(struct mempool *p, json_t *value, bool or_text)
{
    if (text_equal(text_of(p, value), text_span("null")))
        return json_null();
    return values_string_or_number(p, values_any(p, value, false), false);
}

static json_t *
values_tokens(struct mempool *p, json_t *value, bool or_text)
{
    return values_each(p, value, or_text, values_string_or_number);
}

static json_t *
values_bundle(struct mempool *p, json_t *value, bool or_text)
{
    return json_is_array(value) ? values_tokens(p, value, or_text)
                                : values_token(p, value, or_text);
}

const struct value_type *
values_find_type(const char *name)
{
    static const struct value_type types[] = {
        {"number", "an integer", values_number},
        {"numbers", "a list of integers", values_numbers},
        {"pairs", "a list of pairs", values_pairs},
        {"steps", "a list of micro-operations", values_steps},
        {"text", "text", values_text},
        {"token", "an id", values_token},
        {"tokens", "a list of ids", values_tokens},
        {"bundle", "an id", values_bundle},
        {"any", "an id", values_any},
    };

    for (size_t i = 0; name != NULL && i < ARRAY_LEN(types); i++)
        if (text_equal((struct span){name, strcspn(name, "?")},
                       text_span(types[i].name)))
            return &types[i];
    return NULL;
}

json_t *
values_integer(struct mempool *p, json_t *value)
{
    json_int_t integer = json_is_true(value);

    if (json_is_integer(value))
        return value;
    if (json_is_string(value)) {
        struct span text = text_trim(text_of(p, value));
        char *end;

        errno = 0;
        integer = strtoll(text.text, &end, 10);
        if (text.len == 0 || errno != 0 || end != text.text + text.len)
            return NULL;
    } else if (json_is_real(value) && values_fits(json_real_value(value))) {
        integer = (json_int_t)json_real_value(value);
    } else if (!json_is_boolean(value)) {
        return NULL;
    }
    return mempool_json(p, json_integer(integer));
}

json_t *
values_boolean(struct mempool *p, json_t *value)
{
    struct span text = text_of(p, value);
    const char *word = text_lower(p, text);

    if (text_is_digits(text))
        return json_boolean(strspn(word, "0") < text.len);
    if (strlen(word) != text.len)
        return NULL;
    if (!place_has_value(value) || text_is_among(word, "false no"))
        return json_false();
    return text_is_among(word, "true yes ok success") ? json_true() : NULL;
}

static json_t *
values_storable(struct mempool *p, json_t *value, bool or_text)
{
    struct span text;

    if (json_is_array(value))
        return values_each(p, value, false, values_storable);
    if (!json_is_number(value))
        return value;
    return values_whole(p, value)
               ?: (text = text_of(p, value),
                   mempool_string(p, text.text, text.len));
}

json_t *
values_without_reals(struct mempool *p, json_t *value)
{
    return values_storable(p, value, false);
}
