/* SPDX-License-Identifier: Apache-2.0 */
/* Counters in JSON objects. */
#ifndef ORDEAL_BASE_TALLY_H
#define ORDEAL_BASE_TALLY_H

#include "base/json-get.h"

/* Returns the new value, at least 'count'. An absent key counts as 0. */
static inline int64_t
tally_add(json_t *object, const char *key, int64_t count)
{
    int64_t old = json_get_int(object, key);
    int64_t sum = (old < 0 || old > INT64_MAX / 2 ? 0 : old) + count;

    json_object_set_new(object, key, json_integer(sum));
    return sum;
}

/* Returns the object under the key, which it adds if necessary. */
static inline json_t *
tally_row(json_t *object, const char *key)
{
    if (!json_is_object(json_object_get(object, key)))
        json_object_set_new(object, key, json_object());
    return json_object_get(object, key);
}

/* Returns how many objects of the list have this text under the key. */
static inline int64_t
tally_matches(const json_t *list, const char *key, const char *value)
{
    int64_t count = 0;

    for (size_t i = 0; i < json_array_size(list); i++)
        count += json_get_is(json_array_get(list, i), key, value);
    return count;
}

#endif
