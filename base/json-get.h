/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Getters for JSON objects. Each accepts NULL or a value of any type, and
 * returns its default when the key is absent or has another type. Results are
 * borrowed from the object. To validate input, use params.h.
 */
#ifndef ORDEAL_BASE_JSON_GET_H
#define ORDEAL_BASE_JSON_GET_H

#include <jansson.h>
#include <stdint.h>
#include <string.h>

/* The default is NULL. */
static inline const char *
json_get_string(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

static inline const char *
json_get_string_or(const json_t *object, const char *key, const char *otherwise)
{
    const char *text = json_get_string(object, key);

    return text ? text : otherwise;
}

/* The default is "". */
static inline const char *
json_get_text(const json_t *object, const char *key)
{
    return json_get_string_or(object, key, "");
}

/* The default is 0, also for a real. */
static inline int64_t
json_get_int(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

/* Reads an integer or a real. The default is 0. */
static inline double
json_get_number(const json_t *object, const char *key)
{
    return json_number_value(json_object_get(object, key));
}

/* The default is false. */
static inline bool
json_get_bool(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);

    return json_is_true(value);
}

/* Returns whether 'value' is a string equal to 'text'. */
static inline bool
json_string_is(const json_t *value, const char *text)
{
    const char *string = json_string_value(value);

    return string && text && strcmp(string, text) == 0;
}

static inline bool
json_get_is(const json_t *object, const char *key, const char *text)
{
    return json_string_is(json_object_get(object, key), text);
}

static inline bool
json_array_has(const json_t *array, const char *text)
{
    for (size_t i = 0; i < json_array_size(array); i++)
        if (json_string_is(json_array_get(array, i), text))
            return true;
    return false;
}

/* Returns the first object whose 'key' is 'text', or NULL. */
static inline json_t *
json_array_find(const json_t *array, const char *key, const char *text)
{
    for (size_t i = 0; i < json_array_size(array); i++)
        if (json_get_is(json_array_get(array, i), key, text))
            return json_array_get(array, i);
    return NULL;
}

static inline json_t *
json_get_keys(const json_t *object, const char *const keys[], size_t count)
{
    json_t *value = json_object_get(object, keys[0]);

    for (size_t i = 1; i < count; i++)
        value = json_object_get(value, keys[i]);
    return value;
}

/* json_get_path(object, "a", "b") returns object.a.b, or NULL. */
#define json_get_path(object, ...)                                             \
    json_get_keys(object, (const char *const[]){__VA_ARGS__},                  \
                  sizeof((const char *const[]){__VA_ARGS__}) / sizeof(char *))

#endif
