/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Templates of arguments. A scalar is a constant, a list holds templates, and a
 * map is one of range, unique, choice, from and map.
 *
 * A source keeps the distinct values of one "from" in a ring:
 * {"values": [...], "seen": {TEXT: true}, "count": N}.
 */
#include "config.h"

#include <inttypes.h>

#include "base/keys/keys.h"
#include "base/program/any-json.h"
#include "workloads/own/own.h"

#define ARGUMENTS_KEPT_MAX 100000
/* Half of the draws take one of the newest values, for contention. */
#define ARGUMENTS_NEWEST 8

/* ---- check ---- */

static int arguments_check_one(const json_t *t, bool listed, json_t *sources,
                               struct error *err);

static int
arguments_check_list(const json_t *list, bool listed, json_t *sources,
                     struct error *err)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (arguments_check_one(json_array_get(list, i), listed, sources, err) <
            0)
            return -1;
    return 0;
}

static bool
arguments_is_range(const json_t *range)
{
    const json_t *low = json_array_get(range, 0);
    const json_t *high = json_array_get(range, 1);

    return json_array_size(range) == 2 && json_is_integer(low) &&
           json_is_integer(high) &&
           json_integer_value(low) <= json_integer_value(high);
}

static int
arguments_check_from(const json_t *from, json_t *sources, struct error *err)
{
    const char *name = json_string_value(from);
    const char *dot = name == NULL ? NULL : strchr(name, '.');

    if (dot == NULL || dot[1] == '\0')
        return error_key(err, "from",
                         "'from' must be FUNCTION.KEY, such as charge.order");
    return json_object_set_new(
        sources, name,
        json_pack("{s:[], s:{}, s:i}", "values", "seen", "count", 0));
}

static int
arguments_check_one(const json_t *t, bool listed, json_t *sources,
                    struct error *err)
{
    const json_t *prefix = json_object_get(t, "prefix"), *v;

    if (!json_is_object(t))
        return arguments_check_list(t, listed, sources, err);
    if (keys_check(t, AT_ARGUMENT, err) < 0)
        return -1;
    if (json_object_size(t) != 1u + (prefix != NULL))
        return error_set(err, ERROR_CONFIG,
                         "it needs exactly one of range, unique, choice, from "
                         "and map");
    if (prefix != NULL && json_object_get(t, "range") == NULL &&
        json_object_get(t, "unique") == NULL)
        return error_key(err, "prefix",
                         "'prefix' must be text, beside range or unique");
    if ((v = json_object_get(t, "range")) != NULL)
        return arguments_is_range(v)
                   ? 0
                   : error_key(err, "range",
                               "'range' must be [LOW, HIGH], two integers");
    if ((v = json_object_get(t, "unique")) != NULL)
        return json_is_true(v) && !listed
                   ? 0
                   : error_key(err, "unique", "'unique' %s",
                               listed ? "is only for the operations"
                                      : "must be true");
    if ((v = json_object_get(t, "choice")) != NULL)
        return json_array_size(v) > 0
                   ? arguments_check_list(v, listed, sources, err)
                   : error_key(err, "choice",
                               "'choice' must be a list of values");
    if ((v = json_object_get(t, "from")) != NULL)
        return arguments_check_from(v, sources, err);
    return arguments_check(json_object_get(t, "map"), listed, sources, err) < 0
               ? error_at(err, "map")
               : 0;
}

int
arguments_check(const json_t *args, bool listed, json_t *sources,
                struct error *err)
{
    const char *key;
    json_t *t;

    json_object_foreach ((json_t *)args, key, t) {
        if (arguments_check_one(t, listed, sources, err) < 0)
            return error_wrap_key(err, key);
    }
    return 0;
}

/* ---- one value ---- */

/* Returns HIGH - LOW. */
static uint64_t
arguments_span(const json_t *range)
{
    return (uint64_t)json_integer_value(json_array_get(range, 1)) -
           (uint64_t)json_integer_value(json_array_get(range, 0));
}

/* Returns the number at this offset in the range, or in the naturals. */
static json_t *
arguments_number(const json_t *t, uint64_t offset)
{
    const json_t *low = json_array_get(json_object_get(t, "range"), 0);
    int64_t n = (int64_t)((uint64_t)json_integer_value(low) + offset);
    const char *prefix = json_get_string(t, "prefix");

    return prefix == NULL ? json_integer(n)
                          : json_sprintf("%s%" PRId64, prefix, n);
}

static json_t *
arguments_draw_from(const json_t *source, struct rng *rng)
{
    const json_t *values = json_object_get(source, "values");
    uint64_t among = json_array_size(values);

    if (among == 0)
        return NULL;
    if (among > ARGUMENTS_NEWEST && rng_chance(rng, 0.5))
        among = ARGUMENTS_NEWEST;
    return json_incref(json_array_get(
        values,
        ((uint64_t)json_get_int(source, "count") - 1 - rng_below(rng, among)) %
            ARGUMENTS_KEPT_MAX));
}

static json_t *
arguments_draw_one(const json_t *t, const struct arguments_draw *d)
{
    json_auto_t *list = NULL;
    const json_t *v;

    if ((v = json_object_get(t, "range")) != NULL)
        return arguments_number(t,
                                arguments_span(v) == UINT64_MAX
                                    ? rng_u64(d->rng)
                                    : rng_below(d->rng, arguments_span(v) + 1));
    if (json_object_get(t, "unique") != NULL)
        return arguments_number(t, (uint64_t)(*d->unique += CLIENT_COUNT_MAX));
    if ((v = json_object_get(t, "choice")) != NULL)
        return arguments_draw_one(
            json_array_get(v, rng_below(d->rng, json_array_size(v))), d);
    if ((v = json_object_get(t, "from")) != NULL)
        return arguments_draw_from(
            json_object_get(d->sources, json_string_value(v)), d->rng);
    if ((v = json_object_get(t, "map")) != NULL)
        return arguments_draw(v, d);
    if (!json_is_array(t))
        return json_deep_copy(t);
    list = json_array();
    for (size_t i = 0; i < json_array_size(t); i++)
        if (json_array_append_new(
                list, arguments_draw_one(json_array_get(t, i), d)) < 0)
            return NULL;
    return TAKE(list);
}

json_t *
arguments_draw(const json_t *args, const struct arguments_draw *d)
{
    json_auto_t *map = json_object();
    const char *key;
    json_t *t;

    json_object_foreach ((json_t *)args, key, t) {
        if (json_object_set_new(map, key, arguments_draw_one(t, d)) < 0)
            return NULL;
    }
    return TAKE(map);
}

/* ---- all values ---- */

/* Extends each of 'heads' by each of 'values', under 'key' or at the end of a
 * list. Takes both. NULL in, or too many: NULL out. */
static json_t *
arguments_product(json_t *heads, const char *key, json_t *values)
{
    size_t count = json_array_size(heads), each = json_array_size(values);
    json_t *all =
        heads == NULL || values == NULL || count * each > OWN_STEPS_MAX
            ? NULL
            : json_array();

    for (size_t i = 0; all != NULL && i < count * each; i++) {
        json_t *one = json_copy(json_array_get(heads, i / each));

        if (key == NULL)
            json_array_append(one, json_array_get(values, i % each));
        else
            json_object_set(one, key, json_array_get(values, i % each));
        json_array_append_new(all, one);
    }
    json_decref(heads);
    json_decref(values);
    return all;
}

static json_t *
arguments_expand_one(const json_t *t, const json_t *sources)
{
    const json_t *range = json_object_get(t, "range");
    const json_t *choice = json_object_get(t, "choice"), *v;
    json_auto_t *all = json_array();

    if ((v = json_object_get(t, "from")) != NULL)
        return json_incref(
            json_get_path(sources, json_string_value(v), "values"));
    if ((v = json_object_get(t, "map")) != NULL)
        return arguments_expand(v, sources);
    if (range != NULL && arguments_span(range) >= OWN_STEPS_MAX)
        return NULL;
    for (uint64_t i = 0; range != NULL && i <= arguments_span(range); i++)
        json_array_append_new(all, arguments_number(t, i));
    for (size_t i = 0; i < json_array_size(choice); i++) {
        json_auto_t *some =
            arguments_expand_one(json_array_get(choice, i), sources);

        if (json_array_extend(all, some) < 0 ||
            json_array_size(all) > OWN_STEPS_MAX)
            return NULL;
    }
    if (!json_is_object(t))
        json_array_append_new(all, json_is_array(t) ? json_array()
                                                    : json_deep_copy(t));
    for (size_t i = 0; i < json_array_size(t); i++)
        all = arguments_product(
            all, NULL, arguments_expand_one(json_array_get(t, i), sources));
    return TAKE(all);
}

json_t *
arguments_expand(const json_t *args, const json_t *sources)
{
    json_t *all = json_pack("[{}]"), *t;
    const char *key;

    json_object_foreach ((json_t *)args, key, t)
        all = arguments_product(all, key, arguments_expand_one(t, sources));
    return all;
}

/* ---- sources ---- */

static char *
arguments_text(const json_t *value)
{
    return json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT | JSON_SORT_KEYS);
}

static void
arguments_keep(json_t *source, json_t *value)
{
    json_t *values = json_object_get(source, "values");
    json_t *seen = json_object_get(source, "seen");
    int64_t count = json_get_int(source, "count");
    size_t at = (size_t)(count % ARGUMENTS_KEPT_MAX);
    CLEANUP_FREE char *text = arguments_text(value), *oldest = NULL;

    if (json_object_get(seen, text) != NULL)
        return;
    if (count < ARGUMENTS_KEPT_MAX) {
        json_array_append(values, value);
    } else {
        oldest = arguments_text(json_array_get(values, at));
        json_object_del(seen, oldest);
        json_array_set(values, at, value);
    }
    json_object_set_new(seen, text, json_true());
    json_object_set_new(source, "count", json_integer(count + 1));
}

/* An operation of unknown outcome may have happened, so its arguments count. */
void
arguments_remember(json_t *sources, const struct operation *op,
                   const struct attempt_result *r)
{
    size_t len = strlen(op->function);
    const char *name;
    json_t *source;

    json_object_foreach (sources, name, source) {
        json_auto_t *values = NULL;
        json_t *value;

        if (r->kind == EVENT_FAIL || strncmp(name, op->function, len) != 0 ||
            name[len] != '.')
            continue;
        if (fields_get(&op->args, name + len + 1) != NULL)
            values = any_json_from_fields(&op->args);
        else if (r->kind == EVENT_OK)
            values = any_json_from_fields(&r->fields);
        value = json_object_get(values, name + len + 1);
        if (value != NULL && !json_is_null(value))
            arguments_keep(source, value);
    }
}
