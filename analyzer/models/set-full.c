/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A set of which reads may lag, but which loses nothing: what was once there
 * stays.  A guarantee over the whole history, so exact engines only.
 */
#include "config.h"

#include "analyzer/calls/access.h"
#include "analyzer/calls/decode.h"
#include "analyzer/engines/engine.h"
#include "analyzer/models/registry.h"

static enum decoded
set_full_decode(struct calls *c, const struct record *invoke,
                const struct record *end, struct call *ret, struct error *err)
{
    static const struct function_alias aliases[] = {
        {"broadcast", SET_FULL_ADD},
        {"insert", SET_FULL_ADD},
        {"write", SET_FULL_ADD},
        {"get", SET_FULL_READ},
        {NULL, 0},
    };
    CLEANUP(model_words_release) struct model_words w = {0};

    if (!model_named_function(c, invoke, aliases, &ret->function)) {
        return model_unknown_function(c, invoke, err);
    }
    model_record_key(c, invoke, ret);
    ret->used |= ret->function == SET_FULL_ADD ? USED_VALUE : USED_ANSWER;
    if (ret->function == SET_FULL_ADD) {
        if (tree_is_nil(invoke->value)) {
            return model_bad_value(c, invoke, "no element is named", err);
        }
        ret->a = model_value_passed(c, invoke, invoke->value);
        /* False: it was there already, or it was refused. */
        if (model_ended(end) == ENDED_OK && end->value->kind == TREE_BOOL) {
            ret->used |= USED_ANSWER;
            return end->value->truth ? DECODED_CALL : DECODED_OPEN;
        }
        return model_plain_end(end);
    }
    if (model_ended(end) != ENDED_OK || tree_is_nil(end->value)) {
        return DECODED_DROP;
    }
    if (end->value->kind != TREE_LIST) {
        return model_bad_value(c, end, "a read answers no list", err);
    }
    for (uint32_t i = 0; i < end->value->count; i++) {
        if (tree_is_nil(&end->value->items[i])) {
            if (set_read_nil(c, end, err) == DECODED_ERROR) {
                return DECODED_ERROR;
            }
            continue;
        }
        /* Where a read asks with [key nil], pairs are no batches. */
        model_words_add(
            &w, tree_is_pair(invoke->value)
                    ? value_number(c, &end->value->items[i])
                    : model_value_passed(c, end, &end->value->items[i]));
    }
    ret->list = model_words_list(c, &w);
    return DECODED_CALL;
}

static void
set_full_describe(const struct calls *c, uint32_t call, struct buf *out)
{
    buf_puts(out, c->model->functions[c->function[call]]);
    model_words_key(c, call, out);
    if (c->function[call] == SET_FULL_READ) {
        buf_puts(out, ": the set");
        model_words_contents(c, call_list(c, call), call_list_count(c, call),
                             out);
        return;
    }
    buf_puts(out, " ");
    model_words_value(c, c->a[call], out);
    model_words_result(c, call, out);
}

static const char *const set_full_functions[] = {
    [SET_FULL_ADD] = "add", [SET_FULL_READ] = "read", NULL};

static const struct engine_ops *const set_full_exact[] = {&engine_set_full,
                                                          NULL};

const struct model_ops model_set_full = {
    .name = "set-full",
    .description = "a set that loses no element once it was seen",
    .expects = "No acknowledged or observed element is lost.",
    .functions = set_full_functions,
    .mute = 1u << SET_FULL_ADD,
    .pairs = true,
    .pairs_in_answers = true,
    .decode = set_full_decode,
    .access = access_set_full,
    .describe = set_full_describe,
    .exact = set_full_exact,
};
