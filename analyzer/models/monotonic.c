/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Values that only grow, in the workloads that are called monotonic, and what
 * an oracle of timestamps hands out:
 *
 *   inc 3, answered {3 17}      increments a key, and tells its value
 *   read {3 nil 4 nil}, {3 17 4 9}
 *   generate, answered 105      a timestamp
 *   add, answered {:val 7 ...}  a row with a value greater than all before;
 *   read, answered [{:val 7 ...} ...]   and all rows by their timestamps
 *
 * Reads may be of several keys, so there is no step: exact engines only.
 */
#include "config.h"

#include "analyzer/calls/access.h"
#include "analyzer/calls/decode.h"
#include "analyzer/engines/engine.h"
#include "analyzer/formats/names.h"
#include "analyzer/models/registry.h"

/* A key that was never written: below everything. */
static bool
monotonic_value(struct calls *c, const struct tree *t, uint32_t *ret)
{
    int64_t n;

    if (tree_is_nil(t)) {
        *ret = VALUE_NIL;
        return true;
    }
    if (!tree_whole(t, &n)) {
        return false;
    }
    *ret = value_of_int(c, n);
    return true;
}

/* The value of a row; NULL: it is none. */
static const struct tree *
monotonic_row(const struct tree *t)
{
    const struct tree *value = tree_get(t, "val");

    return value != NULL ? value : tree_get(t, "value");
}

static bool
monotonic_has_pairs(const struct tree *answer)
{
    return answer->kind == TREE_LIST && answer->count > 0 &&
           tree_is_pair(&answer->items[0]);
}

/* One number, {key number ...} or [[key number] ...]. */
static bool
monotonic_values(struct calls *c, const struct tree *answer,
                 struct model_words *w)
{
    uint32_t value;

    if (answer->kind != TREE_MAP && !monotonic_has_pairs(answer)) {
        model_words_add(w, VALUE_ABSENT);
        if (!monotonic_value(c, answer, &value)) {
            return false;
        }
        model_words_add(w, value);
        return true;
    }
    for (uint32_t i = 0; i < answer->count; i++) {
        const struct tree *pair =
            answer->kind == TREE_MAP          ? &answer->items[2 * i]
            : tree_is_pair(&answer->items[i]) ? answer->items[i].items
                                              : NULL;

        if (pair == NULL || !monotonic_value(c, &pair[1], &value)) {
            return false;
        }
        model_words_add(w, value_number(c, &pair[0]));
        model_words_add(w, value);
    }
    return true;
}

static bool
monotonic_scan(struct calls *c, const struct tree *rows, struct model_words *w)
{
    for (uint32_t i = 0; i < rows->count; i++) {
        const struct tree *value = monotonic_row(&rows->items[i]);
        uint32_t number;

        if (value == NULL || !monotonic_value(c, value, &number)) {
            return false;
        }
        model_words_add(w, number);
    }
    return true;
}

static enum decoded
monotonic_decode(struct calls *c, const struct record *invoke,
                 const struct record *end, struct call *ret, struct error *err)
{
    static const struct function_alias aliases[] = {
        {"inc", MONOTONIC_INCREMENT},
        {"generate", MONOTONIC_INCREMENT},
        {"next", MONOTONIC_INCREMENT},
        {"timestamp", MONOTONIC_INCREMENT},
        {"get-timestamp", MONOTONIC_INCREMENT},
        {"get-ts", MONOTONIC_INCREMENT},
        {"ts", MONOTONIC_INCREMENT},
        {"tso", MONOTONIC_INCREMENT},
        {NULL, 0},
    };
    CLEANUP(model_words_release) struct model_words w = {0};
    bool good;

    if (!model_named_function(c, invoke, aliases, &ret->function)) {
        return model_unknown_function(c, invoke, err);
    }
    model_record_key(c, invoke, ret);
    if (model_ended(end) != ENDED_OK || tree_is_nil(end->value)) {
        return DECODED_DROP; /* no value is known */
    }
    /* A map repeats the keys that were asked for. */
    ret->used |= USED_ANSWER | (end->value->kind == TREE_MAP ||
                                        monotonic_has_pairs(end->value)
                                    ? USED_VALUE
                                    : 0);
    if (ret->function == MONOTONIC_READ && end->value->kind == TREE_LIST &&
        !monotonic_has_pairs(end->value)) {
        ret->function = MONOTONIC_SCAN;
        good = monotonic_scan(c, end->value, &w);
    } else if (ret->function == MONOTONIC_ADD) {
        good = monotonic_row(end->value) != NULL &&
               monotonic_value(c, monotonic_row(end->value), &ret->a);
    } else {
        good = monotonic_values(c, end->value, &w);
    }
    ret->list = model_words_list(c, &w);
    return good ? DECODED_CALL
                : model_bad_value(c, end, "it answers no whole numbers", err);
}

static void
monotonic_describe(const struct calls *c, uint32_t call, struct buf *out)
{
    const uint32_t *list = call_list(c, call);

    buf_puts(out, c->model->functions[c->function[call]]);
    model_words_key(c, call, out);
    if (c->function[call] == MONOTONIC_SCAN) {
        buf_puts(out, ": the log");
        model_words_contents(c, list, call_list_count(c, call), out);
        return;
    }
    buf_puts(out, ":");
    if (c->function[call] == MONOTONIC_ADD) {
        buf_puts(out, " ");
        model_words_value(c, c->a[call], out);
        return;
    }
    for (uint32_t i = 0; i + 1 < call_list_count(c, call); i += 2) {
        buf_puts(out, i == 0 ? " " : ", ");
        if (list[i] != VALUE_ABSENT) {
            model_words_value(c, list[i], out);
            buf_puts(out, " is ");
        }
        model_words_value(c, list[i + 1], out);
    }
}

static const char *const monotonic_functions[] = {[MONOTONIC_INCREMENT] =
                                                      "increment",
                                                  [MONOTONIC_READ] = "read",
                                                  [MONOTONIC_ADD] = "add",
                                                  [MONOTONIC_SCAN] = "scan",
                                                  NULL};

static const struct engine_ops *const monotonic_exact[] = {&engine_monotonic,
                                                           NULL};

const struct model_ops model_monotonic = {
    .name = "monotonic",
    .description = "values that only grow: increments, timestamps, logs",
    .expects = "No transaction sees a counter go back.",
    .functions = monotonic_functions,
    .pairs = true,
    .issues = true,
    .decode = monotonic_decode,
    .access = access_monotonic,
    .describe = monotonic_describe,
    .exact = monotonic_exact,
};
