/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/json-get.h"
#include "base/program/any-json.h"
#include "base/text/redact.h"

#define ANY_JSON_FLAGS (JSON_COMPACT | JSON_ENCODE_ANY | JSON_ENSURE_ASCII)

static struct value
any_json_string(struct arena *a, const char *text, size_t len)
{
    return (struct value){.type = VALUE_STRING,
                          .string = {arena_strndup(a, text, len), len}};
}

/* Returns false if struct value cannot hold it. Unlike value_from_json(), it
 * gives no meaning to a string's first character. */
static bool
any_json_plain(struct arena *a, const json_t *json, unsigned depth,
               struct value *ret)
{
    size_t len = json_string_length(json), count = json_array_size(json);
    struct error ignored = {0};
    struct value *items;

    if (json_is_string(json)) {
        *ret = any_json_string(a, json_string_value(json), len);
        return len <= VALUE_STRING_MAX &&
               strlen(json_string_value(json)) == len;
    }
    if (!json_is_array(json))
        return value_from_json(a, json, ret, &ignored) == 0;
    if (depth >= VALUE_DEPTH_MAX || count > VALUE_LIST_MAX ||
        json_string_is(json_array_get(json, 0), ANY_JSON_MARK))
        return false;
    items = arena_alloc(a, (count + 1) * sizeof(*items));
    for (size_t i = 0; i < count; i++)
        if (!any_json_plain(a, json_array_get(json, i), depth + 1, &items[i]))
            return false;
    *ret = (struct value){.type = VALUE_LIST, .list = {items, count}};
    return true;
}

/* The text is ASCII, so it can be split anywhere. */
static struct value
any_json_wrap(struct arena *a, const json_t *json)
{
    CLEANUP_FREE char *text = json_dumps(json, ANY_JSON_FLAGS);
    size_t len = strlen(text), count = 1;
    struct value *items =
        arena_alloc(a, (len / VALUE_STRING_MAX + 2) * sizeof(*items));

    items[0] = any_json_string(a, ANY_JSON_MARK, strlen(ANY_JSON_MARK));
    for (size_t at = 0; at < len; at += VALUE_STRING_MAX)
        items[count++] =
            any_json_string(a, text + at, strnlen(text + at, VALUE_STRING_MAX));
    return (struct value){.type = VALUE_LIST, .list = {items, count}};
}

int
any_json_to_fields(struct arena *a, const json_t *object, struct fields *ret,
                   struct error *err)
{
    const char *key;
    json_t *json;

    if (object != NULL && !json_is_object(object))
        return error_set(err, ERROR_CONFIG, "it must be a JSON object");
    if (json_object_size(object) > ANY_JSON_KEYS_MAX ||
        json_dumpb(object, NULL, 0, ANY_JSON_FLAGS) > ANY_JSON_BYTES_MAX)
        return error_set(err, ERROR_CONFIG,
                         "it has more than %d keys or %u KiB",
                         ANY_JSON_KEYS_MAX, ANY_JSON_BYTES_MAX >> 10);
    *ret = (struct fields){0};
    json_object_foreach ((json_t *)object, key, json) {
        struct value v;

        if (!any_json_plain(a, json, 0, &v))
            v = any_json_wrap(a, json);
        fields_set(a, ret, arena_strdup(a, key), v);
    }
    return 0;
}

bool
any_json_text(const struct value *v, struct buf *out)
{
    if (v->type != VALUE_LIST || v->list.count < 2)
        return false;
    for (size_t i = 0; i < v->list.count; i++)
        if (v->list.items[i].type != VALUE_STRING ||
            strcmp(v->list.items[0].string.text, ANY_JSON_MARK) != 0)
            return false;
    for (size_t i = 1; i < v->list.count; i++)
        buf_puts(out, v->list.items[i].string.text);
    return true;
}

static json_t *
any_json_from_value(const struct value *v)
{
    CLEANUP(buf_release) struct buf text = {.max = 2 * ANY_JSON_BYTES_MAX};
    json_t *json = NULL;

    if (v->type == VALUE_STRING)
        return json_stringn(v->string.text, v->string.len);
    if (v->type != VALUE_LIST)
        return value_to_json(v);
    if (any_json_text(v, &text))
        json =
            json_loads(buf_text(&text), JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    if (json != NULL)
        return json;
    json = json_array();
    for (size_t i = 0; i < v->list.count; i++)
        json_array_append_new(json, any_json_from_value(&v->list.items[i]));
    return json;
}

/* Returns a new reference. */
static json_t *
any_json_masked(json_t *json, void (*mask)(void *, char *, size_t), void *ctx)
{
    json_t *ret, *item;
    const char *key;
    size_t i;

    if (json_is_string(json)) {
        size_t len = json_string_length(json);
        CLEANUP_FREE char *text =
            memcpy(xcalloc(1, len + 1), json_string_value(json), len);

        mask(ctx, text, len);
        return json_stringn(text, len);
    }
    ret = json_is_array(json)    ? json_array()
          : json_is_object(json) ? json_object()
                                 : json_incref(json);
    json_array_foreach (json, i, item)
        json_array_append_new(ret, any_json_masked(item, mask, ctx));
    json_object_foreach (json, key, item) {
        CLEANUP_FREE char *name = xstrdup(key);

        if (!redact_is_name(name))
            mask(ctx, name, strlen(name));
        json_object_set_new(ret, name, any_json_masked(item, mask, ctx));
    }
    return ret;
}

bool
any_json_redact(struct arena *a, const struct value *v,
                void (*mask)(void *ctx, char *text, size_t len), void *ctx,
                struct value *ret)
{
    CLEANUP(buf_release) struct buf text = {.max = 2 * ANY_JSON_BYTES_MAX};
    json_auto_t *json = NULL, *masked = NULL;

    if (any_json_text(v, &text))
        json =
            json_loads(buf_text(&text), JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    if (json == NULL)
        return false;
    masked = any_json_masked(json, mask, ctx);
    *ret = json_equal(json, masked) ? *v : any_json_wrap(a, masked);
    return true;
}

json_t *
any_json_from_fields(const struct fields *f)
{
    json_t *object = json_object();

    for (size_t i = 0; i < f->count; i++)
        json_object_set_new(object, f->items[i].key,
                            any_json_from_value(&f->items[i].value));
    return object;
}
