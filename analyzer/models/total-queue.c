/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A queue in any order that loses nothing and makes nothing up: what goes in
 * comes out.  A guarantee over the whole history, so exact engines only.
 */
#include "config.h"

#include "analyzer/calls/access.h"
#include "analyzer/calls/decode.h"
#include "analyzer/engines/engine.h"
#include "analyzer/models/registry.h"

/* Keeps what a drain had received before it broke off. A list of mixed types is
 * an error's description. */
static void
total_queue_decode_partial(struct calls *c, const struct tree *all,
                           struct call *ret)
{
    CLEANUP(model_words_release) struct model_words w = {0};

    for (uint32_t i = 0; i < all->count; i++) {
        if (all->items[i].kind != all->items[0].kind)
            return;
        model_words_add(&w, value_number(c, &all->items[i]));
    }
    ret->list = model_words_list(c, &w);
    if (ret->list != 0)
        c->remark = "the values of an indeterminate drain may be delivered "
                    "again, so they do not count as duplicates";
}

static enum decoded
total_queue_decode_drain(struct calls *c, const struct record *end,
                         struct call *ret, struct error *err)
{
    CLEANUP(model_words_release) struct model_words w = {0};

    if (end != NULL && end->type == RECORD_INFO &&
        end->value->kind == TREE_LIST) {
        total_queue_decode_partial(c, end->value, ret);
    }
    /* What a drain without an answer took is not known. */
    if (model_ended(end) != ENDED_OK) {
        return model_plain_end(end);
    }
    /* Jepsen's drain records its dequeues as operations of their own. */
    if (tree_is(end->value, "exhausted")) {
        return DECODED_CALL;
    }
    if (!tree_is_nil(end->value) && end->value->kind != TREE_LIST) {
        return model_bad_value(
            c, end, "a drain answers no list, and not 'exhausted'", err);
    }
    for (uint32_t i = 0; !tree_is_nil(end->value) && i < end->value->count;
         i++) {
        model_words_add(&w, model_value_passed(c, end, &end->value->items[i]));
    }
    ret->list = model_words_list(c, &w);
    return DECODED_CALL;
}

static enum decoded
total_queue_decode(struct calls *c, const struct record *invoke,
                   const struct record *end, struct call *ret,
                   struct error *err)
{
    uint8_t function;

    if (model_named_function(c, invoke, NULL, &function) &&
        function == TOTAL_QUEUE_DRAIN) {
        ret->function = function;
        ret->used = USED_ANSWER;
        model_record_key(c, invoke, ret);
        return total_queue_decode_drain(c, end, ret, err);
    }
    return queue_decode(c, invoke, end, ret, err);
}

static void
total_queue_describe(const struct calls *c, uint32_t call, struct buf *out)
{
    if (c->function[call] != TOTAL_QUEUE_DRAIN ||
        c->complete[call] == CALL_OPEN) {
        queue_describe(c, call, out);
        return;
    }
    buf_puts(out, "drain");
    model_words_key(c, call, out);
    buf_puts(out, ": what came out");
    model_words_contents(c, call_list(c, call), call_list_count(c, call), out);
}

static const char *const total_queue_functions[] = {
    [TOTAL_QUEUE_ENQUEUE] = "enqueue",
    [TOTAL_QUEUE_DEQUEUE] = "dequeue",
    [TOTAL_QUEUE_DRAIN] = "drain",
    NULL};

static const struct engine_ops *const total_queue_exact[] = {
    &engine_total_queue, NULL};

#define TOTAL_QUEUE(its_name, its_description)                                 \
    {                                                                          \
        .name = its_name, .description = its_description,                      \
        .expects = "Each acknowledged message is delivered.",                  \
        .functions = total_queue_functions, .mute = 1u << TOTAL_QUEUE_ENQUEUE, \
        .pairs = true, .decode = total_queue_decode, .access = access_queue,   \
        .prepare = queue_prepare, .describe = total_queue_describe,            \
        .exact = total_queue_exact,                                            \
    }

const struct model_ops model_total_queue =
    TOTAL_QUEUE("total-queue", "what is put in comes out once, in any order");

const struct model_ops model_queue_repeats =
    TOTAL_QUEUE("total-queue:at-least-once",
                "what is put in comes out, in any order, perhaps repeatedly");
