/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Digests the arguments and results of mutations, so that the responses to one
 * operation can be compared whatever their fields are.
 */
#include "config.h"

#include "analyzer/formats/values.h"
#include "analyzer/table/results.h"
#include "base/array.h"
#include "base/compare.h"
#include "base/json-get.h"
#include "base/program/any-json.h"
#include "base/program/exchange.h"

#define RESULT_TEXT_MAX 120
#define RESULT_ARGUMENTS_MAX 64 /* scalars that are recognized in a result */
#define RESULT_DUMP                                                            \
    (JSON_COMPACT | JSON_ENCODE_ANY | JSON_SORT_KEYS | JSON_ENSURE_ASCII)

/* Appends a hash of each scalar in a value to the table's lists. */
static void
results_push_scalars(struct table *t, json_t *json)
{
    const char *key;
    json_t *item;
    size_t i;

    json_object_foreach (json, key, item)
        results_push_scalars(t, item);
    json_array_foreach (json, i, item)
        results_push_scalars(t, item);
    if (!json_is_object(json) && !json_is_array(json))
        table_list_push(t, (uint32_t)remembers_hash(json));
}

/* Returns a hash of the scalars that echo no argument; 0 if there are none. */
static uint64_t
results_news(const struct table *t, json_t *json, struct span arguments)
{
    uint64_t sum = 0;
    const char *key;
    json_t *item;
    size_t i;

    json_object_foreach (json, key, item)
        sum += results_news(t, item, arguments);
    json_array_foreach (json, i, item)
        sum += results_news(t, item, arguments);
    if (json_is_object(json) || json_is_array(json))
        return sum;
    sum = remembers_hash(json);
    for (i = 0; i < arguments.count && i < RESULT_ARGUMENTS_MAX; i++)
        if (t->lists[arguments.first + i] == (uint32_t)sum)
            return 0;
    return sum;
}

struct span
results_digest_arguments(struct table *t, const struct event *e)
{
    json_auto_t *args = any_json_from_fields(&e->fields);
    uint32_t first = t->list_count;
    char id[ID128_TEXT_SIZE];

    id128_format(e->operation, id);
    json_object_del(args, "client");
    json_object_del(args, "mutation");
    json_object_set_new(args, "operation", json_string(id));
    results_push_scalars(t, args);
    return (struct span){first, t->list_count - first};
}

/* These are only acknowledged: no model reads their result. */
static bool
results_are_acknowledgements(enum function f)
{
    return f == FUNCTION_WRITE || f == FUNCTION_ADD || f == FUNCTION_APPEND ||
           f == FUNCTION_ENQUEUE || f == FUNCTION_TRANSFER ||
           f == FUNCTION_FREE || f == FUNCTION_RELEASE;
}

/* Returns the fields that a retry must repeat. */
static json_t *
results_select(const struct table *t, enum function f, json_t *all)
{
    bool opaque = results_are_opaque(t);
    json_t *same = remembers_select(&t->remembers, all, opaque);

    if (opaque || results_are_acknowledgements(f))
        return same;
    json_object_set_new(same, "code", json_string("ok"));
    if (function_takes(f))
        json_object_set_new(same, "value", json_null());
    for (const char *const *key =
             (const char *const[]){"code", "value", "token", NULL};
         *key != NULL; key++)
        if (json_object_get(all, *key) != NULL)
            json_object_set(same, *key, json_object_get(all, *key));
    if (t->promises.picks && json_object_get(all, "id") != NULL)
        json_object_set(same, "id", json_object_get(all, "id"));
    return same;
}

static const char *
results_text(struct table *t, const json_t *json)
{
    CLEANUP_FREE char *text = json_dumps(json, RESULT_DUMP);

    if (text == NULL || json_object_size(json) == 0)
        return "{}";
    return arena_printf(&t->arena, "%.*s%s", RESULT_TEXT_MAX, text,
                        strlen(text) > RESULT_TEXT_MAX ? "..." : "");
}

/* A response of another shape may say with a word, a code or a flag that it is
 * a replay, so those are left out. */
static struct span
results_digest_fields(struct table *t, json_t *same)
{
    uint32_t first = t->list_count;
    const char *key;
    json_t *value;

    json_object_foreach (same, key, value) {
        if (json_is_null(value) || json_is_boolean(value) ||
            strcmp(key, "code") == 0 ||
            (json_is_string(value) &&
             strpbrk(json_string_value(value), "0123456789") == NULL))
            continue;
        table_list_push(t, (uint32_t)bytes_hash(key, strlen(key), 0));
        table_list_push(t, (uint32_t)remembers_hash(value));
    }
    return (struct span){first, t->list_count - first};
}

bool
results_differ(const struct table *t, const struct result *a,
               const struct result *b)
{
    if (a->same_keys == b->same_keys)
        return a->same != b->same;
    /* A replay may leave out a field, but turns no success into a refusal. */
    if (b->refused && !a->refused)
        return true;
    for (uint32_t i = 0; i < a->fields.count; i += 2)
        for (uint32_t j = 0; j < b->fields.count; j += 2) {
            const uint32_t *x = &t->lists[a->fields.first + i];
            const uint32_t *y = &t->lists[b->fields.first + j];

            if (x[0] == y[0] && x[1] != y[1])
                return true;
        }
    return false;
}

void
results_add(struct table *t, const struct event *e, uint32_t op)
{
    json_auto_t *all = any_json_from_fields(&e->fields), *same = NULL;
    struct span arguments = t->operations.arguments[op];
    struct result r = {.answer = t->answer_count};
    const char *key;
    json_t *value;

    json_object_del(all, EXCHANGE_TEXT);
    json_object_del(all, EXCHANGE_CAPTURES);
    json_object_del(all, "shard");
    if (e->position.known && json_array_has(t->remembers.same, "position"))
        json_object_set_new(all, "position",
                            json_integer((json_int_t)e->position.index));
    same = results_select(t, (enum function)t->operations.function[op], all);
    json_object_foreach (same, key, value)
        r.same_keys += bytes_hash(key, strlen(key), 0);
    if (t->promises.imported && results_are_opaque(t))
        r.fields = results_digest_fields(t, same);
    r.refused = !results_are_opaque(t) &&
                strcmp(json_get_string(same, "code") ?: "ok", "ok") != 0;
    r.same = remembers_hash(same);
    r.same_news = results_news(t, same, arguments);
    r.all = remembers_hash(all);
    r.all_news = results_news(t, all, arguments);
    r.text = results_text(
        t, t->remembers.same != NULL && r.same_keys != 0 ? same : all);
    ARRAY_GROW(t->results, t->result_count, t->result_cap, 64);
    t->results[t->result_count++] = r;
}

const struct result *
results_find(const struct table *t, uint32_t answer)
{
    uint32_t at =
        LOWER_BOUND(t->result_count, i, t->results[i].answer < answer);

    return at < t->result_count && t->results[at].answer == answer
               ? &t->results[at]
               : NULL;
}
