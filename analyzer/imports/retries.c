/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The model "none": any functions, of which only the results of retries are
 * compared. The history becomes that of a user's own workload, whose
 * "remembers" lists each field of a result as "same".
 */
#include "config.h"

#include "analyzer/formats/idempotency-key.h"
#include "analyzer/formats/print.h"
#include "analyzer/imports/import.h"
#include "base/cleanup.h"
#include "base/json-get.h"
#include "base/program/any-json.h"

/* These describe a response, and not the execution. The result names those
 * that differ between two responses. */
#define RETRIES_REPLAY_MARKS                                                   \
    "duplicate replayed replay idempotent-replayed cached deduplicated"
#define RETRIES_VOLATILE                                                       \
    RETRIES_REPLAY_MARKS                                                       \
    " status-code headers request-id trace-id msg-id "                         \
    "in-reply-to time timestamp ts date latency duration elapsed"
/* So do these, unless they hold an object, which the call may have created. */
#define RETRIES_VOLATILE_SCALARS                                               \
    NAMES_SUCCESS " status message attempt node server"
/* These may also name what the call has created, if they have a digit. */
#define RETRIES_POSSIBLE_IDS "message node server location"
#define RETRIES_ACKNOWLEDGEMENTS                                               \
    RETRIES_REPLAY_MARKS " ok done created accepted exists already-exists"

/* Returns the value as JSON, or its hash if JSON or an event cannot hold it. */
static json_t *
retries_to_json(const struct tree *t)
{
    CLEANUP(buf_release) struct buf text = {.max = ANY_JSON_BYTES_MAX / 8};
    json_t *json = json_print(&text, t) && !text.truncated
                       ? json_loads(buf_text(&text), JSON_DECODE_ANY, NULL)
                       : NULL;

    return json
               ?: json_sprintf("hash %llx",
                               (unsigned long long)tree_hash(t, 0));
}

/* By key: the hash of its first request. By key and place: that of a field. */
enum fact { FACT_REQUEST, FACT_ARGUMENT, FACT_RESULT, FACT_ID };

/* Returns whether the fact is known with another hash, and else notes it. */
static bool
retries_differs(struct import *im, enum fact kind,
                const struct import_attempt *a, uint64_t place, uint64_t hash)
{
    uint32_t *first =
        import_fact(im, kind, (uint32_t)a->operation.lo, (uint32_t)place);

    if (*first == MAP_NONE)
        *first = (uint32_t)(hash % MAP_NONE);
    return *first != hash % MAP_NONE;
}

/* Notes the parts of a dropped field that may be results, and differ. */
static void
retries_note_ids(struct import *im, const struct import_attempt *a,
                 const char *name, uint64_t place, json_t *json)
{
    const char *key, *text = json_string_value(json) ?: "";
    json_t *item;

    if (names_listed(im->ignore, name))
        return;
    if (names_have("headers", name))
        json_object_foreach (json, key, item)
            if (names_have("location", key))
                retries_note_ids(im, a, key, place, item);
    if (names_have(RETRIES_POSSIBLE_IDS, name) &&
        (json_is_integer(json) || strpbrk(text, "0123456789") != NULL) &&
        retries_differs(im, FACT_ID, a, place, remembers_hash(json)))
        names_add(im->possible_ids, name);
}

/* 'place' is a hash of the path to the value. */
static void
retries_drop_volatile(struct import *im, const struct import_attempt *a,
                      uint64_t place, json_t *json)
{
    const char *key;
    json_t *item;
    void *next;
    size_t i;

    json_array_foreach (json, i, item)
        retries_drop_volatile(im, a, place + i, item);
    json_object_foreach_safe(json, next, key, item)
    {
        uint64_t inner = bytes_hash(key, strlen(key), place);

        if (names_listed(im->ignore, key)) {
            json_object_del(json, key);
        } else if (names_have(RETRIES_VOLATILE, key) ||
                   (names_have(RETRIES_VOLATILE_SCALARS, key) &&
                    !json_is_object(item) && !json_is_array(item))) {
            if (retries_differs(im, FACT_RESULT, a, inner,
                                remembers_hash(item)))
                names_add(im->uncompared, key);
            retries_note_ids(im, a, key, inner, item);
            json_object_del(json, key);
        } else {
            retries_drop_volatile(im, a, inner, item);
        }
    }
}

/* Returns a hash of the arguments that are not ignored, and names those that
 * another request with the key had otherwise. */
static uint64_t
retries_hash_arguments(struct import *im, const struct import_attempt *a,
                       const char *name, bool scope, uint64_t place,
                       const struct tree *t)
{
    uint64_t sum = 0;

    if (t->kind != TREE_MAP) {
        sum = tree_hash(t, place);
        if (retries_differs(im, FACT_ARGUMENT, a, place, sum))
            names_add(im->splitting, name);
        return im->unsplit && !scope ? 0 : sum;
    }
    for (const struct tree *key = t->items; key < t->items + 2 * t->count;
         key += 2)
        if (!tree_is_text(key) || !names_listed(im->ignore, key->text))
            sum += retries_hash_arguments(
                im, a, tree_is_text(key) ? key->text : name,
                scope || idempotency_key_is_scope(key), tree_hash(key, place),
                key + 1);
    return sum;
}

/* The table tells the requests of one key apart by this hash. */
static uint64_t
retries_hash_request(struct import *im, const struct import_attempt *a,
                     const struct record *r)
{
    uint64_t target =
        bytes_hash(r->function, strlen(r->function),
                   import_label(im, r->key) | (uint64_t)r->object << 32);
    uint64_t arguments =
        retries_hash_arguments(im, a, "value", false, target, r->value);

    if (retries_differs(im, FACT_REQUEST, a, 0, target))
        names_add(im->splitting, r->key == NULL ? "f" : "key");
    /* One of them lacks a field. */
    if (retries_differs(im, FACT_REQUEST, a, target, arguments) &&
        im->splitting[0] == '\0')
        names_add(im->splitting, "value");
    return target + arguments;
}

/* Returns the fields that a retry must repeat, or NULL. */
static json_t *
retries_result(struct import *im, const struct import_attempt *a,
               const struct tree *value)
{
    json_t *same = json_get_path(im->table->meta, REMEMBERS_META, "same");
    json_t *json, *item;
    const char *key;

    if (value->kind == TREE_NIL || value->kind == TREE_BOOL ||
        tree_denies(value) || names_listed(im->ignore, "answer") ||
        (tree_is_text(value) &&
         names_have(RETRIES_ACKNOWLEDGEMENTS, value->text)))
        return NULL;
    json = retries_to_json(value);
    retries_drop_volatile(im, a, 0, json);
    if (!json_is_object(json) || json_object_size(json) > ANY_JSON_KEYS_MAX)
        return json_pack("{s:o}", "value", json);
    json_object_foreach (json, key, item) {
        if (json_array_has(same, key))
            continue;
        if (json_array_size(same) == REMEMBERS_LIST_MAX ||
            strchr(key, '.') != NULL)
            return json_pack("{s:o}", "value", json);
        json_array_append_new(same, json_string(key));
    }
    return json;
}

static int
retries_translate(struct import *im, struct import_attempt *a,
                  const struct record *r, struct event *e, struct error *err)
{
    json_auto_t *fields = NULL;

    if (id128_is_zero(a->operation))
        return 0;
    if (r->type == RECORD_INVOKE) {
        uint64_t request = retries_hash_request(im, a, r);

        fields = json_pack("{s:b, s:I, s:o}", "mutation", true, "key",
                           (json_int_t)(request >> 1), "arguments",
                           retries_to_json(r->value));
    } else if (r->type == RECORD_OK && !a->unsure) {
        fields = retries_result(im, a, r->value);
    }
    return any_json_to_fields(&im->arena, fields, &e->fields, err);
}

static int
retries_finish(struct import *im, struct error *err)
{
    return im->keyed ? 0
                     : error_set(err, ERROR_CONFIG,
                                 "--model none needs --idempotency-key FIELD");
}

const struct import_model import_none = {
    .name = "none",
    .description = "any functions; all retries of one have the same result",
    .meta = "{\"model\": \"none\", \"own\": \"operations\","
            " \"retries\": {\"for\": \"forever\", \"same\": [\"value\"]}}",
    .checkers = "",
    .translate = retries_translate,
    .finish = retries_finish,
};
