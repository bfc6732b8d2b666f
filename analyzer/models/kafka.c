/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Logs of messages that are told by offsets, as Jepsen's and Maelstrom's
 * workload "kafka" drives them:
 *
 *   send  [[:send 5 17]]        answered [[:send 5 [2 17]]]
 *   poll  [[:poll]]             answered [[:poll {5 [[2 17] [3 18]]}]]
 *   txn   both; assign, subscribe [5 6]: what is polled from now on
 *
 * Ordeal's workload "log" names the key, and each poll its first offset:
 *
 *   send  key 5, value 17       answered 2
 *   poll  key 5, offset 2       answered [[2 17] [3 18]]
 *
 * A guarantee over the whole history, so exact engines only.
 */
#include "config.h"

#include <string.h>

#include "analyzer/calls/access.h"
#include "analyzer/calls/decode.h"
#include "analyzer/engines/engine.h"
#include "analyzer/models/registry.h"

static void
kafka_add(struct calls *c, struct model_words *w, uint32_t kind,
          const struct tree *key, const struct tree *offset,
          const struct tree *value)
{
    model_words_add(w, kind);
    model_words_add(w, value_number(c, key));
    model_words_add(w, offset == NULL || tree_is_nil(offset)
                           ? VALUE_ABSENT
                           : value_number(c, offset));
    model_words_add(w, model_value_or_nil(c, value));
}

/* [[offset value] ...] of one key. */
static bool
kafka_polled(struct calls *c, const struct tree *key,
             const struct tree *messages, struct model_words *w)
{
    if (messages->kind != TREE_LIST) {
        return tree_is_nil(messages);
    }
    for (uint32_t i = 0; i < messages->count; i++) {
        const struct tree *m = &messages->items[i];

        if (!tree_is_pair(m)) {
            return false;
        }
        kafka_add(c, w, KAFKA_POLLED, key, &m->items[0], &m->items[1]);
    }
    return true;
}

static bool
kafka_operation(struct calls *c, const struct tree *op, bool answered,
                struct model_words *w)
{
    const struct tree *f = tree_item(op, 0), *a = tree_item(op, 1);
    const struct tree *value = tree_item(op, 2);

    if (tree_is(f, "poll")) {
        for (uint32_t i = 0; a != NULL && a->kind == TREE_MAP && i < a->count;
             i++) {
            if (!kafka_polled(c, &a->items[2 * i], &a->items[2 * i + 1], w)) {
                return false;
            }
        }
        return a == NULL || a->kind == TREE_MAP || tree_is_nil(a);
    }
    if (!tree_is(f, "send") || a == NULL || value == NULL ||
        tree_item(op, 3) != NULL) {
        return false;
    }
    if (answered && tree_is_pair(value)) {
        kafka_add(c, w, KAFKA_SENT, a, &value->items[0], &value->items[1]);
    } else {
        kafka_add(c, w, KAFKA_SENT, a, NULL, value);
    }
    return true;
}

static bool
kafka_is_plain(const struct record *invoke)
{
    return invoke->key != NULL && invoke->value->kind != TREE_LIST &&
           strcmp(invoke->function, "txn") != 0;
}

static enum decoded
kafka_decode_plain(struct calls *c, const struct record *invoke,
                   const struct record *end, struct call *ret,
                   struct error *err)
{
    const struct tree *answer =
        model_ended(end) == ENDED_OK ? end->value : NULL;
    const struct tree *from = tree_get(invoke->value, "offset");
    CLEANUP(model_words_release) struct model_words w = {0};
    bool good = true;
    int64_t offset;

    ret->used |= USED_ANSWER;
    if (strcmp(invoke->function, "send") == 0) {
        good = answer == NULL || tree_whole(answer, &offset);
        kafka_add(c, &w, KAFKA_SENT, invoke->key, answer, invoke->value);
    } else if (answer != NULL) {
        if (from != NULL) {
            kafka_add(c, &w, KAFKA_SEEK, invoke->key, from, NULL);
        }
        good = kafka_polled(c, invoke->key, answer, &w);
        if (from != NULL && invoke->final) {
            kafka_add(c, &w, KAFKA_END, invoke->key, NULL, NULL);
        }
    }
    ret->list = model_words_list(c, &w);
    if (!good) {
        return model_bad_value(c, end,
                               "a send returns its offset, and a poll "
                               "[[offset value] ...]",
                               err);
    }
    ret->function = model_ended(end) == ENDED_FAIL ? KAFKA_FAILED : KAFKA_TXN;
    return model_ended(end) == ENDED_OPEN ? DECODED_OPEN : DECODED_CALL;
}

static enum decoded
kafka_decode_txn(struct calls *c, const struct record *invoke,
                 const struct record *end, struct call *ret, struct error *err)
{
    /* One that is of unknown outcome may tell, too, what it sent and saw. */
    bool told = end != NULL && end->type != RECORD_FAIL &&
                end->value->kind == TREE_LIST;
    const struct record *r = told ? end : invoke;
    CLEANUP(model_words_release) struct model_words w = {0};
    bool good = r->value->kind == TREE_LIST;

    for (uint32_t i = 0; good && i < r->value->count; i++) {
        good = kafka_operation(c, &r->value->items[i], told, &w);
    }
    ret->list = model_words_list(c, &w);
    if (!good) {
        return model_bad_value(c, r,
                               "its value must be a list of [:send key value] "
                               "and [:poll {key [[offset value] ...]}]",
                               err);
    }
    ret->function = model_ended(end) == ENDED_FAIL ? KAFKA_FAILED : KAFKA_TXN;
    return model_ended(end) == ENDED_OPEN ? DECODED_OPEN : DECODED_CALL;
}

/* Whose list of keys is what the process polls from then on. */
static enum decoded
kafka_decode_keys(struct calls *c, const struct record *invoke,
                  const struct record *end, struct call *ret)
{
    CLEANUP(model_words_release) struct model_words w = {0};

    for (uint32_t i = 0;
         invoke->value->kind == TREE_LIST && i < invoke->value->count; i++) {
        model_words_add(&w, value_number(c, &invoke->value->items[i]));
    }
    ret->list = model_words_list(c, &w);
    return model_plain_end(end);
}

static enum decoded
kafka_decode(struct calls *c, const struct record *invoke,
             const struct record *end, struct call *ret, struct error *err)
{
    static const struct function_alias aliases[] = {
        {"send", KAFKA_TXN},
        {"poll", KAFKA_TXN},
        {"crash", KAFKA_FAILED},
        {"debug-topic-partitions", KAFKA_FAILED},
        {NULL, 0},
    };

    if (!model_named_function(c, invoke, aliases, &ret->function)) {
        return model_unknown_function(c, invoke, err);
    }
    model_record_key(c, invoke, ret);
    if (ret->function <= KAFKA_FAILED || invoke->value->kind == TREE_LIST) {
        ret->used |= USED_VALUE;
    }
    if (ret->function == KAFKA_FAILED ||
        (end != NULL && end->value->kind == TREE_LIST)) {
        ret->used |= USED_ANSWER;
    }
    switch (ret->function) {
    case KAFKA_TXN:
        return kafka_is_plain(invoke)
                   ? kafka_decode_plain(c, invoke, end, ret, err)
                   : kafka_decode_txn(c, invoke, end, ret, err);
    case KAFKA_FAILED:
        return DECODED_DROP; /* no operation on the logs */
    default:
        return kafka_decode_keys(c, invoke, end, ret);
    }
}

static void
kafka_describe(const struct calls *c, uint32_t call, struct buf *out)
{
    static const char *const words[] = {[KAFKA_SENT] = "send ",
                                        [KAFKA_POLLED] = "poll ",
                                        [KAFKA_SEEK] = "seek ",
                                        [KAFKA_END] = "the end of "};
    const uint32_t *list = call_list(c, call);
    uint32_t count = call_list_count(c, call);

    if (c->function[call] > KAFKA_FAILED) {
        buf_puts(out, c->model->functions[c->function[call]]);
        model_words_contents(c, list, count, out);
        return;
    }
    for (uint32_t i = 0; i < count; i += KAFKA_MESSAGE_WORDS) {
        buf_puts(out, i == 0 ? "" : ", ");
        buf_puts(out, words[list[i]]);
        model_words_value(c, list[i + 1], out);
        if (list[i] < KAFKA_SEEK) {
            buf_puts(out, " ");
            model_words_value(c, list[i + 3], out);
        }
        if (list[i + 2] != VALUE_ABSENT) {
            buf_puts(out, " at ");
            model_words_value(c, list[i + 2], out);
        }
    }
    buf_puts(out, count == 0                          ? "poll: nothing"
                  : c->function[call] == KAFKA_FAILED ? ": failed"
                  : c->complete[call] == CALL_OPEN    ? " (unknown)"
                                                      : ": ok");
}

static const char *const kafka_functions[] = {[KAFKA_TXN] = "txn",
                                              [KAFKA_FAILED] = "failed",
                                              [KAFKA_ASSIGN] = "assign",
                                              [KAFKA_SUBSCRIBE] = "subscribe",
                                              NULL};

static const struct engine_ops *const kafka_exact[] = {&engine_kafka, NULL};

const struct model_ops model_kafka = {
    .name = "kafka",
    .description = "logs that are polled by offsets: nothing lost, moved or "
                   "made up",
    .expects = "No acknowledged message is lost, moved or skipped.",
    .functions = kafka_functions,
    .decode = kafka_decode,
    .access = access_log,
    .describe = kafka_describe,
    .exact = kafka_exact,
};
