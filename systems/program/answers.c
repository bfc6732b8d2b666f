/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Many stores keep texts, and their clients hand over what they got: "7" for
 * the 7 that was written.  Values of workloads are whole numbers, so that this
 * is the number; what a system makes itself (tokens, ids) stays as it is.
 *
 * Models pass over a read without a value, so a client that forgets it would
 * test nothing.  Such an answer means "empty", or is refused.
 *
 * The code "refused" says in every workload that the system declined, and that
 * nothing happened. A result that may say so in other words is an error of the
 * client, because a workload would take it for a grant.
 */
#include "config.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/json-get.h"
#include "base/program/denials.h"
#include "base/text/redact.h"
#include "systems/functions.h"
#include "systems/own.h"
#include "systems/program/program.h"

/* As JSON writes it: no sign, no zero, no blank too much. */
static bool
answers_number(const char *text, size_t len, int64_t *ret)
{
    size_t sign = len > 0 && text[0] == '-';
    char digits[21] = "", *end;

    if (len <= sign || len >= sizeof(digits) ||
        (text[sign] == '0' && len > 1) ||
        strspn(text + sign, "0123456789") < len - sign)
        return false;
    memcpy(digits, text, len);
    errno = 0;
    *ret = strtoll(digits, &end, 10);
    return errno == 0 && *end == '\0';
}

static struct value
answers_take(struct arena *a, const struct value *v)
{
    struct value taken = *v, *items;

    if (v->type == VALUE_STRING &&
        answers_number(v->string.text, v->string.len, &taken.integer)) {
        taken.type = VALUE_INT;
        return taken;
    }
    if (v->type != VALUE_LIST)
        return *v;
    items = arena_alloc(a, (v->list.count + 1) * sizeof(*items));
    for (size_t i = 0; i < v->list.count; i++)
        items[i] = answers_take(a, &v->list.items[i]);
    taken.list.items = items;
    return taken;
}

/* The same micro-operations, but for what reads saw. */
static bool
answers_repeat(const struct value *asked, const struct value *answer)
{
    if (answer != NULL &&
        (answer->type != VALUE_LIST || answer->list.count != asked->list.count))
        return false;
    for (size_t i = 0; i < asked->list.count; i++) {
        const struct value *q = asked->list.items[i].list.items;
        const struct value *a = answer == NULL ? NULL : &answer->list.items[i];
        bool reads = q[2].type == VALUE_NULL;

        if (a == NULL ? reads
                      : a->type != VALUE_LIST || a->list.count != 3 ||
                            !value_equal(&q[1], &a->list.items[1]) ||
                            (!reads && !value_equal(&q[2], &a->list.items[2])))
            return false;
    }
    return true;
}

static bool
answers_reads(const char *capability, const struct operation *op,
              const char *of)
{
    return capability != NULL && strcmp(capability, of) == 0 &&
           strcmp(op->function, "read") == 0;
}

/* Whether the answer to 'op' is wrong without the key 'value'. An empty set,
 * counter or queue may omit it, unless the data is under another key. */
static bool
answers_needs_value(const char *capability, const struct operation *op,
                    const struct fields *result)
{
    if (answers_reads(capability, op, "register") ||
        answers_reads(capability, op, "locked_register") ||
        answers_reads(capability, op, "monotonic") ||
        strcmp(op->function, "inc") == 0 || strcmp(op->function, "send") == 0 ||
        strcmp(op->function, "poll") == 0 || strcmp(op->function, "get") == 0 ||
        strcmp(op->function, "generate") == 0)
        return true;
    if (strcmp(op->function, "read") != 0 &&
        strcmp(op->function, "dequeue") != 0 &&
        strcmp(op->function, "drain") != 0)
        return false;
    for (size_t i = 0; i < result->count; i++) {
        const struct field *f = &result->items[i];

        if (strncasecmp(f->key, "val", 3) == 0 ||
            (f->value.type == VALUE_LIST && f->value.list.count > 0))
            return true;
    }
    return false;
}

/* Adds [counter, null] for each counter that the read lacks. */
static struct value
answers_all_counters(struct arena *a, const struct value *read, int64_t count)
{
    size_t known = read == NULL ? 0 : read->list.count, all = known;
    struct value *items =
        arena_alloc(a, (known + (size_t)count + 1) * sizeof(*items));

    for (size_t i = 0; i < known; i++)
        items[i] = read->list.items[i];
    for (int64_t counter = 0; counter < count; counter++) {
        struct value *pair = arena_alloc(a, 2 * sizeof(*pair));
        bool found = false;

        pair[0] = (struct value){.type = VALUE_INT, .integer = counter};
        pair[1] = (struct value){.type = VALUE_NULL};
        for (size_t i = 0; !found && i < known; i++)
            found = items[i].type == VALUE_LIST && items[i].list.count > 0 &&
                    value_equal(items[i].list.items, pair);
        if (!found)
            items[all++] = (struct value){.type = VALUE_LIST,
                                          .list = {.items = pair, .count = 2}};
    }
    return (struct value){.type = VALUE_LIST,
                          .list = {.items = items, .count = all}};
}

/* Returns the field by which a mutation's result says that it failed, or NULL.
 */
static const char *
answers_find_denial(const char *function, const struct fields *result)
{
    for (size_t i = 0; i < result->count; i++) {
        const char *name = result->items[i].key;
        const struct value *v = &result->items[i].value;

        if (v->type == VALUE_INT && v->integer == 0 &&
            denial_is_flag(function, name, false))
            return name;
        if (v->type == VALUE_BOOL
                ? denial_is_flag(function, name, v->boolean) ||
                      (!v->boolean && strcmp(name, "value") == 0)
                : denial_is_word(name, fields_text(result, name)))
            return name;
    }
    return fields_text(result, "error")[0] != '\0' ? "error" : NULL;
}

/* A function that has no result for a refusal fails, for good. */
static void
answers_refuse(const json_t *function, struct arena *a,
               struct attempt_result *r)
{
    if (json_get_bool(function, "exhausts")) {
        fields_set(a, &r->fields, "value", (struct value){.type = VALUE_NULL});
    } else if (!json_get_is(function, "refusal", "refused") &&
               !json_get_bool(function, "refusable")) {
        r->kind = EVENT_FAIL;
        r->error = "declined";
        r->again = r->duplicate = false;
        r->fields = (struct fields){0};
    }
}

/* The reference replica's API has its own codes, and so may a user's workload
 * without a model. */
static bool
answers_have_stock_codes(const char *capability, const json_t *own)
{
    const char *name = own != NULL ? own_model(own) : capability;

    return name != NULL && (json_object_get(functions_stock(), name) != NULL ||
                            (own != NULL && functions_of(name) == NULL));
}

const char *
program_take_code(const char *capability, const json_t *own,
                  const struct operation *op, struct arena *a,
                  struct attempt_result *r)
{
    const json_t *function;
    const char *code = "ok", *denial;
    bool compares;

    if (!answers_have_stock_codes(capability, own))
        return NULL;
    function = json_get_path(functions_stock(), capability, op->function);
    compares = own != NULL || json_get_is(function, "refusal", "mismatch");
    if (fields_get(&r->fields, "code") != NULL &&
        fields_get(&r->fields, "code")->type != VALUE_NULL &&
        !fields_string(&r->fields, "code", &code))
        return "its 'code' must be a string, such as 'ok' or 'refused'";
    if (strcmp(code, "refused") == 0) {
        if (own == NULL)
            answers_refuse(function, a, r);
        return NULL;
    }
    if (compares && strcmp(code, "value_mismatch") == 0)
        return NULL;
    if (strcmp(code, "ok") != 0) {
        char *shown = arena_strdup(a, code);

        redact_value(shown, strlen(shown));
        return arena_printf(a,
                            "'%s' has no code '%.60s'; return 'ok'%s or "
                            "'refused'",
                            op->function, shown,
                            compares ? ", 'value_mismatch'" : "");
    }
    denial = own == NULL && op->mutation
                 ? answers_find_denial(op->function, &r->fields)
                 : NULL;
    return denial == NULL
               ? NULL
               : arena_printf(a,
                              "its result's '%s' contradicts the outcome 'ok'; "
                              "a refusal is {\"code\": \"refused\"}",
                              denial);
}

const char *
program_take_value(const char *capability, const struct operation *op,
                   struct arena *a, struct fields *result)
{
    const struct value *asked = fields_get(&op->args, "value");
    const struct value *value = fields_get(result, "value");

    if (value == NULL && answers_needs_value(capability, op, result))
        return "its 'result' must have the key 'value' (null for a key that "
               "was never written)";
    if (value != NULL && strcmp(op->function, "generate") != 0)
        fields_set(a, result, "value", answers_take(a, value));
    value = fields_get(result, "value");
    if (value != NULL && value->type == VALUE_NULL)
        value = NULL;
    if (asked != NULL && asked->type == VALUE_LIST &&
        !answers_repeat(asked, value))
        return "its 'value' must repeat each micro-operation, with what was "
               "read";
    if (value == NULL && answers_reads(capability, op, "bank"))
        return "its 'value' must be a list of [account, balance]";
    if (answers_reads(capability, op, "monotonic") &&
        (value == NULL || value->type == VALUE_LIST))
        fields_set(a, result, "value",
                   answers_all_counters(a, value,
                                        fields_number(&op->args, "counters")));
    if (value == NULL && answers_reads(capability, op, "counter"))
        fields_set_int(a, result, "value", 0);
    if (value == NULL && answers_reads(capability, op, "set"))
        fields_set(a, result, "value", (struct value){.type = VALUE_LIST});
    return NULL;
}

const char *
program_check_own_value(const json_t *declaration, const struct operation *op,
                        const struct fields *result)
{
    return own_model(declaration) != NULL && !op->mutation &&
                   fields_get(result, "value") == NULL
               ? "its 'result' must have the key 'value', which the model reads"
               : NULL;
}
