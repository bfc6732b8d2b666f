/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/hash.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/program/remembers.h"

int
remembers_read(const json_t *json, struct remembers *ret, struct error *err)
{
    json_auto_t *top = json_pack("{s:O*}", REMEMBERS_KEY, json);

    *ret = (struct remembers){.requests_per_client = 1,
                              .reuse = KEY_REUSE_UNSTATED};
    if (keys_check_one(top, AT_TOP, REMEMBERS_KEY, err) < 0)
        return -1;
    ret->for_ns = keys_duration_ns(json, AT_REMEMBERS, "for");
    ret->requests = (unsigned)keys_whole(json, AT_REMEMBERS, "requests");
    ret->requests_per_client =
        (unsigned)keys_whole(json, AT_REMEMBERS, "requests_per_client");
    if (ret->requests_per_client == 0 && ret->requests == 0 &&
        json_object_get(json, "for") == NULL)
        ret->requests_per_client = 1;
    ret->same = json_object_get(json, "same");
    ret->functions = json_object_get(json, "functions");
    if (json_object_get(json, "reuse") != NULL)
        ret->reuse = json_get_is(json, "reuse", "refused") ? KEY_REUSE_REFUSED
                                                           : KEY_REUSE_REPLAYED;
    return 0;
}

bool
remembers_function(const struct remembers *r, const char *workload,
                   const char *function)
{
    size_t len = strlen(workload);

    for (size_t i = 0; i < json_array_size(r->functions); i++) {
        const char *name = json_string_value(json_array_get(r->functions, i));

        if (strncmp(name, workload, len) == 0 && name[len] == '.')
            name += len + 1;
        if (strcmp(name, function) == 0)
            return true;
    }
    return r->functions == NULL;
}

/* A name with dots may be a path into nested objects. */
static json_t *
remembers_field(const json_t *object, const char *name)
{
    json_t *value = json_object_get(object, name);
    size_t len = strcspn(name, ".");

    if (value != NULL || name[len] == '\0' || object == NULL)
        return value;
    return remembers_field(json_object_getn(object, name, len), name + len + 1);
}

json_t *
remembers_select(const struct remembers *r, const json_t *result,
                 bool by_default)
{
    json_t *ret = json_object(), *value = json_object_get(result, "value");

    /* A whole document or sentence may have a timestamp in it. */
    if (r->same == NULL && by_default &&
        (json_is_number(value) ||
         (json_is_string(value) &&
          strpbrk(json_string_value(value), " \n{[<") == NULL)))
        json_object_set(ret, "value", value);
    for (size_t i = 0; i < json_array_size(r->same); i++) {
        const char *name = json_string_value(json_array_get(r->same, i));

        if ((value = remembers_field(result, name)) != NULL)
            json_object_set(ret, name, value);
    }
    return ret;
}

static uint64_t
remembers_hash_text(const char *text, uint64_t seed)
{
    return bytes_hash(text, strlen(text), seed);
}

uint64_t
remembers_hash(json_t *json)
{
    uint64_t hash = json_typeof(json) + 1;
    const char *key;
    char number[32];
    json_t *item;
    size_t i;

    if (json_is_string(json))
        return remembers_hash_text(json_string_value(json), 0);
    if (json_is_number(json)) {
        if (json_is_real(json))
            snprintf(number, sizeof(number), "%.17g", json_real_value(json));
        else
            snprintf(number, sizeof(number), "%lld", json_integer_value(json));
        return remembers_hash_text(number, 0);
    }
    json_object_foreach (json, key, item)
        hash += remembers_hash_text(key, remembers_hash(item));
    json_array_foreach (json, i, item)
        hash = bytes_hash(&hash, sizeof(hash), remembers_hash(item));
    return hash;
}

bool
remembers_expects_error(const char *error)
{
    static const char *const errors[] = {
        REMEMBERS_DUPLICATE, REMEMBERS_HUNG_UP,     REMEMBERS_REPLAYED,
        REMEMBERS_DECLINED,  REMEMBERS_IN_PROGRESS, "key_reused"};

    for (size_t i = 0; i < ARRAY_LEN(errors); i++)
        if (strcmp(error, errors[i]) == 0)
            return true;
    return false;
}
