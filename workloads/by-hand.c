/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/buf.h"
#include "base/json-get.h"
#include "workloads/by-hand.h"
#include "workloads/generator.h"

#define BY_HAND_LIST_MAX 4

/*
 * Arguments are whole numbers, but for what stands before their name:
 *   #  an id, or a whole number     [  a list of whole numbers
 *   ?  a whole number or null       ~  a token; may be left out
 *   {  micro-operations: ["append", key, number] or ["r", key, null]
 *   <  the same with "w" for "append"   $  a text
 */
#define BY_HAND_MARKS "#[?~{<$"

static const struct by_hand {
    const char *capability, *function;
    bool mutation;
    const char *args;
    const char *word; /* "put", "get"; NULL: none */
} by_hand_all[] = {
    {"register", "read", false, "key", "get"},
    {"register", "write", true, "key value", "put"},
    {"register", "cas", true, "key expected value", NULL},
    {"register", "delete", true, "key", NULL},
    {"block", "get_block", false, "block", "get"},
    {"block", "write", true, "block value", "put"},
    {"block", "cas", true, "block expected value", NULL},
    {"block", "tick", false, "slot", NULL},
    {"allocator", "create_resource", true, "resource", NULL},
    {"allocator", "reserve", true, "resource holder ttl", NULL},
    {"allocator", "reserve_bundle", true, "[resources holder ttl", NULL},
    {"allocator", "confirm", true, "#lease holder epoch", NULL},
    {"allocator", "release", true, "#lease holder epoch", NULL},
    {"allocator", "revoke", true, "#lease", NULL},
    {"allocator", "reclaim", true, "#lease", NULL},
    {"allocator", "get_resource", false, "resource", NULL},
    {"allocator", "get_lease", false, "#lease", NULL},
    {"allocator", "tick", false, "slot", NULL},
    {"quota", "create_bucket", true, "bucket limit initial refill", NULL},
    {"quota", "debit", true, "bucket amount", NULL},
    {"quota", "get_bucket", false, "bucket", NULL},
    {"quota", "tick", false, "slot", NULL},
    {"pool", "create_pool", true, "pool total", NULL},
    {"pool", "place_hold", true, "pool hold quantity deadline", NULL},
    {"pool", "confirm_hold", true, "hold", NULL},
    {"pool", "release_hold", true, "hold", NULL},
    {"pool", "expire_hold", true, "hold", NULL},
    {"pool", "get_pool", false, "pool", NULL},
    {"pool", "get_hold", false, "hold", NULL},
    {"pool", "tick", false, "slot", NULL},
    {"lock", "acquire", true, "lock ttl_ms", NULL},
    {"lock", "release", true, "lock ~token", NULL},
    {"lease", "acquire", true, "lock owner ttl_ms", NULL},
    {"lease", "renew", true, "lock owner ~token", NULL},
    {"lease", "release", true, "lock owner ~token", NULL},
    {"locked_register", "acquire", true, "lock ttl_ms", NULL},
    {"locked_register", "release", true, "lock ~token", NULL},
    {"locked_register", "read", false, "key", "get"},
    {"locked_register", "cas", true, "key ?expected value lock ~token", NULL},
    {"kv", "get", false, "key", "get"},
    {"kv", "put", true, "key $value", "put"},
    {"kv", "append", true, "key $value", NULL},
    {"kv", "delete", true, "key", NULL},
    {"append", "txn", true, "{value", NULL},
    {"rw", "txn", true, "<value", NULL},
    {"set", "add", true, "key value", "put"},
    {"set", "read", false, "key", "get"},
    {"watch", "write", true, "{value", NULL},
    {"watch", "watch", false, "{value", NULL},
    {"bank", "transfer", true, "?from to amount", NULL},
    {"bank", "read", false, "", NULL},
    {"queue", "enqueue", true, "key value", "put"},
    {"queue", "dequeue", true, "key", "get"},
    {"queue", "drain", false, "key", NULL},
    {"unique_ids", "generate", true, "", NULL},
    {"counter", "add", true, "key value", "put"},
    {"counter", "read", false, "key", "get"},
    {"slots", "allocate", true, "", NULL},
    {"slots", "free", true, "value", NULL},
    {"log", "send", true, "key value", "put"},
    {"log", "poll", false, "key offset", NULL},
    {"monotonic", "inc", true, "counter", NULL},
    {"monotonic", "read", false, "", NULL},
    {"long_fork", "txn", true, "<value", NULL},
};

static const struct by_hand *
by_hand_find(const char *capability, const char *function)
{
    for (size_t i = 0; i < ARRAY_LEN(by_hand_all); i++) {
        const struct by_hand *h = &by_hand_all[i];

        if (strcmp(h->capability, capability) == 0 &&
            (strcmp(h->function, function) == 0 ||
             (h->word != NULL && strcmp(h->word, function) == 0)))
            return h;
    }
    return NULL;
}

bool
by_hand_has(const char *capability, const char *function)
{
    return by_hand_find(capability, function) != NULL;
}

/* Without the marks of types. */
static char *
by_hand_names(const char *args)
{
    char *names = xstrdup(args), *to = names;

    for (; *args != '\0'; args++)
        if (strchr(BY_HAND_MARKS, *args) == NULL)
            *to++ = *args;
    *to = '\0';
    return names;
}

const char *
by_hand_function(const char *capability, size_t i, char **ret_args)
{
    for (size_t at = 0; at < ARRAY_LEN(by_hand_all); at++) {
        if (strcmp(by_hand_all[at].capability, capability) != 0 || i-- > 0)
            continue;
        if (ret_args != NULL)
            *ret_args = by_hand_names(by_hand_all[at].args);
        return by_hand_all[at].function;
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

/* What is wrong with it, NULL: nothing. */
static const char *
by_hand_value(char kind, const char *key, const json_t *given, struct arena *a,
              struct value *ret)
{
    struct error ignored;

    if (kind == '#' && by_hand_id(given, ret))
        return NULL;
    if (kind == '[' && !by_hand_whole_numbers(given))
        return "no list of 1 to 4 whole numbers, as [1,2]";
    if (kind == '{' && !by_hand_micro_operations(given, "append"))
        return "no list as [[\"append\",0,5],[\"r\",0,null]]";
    if (kind == '<' && !by_hand_micro_operations(given, "w"))
        return "no list as [[\"w\",0,5],[\"r\",0,null]]";
    if (kind == '$' && !json_is_string(given))
        return "no text, as x1";
    if (kind == '~' && !json_is_integer(given) && !json_is_string(given))
        return "no token";
    if (strchr("[{<$~", kind) == NULL && !by_hand_number(key, given) &&
        !(kind == '?' && json_is_null(given)))
        return kind == '#' ? "no id" : "no whole number from 0";
    return value_from_json(a, given, ret, &ignored) < 0 ? "too long" : NULL;
}

/* Before 'put' and 'get' know what a key is called here. */
static const json_t *
by_hand_given(const json_t *args, const char *key, bool first)
{
    const json_t *given = json_object_get(args, key);

    return given == NULL && first ? json_object_get(args, "key") : given;
}

/* One word of h->args, and what was given for it. */
static int
by_hand_argument(const struct by_hand *h, const char *word, size_t len,
                 const json_t *args, struct arena *a, struct fields *ret,
                 struct error *err)
{
    char kind = strchr(BY_HAND_MARKS, word[0]) == NULL ? ' ' : word[0];
    size_t skip = kind == ' ' ? 0 : 1;
    char *key = arena_printf(a, "%.*s", (int)(len - skip), word + skip);
    const json_t *given =
        by_hand_given(args, key, h->word != NULL && word == h->args);
    struct value value = {0};
    const char *wrong;

    if (given == NULL && kind == '~')
        return 0;
    if (given == NULL)
        return error_set(err, ERROR_CONFIG, "'%s' needs %s=...", h->function,
                         key);
    wrong = by_hand_value(kind, key, given, a, &value);
    if (wrong != NULL) {
        CLEANUP_FREE char *text = json_dumps(given, JSON_ENCODE_ANY);

        return error_set(err, ERROR_CONFIG, "%s: %.100s is %s", key,
                         text == NULL ? "that" : text, wrong);
    }
    fields_set(a, ret, key, value);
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
    const struct by_hand *h = by_hand_find(capability, function);
    struct operation op = {0};
    size_t taken = 0;
    int got = 0;

    if (h == NULL)
        return by_hand_refuse(capability, function, err);
    op.function = h->function;
    op.mutation = h->mutation;
    if (op.mutation)
        op.id = generator_fresh_id(rng);
    for (const char *word = h->args; *word != '\0';) {
        size_t len = strcspn(word, " ");

        got = by_hand_argument(h, word, len, args, a, &op.args, err);
        if (got < 0)
            return -1;
        taken += (size_t)got;
        word += len + strspn(word + len, " ");
    }
    if (!op.mutation && strcmp(op.function, "tick") != 0)
        got = by_hand_claim(args, a, &op.args, err);
    else
        got = 0;
    if (got < 0)
        return -1;
    taken += (size_t)got;
    if (taken != json_object_size(args)) {
        CLEANUP_FREE char *names = by_hand_names(h->args);

        return error_set(err, ERROR_CONFIG, "'%s' takes only: %s", h->function,
                         names);
    }
    *ret = op;
    return 0;
}
