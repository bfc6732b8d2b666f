/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/buf.h"
#include "base/json-get.h"
#include "systems/functions.h"
#include "workloads/by-hand.h"
#include "workloads/generator.h"

#define BY_HAND_LIST_MAX 4

/* Returns the name of the function that has this name or alias, or NULL. */
static const char *
by_hand_find(const char *capability, const char *word)
{
    const char *name;
    json_t *function;

    json_object_foreach (functions_of(capability), name, function) {
        if (strcmp(name, word) == 0 || json_get_is(function, "alias", word))
            return name;
    }
    return NULL;
}

bool
by_hand_has(const char *capability, const char *function)
{
    return by_hand_find(capability, function) != NULL;
}

static char *
by_hand_names(const json_t *function)
{
    CLEANUP(buf_release) struct buf names = {.max = 400};
    const char *name;
    json_t *type;

    json_object_foreach (json_object_get(function, "args"), name, type)
        buf_printf(&names, "%s%s", names.len == 0 ? "" : " ", name);
    return xstrdup(buf_text(&names));
}

const char *
by_hand_function(const char *capability, size_t i, char **ret_args)
{
    const char *name;
    json_t *function;

    json_object_foreach (functions_of(capability), name, function) {
        if (i-- > 0)
            continue;
        if (ret_args != NULL)
            *ret_args = by_hand_names(function);
        return name;
    }
    return NULL;
}

static int
by_hand_refuse(const char *capability, const char *function, struct error *err)
{
    CLEANUP(buf_release) struct buf names = {.max = 400};
    const char *name;

    for (size_t i = 0; (name = by_hand_function(capability, i, NULL)) != NULL;
         i++)
        buf_printf(&names, "%s%s", i == 0 ? "" : ", ", name);
    return error_set(err, ERROR_CONFIG,
                     "clients of '%s' have no '%s'; they have: %s", capability,
                     function, buf_text(&names));
}

/* ---- arguments ---- */

static bool
by_hand_whole_numbers(const json_t *list)
{
    const json_t *item;
    size_t i;

    json_array_foreach ((json_t *)list, i, item) {
        if (!json_is_integer(item))
            return false;
    }
    return json_array_size(list) > 0 &&
           json_array_size(list) <= BY_HAND_LIST_MAX;
}

static bool
by_hand_micro_operations(const json_t *list, const char *write)
{
    const json_t *item;
    size_t i;

    json_array_foreach ((json_t *)list, i, item) {
        const char *name = json_string_value(json_array_get(item, 0));
        const json_t *number = json_array_get(item, 2);

        if (json_array_size(item) != 3 || name == NULL ||
            !json_is_integer(json_array_get(item, 1)) ||
            !(strcmp(name, write) == 0
                  ? json_is_integer(number)
                  : strcmp(name, "r") == 0 && json_is_null(number)))
            return false;
    }
    return json_array_size(list) > 0 &&
           json_array_size(list) <= BY_HAND_LIST_MAX;
}

/* An id as it is printed, "#" and 32 digits, or the digits alone. */
static bool
by_hand_id(const json_t *given, struct value *ret)
{
    const char *text = json_string_value(given);

    ret->type = VALUE_ID;
    return text != NULL && id128_parse(text + (text[0] == '#'), &ret->id);
}

/* Only what is written may be below 0: objects and times are counted. */
static bool
by_hand_number(const char *key, const json_t *given)
{
    return json_is_integer(given) &&
           (json_integer_value(given) >= 0 || strcmp(key, "value") == 0 ||
            strcmp(key, "expected") == 0);
}

/* Returns why a value is not of a type of functions.yaml, or NULL. */
static const char *
by_hand_misfit(const char *type, const char *key, const json_t *given)
{
    bool number = by_hand_number(key, given);
    const char *not_number = json_is_integer(given)
                                 ? "not a whole number from 0"
                                 : "not a whole number";
    const struct {
        const char *type;
        bool fits;
        const char *otherwise;
    } types[] = {
        {"number", number, not_number},
        {"nullable", number || json_is_null(given), not_number},
        {"id", number, "no id"},
        {"numbers", by_hand_whole_numbers(given),
         "no list of 1 to 4 whole numbers, as [1,2]"},
        {"appends", by_hand_micro_operations(given, "append"),
         "no list as [[\"append\",0,5],[\"r\",0,null]]"},
        {"writes", by_hand_micro_operations(given, "w"),
         "no list as [[\"w\",0,5],[\"r\",0,null]]"},
        {"text", json_is_string(given), "no text, as x1"},
        {"token", json_is_integer(given) || json_is_string(given), "no token"},
        {"bundle",
         json_is_integer(given) || json_is_string(given) ||
             json_array_size(given) > 0,
         "no slot, nor a list of them"},
    };

    for (size_t i = 0; i < ARRAY_LEN(types); i++)
        if (strncmp(types[i].type, type, strcspn(type, "?")) == 0)
            return types[i].fits ? NULL : types[i].otherwise;
    return "of an unknown type";
}

/* Adds an argument to 'op'. Returns 0 if it is absent and may be. */
static int
by_hand_argument(const char *key, const char *type, const json_t *given,
                 struct arena *a, struct operation *op, struct error *err)
{
    struct error ignored = {0};
    struct value value = {0};
    const char *wrong = NULL;

    if (given == NULL && strchr(type, '?') != NULL)
        return 0;
    if (given == NULL)
        return error_set(err, ERROR_CONFIG, "'%s' needs %s=...", op->function,
                         key);
    if (strcmp(type, "id") != 0 || !by_hand_id(given, &value)) {
        wrong = by_hand_misfit(type, key, given);
        if (wrong == NULL && value_from_json(a, given, &value, &ignored) < 0)
            wrong = "too long";
    }
    if (wrong != NULL) {
        CLEANUP_FREE char *text = json_dumps(given, JSON_ENCODE_ANY);

        return error_set(err, ERROR_CONFIG, "%s: %.100s is %s", key,
                         text == NULL ? "that" : text, wrong);
    }
    fields_set(a, &op->args, key, value);
    return 1;
}

/* What a read asks for: the latest, or with "any" what the node has. */
static int
by_hand_claim(const json_t *args, struct arena *a, struct fields *ret,
              struct error *err)
{
    const char *claim = json_get_string(args, "claim");

    if (claim == NULL)
        claim = "linearizable";
    if (strcmp(claim, "linearizable") != 0 && strcmp(claim, "any") != 0)
        return error_set(err, ERROR_CONFIG, "claim: linearizable or any");
    fields_set_string(a, ret, "claim", claim);
    return json_object_get(args, "claim") != NULL;
}

int
by_hand_operation(const char *capability, const char *function,
                  const json_t *args, struct rng *rng, struct arena *a,
                  struct operation *ret, struct error *err)
{
    struct operation op = {.function = by_hand_find(capability, function)};
    json_t *entry, *type;
    const char *key;
    size_t taken = 0;
    int got = 0;

    if (op.function == NULL)
        return by_hand_refuse(capability, function, err);
    entry = json_object_get(functions_of(capability), op.function);
    op.mutation = !json_get_bool(entry, "reads");
    if (op.mutation)
        op.id = generator_fresh_id(rng);
    json_object_foreach (json_object_get(entry, "args"), key, type) {
        const json_t *given = json_object_get(args, key);

        /* "put" and "get" call the first argument "key". */
        if (given == NULL && taken == 0 &&
            json_object_get(entry, "alias") != NULL)
            given = json_object_get(args, "key");
        got =
            by_hand_argument(key, json_string_value(type), given, a, &op, err);
        if (got < 0)
            return -1;
        taken += (size_t)got;
    }
    if (!op.mutation && strcmp(op.function, "tick") != 0)
        got = by_hand_claim(args, a, &op.args, err);
    else
        got = 0;
    if (got < 0)
        return -1;
    taken += (size_t)got;
    if (taken != json_object_size(args)) {
        CLEANUP_FREE char *names = by_hand_names(entry);

        return error_set(err, ERROR_CONFIG, "'%s' takes only: %s", op.function,
                         names);
    }
    *ret = op;
    return 0;
}
